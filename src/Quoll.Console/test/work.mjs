// The jobs, the queue and the partition group of the sample ensemble in the state `work`, and their checks.
import { Refused } from './znodes.mjs';

const MARKUP = '<b>Exit</b> <img src=x onerror="document.title=1">';
const HOUR = 3_600_000,
  now = Date.now();

function runOf(hours, outcome, durationMs, more) {
  const due = now - hours * HOUR;
  return {
    due,
    started: due,
    attempt: 1,
    by: 'web1:412',
    outcome,
    durationMs,
    detail: null,
    isAfterGap: false,
    ...more,
  };
}

function jobOf(name, alerts, runs, more) {
  const recentFailures = runs.filter(run => run.outcome !== 'succeeded').length,
    schedule = {
      schedule: '30 2 * * *',
      timeZone: 'Europe/Berlin',
      next: now + 12 * HOUR,
      lastSuccess: now - 36 * HOUR,
    };
  const job = {
    instances: 2,
    isPaused: false,
    ...schedule,
    last: runs[0],
    recent: runs.length,
    recentFailures,
    ...more,
  };
  return { path: `/jobs/${name}`, kind: 'job', alerts, job, runs };
}

function itemOf(number, attempts, more) {
  const name = `entry-100-000000${number}`;
  return { name, attempts, consumer: 'mail-2:731', inWorkSince: null, lastError: null, nextAttempt: null, ...more };
}

const memberOf = (id, count, partitions, stuck = '') => ({
  id,
  session: '0x200a5b3c4e10e46',
  count,
  partitions,
  failing: '',
  stuck,
  error: null,
});

const ALL = [
  jobOf('archive', [], [runOf(12, 'succeeded', 900)]),
  jobOf(
    'billing',
    [{ name: 'failed', text: `The last run has the outcome failed: ${MARKUP}` }],
    [
      runOf(12, 'failed', 20_000, { detail: MARKUP }),
      runOf(36, 'succeeded', 3000, { isAfterGap: true }),
      runOf(200, 'missed', null, { started: null, attempt: 0, isAfterGap: true }),
    ],
  ),
  jobOf('mail out', [{ name: 'paused', text: 'The job is paused.' }], [runOf(12, 'succeeded', 900)], {
    isPaused: true,
  }),
  {
    path: '/mail/outbox',
    kind: 'queue',
    alerts: [{ name: 'dead', text: 'Items that were set aside as dead letters: 3.' }],
    queue: {
      count: 1204,
      inWork: 1,
      delayed: 40,
      failing: 1,
      dead: 3,
      oldest: now - 4000,
      isPaused: false,
      isIdle: false,
    },
    items: [itemOf(4711, 1, { inWorkSince: now }), itemOf(4650, 3, { lastError: MARKUP, nextAttempt: now + HOUR })],
    deadLetters: [itemOf(1200, 100, { lastError: 'SmtpException: No such mailbox' })],
    untried: [itemOf(4712, 0), itemOf(4713, 0), itemOf(4100, 0, { nextAttempt: now + HOUR })],
  },
  {
    path: '/mail/accounts',
    kind: 'partitions',
    alerts: [{ name: 'stuck', text: 'The work on partition 2000 makes no progress.' }],
    partitions: { count: 4096, members: 3, unowned: '3900-4095', failing: '', stuck: '2000', lastError: null },
    members: [
      memberOf('mail-1', 1366, '0-1365'),
      memberOf('mail-2', 1365, '1366-2047,2731-3413', '2000'),
      memberOf('mail-3', 1169, '2048-2730,3414-3899'),
    ],
  },
];

export const findWork = ({ state }) => ({ more: false, withheld: 0, work: state === 'work' ? ALL : [] });

export function workAt(path, mock) {
  const work = findWork(mock).work.find(one => one.path === path);
  if (!work) throw new Refused(404, 'no-node', `There is no job, queue, partition group or service at ${path}.`);
  return work;
}

export async function checkWork({ mock, open, visit, check }) {
  mock.state = 'work';
  await visit('attention', '#/overview');
  await visit('job', '#/recipes/jobs/billing');
  await visit('queue', '#/recipes/mail/outbox');
  await visit('partitions', '#/recipes/mail/accounts');
  let page = await open('#/recipes');
  await page.waitForSelector('.runs');
  const troubled = (await page.locator('.item.troubled > span').allTextContents()).join();
  check('troubled work stands out', troubled === 'failed,paused,dead letters,stuck', troubled);
  const shown = await page.textContent('.one');
  check('the first troubled job is open', shown.includes('2 of the last 3 runs did not succeed'), shown);
  check('markup in a detail is text', shown.includes(MARKUP) && !(await page.locator('.one img, .one b').count()));
  check('a gap is shown only between two runs', (await page.locator('.runs .gap').count()) === 1);
  const bars = await page.locator('.runs .meter i').evaluateAll(all => all.map(bar => parseInt(bar.style.width)));
  check('the slowest run has the longest bar', bars.join() === '100,15', bars.join());
  const widthOf = async selector => (await page.locator(selector).first().boundingBox()).width;
  const [reason, row] = [await widthOf('.runs .reason'), await widthOf('.runs tr')];
  check('a reason has the width of the table', reason > row - 2, `${reason} of ${row}`);

  page = await open('#/recipes/jobs/mail%20out');
  const command = await page.textContent('.command:has-text("--server")');
  check('a paused job shows how to resume it', command.startsWith("quoll cron '/jobs/mail out' --resume "), command);
}
