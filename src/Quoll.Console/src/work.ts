import type { Alert, Job, JobRun, Queue, Work } from './answers';
import { clock, count, exact, plural, time } from './words';

// What the page says about jobs, queues, partition groups and services. The server decides their alerts.

export const KINDS = {
  job: { title: 'Scheduled jobs', noun: 'job', well: 'The job runs on its schedule' },
  queue: { title: 'Work queues', noun: 'queue', well: 'The queue has no alert' },
  partitions: { title: 'Partition groups', noun: 'partition group', well: 'The partition group has no alert' },
  service: { title: 'Services', noun: 'service', well: 'The service has an instance that serves' },
};

const WORDS: Record<string, string> = {
  noCopies: 'no instance',
  noMembers: 'no members',
  noInstances: 'no instance',
  noneServes: 'none serves',
  dead: 'dead letters',
  numbers: 'few sequence numbers',
};

const wordOf = ({ name }: Alert) => WORDS[name] ?? name;

export const IDLE = 'No item is in work. Is a consumer running?';

export function titleOf({ kind, alerts, job, queue, deadLettersOf }: Work) {
  if (deadLettersOf) return `These are the dead letters of ${deadLettersOf}`;
  if (alerts.length) return `The ${KINDS[kind].noun} needs attention`;
  if (job?.delay) return 'A long run holds up the job';
  return queue?.isIdle ? 'The queue needs a consumer' : KINDS[kind].well;
}

/** The server writes its times in UTC. Those in an error of the user's program stay as they are. */
export const inLocalTime = (text: string) =>
  text.replace(/(?<=(?:run for|since|passed at) )\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ/g, utc =>
    clock(Date.parse(utc.replace(' ', 'T'))),
  );

/** A queue without a consumer gets its alert only after ten minutes, and so does a job whose run hangs. */
export const concernsOf = ({ alerts, job, queue }: Work) =>
  [...alerts.map(({ text }) => text), job?.delay ?? '', queue?.isIdle ? IDLE : ''].filter(Boolean).map(inLocalTime);

export const needsAttention = (work: Work) => concernsOf(work).length > 0;

/** Somebody has chosen a pause, so any other concern comes before it. */
const urgencyOf = (work: Work) =>
  concernsOf({ ...work, alerts: work.alerts.filter(({ name }) => name !== 'paused') }).length
    ? 2
    : +needsAttention(work);

export const byUrgency = (all: Work[]) => all.toSorted((a, b) => urgencyOf(b) - urgencyOf(a));

/** Such as "2 jobs and 1 queue". */
export const tallyOf = (all: Work[]) =>
  Object.entries(KINDS)
    .map(([kind, { noun }]) => ({ noun, total: all.filter(work => work.kind === kind).length }))
    .filter(({ total }) => total > 0)
    .map(({ noun, total }) => plural(total, noun))
    .join(', ')
    .replace(/, (?!.*, )/, ' and ');

/** The sentence above a list. It speaks only of what is listed. */
export function workSummaryOf(all: Work[]) {
  const troubled = all.filter(needsAttention);
  if (troubled.length) return `${tallyOf(troubled)} ${troubled.length > 1 ? 'need' : 'needs'} attention.`;
  return all.length ? `No alert for the ${tallyOf(all)} found.` : '';
}

/** A job without an instance keeps its next time, which soon lies in the past. */
export const nextOf = ({ next, isPaused, instances, delay }: Job, now: number) =>
  isPaused
    ? 'none during the pause'
    : instances === 0
      ? 'none until an instance starts'
      : delay
        ? 'after this run'
        : clock(next, now);

export const outcomeOf = ({ outcome, started }: JobRun, now: number) =>
  outcome === 'running' && started ? `running for ${exact(now - started)}` : outcome;

export const failuresOf = ({ recent, recentFailures }: Job) =>
  recentFailures && recent > 1 ? `${recentFailures} of the last ${recent} runs did not succeed.` : '';

function runsOf(job: Job, now: number) {
  const past = job.last ? `Last run ${clock(job.last.due, now)}, ${outcomeOf(job.last, now)}.` : 'No run yet.';
  return job.isPaused || job.instances === 0 ? past : `${past} Next ${nextOf(job, now)}.`;
}

const itemsOf = ({ inWork, delayed, failing, dead, oldest }: Queue, now: number) =>
  `${count(inWork)} in work, ${count(delayed)} delayed, ${count(failing)} failing, ${count(dead)} dead` +
  (oldest ? `, longest wait ${time(now - oldest)}` : '');

/** One row of the list. */
export function rowOf({ alerts, job, queue, partitions, service }: Work, now: number) {
  const [size, more] = job
    ? [job.instances === null ? 'instances hidden' : plural(job.instances, 'instance'), runsOf(job, now)]
    : queue
      ? [plural(queue.count, 'item'), itemsOf(queue, now)]
      : partitions
        ? [plural(partitions.members, 'member'), plural(partitions.count, 'partition')]
        : [service ? plural(service.count, 'instance') : '', service?.states ?? ''];
  return { state: alerts.map(wordOf).join(', ') || size, more, warning: job ? failuresOf(job) : queue?.isIdle && IDLE };
}

/** The first partition and the length of each range in a text such as `0-41,50`. */
export const rangesOf = (text: string) =>
  text
    .split(',')
    .filter(Boolean)
    .map(range => {
      const [first = 0, last = first] = range.split('-').map(Number);
      return { first, length: last - first + 1 };
    });

export const sizeOf = (ranges: string) => rangesOf(ranges).reduce((sum, { length }) => sum + length, 0);
