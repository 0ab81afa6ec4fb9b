import type { Settings } from './answers';

// Which settings differ between the servers, and what that does.

const EFFECTS: Record<string, string> = {
  tickTime: 'Timeouts are measured in ticks, so the servers disagree about when one has expired.',
  initLimit: 'The time that a server may take to join depends on which server is the leader.',
  syncLimit: 'The time until a silent server is dropped depends on which server is the leader.',
  leaderTimeout: 'The servers give up on a silent leader at different times.',
  minSessionTimeout: 'A client gets a different session timeout from each server.',
  maxSessionTimeout: 'A client gets a different session timeout from each server.',
  maxClientCnxns: 'One server refuses connections that another accepts.',
  'jute.maxbuffer': 'A server with the lower limit may be unable to read large transactions from the others.',
  treeSizeLimitInKb: 'The size at which writes are refused depends on which server is the leader.',
  forceSync: 'A server with forceSync=no acknowledges writes that a power failure can lose.',
  skipACL: 'A server that skips ACL checks lets every client read everything.',
  extendedTypesEnabled: 'TTL znodes work only if the current leader has this enabled.',
  reconfigEnabled: 'reconfig works only if the current leader has this enabled.',
};

export interface Row {
  key: string;
  /** One for each server; null where the key is not set. */
  values: (string | null)[];
  isDefault: boolean;
  differs: boolean;
  effect?: string;
}

export function settingsOf(servers: Settings[]): Row[] {
  const lists = servers.map(({ settings, members }) => [
    ...settings,
    ...members
      .filter(Boolean)
      .map(line => ({ key: line.split('=')[0]!, value: line.slice(line.indexOf('=') + 1), isDefault: false, mayDiffer: false })),
  ]);
  return [...new Set(lists.flat().map(({ key }) => key))].map(key => {
    const found = lists.map(list => list.find(setting => setting.key === key)),
      values = found.map(setting => setting?.value ?? null),
      differs = !found.some(setting => setting?.mayDiffer) && new Set(values.map(value => value?.toLowerCase())).size > 1;
    return { key, values, differs, isDefault: found.every(setting => setting?.isDefault), effect: differs ? EFFECTS[key] : undefined };
  });
}

/** True if the values are not all equal, and this one is not that of more than half of the servers. */
export const isOdd = <T>(value: T, all: T[]) => 2 * all.filter(other => other === value).length <= all.length;
