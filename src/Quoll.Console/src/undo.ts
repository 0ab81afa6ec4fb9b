import type { Settings } from './answers';

/** Clients choose the names of znodes, so a name must not become a command in the operator's shell. */
const quoted = (word: string) => (/^[\w/.:-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

/** The command that restores a subtree to its state before the change with the zxid `since`. */
export function undoCommand({ dataDir, logDir, server }: Settings, path: string, since: string) {
  const logs = logDir.path === dataDir.path ? [] : ['--data-log', logDir.path],
    before = `0x${(BigInt(since) - 1n).toString(16)}`;
  return [
    'quoll',
    'restore',
    dataDir.path,
    ...logs,
    '--at',
    before,
    '--subtree',
    path,
    '--overwrite',
    '--server',
    server,
  ]
    .map(quoted)
    .join(' ');
}
