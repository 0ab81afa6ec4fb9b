import { useIsSeen } from '../firstSight';
import { addressOf } from '../route';
import { clock } from '../words';
import { byUrgency, concernsOf, needsAttention, workSummaryOf } from '../work';
import { Unlisted, useWorkList } from './list';

// The overview may stay open all day.
const EVERY = 15_000;
const MAX_ROWS = 5;

/** The jobs, queues, partition groups and services that need attention, for the overview. */
export function WorkAttention() {
  const { data, error, at } = useWorkList(EVERY, useIsSeen()),
    troubled = byUrgency(data?.work ?? []).filter(needsAttention);
  return (
    <section class="attention" aria-label="Jobs, queues and services">
      {error ? (
        <p class="warn">Jobs, queues and services could not be checked. {error.message}</p>
      ) : data ? (
        <>
          <p>
            <a class="link" href={addressOf('recipes')}>
              {workSummaryOf(data.work) || 'No job, queue, partition group or service was found.'}
            </a>{' '}
            <span class="third">Checked at {clock(at)}.</span>
          </p>
          {troubled.length > 0 && (
            <ul class="findings">
              {troubled.slice(0, MAX_ROWS).map(work => (
                <li key={work.path}>
                  <span class="mark warn" role="img" aria-label="Warning" />
                  <span>
                    <a class="link" href={addressOf('recipes', work.path)}>
                      <code>{work.path}</code>
                    </a>{' '}
                    {concernsOf(work).join(' ')}
                  </span>
                </li>
              ))}
              {troubled.length > MAX_ROWS && (
                <li>
                  <span />
                  <a class="link" href={addressOf('recipes')}>
                    and {troubled.length - MAX_ROWS} more
                  </a>
                </li>
              )}
            </ul>
          )}
          <Unlisted list={data} />
        </>
      ) : (
        <p class="third">Checking jobs, queues and services…</p>
      )}
    </section>
  );
}
