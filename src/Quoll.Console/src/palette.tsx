import { useEffect, useState } from 'preact/hooks';
import type { Children, Recipes, Sessions } from './answers';
import { ask } from './api';
import { useDialog } from './dialog';
import { areKeysOn, switchKeys } from './keys';
import { addressOf, below, encodePath, PAGES, parentOf } from './route';
import { host } from './words';
import { stopWriting, useUser, whenWriting } from './writing';

interface Entry {
  group: string;
  text: string;
  hint: string;
  to: string | (() => void);
}

const MAX = 8,
  PAUSE = 120;

function turnTheme() {
  const root = document.documentElement,
    isDark =
      getComputedStyle(root).colorScheme === 'dark' ||
      (getComputedStyle(root).colorScheme !== 'light' && matchMedia('(prefers-color-scheme: dark)').matches);
  root.dataset.theme = isDark ? 'light' : 'dark';
}

const fixed = (isWriting: boolean): Entry[] => [
  ...PAGES.map(([id, name], i) => ({ group: 'Pages', text: name, hint: String(i + 1), to: addressOf(id) })),
  isWriting
    ? { group: 'Changes', text: 'Stop changes', hint: '', to: stopWriting }
    : { group: 'Changes', text: 'Change things…', hint: 'for 15 minutes', to: () => whenWriting() },
  { group: 'Settings', text: 'Turn light or dark', hint: '', to: turnTheme },
  {
    group: 'Settings',
    text: areKeysOn() ? 'Switch single keys off' : 'Switch single keys on',
    hint: 'Ctrl+K always works',
    to: switchKeys,
  },
];

/** Znodes whose path begins as typed: the server finds them among a million. */
async function findZnodes(text: string, stop: AbortSignal): Promise<Entry[]> {
  const parent = parentOf(text),
    start = text.slice(text.lastIndexOf('/') + 1),
    entry = (path: string) => ({ group: 'Znodes', text: path, hint: '', to: addressOf('znodes', path) });
  const typed = text.length > 1 ? [entry(text.replace(/\/+$/, ''))] : [];
  const { children } = await ask<Children>(`children${encodePath(parent)}?limit=${MAX}&after=${encodeURIComponent(start)}`, stop).catch(
    () => ({ children: [] }),
  );
  return [...typed, ...children.filter(child => child.name.startsWith(start)).map(child => entry(below(parent, child.name)))];
}

async function findOthers(text: string, stop: AbortSignal): Promise<Entry[]> {
  const none = { recipes: [], sessions: [] };
  const [{ recipes }, { sessions }] = await Promise.all([
    ask<Recipes>('recipes', stop).catch(() => none),
    ask<Sessions>(`sessions?limit=${MAX}&like=${encodeURIComponent(text)}`, stop).catch(() => none),
  ]);
  return [
    ...recipes
      .filter(recipe => `${recipe.path} ${recipe.members.map(member => member.says).join(' ')}`.toLowerCase().includes(text.toLowerCase()))
      .sort((a, b) => +b.path.includes(text) - +a.path.includes(text))
      .slice(0, MAX)
      .map(recipe => ({ group: 'Recipes', text: recipe.path, hint: recipe.kind, to: addressOf('recipes', recipe.path) })),
    ...sessions.map(session => ({
      group: 'Sessions',
      text: host(session.client),
      hint: session.id,
      to: addressOf('sessions', `/${session.id}`),
    })),
  ];
}

export function Palette({ start, close }: { start: string; close: () => void }) {
  const dialog = useDialog(),
    [text, type] = useState(start),
    [found, find] = useState<Entry[]>([]),
    [at, move] = useState(0);
  useEffect(() => {
    const left = new AbortController(),
      asked = text.trim();
    const timer = setTimeout(async () => {
      const entries = !asked ? [] : asked.startsWith('/') ? await findZnodes(asked, left.signal) : await findOthers(asked, left.signal);
      if (!left.signal.aborted) find(entries);
    }, PAUSE);
    return () => {
      clearTimeout(timer);
      left.abort();
    };
  }, [text]);
  const words = text.trim().toLowerCase(),
    entries = [...fixed(useUser().until > 0).filter(entry => entry.text.toLowerCase().includes(words)), ...(words ? found : [])];
  const chosen = Math.min(at, Math.max(0, entries.length - 1));
  const go = ({ to }: Entry) => {
    close();
    if (typeof to === 'string') location.hash = to;
    else to();
  };
  const press = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step && entries.length) {
      event.preventDefault();
      move((chosen + step + entries.length) % entries.length);
    }
    if (event.key === 'Enter' && entries[chosen]) {
      event.preventDefault();
      go(entries[chosen]);
    }
  };
  useEffect(() => {
    dialog.current!.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' });
  }, [chosen]);
  return (
    <dialog
      ref={dialog}
      class="search"
      aria-label="Search"
      onClose={event => event.currentTarget.isConnected && close()}
      onClick={event => {
        if (event.target === dialog.current) close();
      }}
    >
      <input
        role="combobox"
        aria-expanded="true"
        aria-controls="found"
        aria-activedescendant={entries.length ? `found-${chosen}` : undefined}
        aria-label="Search"
        placeholder="A path, a client, a name or a page"
        spellcheck={false}
        autocomplete="off"
        value={text}
        onInput={event => {
          type(event.currentTarget.value);
          move(0);
        }}
        onKeyDown={press}
      />
      <ul role="listbox" id="found" aria-label="Found">
        {entries.map((entry, i) => [
          entry.group !== entries[i - 1]?.group && (
            <li key={entry.group} class="title" role="presentation">
              {entry.group}
            </li>
          ),
          <li
            key={entry.group + entry.text + entry.hint}
            id={`found-${i}`}
            role="option"
            aria-selected={i === chosen}
            onClick={() => go(entry)}
          >
            <span class="cut">{entry.text}</span>
            <kbd>{entry.hint}</kbd>
          </li>,
        ])}
      </ul>
      {words && !entries.length && <p class="third">Nothing found. A path begins with /.</p>}
      <footer>
        <span>↑↓ choose</span>
        <span>↵ open</span>
        <span>Esc close</span>
      </footer>
    </dialog>
  );
}
