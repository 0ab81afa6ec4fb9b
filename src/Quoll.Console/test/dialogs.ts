// The dialogs drop no choice and say nothing untrue, for ConsoleDialogTests.
import assert from 'node:assert/strict';
import type { Children } from '../src/answers';
import { address, api, create, dataAt, miss, open, openToEdit, page, play, press, read, see } from './scenes.ts';
import { set, signIn } from './scenes.ts';

const entry = (scheme: string, id: string, permissions = 'cdrwa') => ({ scheme, id, permissions });
const ANN = entry('digest', 'ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=');

const aclOf = async (path: string) => (await read(path)).acl;
const close = (path: string, permissions = 'cdrwa') => api('PUT', `acls${path}`, { acl: [{ ...ANN, permissions }] });
const childrenOf = async (path: string) => (await api<Children>('GET', `children${path}`)).total;
const refused = (text: string) => see(`[role=alert]:has-text("${text}")`);

async function typePassword(user: string, password: string) {
  await page!.locator('[name=user]').last().fill(user);
  await page!.locator('[name=password]').last().fill(password);
  await page!.keyboard.press('Enter');
}

async function openAsAnn(view: string) {
  await open(view);
  await press('Enable editing…');
  await typePassword('ann', 'secret');
  await see('text=Editing as ann');
}

function pick(name: string, ...lines: (object | string)[]) {
  const text = lines.map(line => (typeof line === 'string' ? line : JSON.stringify(line))).join('\n');
  return page!.setInputFiles('dialog [type=file]', { name, mimeType: 'text/plain', buffer: Buffer.from(text) });
}

const DESTINATION = 'dialog [pattern]';

async function plan(into: string, ...lines: (object | string)[]) {
  await pick('some.txt', ...lines);
  await page!.fill(DESTINATION, into);
  await press('Show the plan');
}

async function review(text: string) {
  await page!.fill('.edit', text);
  await press('Show the difference');
}

/** The next change reaches the server, but its answer is lost. */
function cutAnswer(question: string) {
  let changes = 0;
  return page!.route(`**/api/v1/${question}`, async route => {
    if (route.request().method() === 'GET' || changes++ > 0) return route.fallback();
    await route.fetch();
    await route.abort();
  });
}

/** Returns a function that sends a request with the page's token, which the page then does not know about. */
async function borrowToken() {
  const [request] = await Promise.all([page!.waitForRequest('**/writing'), signIn()]);
  const headers = { Authorization: request.headers().authorization!, 'Content-Type': 'application/json' };
  return async (method: string, question: string, body?: object) =>
    assert.ok((await fetch(`${address}/api/v1/${question}`, { method, headers, body: JSON.stringify(body) })).ok);
}

const ACLS = {
  async 'closed-import'() {
    await create('/closed');
    await close('/closed');
    await openAsAnn('znodes/closed');
    await press('Import…');
    await plan('/closed/pw', { path: '', data: 'db-password' });
    await see('.plan:has-text("gets the ACL of a closed parent")');
    await press('Import');
    await miss('dialog');
    assert.deepEqual(await aclOf('/closed/pw'), [ANN]);
  },

  async 'closed-meanwhile'() {
    await create('/closing');
    await api('PUT', 'acls/closing', { acl: [entry('world', 'anyone'), ANN] });
    const page = await openToEdit('znodes/closing');
    await press('New child…');
    await page.fill('dialog .field input', 'pw');
    await see('dialog >> text=Its ACL:');
    await close('/closing');
    await press('Create');
    await refused('The ACL of /closing has changed');
    assert.equal(await childrenOf('/closing'), 0);
    await see('dialog >> text=copied from /closing: digest:ann may do everything');
    await press('Create');
    await miss('dialog');
    assert.deepEqual(await aclOf('/closing/pw'), [ANN]);
  },

  async 'selected-scheme'() {
    await create('/mine');
    const page = await openToEdit('znodes/mine');
    await press('Change the ACL…');
    await page.fill('.acl [aria-label=Name]', 'ann');
    await page.fill('.acl [type=password]', 'secret');
    await press('Add');
    await see('.acl legend:has-text("ann")');
    await page.click('.acl >> text=Remove');
    for (const scheme of ['auth', 'world']) {
      await page.selectOption('.acl select', scheme);
      await press('Change the ACL');
      await refused('is selected, but not added');
      assert.equal((await read('/mine')).aversion, 0);
      await press('Add');
      await miss('.acl [role=alert]');
    }
    await press('Change the ACL');
    await miss('dialog');
    const names = (await aclOf('/mine')).map(({ id }) => id.split(':')[0]);
    assert.deepEqual(names, ['ann', 'super', 'anyone']);
  },

  /** SASL and certificates need other servers: see the scene `sasl`, and ConsoleCertificateTests. */
  async 'named-schemes'() {
    await create('/schemes');
    const page = await openToEdit('znodes/schemes');
    const added = [entry('ip', '10.0.0.0/8', 'r'), entry('ip', '::1', 'r')];
    for (const [i, { scheme, id }] of added.entries()) {
      await press('Change the ACL…');
      await page.selectOption('.acl select', scheme);
      await page.fill('.acl [aria-label=Name]', ` ${id} `);
      await press('Change the ACL');
      await see(`.both b:text-is("${scheme}:${id}")`);
      assert.deepEqual((await aclOf('/schemes')).slice(1), added.slice(0, i + 1));
    }
  },
};

