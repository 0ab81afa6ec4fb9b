import { useState } from 'preact/hooks';
import { ALL, digestOf } from '../acl';
import type { Acl, Made, Znode } from '../answers';
import type { Refusal } from '../api';
import { Ask } from '../dialog';
import { describeAcl, RIGHTS, whoOf } from '../meaning';
import { encodePath } from '../route';
import { change } from '../writing';

const SCHEMES: Record<string, string> = {
  digest: 'User and password (digest)',
  auth: 'My identity (auth)',
  world: 'Anyone (world)',
  ip: 'IP address (ip)',
  sasl: 'SASL user (sasl)',
  x509: 'Certificate (x509)',
};

const NO_ENTRY = { scheme: 'digest', id: '', password: '' };

const needsId = (scheme: string) => scheme !== 'auth' && scheme !== 'world';

/** The entry of the fields, with a user's name in place of the digest. */
const entryOf = ({ scheme, id }: typeof NO_ENTRY): Acl => ({
  scheme,
  id: needsId(scheme) ? id.trim() : scheme === 'world' ? 'anyone' : '',
  permissions: 'r',
});

const has = (acl: Acl[], entry: Acl) => acl.some(({ scheme, id }) => scheme === entry.scheme && id === entry.id);

const including = (entries: Acl[], added: Acl) => (has(entries, added) ? entries : [...entries, added]);

/** A scheme without fields may have been selected by accident, so it is neither saved nor dropped without a word. */
function stateOf(typed: typeof NO_ENTRY, entries: Acl[]) {
  const entry = entryOf(typed);
  if (!needsId(entry.scheme)) return has(entries, entry) ? 'empty' : 'selected';
  const fields = entry.scheme === 'digest' ? [entry.id, typed.password] : [entry.id];
  if (!fields.some(Boolean)) return 'empty';
  return fields.every(Boolean) ? 'complete' : 'incomplete';
}

/** An ACL that is being edited, with the entry that is being typed. */
export function useAcl(first: Acl[]) {
  const [entries, set] = useState(first),
    [typed, type] = useState(NO_ENTRY),
    [refused, refuse] = useState<typeof NO_ENTRY | null>(null);
  const state = stateOf(typed, entries),
    entry = entryOf(typed);
  const fail = () => {
    refuse(typed);
    return null;
  };
  /** Adds the entry of the fields, and returns the whole ACL; null if the entry is incomplete. */
  const add = async () => {
    if (state === 'incomplete') return fail();
    const id = entry.scheme === 'digest' ? await digestOf(entry.id, typed.password) : entry.id,
      all = including(entries, { ...entry, id });
    set(all);
    type(NO_ENTRY);
    return all;
  };
  const fault =
    state === 'selected'
      ? `“${SCHEMES[typed.scheme]}” is selected, but not added. Press Add, or select another scheme.`
      : 'The new entry needs a name and a password. Type both, or clear both.';
  return {
    entries,
    set,
    typed,
    type,
    add,
    /** The ACL that would be saved now. */
    planned: state === 'complete' ? including(entries, entry) : entries,
    /** The same as `add`, but only for an entry that was typed. */
    complete: async () => (state === 'empty' ? entries : state === 'selected' ? fail() : add()),
    canAdd: state !== 'empty',
    fault: refused === typed && state !== 'empty' && fault,
    isReady: entries.length > 0 || state !== 'empty',
  };
}

type EditedAcl = ReturnType<typeof useAcl>;

/** Changes who may do what. */
export function AclEditor({ acl }: { acl: EditedAcl }) {
  const { entries, planned, set } = acl,
    pending = planned[entries.length];
  const turn = (entry: Acl, letter: string) => {
    const permissions = [...ALL].filter(one => entry.permissions.includes(one) !== (one === letter)).join('');
    set(entries.map(one => (one === entry ? { ...entry, permissions } : one)));
  };
  const users = planned.filter(entry => entry.scheme === 'digest').map(whoOf),
    twice = users.find((user, i) => users.indexOf(user) < i);
  const isOpen = planned.some(entry => entry.scheme === 'world' && entry.permissions.includes('r'));
  return (
    <div class="acl">
      {entries.map(entry => (
        <fieldset key={`${entry.scheme}:${entry.id}`}>
          <legend>
            <b>{whoOf(entry)}</b> may
          </legend>
          {Object.entries(RIGHTS).map(([letter, words]) => (
            <label key={letter}>
              <input type="checkbox" checked={entry.permissions.includes(letter)} onChange={() => turn(entry, letter)} /> {words}
            </label>
          ))}
          <button class="link" type="button" onClick={() => set(entries.filter(one => one !== entry))}>
            Remove
          </button>
        </fieldset>
      ))}
      <Add acl={acl} />
      {acl.fault && (
        <p class="warn" role="alert">
          {acl.fault}
        </p>
      )}
      {pending && <p class="second">{whoOf(pending)} will be added, and may only read. To choose other permissions, press Add.</p>}
      {twice && <p class="warn">{twice} has several passwords here, and each one works. Remove the entry of the old one.</p>}
      {isOpen && planned.length > 1 && <p class="warn">Anyone can still read this znode, without a password.</p>}
      {planned.length > 0 && !planned.some(entry => entry.permissions.includes('a')) && (
        <p class="warn">No entry has the admin permission, so only the superuser can change this ACL later.</p>
      )}
    </div>
  );
}

function Add({ acl: { typed, type, canAdd, add, complete } }: { acl: EditedAcl }) {
  const { scheme, id, password } = typed;
  // Enter must not send the dialog before the user has seen the entry and its permissions.
  const press = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    complete();
  };
  return (
    <div class="tools">
      <select aria-label="Scheme of the new entry" value={scheme} onChange={event => type({ ...typed, scheme: event.currentTarget.value })}>
        {Object.entries(SCHEMES).map(([value, words]) => (
          <option key={value} value={value}>
            {words}
          </option>
        ))}
      </select>
      {needsId(scheme) && (
        <input
          aria-label="Name"
          placeholder="Name"
          autocomplete="off"
          value={id}
          onInput={event => type({ ...typed, id: event.currentTarget.value })}
          onKeyDown={press}
        />
      )}
      {scheme === 'digest' && (
        <input
          type="password"
          aria-label="Password for the new entry"
          placeholder="Password"
          autocomplete="new-password"
          value={password}
          onInput={event => type({ ...typed, password: event.currentTarget.value })}
          onKeyDown={press}
        />
      )}
      <button class="button" type="button" disabled={!canAdd} onClick={add}>
        Add
      </button>
    </div>
  );
}

export function ChangeAcl({ znode, close, saved }: { znode: Znode; close: () => void; saved: (znode: Znode | Made) => void }) {
  const acl = useAcl(znode.acl),
    [read, setRead] = useState(znode);
  const submit = async () => {
    const body = { acl: await acl.complete(), version: read.aversion, czxid: read.czxid };
    if (!body.acl) return false;
    try {
      return await change<Znode | Made>('PUT', `acls${encodePath(znode.path)}`, body);
    } catch (refusal) {
      // The user sees the ACL of the other, and can send this one all the same.
      if ((refusal as Refusal).znode) setRead((refusal as Refusal).znode!);
      throw refusal;
    }
  };
  return (
    <Ask
      title={`ACL of ${znode.path}`}
      action={read === znode ? 'Change the ACL' : 'Overwrite the present ACL'}
      isReady={acl.isReady}
      submit={submit}
      done={saved}
      close={close}
    >
      <AclEditor acl={acl} />
      {read !== znode && <p class="second">The ACL is now: {describeAcl(read.acl)}.</p>}
    </Ask>
  );
}
