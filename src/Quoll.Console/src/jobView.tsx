import { useEffect, useState } from 'preact/hooks';
import type { Recipe, Search, Settings, Znode } from './answers';
import { ask, type Refusal, serverNow } from './api';
import { bytesOf } from './data';
import { JobRuns } from './jobRuns';
import { alertsOf, isOfJob, type Job, recordOf, rootsOf, runsOf } from './jobs';
import { readJson } from './meaning';
import { Facts, ZnodeLink } from './parts';
import { addressOf, below, encodePath, nameOf, parentOf } from './route';
import { store, stored } from './stored';
import { quoted } from './undo';
import { useAnswer } from './useAnswer';
import { clock, plural } from './words';
import { useUser } from './writing';

const MAX_JOBS = 50,
  READ_EVERY = 10_000;

export interface Jobs {
  /** Those that need attention come first. */
  all: Job[];
  /** Says why the list may be incomplete. */
  caveat: string;
  /** The paths that are searched for jobs without instances. */
  roots: string[];
  /** The one of them that the user has chosen. */
  root: string;
  setRoot: (path: string) => void;
}

/** Returns null if there is no job at this path. */
async function readJob(path: string, stop: AbortSignal): Promise<Job | null> {
  const read = (name: string) =>
    ask<Znode>(`znodes${encodePath(below(path, name))}`, stop).catch((why: Refusal) => why);
  const znode = await read('record');
  if ('code' in znode) return znode.code === 'no-node' ? null : { path, copies: null, record: null };
  // Like the instances, the page tolerates a byte of another encoding.
  const data = readJson(new TextDecoder().decode(bytesOf(znode.data ?? '')));
  if (!isOfJob(data)) return null;
  const election = await read('leader');
  const copies = 'code' in election ? (election.code === 'no-node' ? 0 : null) : election.children;
  return { path, copies, record: recordOf(data) };
}

const PARTIAL = 'The list is partial. To list all jobs, run quoll cron.';

/** Searches once, not on a timer: a subtree may be huge, and a new job is found by its election. */
function useRecords(roots: string[]) {
  const [found, set] = useState({ records: [] as string[], caveat: '' });
  useEffect(() => {
    const left = new AbortController();
    const searchAll = async () => {
      const records: string[] = [];
      let caveat = '';
      for (const root of roots) {
        const question = `search${encodePath(root)}?name=record&limit=${MAX_JOBS}`,
          answer = await ask<Search>(question, left.signal).catch((why: Refusal) => why);
        if (left.signal.aborted) return;
        if ('paths' in answer) {
          records.push(...answer.paths);
          // The shortest names come first, so no record follows a longer name.
          if (answer.withheld || (answer.more && answer.paths.at(-1)?.endsWith('/record'))) caveat = PARTIAL;
        } else if (answer.code !== 'no-node') caveat = `${root} was not searched. ${answer.message}`;
      }
      set({ records, caveat });
    };
    searchAll();
    return () => left.abort();
  }, [roots.join('\n'), useUser().name]);
  return found;
}

const seenJobs = () => stored('jobs')?.split('\n').filter(Boolean) ?? [];

/** An unreadable job stays, because the server may only be slow. A deleted one is forgotten. */
function remember(jobs: Job[]) {
  const seen = seenJobs(),
    paths = jobs.filter(job => job.record || seen.includes(job.path)).map(job => job.path);
  if (paths.length || seen.length) store('jobs', paths.toSorted().join('\n'));
}

