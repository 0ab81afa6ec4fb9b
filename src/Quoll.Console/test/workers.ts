// Jobs, queues, partition groups and other libraries' locks, for ConsoleWorkTests.
import assert from 'node:assert/strict';
import type { Changes, Recipes, Undeleted, Work } from '../src/answers';
import { api, create, createJob, miss, open, openToEdit, page, play, press } from './scenes.ts';
import { recordOf, remove, see } from './scenes.ts';

const ITEM = 'entry-100-0000000003';
const DEAD = '[aria-label="Dead letters"]';
const WORK = '[aria-label="Jobs, queues and services"]';
const EMPTY = { '/attempts': '', '/entries': '', '/taken': '' };

const fact = (name: string) => `.facts div:has(dt:text-is("${name}")) dd`;

async function createDeadLetter(path: string) {
  await create(path, EMPTY);
  await create(`${path}/dead`, { ...EMPTY, [`/entries/${ITEM}`]: 'poison' });
  await create(`${path}/dead/attempts/${ITEM}`, {
    '': { attempts: 6, failures: 6, by: 'mail-1', error: 'No mailbox' },
  });
}

const QUEUES = {
  async 'dead-letters'() {
    await createDeadLetter('/outbox');
    const page = await open('znodes/outbox/dead');
    assert.match(await page.innerText('.reads:has-text("See its status")'), /dead letters of \/outbox/);
    await page.click('text=See its status');
    await see('.one h2:has-text("These are the dead letters of")');
    assert.doesNotMatch(await page.innerText('.one'), /Retry|Failing/);
  },

  async 'retry-nothing'() {
    await createDeadLetter('/emptied');
    await openToEdit('recipes/emptied');
    await press('Retry all dead letters…');
    await remove(`/emptied/dead/entries/${ITEM}`);
    await press('Retry all');
    await see('dialog [role=alert]:has-text("Nothing was retried")');
  },

  async 'drop-namesake'() {
    await createDeadLetter('/twins');
    await create(`/twins/entries/${ITEM}`, { '': 'healthy' });
    const page = await openToEdit('recipes/twins');
    await page.click(`${DEAD} >> text=Drop…`);
    await press('Drop');
    await miss('dialog');
    const { count, dead } = (await api<Work>('GET', 'work/twins')).queue!;
    assert.deepEqual({ count, dead }, { count: 1, dead: 0 });
  },

  async 'undo-drop'() {
    const letter = `/undone/dead/entries/${ITEM}`;
    await createDeadLetter('/undone');
    const page = await openToEdit('recipes/undone');
    await page.click(`${DEAD} >> text=Drop…`);
    await press('Drop');
    await miss(DEAD);
    const until = (await api<Changes>('GET', `changes?below=${letter}`)).changes[0]!.zxid;
    const { planned } = await api<Undeleted>('POST', `undelete${letter}`, { until, dryRun: true });
    await api('POST', `undelete${letter}`, { until, planned });
    await see(`${DEAD} li:has-text("${ITEM}"):has-text("Retry…")`);
  },

  async 'drop-back'() {
    await createDeadLetter('/left');
    const page = await openToEdit('recipes');
    await page.click('.item:has-text("/left")');
    await page.click(`.one[aria-label="/left"] ${DEAD} >> text=Drop…`);
    await see('dialog h2:has-text("/left")');
    await page.goBack();
    await miss('dialog');
  },
};

