// The console in daily use, for ConsoleUseTests.
import assert from 'node:assert/strict';
import type { Work } from '../src/answers';
import {
  address,
  api,
  create,
  createJob,
  dataAt,
  HOUR,
  inHours,
  miss,
  numbered,
  open,
  openToEdit,
  page,
  play,
  press,
  read,
  recordOf,
  remove,
  row,
  see,
  set,
} from './scenes.ts';

async function createAgain(path: string) {
  await remove(path);
  await create(path, { '': 'NEW' });
}

const EDITING = {
  async 'save-namesake'() {
    await create('/saved', { '': 'old' });
    const page = await openToEdit('znodes/saved');
    await press('Edit…');
    await page.fill('.edit', 'mine');
    await createAgain('/saved');
    await press('Show the difference');
    await press('Save');
    await see('.viewer:has-text("created it again") .versions:has-text("NEW")');
    assert.equal(await dataAt('/saved'), 'NEW');

    await press('Overwrite their version');
    await see('button:focus:text-is("Edit…")');
    assert.equal(await dataAt('/saved'), 'mine');
  },

  async 'acl-namesake'() {
    await create('/guarded');
    const page = await openToEdit('znodes/guarded');
    await press('Change the ACL…');
    await page.locator('.acl [type=checkbox]').first().uncheck();
    await createAgain('/guarded');
    await press('Change the ACL');
    await see('dialog >> text=created again');
    assert.equal((await read('/guarded')).aversion, 0);
  },

  async 'delete-namesake'() {
    await create('/doomed');
    const page = await openToEdit('znodes/doomed');
    // During an edit, the page keeps the znode that it has read.
    await press('Edit…');
    await createAgain('/doomed');
    await press('Delete…');
    await page.fill('dialog input', 'doomed');
    await press('Delete 1 znode');
    await see('dialog >> text=created again');
    assert.equal(await dataAt('/doomed'), 'NEW');
  },

  async 'typed-entry'() {
    await create('/vault');
    const page = await openToEdit('znodes/vault');
    const type = async (name: string) => {
      await page.fill('.acl [aria-label=Name]', name);
      await page.fill('.acl [type=password]', 'secret');
    };
    const usersOf = async (path: string) => (await read(path)).acl.map(entry => entry.id.split(':')[0]);
    await press('Change the ACL…');
    await type('ann');
    await press('Change the ACL');
    await miss('dialog');
    assert.deepEqual(await usersOf('/vault'), ['anyone', 'ann']);

    await press('New child…');
    await page.fill('dialog .field input', 'dbpass');
    await press('Change');
    await type('bob');
    await page.keyboard.press('Enter');
    await see('.acl legend:has-text("bob")');
    await see('dialog >> text=Anyone can still read');
    await page.click('.acl >> text=Remove');
    await press('Create');
    await miss('dialog');
    // The parent is open, so it passes on no user.
    assert.deepEqual(await usersOf('/vault/dbpass'), ['bob']);
  },

  async 'unmeant-entry'() {
    await create('/safe');
    const page = await openToEdit('znodes/safe');
    const aclOf = async (path: string) =>
      (await read(path)).acl.map(entry => `${entry.id.split(':')[0]}:${entry.permissions}`);
    const typeAndSave = async (name: string, button: string) => {
      await page.fill('.acl [aria-label=Name]', name);
      await page.keyboard.press('Enter');
      await see('.acl [role=alert]:has-text("needs a name and a password")');
      await page.fill('.acl [aria-label=Name]', `${name}e`);
      await miss('.acl [role=alert]');
      await press(button);
      await see('.acl [role=alert]');
      await page.fill('.acl [type=password]', 'secret');
      await see(`.acl >> text=digest:${name}e will be added, and may only read`);
      await see('.acl >> text=No entry has the admin permission');
      await press(button);
      await miss('dialog');
    };
    await press('Change the ACL…');
    await page.click('.acl >> text=Remove');
    await typeAndSave('ann', 'Change the ACL');
    assert.deepEqual(await aclOf('/safe'), ['anne:r']);

    await see('.detail b:text-is("digest:anne")');
    await press('Change the ACL…');
    await page.selectOption('.acl select', 'world');
    await press('Change the ACL');
    await see('.acl [role=alert]:has-text("not added")');
    await press('Cancel');
    assert.deepEqual(await aclOf('/safe'), ['anne:r']);

    await press('New child…');
    await page.fill('dialog .field input', 'inner');
    await press('Change');
    await page.selectOption('.acl select', 'world');
    await press('Add');
    await see('.acl >> text=Anyone can still read');
    await page.locator('.acl >> text=Remove').last().click();
    await typeAndSave('jo', 'Create');
    assert.deepEqual(await aclOf('/safe/inner'), ['anne:r', 'joe:r']);
  },

  async 'sign-out'() {
    const acl = [{ scheme: 'auth', id: '', permissions: 'cdrwa' }];
    await api('POST', 'znodes/secret', { data: btoa('hunter2'), acl });
    const page = await openToEdit('znodes/secret');
    await press('Edit…');
    await see('.edit');
    await press('Sign out');
    await see('text=You do not have permission');
    assert.equal(await page.locator('.edit').count(), 0);
    assert.doesNotMatch(await page.innerText('body'), /hunter2/);
  },

  async 'typed-during-refresh'() {
    await create('/many');
    await Promise.all(Object.keys(numbered(13)).map(name => createJob(`/many${name}`, recordOf({}))));
    const page = await open('recipes');
    await page.locator('.list input').first().selectText();
    await page.keyboard.type('/many/n01');
    await remove('/many/n012');
    await createJob('/many/n019', recordOf({}));
    await see('.item:has-text("/many/n019")');
    assert.equal(await page.inputValue('.list input'), '/many/n01');
    await remove('/many');
  },

  async names() {
    await create('/named');
    const page = await openToEdit('znodes/named');
    await press('New child…');
    for (const [name, refusal] of Object.entries({ '..': 'cannot have the name', '😀': 'U+1F600' })) {
      await page.fill('dialog .field input', name);
      await press('Create');
      await see(`[role=alert]:has-text("${refusal}"):not(:has-text("Parameter"))`);
    }
    await page.goto(`${address}/#/znodes/zookeeper`);
    await see('[aria-label="/zookeeper"] >> text=Import…');
    assert.equal(await page.getByText('Delete…').count(), 0);
  },
};

