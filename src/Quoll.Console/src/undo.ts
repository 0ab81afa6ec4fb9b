import type { Change, Settings } from './answers';
import { parentOf } from './route';

/**
 * Clients choose the names of znodes, so a name must not become a command in the operator's shell. Backslashes stand
 * outside the quotes, because fish reads them as escapes even inside.
 */
export const quoted = (word: string) => (/^[\w/.:-]+$/.test(word) ? word : `'${word.replace(/['\\]/g, "'\\$&'")}'`);

function commandOf({ dataDir, logDir, server }: Settings, before: string[], after: string[] = []) {
  const logs = logDir.path === dataDir.path ? [] : ['--data-log', logDir.path];
  return ['quoll', ...before, dataDir.path, ...logs, ...after, '--server', server].map(quoted).join(' ');
}

/** The command that restores a subtree to its state before the change with the zxid `since`. */
export function undoCommand(settings: Settings, path: string, since: string) {
  const before = `0x${(BigInt(since) - 1n).toString(16)}`;
  return commandOf(settings, ['restore'], ['--at', before, '--subtree', path, '--overwrite']);
}

export const undeleteCommand = (settings: Settings, path: string) => commandOf(settings, ['undelete', path, '--data']);

export const TLS_HINT = 'With TLS, --server must name the host in the server’s certificate.';

export const LOGIN_HINT =
  'If the server requires TLS or a login, add --client-configuration or --auth for a user who may write there. ' +
  TLS_HINT;

/** The server itself deletes empty containers and expired TTL znodes. */
export const isByServer = (change: Change) => change.session === '0x0';

/** The listed deletes of one subtree. Its root is deleted last. */
export interface Deletion {
  path: string;
  first: Change;
  last: Change;
}

/** As in the server's LastDelete. */
const MAX_PAUSE = 10_000;

/**
 * Maps each delete by a client to its deletion. The changes are ordered newest first. This only decides which row gets
 * the button: the server finds the start of the deletion itself, even if it is not in the list.
 */
export function deletionsOf(changes: Change[]): Map<Change, Deletion> {
  const found = new Map<Change, Deletion>(),
    open = new Map<string, Deletion>();
  for (const change of changes) {
    const { path, session, at, kind } = change;
    if (!path || isByServer(change)) continue;
    let deletion: Deletion | undefined;
    for (let above = path; above !== '/'; above = parentOf(above)) {
      const later = open.get(session + above);
      if (!later) continue;
      if (kind === 'delete' && above !== path && later.first.at - at <= MAX_PAUSE) deletion = later;
      else open.delete(session + above);
    }
    if (kind !== 'delete' || (!deletion && change.ephemeral)) continue;
    deletion ??= { path, first: change, last: change };
    deletion.first = change;
    open.set(session + deletion.path, deletion);
    found.set(change, deletion);
  }
  return found;
}
