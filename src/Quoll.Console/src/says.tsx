import { PathLink } from './parts';
import { addressOf } from './route';

/** "holds /locks/report", with a link to the recipe. */
export function Says({ text }: { text: string }) {
  const at = text.indexOf('/');
  if (at < 0) return <>{text}</>;
  return (
    <>
      <span class="second">{text.slice(0, at)}</span>
      <PathLink path={text.slice(at)} to={addressOf('recipes', text.slice(at))} />
    </>
  );
}
