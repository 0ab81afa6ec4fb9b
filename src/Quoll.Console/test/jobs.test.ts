import { expect, test } from 'vitest';
import { alertsOf, recordOf, rootsOf } from '../src/jobs';
import { meaningOf } from '../src/meaning';

const NOW = Date.parse('2027-02-05T12:00:00Z'),
  PASSED = '2027-02-05T11:59:59Z';
const stored = (last: object | undefined, more: object = {}) => ({
  format: 'quoll-job/1',
  schedule: '30 2 * * *',
  timeZone: 'UTC',
  next: '2027-02-06T02:30:00Z',
  last: last && { due: '2027-02-05T02:30:00Z', attempt: 1, ...last },
  ...more,
});

test.each([
  [stored(undefined), 1, []],
  [stored({ outcome: 'succeeded', failuresBefore: 3 }), 2, []],
  [stored({ outcome: 'running', failuresBefore: 0 }), 1, []],
  [stored({ outcome: 'running', failuresBefore: 2 }), 1, ['failing']],
  [stored({ outcome: 'failed' }), 1, ['failed']],
  [stored({ outcome: 'succeeded' }), 0, ['no instance']],
  [stored({ outcome: 'running' }, { next: '2027-02-05T11:49:00Z' }), 1, ['overdue']],
  [stored(undefined, { format: 'quoll-job/1-paused', next: '2027-02-05T02:30:00Z' }), 1, ['paused']],
  [stored({ outcome: 'running', deadline: '2027-02-05T12:00:00Z' }), 1, []],
  [stored({ outcome: 'running', deadline: PASSED }), 1, ['overdue']],
  [stored({ outcome: 'running', deadline: PASSED }, { next: '2027-02-05T11:49:00Z' }), 1, ['overdue']],
  [stored({ outcome: 'running', deadline: PASSED }, { format: 'quoll-job/1-paused' }), 1, ['paused', 'overdue']],
  [stored({ outcome: 'succeeded', deadline: PASSED }), 1, []],
  [stored(undefined, { format: 'quoll-job/2' }), 1, ['unreadable']],
  [stored(undefined, { next: 7 }), 1, ['unreadable']],
])('a job has the alerts of the shell: %j', (data, copies, words) => {
  const alerts = alertsOf({ path: '/jobs/a', copies, record: recordOf(data) }, NOW);
  expect(alerts.map(alert => alert.word)).toEqual(words);
});

test.each([
  [{ outcome: 'failed' }, 'The last run did not succeed.'],
  [{ outcome: 'running', failuresBefore: 1 }, 'The previous run did not succeed.'],
  [{ outcome: 'failed', failuresBefore: 1 }, '2 runs in a row did not succeed.'],
])('only several failures are called a row: %j', (last, text) => {
  const alerts = alertsOf({ path: '/jobs/a', copies: 1, record: recordOf(stored(last)) }, NOW);
  expect(alerts.map(alert => alert.text)).toEqual([text]);
});

test.each([
  ['/jobs', ['/app/jobs/a', '/app/jobs/b', '/jobs/c'], ['/jobs', '/app/jobs']],
  ['/jobs', ['/app/a', '/app/jobs/b', '/apples/c'], ['/jobs', '/app', '/apples']],
  ['/jobs', ['/report'], ['/jobs']],
  ['/', ['/app/a'], ['/']],
  ['/jobs', [...'abcdefg'].map(name => `/${name}/job`), ['/jobs', '/a', '/b', '/c', '/d']],
])('below %s and beside %j, few subtrees are searched, and none twice', (chosen, jobs, roots) => {
  expect(rootsOf(chosen, jobs)).toEqual(roots);
});

const entry = (day: number, ...rest: unknown[]) => [`2027-02-0${day}T02:30:00Z`, 1, 'web1:412', null, ...rest];

test.each([
  [undefined, '5 succeeded gap'],
  [7, '5 succeeded gap'],
  [[entry(5, null), entry(4, 9, 'failed', 'why')], '5 succeeded, 4 failed'],
  [[entry(5, null), null, entry(2, 9), null], '5 succeeded gap, 2 succeeded gap'],
  [[entry(3, null, 'running', null), entry(2, 9)], '5 succeeded gap, 3 interrupted, 2 succeeded'],
  [[entry(5, null), entry(4, 9, { a: 1 }), ['never'], 'x', entry(2, 9, 'failed', '', 8)], '5 succeeded gap, 2 failed'],
])('the list %j has the runs and gaps of the shell', (runs, expected) => {
  const listed = recordOf(stored({ outcome: 'succeeded' }, { runs }))!.runs;
  const words = listed.map(run => `${new Date(run.due).getUTCDate()} ${run.outcome}${run.isAfterGap ? ' gap' : ''}`);
  expect(words.join(', ')).toBe(expected);
});

test.each([
  ['succeeded', 2500],
  ['failed', 2500],
  ['interrupted', null],
])('a last run that has the outcome %s took %s', (outcome, duration) => {
  const last = { outcome, started: '2027-02-05T02:30:00Z', ended: '2027-02-05T02:30:02.5Z' };
  expect(recordOf(stored(last))!.runs[0]!.duration).toBe(duration);
});

test('the page of znodes explains a record', () => {
  const text = JSON.stringify(stored({ outcome: 'failed' }, { format: 'quoll-job/1-paused' }));
  expect(meaningOf('/jobs/a/record', text)?.what).toBe('The record of the paused job /jobs/a');
  expect(meaningOf('/jobs/a/record', '{}')).toBeNull();
});
