// level: slow
// watchdog: 300s
// `vedette up` with real processes: what it refuses, what it restarts, and that it leaves no process behind, however it ends.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type ClusterProcess, startCluster } from '../../support/cluster-process.ts';
import { freePortBase, holdPort } from '../../../scenarios/engine/live/ports.ts';
import { findRedis } from '../../../scenarios/engine/live/redis-server.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const test = suite('up');
const NAMES = ['broker-1', 'agent', 'fleet', 'dashboard'];
const ONE = ['--brokers', '1', '--replicas', '1', '--shards', '4', '--hosts', '3'];

async function vedette(...args: string[]) {
  const child = spawn(process.execPath, ['bin/vedette.mjs', ...args], { timeout: 30_000, killSignal: 'SIGKILL' });
  let out = '';
  let err = '';
  child.stdout.on('data', (chunk) => (out += String(chunk)));
  child.stderr.on('data', (chunk) => (err += String(chunk)));
  const [code] = await once(child, 'close');
  return { code: code as number | null, out, err };
}

/** Returns false for a zombie, which has ended but was not reaped yet. */
function isGone(pid: number): boolean {
  const stat = `/proc/${pid}/stat`;
  try {
    return /\) Z /.test(readFileSync(stat, 'utf8'));
  } catch {
    return true;
  }
}

const pidsOf = (cluster: ClusterProcess) => Promise.all(NAMES.map((name) => cluster.pid(name)));
const lockOf = (cluster: ClusterProcess) => join(cluster.data, 'lock');
const portOf = (address: string | undefined) => Number(address?.split(':')[1]);

let cluster: ClusterProcess;
test.after(async () => {
  await cluster.stop();
});

test('vedette up prints the URL when it is ready, and other commands can show hosts and machines', async () => {
  cluster = await startCluster([...ONE, ...(findRedis() === undefined ? [] : ['--redis'])]);
  assert.match(cluster.output(), `vedette ready: ${cluster.url}/\n`);
  const brokers = ['--brokers', cluster.brokers[0] ?? ''];
  await until(
    'its hosts are known',
    async () => /web-1 +online/.test((await vedette('hosts', ...brokers)).out),
    30_000,
  );
  const hosts = await vedette('hosts', '--json', ...brokers);
  assert.is((JSON.parse(hosts.out) as { complete: boolean }).complete, true);
  const early = await vedette('hosts', 'delete', 'web-1', ...brokers);
  assert.is(early.code, 2);
  assert.match(early.err, 'web-1 is online. Only offline hosts can be deleted; stop its agent first');
  const [dashboard, broker] = [cluster.url, `http://${cluster.http[0]}`];
  for (const server of [dashboard, broker]) {
    const [online, unknown] = await Promise.all(
      ['web-1', 'nobody'].map((id) => fetch(`${server}/api/v1/hosts/${id}`, { method: 'DELETE' })),
    );
    assert.equal([online?.status, unknown?.status], [412, 404]);
  }
  const machines = await vedette('machines', '--json', '--kind', 'raft', ...brokers);
  const { machines: list } = JSON.parse(machines.out) as { machines: { id: string; state: string }[] };
  assert.ok(list.some(({ id, state }) => id === 'broker-1/raft/control' && state.startsWith('leader')));
  const one = await vedette('machines', 'broker-1/broker', '--json', ...brokers);
  assert.is((JSON.parse(one.out) as { id: string }).id, 'broker-1/broker');
  const none = await vedette('machines', 'broker-1/nothing', ...brokers);
  assert.is(none.code, 1);
  assert.match(none.err, 'no running statechart "broker-1/nothing"');
  assert.match(readFileSync(join(cluster.data, 'logs', 'broker-1.log'), 'utf8'), 'broker broker-1 ready');
});

test('a second cluster with the same data directory or the same ports is refused, and creates no files', async () => {
  const second = await vedette('up', '--data', cluster.data);
  assert.is(second.code, 2);
  assert.match(second.err, `${cluster.data} is in use by process ${cluster.process.pid}`);

  const grpc = portOf(cluster.brokers[0]);
  const dashboard = portOf(cluster.url.replace('http://', ''));
  const table: [args: string[], words: RegExp][] = [
    [['--grpc-base', String(grpc - 1)], new RegExp(`port ${grpc} .* is in use; choose another with --grpc-base`)],
    [['--http-base', String(grpc - 1)], new RegExp(`port ${grpc} .* is in use; choose another with --http-base`)],
    [['--redis', '--storage', 'embedded:'], /use either --redis, which starts a Redis, or --storage/],
    [['--dashboard', `127.0.0.1:${dashboard}`], new RegExp(`port ${dashboard} .* choose another with --dashboard`)],
  ];
  const base = await freePortBase(10);
  for (const [args, words] of table) {
    const data = join(tempDirectory('up'), 'data');
    const free = ['--grpc-base', `${base}`, '--http-base', `${base + 3}`, '--dashboard', `127.0.0.1:${base + 7}`];
    const other = await vedette('up', '--data', data, ...free, ...ONE, ...args);
    assert.is(other.code, 2, other.err);
    assert.match(other.err, words);
    assert.not(existsSync(data));
  }
});

