import type { Recipe } from '../answers';
import { Ask } from '../dialog';
import { isWaiting, nameOfMember, pathToTake, soleHolderOf } from '../recipes';
import { PlanText, usePlan } from './plan';

/** Deletes the znode by which a client holds a lock or leads, or the znode that blocks its queue. */
export function TakeAway({ recipe, close, taken }: { recipe: Recipe; close: () => void; taken: () => void }) {
  const { plan, trouble, remove } = usePlan(pathToTake(recipe)!);
  const dialog = { action: 'Take it away', isHarmful: true, isReady: plan !== null, submit: () => remove().then(taken), close };
  if (recipe.blocker)
    return (
      <Ask title={`Delete the znode that blocks ${recipe.path}?`} {...dialog}>
        <p style={{ overflowWrap: 'anywhere' }}>
          <code>{recipe.blocker}</code> belongs to no session.
        </p>
        <PlanText plan={plan} trouble={trouble} />
        <p class="second">A program can hold a lock by a persistent znode on purpose. Check that none does.</p>
      </Ask>
    );
  const name = nameOfMember(soleHolderOf(recipe)!),
    next = recipe.members.find(isWaiting),
    leads = recipe.kind === 'election';
  return (
    <Ask title={`Take ${recipe.path} from ${name}?`} {...dialog}>
      <p>
        <b>
          {name} may continue {leads ? 'as the leader' : 'its work'} until it notices.
        </b>{' '}
        {next
          ? `${nameOfMember(next)} is next, so for a while both may ${leads ? 'lead' : 'work'}.`
          : 'Another client may take over at once.'}
      </p>
      <PlanText plan={plan} trouble={trouble} />
      <p class="second">To stop {name} for certain, end its program first.</p>
    </Ask>
  );
}
