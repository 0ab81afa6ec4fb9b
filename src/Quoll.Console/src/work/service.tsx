import type { Instance } from '../answers';
import { SessionLink } from '../parts';

export function ServiceStatus({ instances }: { instances: Instance[] }) {
  return (
    <ul class="work-items" aria-label="Instances">
      {instances.map(({ id, state, address, session }) => (
        <li key={id}>
          <code>{address}</code>
          <span class={state === 'serving' ? undefined : 'warn'}>{state}</span>
          <p class="second">
            {session ? <SessionLink id={session} client={session} /> : 'Registered without a session'}
          </p>
        </li>
      ))}
    </ul>
  );
}
