import { useState } from 'preact/hooks';
import type { Load, LoadRow, Server } from '../answers';
import { GROUPINGS, groupsOf, znodeOf, type Grouping } from '../load';
import { Meter, PathLink, ServerName, SessionLink, Trouble, Unasked } from '../parts';
import { addressOf } from '../route';
import { useAnswer } from '../useAnswer';
import { few, plural, shortNames, size, time } from '../words';

/** Who floods the servers, and where? */
export function LoadPage({ servers }: { servers: Server[] }) {
  const answer = useAnswer<Load>('load?limit=100', 2000),
    { data } = answer,
    [by, group] = useState<Grouping | null>(null);
  return (
    <div class="page">
      <div class="head">
        <div>
          <h1>{data ? titleOf(data) : 'Load'}</h1>
          {data && (
            <p>
              Average rates over the last {time(data.seconds * 1000)}
              {data.sampled && ', estimated from a sample of the requests'}.
            </p>
          )}
        </div>
        <div class="tabs" role="group" aria-label="Grouping">
          {[null, ...(Object.keys(GROUPINGS) as Grouping[])].map(name => (
            <button key={name} aria-pressed={name === by} onClick={() => group(name)}>
              {name ? `By ${name.toLowerCase()}` : 'Details'}
            </button>
          ))}
        </div>
      </div>
      <Trouble answer={answer} what="the load" />
      <Unasked servers={data?.unasked} what="requests" page="load" short={shortNames(servers.map(one => one.name))} />
      <Waits servers={servers} />
      {data?.more && (
        <p class="second">
          The list is truncated: {by ? 'these sums cover only' : 'it shows'} the{' '}
          {plural(data.rows.length, 'busiest row')}.
        </p>
      )}
      {data?.rows.length === 0 && <p class="note">No requests were recorded in this period.</p>}
      {data?.rows[0] && (by ? <Groups load={data} by={by} /> : <Details load={data} servers={servers} />)}
      {data?.rows.some(row => row.path?.endsWith('/*')) && (
        <p class="third">
          A path that ends in <code>/*</code> stands for many znodes, or for znodes that you are not allowed to list.
        </p>
      )}
      {data?.rows.some(row => row.operation === 'multi') && (
        <p class="third">A multi counts for its first path, so a fenced write counts for the znode of its lock.</p>
      )}
    </div>
  );
}

function titleOf({ requestsPerSecond, unasked }: Load) {
  const rate = few(requestsPerSecond);
  return `${unasked.length ? 'At least ' : ''}${rate} ${rate === '1' ? 'request' : 'requests'} per second`;
}

const Waits = ({ servers }: { servers: Server[] }) => (
  <>
    {servers.map(
      ({ name, waits }) =>
        waits?.[0] && (
          <p key={name} class="second">
            Time that requests waited on {name} in the last minute:{' '}
            {waits.map(wait => `${wait.reason} ${time(wait.ms)}`).join(', ')}
          </p>
        ),
    )}
  </>
);

const Where = ({ path }: { path: string | null }) =>
  path ? <PathLink path={path} to={addressOf('znodes', znodeOf(path))} /> : <span class="third">no path</span>;

const RateHeads = () => (
  <>
    <th scope="col" class="num">
      Requests/s
    </th>
    <th scope="col" class="num wide">
      Request bytes
    </th>
  </>
);

const Rates = ({ of, load }: { of: Pick<LoadRow, 'requestsPerSecond' | 'bytesPerSecond'>; load: Load }) => (
  <>
    <td class="num">
      {few(of.requestsPerSecond)} <Meter part={of.requestsPerSecond / (load.requestsPerSecond || 1)} />
    </td>
    <td class="num wide">{size(of.bytesPerSecond)}/s</td>
  </>
);

const Details = ({ load, servers }: { load: Load; servers: Server[] }) => (
  <table class="load" aria-label="Busiest clients">
    <thead>
      <tr>
        <th scope="col">Client</th>
        <th scope="col" class="wide">
          Server
        </th>
        <th scope="col">Operation</th>
        <th scope="col" class="fill">
          Path
        </th>
        <RateHeads />
      </tr>
    </thead>
    <tbody>
      {load.rows.map(row => (
        <tr key={[row.server, row.session, row.client, row.operation, row.path].join(' ')}>
          <td>
            {row.session ? (
              <SessionLink id={row.session} client={row.client} />
            ) : (
              <>
                {row.client} <span class="third">(past connections, combined)</span>
              </>
            )}
          </td>
          <td class="wide second">
            <ServerName name={row.server} servers={servers} />
          </td>
          <td>{row.operation}</td>
          <td class="fill">
            <Where path={row.path} />
          </td>
          <Rates of={row} load={load} />
        </tr>
      ))}
    </tbody>
  </table>
);

function GroupName({ load, by, name }: { load: Load; by: Grouping; name: string }) {
  if (by === 'Path') return <Where path={name} />;
  if (by !== 'Session') return <>{name}</>;
  const row = load.rows.find(row => row.session === name);
  return name && row ? <SessionLink id={name} client={row.client} /> : <>past connections, combined</>;
}

const Groups = ({ load, by }: { load: Load; by: Grouping }) => (
  <table aria-label={`Load by ${by.toLowerCase()}`}>
    <thead>
      <tr>
        <th scope="col">{by}</th>
        <RateHeads />
      </tr>
    </thead>
    <tbody>
      {groupsOf(load.rows, by).map(group => (
        <tr key={group.name}>
          <td class="fill cut">
            <GroupName {...{ load, by }} name={group.name} />
          </td>
          <Rates of={group} load={load} />
        </tr>
      ))}
    </tbody>
  </table>
);
