// level: slow
// watchdog: 600s
// needs: seaweedfs
// Five brokers in four zones with three replicas are saved in a real store, deleted, and restored at other addresses.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { basename, join, resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { credentialsText, startSeaweed } from '../../../bench/support/seaweed.ts';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { createMonitorClients } from '../../../src/actors/transports/grpc/grpc-client.ts';
import { bucketAt } from '../../../src/cli/manage/backup/bucket/access.ts';
import type { Uploaded } from '../../../src/cli/manage/backup/bucket/upload.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { computeLayout } from '../../../src/core/data/cluster/placement.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { DAY_MS, MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { keysIn } from '../../support/memory-bucket.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const WAIT_MS = 120_000;
const PLACE = 's3://backups/cluster';
const IDS = ['b1', 'b2', 'b3', 'b4', 'b5'] as BrokerId[];
const ZONES = ['a', 'b', 'c', 'a', 'd'];
/** Other names in the same order give the same layout. */
const RENAMED = ['a', 'b-new', 'c-new', 'a', 'd-new'];
const HOSTS = Array.from({ length: 16 }, (_, number) => `host-${number}`);
const directory = tempDirectory('bucket-backup');
const at = (...names: string[]) => join(directory, ...names);
const base = await freePortBase(30);
const [OLD, NEW, PROXY] = [base + 9, base + 19, base + 29];
const store = await startSeaweed(at('store'), base + 1);
const bucket = bucketAt(PLACE, { variables: store.variables, passphrase: '' });
process.env['TMPDIR'] = directory;
// With their low priority, the processes that write blocks would starve on a busy machine, while five brokers run and wait for them.
writeFileSync(at('priority.cjs'), `require('node:os').setPriority = () => {};`);
process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --require=${at('priority.cjs')}`;

/** Sees each request after the store has carried it out, and before the backup knows that. */
let watch = (_: string): unknown => null;
const proxy = createServer((incoming, outgoing) => {
  const { method, url, headers } = incoming;
  const onward = request(store.variables.AWS_ENDPOINT_URL + url, { method, headers, agent: false }, (answer) => {
    watch(`${method} ${url}`);
    answer.pipe(outgoing.writeHead(answer.statusCode ?? 0, answer.headers));
  });
  incoming.on('error', () => onward.destroy()).pipe(onward.on('error', () => outgoing.destroy()));
});
await once(proxy.listen(PROXY, '127.0.0.1'), 'listening');
writeFileSync(
  at('credentials'),
  credentialsText({ ...store.variables, AWS_ENDPOINT_URL: `http://127.0.0.1:${PROXY}` }),
);
writeFileSync(at('passphrase'), 'correct horse\n');
const SECRETS = ['--credentials-file', at('credentials'), '--passphrase-file', at('passphrase')];

const backUp = (id: string) =>
  startVedette('backup', '--to', PLACE, ...SECRETS, '--data', at(id), '--keep', '1', '--partial', '--json');
const restore = (...args: string[]) => startVedette('restore', PLACE, ...SECRETS, ...args);
const peersAt = (port: number) => IDS.map((id, number) => `${id}=127.0.0.1:${port + 2 * number}`).join();

async function outputOf({ closed, output }: VedetteProcess, code = 0): Promise<string> {
  assert.is(await closed, code, output());
  return output();
}

let brokers: VedetteProcess[] = [];
let api = '';

async function startBrokers(ids: readonly string[], port: number, ...flags: string[]): Promise<void> {
  api = `http://127.0.0.1:${port + 1}/api/v1`;
  brokers = ids.map((id, number) => {
    const addresses = ['--grpc', `127.0.0.1:${port + 2 * number}`, '--http', `127.0.0.1:${port + 2 * number + 1}`];
    const zone = (port === OLD ? ZONES : RENAMED)[number] ?? '';
    return startVedette('broker', '--id', id, '--zone', zone, '--data', at(id), ...addresses, ...flags);
  });
  await until('the brokers are ready', () => brokers.every(({ output }) => /\bready/.test(output())), WAIT_MS);
}

/** A failure shows how each broker has ended, and what it said. One that hangs is as unreachable as a dead one. */
const showingBrokers = (run: () => Promise<void>) => () =>
  run().catch((error: unknown) => {
    for (const [number, { child, output }] of brokers.entries())
      process.stderr.write(`\n${IDS[number]}: ${child.signalCode ?? child.exitCode ?? 'running'}\n${output()}`);
    throw error;
  });
const step = (name: string, run: () => Promise<void>) => test(name, showingBrokers(run));

