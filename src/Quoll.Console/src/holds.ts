import type { Change, Recipe } from './answers';
import { below, nameOf } from './route';

// Who held a lock and when, from the log of its znodes: the lowest number holds it.

export interface Hold {
  node: string;
  session: string;
  from: number;
  until: number | null;
}

/** Other kinds have several holders at a time. */
export const hasOneHolder = (recipe: Recipe) => ['lock', 'election'].includes(recipe.kind);

const numberOf = (node: string) => Number(/\d{10}$/.exec(node)?.[0] ?? -1);

// The word before the number, such as "lock-". Other sequential znodes below a lock are no contenders.
const markerOf = (node: string) => /([a-z]*[-_]*)\d{10}$/i.exec(node)?.[1];

/** The holds that the log proves, oldest first. The last has no end if the lock is held now. */
export function holdsOf(recipe: Recipe, changes: Change[]): Hold[] {
  const markers = new Set(recipe.members.map(member => markerOf(member.node)));
  const isContender = (node: string) => numberOf(node) >= 0 && (markers.size === 0 || markers.has(markerOf(node)));
  const here = changes.filter(({ path }) => path && path === below(recipe.path, nameOf(path)) && isContender(nameOf(path)));
  const ends = new Map(here.filter(change => change.kind === 'delete').map(change => [nameOf(change.path!), change.at]));
  const lives = new Map<string, Hold>(
    recipe.members.map(({ node, session, since }) => [node, { node, session, from: since, until: null }]),
  );
  for (const { kind, path, at, session } of here) {
    const node = nameOf(path!);
    if (kind === 'create' && !lives.has(node)) lives.set(node, { node, session, from: at, until: ends.get(node) ?? null });
  }
  // Znodes that are older than this part of the log were in front of all others.
  let free = Math.max(0, ...[...ends].filter(([node]) => !lives.has(node)).map(([, at]) => at));
  const holds: Hold[] = [];
  // The numbers begin again when the lock's path is deleted.
  for (const life of [...lives.values()].sort((a, b) => a.from - b.from || numberOf(a.node) - numberOf(b.node))) {
    const from = Math.max(life.from, free);
    // A client that gave up before its turn has never held it.
    if (life.until !== null && life.until <= from) continue;
    const isHeld = recipe.members.some(member => member.holds && member.node === life.node);
    // Its end is not in the log, so nothing is known of the next holders either.
    if (life.until === null && !isHeld) break;
    holds.push({ ...life, from });
    if (life.until === null) break;
    free = life.until;
  }
  return holds;
}

/** The median of the holds that have ended; null if they are too few to say what is usual. */
export function usualMs(holds: Hold[]): number | null {
  const lengths = holds.flatMap(hold => (hold.until === null ? [] : hold.until - hold.from)).sort((a, b) => a - b);
  return lengths.length < 5 ? null : lengths[Math.floor(lengths.length / 2)]!;
}
