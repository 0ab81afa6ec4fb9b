import { useEffect } from 'preact/hooks';
import type { Work, WorkList } from '../answers';
import { serverNow } from '../api';
import { addressOf } from '../route';
import { useAnswer } from '../useAnswer';
import { count, plural } from '../words';
import { byUrgency, KINDS, needsAttention, rowOf } from '../work';

/** The server walks the whole tree for this list, so the page rests ten times as long as it has waited. */
export function useWorkList(every: number, isWanted = true) {
  const answer = useAnswer<WorkList>(isWanted ? 'find-work?limit=1000' : null);
  useEffect(() => {
    if (!answer.at) return;
    const timer = setInterval(answer.refresh, Math.max(every, 10 * answer.tookMs));
    return () => clearInterval(timer);
  }, [answer.at]);
  return answer;
}

/** Says what the list lacks. */
export const Unlisted = ({ list: { more, withheld, work } }: { list: WorkList }) => (
  <>
    {more && (
      <p class="warn">
        Only {count(work.length)} jobs, queues, groups and services were checked. The search finds the others.
      </p>
    )}
    {withheld > 0 && <p>Not searched for jobs and queues: {plural(withheld, 'protected znode')}.</p>}
  </>
);

/** Those that need attention come first. */
export function WorkItems({ all, chosen }: { all: Work[]; chosen: string | undefined }) {
  return Object.entries(KINDS).map(([kind, { title }]) => {
    const here = byUrgency(all.filter(work => work.kind === kind));
    return (
      here.length > 0 && (
        <section key={kind}>
          <h2>{title}</h2>
          {here.map(work => (
            <Item key={work.path} work={work} isChosen={work.path === chosen} />
          ))}
        </section>
      )
    );
  });
}

function Item({ work, isChosen }: { work: Work; isChosen: boolean }) {
  const { state, more, warning } = rowOf(work, serverNow()),
    isTroubled = needsAttention(work);
  return (
    <a
      class={isTroubled ? 'item troubled' : 'item'}
      href={addressOf('recipes', work.path)}
      aria-current={isChosen ? 'true' : undefined}
    >
      <code class="cut" title={work.path}>
        {work.path}
      </code>
      <span class={isTroubled ? 'cut warn' : 'cut'}>{state}</span>
      <small>{more}</small>
      {warning && (
        <small>
          <span class="warn">{warning}</span>
        </small>
      )}
    </a>
  );
}
