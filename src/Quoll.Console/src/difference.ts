import { count } from './words';

// What differs between two or three versions of a text, by lines.

const MAX_CELLS = 4_000_000;
const CONTEXT = 3;

/** For each line of the first text its line in the second, or -1. Texts that are too long to compare have only their ends in common. */
function matches(a: string[], b: string[]): number[] {
  const found = Array<number>(a.length).fill(-1);
  let start = 0,
    endA = a.length,
    endB = b.length;
  while (start < endA && start < endB && a[start] === b[start]) found[start] = start++;
  while (endA > start && endB > start && a[endA - 1] === b[endB - 1]) found[--endA] = --endB;
  const width = endB - start + 1,
    common = new Uint32Array((endA - start + 1) * width <= MAX_CELLS ? (endA - start + 1) * width : 0);
  if (!common.length) return found;
  const at = (i: number, j: number) => (i - start) * width + j - start;
  for (let i = endA - 1; i >= start; i--)
    for (let j = endB - 1; j >= start; j--)
      common[at(i, j)] = a[i] === b[j] ? common[at(i + 1, j + 1)]! + 1 : Math.max(common[at(i + 1, j)]!, common[at(i, j + 1)]!);
  for (let i = start, j = start; i < endA && j < endB;)
    if (a[i] === b[j]) found[i++] = j++;
    else if (common[at(i + 1, j)]! >= common[at(i, j + 1)]!) i++;
    else j++;
  return found;
}
export interface Difference {
  /** An ellipsis stands for equal lines that are left out, and nothing for a line that other versions have here. */
  sign: '' | ' ' | '−' | '+' | '…';
  text: string;
  /** The part of the line that differs from the line which it replaces. */
  changed?: [number, number];
}

/** Equal lines, of which only those next to a change are shown. */
export function shorten(lines: string[]): Difference[] {
  const out = lines.map((text): Difference => ({ sign: ' ', text })),
    hidden = lines.length - 2 * CONTEXT;
  return hidden > 1 ? out.toSpliced(CONTEXT, hidden, { sign: '…', text: `${count(hidden)} equal lines` }) : out;
}

/** The part between the beginning and the end that two lines have in common. */
function changedPart(line: string, other: string): [number, number] {
  const most = Math.min(line.length, other.length);
  let start = 0,
    end = 0;
  while (start < most && line[start] === other[start]) start++;
  while (end < most - start && line.at(-1 - end) === other.at(-1 - end)) end++;
  return [start, line.length - end];
}

export function difference(before: string[], after: string[]): Difference[] {
  const out: Difference[] = [];
  for (const block of blocksOf(before, [after])) {
    const [others] = block.others as [string[]];
    if (block.isSame) out.push(...shorten(block.base));
    else {
      const isPaired = block.base.length === others.length,
        part = (text: string, other: string[], i: number) => (isPaired ? changedPart(text, other[i]!) : undefined);
      out.push(...block.base.map((text, i) => ({ sign: '−' as const, text, changed: part(text, others, i) })));
      out.push(...others.map((text, i) => ({ sign: '+' as const, text, changed: part(text, block.base, i) })));
    }
  }
  return out;
}

export interface Block {
  isSame: boolean;
  base: string[];
  others: string[][];
}

/** Cuts versions of a text into blocks that are the same in all, and blocks that are not. */
export function blocksOf(base: string[], others: string[][]): Block[] {
  const found = others.map(other => matches(base, other)),
    blocks: Block[] = [];
  const from = others.map(() => 0);
  let start = 0;
  const push = (isSame: boolean, end: number, ends: number[]) => {
    const block = { isSame, base: base.slice(start, end), others: others.map((other, n) => other.slice(from[n], ends[n])) };
    if (block.base.length || block.others.some(lines => lines.length)) blocks.push(block);
    start = end;
    ends.forEach((at, n) => (from[n] = at));
  };
  for (let i = 0; i < base.length; i++) {
    if (found.some(lines => lines[i]! < 0)) continue;
    let end = i;
    while (end < base.length && found.every((lines, n) => lines[end] === found[n]![i]! + end - i)) end++;
    push(
      false,
      i,
      found.map(lines => lines[i]!),
    );
    push(
      true,
      end,
      found.map(lines => lines[i]! + end - i),
    );
    i = end - 1;
  }
  push(
    false,
    base.length,
    others.map(other => other.length),
  );
  return blocks;
}

const isEqual = (a: string[], b: string[]) => a.length === b.length && a.every((line, i) => line === b[i]);

/** Puts the changes of two versions together. Returns null if both have changed the same line. */
export function merge(base: string[], theirs: string[], yours: string[]): string[] | null {
  const merged: string[] = [];
  for (const block of blocksOf(base, [theirs, yours])) {
    const [their, your] = block.others as [string[], string[]];
    const isByLine = their.length === block.base.length && your.length === block.base.length;
    // Lines that only changed keep their places, so neighbours can be put together too.
    const parts: string[][][] = isByLine ? block.base.map((line, i) => [[line], [their[i]!], [your[i]!]]) : [[block.base, their, your]];
    for (const [before, one, other] of parts as [string[], string[], string[]][]) {
      if (!isEqual(one, before) && !isEqual(other, before) && !isEqual(one, other)) return null;
      merged.push(...(isEqual(one, before) ? other : one));
    }
  }
  return merged;
}