const IMPORTS = {
  async 'missing-parents'() {
    await create('/vault');
    await close('/vault');
    await openAsAnn('znodes/vault');
    await press('Import…');
    await plan('/vault/a/b/c', { path: '', data: 'secret' }, { path: '/d', data: '' });
    await see('dialog:has-text("This creates 4 znodes"):has-text("+ /vault/a/b")');
    assert.equal(await childrenOf('/vault'), 0);
    await press('Import');
    await see('.detail[aria-label="/vault/a/b/c"]');
    assert.equal(await dataAt('/vault/a/b/c'), 'secret');
    for (const path of ['/vault/a', '/vault/a/b/c/d']) assert.deepEqual(await aclOf(path), [ANN]);
  },

  async 'hopeless-import'() {
    await create('/read-only');
    await close('/read-only', 'r');
    await openAsAnn('znodes/read-only');
    await press('Import…');
    const root = { path: '', data: '' };
    await plan('/read-only/new', root);
    await refused('permission to create children of /read-only');
    await plan('/gap', root, { path: '/a/b', data: '' });
    await refused('its parent /gap/a');
    await plan('/large', { path: '', data: 'x'.repeat(1_100_000) });
    await refused('jute.maxbuffer');
    for (const line of ['what?', '[1]']) {
      await plan('/text', line);
      await refused('Line 1 is not in the export format: expected a JSON object');
    }
  },

  async destination() {
    await create('/ex');
    const page = await openToEdit('znodes/ex');
    await press('Import…');
    const isGuessed = async (name: string, path: string) => {
      await pick(name, { path: '', data: '' });
      assert.equal(await page.inputValue(DESTINATION), path);
    };
    await isGuessed('other (2).jsonl', '/ex/other');
    await isGuessed('ex (1).jsonl', '/ex');
    await page.fill(DESTINATION, '/typed');
    await isGuessed('other.jsonl', '/typed');
  },

  async 'import-choices'() {
    await create('/chosen', { '': 'old' });
    const page = await openToEdit('znodes/chosen');
    await press('Import…');
    await page.selectOption('dialog select', 'replace&acls=replace');
    await plan('/chosen', { path: '', data: 'old', acl: `digest:${ANN.id}:cdrwa` });
    await see('.plan:has-text("The ACL of /chosen changes")');
    await set('/chosen', 'newer');
    await press('Import');
    await refused('changed since the plan');
    assert.equal(await dataAt('/chosen'), 'newer');

    await see('dialog:has-text("1 znode exists with different data, which the import replaces")');
    await press('Import');
    await miss('dialog');
    assert.deepEqual([await dataAt('/chosen'), await aclOf('/chosen')], ['old', [ANN]]);
  },

  async 'stricter-acl'() {
    await create('/same', { '': 'data' });
    const page = await openToEdit('znodes/same');
    await press('Import…');
    await plan('/same', { path: '', data: 'data', acl: `digest:${ANN.id}:cdrwa` });
    await see('.plan:has-text("the current ACL is kept")');
    await page.selectOption('dialog select', 'replace');
    await press('Show the plan');
    await see('.plan:has-text("The ACL of /same changes")');
    await press('Import');
    await miss('dialog');
    assert.deepEqual(await aclOf('/same'), [ANN]);
  },

  async 'repeated-import'() {
    await create('/safe');
    await close('/safe');
    await openAsAnn('znodes/safe');
    const lines = ['', '/a', '/a/b', '/c'].map(path => ({ path, data: 'secret' }));
    for (const count of [2, 4]) {
      await press('Import…');
      await plan('/safe', ...lines.slice(0, count));
      await see('.plan:has-text("the ACL of a closed parent")');
      await press('Import');
      await miss('dialog');
    }
    for (const { path } of lines) assert.deepEqual(await aclOf(`/safe${path}`), [ANN]);
  },

  async 'opened-meanwhile'() {
    await create('/opening');
    await close('/opening');
    await openAsAnn('znodes/opening');
    await press('Import…');
    await plan('/opening/pw', { path: '', data: 'secret' });
    await see('.plan:has-text("gets the ACL of a closed parent")');
    await api('PUT', 'acls/opening', { acl: [entry('world', 'anyone'), ANN] });
    await press('Import');
    await refused('changed since the plan');
    await see('.plan .warn:has-text("anyone can use 1 new znode")');
    assert.equal(await childrenOf('/opening'), 0);
  },
};

