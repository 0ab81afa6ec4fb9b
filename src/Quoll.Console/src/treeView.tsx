import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Children } from './answers';
import { ask, onNewToken, type Refusal } from './api';
import { addressOf, encodePath, nameOf, parentOf } from './route';
import { above, joinPages, rowsOf, type Loaded, type Row } from './tree';
import { count, short } from './words';
import { useUser } from './writing';

const ROW = 26,
  SPARE = 10,
  PAGE = 200,
  MAX_AT_ONCE = 1000;

// The tree stays as it was while other pages are looked at.
const lists = new Map<string, Loaded>(),
  opened = new Set<string>(['/']),
  /** How many children the next read of each list must have. */
  wanted = new Map<string, number>(),
  loading = new Set<string>();
let scrolled = 0,
  marked = '/';
// Another user may see other names. A read that is under way has the old token, and so is repeated.
onNewToken(() => {
  for (const path of [...lists.keys(), ...loading]) want(path, 0);
  lists.clear();
});

/** As in screens.css: a znode then takes the place of the tree. */
const isNarrow = () => matchMedia('(max-width: 760px)').matches;

async function read(path: string, length: number) {
  let list: Loaded | undefined;
  try {
    do {
      const limit = Math.min(MAX_AT_ONCE, length - (list?.children.length ?? 0)),
        after = encodeURIComponent(list?.children.at(-1)?.name ?? '');
      list = joinPages(list, await ask<Children>(`children${encodePath(path)}?limit=${limit}&after=${after}`));
    } while (list.more && list.children.length < length);
    return list;
  } catch (refusal) {
    return { children: list?.children ?? [], total: list?.total ?? 0, more: false, error: (refusal as Refusal).message };
  }
}

const want = (path: string, more: number) =>
  wanted.set(path, Math.max(wanted.get(path) ?? PAGE, (lists.get(path)?.children.length ?? 0) + more));

/** Reads all children again that are shown, so that no deleted one stays. A call during a read causes one more. */
async function load(path: string, isNext: boolean) {
  want(path, isNext ? PAGE : 0);
  if (loading.has(path)) return;
  loading.add(path);
  for (let length, most = 0; (length = wanted.get(path));) {
    wanted.delete(path);
    most = Math.max(most, length);
    lists.set(path, await read(path, most));
  }
  loading.delete(path);
}

