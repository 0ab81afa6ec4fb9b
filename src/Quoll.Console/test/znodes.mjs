// The znodes of the sample ensemble.
const MINUTE = 60_000,
  DAY = 24 * 60 * MINUTE;
const started = Date.now(),
  ago = ms => started - ms;

export class Refused extends Error {
  constructor(status, code, text, znode) {
    super(text);
    Object.assign(this, { status, code, znode });
  }
}

const root = { name: '', children: new Map(), data: '' };
export function put(path, data, more = {}) {
  let node = root;
  for (const name of path.split('/').filter(Boolean)) {
    if (!node.children.has(name)) node.children.set(name, { name, children: new Map(), data: '', changed: 9 * DAY });
    node = node.children.get(name);
  }
  return Object.assign(node, { data: typeof data === 'object' && !Buffer.isBuffer(data) ? JSON.stringify(data) : data }, more);
}
const find = path =>
  path
    .split('/')
    .filter(Boolean)
    .reduce(
      (node, name) =>
        node?.big && /^job-\d{10}$/.test(name) ? { name, children: new Map(), data: '{"state":"done"}' } : node?.children.get(name),
      root,
    );
const ACL = [
  { scheme: 'digest', id: 'checkout:x', permissions: 'cdrw' },
  { scheme: 'world', id: 'anyone', permissions: 'r' },
];
put(
  '/app/checkout/config',
  '{"currency":"EUR","retries":3,"timeoutMs":800,"account":12345678901234567890,"provider":{"primary":"north","fallback":"south"}}',
  { version: 14, changed: 3 * MINUTE, acl: ACL },
);
put('/app/checkout/flags', 'new-basket=on\nexpress=off\nvouchers=on', { version: 61, changed: 26 * MINUTE, acl: ACL });
put('/app/checkout/notice', '<b>Back soon</b> <img src=x onerror="document.title=1">', { version: 2 });
put('/app/<i>markup & spaces?#%', 'a name with markup');
for (const i of [1, 2, 3])
  put(
    `/brokers/ids/${i}`,
    {
      features: {},
      endpoints: [`INTERNAL://kafka-${i}.internal:9092`],
      rack: `eu-1${'abc'[i - 1]}`,
      jmx_port: -1,
      port: 9092,
      host: `kafka-${i}.internal`,
      version: 5,
    },
    { owner: `0x100a5b3c44000${i}0`, client: `10.0.2.2${i}:41822`, changed: 6 * DAY },
  );
put('/brokers/topics/payments', { version: 3, partitions: { 0: [1, 2, 3], 1: [2, 3, 1] } });
put(
  '/brokers/topics/payments/partitions/1/state',
  { controller_epoch: 31, leader: 2, version: 1, leader_epoch: 45, isr: [2, 1] },
  { version: 45 },
);
for (const i of [0, 1, 2, 3, 4, 5])
  put(`/locks/report/_c_7c1e000${i}-4d1f-9a02-61c7-lock-000000441${i}`, `report-${i}`, { owner: `0x200a5b3c4e10e${65 + i}`, client: null });
put('/controller', { version: 2, brokerid: 1 }, { owner: '0x100a5b3c4400010', client: null });
put('/hbase/master', Buffer.from([255, 0, 0, 0, 2, 109, 49, 80, 66, 85, 70, 10, 10, 10, 2, 104, 49, 16, 128, 125, 24, 150, 1, 16, 0]));
put('/jobs/done', '', { big: 1204331 });
put('/large', 'x'.repeat(70) + '\n', { length: 700_000, many: 10_000 });
put('/secrets', 'x', { closed: true });
put('/zookeeper/quota', '');

const stat = node => ({
  length: node.length ?? Buffer.byteLength(node.data),
  kind: node.owner ? 'ephemeral' : 'persistent',
  children: node.big ?? node.children.size,
});
export function znode(path, query = new URLSearchParams()) {
  const node = find(path);
  if (!node) throw new Refused(404, 'no-node', `There is no ${path}.`);
  if (node.closed) throw new Refused(403, 'no-auth', `You do not have permission to read ${path}. Permitted identities: digest:vault.`);
  const data = node.many ? (query.get('data') === 'all' ? node.data.repeat(node.many) : null) : node.data;
  return {
    path,
    ...stat(node),
    data: data === null ? null : Buffer.from(data).toString('base64'),
    version: node.version ?? 0,
    cversion: 0,
    aversion: node.aversion ?? 0,
    czxid: '0x1c00000001',
    mzxid: '0x1c4d4f1e07',
    pzxid: '0x1c00000001',
    ctime: ago(212 * DAY),
    mtime: ago(node.changed ?? DAY),
    ttlMs: null,
    owner: node.owner ? { session: node.owner, client: node.client } : null,
    acl: node.acl ?? [{ scheme: 'world', id: 'anyone', permissions: 'cdrwa' }],
  };
}
export function children(path, query) {
  const node = find(path),
    after = query.get('after') ?? '',
    limit = Number(query.get('limit') ?? 200);
  if (!node) throw new Refused(404, 'no-node', `There is no ${path}.`);
  if (node.closed)
    throw new Refused(403, 'no-auth', `You do not have permission to list the children of ${path}. Permitted identities: digest:vault.`);
  if (node.big) {
    const number = Number(after.replace('job-', '').padEnd(10, '0')) || 0,
      from = after.length < 14 ? number : number + 1;
    const names = Array.from(
      { length: Math.max(0, Math.min(limit, node.big - from)) },
      (_, i) => `job-${String(from + i).padStart(10, '0')}`,
    );
    return {
      path,
      total: node.big,
      more: from + limit < node.big,
      children: names.map(name => ({ name, children: 0, length: 16, kind: 'persistent' })),
    };
  }
  const all = [...node.children.values()].sort((a, b) => (a.name < b.name ? -1 : 1)),
    rest = all.filter(one => one.name > after);
  return {
    path,
    total: all.length,
    more: rest.length > limit,
    children: rest.slice(0, limit).map(one => ({ name: one.name, ...stat(one) })),
  };
}

