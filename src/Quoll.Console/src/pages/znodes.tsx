import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Recipes, Made, Work, Znode } from '../answers';
import { ask, serverNow } from '../api';
import { bytesOf, textOf } from '../data';
import { DataViewer } from '../dataViewer';
import { useKey } from '../keys';
import { meaningOf, rightsOf, whoOf } from '../meaning';
import { Crumbs, Facts, Trouble } from '../parts';
import { verdictOf } from '../recipes';
import { addressOf, encodePath, parentOf } from '../route';
import { Tree } from '../treeView';
import { useAnswer } from '../useAnswer';
import { useChanges } from '../useChanges';
import { clock, count, host, time } from '../words';
import { titleOf } from '../work';
import { ChangeAcl } from '../write/aclEditor';
import { CreateZnode } from '../write/createZnode';
import { DeleteZnode } from '../write/deleteZnode';
import { begin, draftOf } from '../write/drafts';
import { Editor } from '../write/editor';
import { ExportButton, ImportZnodes } from '../write/files';
import { useUser, whenWriting } from '../writing';

/** The API calls a signed path a container, too. */
const describeContainer = ({ version, czxid, mzxid }: Znode) =>
  version === 3 && czxid === mzxid
    ? 'path of a lock or election (deleted after its last use, unless its data or ACL is set)'
    : 'container (deleted when its last child is deleted)';

/** What is in there, whose is it, who may change it? */
export function ZnodesPage({ path, search }: { path: string; search: (text: string) => void }) {
  const [renewed, renew] = useState(0);
  return (
    <div class={`znodes ${path ? 'looking' : ''}`}>
      <section class="treeside" aria-label="Tree">
        <header>
          <h1>Znodes</h1>
        </header>
        <Tree path={path} renewed={renewed} />
        <footer>
          <span>
            <span class="ring" aria-hidden="true" /> ephemeral
          </span>
          <span>Arrows move, Enter opens</span>
        </footer>
      </section>
      <Detail key={path || '/'} path={path || '/'} search={search} renew={() => renew(n => n + 1)} />
    </div>
  );
}

function Detail({ path, search, renew }: { path: string; search: (text: string) => void; renew: () => void }) {
  const [isWhole, whole] = useState(false),
    answer = useAnswer<Znode>(`znodes${encodePath(path)}${isWhole ? '?data=all' : ''}`),
    { data: znode, error } = answer;
  const { until } = useUser(),
    // A dialog keeps the znode that its user has seen, and stays while the page reads it again after a sign-in.
    [asked, setAsked] = useState<{ what: 'create' | 'import' | 'delete' | 'acl'; znode: Znode } | null>(null),
    editButton = useRef<HTMLButtonElement>(null),
    wasEditing = useRef(false),
    [hasBegun, setBegun] = useState(false);
  const isEditing = draftOf(path) !== undefined;
  const askFor = (what: NonNullable<typeof asked>['what']) => setAsked({ what, znode: znode! }),
    close = () => setAsked(null);
  useEffect(() => {
    if (wasEditing.current && !isEditing) editButton.current?.focus();
    wasEditing.current = isEditing;
  }, [isEditing]);
  // A change must be checked against the version that its user has seen.
  useChanges(isEditing || asked ? null : path, () => {
    answer.refresh();
    renew();
  });
  const edit = () =>
    whenWriting(async () => {
      const isCut = znode!.data === null && znode!.length > 0,
        all = isCut ? await ask<Znode>(`znodes${encodePath(path)}?data=all`).catch(() => null) : znode;
      // If it cannot be read any more, the page tells why when it asks again.
      if (!all) return answer.again();
      begin(all);
      setBegun(true);
    });
  useKey('e', znode && !isEditing ? edit : null);
  const go = (to: string) => {
    renew();
    location.hash = addressOf('znodes', to);
  };
  const show = (known?: Znode | Made) => {
    setBegun(false);
    answer.again(known && 'hidden' in known ? undefined : known);
  };
  const text = useMemo(() => (znode?.data ? textOf(bytesOf(znode.data)) : null), [znode?.data]),
    meaning = meaningOf(path, text);
  return (
    <section class="detail" aria-label={path}>
      <div class="head">
        <div>
          <a class="back link" href={addressOf('znodes')}>
            ‹ Znodes
          </a>
          <Crumbs page="znodes" path={path} />
        </div>
        {znode && (
          <div class="tools">
            <button
              class="button"
              onClick={() => {
                answer.again();
                renew();
              }}
            >
              Refresh
            </button>
            <ExportButton path={path} />
            {!isEditing && (
              <button class="button" title="Shortcut: e" ref={editButton} onClick={edit}>
                Edit…
              </button>
            )}
            {until > 0 && (
              <>
                <button class="button" onClick={() => askFor('create')}>
                  New child…
                </button>
                <button class="button" onClick={() => askFor('import')}>
                  Import…
                </button>
                {!/^\/$|^\/zookeeper(\/|$)/.test(path) && (
                  <button class="button" onClick={() => askFor('delete')}>
                    Delete…
                  </button>
                )}
              </>
            )}
          </div>
        )}
      </div>
      <Trouble answer={answer} what={path} />
      {error?.code === 'no-node' && (
        <p>
          <a class="link" href={addressOf('changes', path)}>
            See who deleted it, or undo the delete
          </a>
        </p>
      )}
      {!znode && isEditing && <Editor path={path} isNew={false} close={show} saved={show} />}
      {znode && (
        <>
          {meaning && (
            <p class="reads">
              {meaning.what}
              {meaning.more && <small>{meaning.more}</small>}
            </p>
          )}
          <RecipeHere path={path} />
          {znode.children > 0 && <WorkHere path={path} />}
          <div class="both">
            <div class="stack">
              {isEditing ? (
                <Editor path={path} isNew={hasBegun} close={show} saved={show} />
              ) : (
                <DataViewer znode={znode} readAll={() => whole(true)} />
              )}
              {znode.children > 200 && (
                <p class="second">
                  {count(znode.children)} children.{' '}
                  <button class="link" onClick={() => search(`${path === '/' ? '' : path}/`)}>
                    Type the beginning of a name
                  </button>{' '}
                  to find one.
                </p>
              )}
              <p>
                <a class="link" href={addressOf('changes', path)}>
                  See or undo recent changes
                </a>
              </p>
            </div>
            <About znode={znode} changeAcl={until > 0 ? () => askFor('acl') : null} />
          </div>
        </>
      )}
      {asked?.what === 'create' && <CreateZnode parent={asked.znode} close={close} created={made => go(made.path)} />}
      {asked?.what === 'import' && <ImportZnodes path={path} close={close} imported={go} />}
      {asked?.what === 'delete' && <DeleteZnode znode={asked.znode} close={close} deleted={() => go(parentOf(path))} />}
      {asked?.what === 'acl' && <ChangeAcl znode={asked.znode} close={close} saved={show} />}
    </section>
  );
}

