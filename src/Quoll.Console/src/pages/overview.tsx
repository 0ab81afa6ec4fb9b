import { useState } from 'preact/hooks';
import type { Overview, Server } from '../answers';
import { Charts } from '../charts';
import { useIsSeen } from '../firstSight';
import { behind, lineOf, rate, type Sample } from '../history';
import { RecentEvents } from '../events';
import { Room, Trouble } from '../parts';
import type { Answer } from '../useAnswer';
import { clock, count, few, plural, ROLES, short, shortNames, size, time } from '../words';

const SLOW_SYNC = 20,
  FAR_BEHIND = 1000;

interface Props {
  answer: Answer<Overview>;
  history: Sample[];
  isSilent: boolean;
}

/** Is it well, and if not, what is wrong? */
export function OverviewPage({ answer, history, isSilent }: Props) {
  const [picked, pick] = useState(''),
    [marked, mark] = useState<number | null>(null);
  // The charts and the events wait for answers of their own. Their empty frames would only delay the first sight of the rest.
  const isSeen = useIsSeen();
  const { data } = answer;
  if (!data)
    return (
      <div class="page">
        <h1>Overview</h1>
        <Trouble answer={answer} what="the servers" />
      </div>
    );
  const names = data.servers.map(server => server.name),
    short = shortNames(names);
  const worst = data.findings.find(finding => names.includes(finding.server) && roleOf(data, finding.server) !== 'silent')?.server;
  const chosen = names.includes(picked) ? picked : (worst ?? data.self);
  const leader = data.servers.find(server => server.role === 'leader');
  return (
    <div class="page">
      <div class="head">
        <div>
          <h1 elementtiming="overview">{isSilent ? `${short(data.self)} does not answer` : data.headline.text.replace(/\.$/, '')}</h1>
          {/* An old answer must not look as if all were well now. */}
          {isSilent ? (
            <p>
              At {clock(answer.at)} it said: {data.headline.text} The other servers may still serve. Open the console of one of them.
            </p>
          ) : (
            <p>
              {leader && `${short(leader.name)} ${leader.leadsForMs === null ? 'leads' : `has led for ${time(leader.leadsForMs)}`}. `}You
              read from {short(data.self)}.
            </p>
          )}
        </div>
        <Quorum data={data} short={short} />
      </div>
      <Trouble answer={answer} what="the servers" />
      <Findings data={data} />
      <ServerTable {...{ data, history, chosen, pick, short }} />
      <div class="past">
        {isSeen && <Charts history={history} names={names} chosen={chosen} marked={marked} />}
        {isSeen && <RecentEvents servers={data.servers} short={short} point={mark} />}
      </div>
      <Figures data={data} />
    </div>
  );
}

const roleOf = (data: Overview, name: string) => data.servers.find(server => server.name === name)?.role;

function Quorum({ data, short }: { data: Overview; short: (name: string) => string }) {
  if (!data.votes) return null;
  const { needed, voters: ids } = data.votes,
    voters = data.servers.filter(server => ids.includes(server.id!)),
    there = voters.filter(server => server.role !== 'silent').length,
    spare = there - needed;
  const troubled = new Set(data.findings.map(finding => finding.server));
  const words = spare < 0 ? `${needed} needed, ${there} there` : `${needed} needed`;
  return (
    <div class="quorum" role="img" aria-label={`${there} of ${voters.length} votes are there, ${needed} are needed`}>
      <div class="votes">
        {[...voters]
          .sort((a, b) => +(a.role === 'silent') - +(b.role === 'silent'))
          .map(server => (
            <span key={server.name} class={server.role === 'silent' ? 'gone' : troubled.has(server.name) ? 'warn' : ''}>
              {short(server.name)}
            </span>
          ))}
      </div>
      <div class="need">
        <span style={{ flex: spare < 0 ? voters.length : needed }}>{words}</span>
        {spare > 0 && <span style={{ flex: spare }}>{spare} to spare</span>}
        {spare >= 0 && voters.length > there && <span class="none" style={{ flex: voters.length - there }} />}
      </div>
    </div>
  );
}

