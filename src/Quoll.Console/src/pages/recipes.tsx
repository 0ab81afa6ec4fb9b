import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { RecipeMember, Recipe, Recipes, Server, Work, WorkList } from '../answers';
import { serverNow } from '../api';
import { Lanes, useHistory } from '../lanes';
import { Facts, Meter, Trouble, ZnodeLink } from '../parts';
import {
  briefOf,
  caveatsOf,
  GROUPS,
  isFading,
  isQueue,
  isWaiting,
  mostUrgent,
  nameOfMember,
  pathOfMember,
  pathToTake,
  silentPart,
  soleHolderOf,
  summaryOf,
  verdictOf,
} from '../recipes';
import { addressOf, below, encodePath, parentOf } from '../route';
import { useAnswer, type Answer } from '../useAnswer';
import { useChanges } from '../useChanges';
import { count, exact, host, shortNames, time } from '../words';
import { byUrgency, needsAttention, workSummaryOf } from '../work';
import { WorkDetail } from '../work/detail';
import { Unlisted, useWorkList, WorkItems } from '../work/list';
import { ChangeQueue, ChangeQueueByCommand, type QueueAction } from '../write/queue';
import { TakeAway, TakeAwayByCommand } from '../write/takeAway';
import { whenWriting } from '../writing';

const MANY = 50;
const ASIDE = 'No instance of the job stands for election now. After a failed run, an instance steps aside for ten seconds.';

/** Who holds it, who waits, who is there? */
export function RecipesPage({ path, servers, isReadOnly }: { path: string; servers: Server[]; isReadOnly: boolean }) {
  // No change tells that a client has become silent, or has moved.
  const answer = useAnswer<Recipes>('recipes', 5000),
    { data } = answer;
  useChanges('/', answer.refresh);
  const found = useWorkList(5000),
    all = data?.recipes ?? [],
    work = found.data?.work ?? [];
  // The election of a failing job looks healthy, so the job stands for it.
  // A service's page shows its status and its recipe.
  const listed = all.filter(recipe => !work.some(one => (one.kind === 'job' ? below(one.path, 'leader') : one.path) === recipe.path));
  // Without a path, the page chooses once, so that the pane does not change under the user's hands.
  const isKnown = (data ?? answer.error) && (found.data ?? found.error),
    first = useRef<string | undefined>(undefined);
  first.current = path || !isKnown ? undefined : (first.current ?? firstOf(listed, work));
  const shown = path || first.current,
    recipe = all.find(one => one.path === shown),
    mayBeWork = !recipe || work.some(one => one.path === shown),
    status = useAnswer<Work>(shown && mayBeWork ? `work${encodePath(shown)}` : null, 3000);
  const { act, take, dialogs } = useDialogs(
    path,
    isReadOnly,
    () => [status, found].forEach(one => one.refresh()),
    () => answer.again(),
  );
  const caveats = data ? caveatsOf(data) : [],
    isEmpty = !shown && isKnown;
  const detail = recipe && (
    <Detail key={recipe.path} recipe={recipe} take={() => take(recipe)} short={shortNames(servers.map(server => server.name))} />
  );
  const isOfJob = work.some(one => one.kind === 'job' && below(one.path, 'leader') === shown);
  const troubles = (
    <>
      <Trouble answer={answer} what="the recipes" />
      {caveats.length > 0 && <p class="warn">{caveats.join(' ')}</p>}
      {(data || found.data) && <WorkTrouble answer={found} />}
    </>
  );
  return (
    <>
      {dialogs}
      {isEmpty ? (
        <div class="page">
          <h1>Locks and jobs</h1>
          {troubles}
          {data && found.data?.withheld === 0 && !caveats.length && <Nothing />}
        </div>
      ) : (
        <div class={`split ${path ? 'looking' : ''}`}>
          <section class="list" aria-label="Recipes">
            <h1>Locks and jobs</h1>
            <p>
              {workSummaryOf(work)} {all.length > 0 && summaryOf(all, caveats.length > 0)}
            </p>
            {troubles}
            <List recipes={listed} work={work} chosen={shown} />
          </section>
          <section class="one page" aria-label={shown ?? 'Recipe'}>
            {status.data ? (
              <>
                <Trouble answer={status} what="the status" />
                <WorkDetail work={status.data} act={act} />
                {status.data.service && detail}
              </>
            ) : recipe ? (
              detail
            ) : data && shown && status.error?.code === 'no-node' ? (
              <Gone path={shown} caveats={isOfJob ? [ASIDE] : caveats} />
            ) : (
              shown && <Trouble answer={status.error?.code === 'no-node' ? answer : status} what="the status" />
            )}
          </section>
        </div>
      )}
    </>
  );
}

