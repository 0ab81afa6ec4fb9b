import { expect, test } from 'vitest';
import { digestOf, inherit } from '../src/acl';
import { difference, merge } from '../src/difference';
import { isBroken, linesOf, toBase64, toEdit, toSave } from '../src/editing';

const lines = (text: string) => text.split(' ');
const drawn = (before: string, after: string) => difference(lines(before), lines(after)).map(({ sign, text }) => sign + text);

test('JSON of one line is edited in lines, and saved as it was', () => {
  for (const text of ['{"id":12345678901234567890,"a":[1.0,{}]}', '{"a": 1, "b": [1, 2]}\n', '{}', 'plain\r\ntext\r\n', '{\n    "a": 1\n}'])
    expect(toSave(toEdit(text)!, text)).toBe(text);
  expect(toEdit('{"id":12345678901234567890}')).toBe('{\n  "id": 12345678901234567890\n}');
  expect(toSave('{\n  "a": "x, y: z",\n  "b": 2\n}', '{"a":1}')).toBe('{"a":"x, y: z","b":2}');
});

test('JSON of one line keeps its spaces, and new members get the same', () => {
  const edited = (text: string, from: string, to: string) => toSave(toEdit(text)!.replace(from, to), text);
  expect(edited(' { "a" : 1, "b":[1,2] }\n', '1', '5')).toBe(' { "a" : 5, "b":[1,2] }\n');
  expect(edited('{ "a": 1 }', '1', '1,"b":2')).toBe('{ "a": 1, "b": 2 }');
  expect(edited('{"a":1, "b":2}', '1', '1,"c": 3')).toBe('{"a":1, "c":3, "b":2}');
});

test('what a text field would change is not edited as text', () => {
  expect(['a\rb', 'a\r\nb\nc'].map(toEdit)).toEqual([null, null]);
  expect(linesOf(new TextEncoder().encode('a\rb'))[0]).toContain('61 0d 62');
});

test('broken JSON is told, and saved as it was typed', () => {
  expect([isBroken('{"a":', '{"a":1}'), isBroken('{}', '{"a":1}'), isBroken('x', 'y')]).toEqual([true, false, false]);
  expect(toSave('{\n"a":', '{"a":1}')).toBe('{\n"a":');
});

test('bytes of any length become base64', () => {
  expect(atob(toBase64(new Uint8Array(20_000).fill(255))).length).toBe(20_000);
});

test('a difference shows what went and what came, and where a line has changed', () => {
  expect(drawn('a b c d', 'a x c d e')).toEqual([' a', '−b', '+x', ' c', ' d', '+e']);
  expect(drawn('a', 'a')).toEqual([' a']);
  expect(difference(['"timeoutMs": 800,'], ['"timeoutMs": 1200,']).map(({ changed }) => changed)).toEqual([
    [13, 14],
    [13, 15],
  ]);
});

test('long texts are compared without much memory', () => {
  const long = (word: string) => Array.from({ length: 5000 }, (_, i) => `${word}${i}`);
  expect(difference(['a', ...long('x'), 'z'], ['a', ...long('y'), 'z']).filter(({ sign }) => sign === ' ').length).toBe(2);
});

test('changes of two clients are put together unless they are at the same place', () => {
  const base = lines('a b c d e');
  expect(merge(base, lines('a B c d e'), lines('a b c d E f'))).toEqual(lines('a B c d E f'));
  expect(merge(base, lines('a B c d e'), lines('a b C d e'))).toEqual(lines('a B C d e'));
  expect(merge(base, lines('a B c d e'), lines('a X c d e'))).toBeNull();
  expect(merge(base, lines('a B x c d e'), lines('a b C d e'))).toBeNull();
  expect(merge(base, lines('b c d e'), lines('b c d e'))).toEqual(lines('b c d e'));
  expect(merge(base, lines('a b d e'), base)).toEqual(lines('a b d e'));
});

test('a child has the ACL of its parent, as far as the server shows it', () => {
  const entry = (scheme: string, id: string, permissions = 'rw') => ({ scheme, id, permissions });
  const anyone = entry('world', 'anyone', 'r');
  expect(inherit([entry('digest', 'ann:aGk='), anyone], 'ann')).toEqual({ acl: [entry('digest', 'ann:aGk='), anyone], lost: [] });
  expect(inherit([entry('digest', 'ann:x'), anyone], 'ann')).toEqual({ acl: [entry('auth', ''), anyone], lost: [] });
  expect(inherit([entry('digest', 'bob:x'), anyone], 'ann')).toEqual({ acl: [entry('auth', '', 'cdrwa'), anyone], lost: ['bob'] });
});

test('a password becomes the digest that ZooKeeper keeps', async () => {
  expect(await digestOf('super', 'test')).toBe('super:D/InIHSb7yEEbrWz8b9l71RjZJU=');
});
