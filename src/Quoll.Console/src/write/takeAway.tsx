import type { Recipe } from '../answers';
import { Ask } from '../dialog';
import { isWaiting, nameOfMember, pathToTake, soleHolderOf } from '../recipes';
import { PlanText, usePlan } from './plan';

/** Deletes the znode by which a client holds a lock or leads, or the znode that blocks its queue. */
export function TakeAway({ recipe, close, taken }: { recipe: Recipe; close: () => void; taken: () => void }) {
  const { plan, trouble, remove } = usePlan(pathToTake(recipe)!);
  const dialog = { action: 'Force release', isHarmful: true, isReady: plan !== null, submit: () => remove().then(taken), close };
  if (recipe.blocker)
    return (
      <Ask title={`Delete the znode that blocks ${recipe.path}?`} {...dialog}>
        <p style={{ overflowWrap: 'anywhere' }}>
          <code>{recipe.blocker}</code> is persistent, so it will not disappear when a session ends.
        </p>
        <PlanText plan={plan} trouble={trouble} />
        <p class="second">First check that no application deliberately holds the lock with this znode.</p>
      </Ask>
    );
  const name = nameOfMember(soleHolderOf(recipe)!),
    next = recipe.members.find(isWaiting),
    leads = recipe.kind === 'election';
  return (
    <Ask title={`Force ${name} to release ${recipe.path}?`} {...dialog}>
      <p>
        <b>
          {name} may continue {leads ? 'as the leader' : 'its work'} until it notices.
        </b>{' '}
        {next
          ? `${nameOfMember(next)} is next, so for a while both may ${leads ? 'act as the leader' : 'act as the holder'}.`
          : 'Another client may take over at once.'}
      </p>
      <PlanText plan={plan} trouble={trouble} />
      <p class="second">To be safe, stop the process of {name} first.</p>
    </Ask>
  );
}
