import { expect, test } from 'vitest';
import { clock, exact, few, host, short, shortNames, size, time } from '../src/words';

const plain = (text: string) => text.replaceAll('\u00a0', ' ');

test('times have the unit that one would say', () => {
  expect([0.4, 40, 900, 6800, 89_000, 252_000, 5_390_000, 19 * 3_600_000, 6 * 86_400_000].map(time).map(plain)).toEqual([
    '0.4 ms',
    '40 ms',
    '900 ms',
    '6.8 s',
    '89 s',
    '4 min',
    '90 min',
    '19 h',
    '6 days',
  ]);
  expect([252_000, 599_999, 600_000].map(exact).map(plain)).toEqual(['4 min 12 s', '9 min 59 s', '10 min']);
});

test('numbers are short', () => {
  expect([0.123, 7.94, 1830].map(few)).toEqual(['0.12', '7.9', '1,830']);
  expect([999, 18_690, 999_499, 999_500, 1_204_331].map(short).map(plain)).toEqual(['999', '18.7k', '999.5k', '1.0 M', '1.2 M']);
  expect([1, 229, 12_345, 412e6, 17e9].map(size).map(plain)).toEqual(['1 byte', '229 bytes', '12.3 kB', '412.0 MB', '17.0 GB']);
});

test('a time of another day has its date', () => {
  const now = new Date(2026, 11, 20, 22, 30, 5).getTime();
  expect(clock(now, now)).toBe('22:30:05');
  expect(clock(now - 86_400_000, now)).toBe('2026-12-19 22:30:05');
});

test('domains and ports are left out where the rest tells the servers apart', () => {
  expect(['zk1:2181', 'zk2:2181'].map(shortNames(['zk1:2181', 'zk2:2181']))).toEqual(['zk1', 'zk2']);
  expect(shortNames(['127.0.0.1:2181', '127.0.0.1:2182'])('127.0.0.1:2182')).toBe('127.0.0.1:2182');
  const shortened = (...names: string[]) => names.map(shortNames(names));
  expect(shortened('zk-0.zk.shop.svc:2281', 'zk-1.zk.shop.svc:2281')).toEqual(['zk-0', 'zk-1']);
  expect(shortened('zk.east:2281', 'zk.west:2281')).toEqual(['zk.east', 'zk.west']);
  expect(shortened('10.0.0.1:2281', '192.168.0.1:2281')).toEqual(['10.0.0.1', '192.168.0.1']);
  expect([host('[::1]:4711'), host('10.0.4.31:47000')]).toEqual(['::1', '10.0.4.31']);
});
