// A sample ensemble that answers as docs/reference/api.md says, for looking at the page without a server: node test/mock.mjs [port] [state]
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { curator, load, recipes, sessionOf, sessions, UNASKED } from './clients.mjs';
import { findWork, workAt } from './work.mjs';
import { signIns, userOf, write } from './writing.mjs';
import { children, exportLines, planOf, Refused, search, sizes, znode } from './znodes.mjs';

const SECOND = 1000,
  MINUTE = 60 * SECOND,
  HOUR = 60 * MINUTE,
  DAY = 24 * HOUR;
const built = name => readFileSync(new URL(`../dist/${name}`, import.meta.url), 'utf8');
const started = Date.now(),
  ago = ms => started - ms;

// ---- the ensemble ----
function overview({ state }) {
  const at = Date.now(),
    seconds = (at - started) / 1000,
    isLost = state === 'lost',
    wave = Math.sin(at / 7000);
  const servers = [1, 2, 3].map(id =>
    isLost && id > 1
      ? { name: `zk${id}:2181`, id, self: false, role: 'silent', why: 'Connection refused', version: '' }
      : {
          name: `zk${id}:2181`,
          id,
          self: id === 1,
          role: isLost ? 'none' : id === 1 ? 'leader' : 'follower',
          why: state === 'many' && id === 2 ? 'its sessionSecretFile differs' : '',
          version: id === 3 ? '3.9.4' : '3.9.5-quoll-0.1.0',
          zxid: `0x1c${(0x4d4f2a91 + Math.round(seconds * 800) - (id === 3 ? 4182 : 0)).toString(16)}`,
          connections: isLost ? 0 : 150 - id * 11,
          outstanding: id === 3 ? 50 : 3,
          received: 1e6 + Math.round(seconds * (6300 - id * 200) + wave * 900 * id),
          latencyMs: 4.2 + wave,
          syncMs: id === 3 ? 212 + 20 * wave : 2.8 + wave / id,
          uptimeMs: 6 * DAY + at - started,
          znodes: 1404331,
          dataBytes: 412e6,
          watches: 6230 * id,
          memoryBytes: 780e6 + id * 40e6,
          treeBytes: 610e6,
          treeLimitBytes: 1500e6,
          waits:
            id === 1
              ? [
                  { reason: 'disk', ms: 12400 },
                  { reason: 'quorum', ms: 800 },
                ]
              : undefined,
          sessions: 412,
          diskFreeBytes: id === 3 ? 6e9 : 41e9,
          diskSizeBytes: 50e9,
          leadsForMs: id === 1 && !isLost ? 6 * DAY : null,
        },
  );
  const nothing = {
    version: null,
    zxid: null,
    connections: null,
    outstanding: null,
    received: null,
    latencyMs: null,
    syncMs: null,
    uptimeMs: null,
    znodes: null,
    dataBytes: null,
    watches: null,
    sessions: null,
    diskFreeBytes: null,
    diskSizeBytes: null,
    leadsForMs: null,
    memoryBytes: null,
    treeBytes: null,
    treeLimitBytes: null,
    isAsked: true,
  };
  const silent = id => ({
    weight: 'fault',
    server: `zk${id}:2181`,
    text: `zk${id}:2181 does not answer: Connection refused.`,
    advice: 'If the server is not running, read its log, and start it.',
  });
  return {
    at,
    self: 'zk1:2181',
    hasQuorum: !isLost,
    certificate: state === 'certificate' ? 'CN=admin' : null,
    takesChanges: state !== 'read-only',
    votes: { voters: [1, 2, 3], needed: 2 },
    servers: servers.map(server => ({ ...nothing, ...server })),
    headline: isLost
      ? { weight: 'fault', text: 'No quorum, so clients are not served. 1 of 3 voters answered.' }
      : { weight: 'ok', text: 'Serving with a quorum, and can lose one more server.' },
    findings: isLost
      ? [silent(2), silent(3)]
      : [
          {
            weight: 'warn',
            server: 'zk3:2181',
            text: 'zk3:2181: a write takes 212 ms to reach its disk.',
            advice: 'Move dataLogDir to a faster, dedicated disk.',
          },
          ...(state === 'many' ? [1, 2, 3].map(id => ({ ...silent(id), advice: `Start server ${id}.` })) : []),
        ],
  };
}
const CHANGES = [
  [1, 'set', '/clickhouse/tables/01/events/replicas/ch-1/log_pointer', 'version 884213, 6 bytes', 1],
  [3, 'create', '/jobs/queue/entry-100-0003612334', '96 bytes', 2],
  [7, 'create', `/locks/report/${curator(5)}`, '8 bytes', 5],
  [9, 'delete', '/jobs/queue/entry-100-0003612199', '', 1],
  [184, 'set', '/app/checkout/config', 'version 14, 129 bytes', 4],
  [640, 'acl', '/app/checkout/config', 'ACL version 2', 4],
  [1320, 'session ends', null, '', 3],
  [1604, 'set', '/app/checkout/flags', 'version 61, 38 bytes', 4],
];
// The log of the lock: clients held it one after the other before report-7.
const HELD = [
  [4, 1770, 1722],
  [0, 1765, 1700],
  [2, 1710, 1660],
  [3, 1500, 1461],
  [1, 1440, 1409],
  [5, 1200, 1168],
  [0, 1100, 1058],
  [2, 900, 871],
  [1, 600, 566],
  [3, 420, 230],
]
  .flatMap(([i, from, until], n) =>
    ['create', 'delete'].map(kind => [kind === 'create' ? from : until, kind, `/locks/report/_c_7c-lock-000000${4300 + n}`, '', i]),
  )
  .sort((a, b) => a[0] - b[0]);
