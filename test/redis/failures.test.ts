// retry: never
// level: slow
// Every failure of Redis, in every kind of deployment, with 100 hosts that continue to report. Each time, samples must be acknowledged, queries
// must succeed, and the brokers must report the problem. Within a minute after Redis is back, it must have all rows of its TTL again.
//
// The test prints how long that took. docs/benchmarks.md has these figures. To run only some cases, name the deployment and the failure:
// ONLY='Cluster/frozen|killed' npm test -- test/redis/failures
// needs: redis-server
// watchdog: 1800s
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { startCluster } from '../support/redis-cluster.ts';
import { startSentinels } from '../../scenarios/engine/live/redis-sentinel.ts';
import { type RedisDeployment, type RedisServer, startRedis } from '../../scenarios/engine/live/redis-server.ts';
import { type StoredCluster, startStoredCluster } from '../support/stored-cluster.ts';
import { until } from '../support/until.ts';

/** Starts the failure. Resolves with a function that ends it. */
type Failure = () => Promise<() => Promise<unknown>>;
interface World {
  readonly deployment: RedisDeployment;
  /** By name. `said` is the reason that the brokers report; null if the failure is too short for that. */
  readonly failures: Readonly<Record<string, { readonly said: RegExp | null; readonly begin: Failure }>>;
}

const [onlyDeployment = /(?:)/, onlyFailure = /(?:)/] = (process.env['ONLY'] ?? '')
  .split('/')
  .map((words) => new RegExp(words));
const FAILING_MS = 5_000;
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const onAll = (servers: readonly RedisServer[], ...command: (string | number)[]) =>
  Promise.all(servers.map((server) => server.cli(...command).catch(() => 'not this one')));
const nothing = async (): Promise<void> => {};

