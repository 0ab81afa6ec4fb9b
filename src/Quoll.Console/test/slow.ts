// The dialogs and states on a slow day, for ConsoleSlowDayTests.
import assert from 'node:assert/strict';
import type { Recipes, Work } from '../src/answers';
import { api, create, createJob, dataAt, inHours, miss, open, openToEdit, page, play, press, questions } from './scenes.ts';
import { read, recordOf, remove, see, set } from './scenes.ts';

const ITEM = 'entry-100-0000000003';
const QUEUE = { '/attempts': '', '/entries': '', '/taken': '', [`/entries/${ITEM}`]: '<b>to ann</b>' };
const ANN = { scheme: 'digest', id: 'ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=', permissions: 'cdrwa' };
const UNDER_WAY = 'text=The request is under way';

const refused = (text: string) => see(`[role=alert]:has-text("${text}")`);
const holderOf = async (path: string) => (await api<Recipes>('GET', 'recipes')).recipes.find(one => one.path === path)!.members[0]!;

/** Presses a button, and holds back the answer to its change. Returns a function that lets the answer through. */
async function hold(button: string) {
  const { promise, resolve } = Promise.withResolvers<void>();
  await page!.route('**/api/v1/**', async route => {
    if (route.request().method() === 'GET') return route.fallback();
    const response = await route.fetch();
    await promise;
    await route.fulfill({ response });
  });
  const sent = page!.waitForRequest(request => request.method() !== 'GET');
  await press(button);
  const request = await sent;
  await see(UNDER_WAY);
  return async () => {
    resolve();
    await (await request.response())!.finished();
  };
}

/** While the answer is late, the dialog offers only to stop waiting, and Escape does not close it. */
async function confirmSlowly(button: string) {
  const release = await hold(button);
  for (let i = 0; i < 3; i++) {
    await page!.keyboard.press('Escape');
    await see(`dialog[open] >> ${UNDER_WAY}`);
  }
  const offers = page!.locator('dialog :is(button, input, textarea, select, a):not(:disabled, [inert] *)');
  assert.deepEqual(await offers.allInnerTexts(), ['Stop waiting…']);
  await release();
  await miss('dialog');
}

async function review(text: string) {
  await page!.fill('.edit', text);
  await press('Show the difference');
}

