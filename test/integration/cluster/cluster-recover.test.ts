// level: slow
// watchdog: 150s
// `vedette cluster recover` after two of three brokers and their disks are lost permanently.
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { strict as assert } from 'node:assert';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'uvu';
import type { ClusterStatus } from '../../../src/actors/base/api/admin-service.ts';
import { openIdentity } from '../../../src/actors/base/stores/identity.ts';
import { openLog } from '../../../src/actors/base/stores/log/create-log-store.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { createMonitorClients } from '../../../src/actors/transports/grpc/grpc-client.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { BrokerId, ClusterId, GroupId } from '../../../src/core/base/ids.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette as vedette, type VedetteProcess as Process } from '../../support/vedette-process.ts';

const hasEnded = ({ child }: Process): boolean => child.exitCode !== null || child.signalCode !== null;

async function end(process: Process, signal: NodeJS.Signals): Promise<void> {
  if (hasEnded(process)) return;
  const ended = once(process.child, 'exit');
  process.child.kill(signal);
  await ended;
}

/** Returns its output and exit code. */
async function recover(...args: string[]): Promise<readonly [code: number | null, output: string]> {
  const { child, output } = vedette('cluster', 'recover', ...args);
  await once(child, 'close');
  return [child.exitCode, output()];
}

test('after two of three brokers are lost, the third continues with all rows, and a new one can be added', async () => {
  const base = await freePortBase(12);
  const data = tempDirectory('recover');
  const grpc = (id: string) => `127.0.0.1:${base + Number(id.slice(-1))}`;
  const http = (id: string) => `127.0.0.1:${base + 5 + Number(id.slice(-1))}`;
  const founders = [1, 2, 3].map((number) => `broker-${number}`);
  const peers = ['--peers', founders.map((id) => `${id}=${grpc(id)}`).join(), '--shards', '4'];
  const brokers = new Map<string, Process>();
  const start = (id: string, ...how: string[]) =>
    brokers.set(
      id,
      vedette('broker', '--id', id, '--grpc', grpc(id), '--http', http(id), '--data', join(data, id), ...how),
    );
  const broker = (id: string): Process => brokers.get(id) ?? assert.fail(`${id} was not started`);
  const isReady = (id: string) => broker(id).output().includes(`broker ${id} ready`);
  for (const id of founders) start(id, ...peers);
  await until('three brokers are ready', () => founders.every(isReady), 30_000);
  const reports = ['--brokers', founders.map(grpc).join(), '--host-id', 'h', '--data', join(data, 'agent')];
  const agent = vedette('agent', ...reports);
  const clients = createMonitorClients();
  const timesAt = async (id: string): Promise<readonly number[]> => {
    const request = { hostId: 'h', startTime: { seconds: 1 }, metrics: ['system.uptime'] };
    const { frame, complete } = await clients.get(grpc(id)).getMetrics(request, { deadlineMs: 3_000 });
    assert.equal(complete, existsSync(join(data, 'broker-2')), 'the lost brokers may have had later rows');
    return frame?.timestampsMs ?? [];
  };
  const status = async (id: string) =>
    (await (await fetch(`http://${http(id)}/api/v1/cluster/status`)).json()) as ClusterStatus;
  await until('rows arrive', async () => (await timesAt('broker-1').catch(() => [])).length > 3, 30_000);
  const { clusterId } = await status('broker-1');

  const own = ['--data', join(data, 'broker-1'), '--id', 'broker-1'];
  const [inUse, whoUsesIt] = await recover(...own);
  assert.equal(inUse, 2);
  assert.match(whoUsesIt, /is in use by process \d+/);

  // Without broker-3, a row is committed only when broker-1 has it on disk, together with all earlier ones.
  await end(broker('broker-3'), 'SIGKILL');
  const killedAt = Date.now();
  let before: readonly number[] = [];
  await until(
    'two brokers commit a new row',
    async () => {
      before = await timesAt('broker-1').catch(() => []);
      return before.some((time) => time > killedAt);
    },
    30_000,
  );
  await end(agent, 'SIGTERM');
  await end(broker('broker-1'), 'SIGKILL');
  const [tooEarly, whoRuns] = await recover(...own, '--yes');
  assert.equal(tooEarly, 2);
  assert.match(
    whoRuns,
    /broker-2 is still running at .*\nNothing was changed\. To continue anyway, use --accept-data-loss/,
  );
  await end(broker('broker-2'), 'SIGKILL');
  for (const id of ['broker-2', 'broker-3']) rmSync(join(data, id), { recursive: true });

  const [looked, would] = await recover(...own);
  assert.equal(looked, 0, would);
  assert.match(
    would,
    new RegExp(`cluster ${clusterId} continues with only broker-1 .*Removed brokers: broker-2, broker-3`),
  );
  assert.match(would, /shard-3 .*broker-1 broker-2 broker-3\n[^]*Nothing was changed\. Run this again with --yes/);
  const [code, answer] = await recover(...own, '--yes', '--json');
  assert.equal(code, 0, answer);
  const { becomes, lost } = JSON.parse(answer) as { becomes: string; lost: string[] };
  assert.deepEqual(lost, ['broker-2', 'broker-3']);
  assert.match(
    (await recover(...own, '--yes')).join(),
    /^0,nothing to do: broker-1 is already the only broker of cluster/,
  );

  start('broker-1', ...peers);
  await until('broker-1 is ready without the others', () => isReady('broker-1'), 30_000);
  const after = await status('broker-1');
  assert.equal(after.clusterId, becomes);
  assert.deepEqual(
    after.brokers.map(({ id }) => id),
    ['broker-1'],
  );
  // The agent may have sent more rows before it stopped.
  const kept = await timesAt('broker-1');
  assert.deepEqual(kept.slice(0, before.length), before);
  const again = vedette('agent', ...reports);
  await until('new rows arrive', async () => (await timesAt('broker-1')).length > kept.length, 30_000);

  start('broker-4', '--join', grpc('broker-1'));
  await until('the new broker is ready', () => isReady('broker-4'), 30_000);
  const there = async () => (await timesAt('broker-4').catch(() => [])).slice(0, kept.length);
  await until(
    'the new broker has every row',
    async () => JSON.stringify(await there()) === JSON.stringify(kept),
    30_000,
  );
  assert.equal((await status('broker-4')).clusterId, becomes);
  clients.close();
  for (const process of [again, broker('broker-4'), broker('broker-1')]) await end(process, 'SIGTERM');
});

