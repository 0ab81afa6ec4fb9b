import type { Overview, Server } from './answers';

/** The voters, and how many of them a quorum needs. */
export function Quorum({ data, short }: { data: Overview; short: (name: string) => string }) {
  if (!data.votes) return null;
  const { needed, voters: ids } = data.votes,
    voters = data.servers.filter(server => ids.includes(server.id!)),
    up = voters.filter(server => server.role !== 'silent').length,
    unknown = voters.filter(server => server.role === 'silent' && !server.isAsked).length;
  const words = `${up} of ${ids.length} voters up${unknown ? `, ${unknown} unknown` : ''}; a quorum needs ${needed}`;
  const styleOf = ({ role, name }: Server) => {
    if (role === 'silent') return 'gone';
    return role === 'none' || data.findings.some(finding => finding.server === name) ? 'warn' : '';
  };
  return (
    <div class="quorum">
      <div class="votes" aria-hidden="true">
        {voters.map(server => (
          <span key={server.name} class={`cut-start ${styleOf(server)}`}>
            {short(server.name)}
          </span>
        ))}
      </div>
      <div class="need">{words}</div>
    </div>
  );
}

/** The steps are on the page, because the console links to no other host. */
export const Recovery = () => (
  <section class="note" aria-label="Recovery">
    <h2>Recover the quorum</h2>
    <p>
      Start the missing servers with their existing data, so that no acknowledged write is lost. If they are running,
      run <code>quoll doctor</code> on their machines.
    </p>
    <p>
      If they are lost for good, follow “Recover from a lost quorum” in <code>docs/operate/recovery.md</code>. The
      Debian package installs that manual in <code>/usr/share/doc/quoll</code>.
    </p>
  </section>
);
