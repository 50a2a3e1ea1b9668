// retry: never
// level: slow
// Writes the rows of a shard to real Redis servers that fail over or restart without data. `npm run test:redis` tries every failure with complete
// brokers.
// needs: redis-server
// watchdog: 180s
import { Subject } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { parseRow } from '../../../src/actors/storage/redis/row-json.ts';
import { createRowWriters } from '../../../src/actors/storage/redis/row-writers.ts';
import { createShardReaders } from '../../../src/actors/cluster/shard/shard-readers.ts';
import type { BrokerId, ClusterId, HostId } from '../../../src/core/base/ids.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { promisified } from '../../contract/row-store-contract.ts';
import { block, createFakeReplica, FakeLog, hostRecord, series } from '../../support/fake-shard.ts';
import { startCluster } from '../../support/redis-cluster.ts';
import { startSentinels } from '../../../scenarios/engine/live/redis-sentinel.ts';
import { type RedisDeployment, startRedis } from '../../../scenarios/engine/live/redis-server.ts';
import { openStore } from '../../support/redis-stores.ts';
import { until } from '../../support/until.ts';

const test = suite('Redis fails over');
const HOSTS = Array.from({ length: 20 }, (_, at) => `host-${at}` as HostId);
const EVERY_MS = 50;

/**
 * Hosts report twenty times a second while `failOver` runs. Afterwards Redis must have all samples.
 * @param failOver gets a function that waits for ten more reports.
 */
async function reportsDuring(
  { url, stop }: RedisDeployment,
  failOver: (moreReports: () => Promise<void>) => Promise<unknown>,
): Promise<void> {
  const clock = createRealClock();
  const self = 'broker-1' as BrokerId;
  const log = new FakeLog(0);
  const shard = createFakeReplica({ log, clock, members: [self] });
  shard.setStatus({ role: 'leader', leader: self, serving: true });
  const opened = await openStore(url);
  const { store } = opened;
  const directory = { self, clusterId: 'c' as ClusterId, shards: new Map([[0, shard]]), changes: new Subject<void>() };
  const writers = createRowWriters({
    directory,
    readers: createShardReaders(directory, clock),
    store,
    ttlMs: 900_000,
    warn() {},
    clock,
    random: createRandom(url),
    inspector: createInspector({ clock }),
  });
  const times: number[] = [];
  const reporting = setInterval(() => {
    // After a stall, two reports may fall into the same millisecond.
    const now = Math.max(clock.now(), (times.at(-1) ?? 0) + 1);
    times.push(now);
    const rows = HOSTS.map((host) => block(log.schema(host, [series('cpu')]), [now], [[now]]));
    log.append(
      now,
      rows,
      HOSTS.map((host) => hostRecord(host, 'online', now)),
    );
    shard.applyTo(log.entries.length);
  }, EVERY_MS);
  const written = async (host: HostId): Promise<number[]> =>
    (await promisified(store).range(host, 0, 1e11)).flatMap(({ data }) => parseRow(data)?.t ?? []);
  const moreReports = () => {
    const wanted = times.length + 10;
    return until('ten more reports', () => times.length >= wanted);
  };
  try {
    await until('the first rows are written', async () => (await written('host-1' as HostId)).length > 10);
    await failOver(moreReports);
    await moreReports();
    clearInterval(reporting);
    for (const host of HOSTS)
      await until(
        `all rows of ${host}`,
        async () => (await written(host).catch(() => [])).length === times.length,
        30_000,
      );
    assert.equal(await written('host-7' as HostId), times);
  } finally {
    clearInterval(reporting);
    writers.stop();
    opened.stop();
    await stop();
  }
}

test('a single server is killed and restarts without data', async () => {
  const deployment = await startRedis();
  await reportsDuring(deployment, () => deployment.server.restart());
});

test('Sentinels fail over, and writes that were confirmed are lost', async () => {
  const deployment = await startSentinels();
  await reportsDuring(deployment, async (moreReports) => {
    await deployment.cutReplicas();
    await moreReports();
    await deployment.failOver();
  });
});

test('a primary of a Redis Cluster is killed', async () => {
  const deployment = await startCluster();
  const slot = Number(await deployment.servers[0]?.cli('cluster', 'keyslot', '{host-1}'));
  await reportsDuring(deployment, () => deployment.failOver(slot));
});

test.run();