/** Finds the jobs with an election. A job without instances has only its record, so it is remembered or searched. */
export function useJobs(recipes: Recipe[], chosen: string): Jobs {
  const [root, chooseRoot] = useState(stored('job-root') ?? '/jobs'),
    [all, setAll] = useState<Job[]>([]);
  const seen = seenJobs(),
    roots = rootsOf(root, seen),
    searched = useRecords(roots);
  const marks = [...searched.records, ...recipes.map(recipe => recipe.path)];
  const found = marks.filter(path => ['record', 'leader'].includes(nameOf(path))).map(parentOf);
  const isRecipe = !chosen || recipes.some(recipe => recipe.path === chosen);
  const paths = [...new Set([...(isRecipe ? [] : [chosen]), ...seen, ...found])];
  useEffect(() => {
    const left = new AbortController();
    let timer = 0;
    const readAll = async () => {
      const jobs = document.hidden
        ? null
        : await Promise.all(paths.slice(0, MAX_JOBS).map(path => readJob(path, left.signal)));
      if (left.signal.aborted) return;
      const existing = jobs?.filter(job => job !== null);
      if (existing) {
        remember(existing);
        setAll(existing);
      }
      timer = window.setTimeout(readAll, READ_EVERY);
    };
    readAll();
    return () => {
      left.abort();
      clearTimeout(timer);
    };
  }, [paths.toSorted().join('\n')]);
  const caveat = paths.length > MAX_JOBS ? PARTIAL : searched.caveat;
  const setRoot = (path: string) => {
    store('job-root', path);
    chooseRoot(path);
  };
  const isWell = (job: Job) => +!alertsOf(job, serverNow()).length;
  return {
    all: all.toSorted((a, b) => isWell(a) - isWell(b) || (a.path < b.path ? -1 : 1)),
    caveat,
    roots,
    root,
    setRoot,
  };
}

export function JobList({ jobs, chosen }: { jobs: Jobs; chosen: string | undefined }) {
  const now = serverNow();
  return (
    <section>
      <h2>Scheduled jobs</h2>
      {jobs.caveat && <p class="warn">{jobs.caveat}</p>}
      {jobs.all.map(job => {
        const words = alertsOf(job, now).map(alert => alert.word);
        return (
          <a
            key={job.path}
            class={words.length ? 'item troubled' : 'item'}
            href={addressOf('recipes', job.path)}
            aria-current={job.path === chosen ? 'true' : undefined}
          >
            <code class="cut" title={job.path}>
              {job.path}
            </code>
            <span class={words.length ? 'cut warn' : 'cut'}>
              {words.join(', ') || plural(job.copies ?? 0, 'instance')}
            </span>
            <small>{job.record && runsOf(job.record, now)}</small>
          </a>
        );
      })}
      <label class="job-root third">
        Also look below
        <input
          value={jobs.root}
          onChange={event => jobs.setRoot(`/${event.currentTarget.value.replace(/^\/+|\/+$/g, '')}`)}
        />
      </label>
      <p class="job-note third">
        A job without instances is listed only if this browser has seen it, or if it is below{' '}
        {new Intl.ListFormat('en', { type: 'disjunction' }).format(jobs.roots)}.
      </p>
    </section>
  );
}

export function JobDetail({ job }: { job: Job }) {
  const { path, copies, record } = job,
    now = serverNow(),
    alerts = alertsOf(job, now),
    last = record?.last;
  const server = useAnswer<Settings>('servers').data?.server;
  const commandOf = (flag: string) =>
    ['quoll', 'cron', path, flag, ...(server ? ['--server', server] : [])].map(quoted).join(' ');
  const actions = record?.isPaused
    ? { 'Resume it': '--resume' }
    : { 'Start a run now': '--run-now', 'Pause it': '--pause' };
  return (
    <>
      <div>
        <p class="path">
          <a class="back link" href={addressOf('recipes')}>
            ‹ Locks and jobs
          </a>
          <ZnodeLink path={path} />
        </p>
        <h2 class={alerts.length ? 'answer warn' : 'answer'}>
          {alerts.length ? 'The job needs attention' : 'The job runs on its schedule'}
        </h2>
        <p class="second">{alerts.map(alert => alert.text).join(' ')}</p>
      </div>
      {record && (
        <Facts
          of={[
            ['Last run', last ? `${clock(last.due, now)}, ${last.outcome}` : 'none yet'],
            ['Last success', record.lastSuccess ? clock(record.lastSuccess, now) : 'none yet'],
            ['Next run', record.isPaused ? 'none during the pause' : clock(record.next, now)],
            ['Schedule', <code>{`${record.schedule} (${record.timeZone})`}</code>],
            [
              'Instances',
              <a class="link" href={addressOf('recipes', below(path, 'leader'))}>
                {copies ?? 'unknown'}
              </a>,
            ],
          ]}
        />
      )}
      {record?.runs[0] && <JobRuns runs={record.runs} now={now} />}
      {record &&
        Object.entries(actions).map(([title, flag]) => (
          <section key={flag}>
            <h2>{title}</h2>
            <pre class="command">{commandOf(flag)}</pre>
          </section>
        ))}
      <p class="third">Times are in your browser’s time zone.</p>
    </>
  );
}
