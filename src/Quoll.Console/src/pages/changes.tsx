import { useState } from 'preact/hooks';
import type { Change, Changes } from '../answers';
import { ask, serverNow, type Refusal } from '../api';
import { ThenAndNow } from '../comparison';
import { PathLink, Trouble } from '../parts';
import { addressOf } from '../route';
import { useAnswer } from '../useAnswer';
import { useChanges } from '../useChanges';
import { clock, host, plural, time } from '../words';

const AT_ONCE = 100;
const KINDS: Record<string, string> = {
  create: 'created',
  set: 'set',
  delete: 'deleted',
  acl: 'ACL set',
  'session begins': 'began',
  'session ends': 'ended',
};

const questionOf = (below: string, before?: string) =>
  `changes?limit=${AT_ONCE}&below=${encodeURIComponent(below)}${before ? `&before=${before}` : ''}`;

/** Who did that, and how was it before? */
export function ChangesPage({ below, since, isReadOnly }: { below: string; since?: string; isReadOnly: boolean }) {
  const answer = useAnswer<Changes>(questionOf(below)),
    { data } = answer;
  const [typed, type] = useState(below),
    [older, add] = useState<Changes[]>([]),
    [trouble, setTrouble] = useState('');
  // New rows would leave a gap before the older pages, and move the chosen row.
  useChanges(older.length || since ? null : below, answer.refresh, 5000);
  const all = [data, ...older].filter(one => one !== null),
    changes = all.flatMap(one => one.changes),
    withheld = all.reduce((sum, one) => sum + one.withheld, 0),
    last = all.at(-1);
  const go = (event: Event) => {
    event.preventDefault();
    location.hash = addressOf('changes', typed && `/${typed.replace(/^\/+|\/+$/g, '')}`);
  };
  const lookBack = async () => {
    try {
      setTrouble('');
      const more = await ask<Changes>(questionOf(below, last?.next ?? undefined));
      add(known => [...known, more]);
    } catch (refusal) {
      setTrouble((refusal as Refusal).message);
    }
  };
  const renew = () => {
    add([]);
    answer.again();
  };
  return (
    <div class="drawer">
      <div class="page">
        <div class="head">
          <div>
            <h1>Recent changes{below && ` below ${below}`}</h1>
            <p>
              {last?.reachesBack
                ? `Read from this server’s log, which was searched back to ${clock(last.reachesBack)}.`
                : 'Read from this server’s log.'}
              {last?.more && ' The list is truncated: the log goes further back.'}
              {withheld > 0 && ` Not shown: ${plural(withheld, 'change')} to znodes that you may not list.`}
            </p>
          </div>
          {data && (
            <form class="tools" onSubmit={go}>
              <input
                type="search"
                placeholder="Below a path"
                aria-label="Below a path"
                value={typed}
                onInput={event => type(event.currentTarget.value)}
              />
              <button class="button">Show</button>
              <button class="button" type="button" onClick={renew}>
                Read again
              </button>
            </form>
          )}
        </div>
        <Trouble answer={answer} what="the log" />
        {data && !changes.length && !withheld && (
          <div class="note">
            <p>{below ? `Nothing below ${below} has changed in that time.` : 'The log has no changes yet.'}</p>
          </div>
        )}
        {changes.length > 0 && <Table changes={changes} below={below} since={since} />}
        {trouble && (
          <p class="old" role="status">
            {trouble}
          </p>
        )}
        {last?.more && (
          <p>
            <button class="button" onClick={lookBack}>
              Look further back
            </button>
          </p>
        )}
      </div>
      {since && <ThenAndNow key={since} {...{ below, since, isReadOnly }} />}
    </div>
  );
}

function Table({ changes, below, since }: { changes: Change[]; below: string; since?: string }) {
  const now = serverNow();
  return (
    <table class="changes" aria-label="Newest changes">
      <thead>
        <tr>
          <th scope="col">Age</th>
          <th scope="col">Change</th>
          <th scope="col">Path</th>
          <th scope="col" class="wide">
            Client
          </th>
          <th scope="col">Diff</th>
        </tr>
      </thead>
      <tbody>
        {changes.map((change, i) => (
          <tr key={`${change.zxid}-${i}`} class={change.zxid === since ? 'chosen' : ''}>
            <td class="third" title={`${clock(change.at)}, ${change.zxid}`}>
              {time(Math.max(0, now - change.at))}
            </td>
            <td class="second">{KINDS[change.kind] ?? change.kind}</td>
            <td class="cut">
              {change.path ? <PathLink path={change.path} /> : change.kind !== 'gap' && 'a session'}
              {change.detail && <span class="third wide"> {change.detail}</span>}
            </td>
            <td class="wide cut">
              <a class="link" href={addressOf('sessions', `/${change.session}`)}>
                {change.client ? host(change.client) : <code>{change.session}</code>}
              </a>
            </td>
            <td>
              <a
                class="link compare"
                href={`${addressOf('changes', below)}?since=${change.zxid}`}
                title="Compare the state before this change with now"
              >
                Compare
              </a>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
