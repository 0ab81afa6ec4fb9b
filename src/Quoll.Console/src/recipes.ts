import type { RecipeMember, Recipe, Recipes } from './answers';
import { hasOneHolder } from './holds';
import { below } from './route';
import { exact, host, plural, time } from './words';

// What the page says about a recipe. Each sentence follows from the answer: a guess is never told as a fact.

export const GROUPS: [string, string[]][] = [
  ['Locks', ['lock', 'read-write lock', 'semaphore']],
  ['Elections', ['election']],
  ['Services and groups', ['service', 'group']],
];
const SOON = 0.6;

export const isQueue = (recipe: Recipe) => !['service', 'group'].includes(recipe.kind);

export const nameOfMember = (member: RecipeMember) =>
  member.says && !member.says.startsWith('{') ? member.says : member.client ? host(member.client) : member.node;

export const silentPart = (one: { silentMs: number | null; timeoutMs: number | null }) =>
  one.silentMs === null || !one.timeoutMs ? 0 : one.silentMs / one.timeoutMs;

/** The session has not been heard for so long that it may expire. */
export const isFading = (one: { silentMs: number | null; timeoutMs: number | null }) => silentPart(one) > SOON;

/** Semaphores keep their members one level deeper. */
export const pathOfMember = (recipe: Recipe, member: RecipeMember) =>
  member.path ?? below(recipe.kind === 'semaphore' ? below(recipe.path, 'leases') : recipe.path, member.node);

const holdersOf = (recipe: Recipe) => recipe.members.filter(member => member.holds);
const holdingIn = (recipe: Recipe) => recipe.holders ?? holdersOf(recipe).length;
const waitingIn = (recipe: Recipe) => recipe.waiting ?? recipe.count - holdingIn(recipe);
const nounOf = (recipe: Recipe) => (recipe.kind === 'election' ? 'leader' : 'holder');

export const isWaiting = (member: RecipeMember) => !member.holds && member.role !== 'unknown';

/** The only holder of a lock or an election, if that is certain. */
export function soleHolderOf(recipe: Recipe): RecipeMember | undefined {
  const isCertain = hasOneHolder(recipe) && holdingIn(recipe) + waitingIn(recipe) === recipe.count;
  return isCertain ? holdersOf(recipe)[0] : undefined;
}

/** The znode that "Force release" deletes: the blocker, or that of a certain holder. */
export function pathToTake(recipe: Recipe): string | undefined {
  const holder = soleHolderOf(recipe);
  return recipe.blocker ?? (holder && pathOfMember(recipe, holder));
}

/** Says why the list may not be the whole truth. */
export const caveatsOf = ({ stale, more, withheld }: Recipes): string[] =>
  [
    stale ? 'This server has no quorum. The list may be stale, and does not show holders.' : '',
    more ? 'The list is partial: it shows only the longest queues. To list all locks, run quoll locks.' : '',
    withheld ? `The list omits ${plural(withheld, 'ephemeral znode')} that you may not read.` : '',
  ].filter(Boolean);

export interface Brief {
  who: string;
  more: string;
  isBad: boolean;
}

/** One row of the list. */
export function briefOf(recipe: Recipe, now: number): Brief {
  const holders = holdersOf(recipe),
    [first] = holders,
    waiting = waitingIn(recipe),
    isBad = recipe.members.some(member => member.holds && isFading(member));
  if (!isQueue(recipe)) return { who: plural(recipe.count, 'member'), more: recipe.madeBy ?? recipe.kind, isBad };
  const wait = waiting ? (recipe.kind === 'election' ? `${waiting} on standby` : `${waiting} waiting`) : 'none waiting';
  if (recipe.blocker) return { who: 'stuck', more: wait, isBad: true };
  if (!first) return { who: `${nounOf(recipe)} unknown`, more: `${recipe.count} in the queue`, isBad };
  return {
    who: holders.length > 1 ? plural(holdingIn(recipe), 'holder') : nameOfMember(first),
    // The standbys of Kafka's controller have no znodes.
    more: `${nounOf(recipe)} joined ${time(now - first.since)} ago${first.path === recipe.path ? '' : `, ${wait}`}`,
    isBad,
  };
}

export interface Verdict {
  title: string;
  warning: string;
  text: string;
}

/** What the log adds: since when it is held, and what is usual. */
export interface Known {
  from: number;
  usual: number | null;
}

const LONG = 3;