const SAVING = {
  async 'large-value'() {
    await create('/small');
    const page = await openToEdit('znodes/small');
    await press('Edit…');
    for (const length of [1_100_000, 5_000_000]) {
      const buffer = Buffer.alloc(length, 'x');
      await page.setInputFiles('.viewer [type=file]', { name: 'large', mimeType: 'text/plain', buffer });
      await press('Save');
      await see('.detail [role=alert]:not(:empty)');
      assert.match(await page.innerText('.detail [role=alert]'), /too large.* \d{7} bytes/);
      await press('Back');
    }
  },

  async 'lost-answer'() {
    await create('/cut', { '': 'old' });
    await openToEdit('znodes/cut');
    for (const [first, second] of [
      ['one', 'one'],
      ['two', 'three'],
    ] as const) {
      await press('Edit…');
      await review(first);
      await cutAnswer('znodes/cut');
      await press('Save');
      await refused('may still have been made');
      await press('Back');
      await review(second);
      await press('Save');
      await see('button:focus:text-is("Edit…")');
      assert.equal(await dataAt('/cut'), second);
    }
    assert.equal((await read('/cut')).version, 3);

    await press('Change the ACL…');
    await cutAnswer('acls/cut');
    await press('Change the ACL');
    await refused('may still have been made');
    await press('Change the ACL');
    await refused('was not applied');
    assert.doesNotMatch(await page!.innerText('dialog'), /another client/i);
  },

  async 'editing-ends'() {
    await create('/late');
    const page = await open('znodes/late', 1280, page => page.clock.install());
    await press('Enable editing…');
    const send = await borrowToken();
    await press('New child…');
    await page.fill('dialog .field input', 'child');
    await page.fill('dialog textarea', 'typed');
    // The browser's clock does not move the server's.
    await send('POST', 'writing', { on: false });
    await page.clock.fastForward('15:01');
    await see('text=Signed in as super');
    await press('Create');
    await see('dialog[aria-label^="Enable editing"]');
    assert.equal(await childrenOf('/late'), 0);
    await press('Enable editing');
    await see('text=Editing as super');
    await press('Create');
    await miss('dialog');
    assert.equal(await dataAt('/late/child'), 'typed');
  },

  async 'signed-out'() {
    await create('/kept', { '': 'old' });
    await open('znodes/kept');
    await press('Edit…');
    const send = await borrowToken();
    await review('mine');
    await send('DELETE', 'sign-in');
    await press('Refresh');
    await see('nav >> text=Not signed in');
    await see('.viewer footer:has-text("Editing has ended")');
    await press('Save');
    await signIn();
    await press('Save');
    await see('button:text-is("Edit…")');
    assert.equal(await dataAt('/kept'), 'mine');
  },
};

/** The test suspends the other servers between these two. */
const QUORUM = {
  async 'before-loss'() {
    await create('/doubt');
    await openToEdit('znodes/doubt');
    await press('Edit…');
    await review('mine');
  },

  async 'during-loss'() {
    await press('Save');
    await refused('quorum');
    assert.doesNotMatch(await page!.innerText('.detail'), /localhost|TLS/);
  },
};

const SASL = {
  /** The server admits only SASL users, and the ACL of /app names bob. */
  async sasl() {
    const page = await open('znodes/app');
    await see('.detail:has-text("valid sasl credentials"):has-text("JAAS file"):has-text("Kerberos")');
    await typePassword('bob', 'wrong');
    await refused('The user or the password is wrong');
    await typePassword('bob', 'bobsecret');
    await see('.detail:has-text("for bob") b:text-is("sasl:bob")');

    await press('Enable editing…');
    await press('Enable editing');
    await press('New child…');
    await page.fill('dialog .field input', 'child');
    await press('Change');
    await page.selectOption('.acl select', 'sasl');
    await page.fill('.acl [aria-label=Name]', 'carl');
    await press('Create');
    await see('.detail[aria-label="/app/child"] b:text-is("sasl:carl")');
  },
};

await play({ ...ACLS, ...IMPORTS, ...SAVING, ...QUORUM, ...SASL });
