import { expect, test } from 'vitest';
import type { Change, RecipeMember, Recipe } from '../src/answers';
import { holdsOf, usualMs } from '../src/holds';
import { briefOf, caveatsOf, mostUrgent, pathToTake, summaryOf, verdictOf } from '../src/recipes';

const NOW = 1_000_000;
const member = (n: number, more: Partial<RecipeMember> = {}): RecipeMember => ({
  node: `_c_1-lock-000000000${n}`,
  holds: n === 1,
  since: NOW - 60_000,
  session: `0x${n}`,
  client: '10.0.4.31:4711',
  silentMs: 40,
  timeoutMs: 10_000,
  czxid: '0x1',
  server: null,
  says: `report-${n}`,
  ...more,
});
const recipe = (kind: string, members: RecipeMember[], more: Partial<Recipe> = {}): Recipe => ({
  path: '/locks/report',
  kind,
  madeBy: null,
  by: 'names',
  count: members.length,
  members,
  ...more,
});
const plain = (text: string) => text.replaceAll('\u00a0', ' ');

test('a lock says who holds it, how many wait, and that its holder is alive', () => {
  const { title, warning, text } = verdictOf(recipe('lock', [member(1), member(2)], { count: 31 }), NOW);
  expect([title, warning]).toEqual(['report-1 holds the lock, 30 waiting', '']);
  expect(plain(text)).toContain('joined the queue 60 s ago. Its session is alive: last contact 40 ms ago.');
});

test('a silent holder is a warning, and the next one is named', () => {
  const { warning, text } = verdictOf(recipe('lock', [member(1, { silentMs: 6800 }), member(2)]), NOW);
  expect([warning, text].map(plain)).toEqual([
    'report-1 has been silent for 6.8 s.',
    'Its session expires in 3.2 s unless the client contacts a server. report-2 is next in the queue.',
  ]);
});

test('nothing is said of the silence of a session whose connection is not known', () => {
  const away = recipe('election', [member(1, { silentMs: null, timeoutMs: null, client: null })]);
  expect(verdictOf(away, NOW).text).toContain('Its session has not expired.');
  expect(verdictOf(away, NOW).text).not.toMatch(/lost|disconnected/);
  expect(briefOf(away, NOW).isBad).toBe(false);
});

test('the log tells since when a lock is held, and whether that is long', () => {
  const { title, warning } = verdictOf(recipe('lock', [member(1)]), NOW, { from: NOW - 252_000, usual: 36_000 });
  expect([title, warning].map(plain)).toEqual(['report-1 has held the lock for 4 min 12 s', 'That is 7 times as long as usual.']);
});

test('members of a group wait for nothing', () => {
  const group = recipe('group', [member(1, { holds: true }), member(2, { holds: true })]);
  expect(verdictOf(group, NOW).title).toBe('2 members');
  expect(summaryOf([group])).toBe('No client is waiting for a lock.');
});

test('the recipe whose holder fades comes before the longest queue', () => {
  const fading = recipe('lock', [member(1, { silentMs: 9000 })], { path: '/a' }),
    long = recipe('lock', [member(1), member(2)], { path: '/b' });
  expect(mostUrgent([long, fading])?.path).toBe('/a');
  expect(mostUrgent([recipe('election', [member(1), member(2), member(3)]), long])?.path).toBe('/b');
  expect(mostUrgent([])).toBeUndefined();
});

test('a stuck queue comes first, and its blocker is what is taken away', () => {
  const stuck = recipe('lock', [member(2)], { state: 'stuck', blocker: '/locks/report/old', note: 'Why.' });
  expect(verdictOf(stuck, NOW)).toMatchObject({ title: 'The queue is stuck, 1 waiting', warning: 'Why.' });
  expect(briefOf(stuck, NOW)).toMatchObject({ who: 'stuck', isBad: true });
  expect(pathToTake(stuck)).toBe('/locks/report/old');
  expect(mostUrgent([recipe('lock', [member(1, { silentMs: 9000 })]), stuck])).toBe(stuck);
});