const MOVING = {
  async back() {
    await create('/shop', { '/a': '' });
    const page = await open('sessions');
    await page.click('nav >> text=Znodes');
    await page.click(row('/shop'));
    await see('.detail[aria-label="/shop"]');
    await page.goBack();
    await see('.detail[aria-label="/"]');
  },

  async 'narrow-keys'() {
    await create('/keys', { '/a': '', '/b': '', '/c': '' });
    const page = await open('znodes/keys/a', 400);
    await page.click('.back');
    await see(`${row('/keys/a')}.chosen`);
    for (const path of ['/keys/b', '/keys/c']) {
      await page.keyboard.press('ArrowDown');
      await see(`.tree:focus ${row(path)}.chosen`);
    }
    await page.keyboard.press('Enter');
    await see('.detail[aria-label="/keys/c"] .back:focus');
  },

  async focus() {
    await create('/busy', { ...numbered(100), '/old': '' });
    await remove('/busy/old');
    const page = await open('changes/busy');
    await page.focus('.undo');
    await create('/busy/new', numbered(5));
    await see('a[title="/busy/new"]');
    assert.equal(await page.locator('.undo:focus').count(), 1);

    await page.fill('[aria-label="Filter by path"]', '/busy/new');
    await press('Filter');
    await see('h1:has-text("below /busy/new")');
    await see('button:focus:text-is("Filter")');
  },

  async 'long-list'() {
    await create('/long', numbered(210));
    const page = await open('znodes/long/n199');
    await page.click('text=Load 10 more');
    await see(row('/long/n201'));
    await remove('/long/n201');
    await press('Refresh');
    await miss(row('/long/n201'));
    await see(row('/long/n202'));
  },

  async 'only-deletes'() {
    const receipt = `/receipt-${'0'.repeat(32)}`;
    await create('/noisy', { '/lost': '', '/kept': '' });
    await remove('/noisy/lost');
    await create('/noisy/later', { ...numbered(100), [receipt]: '' });
    const page = await openToEdit('changes/noisy');
    await see('a[title="/noisy/later/n099"]');
    assert.equal(await page.locator('.undo, a[title*=receipt]').count(), 0);
    await page.check('text=Only deletes');
    await press('Undo delete…');
    await press('Restore 1 znode');
    await see('text=Restored 1 znode');

    await set('/noisy/lost', 'newer');
    await press('Undo delete…');
    await see('dialog:has-text("Nothing to restore"):not(:has-text("~ /noisy")) button:disabled');
  },
};

