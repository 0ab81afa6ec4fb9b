import { useState } from 'preact/hooks';
import type { Changes, Recipe } from './answers';
import { ask, serverNow, type Refusal } from './api';
import { holdsOf, usualMs, type Hold } from './holds';
import { nameOfMember } from './recipes';
import { host, time } from './words';

const WINDOW = 30 * 60_000,
  MAX_LANES = 10;

export interface History {
  holds: Hold[];
  names: Map<string, string>;
  usual: number | null;
}

/** Reads the log only when somebody asks: the server has to read whole files for it. */
export function useHistory(recipe: Recipe) {
  const [history, set] = useState<History | null>(null),
    [state, say] = useState('');
  const read = async () => {
    say('Reading the log…');
    try {
      const { changes } = await ask<Changes>(`changes?limit=1000&below=${encodeURIComponent(recipe.path)}`);
      const names = new Map(changes.flatMap(change => (change.client ? [[change.session, host(change.client)] as const] : [])));
      recipe.members.forEach(member => names.set(member.session, nameOfMember(member)));
      const holds = holdsOf(recipe, changes);
      set({ holds, names, usual: usualMs(holds) });
      say('');
    } catch (refusal) {
      say((refusal as Refusal).message);
    }
  };
  return { history, state, read };
}

/** A busy lock has many short bars, a stuck one has a long one. */
export function Lanes({ history }: { history: History }) {
  const now = serverNow(),
    { holds, names } = history,
    from = now - WINDOW;
  const recent = holds.filter(hold => (hold.until ?? now) > from),
    sessions = [...new Set(recent.map(hold => hold.session).reverse())];
  if (!recent.length) return <p class="second">The log shows no holder in the last 30 minutes.</p>;
  return (
    <div class="lanes">
      {sessions.slice(0, MAX_LANES).map(session => (
        <div key={session} class="lane">
          <span class="second cut" title={session}>
            {names.get(session) ?? session}
          </span>
          <div>
            {recent
              .filter(hold => hold.session === session)
              .map(hold => {
                const start = Math.max(0, hold.from - from),
                  end = (hold.until ?? now) - from;
                return (
                  <i
                    key={hold.node}
                    class={hold.until === null ? 'now' : ''}
                    title={`for ${time((hold.until ?? now) - hold.from)}`}
                    style={{ left: `${(start / WINDOW) * 100}%`, width: `${((end - start) / WINDOW) * 100}%` }}
                  />
                );
              })}
          </div>
        </div>
      ))}
      <div class="lane">
        <span class="third">{sessions.length > MAX_LANES && `${sessions.length - MAX_LANES} more`}</span>
        <div class="axis">
          <span>30 min ago</span>
          <span>now</span>
        </div>
      </div>
    </div>
  );
}
