import { expect, test } from 'vitest';
import type { Change } from '../src/answers';
import { deletionsOf } from '../src/undo';

/** Each change is "second session kind path", oldest first. Returns the rows that get a button. */
function buttonsOf(lines: string[]) {
  const changes = lines.map((line): Change => {
    const [zxid = '', session = '', kind = '', path = ''] = line.split(' ');
    return { zxid, at: +zxid * 1000, session, kind, path, client: null, detail: '', ephemeral: path.endsWith('lock') };
  });
  return [...new Set(deletionsOf(changes.reverse()).values())].map(({ path, first }) => `${path} from ${first.zxid}`);
}

test.each([
  [['1 A delete /a/b/c', '9 A delete /a/b', '10 B set /a', '18 A delete /a'], ['/a from 1']],
  [['1 A delete /a/b', '9 A delete /a/lock', '18 A delete /a'], ['/a from 1']],
  [
    ['1 A delete /ab', '2 A delete /a'],
    ['/a from 2', '/ab from 1'],
  ],
  [
    ['1 B delete /a/b', '2 A delete /a'],
    ['/a from 2', '/a/b from 1'],
  ],
  [
    ['1 A delete /a/b', '12 A delete /a'],
    ['/a from 12', '/a/b from 1'],
  ],
  [
    ['1 A delete /a/b', '2 A set /a', '3 A delete /a'],
    ['/a from 3', '/a/b from 1'],
  ],
  [
    ['1 A delete /a', '2 B create /a', '3 A delete /a'],
    ['/a from 3', '/a from 1'],
  ],
  [['1 A delete /a/lock', '2 0x0 delete /a'], []],
])('the changes %j can be undone as %j', (lines, expected) => expect(buttonsOf(lines)).toEqual(expected));
