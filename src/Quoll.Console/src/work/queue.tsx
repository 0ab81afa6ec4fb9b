import type { Queue, QueueItem, Work } from '../answers';
import { serverNow } from '../api';
import { Figures, ZnodeLink } from '../parts';
import { clock, count, orDash, plural, time } from '../words';
import type { QueueAction } from '../write/queue';

type Act = (action: QueueAction) => void;

export function QueueStatus({ work, queue, act }: { work: Work; queue: Queue; act: Act }) {
  const { path, items = [], deadLetters = [], untried = [] } = work,
    waiting = untried.filter(item => item.nextAttempt === null),
    delayed = untried.filter(item => item.nextAttempt !== null),
    tried = queue.inWork + queue.failing;
  return (
    <>
      <Figures
        of={[
          ['Items', count(queue.count)],
          ['In work', count(queue.inWork)],
          ['Delayed', count(queue.delayed)],
          ['Failing', count(queue.failing)],
          ['Dead letters', count(queue.dead)],
          ['Longest wait', orDash(queue.oldest, oldest => time(serverNow() - oldest))],
        ]}
      />
      <div class="tools">
        <button class="button" onClick={() => act({ path, action: 'add' })}>
          Add an item…
        </button>
        <button class="button" onClick={() => act({ path, action: queue.isPaused ? 'resume' : 'pause' })}>
          {queue.isPaused ? 'Resume…' : 'Pause…'}
        </button>
        {queue.dead > 0 && (
          <button class="button" onClick={() => act({ path, action: 'retry-dead' })}>
            Retry all dead letters…
          </button>
        )}
      </div>
      <Items kind="tried" total={tried} {...{ path, items, act }} />
      <Items kind="dead" total={queue.dead} items={deadLetters} {...{ path, act }} />
      <Items kind="waiting" total={queue.count - tried - queue.delayed} items={waiting} {...{ path, act }} />
      <Items kind="delayed" total={queue.delayed} items={delayed} {...{ path, act }} />
    </>
  );
}

const TITLES = { tried: 'In work or failing', dead: 'Dead letters', waiting: 'Waiting', delayed: 'Delayed' };
type Kind = keyof typeof TITLES;

interface ItemsProps {
  kind: Kind;
  path: string;
  items: QueueItem[];
  total: number;
  act: Act;
}

function Items({ kind, path, items, total, act }: ItemsProps) {
  if (!total) return null;
  const title = TITLES[kind],
    parent = `${path}${kind === 'dead' ? '/dead' : ''}/entries`;
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      <ul class="work-items">
        {items.map(item => (
          <li key={item.name}>
            <ZnodeLink path={`${parent}/${item.name}`}>
              <code>{item.name}</code>
            </ZnodeLink>
            <span class="tools">
              {(kind === 'tried' || kind === 'dead' || item.attempts > 0) && (
                <button
                  class="link"
                  onClick={() =>
                    act({ path, action: 'retry', item: `${parent}/${item.name}`, about: aboutOf(item, kind) })
                  }
                >
                  Retry…
                </button>
              )}
              <button
                class="link"
                onClick={() =>
                  act({ path, action: 'drop', item: `${parent}/${item.name}`, about: aboutOf(item, kind) })
                }
              >
                Drop…
              </button>
            </span>
            <p class="second">{aboutOf(item, kind)}</p>
            {kind !== 'waiting' && <p class="second">{stateOf(item, kind)}</p>}
            {item.lastError && <p class={kind === 'delayed' ? 'second' : 'warn'}>{item.lastError}</p>}
          </li>
        ))}
      </ul>
      {total > items.length && <ZnodeLink path={parent}>{count(total - items.length)} more</ZnodeLink>}
    </section>
  );
}

const aboutOf = ({ since, text }: QueueItem, kind: Kind) =>
  since
    ? `${kind === 'dead' ? 'Set aside' : 'Added'} ${time(serverNow() - since)} ago: ${text ? `“${text}”` : 'no data'}`
    : '';

function stateOf({ attempts, consumer, inWorkSince, nextAttempt }: QueueItem, kind: Kind) {
  const now = serverNow(),
    by = consumer || 'an unnamed consumer';
  if (kind === 'delayed' && !attempts) return `Due at ${clock(nextAttempt!, now)}.`;
  if (inWorkSince !== null)
    return `${attempts ? `Attempt ${count(attempts)}, in` : 'In'} work by ${by} for ${time(now - inWorkSince)}.`;
  if (kind === 'dead' && !attempts) return 'Its attempts are unknown.';
  const past = `${plural(attempts, 'attempt')}, the last by ${by}.`;
  return kind === 'dead'
    ? past
    : `${past} The next is due ${nextAttempt && nextAttempt > now ? `at ${clock(nextAttempt, now)}` : 'now'}.`;
}
