// Every failure of Redis, with hosts that continue to report. Each time, samples must be acknowledged, queries must succeed, and the brokers
// must report the problem. Within a minute after Redis is back, it must have all rows of its TTL again. Each kind of deployment has its own
// test file, so that no file is much longer than the others.
//
// With PAST_HOSTS=100, the cluster has 100 hosts with rows for nearly the whole TTL, and the times of recovery are printed.
// To run only some failures, name them:
// ONLY='frozen|killed' npm test -- test/redis/cluster-failures
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { RedisDeployment, RedisServer } from '../../scenarios/engine/live/redis-server.ts';
import { type StoredCluster, type StoredClusterOptions, startStoredCluster } from '../support/stored-cluster.ts';
import { until } from '../support/until.ts';

/** Starts the failure. Resolves with a function that ends it. */
type Failure = () => Promise<() => Promise<unknown>>;
export interface World {
  readonly deployment: RedisDeployment;
  /** By name. `said` is the reason that the brokers report; null if the failure is too short for that. */
  readonly failures: Readonly<Record<string, { readonly said: RegExp | null; readonly begin: Failure }>>;
}

const onlyFailure = new RegExp(process.env['ONLY'] ?? '');
const pastHosts = process.env['PAST_HOSTS'];
const BENCHMARK: StoredClusterOptions = {
  hosts: 100,
  brokers: 3,
  history: 840,
  hostsWithHistory: Number(pastHosts),
  flags: ['--shards', '8'],
  isTimed: true,
};
/** Each broker and each primary of a Cluster still gets some hosts. Only the leader of a shard writes to Redis, so a shard needs no followers. */
const SMALL: Omit<StoredClusterOptions, 'brokers'> = {
  hosts: 24,
  history: 840,
  hostsWithHistory: 4,
  flags: ['--shards', '4', '--replicas', '1', '--programs', 'off'],
  isTimed: false,
};
export const FAILING_MS = 3_000;
export const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
export const onAll = (servers: readonly RedisServer[], ...command: (string | number)[]) =>
  Promise.all(servers.map((server) => server.cli(...command).catch(() => 'not this one')));
export const nothing = async (): Promise<void> => {};

export const flushed = (servers: readonly RedisServer[]) => ({
  said: null,
  async begin() {
    await onAll(servers, 'flushall');
    return nothing;
  },
});
export const full = (servers: readonly RedisServer[]) => ({
  said: /OOM/,
  async begin() {
    await onAll(servers, 'config', 'set', 'maxmemory', 1_000);
    return () => onAll(servers, 'config', 'set', 'maxmemory', 0);
  },
});
/** Freezes a primary until it is replaced. The failover timeout is raised meanwhile, so that the brokers have time to report the problem. */
export const frozenAndReplaced = (
  primary: () => Promise<RedisServer>,
  setFailoverTimeout: (ms: number) => Promise<unknown>,
) => ({
  said: /does not answer/,
  async begin() {
    await setFailoverTimeout(8_000);
    const victim = await primary();
    victim.freeze();
    return async () => {
      await until('another primary', async () => (await primary().catch(() => victim)) !== victim, 60_000);
      victim.thaw();
      await setFailoverTimeout(1_000);
    };
  },
});
export const anotherType = (servers: readonly RedisServer[], tag: (host: string) => string) => ({
  said: null,
  async begin() {
    // The hash comes last, because rows are only written again if it has changed.
    for (const key of ['index:metrics', 'hosts']) {
      for (const host of ['host-1', 'host-2']) {
        await onAll(servers, 'del', `monitor:${key}:${tag(host)}`);
        await onAll(servers, 'lpush', `monitor:${key}:${tag(host)}`, 'something else');
      }
    }
    return nothing;
  },
});

/** @param brokerCount each broker has its own connections, and does the same. So only one kind of deployment needs several. */
export function testFailures(name: string, start: () => Promise<World>, brokerCount = 1): void {
  const test = suite<{ world: World; brokers?: StoredCluster }>(name);
  const printRecovery = (failure: string, seconds: number): void =>
    console.log(`# ${name}, ${failure}: all rows are there again after ${seconds.toFixed(1)} s`);

  test.before(async (context) => {
    context.world = await start();
  });
  test.after(async ({ world, brokers }) => {
    // If the brokers did not start, an error here would hide the reason.
    await brokers?.stop();
    await world.deployment.stop();
  });

  test('brokers start while Redis is down', async (context) => {
    const { servers } = context.world.deployment;
    await Promise.all(servers.map((server) => server.kill()));
    const options = pastHosts === undefined ? { ...SMALL, brokers: brokerCount } : BENCHMARK;
    context.brokers = await startStoredCluster(context.world.deployment, options);
    const { storage, untilInSync } = context.brokers;
    assert.ok((await storage()).every(({ state }) => state === 'degraded'));
    await Promise.all(servers.map((server) => server.restart()));
    printRecovery('away at start', await untilInSync());
  });

  test('the storage recovers from every failure', async ({ world, brokers }) => {
    if (brokers === undefined) throw new Error('the brokers did not start');
    for (const [failure, { said, begin }] of Object.entries(world.failures)) {
      if (!onlyFailure.test(failure)) continue;
      let seconds = 0;
      await brokers.whileServing(async () => {
        const end = await begin();
        if (said !== null) {
          const isReported = async () => (await brokers.storage()).some(({ reason }) => said.test(reason));
          await until(`${failure}: a broker reports the problem`, isReported, 15_000);
          await pause(FAILING_MS);
        }
        await end();
        seconds = await brokers.untilInSync();
      });
      await until(`${failure}: all brokers report that the storage is ready`, async () =>
        (await brokers.storage()).every(({ state }) => state === 'ready'),
      );
      printRecovery(failure, seconds);
    }
  });

  test.run();
}