function changes(query) {
  const below = query.get('below') ?? '',
    before = query.get('before');
  const found = [...CHANGES, ...(query.get('below') === '/locks/report' ? HELD : [])].filter(
    ([, , path]) => !below || path === below || path?.startsWith(`${below}/`),
  );
  return {
    reachesBack: ago(5 * DAY),
    withheld: 0,
    more: !before && !below,
    next: !before && !below ? '0x1c4d4f0001' : null,
    changes: found.map(([seconds, kind, path, detail, i]) => ({
      zxid: `0x1c4d4f${(9999 - seconds).toString(16)}`,
      at: ago(seconds * SECOND + (before ? HOUR : 0)),
      kind,
      path,
      session: sessionOf(i),
      client: i === 4 ? null : `10.0.4.3${i}:47000`,
      detail,
    })),
  };
}
const directory = (path, freeBytes) => ({ path, freeBytes, totalBytes: 50e9, usedBytes: 1.2e9 });
const base64 = text => Buffer.from(text).toString('base64');
const DIFFERENCE = {
  from: ago(184 * SECOND),
  total: 2,
  withheld: 0,
  znodes: [
    {
      path: '/app/checkout/config',
      kind: 'changed',
      before: base64('{"retries":5,"note":"<b>"}'),
      after: base64('{"retries":3,"note":"<b>"}'),
      hidden: null,
    },
    {
      path: '/secrets/db',
      kind: 'deleted',
      before: null,
      after: null,
      hidden: 'You did not have permission to read this znode at that time.',
    },
  ],
};
const EVENTS = [
  { at: ago(22 * SECOND), weight: 'warn', text: 'took 1212 ms for a disk sync', count: 41, server: 'zk3:2181' },
  { at: ago(6 * DAY), weight: 'ok', text: 'began to follow server 1', count: 1, server: 'zk2:2181' },
  { at: ago(6 * DAY), weight: 'ok', text: 'became the leader', count: 1, server: 'zk1:2181' },
];
const settings = (id, state) => ({
  server: `zk${id}:2181`,
  logs: { count: 14, bytes: 4.1e9, newest: ago(0) },
  snapshots: { count: 3, bytes: 1.2e9, newest: ago(41 * MINUTE) },
  file: '/etc/quoll/zoo.cfg',
  dataDir: directory('/var/lib/quoll', 17e9),
  logDir: directory('/var/log/quoll', 4e9),
  members: [1, 2, 3].map(id => `server.${id}=zk${id}:2888:3888:participant;2181`),
  settings: [
    ['dataDir', '/var/lib/quoll', false],
    ['dataLogDir', '/var/log/quoll', false],
    ['initLimit', '10', true],
    ['maxClientCnxns', id === 1 ? '0' : '60', id !== 1],
    ['reconfigEnabled', `${state === 'many'}`, state !== 'many'],
    ['snapCount', '100000', true],
    ['superDigest', 'set', false],
    ['tickTime', '2000', true],
  ].map(([key, value, isDefault]) => ({ key, value, isDefault })),
});