test('a broker with the data directory of another cluster cannot join', async () => {
  const data = tempDirectory('broker');
  const alone = { shards: 4, replicas: 1, founders: { b: '127.0.0.1:1' }, members: { b: '127.0.0.1:1' }, membersAt: 0 };
  const identity = { format: 2, broker: 'b', incarnation: 'incarnation', cluster: 'another', ...alone, removed: false };
  writeFileSync(join(data, 'identity.json'), JSON.stringify(identity));
  const free = await freePortBase(2);
  const addresses = ['--grpc', `127.0.0.1:${free + 1}`, '--http', `127.0.0.1:${free + 2}`];
  const { code, err } = await vedette(
    ...['broker', '--id', 'b', ...addresses, '--data', data, '--join', cluster.brokers.join()],
  );
  assert.is(code, 2, err);
  assert.match(err, /belongs to cluster another, but \S+ belongs to cluster \w+/);
  assert.equal(readdirSync(data), ['identity.json']);
});

test('a killed child is restarted, with a message', async () => {
  for (const name of NAMES) {
    const pid = await cluster.pid(name);
    process.kill(pid, 'SIGKILL');
    const message = new RegExp(`${name} was killed by SIGKILL; restarting in \\d+ ms`);
    await until(`the death of ${name} is reported`, () => message.test(cluster.output()));
    await until(`a new ${name}`, async () => (await cluster.pid(name).catch(() => pid)) !== pid);
  }
  const isReady = async () => {
    const hosts = await fetch(`${cluster.url}/api/v1/hosts`).catch(() => null);
    return hosts?.ok === true && /"complete":true/.test(await hosts.text());
  };
  await until('all brokers are ready again', isReady, 60_000);
});

/** Asks the dashboard to crash, freeze or heal a broker. */
async function inject(broker: string, fault: string) {
  const headers = { 'Content-Type': 'application/json' };
  const request = { method: 'PUT', headers, body: JSON.stringify({ fault }) };
  const response = await fetch(`${cluster.url}/api/v1/faults/${broker}`, request);
  return { status: response.status, text: await response.text() };
}

test('a broker that is crashed from the dashboard stays down until it is healed', async () => {
  const stateIs = (state: string) => async () =>
    JSON.stringify(await cluster.json('/api/v1/faults')).includes(`"id":"broker-1","state":"${state}"`);
  // It may still be starting after the test before this one. Then the dashboard says: try again in a moment.
  await until('it can be crashed', async () => (await inject('broker-1', 'crash')).status === 200, 30_000);
  await until('it is down', stateIs('crashed'));
  assert.is((await inject('broker-1', 'freeze')).status, 412);
  assert.is((await inject('broker-1', 'heal')).status, 200);
  await until('it is back', stateIs('ready'), 60_000);
  assert.is((await inject('agent', 'crash')).status, 404, 'only brokers');
  assert.match((await inject('broker-1', 'tease')).text, 'it must be one of crash, halt, freeze, heal');
  assert.match((await inject('broker-1', 'isolate')).text, 'isolate needs vedette up --allow-faults');
  assert.is((await inject('broker-1', 'empty')).status, 412);
});

test('if vedette up is killed, all its children end, even a frozen one, and Redis', async () => {
  const { redis } = (await cluster.json('/api/v1/faults')) as { redis: { pid: number } | null };
  assert.is(redis === null, findRedis() === undefined);
  const pids = [...(await pidsOf(cluster)), ...(redis === null ? [] : [redis.pid])];
  assert.is((await inject('broker-1', 'freeze')).status, 200);
  cluster.process.kill('SIGKILL');
  await until('the children have ended', () => pids.every(isGone), 15_000);
  assert.ok(existsSync(lockOf(cluster)), 'a process that is killed cannot remove its lock');
});

test('the next vedette up continues with the data, and takes over the lock of the killed one', async () => {
  const { data } = cluster;
  cluster = await startCluster([...ONE, '--data', data]);
  const brokers = ['--brokers', cluster.brokers[0] ?? ''];
  const { out } = await vedette('hosts', ...brokers);
  assert.not.match(out, 'No host');
});

