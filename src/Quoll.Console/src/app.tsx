import { useEffect, useRef, useState } from 'preact/hooks';
import type { Caller, HistoryAnswer, Overview } from './answers';
import { ask, setServerTime, SILENT_AFTER, silence } from './api';
import { Band } from './band';
import { whyStale } from './ensemble';
import { firstSight } from './firstSight';
import { joinHistory, remember, type Sample } from './history';
import { areKeysOn, isTyping } from './keys';
import { mayLeave } from './leaving';
import { Palette } from './palette';
import { ChangesPage } from './pages/changes';
import { LoadPage } from './pages/load';
import { MemoryPage } from './pages/memory';
import { OverviewPage } from './pages/overview';
import { RecipesPage } from './pages/recipes';
import { ServersPage } from './pages/servers';
import { SessionsPage } from './pages/sessions';
import { ZnodesPage } from './pages/znodes';
import { addressOf, PAGES, placeOf, type Place } from './route';
import { ChangesAreOff, Switch } from './switch';
import { useAnswer, type Answer } from './useAnswer';
import { plural } from './words';
import { setCertificate, signOut, stopWriting, useUser, whenWriting } from './writing';

const OFTEN = 2000,
  SELDOM = 5000;

function usePlace(): Place {
  const [place, set] = useState(placeOf(location.hash));
  useEffect(() => {
    const move = ({ oldURL }: HashChangeEvent) => (mayLeave() ? set(placeOf(location.hash)) : history.pushState(null, '', oldURL));
    addEventListener('hashchange', move);
    return () => removeEventListener('hashchange', move);
  }, []);
  return place;
}

function useSilent() {
  const [isSilent, set] = useState(false);
  useEffect(() => {
    const timer = setInterval(() => set(silence().forMs >= SILENT_AFTER), 1000);
    return () => clearInterval(timer);
  }, []);
  return isSilent;
}

/** Not everyone may read the overview, which has these facts too. They stay known while a sign-in is under way. */
function useCaller(overview: Answer<Overview>) {
  const own = useAnswer<Caller>(overview.error?.code === 'no-auth' ? 'caller' : null, SELDOM),
    { data, at } = overview.data ? overview : own,
    known = useRef<Caller | null>(null);
  if (data && data !== known.current) {
    setServerTime(data.at - (Date.now() - at));
    known.current = data;
  }
  return known.current;
}

/** The beginning of the headline, which is enough on the other pages. */
function State({ of, isSilent }: { of: Overview | null; isSilent: boolean }) {
  if (isSilent) return <span class="fault">No answer</span>;
  if (!of) return <span class="second">–</span>;
  const { headline, findings } = of,
    warnings = findings.length ? `, ${plural(findings.length, 'warning')}` : '';
  const weight = headline.weight === 'fault' ? 'fault' : headline.weight === 'warn' || findings.length ? 'warn' : 'second';
  return (
    <span class={`cut ${weight}`}>
      {headline.text.split(/[,.:](?: |$)| with /)[0]}
      {headline.weight === 'fault' ? '' : warnings}
    </span>
  );
}

export function App() {
  const { page, path, ...view } = usePlace();
  // The other pages show the state of the ensemble too, and the charts go on meanwhile.
  const overview = useAnswer<Overview>('overview', page === 'overview' ? OFTEN : SELDOM);
  const [searched, search] = useState<string | null>(null),
    [, draw] = useState(0);
  const history = useRef<Sample[]>([]),
    main = useRef<HTMLElement>(null),
    { data } = overview;
  if (data && history.current.at(-1) !== data) history.current = remember(history.current, data);
  const name = data?.self ?? 'Quoll',
    isSilent = useSilent(),
    user = useUser(),
    caller = useCaller(overview);
  const servers = data?.servers ?? [],
    stale = data && whyStale(data),
    isReadOnly = caller?.takesChanges === false;
  const certificate = caller?.certificate ?? null,
    viewer = user.name || certificate;
  useEffect(() => setCertificate(certificate), [certificate]);
  // The charts begin with what the server remembers. Without an answer they begin now.
  useEffect(() => {
    firstSight
      .then(() => ask<HistoryAnswer>('history'))
      .then(
        ({ samples }) => {
          history.current = joinHistory(samples, history.current);
          draw(samples.length);
        },
        () => {},
      );
  }, [user.name]);
  useEffect(() => {
    document.title = `${path || PAGES.find(([id]) => id === page)![1]} – ${name}`;
  }, [page, path, name]);
  useEffect(() => {
    const press = (event: KeyboardEvent) => {
      const isOpen = document.querySelector('dialog') !== null,
        plain = !event.ctrlKey && !event.metaKey && !event.altKey;
      const asks = plain ? event.key === '/' && areKeysOn() && !isTyping(event) : event.key.toLowerCase() === 'k' && !event.altKey;
      if (asks && !isOpen) {
        event.preventDefault();
        search('');
      }
      const to = PAGES[Number(event.key) - 1];
      if (plain && to && areKeysOn() && !isOpen && !isTyping(event)) location.hash = addressOf(to[0]);
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  }, []);
  const isStale = stale !== null;
  return (
    <>
      <a
        class="skip"
        href="#main"
        onClick={event => {
          event.preventDefault();
          main.current?.focus();
        }}
      >
        Skip to content
      </a>
      <Band server={name} stale={stale} />
      <nav aria-label="Pages">
        <div class="ensemble">
          <b class="cut">{name}</b>
          <State of={data} isSilent={isSilent} />
        </div>
        <button class="find" aria-label="Search" onClick={() => search('')}>
          Search<kbd>/</kbd>
        </button>
        {PAGES.map(([id, title], i) => (
          <a key={id} href={addressOf(id)} title={`Shortcut: ${i + 1}`} aria-current={id === page ? 'page' : undefined}>
            {title}
          </a>
        ))}
        <div class="foot">
          <span class="second cut" title={viewer ?? undefined}>
            {viewer ? `${user.until ? 'Editing' : 'Signed in'} as ${viewer}` : 'Not signed in'}
          </span>
          <button class="link" onClick={() => (user.until ? stopWriting() : whenWriting())}>
            {user.until ? 'Stop editing' : 'Enable editing…'}
          </button>
          {user.name && user.name !== certificate && (
            <button class="link" onClick={signOut}>
              Sign out
            </button>
          )}
        </div>
      </nav>
      <main id="main" tabIndex={-1} ref={main}>
        {page === 'overview' && <OverviewPage answer={overview} history={history.current} isSilent={isSilent} />}
        {page === 'znodes' && <ZnodesPage path={path} search={search} />}
        {page === 'recipes' && <RecipesPage path={path} servers={servers} isReadOnly={isReadOnly} />}
        {page === 'sessions' && <SessionsPage id={path.slice(1)} {...{ servers, isStale, isReadOnly }} />}
        {page === 'changes' && <ChangesPage below={path} view={view} isReadOnly={isReadOnly} />}
        {page === 'servers' && <ServersPage overview={data} />}
        {page === 'load' && <LoadPage servers={servers} />}
        {page === 'memory' && <MemoryPage path={path || '/'} servers={servers} />}
      </main>
      {user.waiting && (isReadOnly ? <ChangesAreOff /> : <Switch />)}
      {searched !== null && <Palette start={searched} close={() => search(null)} />}
    </>
  );
}
