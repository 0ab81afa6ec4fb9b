import { below, parentOf } from './route';
import { clock, count, time } from './words';

// What the record of a scheduled job says. The alerts are those of quoll cron.

export interface JobRun {
  due: number;
  attempt: number;
  by: string;
  outcome: string;
  detail: string;
  started: number | null;
  /** The start plus the run's timeout; null without a timeout. */
  deadline: number | null;
}

/** An entry of the list of recent runs. */
export interface ListedRun extends Omit<JobRun, 'deadline'> {
  /** In milliseconds; null unless the run has succeeded or failed. */
  duration: number | null;
  /** The list may lack runs that came directly before this one. */
  isAfterGap: boolean;
}

export interface JobRecord {
  schedule: string;
  timeZone: string;
  isPaused: boolean;
  next: number;
  lastSuccess: number | null;
  last: JobRun | null;
  /** The runs since the last success that have failed, were interrupted or were missed. */
  failures: number;
  /** Newest first. */
  runs: ListedRun[];
}

export interface Job {
  path: string;
  /** The instances in its election; null if they cannot be counted. */
  copies: number | null;
  /** Null if it cannot be read. */
  record: JobRecord | null;
}

/** A word for the list, and a sentence for the job's page. */
export interface JobAlert {
  word: string;
  text: string;
}

const FORMATS = ['quoll-job/1', 'quoll-job/1-paused'],
  MAX_OVERDUE = 10 * 60_000;

/** A leader lists at most 15 runs, but an edit can store thousands. */
const MAX_ENTRIES = 100;

type Json = Record<string, unknown>;

const timeOf = (value: unknown) => (typeof value === 'string' && Date.parse(value)) || null;

export const isOfJob = ({ format }: Json) => typeof format === 'string' && format.startsWith('quoll-job/');

/** Null for a gap, and for a damaged entry. */
function entryOf(entry: unknown): ListedRun | null {
  const [time, attempt, by, started, duration, outcome, detail] = Array.isArray(entry) ? entry : [],
    due = timeOf(time);
  const hasTexts = [by, outcome, detail].every(text => typeof (text ?? '') === 'string');
  if (due === null || !Number.isInteger(attempt) || !hasTexts) return null;
  return {
    due,
    attempt,
    by: by ?? 'unknown',
    outcome: outcome ?? 'succeeded',
    detail: detail ?? '',
    started: timeOf(started),
    duration: Number.isFinite(duration) ? duration : null,
    isAfterGap: false,
  };
}

/** An instance of an older version replaces the last run and leaves the list as it was, so a gap may follow that run. */
function listOf(list: unknown, last: Json): ListedRun[] {
  const runs: ListedRun[] = [];
  for (const run of Array.isArray(list) ? list.slice(0, MAX_ENTRIES).map(entryOf) : []) {
    if (run) runs.push(run);
    else if (runs.length) runs.at(-1)!.isAfterGap = true;
  }
  const isTimed = last.outcome === 'succeeded' || last.outcome === 'failed',
    duration = isTimed ? (timeOf(last.ended) ?? NaN) - (timeOf(last.started) ?? NaN) : null,
    newest = entryOf([last.due, last.attempt, last.by, last.started, duration, last.outcome, last.detail]);
  if (!newest) return runs;
  const own = runs.findIndex(
      run => run.due === newest.due && run.attempt === newest.attempt && run.started === newest.started,
    ),
    earlier = runs.slice(own + 1);
  if (earlier[0]?.outcome === 'running') earlier[0].outcome = 'interrupted';
  return [{ ...newest, isAfterGap: runs[own]?.isAfterGap ?? true }, ...earlier];
}

/** Null if the data is no record of a known format. */
export function recordOf(data: Json): JobRecord | null {
  const next = timeOf(data.next),
    run = (data.last ?? {}) as Json,
    due = timeOf(run.due);
  if (!FORMATS.includes(String(data.format)) || next === null) return null;
  const outcome = String(run.outcome),
    hasSucceeded = due === null || outcome === 'succeeded';
  const [by, detail] = [String(run.by ?? 'unknown'), String(run.detail ?? '')];
  const [started, deadline] = [timeOf(run.started), timeOf(run.deadline)];
  return {
    schedule: String(data.schedule),
    timeZone: String(data.timeZone),
    isPaused: data.format === FORMATS[1],
    next,
    lastSuccess: timeOf(data.lastSuccess),
    last: due === null ? null : { due, attempt: Number(run.attempt), by, outcome, detail, started, deadline },
    failures: hasSucceeded ? 0 : (Number(run.failuresBefore) || 0) + (outcome === 'running' ? 0 : 1),
    runs: listOf(data.runs, run),
  };
}

/** Why the job needs attention, the most urgent first. */
export function alertsOf({ copies, record }: Job, now: number): JobAlert[] {
  if (!record) return [{ word: 'unreadable', text: 'Its record is damaged, has a newer format, or may not be read.' }];
  const { isPaused, failures, last, next } = record,
    alerts: JobAlert[] = [];
  if (isPaused) alerts.push({ word: 'paused', text: 'It is paused, and skips its times.' });
  if (failures > 0) {
    const word = last?.outcome === 'running' ? 'failing' : String(last?.outcome);
    const one = word === 'failing' ? 'The previous run' : 'The last run';
    alerts.push({ word, text: `${failures === 1 ? one : `${count(failures)} runs in a row`} did not succeed.` });
  }
  if (copies === 0) alerts.push({ word: 'no instance', text: 'No instance is ready to run it.' });
  if (last?.outcome === 'running' && last.deadline !== null && now > last.deadline)
    alerts.push({ word: 'overdue', text: `Its run has not ended ${time(now - last.deadline)} after its timeout.` });
  else if (!isPaused && now - next > MAX_OVERDUE)
    alerts.push({ word: 'overdue', text: `Its next run is ${time(now - next)} late.` });
  return alerts;
}

const MAX_ROOTS = 5;

/** Where to search for jobs: the chosen path, and beside known jobs. Only the user may choose the whole tree. */
export function rootsOf(chosen: string, jobs: string[]): string[] {
  const roots = [...new Set([chosen, ...jobs.map(parentOf).filter(parent => parent !== '/')])];
  const isCovered = (path: string) => roots.some(root => root !== path && path.startsWith(below(root, '')));
  return roots.filter(root => !isCovered(root)).slice(0, MAX_ROOTS);
}

/** The last and the next run, in one line. */
export function runsOf({ last, next, isPaused }: JobRecord, now: number): string {
  const past = last ? `Last run ${clock(last.due, now)}, ${last.outcome}.` : 'No run yet.';
  return isPaused ? past : `${past} Next ${clock(next, now)}.`;
}