async function deleteBrokers(): Promise<void> {
  const hasDead = brokers.some(({ child }) => !child.killed && (child.signalCode ?? child.exitCode) !== null);
  for (const { child } of brokers) child.kill('SIGKILL');
  await Promise.all(brokers.map(({ closed }) => closed));
  for (const id of IDS) rmSync(at(id), { recursive: true, force: true });
  assert.not(hasDead, 'a broker has ended by itself');
}

const get = async <Answer>(path: string) => (await (await fetch(api + path)).json()) as Answer;
const send = (method: string, path: string, value: object) => {
  const options = { method, headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(value) };
  return until(`${path} is taken`, async () => (await fetch(api + path, options)).ok, WAIT_MS);
};

const firstMs = (Math.floor(Date.now() / DAY_MS) - 5) * DAY_MS;

/** The samples of a day become blocks when those of the next day arrive. */
async function importDay(port: number, day: number): Promise<void> {
  const timeseries = HOSTS.map((host, number) => ({
    labels: Object.entries({ __name__: 'waiting', instance: host }).map(([name, value]) => ({ name, value })),
    samples: [1, 2, 3].map((minute) => ({ timestamp: firstMs + day * DAY_MS + minute * MINUTE_MS, value: number })),
  }));
  const body = new Uint8Array(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
  const clients = createMonitorClients();
  const isTaken = () =>
    clients
      .get(`127.0.0.1:${port}`)
      .import({ body })
      .then(Boolean, () => false);
  await until('the samples are taken', isTaken, WAIT_MS).finally(() => clients.close());
}

const topOf = (day: number) =>
  get<Partial<Json<'TopK'>>>(
    `/topk?metric=waiting&k=20&start=${firstMs + day * DAY_MS}&end=${firstMs + (day + 1) * DAY_MS}`,
  );

async function hasDay(day: number): Promise<boolean> {
  const { rows, complete } = await topOf(day);
  return complete === true && rows?.filter(({ hostId, value }) => hostId === `host-${value}`).length === HOSTS.length;
}

const FIRST_DAY = new Date(firstMs).toISOString().slice(0, 10).replaceAll('-', '');

const shardsOnDisk = (id: string) =>
  [
    ...new Set(
      readdirSync(at(id), { recursive: true })
        .join()
        .match(/(?<=shard-)\d+(?=\/[^,]*\.block)/g),
    ),
  ]
    .map(Number)
    .sort();

/** The shards of each broker. */
const shardsIn = (replicas: readonly (readonly string[])[]) =>
  IDS.map((id) => replicas.flatMap((ids, shard) => (ids.includes(id) ? shard : [])));

function layoutIn(names: readonly string[]): number[][] {
  const zones = new Map(IDS.map((id, number) => [id, names[number] ?? '']));
  return shardsIn(computeLayout({ shards: 4, replicas: 3, brokers: IDS, zones, version: 1 }).replicas);
}

const PLACED = layoutIn(ZONES);
const firstBlockOf = (shard: number) => new RegExp(`minute/shard-${shard}/[^,]*${FIRST_DAY}T[^,]*block(,|$)`);
const haveBlocks = () =>
  IDS.every((id, number) => {
    const files = readdirSync(at(id), { recursive: true }).join();
    return PLACED[number]?.every((shard) => firstBlockOf(shard).test(files));
  });

async function isPlaced(): Promise<boolean> {
  const { shards = [] } = await get<Partial<Json<'ClusterStatus'>>>('/cluster/status');
  return shardsIn(shards.map(({ replicas, moving }) => (moving ? [] : replicas))).join(';') === PLACED.join(';');
}

let saved: Uploaded[] = [];

step('five brokers save themselves at the same time, and the bucket shows no secret', async () => {
  await startBrokers(IDS, OLD, '--peers', peersAt(OLD), '--shards', '4', '--replicas', '3');
  await send('PUT', '/alerts/receivers/hook', { kind: 'webhook', url: `http://127.0.0.1:${base + 30}/hunter2` });
  assert.not.equal(PLACED, layoutIn([]));
  await until('the shards have moved into their zones', isPlaced, WAIT_MS);
  for (const day of [0, 1]) await importDay(OLD, day);
  await until('the first day is in blocks', async () => haveBlocks() && hasDay(0), WAIT_MS);
  // A leader takes the snapshots, and the backup of b1 will be the newest.
  await send('POST', '/cluster/transfer', { group: 'control', to: 'b1' });
  for (const group of ['control', 'shard-1']) await send('POST', '/cluster/snapshot', { group });
  await send('PUT', '/alerts/rules/kept', { metric: 'waiting', when: 'above', threshold: 99, for: '1m' });
  const outputs = await Promise.all(IDS.map((id) => outputOf(backUp(id))));
  assert.match(outputs.join(), 'Keep a copy of the passphrase');
  saved = outputs.map((output) => JSON.parse(/^\{.*/m.exec(output)?.[0] ?? '') as Uploaded);
  for (const key of await keysIn(bucket)) assert.not.match(String(await bucket.get(key)), /hunter2|host-1/, key);
});

step('backups are killed after a piece, after their list, and while they prune', async () => {
  for (const moment of [/^DELETE .*pieces/, /^PUT .*lists/, /^PUT .*pieces/]) {
    await send('POST', '/annotations', { text: 'the log has changed' });
    const backup = backUp('b1');
    watch = (line) => moment.test(line) && backup.child.kill('SIGKILL');
    assert.is(await backup.closed, null, backup.output());
  }
  assert.is(
    readdirSync(directory).filter((name) => name.startsWith('vedette-backup-')).length,
    1,
    'each has cleaned up',
  );
});

step('each new broker gets only its own shards, and the cluster has the same answers and rules', async () => {
  const lostMs = Date.now();
  await deleteBrokers();
  const outputs = await Promise.all(
    IDS.map((id) => outputOf(restore('--id', id, '--peers', peersAt(NEW), '--data', at(id)))),
  );
  assert.equal(IDS.map(shardsOnDisk), PLACED);
  assert.equal(outputs.join().match(/(?<=--zone )\w+/g), ZONES);
  await startBrokers(IDS, NEW);
  for (const day of [2, 3]) await importDay(NEW, day);
  for (const day of [0, 1, 2]) await until(`day ${day} is there`, () => hasDay(day), WAIT_MS);
  // The death of a broker that has not announced itself would go unnoticed.
  const zones = async () => (await get<Json<'ClusterStatus'>>('/cluster/status')).brokers.map(({ zone }) => zone);
  await until('all brokers have announced themselves', async () => (await zones()).join() === RENAMED.join(), WAIT_MS);
  assert.ok(await isPlaced(), 'no shard has moved');
  const startedMs = Date.now();
  for (const number of IDS.keys()) {
    const top = `http://127.0.0.1:${NEW + 2 * number + 1}/api/v1/topk?metric=waiting&start=`;
    const isComplete = async (startMs: number) =>
      ((await (await fetch(top + startMs)).json()) as Json<'TopK'>).complete;
    assert.not(await isComplete(lostMs), 'the time since the backups is lost');
    await until('the time since the start is complete', () => isComplete(startedMs), WAIT_MS);
  }
  assert.match(JSON.stringify(await get('/alerts/rules/kept')), '"threshold":99');
  assert.match(JSON.stringify(await get('/alerts/receivers')), '"hook"');
});

step('a wrong passphrase is named', async () => {
  assert.match(await outputOf(restore('--list', '--passphrase-file', at('credentials')), 2), 'the passphrase is wrong');
});

step('one block can be fetched, and if the bucket loses it, a restore names it and answers say so', async () => {
  const blocks = saved.flatMap(({ files }) => files).filter(({ path }) => firstBlockOf(0).test(path));
  const { path = '', bytes } = blocks[0] ?? {};
  await deleteBrokers();
  writeFileSync(at('credentials'), credentialsText(store.variables));
  execFileSync(resolve('bin/vedette'), ['restore', PLACE, ...SECRETS, '--extract', path], {
    cwd: directory,
    stdio: 'pipe',
  });
  assert.is(readFileSync(at(basename(path))).length, bytes);

  for (const { pieces = [] } of blocks) await bucket.put(`pieces/${pieces[0]}.piece`, Buffer.alloc(100));
  const alone = ['--data', at('b1'), '--grpc', `127.0.0.1:${NEW}`];
  assert.match(await outputOf(restore(...alone), 1), /block is lost: .* is damaged.*--accept-loss/);
  assert.equal(readdirSync(at('b1')), []);
  assert.match(await outputOf(restore(...alone, '--accept-loss')), /restored b1 .* the only broker/);
  await startBrokers(['b1'], NEW);
  await until('the second day is there', () => hasDay(1), WAIT_MS);
  // The broker may have written the block again from its log.
  const { complete, rows } = await topOf(0);
  assert.ok(complete === false || rows?.length === HOSTS.length);
});

step('a restore names a damaged list, and the way to an earlier backup', async () => {
  for (const key of await keysIn(bucket)) if (key.startsWith('lists/')) await bucket.put(key, Buffer.alloc(100));
  assert.match(await outputOf(restore('--data', at('b2')), 1), /lists\/.* is damaged.*--as-of/);
});

test.after(async () => {
  await Promise.all([deleteBrokers(), store.stop()]);
  proxy.close().closeAllConnections();
});
test.run();
