import type { Overview, Server } from './answers';

// What the charts draw: what the server remembers, and the answers about the ensemble since the page was opened.
const KEPT = 15 * 60_000;
const GAP = 30_000;

/** The servers' numbers at one time. */
export type Sample = Pick<Overview, 'at' | 'servers'>;
export interface Point {
  at: number;
  value: number | null;
}
export type Measure = (now: Server, before: Server | undefined, seconds: number, all: Server[]) => number | null;

export function remember(history: Sample[], answer: Sample): Sample[] {
  if (history.at(-1)?.at === answer.at) return history;
  return [...history.filter(one => one.at > answer.at - KEPT && one.at < answer.at), answer];
}

/** Puts the server's own samples before those of this page. */
export function joinHistory(samples: Sample[], history: Sample[]): Sample[] {
  // The servers take a sample at different moments, so the newest one may still lack some of them.
  const isPartial = (samples.at(-1)?.servers.length ?? 0) < (samples.at(-2)?.servers.length ?? 0);
  const older = samples.slice(0, isPartial ? -1 : undefined).filter(({ at }) => at < (history[0]?.at ?? Infinity));
  return [...older.map((sample, i) => withEarlierLeader(sample, older[i - 1])), ...history];
}

/** A follower that took its sample first only seems to lag. It does lag if it lacks the leader's previous zxid. */
function withEarlierLeader({ at, servers }: Sample, previous: Sample | undefined): Sample {
  const zxid = previous?.servers.find(server => server.role === 'leader')?.zxid ?? null;
  return { at, servers: servers.map(server => (server.role === 'leader' ? { ...server, zxid } : server)) };
}

/** One server's line. A point without a value is a gap: a server that does not answer has no number, and not zero. */
export function lineOf(history: Sample[], name: string, measure: Measure): Point[] {
  const line: Point[] = [];
  history.forEach((answer, i) => {
    const previous = history[i - 1],
      isNear = previous && answer.at - previous.at < GAP;
    if (previous && !isNear) line.push({ at: previous.at + 1, value: null });
    const now = answer.servers.find(server => server.name === name);
    const before = isNear ? previous.servers.find(server => server.name === name) : undefined;
    line.push({
      at: answer.at,
      value: now ? measure(now, before, (answer.at - (previous?.at ?? 0)) / 1000, answer.servers) : null,
    });
  });
  return line;
}

/** Requests since the last answer, for each second. After a restart the count begins again: no rate. */
export const rate: Measure = (now, before, seconds) => {
  if (now.received === null || before?.received == null || now.received < before.received) return null;
  // The server rounds the times of its samples. Its uptime is exact.
  const passedMs = (now.uptimeMs ?? 0) - (before.uptimeMs ?? Infinity);
  return (now.received - before.received) / (passedMs > 0 ? passedMs / 1000 : seconds);
};

const counterOf = (zxid: string) => BigInt(zxid) & 0xffffffffn;
const epochOf = (zxid: string) => BigInt(zxid) >> 32n;

/** Transactions that the leader has and this server has not; null if that cannot be told, as after an election. */
export const behind: Measure = (now, _before, _seconds, all) => {
  const leader = all.find(server => server.role === 'leader')?.zxid;
  if (!leader || !now.zxid || epochOf(leader) !== epochOf(now.zxid)) return null;
  return Math.max(0, Number(counterOf(leader) - counterOf(now.zxid)));
};

/** The time that the charts show: it grows with what is known. */
export const spanOf = (history: Sample[]) => {
  const known = (history.at(-1)?.at ?? 0) - (history[0]?.at ?? 0);
  return [15_000, 60_000, 120_000, 300_000].find(span => known <= span) ?? KEPT;
};

/** A round number at or above the largest value, for the top of a chart. */
export function topOf(most: number) {
  if (!(most > 0)) return 1;
  const step = 10 ** Math.floor(Math.log10(most));
  return [1, 1.5, 2, 3, 4, 5, 6, 8, 10].find(n => n * step >= most)! * step;
}
