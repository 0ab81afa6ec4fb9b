import { useState } from 'preact/hooks';
import type { Events, Server } from './answers';
import { serverNow } from './api';
import { Trouble } from './parts';
import { useAnswer } from './useAnswer';
import { clock, count, time } from './words';

const MAX = 8;

interface Props {
  servers: Server[];
  short: (name: string) => string;
  /** Marks a time in the charts. */
  point: (at: number | null) => void;
}

/** What has happened on the servers, newest first. */
export function RecentEvents({ servers, short, point }: Props) {
  const answer = useAnswer<Events>('events', 5000),
    events = answer.data?.events ?? [],
    [isOpen, open] = useState(false);
  const named = (text: string) =>
    text.replace(/\bserver (\d+)/g, (all, id) => {
      const server = servers.find(one => one.id === Number(id));
      return server ? short(server.name) : all;
    });
  return (
    <section class="recent-events" aria-label="Recent events">
      <h2>Recent events</h2>
      {answer.data ? <Trouble answer={answer} what="the events" /> : <p class="third">{answer.error?.message}</p>}
      <ol onPointerLeave={() => point(null)}>
        {events.slice(0, isOpen ? undefined : MAX).map((event, i) => (
          <li key={i} onPointerEnter={() => point(event.at)}>
            <span class="third" title={clock(event.at)}>
              {time(Math.max(1000, serverNow() - event.at))}
            </span>
            <span>
              {event.weight !== 'ok' && (
                <span class={`mark ${event.weight}`} role="img" aria-label={event.weight === 'fault' ? 'Fault' : 'Warning'} />
              )}
              {short(event.server)} {named(event.text)}
              {event.count > 1 && <span class="second">, {count(event.count)} times</span>}
            </span>
          </li>
        ))}
      </ol>
      {events.length > MAX && (
        <button class="link" aria-expanded={isOpen} onClick={() => open(!isOpen)}>
          {isOpen ? 'Show fewer' : `Show ${events.length - MAX} older`}
        </button>
      )}
    </section>
  );
}
