import { useState } from 'preact/hooks';
import type { Overview, Server } from '../answers';
import { Charts } from '../charts';
import { roleOf, merged } from '../ensemble';
import { useIsSeen } from '../firstSight';
import { behind, lineOf, rate, type Sample } from '../history';
import { RecentEvents } from '../events';
import { Figures, Room, ServerName, Trouble } from '../parts';
import { Quorum, Recovery } from '../quorum';
import type { Answer } from '../useAnswer';
import { clock, count, few, orDash, shortNames, size, time } from '../words';
import { WorkAttention } from '../work/attention';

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
  const chosen = names.includes(picked) ? picked : '';
  const leader = data.servers.find(server => server.role === 'leader');
  return (
    <div class="page">
      <div class="head">
        <div>
          <h1 elementtiming="overview">{isSilent ? `${short(data.self)} does not answer` : data.headline.text.replace(/\.$/, '')}</h1>
          {/* An old answer must not look as if all were well now. */}
          {isSilent ? (
            <p>
              At {clock(answer.at)} it reported: “{data.headline.text}” Other servers may still be serving. Try one of their consoles.
            </p>
          ) : (
            <p>
              {leader &&
                `${short(leader.name)} ${
                  leader.leadsForMs === null ? 'is the leader' : `has been the leader for ${time(leader.leadsForMs)}`
                }. `}
              This console runs on {short(data.self)}.
            </p>
          )}
        </div>
        {!isSilent && <Quorum data={data} short={short} />}
      </div>
      <Trouble answer={answer} what="the servers" />
      <Findings data={data} />
      {data.hasQuorum === false && <Recovery />}
      <ServerTable {...{ data, history, chosen, pick }} />
      {data.servers
        .filter(server => server.role !== 'silent' && server.why)
        .map(({ name, why }) => (
          <p key={name} class="second">
            The numbers of {short(name)} are not shown: {why.replace(/\.$/, '')}.
          </p>
        ))}
      {!isSilent && data.hasQuorum !== false && <WorkAttention />}
      <div class="past">
        {isSeen && <Charts history={history} names={names} chosen={chosen} marked={marked} />}
        {isSeen && <RecentEvents servers={data.servers} short={short} point={mark} />}
      </div>
      <OwnFigures data={data} />
    </div>
  );
}

function Findings({ data }: { data: Overview }) {
  const [isOpen, open] = useState(false),
    most = 3,
    findings = merged(data.findings),
    hidden = findings.length - most;
  if (!data.findings.length) return null;
  return (
    <ul class="findings" aria-label="What needs attention">
      {findings.slice(0, isOpen ? undefined : most).map(finding => (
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
}

function ServerTable({ data, history, chosen, pick }: TableProps) {
  const heads = ['Behind', 'Disk sync', 'Latency', 'Outstanding', 'Connections', 'Requests/s', 'Uptime'];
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
            <tr
              key={server.name}
              class={server.name === chosen ? 'chosen' : ''}
              onClick={() => pick(server.name === chosen ? '' : server.name)}
            >
              <td>
                <button class="server" aria-pressed={server.name === chosen} title="Show this server in the charts">
                  <ServerName name={server.name} servers={data.servers} />
                </button>
              </td>
              <td class={roleOf(server).weight}>{roleOf(server).text}</td>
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
  return [
    [server.role === 'leader' ? '–' : orDash(late, count), (late ?? 0) >= FAR_BEHIND],
    [orDash(server.syncMs, time), (server.syncMs ?? 0) > SLOW_SYNC],
    [orDash(server.latencyMs, time)],
    [orDash(server.outstanding, count)],
    [orDash(server.connections, count)],
    [orDash(now, few)],
    [orDash(server.uptimeMs, time)],
  ];
}

function OwnFigures({ data }: { data: Overview }) {
  const self = data.servers.find(server => server.self);
  if (!self) return null;
  return (
    <Figures
      label="Metrics of this server"
      of={[
        ['Data size', orDash(self.dataBytes, size)],
        ['Tree in memory', orDash(self.treeBytes, size)],
        ['Tree limit', orDash(self.treeLimitBytes, size)],
        ['Sessions', orDash(self.sessions, count)],
        ['Last transaction', self.zxid ?? '–'],
      ]}
    />
  );
}
