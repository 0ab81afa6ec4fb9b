import { expect, test } from 'vitest';
import { bytesOf, layOut, protobuf, textOf, viewersOf } from '../src/data';

const bytes = (text: string) => new TextEncoder().encode(text);

test('JSON is laid out without a change of its numbers, keys and texts', () => {
  expect(layOut('{"id":12345678901234567890,"a":[],"a":{"b":[1.0,"},\\""]}}')).toBe(
    '{\n  "id": 12345678901234567890,\n  "a": [],\n  "a": {\n    "b": [\n      1.0,\n      "},\\""\n    ]\n  }\n}',
  );
  expect([layOut('[{}]'), layOut('["[",{}]')]).toEqual(['[\n  {}\n]', '[\n  "[",\n  {}\n]']);
});

test('what is no object or list is not shown as JSON', () => {
  expect(['31', 'null', '"text"', '{"a":', ''].map(layOut)).toEqual([null, null, null, null, null]);
  expect(viewersOf(bytes('31')).map(viewer => viewer.name)).toEqual(['Text', 'Hex']);
});

test('bytes that are no text are shown as hex', () => {
  expect(textOf(Uint8Array.of(0xff, 1))).toBeNull();
  expect(textOf(Uint8Array.of(0, 65))).toBeNull();
  const [viewer, ...others] = viewersOf(bytesOf('/wBB'));
  expect(others).toEqual([]);
  expect(viewer!.lines()).toEqual([{ mark: '0000', text: `${'ff 00 41'.padEnd(49)}··A` }]);
});

test('protobuf is read as far as it explains itself', () => {
  expect(protobuf(Uint8Array.of(0x0a, 4, 0x0a, 2, 104, 1, 0x10, 0x80, 0x7d))).toEqual([
    '1 {',
    '  1 {',
    '    13: 1',
    '  }',
    '}',
    '2: 16000',
  ]);
  expect(protobuf(Uint8Array.of(0x0a, 200, 1))).toEqual(['1: cannot be decoded']);
  expect(viewersOf(Uint8Array.of(255, 0, 80, 66, 85, 70, 0x10, 5)).map(viewer => viewer.name)).toEqual(['Protobuf', 'Hex']);
});