/** The path is empty if the address names no znode. */
export function Tree({ path: shown, renewed }: { path: string; renewed: number }) {
  marked = shown || (isNarrow() ? marked : '/');
  const chosen = marked;
  const box = useRef<HTMLDivElement>(null),
    [, draw] = useState(0),
    again = () => draw(n => n + 1);
  const need = (path: string, isNext = false) => load(path, isNext).then(again);
  useLayoutEffect(() => {
    above(chosen).forEach(path => opened.add(path));
    again();
  }, [chosen]);
  // A sign-in or a sign-out draws the tree again.
  useUser();
  const rows = rowsOf(lists, opened, chosen),
    at = rows.findIndex(row => row.kind === 'znode' && row.path === chosen);
  // A chosen znode beyond the loaded part of its list learns the number of its children from its own list.
  const needed = [...new Set([...opened, ...(at > 0 && !rows[at]!.child?.kind ? [chosen] : [])])];
  useEffect(() => {
    const missing = needed.filter(path => !lists.has(path) && !loading.has(path));
    if (missing.length) Promise.all(missing.map(path => load(path, false))).then(again);
  });
  // What was opened before may have changed meanwhile.
  useEffect(() => needed.filter(path => lists.has(path)).forEach(path => need(path)), [renewed]);
  useLayoutEffect(() => {
    box.current!.scrollTop = scrolled;
    again();
  }, []);
  useLayoutEffect(() => {
    const { scrollTop, clientHeight } = box.current!,
      top = at * ROW;
    if (at >= 0 && (top < scrollTop || top + ROW > scrollTop + clientHeight)) box.current!.scrollTop = Math.max(0, top - clientHeight / 3);
  }, [chosen, at >= 0, shown]);
  // In a narrow window, the focus follows the change between the tree and the znode.
  const before = useRef(shown);
  useLayoutEffect(() => {
    if (isNarrow() && !before.current !== !shown) (shown ? document.querySelector<HTMLElement>('.detail .back') : box.current)?.focus();
    before.current = shown;
  }, [shown]);

  const open = (path: string) => (location.hash = addressOf('znodes', path));
  // Back must not retrace each step of the arrow keys.
  const go = (path: string) => {
    if (!isNarrow()) return location.replace(addressOf('znodes', path));
    marked = path;
    again();
  };
  const turn = (path: string) => {
    if (!opened.delete(path)) {
      opened.add(path);
      need(path);
    }
    again();
  };
  const press = (event: KeyboardEvent) => {
    const row = rows[at],
      steps: Record<string, number> = { ArrowDown: 1, ArrowUp: -1, PageDown: 20, PageUp: -20, Home: -rows.length, End: rows.length };
    const step = steps[event.key];
    if (step) {
      event.preventDefault();
      let next = Math.max(0, Math.min(rows.length - 1, at + step));
      // A page of steps ends where more children can be loaded.
      const end = event.key === 'PageDown' ? rows.findIndex((one, i) => i > at && i < next && one.kind === 'more') : -1;
      if (end >= 0) next = end;
      if (rows[next]!.kind === 'more') need(rows[next]!.path, true);
      while (next > 0 && rows[next]!.kind !== 'znode') next--;
      go(rows[next]!.path);
    }
    if (event.key === 'Enter') {
      event.preventDefault();
      open(chosen);
    }
    if (!row || row.path === '/') return;
    const next = rows[at + 1];
    if (event.key === 'ArrowRight' && hasChildren(row)) {
      if (!opened.has(row.path)) turn(row.path);
      else if (next?.kind === 'znode' && next.level > row.level) go(next.path);
    }
    if (event.key === 'ArrowLeft') {
      if (opened.has(row.path) && hasChildren(row)) turn(row.path);
      else go(parentOf(row.path));
    }
  };
  const top = box.current?.scrollTop ?? 0,
    first = Math.max(0, Math.floor(top / ROW) - SPARE);
  const seen = rows.slice(first, first + Math.ceil((box.current?.clientHeight ?? 900) / ROW) + 2 * SPARE);
  return (
    <div
      class="tree"
      role="tree"
      tabIndex={0}
      aria-label="Znodes"
      ref={box}
      onKeyDown={press}
      // A row may leave the screen, so the focus stays with the tree.
      onFocusIn={() => box.current!.focus()}
      aria-activedescendant={at >= 0 ? `row-${at}` : undefined}
      onScroll={() => {
        scrolled = box.current!.scrollTop;
        again();
      }}
    >
      <div role="presentation" style={{ height: `${rows.length * ROW + 12}px` }}>
        {seen.map((row, i) => (
          <Item
            key={`${row.kind}${row.path}`}
            {...{ row, i: first + i, isChosen: first + i === at, open, turn }}
            next={() => need(row.path, true)}
          />
        ))}
      </div>
    </div>
  );
}

const hasChildren = (row: Row) => (row.child?.children ?? 0) > 0;

interface ItemProps {
  row: Row;
  i: number;
  isChosen: boolean;
  open: (path: string) => void;
  turn: (path: string) => void;
  next: () => void;
}

function Item({ row, i, isChosen, open, turn, next }: ItemProps) {
  const has = hasChildren(row),
    isOpen = has && opened.has(row.path),
    isZnode = row.kind === 'znode';
  const press = (event: MouseEvent) => {
    // With these keys, the browser opens the link in a new tab or window.
    if (isZnode && [event.ctrlKey, event.metaKey, event.shiftKey].includes(true)) return;
    event.preventDefault();
    if (row.kind === 'more') next();
    else if (has && (event.target as Element).closest('.twig')) turn(row.path);
    else if (isZnode) open(row.path);
  };
  return (
    <a
      href={isZnode ? addressOf('znodes', row.path) : undefined}
      tabIndex={-1}
      class={`row ${has ? (isOpen ? 'open' : '') : 'leaf'} ${isChosen ? 'chosen' : ''}`}
      id={`row-${i}`}
      role="treeitem"
      title={isZnode ? row.path : row.text}
      aria-level={row.level}
      aria-posinset={row.at}
      aria-setsize={row.of}
      aria-expanded={has ? isOpen : undefined}
      aria-selected={isChosen}
      onClick={press}
      style={{ top: `${i * ROW}px`, paddingLeft: `${Math.max(0, row.level - 2) * 14 + 2}px` }}
    >
      <span class="twig" />
      {row.kind === 'more' && (
        <>
          <span class="link">Load {Math.min(PAGE, Number(row.text))} more</span>
          <span class="count">of {count(Number(row.text))}</span>
        </>
      )}
      {row.kind === 'trouble' && <span class="third cut">{row.text}</span>}
      {isZnode && (
        <>
          <span class="name cut">{row.path === '/' ? '/' : nameOf(row.path)}</span>
          {row.child?.kind === 'ephemeral' && <span class="ring" role="img" aria-label="ephemeral" />}
          {has && <span class="count">{short(row.child!.children!)}</span>}
        </>
      )}
    </a>
  );
}