const childrenOf = path => [...existing(path).children.keys()].map(name => `${path === '/' ? '' : path}/${name}`);
const isOpen = path => !existing(path).closed;
const subtree = path => [path, ...childrenOf(path).flatMap(subtree)];
function sizeOf(path) {
  const paths = subtree(path).filter(isOpen),
    nodes = paths.map(find);
  return {
    path,
    znodes: nodes.reduce((sum, node) => sum + 1 + (node.big ?? 0), 0),
    bytes: nodes.reduce((sum, node) => sum + stat(node).length + 16 * (node.big ?? 0), 0),
    mostIn: paths.slice(1).find(one => find(one).big) ?? null,
  };
}
const withheldIn = path => subtree(path).filter(one => !isOpen(one)).length;
export function sizes(path) {
  const largest = childrenOf(path)
    .filter(isOpen)
    .map(sizeOf)
    .sort((a, b) => b.bytes - a.bytes);
  return { ...sizeOf(path), withheld: withheldIn(path), more: false, children: largest };
}
export function search(query) {
  const found = subtree('/').filter(path => find(path).name.toLowerCase().includes(query.get('name').toLowerCase())),
    paths = found.slice(0, Number(query.get('limit')));
  return { total: found.length, more: found.length > paths.length, withheld: withheldIn('/'), paths, work: [] };
}

// ---- changes ----
let changes = 0;
const nextZxid = () => `0x1c4d50${(4096 + ++changes).toString(16)}`;
const zxid = () => `0x1c4d50${(4096 + changes).toString(16)}`;
const text = data => Buffer.from(data ?? '', 'base64');
const faster = (path, what) => new Refused(409, 'changed', `Somebody else has changed ${what} of ${path}.`, znode(path));
function existing(path) {
  const node = find(path);
  if (!node) throw new Refused(404, 'no-node', `There is no ${path}.`);
  return node;
}

export function setData(path, { data, version = -1 }) {
  const node = existing(path);
  if (version >= 0 && version !== (node.version ?? 0)) throw faster(path, 'the data');
  Object.assign(node, { data: text(data), version: (node.version ?? 0) + 1, changed: started - Date.now(), zxid: nextZxid() });
  return znode(path);
}
export function setAcl(path, { acl, version }) {
  const node = existing(path);
  if (version !== (node.aversion ?? 0)) throw faster(path, 'the ACL');
  Object.assign(node, { acl, aversion: (node.aversion ?? 0) + 1 });
  return znode(path);
}
export function create(path, { data, sequential, acl }) {
  const made = sequential ? `${path}0000000007` : path;
  if (find(made)) throw new Refused(409, 'node-exists', `${made} exists already.`);
  put(made, text(data), { changed: started - Date.now(), zxid: nextZxid(), ...(acl && { acl }) });
  return znode(made);
}

function walk(node, path, visit) {
  visit(node, path);
  for (const child of node.children.values()) walk(child, `${path}/${child.name}`, visit);
}
export function planOf(path) {
  const owners = [];
  let znodes = 0;
  walk(existing(path), path, node => {
    znodes += 1 + (node.big ?? 0);
    if (node.owner) owners.push(node.owner);
  });
  return { path, znodes, ephemerals: owners.length, sessions: new Set(owners).size, zxid: zxid() };
}
export function remove(path, planned) {
  const { znodes } = planOf(path);
  walk(existing(path), path, node => {
    if (node.zxid > planned) throw new Refused(409, 'changed', `${path} has changed since the plan was made.`);
  });
  find(path.slice(0, path.lastIndexOf('/'))).children.delete(path.slice(path.lastIndexOf('/') + 1));
  return znodes;
}

export function exportLines(path) {
  const lines = [];
  walk(existing(path), '', (node, below) => lines.push(JSON.stringify({ path: below || '/', text: String(node.data) })));
  return lines.join('\n') + '\n';
}
export function importLines(path, lines, existingOnes) {
  const counts = { created: 0, replaced: 0, same: 0, skipped: 0, plan: [], planned: '' };
  for (const line of lines.trim().split('\n')) {
    const { path: below, text: data } = JSON.parse(line),
      at = path + (below === '/' ? '' : below),
      there = find(at);
    const what = !there ? 'created' : String(there.data) === data ? 'same' : existingOnes.endsWith('replace') ? 'replaced' : 'skipped';
    counts[what]++;
    if (!existingOnes.startsWith('plan') && ['created', 'replaced'].includes(what)) put(at, data);
  }
  return counts;
}
