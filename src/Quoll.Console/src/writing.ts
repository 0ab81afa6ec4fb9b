import type { SignIn, Writing } from './answers';
import { useEffect, useState } from 'preact/hooks';
import { hasToken, onNewToken, Refusal, send, serverNow, setToken } from './api';
import { dropAllDrafts, hasChangedDraft } from './write/drafts';

// Who uses this page, and until when it may change things. Reading is the default; the switch is deliberate and ends by itself.

export interface User {
  name: string;
  /** The subject of the browser's certificate. Its permissions need no sign-in, and add to those of a password. */
  certificate: string | null;
  /** No ACL names this user, so the password may be wrong. */
  isKnown: boolean;
  /** The server's time until which this user may change things, or 0. */
  until: number;
  /** The server has ended the sign-in. */
  wasSignedOut: boolean;
  /** What waits until changes are on; the page asks for them as long as it is not null. */
  waiting: (() => void) | null;
}

const SIGNED_OUT = { name: '', isKnown: true, until: 0, wasSignedOut: false, waiting: null };
let user: User = { ...SIGNED_OUT, certificate: null },
  timer = 0;
const listeners = new Set<() => void>();

function set(change: Partial<User>) {
  user = { ...user, ...change };
  clearTimeout(timer);
  if (user.until) timer = window.setTimeout(() => set({ until: 0 }), user.until - serverNow());
  listeners.forEach(listener => listener());
}

onNewToken(() => {
  if (!hasToken() && user.name) set({ ...SIGNED_OUT, waiting: user.waiting, wasSignedOut: true });
});

export function useUser(): User {
  const [, draw] = useState(user);
  useEffect(() => {
    const listener = () => draw(user);
    listener();
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
    };
  }, []);
  return user;
}

export const setCertificate = (certificate: string | null) => set({ certificate });

/** Sends the password once. From then on a token stands for it. Without a name, the user is the owner of the browser's certificate. */
export async function signIn(name: string | null, password: string) {
  const answer = await send<SignIn>('POST', 'sign-in', { user: name, password });
  set({ name: answer.user, isKnown: answer.isKnown, until: 0, wasSignedOut: false });
  setToken(answer.token);
}

export function signOut() {
  if (hasChangedDraft() && !confirm('Sign out, and discard your unsaved edits?')) return;
  send('DELETE', 'sign-in').catch(() => {
    /* The server forgets the token by itself. */
  });
  // They may show closed data. After a sign-in that has only expired, they stay.
  dropAllDrafts();
  set(SIGNED_OUT);
  setToken('');
}

export async function startWriting() {
  const { until } = await send<Writing>('POST', 'writing', { on: true }),
    next = user.waiting;
  set({ until: until ?? 0, waiting: null });
  next?.();
}

export function stopWriting() {
  set({ until: 0 });
  send('POST', 'writing', { on: false }).catch(() => {
    /* It ends by itself. */
  });
}

/** Does it now if changes are on, or else as soon as the user has switched them on. */
export const whenWriting = (next: () => void = () => {}) => (user.until ? next() : set({ waiting: next }));

export const stayReading = () => set({ waiting: null });

export const closeNotice = () => set({ wasSignedOut: false });

/** Asks for the switch again if editing has ended while a dialog or the editor was open. */
export function needWriting() {
  if (user.until) return;
  whenWriting();
  throw new Refusal('writing-ended', 'Editing has ended. Enable editing again.');
}

/** Changes something. If changes have ended meanwhile, the page asks for the switch again, and what was typed stays. */
export async function change<T>(method: 'POST' | 'PUT' | 'DELETE', question: string, body?: object | string): Promise<T> {
  needWriting();
  try {
    return await send<T>(method, question, body);
  } catch (refusal) {
    if (refusal instanceof Refusal && ['writing-ended', 'signed-out'].includes(refusal.code)) set({ until: 0, waiting: () => {} });
    throw refusal;
  }
}