const flushed = (servers: readonly RedisServer[]) => ({
  said: null,
  async begin() {
    await onAll(servers, 'flushall');
    return nothing;
  },
});
const full = (servers: readonly RedisServer[]) => ({
  said: /OOM/,
  async begin() {
    await onAll(servers, 'config', 'set', 'maxmemory', 1_000);
    return () => onAll(servers, 'config', 'set', 'maxmemory', 0);
  },
});
/** Freezes a primary until it is replaced. The failover timeout is raised meanwhile, so that the brokers have time to report the problem. */
const frozenAndReplaced = (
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
const anotherType = (servers: readonly RedisServer[], tag: (host: string) => string) => ({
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

async function single(): Promise<World> {
  const deployment = await startRedis();
  const { server, servers } = deployment;
  return {
    deployment,
    failures: {
      killed: {
        said: /ECONNREFUSED/,
        async begin() {
          await server.kill();
          return () => server.restart();
        },
      },
      frozen: {
        said: /does not answer/,
        async begin() {
          server.freeze();
          return async () => server.thaw();
        },
      },
      full: full(servers),
      'read-only': {
        said: /READONLY|read-only/,
        async begin() {
          await server.cli('replicaof', '127.0.0.1', 1);
          return () => server.cli('replicaof', 'no', 'one');
        },
      },
      'restarted empty': {
        said: null,
        async begin() {
          await server.restart();
          return nothing;
        },
      },
      flushed: flushed(servers),
      'another password': {
        said: /NOAUTH/,
        async begin() {
          await server.cli('config', 'set', 'requirepass', 'other');
          await server.cli('-a', 'other', '--no-auth-warning', 'client', 'kill', 'type', 'normal');
          return () => server.cli('-a', 'other', '--no-auth-warning', 'config', 'set', 'requirepass', '');
        },
      },
      'another type under keys': anotherType(servers, (host) => host),
    },
  };
}

async function sentinel(): Promise<World> {
  const deployment = await startSentinels();
  const { servers, sentinels, primary, failOver, cutReplicas } = deployment;
  const whenReplicated = () =>
    until(
      'a primary with two replicas',
      async () => /connected_slaves:2/.test(await (await primary()).cli('info', 'replication')),
      60_000,
    );
  return {
    deployment,
    failures: {
      'the primary is killed': {
        said: null,
        async begin() {
          const victim = await primary();
          await failOver();
          return async () => {
            await victim.restart();
            await whenReplicated();
          };
        },
      },
      'the primary is frozen, replaced, and back': frozenAndReplaced(primary, (ms) =>
        onAll(sentinels, 'sentinel', 'set', 'vedette', 'down-after-milliseconds', ms),
      ),
      'failed over with the loss of confirmed writes': {
        said: null,
        async begin() {
          await whenReplicated();
          const victim = await primary();
          await cutReplicas();
          await pause(FAILING_MS);
          await failOver();
          return async () => {
            await victim.restart();
            await whenReplicated();
          };
        },
      },
      full: full(servers),
      flushed: flushed(servers),
      'another type under keys': anotherType(servers, (host) => host),
    },
  };
}

async function cluster(): Promise<World> {
  const deployment = await startCluster();
  const { servers, primary, failOver, moveSlot } = deployment;
  const slot = Number(await servers[0]?.cli('cluster', 'keyslot', '{host-1}'));
  return {
    deployment,
    failures: {
      'a slot moves': {
        said: null,
        async begin() {
          const from = await primary(slot);
          const to = servers.slice(0, 3).find((server) => server !== from);
          if (to !== undefined) await moveSlot(slot, to, () => pause(2_000));
          return nothing;
        },
      },
      full: full(servers),
      flushed: flushed(servers),
      'another password': {
        said: /NOAUTH/,
        async begin() {
          const auth = ['-a', 'other', '--no-auth-warning'];
          await onAll(servers, 'config', 'set', 'requirepass', 'other');
          await onAll(servers, ...auth, 'client', 'kill', 'type', 'normal');
          return () => onAll(servers, ...auth, 'config', 'set', 'requirepass', '');
        },
      },
      'another type under keys': anotherType(servers, (host) => `{${host}}`),
      'a primary is frozen, replaced, and back': frozenAndReplaced(
        () => primary(slot),
        (ms) => onAll(servers, 'config', 'set', 'cluster-node-timeout', ms),
      ),
      'all primaries are killed, and return empty': {
        said: /ECONNREFUSED/,
        async begin() {
          const primaries = await Promise.all([0, 6_000, 12_000].map(primary));
          await Promise.all(primaries.map((server) => server.kill()));
          return () => Promise.all(primaries.map((server) => server.restart()));
        },
      },
      'a primary is killed': {
        said: null,
        async begin() {
          const victim = await primary(slot);
          await failOver(slot);
          return () => victim.restart();
        },
      },
    },
  };
}

for (const [name, start] of Object.entries({ 'one Redis': single, Sentinels: sentinel, 'a Cluster': cluster })) {
  if (!onlyDeployment.test(name)) continue;
  const test = suite<{ world: World; brokers: StoredCluster }>(name);
  const printRecovery = (failure: string, seconds: number): void =>
    console.log(`# ${name}, ${failure}: all rows are there again after ${seconds.toFixed(1)} s`);

  test.before(async (context) => {
    context.world = await start();
  });
  test.after(async ({ world, brokers }) => {
    await brokers.stop();
    await world.deployment.stop();
  });

  test('brokers start while Redis is down', async (context) => {
    const { servers } = context.world.deployment;
    await Promise.all(servers.map((server) => server.kill()));
    context.brokers = await startStoredCluster(context.world.deployment, { hosts: 100, history: 840 });
    const { storage, untilInSync } = context.brokers;
    assert.ok((await storage()).every(({ state }) => state === 'degraded'));
    await Promise.all(servers.map((server) => server.restart()));
    printRecovery('away at start', await untilInSync());
  });

  test('the storage recovers from every failure', async ({ world, brokers }) => {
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