/** The answer on top: who has it, and whether it is stuck. */
export function verdictOf(recipe: Recipe, now: number, known?: Known): Verdict {
  if (!isQueue(recipe)) return groupVerdict(recipe);
  const note = recipe.note ?? '';
  if (recipe.blocker) return { title: `The queue is stuck, ${waitingIn(recipe)} waiting`, warning: note, text: '' };
  const [first] = holdersOf(recipe);
  if (!first) return { title: `The ${nounOf(recipe)} is unknown`, warning: note, text: '' };
  const verdict = heldVerdict(recipe, first, now, known);
  return { ...verdict, warning: `${verdict.warning} ${note}`.trim() };
}

function heldVerdict(recipe: Recipe, first: RecipeMember, now: number, known?: Known): Verdict {
  const holders = holdersOf(recipe),
    waiting = waitingIn(recipe);
  const leads = recipe.kind === 'election',
    name = nameOfMember(first);
  const rest = waiting === 0 ? '' : leads ? `, ${waiting} on standby` : `, ${waiting} waiting`;
  const title =
    (holders.length > 1 ? `${holdingIn(recipe)} clients hold the lock` : `${name} ${leads ? 'is the leader' : 'holds the lock'}`) + rest;
  const fading = holders.find(isFading),
    next = recipe.members.find(isWaiting);
  if (fading) {
    const left = Math.max(0, fading.timeoutMs! - fading.silentMs!);
    const heir = next ? ` ${nameOfMember(next)} is next in the queue.` : '';
    return {
      title,
      warning: `${nameOfMember(fading)} has been silent for ${time(fading.silentMs!)}.`,
      text: `Its session expires in ${time(left)} unless the client contacts a server.${heir}`,
    };
  }
  if (holders.length > 1) return { title, warning: '', text: `The first holder joined the queue ${exact(now - first.since)} ago.` };
  const liveness = livenessOf(first, leads, waiting);
  if (!known) return { title, warning: '', text: `${name} joined the queue ${exact(now - first.since)} ago. ${liveness}` };
  const held = now - known.from,
    times = known.usual ? held / known.usual : 0;
  return {
    title: `${name} has ${leads ? 'been the leader' : 'held the lock'} for ${exact(held)}${rest}`,
    warning: !leads && times >= LONG ? `That is ${Math.round(times)} times as long as usual.` : '',
    text: liveness,
  };
}

function livenessOf(holder: RecipeMember, leads: boolean, waiting: number) {
  if (holder.silentMs === null) return 'Its session has not expired. This server has no details of its connection.';
  const alive = `Its session is alive: last contact ${time(holder.silentMs)} ago.`;
  return waiting && !leads ? `${alive} If the queue does not move, check the holder’s application.` : alive;
}

function groupVerdict(recipe: Recipe): Verdict {
  const fading = recipe.members.filter(isFading),
    noun = recipe.kind === 'service' ? 'instance' : 'member';
  return {
    title: plural(recipe.count, noun),
    warning: fading.length ? `${fading.map(nameOfMember).join(', ')} may leave soon.` : '',
    text: fading.length
      ? 'Sessions that stay silent expire, and their ephemeral znodes are deleted.'
      : 'A member leaves when its session ends.',
  };
}

/** What one wants to see first: a stuck queue, a holder that fades, then the longest queue. */
export const mostUrgent = (recipes: Recipe[]): Recipe | undefined => {
  const urgency = (recipe: Recipe) =>
    (recipe.blocker ? 2e9 : 0) +
    (recipe.members.some(member => member.holds && isQueue(recipe) && isFading(member)) ? 1e9 : 0) +
    (isQueue(recipe) && recipe.kind !== 'election' ? waitingIn(recipe) : 0);
  return recipes.reduce<Recipe | undefined>((best, one) => (best && urgency(best) >= urgency(one) ? best : one), undefined);
};

/** The sentence above the list. */
export function summaryOf(recipes: Recipe[], isPartial = false): string {
  const waiting = recipes
    .filter(recipe => isQueue(recipe) && recipe.kind !== 'election')
    .reduce((sum, recipe) => sum + waitingIn(recipe), 0);
  const stuck = recipes.filter(recipe => recipe.blocker).length,
    unknown = recipes.filter(recipe => recipe.state === 'unknown').length;
  const sentences = [
    stuck && `${plural(stuck, 'queue is', 'queues are')} stuck.`,
    unknown && `${plural(unknown, 'holder is', 'holders are')} unknown.`,
    waiting && `${plural(waiting, 'client is waiting', 'clients are waiting')} for a lock.`,
  ];
  return (
    sentences.filter(Boolean).join(' ') || (isPartial ? 'No client is waiting for the listed locks.' : 'No client is waiting for a lock.')
  );
}
