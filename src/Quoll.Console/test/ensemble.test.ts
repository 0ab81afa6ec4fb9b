import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import type { LoadRow, Overview, Server, Settings } from '../src/answers';
import { combine, merged, roleOf, whyStale } from '../src/ensemble';
import { groupsOf, znodeOf } from '../src/load';
import { undoCommand } from '../src/undo';

test('the number of an ensemble counts only the servers that reported one', () => {
  expect(combine([0, 248, null], 'total')).toEqual({ value: 248, known: 2 });
  expect(combine([3, 9, 4], 'highest')).toEqual({ value: 9, known: 3 });
  expect(combine([null, undefined], 'total')).toEqual({ value: null, known: 0 });
});

test('a server that was not asked is not called dead', () => {
  expect(roleOf({ role: 'silent', isAsked: false } as Server).text).toBe('unknown');
  expect(roleOf({ role: 'follower', isAsked: false } as Server).text).toBe('follower');
  expect(roleOf({ role: 'silent', isAsked: true } as Server).text).toBe('no answer');
});

test('data may be stale unless this server serves in a quorum', () => {
  const why = (hasQuorum: boolean | null, role: Server['role']) =>
    whyStale({ hasQuorum, servers: [{ self: true, role }] } as Overview);
  expect(why(true, 'follower')).toBeNull();
  expect(why(false, 'none')).toContain('no quorum');
  expect(why(true, 'none')).toContain('not part of a quorum');
  expect(why(null, 'follower')).toContain('cannot tell');
});

test('many small sessions of one address outweigh a large one', () => {
  const row = (client: string, requestsPerSecond: number) =>
    ({ client, session: '0x1', requestsPerSecond, bytesPerSecond: 1 }) as LoadRow;
  expect(groupsOf([row('a:1', 50), row('b:1', 30), row('b:2', 30)], 'Address')).toEqual([
    { name: 'b', requestsPerSecond: 60, bytesPerSecond: 2 },
    { name: 'a', requestsPerSecond: 50, bytesPerSecond: 1 },
  ]);
});

test('the rows of a session add up', () => {
  const rows = ['0x1', '0x2', '0x1'].map(session => ({ session, requestsPerSecond: 5, bytesPerSecond: 1 }) as LoadRow);
  expect(groupsOf(rows, 'Session')[0]).toEqual({ name: '0x1', requestsPerSecond: 10, bytesPerSecond: 2 });
});

test('a row for many paths links to their parent', () => {
  expect(['/jobs/*', '/*', '/a*'].map(znodeOf)).toEqual(['/jobs', '/', '/a*']);
});

test('a shell passes any path of the undo command unchanged', () => {
  const settings = { server: 'zk1:2181', dataDir: { path: '/my data' }, logDir: { path: '/logs' } } as Settings,
    path = `/it's $(echo x); "*"`;
  const words = execFileSync('sh', ['-c', `printf '%s|' ${undoCommand(settings, path, '0x7fffffff00000010')}`]);
  expect(String(words)).toBe(
    `quoll|restore|/my data|--data-log|/logs|--at|0x7fffffff0000000f|--subtree|${path}|--overwrite|--server|zk1:2181|`,
  );
});

test('equal findings of several servers are one', () => {
  const of = (server: string, text: string) => ({
    server,
    text,
    weight: 'warn' as const,
    advice: '',
    code: 'slow-disk',
  });
  const found = [of('a:1', 'a:1: slow.'), of('b:1', 'b:1: slow.'), of('c:1', 'c:1: slower.')];
  expect(merged(found).map(({ text }) => text)).toEqual(['a:1: slow. The same holds for b:1.', 'c:1: slower.']);
});
