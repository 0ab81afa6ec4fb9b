import { useState } from 'preact/hooks';
import type { Difference, Restored, Settings } from '../answers';
import { Ask } from '../dialog';
import { Trouble } from '../parts';
import { encodePath } from '../route';
import { ChangesAreOff } from '../switch';
import { undoCommand } from '../undo';
import { useAnswer } from '../useAnswer';
import { clock } from '../words';
import { change } from '../writing';

/** A znode with all below it, or alone. */
export interface RestoreScope {
  path: string;
  alone: boolean;
}

interface RestoreProps {
  scope: RestoreScope;
  since: string;
  /** The difference that the user has seen. The server refuses if more has changed. */
  seen: Difference;
  close: () => void;
  restored: () => void;
}

/** Brings znodes back as they were before a change. */
export function RestoreZnodes({ scope: { path, alone }, since, seen, close, restored }: RestoreProps) {
  const [deletes, choose] = useState(false),
    [until] = useState(seen.until),
    [plan, show] = useState<string[] | null>(null);
  const send = (dryRun: boolean) => change<Restored>('POST', `restore${encodePath(path)}`, { since, until, alone, deletes, dryRun });
  const submit = async () => {
    if (!plan) {
      show((await send(true)).plan);
      return false;
    }
    await send(false);
    restored();
  };
  return (
    <Ask title={`Restore ${path}?`} action={plan ? 'Restore' : 'Show the plan'} isHarmful submit={submit} close={close}>
      <p>
        {alone ? 'This znode gets its' : 'This znode and all below it get their'} data of {clock(seen.from)} back, also if deleted since.
        Ephemeral znodes stay as they are.
        {!alone && seen.total > seen.znodes.length && ' That includes the znodes that the difference does not show.'}
      </p>
      {!alone && (
        <label>
          <input type="checkbox" checked={deletes} disabled={plan !== null} onChange={() => choose(!deletes)} /> Also delete the znodes that
          are newer
        </label>
      )}
      {plan && <pre class="command">{plan.join('\n') || 'Nothing is different.'}</pre>}
    </Ask>
  );
}

/** A read-only console shows the command that restores the znodes. */
export function RestoreByCommand({ scope: { path }, since, close }: RestoreProps) {
  const answer = useAnswer<Settings>('servers');
  return (
    <ChangesAreOff close={close}>
      <p>
        Or run this command on the server’s machine. It restores <code>{path}</code> <b>and all znodes below it</b>, after it has shown the
        difference and asked you.
      </p>
      <Trouble answer={answer} what="the data directory" />
      {answer.data && <pre class="command">{undoCommand(answer.data, path, since)}</pre>}
    </ChangesAreOff>
  );
}
