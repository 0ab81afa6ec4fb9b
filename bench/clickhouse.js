// One round of clickhouse.sh. ClickHouse runs in this process, and reaches the servers through relays that count its
// requests. Prints a line for each step, and fails if a statement fails or a result is wrong.
//   node clickhouse.js DIRECTORY PORT,PORT,PORT LEADERS_PORT LEADERS_PID
const assert = require('node:assert/strict');
const { once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const { Session } = require('chdb');

const [directory, ports, leaderPort, leaderPid] = process.argv.slice(2);
const [PING, MULTI, MULTI_READ] = [11, 14, 22];
const ROWS = 1000;
const tables = [...Array(10).keys()];
const opcodes = new Set();
let requests = 0;
let multisUntilKill = Infinity;

// The fields after the path, in a part of a multi. A number is a length.
const create = ['bytes', 'acl', 4];
const layouts = {
  1: create, 2: [4], 3: [1], 4: [1], 5: ['bytes', 4], 8: [1], 12: [1], 13: [4], 15: create, 19: create,
  21: [...create, 8], 500: [2], 501: [4], 502: create, 503: [4],
};

function skip(frame, at, fields) {
  for (const field of fields) {
    if (field === 'bytes') at += 4 + Math.max(frame.readInt32BE(at), 0);
    else if (field === 'acl') at = skip(frame, at + 4, Array(frame.readInt32BE(at)).fill([4, 'bytes', 'bytes']).flat());
    else at += field;
  }
  return at;
}

function count(frame) {
  const opcode = frame.readInt32BE(4);
  if (opcode === PING) return;
  requests++;
  if (opcode !== MULTI && opcode !== MULTI_READ) {
    opcodes.add(opcode);
    return;
  }
  for (let at = 8; !frame[at + 4];) {
    const part = frame.readInt32BE(at);
    opcodes.add(`${opcode}/${part}`);
    at = skip(frame, at + 9, ['bytes', ...layouts[part]]);
  }
  if (opcode === MULTI && --multisUntilKill === 0) process.kill(Number(leaderPid), 'SIGKILL');
}

async function relay(port) {
  const listener = net.createServer({ noDelay: true }, client => {
    const server = net.connect({ host: '127.0.0.1', port, noDelay: true });
    client.on('error', () => server.destroy()).pipe(server).on('error', () => client.destroy()).pipe(client);
    let rest = Buffer.alloc(0);
    let frames = 0;
    client.on('data', bytes => {
      rest = Buffer.concat([rest, bytes]);
      while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE()) {
        if (frames++ > 0) count(rest.subarray(4));
        rest = rest.subarray(4 + rest.readInt32BE());
      }
    });
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  return `<node><host>127.0.0.1</host><port>${listener.address().port}</port></node>`;
}

// ClickHouse begins at the leader, so that it loses its session, and reads the flags again.
async function open() {
  const nodes = await Promise.all([...new Set([leaderPort, ...ports.split(',')])].map(relay));
  fs.mkdirSync(directory);
  fs.writeFileSync(`${directory}/config.xml`, `<clickhouse>
    <zookeeper>${nodes.join('')}<zookeeper_load_balancing>in_order</zookeeper_load_balancing></zookeeper>
    <keeper_map_path_prefix>/maps</keeper_map_path_prefix>
  </clickhouse>`);
  const session = new Session(`${directory}/data`, { connectionArgs: [`--config-file=${directory}/config.xml`] });
  return async sql => (await session.queryAsync(sql, { format: 'CSV' })).text().trim();
}

async function step(name, action) {
  const [before, began] = [requests, performance.now()];
  for (const table of tables) await action(table);
  console.log(`${name} requests=${requests - before} ms=${Math.round(performance.now() - began)}`);
}

async function main() {
  const query = await open();
  const fill = (i, first) => query(`INSERT INTO d.map${i} SELECT number, 2 * number FROM numbers(${first}, ${ROWS})`);
  const check = async (i, rows) =>
    assert.equal(await query(`SELECT count(), sum(v) FROM d.map${i}`), `${rows},${rows * (rows - 1)}`);

  await query('CREATE DATABASE d ENGINE = Atomic');
  await step('create-map', i =>
    query(`CREATE TABLE d.map${i} (k UInt64, v UInt64) ENGINE = KeeperMap('/map${i}') PRIMARY KEY k`));
  await step('fill-map', i => fill(i, 0));
  await step('read-map', i => check(i, ROWS));
  assert.equal(await query(`SELECT v FROM d.map0 WHERE k IN (7, ${ROWS})`), '14');
  await step('create-replicated', i =>
    query(`CREATE TABLE d.log${i} (k UInt64) ENGINE = ReplicatedMergeTree('/tables/log${i}', 'one') ORDER BY k`));
  multisUntilKill = tables.length / 2;
  await step('failover', i => fill(i, ROWS));
  for (const i of tables) await check(i, 2 * ROWS);
  await step('drop-map', i => query(`DROP TABLE d.map${i} SYNC`));
  await step('drop-replicated', i => query(`DROP TABLE d.log${i} SYNC`));
  console.log(`all version=${JSON.parse(await query('SELECT version()'))} opcodes=${[...opcodes]}`);
}

main().then(() => process.exit(0), error => {
  console.error(error);
  process.exit(1);
});
