import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Server, Session, Sessions } from '../answers';
import { Facts, Meter, ServerName, Trouble, Unasked } from '../parts';
import { isFading, silentPart } from '../recipes';
import { addressOf } from '../route';
import { Says } from '../says';
import { useAnswer } from '../useAnswer';
import { count, few, host, plural, shortNames, time } from '../words';
import { EndSession, EndSessionByCommand, type KnownSession } from '../write/endSession';
import { whenWriting } from '../writing';

const PAUSE = 250;
/** The columns, and how the server calls their order. */
const COLUMNS: [title: string, sort: string, style?: string][] = [
  ['Client', 'client'],
  ['User', '', 'wide'],
  ['Role', '', 'wide'],
  ['Server', '', 'wide'],
  ['Requests/s', 'requests', 'num'],
  ['Watches', 'watches', 'num'],
  ['Ephemerals', 'ephemerals', 'num'],
  ['Last contact', 'silent'],
];

interface Props {
  id: string;
  servers: Server[];
  isStale: boolean;
  isReadOnly: boolean;
}

/** Who is connected, what do they do, who is about to go? */
export function SessionsPage({ id, servers, isStale, isReadOnly }: Props) {
  const short = shortNames(servers.map(server => server.name));
  const [typed, type] = useState(''),
    [like, search] = useState(''),
    [sort, order] = useState('requests');
  useEffect(() => {
    const timer = setTimeout(() => search(typed.trim()), PAUSE);
    return () => clearTimeout(timer);
  }, [typed]);
  const answer = useAnswer<Sessions>(`sessions?sort=${sort}&limit=50&like=${encodeURIComponent(like)}`, 2000),
    before = useRef<Sessions | null>(null);
  // The rows stay until they come in the new order.
  const data = (before.current = answer.data ?? (answer.error ? null : before.current));
  // A session of a link may not be among the first 50.
  const isListed = data?.sessions.some(session => session.id === id),
    single = useAnswer<Sessions>(id && data && !isListed ? `sessions?like=${encodeURIComponent(id)}` : null, 2000);
  const listed = data?.sessions ?? [],
    sessions = [...listed.filter(isFading), ...listed.filter(session => !isFading(session))];
  const chosen = sessions.find(session => session.id === id) ?? single.data?.sessions.find(session => session.id === id);
  const soon = sessions.filter(isFading),
    top = Math.max(1, ...sessions.map(session => session.requestsPerSecond));
  const hasUsers = sessions.some(session => session.user);
  const title = data && !isStale ? titleOf(data, like, soon.length) : 'Sessions';
  // The page owns the dialog, because a refresh can remove the session before the server has answered.
  const [ending, setEnding] = useState<KnownSession | null>(null),
    [endedId, setEnded] = useState(''),
    end = (session: KnownSession) => (isReadOnly ? setEnding(session) : whenWriting(() => setEnding(session))),
    Dialog = isReadOnly ? EndSessionByCommand : EndSession;
  useLayoutEffect(() => setEnding(null), [id]);
  return (
    <div class="drawer">
      <div class="page">
        <div class="head">
          <div>
            <h1>{title}</h1>
            {soon.slice(0, 3).map(session => (
              <Ending key={session.id} session={session} />
            ))}
          </div>
          {(data || like) && (
            <input
              type="search"
              placeholder="Address, id or /path"
              aria-label="Search sessions"
              value={typed}
              onInput={event => type(event.currentTarget.value)}
            />
          )}
        </div>
        <Trouble answer={answer} what="the sessions" />
        <Unasked servers={data?.unasked} what="sessions" page="sessions" short={short} />
        {data && !data.total && <p class="note">{whyEmpty(data, like, isStale)}</p>}
        {sessions.length > 0 && (
          <div class="scroll" tabIndex={0} role="region" aria-label="Sessions">
            <table class="rows">
              <thead>
                <tr>
                  {COLUMNS.filter(([title]) => hasUsers || title !== 'User').map(([title, name, style]) => (
                    <th
                      key={title}
                      scope="col"
                      class={style}
                      aria-sort={name !== sort ? undefined : name === 'client' ? 'ascending' : 'descending'}
                    >
                      {name ? <button onClick={() => order(name)}>{title}</button> : title}
                    </th>
                  ))}
                </tr>
              </thead>
              <tbody>
                {sessions.map(session => (
                  <Row key={session.id} {...{ session, servers, top, hasUsers, isChosen: session === chosen }} />
                ))}
              </tbody>
            </table>
          </div>
        )}
        {data?.more && (
          <p class="third">
            Showing {sessions.length} of {count(data.total)}
            {soon.length > 0 && ', starting with those that may expire soon'}. Sort or search to find others.
          </p>
        )}
      </div>
      {id && data && (
        <aside aria-label="Chosen session">
          {chosen ? (
            <Chosen key={id} session={chosen} end={() => end(chosen)} />
          ) : (
            <Missing id={id} end={id === endedId ? undefined : () => end({ id })} />
          )}
        </aside>
      )}
      {ending && (
        <Dialog
          session={ending}
          close={() => setEnding(null)}
          ended={() => {
            setEnded(ending.id);
            answer.again();
          }}
        />
      )}
    </div>
  );
}