const ATTENTION = {
  async 'group-members'() {
    await create('/accounts', {
      '/assignment': '8\n0-1 1-north\n2-3 2-south\n4-5 3-east\n6-7 4-west\n',
      '/members': '',
      '/members/1-north': '0-1',
      '/members/2-south': '2-3',
      '/members/3-east': '4-5',
      '/members/4-west': '6-7',
      '/reports': '',
      '/reports/1-north': '0\n\n<b>No route</b>',
      '/reports/2-south': '2-3\n\nDisk full',
      '/reports/3-east': '\n5\n',
    });
    const page = await open('recipes/accounts');
    const member = (id: string) => page.innerText(`[aria-label=Members] li:has(a:text-is("${id}"))`);
    assert.match(await member('north'), /Failing: 0\s+<b>No route<\/b>/);
    assert.match(await member('south'), /Failing: 2-3\s+Disk full/);
    assert.match(await member('east'), /Stuck: 5/);
    assert.doesNotMatch(await member('west'), /Failing|Stuck/);
    assert.match(await page.innerText('.one'), /on partitions 0, 2-3 fails[^]*on partition 5 makes/);
  },

  async service() {
    const instance = (id: string, more: object) => ({ name: 'orders', id, port: 80, registrationTimeUTC: 1, ...more });
    await create('/registry', {
      '/orders': '',
      '/orders/1': instance('1', { address: '<b>a</b>', enabled: false }),
      '/orders/2': instance('2', { address: 'b', unhealthy: true }),
    });
    const page = await open('recipes/registry/orders');
    await see('.one >> text=No instance is healthy and in service: 1 unhealthy, 1 away.');
    assert.match(await page.innerText('[aria-label=Instances]'), /<b>a<\/b>:80\s+away[^]*b:80\s+unhealthy/);
    await see('.item:has-text("/registry/orders"):has-text("none serves")');
    await create('/registry/orders/3', { '': instance('3', { address: 'c' }) });
    await see('.one h2:has-text("The service has an instance that serves")');
    for (const id of [1, 2, 3]) await remove(`/registry/orders/${id}`);
  },

  async overview() {
    await createJob('/well', recordOf({}));
    await open('overview');
    await see(`${WORK} >> text=No alert for the 1 job`);

    await createJob('/broken', recordOf({ outcome: 'failed', detail: 'exit code 3' }));
    await createDeadLetter('/mail');
    await create('/shards', { '/assignment': '8\n' });
    await page!.reload();
    await see(`${WORK} li:has(a[href="#/recipes/broken"]):has-text("exit code 3")`);
    await see(`${WORK} li:has(a[href="#/recipes/shards"]):has-text("no members")`);
    assert.doesNotMatch(await page!.innerText(WORK), /\/well|No alert/);
    await page!.click(`${WORK} a:has-text("/mail")`);
    await see(`.one[aria-label="/mail"] ${DEAD}`);
    await see('.list >> text=1 job, 1 queue and 1 partition group need attention');
  },

  async 'overview-unread'() {
    const acl = [{ scheme: 'digest', id: 'ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=', permissions: 'cdrwa' }];
    for (const path of ['/broken', '/mail', '/shards']) await api('PUT', `acls${path}`, { acl });
    await open('overview');
    await see(`${WORK} >> text=Not searched for jobs and queues: 3 protected znodes`);
    assert.doesNotMatch(await page!.innerText(WORK), /broken|mail|shards/);

    // The servers are shown while the list has no answer.
    const asked = page!.waitForRequest('**/find-work*');
    let cut = () => {};
    const isCut = new Promise<void>(resolve => (cut = resolve));
    await page!.route('**/find-work*', route => isCut.then(() => route.abort()));
    await page!.reload();
    await asked;
    await see('[aria-label=Servers]');
    cut();
    await see(`${WORK} >> text=could not be checked`);
    assert.doesNotMatch(await page!.innerText(WORK), /No alert/);
  },

  async 'first-choice'() {
    const page = await open('recipes');
    await see('.one[aria-label="/well"] .answer');
    await createJob('/worse', recordOf({ outcome: 'failed' }));
    await see('.item.troubled:has-text("/worse")');
    assert.equal(await page.getAttribute('.one', 'aria-label'), '/well');
  },
};

/** The test runs the instances and clients of these scenes. */
const LIVE = {
  async 'steps-aside'() {
    const page = await open('recipes/jobs/report');
    await see('.one >> text=has the outcome failed');
    assert.doesNotMatch(await page.innerText('main'), /no instance/i);
    assert.equal(await page.innerText(fact('Instances')), '1');
  },

  async stopped() {
    await see('.one >> text=No instance is ready');
    assert.equal(await page!.locator(`${fact('Instances')} a`).count(), 0);
  },

  async crashed() {
    // The session would outlast its process by minutes.
    const { recipes } = await api<Recipes>('GET', 'recipes');
    await api('DELETE', `sessions/${recipes.find(one => one.path === '/jobs/report/leader')!.members[0]!.session}`);
    const page = await open('recipes/jobs/report');
    await see('.one >> text=No instance is ready');
    assert.match(await page.innerText(fact('Last run')), /interrupted/);
    assert.match(await page.innerText(fact('Next run')), /^none/);
    assert.doesNotMatch(await page.innerText('main'), /running/);
  },

  async 'worker-session'() {
    const page = await openToEdit('sessions');
    await page.click('tr:has-text("works on an item of"):has-text("/tasks") td:first-child a');
    const id = await page.innerText('aside code');
    await press('End this session…');
    await see(`dialog:has-text("${id}"):has-text("works on an item of")`);
    await press('End this session');
    await see('aside >> text=This session has ended');
    assert.equal((await api<Work>('GET', 'work/tasks')).queue!.inWork, 0);
  },

  'curator-lock': () => seeLock(/Curator/, '127.0.0.1'),
  'kazoo-lock': () => seeLock(/kazoo/, 'kazoo'),
};

async function seeLock(library: RegExp, holder: string) {
  const page = await open('recipes/lock');
  await see(`.one h2:text-is("${holder} holds the lock, 1 waiting")`);
  assert.match(await page.innerText(fact('Library')), library);
  await page.click('.queue .first a[href^="#/sessions"]');
  await see('aside li:has-text("holds"):has-text("/lock")');
}

await play({ ...QUEUES, ...ATTENTION, ...LIVE });
