import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Directory, Ensemble, Files, Overview, Server, Settings } from '../answers';
import { serverNow } from '../api';
import { roleOf } from '../ensemble';
import { Room, ServerName, Trouble, Unasked } from '../parts';
import { isOdd, settingsOf, type Row } from '../settings';
import { useAnswer } from '../useAnswer';
import { count, plural, shortNames, size, time } from '../words';

/** What is different between the servers? */
export function ServersPage({ overview }: { overview: Overview | null }) {
  const answer = useAnswer<Ensemble>('ensemble', 10_000),
    [isOpen, open] = useState(false);
  const servers = overview?.servers ?? [],
    short = shortNames(servers.map(server => server.name)),
    known = answer.data?.servers ?? [];
  const rows = settingsOf(known),
    differing = rows.filter(row => row.differs),
    shown = isOpen ? rows : known.length > 1 ? differing : rows.filter(row => !row.isDefault);
  const hasReconfig = rows.some(row => row.key === 'reconfigEnabled' && row.values.some(value => value?.toLowerCase() === 'true'));
  const versions = servers.flatMap(server => server.version || []),
    differences = [...(new Set(versions).size > 1 ? ['software version'] : []), ...differing.map(row => row.key)];
  const line = (name: string, cell: (server: Server) => ComponentChildren) => <Line {...{ name, servers, cell }} />,
    files = (name: string, cell: (of: Settings) => ComponentChildren) =>
      line(name, server => known.filter(one => one.server === server.name).map(cell)[0]);
  return (
    <div class="page">
      <div class="head">
        <div>
          <h1>{titleOf(servers.length, known.length, differences.length)}</h1>
          {differences.length > 0 && <p>Differences found: {new Intl.ListFormat('en').format(differences)}.</p>}
          {servers.length === 1 && <p>A second server would add no fault tolerance. Three tolerate one failure.</p>}
        </div>
      </div>
      <Trouble answer={answer} what="the settings" />
      <Unasked servers={answer.data?.unasked} what="settings" page="servers" short={short} />
      {overview && (
        <div class="scroll" tabIndex={0} role="region" aria-label="Servers side by side">
          <table class="matrix">
            <thead>
              <tr>
                <td />
                {servers.map(server => (
                  <th key={server.name} scope="col">
                    <b>
                      <ServerName name={server.name} servers={servers} />
                    </b>
                    <div class={roleOf(server).weight}>{roleOf(server).text}</div>
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {servers.length > 1 && line('Id', ({ id }) => id)}
              {line('Version', ({ version }) => (version ? versionOf(version, versions) : null))}
              {line('Uptime', ({ uptimeMs }) => (uptimeMs === null ? null : time(uptimeMs)))}
              {line('Znodes', ({ znodes }) => (znodes === null ? null : count(znodes)))}
              {line('Last transaction', ({ zxid }) => zxid && <code>{zxid}</code>)}
            </tbody>
            {known.length > 0 && (
              <>
                <tbody>
                  <Title columns={servers.length}>
                    <b>Configuration</b>
                    <button class="link" aria-expanded={isOpen} onClick={() => open(!isOpen)}>
                      {isOpen ? 'Show fewer' : `Show ${plural(rows.length - shown.length, 'more key')}`}
                    </button>
                  </Title>
                  {shown.map(row => (
                    <Setting key={row.key} {...{ row, servers, known }} />
                  ))}
                </tbody>
                <tbody>
                  <Title columns={servers.length}>
                    <b>Files</b>
                  </Title>
                  {files('Configuration', ({ file }) => (file ? <code>{file}</code> : 'none'))}
                  {files('Free space for snapshots', of => diskOf(of.dataDir))}
                  {files('Free space for logs', of => (of.logDir.path === of.dataDir.path ? 'shared with snapshots' : diskOf(of.logDir)))}
                  {files('Transaction logs', of => sizeOf(of.logs))}
                  {files('Snapshots', of => sizeOf(of.snapshots))}
                  {files('Newest snapshot', ({ snapshots: { newest } }) => newest && `${time(serverNow() - newest)} ago`)}
                </tbody>
              </>
            )}
          </table>
        </div>
      )}
      {servers.length > 1 && <Restart leader={servers.find(server => server.role === 'leader')} />}
      {hasReconfig && (
        <p class="third">
          Before you add or remove a server, <code>quoll reconfig --dry-run</code> checks whether a quorum remains.
        </p>
      )}
    </div>
  );
}

const Restart = ({ leader }: { leader: Server | undefined }) => (
  <p class="third restart">
    Restart one server at a time, and the leader last. <code>quoll status --can-stop {leader?.id ?? 'ID'}</code> checks whether a quorum
    remains without {leader ? 'the leader' : 'a server'}.
  </p>
);

// The page may say that all agree only if it has compared all.
function titleOf(servers: number, compared: number, differences: number) {
  if (!servers) return 'Servers';
  const verdict = differences
    ? `, ${plural(differences, 'difference')}`
    : servers > 1 && compared === servers
      ? ', alike in their shared settings'
      : '';
  return plural(servers, 'server') + verdict;
}

const versionOf = (one: string, all: string[]) => <span class={isOdd(one, all) ? 'warn' : ''}>{one}</span>;

const diskOf = (of: Directory) => <Room free={of.freeBytes} total={of.totalBytes} />;

const sizeOf = ({ bytes, count }: Files) => (
  <>
    {size(bytes)} <span class="third">in {plural(count, 'file')}</span>
  </>
);

const Title = ({ columns, children }: { columns: number; children: ComponentChildren }) => (
  <tr class="title">
    <th scope="rowgroup" colSpan={columns + 1}>
      {children}
    </th>
  </tr>
);

const Line = ({ name, servers, cell }: { name: ComponentChildren; servers: Server[]; cell: (server: Server) => ComponentChildren }) => (
  <tr>
    <th scope="row">{name}</th>
    {servers.map(server => (
      <td key={server.name}>{cell(server) ?? <span class="third">–</span>}</td>
    ))}
  </tr>
);

function Setting({ row, servers, known }: { row: Row; servers: Server[]; known: Settings[] }) {
  const name = (
    <>
      <code>{row.key}</code>
      {row.effect && <small>{row.effect}</small>}
    </>
  );
  const cell = (server: Server) => {
    const value = row.values[known.findIndex(one => one.server === server.name)];
    if (value === undefined) return null;
    const style = row.differs && isOdd(value, row.values) ? 'warn' : row.isDefault ? 'third' : '';
    return <code class={style}>{value === null ? 'not set' : value || 'empty'}</code>;
  };
  return <Line {...{ name, servers, cell }} />;
}
