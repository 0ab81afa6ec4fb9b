import type { Acl } from './answers';
import { toBase64 } from './editing';

// What an ACL needs before it is sent.

export const ALL = 'cdrwa';

/** The server hides digests from users who may not change the ACL: such an entry names nobody. */
const isHidden = ({ scheme, id }: Acl) => scheme === 'digest' && id.endsWith(':x');

const isForAnybody = ({ scheme, id }: Acl) => scheme === 'world' || (scheme === 'ip' && id.endsWith('/0'));

/** Anybody may change something. */
export const isOpen = (acl: Acl[]) => !acl.length || acl.some(entry => isForAnybody(entry) && /[cdwa]/.test(entry.permissions));

/**
 * The entries that a parent passes on, for the editor. Users whose digest is hidden are lost; this one is not, because the server knows who creates the
 * znode. If others are lost, the creator may do everything, or nobody could mend the ACL.
 */
export function inherit(acl: Acl[], user: string): { acl: Acl[]; lost: string[] } {
  const isMine = (entry: Acl) => isHidden(entry) && entry.id === `${user}:x`;
  const lost = acl.filter(entry => isHidden(entry) && !isMine(entry)).map(entry => entry.id.slice(0, -2)),
    others = acl.filter(entry => !isHidden(entry)),
    permissions = lost.length ? ALL : acl.find(isMine)?.permissions;
  return { acl: permissions ? [{ scheme: 'auth', id: '', permissions }, ...others] : others, lost };
}

/** The id that ZooKeeper keeps of a user and a password. The password itself is sent to nobody. */
export async function digestOf(user: string, password: string) {
  const hash = await crypto.subtle.digest('SHA-1', new TextEncoder().encode(`${user}:${password}`));
  return `${user}:${toBase64(new Uint8Array(hash))}`;
}
