import type { ComponentChildren } from 'preact';
import type { Recipe } from '../answers';
import { Ask } from '../dialog';
import { isWaiting, nameOfMember, pathToTake, soleHolderOf } from '../recipes';
import { LOGIN_HINT } from '../undo';
import { ByCommand } from './byCommand';
import { PlanText, usePlan } from './plan';

interface Props {
  recipe: Recipe;
  close: () => void;
  taken: () => void;
}

const titleOf = (recipe: Recipe) =>
  recipe.blocker
    ? `Delete the znode that blocks ${recipe.path}?`
    : `Force ${nameOfMember(soleHolderOf(recipe)!)} to release ${recipe.path}?`;

/** Deletes the znode by which a client holds a lock or leads, or the znode that blocks its queue. */
export function TakeAway({ recipe, close, taken }: Props) {
  const { plan, trouble, remove } = usePlan(
    pathToTake(recipe)!,
    recipe.blocker ? undefined : soleHolderOf(recipe)!.czxid,
  );
  return (
    <Ask
      title={titleOf(recipe)}
      action="Force release"
      isHarmful
      isReady={plan !== null}
      submit={remove}
      done={taken}
      close={close}
    >
      <Risks recipe={recipe}>
        <PlanText plan={plan} trouble={trouble} />
      </Risks>
    </Ask>
  );
}

export const TakeAwayByCommand = ({ recipe, close }: Props) => (
  <ByCommand title={titleOf(recipe)} words={['delete', pathToTake(recipe)!]} hint={LOGIN_HINT} close={close}>
    <Risks recipe={recipe} />
  </ByCommand>
);

function Risks({ recipe, children }: { recipe: Recipe; children?: ComponentChildren }) {
  if (recipe.blocker)
    return (
      <>
        <p style={{ overflowWrap: 'anywhere' }}>
          <code>{recipe.blocker}</code> is persistent, so it will not disappear when a session ends.
        </p>
        {children}
        <p class="second">First check that no application deliberately holds the lock with this znode.</p>
      </>
    );
  const name = nameOfMember(soleHolderOf(recipe)!),
    next = recipe.members.find(isWaiting),
    leads = recipe.kind === 'election';
  return (
    <>
      <p>
        <b>
          {name} may continue {leads ? 'as the leader' : 'its work'} until it notices.
        </b>{' '}
        {next
          ? `${nameOfMember(next)} is next, so for a while both may act as the ${leads ? 'leader' : 'holder'}.`
          : 'Another client may take over at once.'}
      </p>
      {children}
      <p class="second">To be safe, stop the process of {name} first.</p>
    </>
  );
}
