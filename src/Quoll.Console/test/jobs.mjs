// Scheduled jobs on the page of locks: states.mjs runs this with the sample ensemble.
import { readFileSync } from 'node:fs';
import { put, setJobs } from './znodes.mjs';

const MARKUP = '<b>Exit</b> <img src=x onerror="document.title=1">';
const due = new Date(Date.now() - 12 * 3_600_000),
  runOf = (outcome, more) => ({ last: { due, started: due, attempt: 1, by: 'web1:412', outcome, ...more } });

export async function checkJobs({ mock, open, visit, check }) {
  setJobs([
    ['archive', 2, { ...runOf('succeeded'), lastSuccess: due }],
    ['billing', 2, runOf('failed', { detail: MARKUP, failuresBefore: 2 })],
    ['cleanup', 0, runOf('succeeded')],
    ['mail out', 3, { ...runOf('succeeded'), format: 'quoll-job/1-paused' }],
  ]);
  await visit('jobs', '#/recipes');
  let page = await open('#/recipes');
  await page.waitForSelector('.item.troubled');
  const troubled = await page.locator('.item.troubled > span').allTextContents();
  check('troubled jobs stand out', troubled.join() === 'failed,no instance,paused', troubled.join());
  const shown = await page.textContent('.one');
  check('the first troubled job is open', shown.includes('3 runs in a row did not succeed'), shown);
  check('markup in a detail is text', shown.includes(MARKUP) && !(await page.locator('.one img, .one b').count()));

  page = await open('#/recipes/jobs/mail%20out');
  const command = await page.textContent('.command:has-text("--server")');
  check('a paused job shows how to resume it', command.startsWith("quoll cron '/jobs/mail out' --resume "), command);

  const searches = () => mock.asked.filter(url => url.includes('/search')).length,
    before = searches();
  await page.clock.install();
  await page.reload();
  await page.waitForSelector('.item.troubled');
  await page.clock.fastForward('05:00');
  await page.waitForTimeout(500);
  check('jobs are searched once, not on a timer', searches() === before + 1, `${searches() - before} times`);

  await page.fill('.job-root input', 'other/');
  await page.keyboard.press('Enter');
  await page.reload();
  await page.waitForSelector('.item:has-text("/jobs/cleanup")');
  check(
    'the field is remembered, and so are the jobs',
    (await page.textContent('.job-note')).includes('below /other or /jobs.'),
  );

  const stored = readFileSync(new URL('../../../tests/released/job-record-1-runs.json', import.meta.url), 'utf8');
  setJobs([
    ['books', 1, JSON.parse(stored)],
    ['edited', 1, {}],
  ]);
  put('/jobs/edited/record', Buffer.from(stored.replace('web2', 'Jérôme'), 'latin1'));
  await visit('job-runs', '#/recipes/jobs/books');
  page = await open('#/recipes/jobs/books');
  const cells = selector => page.locator(`.runs ${selector}`).allTextContents();
  await page.waitForSelector('.runs');
  const missed = await cells('tbody:last-child tr:first-child td');
  check('a missed time is due, and has no start', /^2027-01-1\d .*\|–\|–\|/.test(missed.join('|')), missed.join('|'));
  check('a gap is shown only between two runs', (await cells('.gap')).length === 1);
  const bars = await page.locator('.runs .meter i').evaluateAll(all => all.map(bar => parseInt(bar.style.width)));
  check('the slowest run has the longest bar', bars.join() === '100,15', bars.join());
  const widthOf = async selector => (await page.locator(selector).first().boundingBox()).width;
  const [reason, row] = [await widthOf('.runs td:has-text("Connection refused")'), await widthOf('.runs tr')];
  check('a reason has the width of the table', reason > row - 2, `${reason} of ${row}`);
  page = await open('#/recipes/jobs/edited');
  await page.waitForSelector('.runs >> text=Connection refused');

  setJobs(Array.from({ length: 60 }, (_, number) => [`job-${number}`, 1, {}]));
  page = await open('#/recipes');
  await page.waitForSelector('.item:has-text("/jobs/job-")');
  check('a cut list of jobs says so', (await page.textContent('.list')).includes('To list all jobs'));
  setJobs([]);
}