function Findings({ data }: { data: Overview }) {
  const [isOpen, open] = useState(false),
    most = 3,
    hidden = data.findings.length - most;
  if (!data.findings.length) return null;
  return (
    <ul class="findings" aria-label="What needs attention">
      {data.findings.slice(0, isOpen ? undefined : most).map(finding => (
        <li key={finding.server + finding.text}>
          <span class={`mark ${finding.weight}`} role="img" aria-label={finding.weight === 'fault' ? 'Fault' : 'Warning'} />
          <span>
            {finding.text} <span class="second">{finding.advice}</span>
          </span>
        </li>
      ))}
      {hidden > 0 && (
        <li>
          <span />
          <button class="link" aria-expanded={isOpen} onClick={() => open(!isOpen)}>
            {isOpen ? 'Show fewer' : `and ${hidden} more`}
          </button>
        </li>
      )}
    </ul>
  );
}

interface TableProps {
  data: Overview;
  history: Sample[];
  chosen: string;
  pick: (name: string) => void;
  short: (name: string) => string;
}

function ServerTable({ data, history, chosen, pick, short }: TableProps) {
  const heads = ['Behind', 'Disk sync', 'Latency', 'Waiting', 'Connections', 'Requests/s', 'Up for'];
  const isAlone = data.servers.length === 1,
    shown = isAlone ? heads.slice(1) : heads;
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label="Servers">
      <table class="rows">
        <thead>
          <tr>
            <th scope="col">Server</th>
            <th scope="col">Role</th>
            {shown.map(name => (
              <th key={name} scope="col" class="num">
                {name}
              </th>
            ))}
            <th scope="col" class="room">
              Disk free
            </th>
          </tr>
        </thead>
        <tbody>
          {data.servers.map(server => (
            <tr key={server.name} onClick={() => pick(server.name)}>
              <td>
                <span class={`swatch ${server.name === chosen ? 'chosen' : ''}`} aria-hidden="true" />
                <button class="server" aria-pressed={server.name === chosen} title="Show this server in the charts">
                  {short(server.name)}
                </button>
              </td>
              <td class={server.role === 'silent' ? 'fault' : server.role === 'none' ? 'warn' : ''}>{ROLES[server.role]}</td>
              {server.role === 'silent' ? (
                <td class="second" colSpan={shown.length + 1}>
                  {server.why}
                </td>
              ) : (
                cells(server, data, history)
                  .slice(isAlone ? 1 : 0)
                  .map(([text, isBad], i) => (
                    <td key={i} class={isBad ? 'num warn' : 'num'}>
                      {text}
                    </td>
                  ))
              )}
              {server.role !== 'silent' && (
                <td class="room">{server.diskSizeBytes ? <Room free={server.diskFreeBytes ?? 0} total={server.diskSizeBytes} /> : '–'}</td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function cells(server: Server, data: Overview, history: Sample[]): [string, boolean?][] {
  const late = behind(server, undefined, 0, data.servers),
    now = lineOf(history.slice(-2), server.name, rate).at(-1)?.value;
  const tell = (value: number | null | undefined, words: (n: number) => string) => (value == null ? '–' : words(value));
  return [
    [server.role === 'leader' ? '–' : tell(late, count), (late ?? 0) >= FAR_BEHIND],
    [tell(server.syncMs, time), (server.syncMs ?? 0) > SLOW_SYNC],
    [tell(server.latencyMs, time)],
    [tell(server.outstanding, count)],
    [tell(server.connections, count)],
    [tell(now, few)],
    [tell(server.uptimeMs, time)],
  ];
}

function Figures({ data }: { data: Overview }) {
  const self = data.servers.find(server => server.self),
    sum = (of: (server: Server) => number | null) => data.servers.reduce((all, server) => all + (of(server) ?? 0), 0);
  if (!self) return null;
  const figures: [string, string | null][] = [
    ['Znodes', self.znodes === null ? null : short(self.znodes)],
    ['Their data', self.dataBytes === null ? null : size(self.dataBytes)],
    ['Sessions', self.sessions === null ? null : count(self.sessions)],
    ['Connections', count(sum(server => server.connections))],
    ['Watches', short(sum(server => server.watches))],
    ['Last transaction', self.zxid],
  ];
  return (
    <dl class="figures" aria-label={plural(data.servers.length, 'server')}>
      {figures.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value ?? '–'}</dd>
        </div>
      ))}
    </dl>
  );
}
