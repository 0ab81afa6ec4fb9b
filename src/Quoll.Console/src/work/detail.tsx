import type { Work } from '../answers';
import { ZnodeLink } from '../parts';
import { addressOf } from '../route';
import { concernsOf, needsAttention, titleOf } from '../work';
import type { QueueAction } from '../write/queue';
import { JobStatus } from './job';
import { PartitionStatus } from './partitions';
import { QueueStatus } from './queue';
import { ServiceStatus } from './service';

export function WorkDetail({ work, act }: { work: Work; act: (action: QueueAction) => void }) {
  const { path, job, queue, partitions, deadLettersOf } = work;
  if (deadLettersOf)
    return (
      <h2 class="answer">
        These are the dead letters of{' '}
        <a class="link" href={addressOf('recipes', deadLettersOf)}>
          {deadLettersOf}
        </a>
      </h2>
    );
  return (
    <>
      <div>
        <p class="path">
          <a class="back link" href={addressOf('recipes')}>
            ‹ Locks and jobs
          </a>
          <ZnodeLink path={path} />
        </p>
        <h2 class={needsAttention(work) ? 'answer warn' : 'answer'}>{titleOf(work)}</h2>
        {concernsOf(work).map(text => (
          <p key={text} class="second alert">
            {text}
          </p>
        ))}
      </div>
      {job && <JobStatus path={path} job={job} runs={work.runs ?? []} />}
      {queue && <QueueStatus {...{ work, queue, act }} />}
      {partitions && <PartitionStatus group={partitions} members={work.members ?? []} />}
      {work.instances && <ServiceStatus instances={work.instances} />}
      {(job || queue) && <p class="third">Times are in your browser’s time zone, unless they end in Z for UTC.</p>}
    </>
  );
}
