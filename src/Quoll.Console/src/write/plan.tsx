import { useCallback, useEffect, useState } from 'preact/hooks';
import type { DeletePlan } from '../answers';
import { ask, type Refusal } from '../api';
import { encodePath } from '../route';
import { plural } from '../words';
import { change } from '../writing';

/** Reads the plan for a znode, and deletes no more than it says: if something has changed meanwhile, it reads a new one. */
export function usePlan(path: string) {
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
      await change('DELETE', `znodes${encodePath(path)}?zxid=${plan!.zxid}`);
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
          {ephemerals === znodes ? 'It belongs' : `${plural(ephemerals, 'of them belongs', 'of them belong')}`} to{' '}
          {sessions === 1 ? 'a client that is' : `${plural(sessions, 'client')} that are`} connected.
        </span>
      )}
    </p>
  );
}