const DIALOGS = {
  async 'held-znodes'() {
    await create('/slow');
    const page = await openToEdit('znodes/slow');
    await press('New child…');
    await page.fill('dialog .field input', 'child');
    await confirmSlowly('Create');
    await see('.detail[aria-label="/slow/child"]');
    await press('Change the ACL…');
    await confirmSlowly('Change the ACL');
    await press('Import…');
    await page.setInputFiles('dialog [type=file]', { name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('\n') });
    await press('Show the plan');
    await refused('no znodes');
    await page.setInputFiles('dialog [type=file]', { name: 'b.txt', mimeType: 'text/plain', buffer: Buffer.from('{"path":"","data":""}') });
    await press('Show the plan');
    await see('dialog [role=status]');
    await confirmSlowly('Import');
    await press('Edit…');
    await review('new');
    const release = await hold('Save');
    await see('button:disabled:text-is("Back")');
    await release();
    await press('Delete…');
    await page.fill('dialog .field input', 'child');
    await confirmSlowly('Delete 1 znode');
  },

  async 'held-undos'() {
    await create('/undo', { '/deleted': 'x', '/set': 'old' });
    await set('/undo/set', 'new');
    await remove('/undo/deleted');
    const page = await openToEdit('changes/undo');
    await press('Undo delete…');
    await confirmSlowly('Restore 1 znode');
    await page.click('text=Compare or undo');
    await press('Restore…');
    await press('Show the plan');
    await see('dialog .plan');
    await confirmSlowly('Restore');
    await see('aside:has-text("There are no differences"):has-text("same data and ACL")');
  },

  async 'held-queue'() {
    await create('/held', { ...QUEUE, [`/attempts/${ITEM}`]: { attempts: 1, failures: 1 } });
    await create('/held/dead', QUEUE);
    const page = await openToEdit('recipes/held');
    await press('Retry all dead letters…');
    await confirmSlowly('Retry all');
    await miss('[aria-label="Dead letters"]');
    for (const action of ['Pause', 'Resume', 'Retry', 'Drop']) {
      await press(`${action}…`);
      if (action === 'Drop') await see('dialog:has-text("Added"):has-text("ago: “<b>to ann</b>”")');
      await confirmSlowly(action);
    }
    await press('Add an item…');
    await see('button:disabled:text-is("Add")');
    await page.fill('dialog textarea', 'x');
    await confirmSlowly('Add');
  },

  /** The test holds this lock. */
  async 'held-clients'() {
    const page = await openToEdit('sessions');
    await page.fill('[aria-label="Search sessions"]', '/locks/live');
    await see('h1:text-is("1 session matching “/locks/live”")');
    const { session } = await holderOf('/locks/live');
    await page.evaluate(() => (location.hash = '#/recipes/locks/live'));
    await press('Force release…');
    await confirmSlowly('Force release');
    await page.evaluate(id => (location.hash = `#/sessions/${id}`), session);
    await see('aside h2');
    await press('End this session…');
    await confirmSlowly('End this session');
  },

  async 'late-answer'() {
    for (const path of ['/first', '/second']) await create(path, QUEUE);
    for (const leave of [() => press('Stop waiting…'), () => page!.goBack()]) {
      await openToEdit('recipes/second');
      await page!.click('.item:has-text("/first")');
      await see('.one[aria-label="/first"]');
      await press('Add an item…');
      await page!.fill('dialog textarea', 'first');
      const release = await hold('Add');
      await leave();
      await miss('dialog');
      assert.match(questions.asked.splice(0).join(), /Leave without its answer/);
      await press('Add an item…');
      await page!.fill('dialog textarea', 'typed');
      await release();
      await page!.waitForResponse('**/api/v1/work/*');
      assert.equal(await page!.inputValue('dialog[open] textarea'), 'typed');
    }
  },

  async 'typed-text'() {
    await create('/typed');
    const page = await openToEdit('znodes');
    await page.evaluate(() => (location.hash = '#/znodes/typed'));
    await see('.detail[aria-label="/typed"]');
    await press('New child…');
    await page.fill('dialog textarea', 'typed');
    const refuse = async (leave: () => Promise<unknown>, field: string) => {
      questions.areAccepted = false;
      await Promise.all([page.waitForEvent('dialog'), leave()]);
      await see(field);
      assert.equal(await page.inputValue(field), 'typed');
      questions.areAccepted = true;
    };
    for (const leave of [() => press('Cancel'), () => page.keyboard.press('Escape'), () => page.evaluate(() => history.back())])
      await refuse(leave, 'dialog[open] textarea');
    await page.waitForURL('**/#/znodes/typed');
    await press('Cancel');
    await press('Edit…');
    await page.fill('.edit', 'typed');
    for (const button of ['Cancel', 'Sign out']) await refuse(() => press(button), '.edit');
  },

  async conflict() {
    const lines = (a: number, c: number) => `a=${a}\n${'b\n'.repeat(5)}c=${c}`;
    await create('/shared', { '': lines(1, 1) });
    const page = await openToEdit('znodes/shared');
    await page.setViewportSize({ width: 380, height: 500 });
    await press('Edit…');
    await review(lines(2, 1));
    await set('/shared', lines(1, 9));
    await press('Save');
    await page.waitForFunction(
      () => document.querySelector('.versions') && document.querySelector('.viewer header .warn')!.getBoundingClientRect().top >= 0,
    );
    await press('Continue editing');
    await review(lines(3, 1));
    await press('Save');
    await press('Keep their version');
    await see('button:text-is("Edit…")');
    assert.equal(await dataAt('/shared'), lines(1, 9));
  },
};