function titleOf({ total, unasked, more, sessions }: Sessions, like: string, soon: number) {
  if (!total && unasked.length) return 'Sessions';
  const where = like ? ` matching “${like}”` : '',
    expiring = more && soon === sessions.length ? `${soon} or more` : soon;
  const warning = soon ? ` (${expiring} may expire soon)` : '';
  return `${unasked.length ? 'At least ' : ''}${plural(total, 'session')}${where}${warning}`;
}

function whyEmpty({ unasked }: Sessions, like: string, isStale: boolean) {
  if (like) return 'No session’s address or id contains that text. To find a role, type its path, beginning with /.';
  const none = unasked.length ? 'No client is connected to the servers that answered.' : 'No client is connected.';
  return isStale ? `${none} Sessions do not expire while there is no quorum.` : none;
}

const Ending = ({ session }: { session: Session }) => (
  <p>
    <a class="link" href={addressOf('sessions', `/${session.id}`)}>
      {host(session.client)}
    </a>{' '}
    has been silent for <span class="warn">{time(session.silentMs)}</span>; its session expires in{' '}
    {time(Math.max(0, session.timeoutMs - session.silentMs))}
    {session.says[0] && (
      <>
        {' '}
        (<Says text={session.says[0]} />)
      </>
    )}
    .
  </p>
);

interface RowProps {
  session: Session;
  servers: Server[];
  top: number;
  hasUsers: boolean;
  isChosen: boolean;
}

function Row({ session, servers, top, hasUsers, isChosen }: RowProps) {
  const weight = isFading(session) ? 'warn' : '';
  const open = (event: Event) => {
    if (!(event.target as Element).closest('a')) location.hash = addressOf('sessions', `/${session.id}`);
  };
  return (
    <tr onClick={open} class={isChosen ? 'chosen' : ''}>
      <td>
        <a class="link" href={addressOf('sessions', `/${session.id}`)} title={session.id} aria-current={isChosen ? 'true' : undefined}>
          {session.client}
        </a>
      </td>
      {hasUsers && (
        <td class="wide">
          <div class="says user" title={session.user ?? undefined}>
            <span class="cut">{session.user ?? '–'}</span>
          </div>
        </td>
      )}
      <td class="wide">
        <div class="says">
          {session.says[0] ? <Says text={session.says[0]} /> : <span class="third">{session.ephemerals ? 'owns ephemerals' : '–'}</span>}
          {session.says.length > 1 && <span class="third"> +{session.says.length - 1}</span>}
        </div>
      </td>
      <td class="second wide">
        <ServerName name={session.server} servers={servers} />
      </td>
      <td class="num">
        {few(session.requestsPerSecond)} <Meter part={session.requestsPerSecond / top} />
      </td>
      <td class="num">{count(session.watches)}</td>
      <td class="num">{count(session.ephemerals)}</td>
      <td class={weight}>
        <Meter part={silentPart(session)} weight={weight} />
        {time(session.silentMs)}
      </td>
    </tr>
  );
}

function Chosen({ session, end }: { session: Session; end: () => void }) {
  return (
    <>
      <div>
        <h2>{session.client}</h2>
        <code class="third">{session.id}</code>
      </div>
      <Facts
        of={[
          ['User', session.user],
          ['Server', session.server],
          ['Timeout', time(session.timeoutMs)],
          ['Last contact', `${time(session.silentMs)} ago`],
          ['Requests', `${few(session.requestsPerSecond)} per second, ${count(session.requests)} in total`],
          ['Watches', count(session.watches)],
          ['Ephemerals', session.ephemerals ? `${count(session.ephemerals)}, deleted when the session ends` : 'none'],
        ]}
      />
      {session.says.length > 0 && (
        <section>
          <h2>Roles</h2>
          <ul class="plain">
            {session.says.map(text => (
              <li key={text}>
                <Says text={text} />
              </li>
            ))}
          </ul>
        </section>
      )}
      <Tools end={end} />
    </>
  );
}

const Missing = ({ id, end }: { id: string; end: (() => void) | undefined }) => (
  <>
    <code class="third">{id}</code>
    <p>This session has ended{end && ', has lost its connection, or is connected to a server that this console cannot query'}.</p>
    <Tools end={end} />
  </>
);

const Tools = ({ end }: { end: (() => void) | undefined }) => (
  <div class="tools">
    {end && (
      <button class="button" onClick={end}>
        End this session…
      </button>
    )}
    <a class="link" href={addressOf('sessions')}>
      Close
    </a>
  </div>
);
