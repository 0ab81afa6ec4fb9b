import type { Znode } from '../answers';
import { textOf } from '../data';
import { dataOf, toEdit } from '../editing';

/** What a user types, until it is saved or given up: also while other znodes are looked at. */
export interface Draft {
  /** The version that was read, on which the draft is based. */
  read: Znode;
  /** Its text, or null if it can only be replaced from a file. */
  before: string | null;
  text: string;
  file: Uint8Array | null;
  step: 'write' | 'review' | 'conflict';
  /** What somebody else has saved meanwhile. */
  theirs: Znode | null;
  /** The data, in base64, of the saves that were sent, and may have arrived. */
  unconfirmed: string[];
}

const drafts = new Map<string, Draft>();

/** The text of a version as it is edited, or null if a text field cannot hold it. */
export function textOfVersion(znode: Znode) {
  const text = textOf(dataOf(znode));
  return text === null ? null : toEdit(text);
}

export function begin(read: Znode) {
  const before = textOfVersion(read);
  const text = before ?? '';
  drafts.set(read.path, { read, before, text, file: null, step: 'write', theirs: null, unconfirmed: [] });
}
export const draftOf = (path: string) => drafts.get(path);
/** An answer that arrives after a sign-out must not bring its draft back. */
export const keepDraft = (draft: Draft) => drafts.has(draft.read.path) && drafts.set(draft.read.path, draft);
export const dropDraft = (path: string) => drafts.delete(path);
export const dropAllDrafts = () => drafts.clear();

export const isChanged = ({ file, text, before }: Draft) => file !== null || text !== (before ?? '');

export const hasChangedDraft = () => [...drafts.values()].some(isChanged);

// The browser asks before it closes a page on which something was typed.
addEventListener('beforeunload', event => {
  if (hasChangedDraft()) event.preventDefault();
});