const REFUSALS = {
  async 'no-admin'() {
    await create('/guarded');
    await api('PUT', 'acls/guarded', { acl: [{ ...ANN, permissions: 'cdrw' }] });
    const page = await open('znodes');
    await press('Enable editing…');
    await page.fill('dialog [name=user]', 'ann');
    await page.fill('dialog [name=password]', 'secret');
    await page.keyboard.press('Enter');
    await see('text=Editing as ann');
    await page.evaluate(() => (location.hash = '#/znodes/guarded'));
    await see('.detail[aria-label="/guarded"]');
    await press('Change the ACL…');
    await press('Change the ACL');
    await refused('admin permission');
    assert.doesNotMatch(await page.innerText('dialog [role=alert]'), /digest:ann:\w{4}/);
    await press('Cancel');

    await press('Import…');
    const buffer = Buffer.from('{"path":"","data":"","acl":"ip:10.0.0.1:r"}');
    await page.setInputFiles('dialog [type=file]', { name: 'a.txt', mimeType: 'text/plain', buffer });
    await page.selectOption('dialog select', 'replace&acls=replace');
    await press('Show the plan');
    await refused('permission');
  },

  async 'rejected-entry'() {
    await create('/entries');
    const page = await openToEdit('znodes/entries');
    await press('Change the ACL…');
    for (const [scheme, id, cause] of [
      ['sasl', 'bob', 'authProvider'],
      ['x509', 'CN=bob', 'client certificates'],
      ['ip', '300.1.1', 'neither an address'],
    ] as const) {
      await page.selectOption('.acl select', scheme);
      await page.fill('.acl [aria-label=Name]', id);
      await press('Change the ACL');
      await see(`[role=alert]:has-text("${scheme}:${id}"):has-text("${cause}")`);
      await press('Remove');
    }
    assert.equal((await read('/entries')).aversion, 0);
  },
};

const STATES = {
  async 'hung-job'() {
    const started = inHours(-0.04);
    await createJob('/hung', { ...recordOf({ outcome: 'running', due: started, started }), next: inHours(-0.03) });
    await open('recipes/hung');
    await see('.one:has-text("holds up the job"):has-text("running for"):has-text("only the latest gets a run")');
    assert.deepEqual((await api<Work>('GET', 'work/hung')).alerts, []);
  },

  /** The test has left this lock's session without a connection. */
  async 'crashed-holder'() {
    const page = await openToEdit('recipes/locks/crashed');
    await page.click('.queue .first a[href^="#/sessions"]');
    await see('aside >> text=has lost its connection');
    await press('End this session…');
    await press('End this session');
    await see('aside p:text-is("This session has ended.")');
    assert.ok(!(await api<Recipes>('GET', 'recipes')).recipes.some(one => one.path === '/locks/crashed'));
  },

  async 'urgent-first'() {
    for (let i = 0; i < 6; i++) await createJob(`/a${i}`, { ...recordOf({}), format: 'quoll-job/1-paused' });
    await create('/z', { '/assignment': '8\n' });
    await createJob('/y', recordOf({ outcome: 'failed' }));
    const page = await open('overview');
    await see('.attention li:has-text("/z")');
    assert.match(await page.innerText('.attention li:has-text("/y")'), /The run for [\d :-]+ has/);
  },

  async 'acl-comparison'() {
    await create('/compared');
    await api('PUT', 'acls/compared', { acl: [ANN, { scheme: 'world', id: 'anyone', permissions: 'r' }] });
    const page = await openToEdit('changes/compared');
    await page.click('tr:has-text("ACL set") .compare');
    await see('aside .minus:has-text("world:anyone:cdrwa")');
    assert.match((await page.locator('aside .plus').allInnerTexts()).join(), /digest:ann:\S{1,3}:cdrwa\s*,\+\s*ACL world:anyone:r/);
  },
};

await play({ ...DIALOGS, ...REFUSALS, ...STATES });