const WORK = {
  async 'job-alerts'() {
    await create('/jobs');
    await createJob('/jobs/healthy', recordOf({ outcome: 'running', deadline: inHours(1) }));
    // The page's time is later than that at which the record was read.
    const page = await open('servers', 1280, page =>
      page.route('**/overview', async route => {
        const overview = await api<{ at: number }>('GET', 'overview');
        await route.fulfill({ json: { ...overview, at: overview.at + 2 * HOUR, self: 'later' } });
      }),
    );
    await see('nav >> text=later');
    await page.goto(`${address}/#/recipes/jobs/healthy`);
    assert.equal(await page.innerText('.one .answer'), 'The job runs on its schedule');

    await set('/jobs/healthy/record', recordOf({ outcome: 'running', deadline: inHours(-1) }));
    await see('.one >> text=although its timeout passed');
  },

  async 'job-list'() {
    const due = inHours(0),
      runs = [
        [due, 1, 'web1:412', null, 5],
        [inHours(-1), 1, 'web1:412', null, 5, 'failed', 'exit code 3'],
      ];
    await create('/deep', { '/down': '', '/down/lonely': '', '/down/lonely/record': recordOf({ due }, runs) });
    await create('/foreign', { '/record': 'of another program' });
    const page = await open('recipes');
    await see('.item:has-text("/deep/down/lonely"):has-text("no instance"):has-text("1 of the last 2 runs")');
    assert.equal(await page.locator('.item:has-text("/foreign")').count(), 0);

    await page.keyboard.press('/');
    await page.fill('dialog input', 'lonely');
    await see('[role=option]');
    await page.keyboard.press('Enter');
    await see('.one[aria-label="/deep/down/lonely"] >> text=No instance is ready');
  },

  async queue() {
    const [failing, dead] = ['entry-100-0000000007', 'entry-100-0000000003'];
    const recordOf = (error: string) => ({ attempts: 6, failures: 6, next: inHours(1), by: 'mail-1', error });
    await create('/outbox', { '/attempts': '', '/entries': '', [`/entries/${failing}`]: 'hello', '/taken': '' });
    await create('/outbox/dead', { '/attempts': '', '/entries': '', [`/entries/${dead}`]: 'poison', '/taken': '' });
    await create(`/outbox/attempts/${failing}`, { '': recordOf('<b>Refused</b>') });
    await create(`/outbox/dead/attempts/${dead}`, { '': recordOf('No such mailbox') });
    const sizes = async () => {
      await miss('dialog');
      const { count, dead } = (await api<Work>('GET', 'work/outbox')).queue!;
      return { count, dead };
    };
    const page = await openToEdit('recipes/outbox');
    await see('.item:has-text("/outbox"):has-text("dead letters, failing")');
    await see('[aria-label="Dead letters"] >> text=No such mailbox');

    await page.click('li:has-text("<b>Refused</b>") >> text=Retry…');
    await press('Retry');
    await see('[aria-label="In work or failing"] >> text=The next is due now');
    await page.click(`li:has-text("${failing}") >> text=Drop…`);
    await press('Drop');
    assert.deepEqual(await sizes(), { count: 0, dead: 1 });
    await press('Retry all dead letters…');
    await press('Retry all');
    assert.deepEqual(await sizes(), { count: 1, dead: 0 });
    await press('Add an item…');
    await page.fill('dialog textarea', 'new');
    await press('Add');
    assert.deepEqual(await sizes(), { count: 2, dead: 0 });
    // Both titles stand for a queue without alerts. The second appears when an item has waited for ten seconds.
    await see('text=/The queue (has no alert|needs a consumer)/');
  },

  async 'queue-pause'() {
    const [waiting, delayed] = ['entry-100-0000000001', 'entry-100-4102444800000-0000000002'];
    await create('/sms', { '/entries': '', [`/entries/${waiting}`]: '', [`/entries/${delayed}`]: '', '/taken': '' });
    await create('/sms/dead', { '/entries': '', '/entries/entry-100-0000000003': '', '/taken': '' });
    const page = await openToEdit('recipes/sms/dead');
    await page.click('h2:has-text("These are the dead letters of") a');
    await see('[aria-label="Dead letters"] >> text=Its attempts are unknown');
    await see('.one >> text=No item is in work. Is a consumer running?');

    await press('Pause…');
    await press('Pause');
    await see('text=The queue is paused.');
    await miss('.one >> text=Is a consumer running?');
    await page.click(`[aria-label=Delayed] li:has-text("${delayed}") >> text=Drop…`);
    await press('Drop');
    await miss('[aria-label=Delayed]');
    await see(`[aria-label=Waiting] >> text=${waiting}`);
    await press('Resume…');
    await press('Resume');
    await miss('text=The queue is paused.');
  },

  async partitions() {
    await create('/accounts', {
      '/assignment': '8\n0-3 1-north\n4-7 2-south\n',
      '/members': '',
      '/members/1-north': '0-3',
      '/members/2-south': '4-7',
      '/reports': '',
      '/reports/2-south': '5\n\nNo route to the mail server',
    });
    const page = await open('recipes/accounts');
    await see('.one >> text=No route to the mail server');
    assert.match(await page.innerText('[aria-label=Members]'), /north\s+4 partitions\s+0-3\s+south/);
    assert.equal(await page.locator('.strip path:has(title)').count(), 2);

    await remove('/accounts/members');
    await see('.item:has-text("/accounts"):has-text("no members")');
  },
};

/** The test ends the other servers between these two. */
const QUORUM = {
  async 'before-loss'() {
    await create('/jobs');
    await createJob('/jobs/report', recordOf({}));
    const page = await openToEdit('znodes/jobs');
    await press('Edit…');
    await page.fill('.edit', 'mine');
    await press('Show the difference');
    await page.click('nav >> text=Locks and jobs');
    await see('text=The job runs on its schedule');
  },

  async 'after-loss'() {
    await see('.one >> text=This server has no quorum');
    assert.doesNotMatch(await page!.innerText('main'), /unreadable/);
    await page!.goBack();
    await press('Save');
    await see('[role=alert]:has-text("no quorum")');
  },
};

await play({ ...EDITING, ...MOVING, ...WORK, ...QUORUM });
