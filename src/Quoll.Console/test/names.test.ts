import { h } from 'preact';
import { expect, test } from 'vitest';
import { showDirectionControls } from '../src/direction';
import { quoted } from '../src/undo';

test('a name cannot reverse the text of an element, and its link stays exact', () => {
  const name = 'a\u202egnp.exe';
  showDirectionControls();

  expect(h('a', { href: name }, name, [name], 7).props).toEqual({ href: name, children: ['a\\u202egnp.exe', ['a\\u202egnp.exe'], 7] });
});

test('quotes and backslashes of a name stand outside the quotes of a command', () =>
  expect(quoted(String.raw`a\'; b`)).toBe(String.raw`'a'\\''\''; b'`));
