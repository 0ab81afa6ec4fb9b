import type { Finding, Overview, Server } from './answers';

// What the pages say about the ensemble and its servers.

/** The number of `--server-N` colours in base.css. */
const COLOURS = 9;

/** A server has the same colour on all pages. */
export const colourOf = (index: number) => `var(--server-${index % COLOURS})`;

export function roleOf({ role, isAsked }: Server): { text: string; weight: string } {
  if (role === 'silent') return isAsked ? { text: 'no answer', weight: 'fault' } : { text: 'unknown', weight: 'third' };
  return role === 'none' ? { text: 'no quorum', weight: 'warn' } : { text: role, weight: '' };
}

/** Why this server's data may be stale; null if it serves in a quorum. */
export function whyStale({ hasQuorum, servers }: Overview): string | null {
  if (hasQuorum === false) return 'The ensemble has no quorum.';
  if (servers.some(server => server.self && server.role === 'none')) return 'This server is not part of a quorum.';
  return hasQuorum === null ? 'This server cannot tell whether the ensemble has a quorum.' : null;
}

/** Combines the servers' numbers. `known` counts the servers that have reported one. */
export function combine(values: (number | null | undefined)[], by: 'total' | 'highest') {
  const known = values.filter(value => value != null);
  const value = by === 'total' ? known.reduce((sum, one) => sum + one, 0) : Math.max(...known);
  return { value: known.length ? value : null, known: known.length };
}

/** Makes one finding of those that differ only in the server with which they begin, as quoll doctor does. */
export function merged(findings: Finding[]): Finding[] {
  const groups = Map.groupBy(findings, ({ server, weight, text, advice }) =>
    [weight, text.startsWith(server) ? text.slice(server.length) : server + text, advice].join('\n'),
  );
  return [...groups.values()].map(([first, ...same]) => {
    const others = same.map(({ server }) => server).join(', ');
    return others ? { ...first!, text: `${first!.text} The same holds for ${others}.` } : first!;
  });
}