/** The page owns its dialogs, because a refresh can remove their subjects. Each keeps what its user has seen. */
function useDialogs(path: string, isReadOnly: boolean, changed: () => void, taken: () => void) {
  const [asked, setAsked] = useState<{ action?: QueueAction; recipe?: Recipe }>({}),
    ask = (next: typeof asked) => (isReadOnly ? setAsked(next) : whenWriting(() => setAsked(next))),
    close = () => setAsked({});
  useLayoutEffect(close, [path]);
  const Change = isReadOnly ? ChangeQueueByCommand : ChangeQueue,
    Take = isReadOnly ? TakeAwayByCommand : TakeAway;
  return {
    act: (action: QueueAction) => ask({ action }),
    take: (recipe: Recipe) => ask({ recipe }),
    dialogs: (
      <>
        {asked.action && <Change of={asked.action} close={close} changed={changed} />}
        {asked.recipe && <Take recipe={asked.recipe} close={close} taken={taken} />}
      </>
    ),
  };
}

/** The path that is shown if the address names none: a stuck lock, else an alert, else the longest line. */
function firstOf(recipes: Recipe[], work: Work[]) {
  const urgent = mostUrgent(recipes);
  return (urgent?.blocker ? urgent : (byUrgency(work).find(needsAttention) ?? urgent ?? work[0]))?.path;
}

function WorkTrouble({ answer }: { answer: Answer<WorkList> }) {
  const { data, error } = answer;
  if (error && !data) return <p class="warn">Jobs, queues and services are not listed. {error.message}</p>;
  return (
    <>
      {(error || !data) && <Trouble answer={answer} what="the jobs and queues" />}
      {data && <Unlisted list={data} />}
    </>
  );
}

const Nothing = () => (
  <div class="note">
    <p>
      There are no locks, elections, groups, jobs or queues. They appear as soon as a client creates one, with Curator, kazoo or Quoll’s
      libraries.
    </p>
  </div>
);

const Gone = ({ path, caveats }: { path: string; caveats: string[] }) => (
  <>
    <h2>
      <a class="back link" href={addressOf('recipes')}>
        ‹ Locks and jobs
      </a>
      <ZnodeLink path={path} />
    </h2>
    <div class="note">
      <p>
        {caveats.length
          ? `This path is not in the list. ${caveats.join(' ')}`
          : 'There is no job, queue, partition group or service at this path, and no session holds or waits for a lock here.'}{' '}
        <a class="link" href={addressOf('changes', path)}>
          See recent changes
        </a>
      </p>
    </div>
  </>
);

function List({ recipes, work, chosen }: { recipes: Recipe[]; work: Work[]; chosen: string | undefined }) {
  const [part, filter] = useState('');
  const found = recipes.filter(recipe => recipe.path.includes(part) || recipe.members.some(member => member.says?.includes(part)));
  const foundWork = work.filter(one => one.path.includes(part));
  return (
    <>
      {(recipes.length + work.length > 12 || part) && (
        <input
          type="search"
          placeholder="Path or name"
          aria-label="Filter recipes"
          value={part}
          onInput={event => filter(event.currentTarget.value)}
        />
      )}
      <WorkItems all={foundWork} chosen={chosen} />
      {GROUPS.map(([title, kinds]) => {
        const here = found.filter(recipe => kinds.includes(recipe.kind));
        return (
          here.length > 0 && (
            <section key={title}>
              <h2>{title}</h2>
              {here.length > MANY ? (
                [...Map.groupBy(here, recipe => parentOf(recipe.path))].map(([parent, recipes]) => (
                  <details key={parent} open={part !== '' || recipes.some(recipe => recipe.path === chosen)}>
                    <summary class="item">
                      <code class="cut">{parent}</code>
                      <span>{count(recipes.length)}</span>
                    </summary>
                    <Items {...{ recipes, chosen }} />
                  </details>
                ))
              ) : (
                <Items recipes={here} chosen={chosen} />
              )}
            </section>
          )
        );
      })}
      {part && !found.length && !foundWork.length && <p class="third">No path or member name contains “{part}”.</p>}
    </>
  );
}

function Items({ recipes, chosen }: { recipes: Recipe[]; chosen: string | undefined }) {
  const now = serverNow();
  return (
    <>
      {recipes.slice(0, MANY).map(recipe => {
        const { who, more, isBad } = briefOf(recipe, now);
        return (
          <a
            key={recipe.path}
            class="item"
            href={addressOf('recipes', recipe.path)}
            aria-current={recipe.path === chosen ? 'true' : undefined}
          >
            <code class="cut" title={recipe.path}>
              {recipe.path}
            </code>
            <span class={isBad ? 'cut warn' : 'cut'}>{who}</span>
            <small>{more}</small>
          </a>
        );
      })}
      {recipes.length > MANY && <p class="third">{count(recipes.length - MANY)} more. Type a part of the path to find them.</p>}
    </>
  );
}