/** A lock's znode says who holds it. */
function RecipeHere({ path }: { path: string }) {
  const recipe = useAnswer<Recipes>('recipes').data?.recipes.find(one => one.path === path);
  if (!recipe) return null;
  return (
    <p class="reads">
      {verdictOf(recipe, serverNow()).title}
      <small>
        Recipe: {recipe.kind}.{' '}
        <a class="link" href={addressOf('recipes', path)}>
          See the clients that use it
        </a>
      </small>
    </p>
  );
}

function WorkHere({ path }: { path: string }) {
  const work = useAnswer<Work>(`work${encodePath(path)}`).data;
  if (!work) return null;
  return (
    <p class="reads">
      {titleOf(work)}
      <small>
        <a class="link" href={addressOf('recipes', path)}>
          See its status
        </a>
      </small>
    </p>
  );
}

function About({ znode, changeAcl }: { znode: Znode; changeAcl: (() => void) | null }) {
  const now = serverNow(),
    { owner } = znode;
  return (
    <div class="stack">
      {owner && (
        <section>
          <h2>Owner</h2>
          <p class="second">
            {owner.client ? 'The session of' : 'Session'}{' '}
            <a class="link" href={addressOf('sessions', `/${owner.session}`)}>
              {owner.client ? host(owner.client) : owner.session}
            </a>
            {!owner.client && ', which is not connected to this server'}. The znode is deleted when the session ends.
          </p>
        </section>
      )}
      <Facts
        of={[
          ['Changed', znode.mtime ? <span title={clock(znode.mtime)}>{time(now - znode.mtime)} ago</span> : 'never'],
          ['Created', znode.ctime ? <span title={clock(znode.ctime)}>{time(now - znode.ctime)} ago</span> : 'by the server'],
          ['Version', count(znode.version)],
          ['Children', znode.children > 0 && count(znode.children)],
          [
            'Subtree',
            znode.children > 0 && (
              <a class="link" href={addressOf('memory', znode.path)}>
                Show its size
              </a>
            ),
          ],
          [
            'Kind',
            znode.kind === 'container'
              ? describeContainer(znode)
              : znode.kind === 'ttl' && `TTL (deleted if childless and not modified for ${time(znode.ttlMs ?? 0)})`,
          ],
        ]}
      />
      <section>
        <h2>Permissions (ACL)</h2>
        {znode.acl.map(entry => (
          <p key={`${entry.scheme}:${entry.id}`} class="second">
            <b>{whoOf(entry)}</b> may {rightsOf(entry.permissions)}
          </p>
        ))}
        {changeAcl && (
          <button class="link" onClick={changeAcl}>
            Change the ACL…
          </button>
        )}
      </section>
      <details>
        <summary>Stat as zkCli shows it</summary>
        <pre tabIndex={0}>{statOf(znode)}</pre>
      </details>
    </div>
  );
}

const statOf = (znode: Znode) =>
  [
    `cZxid = ${znode.czxid}`,
    `ctime = ${clock(znode.ctime)}`,
    `mZxid = ${znode.mzxid}`,
    `mtime = ${clock(znode.mtime)}`,
    `pZxid = ${znode.pzxid}`,
    `cversion = ${znode.cversion}`,
    `dataVersion = ${znode.version}`,
    `aclVersion = ${znode.aversion}`,
    `ephemeralOwner = ${znode.owner?.session ?? '0x0'}`,
    `dataLength = ${znode.length}`,
    `numChildren = ${znode.children}`,
  ].join('\n');
