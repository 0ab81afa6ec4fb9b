import { useEffect, useState } from 'preact/hooks';
import type { Settings, Undeleted } from '../answers';
import type { Refusal } from '../api';
import { Ask } from '../dialog';
import { Trouble } from '../parts';
import { changesOf, encodePath } from '../route';
import { ChangesAreOff } from '../switch';
import { LOGIN_HINT, undeleteCommand, type Deletion } from '../undo';
import { useAnswer } from '../useAnswer';
import { clock, plural } from '../words';
import { change, useUser } from '../writing';
import { PlanLines } from './plan';

interface Props {
  deletion: Deletion;
  close: () => void;
  restored: (count: number) => void;
}

/** Shows the plan of `quoll undelete`, and applies it. */
export function Undelete({ deletion: { path, last }, close, restored }: Props) {
  const [planned, show] = useState<Undeleted | null>(null),
    [trouble, say] = useState(''),
    { until } = useUser();
  const send = (step: { dryRun: true } | { planned: string | undefined }) =>
    change<Undeleted>('POST', `undelete${encodePath(path)}`, { until: last.zxid, ...step });
  // If editing has expired, the plan is requested again once the user has enabled it.
  useEffect(() => {
    if (!until) return;
    say('');
    send({ dryRun: true }).then(show, (refusal: Refusal) => say(refusal.message));
  }, [until]);
  // The lines with ~ name znodes that differ, but an undelete overwrites nothing.
  const lines = planned?.plan.filter(line => !line.startsWith('~ ')) ?? [],
    hasWrites = Boolean(planned?.missing) || lines.some(line => line.startsWith('# '));
  return (
    <Ask
      title={`Undo the delete of ${path}?`}
      action={planned?.missing ? `Restore ${plural(planned.missing, 'znode')}` : 'Restore'}
      isReady={hasWrites}
      submit={() => send({ planned: planned?.planned })}
      done={answer => restored(answer.restored)}
      close={close}
    >
      <p>
        This restores the subtree that was deleted at {clock(last.at)}, with its data and ACLs. Znodes that have been
        created again keep their current data.
      </p>
      {!planned && !trouble && (
        <p class="third" role="status">
          Reading the transaction log…
        </p>
      )}
      {planned && !hasWrites && <p role="status">Nothing to restore: no persistent znode is missing.</p>}
      {lines.length > 0 && <PlanLines lines={lines} />}
      {planned?.earlier && (
        <a class="link" href={changesOf(path, { since: planned.earlier })} onClick={close}>
          Compare the subtree with its earlier state
        </a>
      )}
      {trouble && (
        <>
          <p class="warn" role="alert">
            {trouble}
          </p>
          <Command path={path} />
        </>
      )}
    </Ask>
  );
}

/** A read-only console shows the command instead. */
export const UndeleteByCommand = ({ deletion, close }: Props) => (
  <ChangesAreOff close={close}>
    <Command path={deletion.path} />
  </ChangesAreOff>
);

function Command({ path }: { path: string }) {
  const answer = useAnswer<Settings>('servers');
  return (
    <>
      <p>
        You can also run this command on the server’s machine. It undoes the most recent delete of <code>{path}</code>,
        and shows the plan first.
      </p>
      <Trouble answer={answer} what="the server’s settings" />
      {answer.data && <pre class="command">{undeleteCommand(answer.data, path)}</pre>}
      <p class="third">{LOGIN_HINT}</p>
    </>
  );
}