test('a lock is taken only from a certain holder', () => {
  const unsure = member(2, { role: 'unknown' });
  const unknown = recipe('lock', [unsure], { state: 'unknown', waiting: 0 });
  expect(verdictOf(unknown, NOW).title).toBe('The holder is unknown');
  expect(plain(summaryOf([unknown]))).toBe('1 holder is unknown.');
  expect(pathToTake(unknown)).toBeUndefined();
  expect(pathToTake(recipe('lock', [member(1), unsure], { waiting: 0 }))).toBeUndefined();
  expect(pathToTake(recipe('election', [member(1, { path: '/controller' })]))).toBe('/controller');
});

test('holders beyond the listed ones do not count as waiting', () => {
  const readers = recipe('read-write lock', [member(1), member(2, { holds: true })], { count: 31, holders: 30 });
  expect(verdictOf(readers, NOW).title).toBe('30 clients hold the lock, 1 waiting');
});

test('a stale, cut or filtered list says so', () => {
  expect(caveatsOf({ recipes: [], more: false, withheld: 0 })).toEqual([]);
  expect(caveatsOf({ recipes: [], more: true, stale: true, withheld: 2 })).toHaveLength(3);
});

const change = (kind: string, n: number, at: number): Change => ({
  zxid: '0x1',
  at,
  kind,
  path: `/locks/report/_c_1-lock-000000000${n}`,
  session: `0x${n}`,
  client: null,
  detail: '',
  ephemeral: true,
});
const spans = (changes: Change[], members: RecipeMember[] = []) =>
  holdsOf(recipe('lock', members), changes).map(hold => [hold.session, hold.from, hold.until]);

test('a client holds the lock when all before it are gone', () => {
  expect(spans([change('delete', 2, 50), change('delete', 1, 30), change('create', 2, 20), change('create', 1, 10)])).toEqual([
    ['0x1', 10, 30],
    ['0x2', 30, 50],
  ]);
});

test('the holders from before the path was deleted come first', () => {
  expect(spans([change('delete', 0, 50), change('create', 0, 40), change('delete', 7, 30), change('create', 7, 10)])).toEqual([
    ['0x7', 10, 30],
    ['0x0', 40, 50],
  ]);
});

test('a client that gives up before its turn has held nothing', () => {
  expect(
    spans([
      change('delete', 3, 60),
      change('delete', 1, 50),
      change('delete', 2, 30),
      change('create', 3, 25),
      change('create', 2, 20),
      change('create', 1, 10),
    ]),
  ).toEqual([
    ['0x1', 10, 50],
    ['0x3', 50, 60],
  ]);
});

test('the holder of now began when the one before it ended, even if that one is older than the log', () => {
  expect(spans([change('delete', 1, 30), change('create', 2, 20)], [member(2, { since: 20, holds: true })])).toEqual([['0x2', 30, null]]);
});

test('the log makes no holder of a waiting client or of another znode', () => {
  const item = (kind: string, at: number) => ({ ...change(kind, 0, at), path: '/locks/report/item-0000000000' });
  expect(spans([item('delete', 40), item('create', 5)], [member(1, { since: 10 })])).toEqual([['0x1', 10, null]]);
  expect(spans([], [member(2)])).toEqual([]);
});

test('what follows a znode without an end in the log is not guessed', () => {
  expect(spans([change('delete', 2, 50), change('create', 2, 20), change('create', 1, 10)])).toEqual([]);
});

test('what is usual needs five holds', () => {
  const hold = (length: number) => ({ node: '', session: '', from: 0, until: length });
  expect(usualMs([1, 2, 3, 4].map(hold))).toBeNull();
  expect(usualMs([9, 1, 3, 2, 4].map(hold))).toBe(3);
});
