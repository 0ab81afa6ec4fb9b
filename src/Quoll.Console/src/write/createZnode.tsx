import { useState } from 'preact/hooks';
import { inherit, isOpen } from '../acl';
import type { Acl, Made, Znode } from '../answers';
import { ask, Refusal } from '../api';
import { Ask } from '../dialog';
import { toBase64 } from '../editing';
import { describeAcl } from '../meaning';
import { below, encodePath } from '../route';
import { change, needWriting, useUser } from '../writing';
import { AclEditor, useAcl } from './aclEditor';

const KINDS: [string, { kind: string; sequential: boolean }][] = [
  ['Persistent: stays until it is deleted', { kind: 'persistent', sequential: false }],
  ['Sequential: persistent, with a number appended', { kind: 'persistent', sequential: true }],
  ['Container: deleted when its last child is deleted', { kind: 'container', sequential: false }],
];

export function CreateZnode({ parent, close, created }: { parent: Znode; close: () => void; created: (znode: Znode | Made) => void }) {
  const { name: user } = useUser(),
    [seen, see] = useState(parent),
    [inherited, setInherited] = useState(() => inherit(parent.childAcl, user));
  const [name, type] = useState(''),
    [data, setData] = useState(''),
    [kind, choose] = useState(0),
    acl = useAcl(inherited.acl),
    [wasOpened, open] = useState(false),
    showsEditor = wasOpened || !inherited.acl.length || inherited.lost.length > 0;
  // The root passes on only some of its entries, and an open parent none.
  const isCopied = parent.path !== '/' && !isOpen(acl.entries);
  // A parent that was closed while the dialog was open must not get an open child unseen.
  const checkParent = async (entries: Acl[]) => {
    needWriting();
    const now = await ask<Znode>(`znodes${encodePath(parent.path)}`);
    if (now.aversion === seen.aversion && now.czxid === seen.czxid) return;
    see(now);
    if (entries === inherited.acl) {
      const next = inherit(now.childAcl, user);
      setInherited(next);
      acl.set(next.acl);
    }
    const text = `The ACL of ${parent.path} has changed to: ${describeAcl(now.acl)}.`;
    throw new Refusal('changed', `${text} Nothing was created. Check the new znode’s ACL, and try again.`);
  };
  const submit = async () => {
    const entries = await acl.complete();
    if (!entries) return false;
    await checkParent(entries);
    const made = await change<Znode | Made>('POST', `znodes${encodePath(below(parent.path, name))}`, {
      data: toBase64(new TextEncoder().encode(data)),
      ...KINDS[kind]![1],
      acl: showsEditor ? entries : undefined,
    });
    if (isOpen(entries) && 'acl' in made && !isOpen(made.acl))
      throw new Refusal('changed', `${made.path} was created, but with a closed ACL: the setting inheritAcls replaces an open one.`);
    return made;
  };
  return (
    <Ask
      title={`New znode below ${parent.path}`}
      action="Create"
      isReady={name !== '' && acl.isReady}
      submit={submit}
      done={created}
      close={close}
    >
      <label class="field">
        Name
        <input
          autofocus
          required
          autocomplete="off"
          spellcheck={false}
          pattern="[^\/]+"
          title="A name without /"
          value={name}
          onInput={event => type(event.currentTarget.value)}
        />
      </label>
      <label class="field">
        Data
        <textarea rows={5} spellcheck={false} value={data} onInput={event => setData(event.currentTarget.value)} />
      </label>
      <fieldset>
        <legend>Kind</legend>
        {KINDS.map(([words], i) => (
          <label key={words}>
            <input type="radio" name="kind" checked={i === kind} onChange={() => choose(i)} /> {words}
          </label>
        ))}
      </fieldset>
      {showsEditor ? (
        <AclEditor acl={acl} />
      ) : (
        <p class="second">
          {isCopied ? `The ACL is copied from ${parent.path}` : 'Its ACL'}: {describeAcl(acl.entries)}.{' '}
          <button class="link" type="button" onClick={() => open(true)}>
            Change
          </button>
        </p>
      )}
      {inherited.lost.length > 0 && (
        <p class="warn">
          The permissions for {inherited.lost.join(', ')} were not copied from {parent.path}, because you cannot read password digests. To
          give a user access, add that user’s name and password to the new znode’s ACL.
        </p>
      )}
    </Ask>
  );
}
