import { useCallback, useEffect, useState } from 'preact/hooks';
import type { Deleted, DeletePlan } from '../answers';
import { ask, Refusal } from '../api';
import { encodePath } from '../route';
import { plural } from '../words';
import { change } from '../writing';

/**
 * Reads the plan for a znode, and deletes no more than it says: if something has changed meanwhile, it reads a new one.
 * `czxid` identifies the znode that the user has seen.
 */
export function usePlan(path: string, czxid?: string) {
  const [plan, set] = useState<DeletePlan | null>(null),
    [trouble, say] = useState('');
  const read = useCallback(
    () => ask<DeletePlan>(`delete-plan${encodePath(path)}`).then(set, (refusal: Refusal) => say(refusal.message)),
    [path],
  );
  useEffect(() => {
    read();
  }, [read]);
  const remove = async () => {
    try {
      const { deleted } = await change<Deleted>('DELETE', `znodes${encodePath(path)}?zxid=${plan!.zxid}${czxid ? `&czxid=${czxid}` : ''}`);
      if (!deleted) throw new Refusal('no-node', `Nothing was deleted: ${path} no longer exists.`);
    } catch (refusal) {
      if ((refusal as Refusal).code === 'changed') await read();
      throw refusal;
    }
  };
  return { plan, trouble, remove };
}

export function PlanText({ plan, trouble }: { plan: DeletePlan | null; trouble: string }) {
  if (!plan) return <p class={trouble ? 'warn' : 'third'}>{trouble || 'Counting the znodes to delete…'}</p>;
  const { znodes, ephemerals, sessions } = plan;
  return (
    <p>
      This deletes <b>{plural(znodes, 'znode')}</b>.
      {ephemerals > 0 && (
        <span class="warn">
          {' '}
          {znodes === 1 ? 'It is' : plural(ephemerals, 'of them is', 'of them are')} ephemeral, and owned by{' '}
          {plural(sessions, 'live session')}.
        </span>
      )}
    </p>
  );
}

const isListed = (line: string) => /^([-+~#] |\.\.\.$)/.test(line);
const isWarning = (line: string) => line.startsWith('Warning: ');

/** The plan of a restore or an import. Only its list of znodes scrolls, so that the warnings stay in view. */
export function PlanLines({ lines }: { lines: string[] }) {
  const list = lines.filter(isListed).join('\n'),
    remarks = lines.filter(line => !isListed(line) && !isWarning(line));
  return (
    <div class="plan stack">
      {lines.filter(isWarning).map(line => (
        <p key={line} class="warn">
          {line}
        </p>
      ))}
      {list && (
        <pre class="command" tabIndex={0}>
          {list}
        </pre>
      )}
      {remarks.map(line => (
        <p key={line}>{line}</p>
      ))}
    </div>
  );
}