/** Returns the data directory of a stopped broker, with a log for `groups`. @param b2 the address of another broker. */
async function dataOfB1(b2: string, groups: readonly GroupId[]): Promise<string> {
  const data = tempDirectory('recover-risk');
  const [b1, disk, clock] = ['b1' as BrokerId, createNodeDisk(), createRealClock()];
  const founding = { members: { b1: 'x:1', b2, b3: 'x:3' }, shards: 2, replicas: 3 };
  openIdentity(disk, data, b1, { mode: 'found', founding }, () => 'incarnation').setCluster('c1' as ClusterId);
  const failed = (error: Error): void => assert.fail(error);
  const log = openLog({
    disk,
    directory: join(data, 'log'),
    clock,
    random: createRandom(1),
    crc32c,
    warn() {},
    failed,
  });
  const entries = [{ index: 1, term: 3, kind: 'noop' as const, payload: new Uint8Array() }];
  for (const group of groups)
    await new Promise<void>((done) => log.write({ group, hard: { term: 3, votedFor: b1 }, entries }, done));
  await new Promise<void>((done) => log.close(done));
  return data;
}

test('a recovery that may lose more data needs --accept-data-loss', async () => {
  const data = await dataOfB1('x:2', ['control', 'shard-0']);
  const own = ['--data', data, '--id', 'b1'];
  const risk = 'shard-1: this broker has no data of it, so it starts empty';
  const [looked, would] = await recover(...own);
  assert.equal(looked, 0);
  assert.ok(would.includes(`At risk: ${risk}.`), would);
  const [refused, why] = await recover(...own, '--yes');
  assert.equal(refused, 2);
  assert.equal(why, `vedette: ${risk}\nNothing was changed. To continue anyway, use --accept-data-loss\n`);
  const [done, said] = await recover(...own, '--yes', '--accept-data-loss');
  assert.equal(done, 0, said);
  assert.match(said, /Done\. b1 is the only broker of the new cluster \w+\. Start it as before, but without --join\./);
  assert.match((await recover(...own)).join(), /^0,nothing to do: b1 is already the only broker/);
  assert.match((await recover('--data', data)).join(), /^2,vedette: vedette cluster recover needs --id ID/);
});

test('a broker that closes the connection may still be running', async () => {
  // A broker with certificates closes connections that do not use TLS.
  const secured = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(secured, 'listening');
  const address = `127.0.0.1:${(secured.address() as AddressInfo).port}`;
  const own = ['--data', await dataOfB1(address, ['control', 'shard-0', 'shard-1']), '--id', 'b1', '--yes'];
  const [refused, why] = await recover(...own);
  await once(secured.close(), 'close');
  assert.equal(refused, 2, why);
  assert.match(why, /b2 may still be running at .*\nNothing was changed/);
  const [done, said] = await recover(...own);
  assert.equal(done, 0, said);
});

test.run();
