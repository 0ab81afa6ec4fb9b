// The answers of /api/v1, as docs/api.md describes them.

export type Weight = 'ok' | 'warn' | 'fault';
export type Role = 'leader' | 'follower' | 'observer' | 'standalone' | 'none' | 'silent';

export interface Server {
  name: string;
  id: number | null;
  self: boolean;
  role: Role;
  why: string;
  version: string | null;
  zxid: string | null;
  connections: number | null;
  outstanding: number | null;
  received: number | null;
  latencyMs: number | null;
  syncMs: number | null;
  uptimeMs: number | null;
  znodes: number | null;
  dataBytes: number | null;
  watches: number | null;
  sessions: number | null;
  diskFreeBytes: number | null;
  diskSizeBytes: number | null;
  leadsForMs: number | null;
}
export interface Finding {
  weight: Weight;
  server: string;
  text: string;
  advice: string;
}
export interface Overview {
  at: number;
  self: string;
  headline: { weight: Weight; text: string };
  findings: Finding[];
  servers: Server[];
  votes: { voters: number[]; needed: number } | null;
}
export interface Events {
  events: { at: number; weight: Weight; text: string; count: number; server: string }[];
}
export interface UnaskedServer {
  server: string;
  console: string | null;
  why: string;
}

export type Kind = 'persistent' | 'ephemeral' | 'container' | 'ttl';
export interface Acl {
  scheme: string;
  id: string;
  permissions: string;
}
export interface Znode {
  path: string;
  data: string | null;
  length: number;
  version: number;
  cversion: number;
  aversion: number;
  czxid: string;
  mzxid: string;
  pzxid: string;
  ctime: number;
  mtime: number;
  children: number;
  kind: Kind;
  ttlMs: number | null;
  owner: { session: string; client: string | null } | null;
  acl: Acl[];
}
export interface Child {
  name: string;
  children: number | null;
  length: number | null;
  kind: Kind | null;
}
export interface Children {
  path: string;
  total: number;
  more: boolean;
  children: Child[];
}

export interface Member {
  node: string;
  holds: boolean;
  since: number;
  session: string;
  client: string | null;
  silentMs: number | null;
  timeoutMs: number | null;
  says: string | null;
  czxid: string;
  server: string | null;
}
export interface Recipe {
  path: string;
  kind: string;
  madeBy: string | null;
  by: string;
  count: number;
  members: Member[];
}
export interface Recipes {
  more: boolean;
  recipes: Recipe[];
}

export interface Session {
  id: string;
  client: string;
  server: string;
  timeoutMs: number;
  silentMs: number;
  requests: number;
  watches: number;
  ephemerals: number;
  says: string[];
}
export interface Sessions {
  total: number;
  more: boolean;
  sessions: Session[];
  unasked: UnaskedServer[];
}

export interface Change {
  zxid: string;
  at: number;
  kind: string;
  path: string | null;
  session: string;
  client: string | null;
  detail: string;
}
export interface Changes {
  reachesBack: number | null;
  more: boolean;
  next: string | null;
  changes: Change[];
  withheld: number;
}
export interface ZnodeDifference {
  path: string;
  kind: 'created' | 'changed' | 'deleted';
  before: string | null;
  after: string | null;
  hidden: string | null;
}
export interface Comparison {
  from: number;
  total: number;
  znodes: ZnodeDifference[];
  until: string;
  withheld: number;
}
/** A change was made, but its znode cannot be shown. */
export interface Made {
  path: string;
  hidden: string;
}

export interface Directory {
  path: string;
  freeBytes: number;
  totalBytes: number;
  usedBytes: number;
}
export interface Files {
  count: number;
  bytes: number;
  newest: number | null;
}
export interface Settings {
  server: string;
  file: string | null;
  settings: { key: string; value: string; isDefault: boolean }[];
  members: string[];
  dataDir: Directory;
  logDir: Directory;
  logs: Files;
  snapshots: Files;
}
export interface Ensemble {
  servers: Settings[];
  unasked: UnaskedServer[];
}