type Short = (name: string) => string;

function Detail({ recipe, take, short }: { recipe: Recipe; take: () => void; short: Short }) {
  const now = serverNow(),
    { history, state, read } = useHistory(recipe),
    held = history?.holds.at(-1);
  const holder = soleHolderOf(recipe);
  const isCurrent = held?.until === null && holder?.node === held.node;
  const known = history && isCurrent ? { from: held.from, usual: history.usual } : undefined;
  const { title, warning, text } = verdictOf(recipe, now, known),
    hidden = recipe.count - recipe.members.length;
  return (
    <>
      <div>
        <p class="path">
          <a class="back link" href={addressOf('recipes')}>
            ‹ Locks and jobs
          </a>
          <ZnodeLink path={recipe.path} />
        </p>
        <h2 class="answer">{title}</h2>
        <p class="second" style={{ overflowWrap: 'anywhere' }}>
          {warning && <span class="warn">{warning} </span>}
          {text}
        </p>
        {pathToTake(recipe) && (
          <button class="button take" onClick={take}>
            Force release…
          </button>
        )}
      </div>
      <ol class={isQueue(recipe) ? 'queue' : 'queue group'}>
        <li class="titles" aria-hidden="true">
          <span />
          <span>{isQueue(recipe) ? 'Name' : 'Member'}</span>
          <span>Client</span>
          <span>Age</span>
          <span>Last contact</span>
          <span>{isQueue(recipe) && 'Role'}</span>
        </li>
        {recipe.members.map((member, i) => (
          <Row key={member.node} {...{ recipe, member, i, now, short }} />
        ))}
        {hidden > 0 && (
          <li class="hidden">
            <span />
            <span class="third">{count(hidden)} more, not listed</span>
          </li>
        )}
      </ol>
      {holder && holder.path !== recipe.path && (
        <section>
          <div class="line">
            <h2>{recipe.kind === 'election' ? 'Leaders' : 'Holders'} in the last 30 minutes</h2>
            <button class="link" onClick={read}>
              {history ? 'Refresh' : 'Read from the transaction log'}
            </button>
          </div>
          {state && (
            <p class="third" role="status">
              {state}
            </p>
          )}
          {history && <Lanes history={history} />}
        </section>
      )}
      <Facts
        of={[
          ['Kind', recipe.kind],
          [
            'Fencing token',
            holder && (
              <>
                <code>{String(BigInt(holder.czxid))}</code> (Quoll.Recipes uses the czxid of the holder’s znode, <code>{holder.czxid}</code>
                )
              </>
            ),
          ],
          ['Blocked by', recipe.blocker && <ZnodeLink path={recipe.blocker} />],
          ['Library', recipe.madeBy],
          ['Detection', recipe.by && `The kind of recipe was inferred from ${recipe.by}`],
          [
            'Changes',
            <a class="link" href={addressOf('changes', recipe.path)}>
              See recent changes
            </a>,
          ],
        ]}
      />
    </>
  );
}

function Row({ recipe, member, i, now, short }: { recipe: Recipe; member: RecipeMember; i: number; now: number; short: Short }) {
  const holds = isQueue(recipe) && member.holds,
    place = isWaiting(member) ? recipe.members.slice(0, i + 1).filter(isWaiting).length : 0;
  const [ofHolder, ofWaiter] = recipe.kind === 'election' ? ['leader', 'standby'] : ['holder', 'waiting'];
  const role = holds ? ofHolder : place ? ofWaiter : 'unknown';
  return (
    <li class={holds ? 'first' : ''}>
      <span class="third">{place || ''}</span>
      <a class="link cut" href={addressOf('znodes', pathOfMember(recipe, member))} title={member.node}>
        {nameOfMember(member)}
      </a>
      <a class="link cut" href={addressOf('sessions', `/${member.session}`)} title={`Session ${member.session}`}>
        {member.client ? host(member.client) : 'unknown'}
        {member.server && <span class="third"> on {short(member.server)}</span>}
      </a>
      <span>{exact(now - member.since)}</span>
      <span class={isFading(member) ? 'warn' : 'second'}>
        {member.silentMs === null ? (
          '–'
        ) : (
          <>
            <Meter part={silentPart(member)} weight={isFading(member) ? 'warn' : ''} />
            {time(member.silentMs)}
          </>
        )}
      </span>
      <span class="third">{isQueue(recipe) && role}</span>
    </li>
  );
}