/** The numbers of the last minutes, as the server remembers them. */
function history(mock) {
  const { at, servers } = overview(mock);
  const before = n => at - n * 5000;
  return {
    samples: Array.from({ length: 179 }, (_, i) => 179 - i).map(n => ({
      at: before(n),
      servers: servers.map(server => ({
        ...server,
        received: server.received && server.received - n * 5 * 6300 + Math.round(2000 * Math.sin(n / 9)),
        uptimeMs: server.uptimeMs && server.uptimeMs - n * 5000,
        latencyMs: server.latencyMs && 4.2 + Math.sin(n / 11),
        syncMs: server.syncMs && (server.id === 3 && n < 90 ? 190 + 30 * Math.sin(n / 5) : 3 + Math.sin(n / 7)),
      })),
    })),
  };
}

function answer(topic, path, query, user, mock) {
  const { state } = mock;
  if (topic === 'overview') return overview(mock);
  if (state === 'lost' && ['znodes', 'children', 'sizes', 'search', 'find-work', 'work'].includes(topic))
    throw new Refused(503, 'no-quorum', 'This server has no quorum, so it is not serving clients.');
  if (state === 'closed' && user?.user !== 'ops') throw new Refused(403, 'no-auth', 'This requires read permission on the znode /.');
  if (state === 'empty') {
    const none = {
      recipes: { more: false, recipes: [] },
      sessions: { total: 0, more: false, sessions: [], unasked: [] },
      changes: { reachesBack: null, more: false, next: null, withheld: 0, changes: [] },
    }[topic];
    if (none) return none;
  }
  switch (topic) {
    case 'znodes':
      return znode(path, query);
    case 'children':
      return children(path, query);
    case 'recipes':
      return recipes(mock);
    case 'find-work':
      return findWork(mock);
    case 'work':
      return workAt(path, mock);
    case 'sessions':
      return sessions(query, mock);
    case 'load':
      return load();
    case 'sizes':
      return sizes(path);
    case 'search':
      return search(query);
    case 'servers':
      return settings(1);
    case 'changes':
      return changes(query);
    case 'difference':
      return DIFFERENCE;
    case 'events':
      return { events: EVENTS };
    case 'ensemble':
      return { servers: [1, 2].map(id => settings(id, state)), unasked: UNASKED };
    case 'history':
      return history(mock);
    case 'delete-plan':
      return planOf(path);
    case 'export':
      return exportLines(path);
  }
  throw new Refused(404, 'no-topic', `There is no /api/v1/${topic}.`);
}

const NO_CERTIFICATE = Object.assign(new Refused(403, 'no-auth', 'Access to znodes requires HTTPS with a trusted client certificate.'), {
  needsTls: true,
});

/** Starts on loopback. `state` may be changed while it runs. The README lists the states. */
export async function start(port = 0, state = 'well') {
  const mock = { state, asked: [], ended: new Set(), signIns: signIns() };
  const server = createServer(async (request, response) => {
    const url = new URL(request.url, 'http://mock'),
      [, topic, rest = ''] = /^\/api\/v1\/([a-z-]+)(\/.*)?$/.exec(url.pathname) ?? [];
    mock.asked.push(request.url);
    if (mock.state === 'silent') return;
    response.setHeader('Content-Security-Policy', built('policy.txt').trim());
    if (url.pathname === '/') return response.setHeader('Content-Type', 'text/html').end(built('console.html'));
    const reply = (status, body) =>
      response.writeHead(status, { 'Content-Type': 'application/json' }).end(typeof body === 'string' ? body : JSON.stringify(body));
    try {
      let body = '';
      for await (const part of request) body += part;
      const path = decodeURIComponent(rest).replace(/\/+$/, '') || '/',
        { method } = request,
        query = url.searchParams,
        user = topic === 'sign-in' ? null : userOf(request, mock.signIns);
      if (mock.state === 'no-certificate' && topic !== 'overview') throw NO_CERTIFICATE;
      reply(200, method === 'GET' ? answer(topic, path, query, user, mock) : write({ method, topic, path, query, body, user, mock }));
    } catch (error) {
      reply(error.status ?? 500, {
        error: { code: error.code ?? 'bug', text: error.message },
        znode: error.znode,
        needsTls: error.needsTls,
      });
    }
  });
  await new Promise(listening => server.listen(port, '127.0.0.1', listening));
  return Object.assign(mock, {
    address: `http://127.0.0.1:${server.address().port}`,
    stop: () => {
      server.closeAllConnections();
      server.close();
    },
  });
}

if (process.argv[1]?.endsWith('mock.mjs')) console.log((await start(Number(process.argv[2] ?? 0), process.argv[3])).address);