test('everything stops cleanly if vedette up and all its children get SIGTERM at the same time', async () => {
  const pids = await pidsOf(cluster);
  for (const pid of pids) process.kill(pid, 'SIGTERM');
  assert.is(await cluster.stop(), 0, cluster.output());
  assert.ok(pids.every(isGone));
  const broker = join(cluster.data, 'broker-1');
  for (const lock of [lockOf(cluster), join(broker, 'log', 'lock')]) assert.not(existsSync(lock), lock);
  const log = readFileSync(join(cluster.data, 'logs', 'broker-1.log'), 'utf8');
  assert.not.match(log, 'exiting at once');
});

test('a removed broker is not started again, not even by the next vedette up', async () => {
  const two = ['--brokers', '2', '--replicas', '1', '--shards', '2'];
  const first = await startCluster(two);
  const removed = await vedette('cluster', 'remove', 'broker-2', '--brokers', first.brokers.slice(0, 2).join(','));
  assert.is(removed.code, 0, removed.err);
  await until('the exit is reported', () => first.output().includes('broker-2 has left the cluster'), 30_000);
  assert.not.match(first.output(), 'restarting in');
  assert.is(await first.stop(), 0);

  const again = await startCluster([...two, '--data', first.data]);
  assert.match(again.output(), 'not starting broker-2, because it has left the cluster');
  assert.is(await again.stop(), 0);
});

test('a broker refuses a data directory that is not its own, with one line, and changes nothing in it', async () => {
  // The brokers run at the same time, so each needs its own ports: a broker uses a port briefly to check whether it is free.
  const base = await freePortBase(20);
  const blocked = base + 20;
  await holdPort(blocked);
  let next = base;
  const its = join(cluster.data, 'broker-1');
  const fresh = join(tempDirectory('broker'), 'data');
  const file = join(tempDirectory('broker'), 'a-file');
  writeFileSync(file, '');
  const damaged = tempDirectory('broker');
  writeFileSync(join(damaged, 'identity.json'), '{"format":');
  const start = (id: string, data: string, ...more: string[]) => {
    const grpc = `127.0.0.1:${++next}`;
    return vedette(
      ...['broker', '--id', id, '--grpc', grpc, '--http', `127.0.0.1:${++next}`, '--data', data],
      ...(more.includes('--peers') ? [] : ['--peers', `${id}=${grpc}`]),
      ...['--shards', '4', '--replicas', '1', ...more],
    );
  };
  const taken = `127.0.0.1:${blocked}`;
  const table: [ReturnType<typeof start>, code: number, words: RegExp][] = [
    [start('broker-9', its), 2, /is the data directory of broker broker-1, not broker-9/],
    [start('broker-1', its, '--shards', '8'), 2, /a cluster with --shards 4, not 8/],
    [start('b', fresh, '--grpc', taken, '--peers', `b=${taken}`), 2, /in use; choose another with --grpc/],
    [start('b', fresh, '--http', taken), 2, new RegExp(`port ${blocked} .* in use; choose another with --http`)],
    [start('b', fresh, '--election-min', '10ms'), 2, /minimum election timeout is 10 ms, but must be at least/],
    [start('b', fresh, '--shards', '5'), 2, /--shards must be a power of two, not 5/],
    [start('b', file), 2, /a-file/],
    [start('b', damaged), 1, /identity\.json is damaged/],
  ];
  for (const [result, code, words] of table) {
    const { code: found, err } = await result;
    assert.is(found, code, err);
    assert.match(err, words);
    assert.is(err.trimEnd().split('\n').length, 1, err);
  }
  assert.not(existsSync(fresh));
});

test('a broker with `id: 01` in its file opens the data that release 0.1.0 stored for the id 1', async () => {
  const base = await freePortBase(2);
  const [grpc, http] = [`127.0.0.1:${base + 1}`, `127.0.0.1:${base + 2}`];
  const folder = tempDirectory('broker');
  const config = join(folder, 'broker.yaml');
  const rest = `grpc: ${grpc}\nhttp: ${http}\ndata: ${folder}/data\nshards: 1\nreplicas: 1\n`;
  for (const id of ['1', '01']) {
    writeFileSync(config, `id: ${id}\npeers:\n  ${id}: ${grpc}\n${rest}`);
    const broker = startVedette('broker', '--config', config);
    await until('it is ready, or refuses', () => broker.child.exitCode !== null || /\bready\b/.test(broker.output()));
    broker.child.kill();
    assert.is(await broker.closed, 0, broker.output());
  }
});

test.run();
