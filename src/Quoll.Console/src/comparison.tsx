import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Difference, ZnodeDifference } from './answers';
import { bytesOf } from './data';
import { linesOf } from './editing';
import { useKey } from './keys';
import { PathLink, Trouble } from './parts';
import { changesOf, parentOf } from './route';
import type { Answer } from './useAnswer';
import { clock, count, plural } from './words';
import { DifferenceView } from './write/difference';
import { RestoreByCommand, RestoreZnodes, type RestoreScope } from './write/restore';
import { whenWriting } from './writing';

interface Props {
  below: string;
  since: string;
  only?: string;
  answer: Answer<Difference>;
  isReadOnly: boolean;
  renew: () => void;
  /** Set if the change is part of a deletion of this subtree, which may have begun before the change. */
  undelete?: () => void;
}

/** How were the znodes below a path before a change, and how are they now? */
export function ThenAndNow({ below, since, only, answer, isReadOnly, renew, undelete }: Props) {
  const { data } = answer,
    // The dialog keeps what its user has seen, and stays while the page reads it again.
    [asked, ask] = useState<{ scope: RestoreScope; since: string; seen: Difference } | null>(null),
    panel = useRef<HTMLElement>(null),
    list = changesOf(below, { only });
  useLayoutEffect(() => panel.current!.focus(), []);
  useKey('Escape', () => {
    document.querySelector<HTMLElement>('.changes .chosen :is(.compare, .undo)')?.focus();
    location.hash = list;
  });
  const Restore = isReadOnly ? RestoreByCommand : RestoreZnodes;
  const restore = (scope: RestoreScope) => {
    const open = () => ask({ scope, since, seen: data! });
    return isReadOnly ? open() : whenWriting(open);
  };
  const isDeleted = data?.znodes.some(znode => znode.path === below && znode.kind === 'deleted'),
    undo = isDeleted ? undelete : undefined,
    total = data ? data.total - data.znodes.filter(isAsBefore).length : 0,
    canRestore = data && data.total > data.znodes.filter(znode => znode.ephemeral).length;
  return (
    <aside class="comparison" aria-label="Difference" tabIndex={-1} ref={panel}>
      <div class="head">
        <div>
          <h2>
            {below || '/'}, from {data ? clock(data.from) : 'then'} to {data ? clock(answer.at) : 'now'}
          </h2>
          {data && (
            <p>
              {total
                ? `Changes to ${plural(total, 'znode')}.`
                : data.withheld
                  ? ''
                  : 'There are no differences in data or ACLs.'}
              {data.withheld > 0 && ` Not shown: ${plural(data.withheld, 'znode')} that you are not allowed to list.`}
              {data.total > data.znodes.length && ` Showing the ${count(data.znodes.length)} most recent.`}
            </p>
          )}
        </div>
        <a class="link" href={list} title="Shortcut: Esc">
          Close
        </a>
      </div>
      <Trouble answer={answer} what="the comparison" />
      <div class="tools">
        {canRestore && (
          <button class="button" onClick={undo ?? (() => restore({ path: below || '/', alone: false }))}>
            {undo ? 'Undo delete…' : `Restore ${below ? 'this subtree' : 'the whole tree'}…`}
          </button>
        )}
        {below && (
          <a class="link" href={changesOf(parentOf(below), { since, only })}>
            Compare the parent’s subtree
          </a>
        )}
      </div>
      {asked && <Restore {...asked} close={() => ask(null)} renew={renew} />}
      {data?.znodes.map(znode => (
        <section key={znode.path} class="viewer">
          <header>
            <span class="cut">
              {znode.kind === 'deleted' ? (
                <code class="cut-start" title={znode.path}>
                  {znode.path}
                </code>
              ) : (
                <PathLink path={znode.path} />
              )}
            </span>
            <span class="third">
              {znode.ephemeral && 'ephemeral, '}
              {isAsBefore(znode) ? 'same data and ACL' : znode.kind}
            </span>
            {znode.kind !== 'created' && !znode.ephemeral && !undo && (
              <button class="link" onClick={() => restore({ path: znode.path, alone: true })}>
                Restore…
              </button>
            )}
          </header>
          <Data of={znode} />
          {znode.aclBefore && <Acls before={znode.aclBefore} after={znode.aclAfter!} />}
        </section>
      ))}
    </aside>
  );
}

/** The znode was changed, and changed back. A restore may still have to raise its sequence counter. */
const isAsBefore = ({ kind, before, after, hidden, aclBefore }: ZnodeDifference) =>
  kind === 'changed' && !hidden && !aclBefore && (before ?? '') === (after ?? '');

// The subject of a certificate has commas, too.
const entriesOf = (acl: string) => acl.split(/,(?=\w+:)/).map(entry => `ACL ${entry}`);

const Acls = ({ before, after }: { before: string; after: string }) =>
  before === after ? (
    <p class="second">A password in its ACL has changed.</p>
  ) : (
    <DifferenceView before={entriesOf(before)} after={entriesOf(after)} />
  );

function Data({ of: { kind, before, after, hidden } }: { of: ZnodeDifference }) {
  if (hidden) return <p class="second">Its data is not shown. Reason: {hidden}</p>;
  if ((before ?? '') === (after ?? ''))
    return <p class="second">{kind === 'changed' ? 'Its data is unchanged.' : 'Its data is empty.'}</p>;
  const lines = (data: string | null) => (data ? linesOf(bytesOf(data)) : []);
  return <DifferenceView before={lines(before)} after={lines(after)} />;
}
