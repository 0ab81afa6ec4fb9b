import { useState } from 'preact/hooks';
import type { Difference, ZnodeDifference } from './answers';
import { bytesOf } from './data';
import { linesOf } from './editing';
import { PathLink, Trouble } from './parts';
import { addressOf } from './route';
import { useAnswer } from './useAnswer';
import { clock, count, plural } from './words';
import { DifferenceView } from './write/difference';
import { RestoreByCommand, RestoreZnodes, type RestoreScope } from './write/restore';
import { whenWriting } from './writing';

/** How were the znodes below a path before a change, and how are they now? */
export function ThenAndNow({ below, since, isReadOnly }: { below: string; since: string; isReadOnly: boolean }) {
  const answer = useAnswer<Difference>(`difference?below=${encodeURIComponent(below)}&since=${encodeURIComponent(since)}`),
    { data } = answer,
    [scope, ask] = useState<RestoreScope | null>(null);
  const Restore = isReadOnly ? RestoreByCommand : RestoreZnodes,
    restore = (what: RestoreScope) => (isReadOnly ? ask(what) : whenWriting(() => ask(what)));
  return (
    <aside class="comparison" aria-label="Difference">
      <div class="head">
        <div>
          <h2>
            {below || '/'}, from {data ? clock(data.from) : 'then'} to {data ? clock(answer.at) : 'now'}
          </h2>
          {data && (
            <p>
              {data.total ? `Changes to ${plural(data.total, 'znode')}.` : data.withheld ? '' : 'Nothing is different.'}
              {data.withheld > 0 && ` Not shown: ${plural(data.withheld, 'znode')} that you may not list.`}
              {data.total > data.znodes.length && ` These are the ${count(data.znodes.length)} that changed last.`}
            </p>
          )}
        </div>
        <a class="link" href={addressOf('changes', below)}>
          Close
        </a>
      </div>
      <Trouble answer={answer} what="the earlier state" />
      {data && data.total > 0 && (
        <div class="tools">
          <button class="button" onClick={() => restore({ path: below || '/', alone: false })}>
            Restore all…
          </button>
        </div>
      )}
      {data && scope && <Restore scope={scope} since={since} seen={data} close={() => ask(null)} restored={() => answer.again()} />}
      {data?.znodes.map(znode => (
        <section key={znode.path} class="viewer">
          <header>
            <span class="cut">
              <PathLink path={znode.path} />
            </span>
            <span class="third">{znode.kind}</span>
            {znode.kind !== 'created' && (
              <button class="link" onClick={() => restore({ path: znode.path, alone: true })}>
                Restore…
              </button>
            )}
          </header>
          <Data of={znode} />
        </section>
      ))}
    </aside>
  );
}

function Data({ of: { kind, before, after, hidden } }: { of: ZnodeDifference }) {
  if (hidden) return <p class="second">Its data is not shown. {hidden}</p>;
  if ((before ?? '') === (after ?? '')) return <p class="second">{kind === 'changed' ? 'Its data is unchanged.' : 'No data.'}</p>;
  const lines = (data: string | null) => (data ? linesOf(bytesOf(data)) : []);
  return <DifferenceView before={lines(before)} after={lines(after)} />;
}
