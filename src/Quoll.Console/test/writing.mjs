// The writing half of the sample ensemble: users ann and ops, whose password is "secret".
import { randomUUID } from 'node:crypto';
import { create, importLines, Refused, remove, setAcl, setData } from './znodes.mjs';

const KNOWN = ['ann', 'ops'],
  WRITING_MS = 15 * 60_000;

/** Remembers who has signed in. Tests end tokens and changes by its members. */
export const signIns = () => ({ isOff: false, tokens: new Map() });

export function userOf(request, { tokens }) {
  const token = /^token (.*)/.exec(request.headers.authorization ?? '')?.[1];
  if (!token) return null;
  if (!tokens.has(token)) throw new Refused(401, 'signed-out', 'Your sign-in has ended. Sign in again.');
  return tokens.get(token);
}

function signIn({ user, password }, { tokens }) {
  const token = randomUUID(),
    isKnown = user === null || (KNOWN.includes(user) && password === 'secret');
  user ??= 'CN=admin';
  tokens.set(token, { user, isKnown, until: 0 });
  return { token, user, isKnown };
}

function switchWriting({ on }, user, { isOff }) {
  if (isOff) throw new Refused(403, 'writing-off', 'This console is read-only here. The operator can allow them with admin.console=write.');
  if (!user) throw new Refused(401, 'signed-out', 'Sign in first.');
  if (!user.isKnown) throw new Refused(403, 'unknown-user', `No ACL names ${user.user}, so this user may change nothing.`);
  user.until = on ? Date.now() + WRITING_MS : 0;
  return { until: user.until || null };
}

/** Answers a request that changes something. */
export function write({ method, topic, path, query, body, user, mock }) {
  const object = () => JSON.parse(body || '{}');
  if (topic === 'sign-in') return method === 'POST' ? signIn(object(), mock.signIns) : {};
  if (topic === 'writing') return switchWriting(object(), user, mock.signIns);
  if (!user || user.until < Date.now()) throw new Refused(403, 'writing-ended', 'Editing has timed out. Enable editing again.');
  switch (`${method} ${topic}`) {
    case 'PUT znodes':
      return setData(path, object());
    case 'POST znodes':
      return create(path, object());
    case 'PUT acls':
      return setAcl(path, object());
    case 'DELETE znodes':
      return { deleted: remove(path, query.get('zxid')) };
    case 'POST import':
      return importLines(path, body, query.get('existing'));
    case 'DELETE sessions':
      mock.ended.add(path.slice(1));
      return {};
  }
  throw new Refused(404, 'no-topic', `There is no ${method} /api/v1/${topic}.`);
}
