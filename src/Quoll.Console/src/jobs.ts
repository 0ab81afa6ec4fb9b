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

export interface JobRecord {
  schedule: string;
  timeZone: string;
  isPaused: boolean;
  next: number;
  lastSuccess: number | null;
  last: JobRun | null;
  /** The runs since the last success that have failed, were interrupted or were missed. */
  failures: number;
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

type Json = Record<string, unknown>;

const timeOf = (value: unknown) => (typeof value === 'string' && Date.parse(value)) || null;

export const isOfJob = ({ format }: Json) => typeof format === 'string' && format.startsWith('quoll-job/');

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
