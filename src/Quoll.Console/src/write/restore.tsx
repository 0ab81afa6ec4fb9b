import { useState } from 'preact/hooks';
import type { Difference, Restored, Settings } from '../answers';
import { Refusal } from '../api';
import { Ask } from '../dialog';
import { Trouble } from '../parts';
import { encodePath } from '../route';
import { ChangesAreOff } from '../switch';
import { LOGIN_HINT, undoCommand } from '../undo';
import { useAnswer } from '../useAnswer';
import { clock } from '../words';
import { change } from '../writing';
import { PlanLines } from './plan';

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
  /** Reads the comparison again. */
  renew: () => void;
}

/** Brings znodes back as they were before a change. */
export function RestoreZnodes({ scope: { path, alone }, since, seen, close, renew }: RestoreProps) {
  const [deletes, choose] = useState(false),
    { until } = seen,
    [plan, show] = useState<string[] | null>(null);
  const send = (dryRun: boolean) =>
    change<Restored>('POST', `restore${encodePath(path)}`, { since, until, alone, deletes, dryRun }).catch(
      (refusal: Refusal) => {
        if (refusal.code !== 'changed') throw refusal;
        renew();
        throw new Refusal(refusal.code, `${refusal.message} Cancel to see the new comparison.`);
      },
    );
  const submit = async () => {
    if (!plan) {
      show((await send(true)).plan);
      return false;
    }
    return send(false);
  };
  return (
    <Ask
      title={`Restore ${path}?`}
      action={plan ? 'Restore' : 'Show the plan'}
      isHarmful
      isReady={plan?.length !== 0}
      submit={submit}
      done={renew}
      close={close}
    >
      <p>
        This resets {alone ? 'the znode' : 'the whole subtree'} to its state just before the change at{' '}
        {clock(seen.from)}. Newer data is overwritten, and deleted znodes are created again. Ephemeral znodes are not
        restored.
        {!alone &&
          seen.total + seen.withheld > seen.znodes.length &&
          ' Znodes not shown in the comparison are restored too.'}
      </p>
      {!alone && (
        <label>
          <input type="checkbox" checked={deletes} disabled={plan !== null} onChange={() => choose(!deletes)} /> Also
          delete znodes that were created since {clock(seen.from)}
        </label>
      )}
      {plan && <PlanLines lines={plan.length ? plan : ['There is nothing to restore.']} />}
    </Ask>
  );
}

/** A read-only console shows the command that restores the znodes. */
export function RestoreByCommand({ scope: { path }, since, close }: RestoreProps) {
  const answer = useAnswer<Settings>('servers');
  return (
    <ChangesAreOff close={close}>
      <p>
        Or run this command on the server’s machine. It restores <code>{path}</code> <b>and all znodes below it</b>. It
        shows the plan and asks for confirmation first.
      </p>
      <Trouble answer={answer} what="the server’s settings" />
      {answer.data && <pre class="command">{undoCommand(answer.data, path, since)}</pre>}
      <p class="third">{LOGIN_HINT}</p>
    </ChangesAreOff>
  );
}
