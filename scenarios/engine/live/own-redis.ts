// Redis servers that are started for one run, and their faults. With a failover step there are a primary, two replicas and three Sentinels;
// otherwise one server.
import { openRedis } from '../../../src/actors/storage/redis/open-redis.ts';
import type { RowStore } from '../../../src/actors/storage/redis/row-store.ts';
import { createRedisLinks } from '../../../src/actors/transports/redis-link.ts';
import { invalidArgument } from '../../../src/core/base/errors.ts';
import { parseStorageUrl } from '../../../src/core/base/net/storage-url.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import type { Scenario } from '../format/scenario.ts';
import type { StepOf } from '../format/steps.ts';
import type { Effect } from '../run/stage.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { startSentinels } from './redis-sentinel.ts';
import { findRedis, HOW_TO_INSTALL, KEEPS_DATA, type RedisServer, startRedis } from './redis-server.ts';

/** The Redis that the brokers of a live run write to. */
export interface LiveRedis {
  readonly store: Pick<RowStore, 'range'>;
  applyFault(kind: StepOf<'redis'>['kind']): Promise<Effect>;
  stop(): Promise<void>;
}

export interface OwnRedis extends LiveRedis {
  readonly url: string;
}

/** A slow server is frozen most of the time. */
export const SLOW = { stillMs: 400, everyMs: 500 };
/** A replica that takes over is this far behind the primary. */
const REPLICA_LAG_MS = 2_000;

/** @throws VedetteError INVALID_ARGUMENT if Redis is not installed. */
export function checkRedisInstalled(file: string): void {
  if (findRedis() !== undefined) return;
  throw invalidArgument(
    'cluster.storage',
    `${file}: cluster.storage: redis needs the program redis-server with --mode live; ${HOW_TO_INSTALL}`,
  );
}

export async function startOwnRedis({ steps, seed }: Scenario): Promise<OwnRedis> {
  const failsOver = steps.some((step) => step.fault === 'redis' && step.kind === 'failover');
  const sentinels = failsOver ? await startSentinels(KEEPS_DATA) : null;
  const single = sentinels === null ? await startRedis(...KEEPS_DATA) : null;
  const { url, stop } = sentinels ?? single ?? { url: '', stop: async () => {} };
  const primary = async (): Promise<RedisServer> => {
    const server = single?.server ?? (await sentinels?.primary());
    if (server === undefined) throw new Error('there is no Redis');
    return server;
  };
  const clock = createRealClock();
  const storage = parseStorageUrl(url);
  if (storage.kind !== 'redis') throw new Error(`${url} is not a Redis URL`);
  const redis = openRedis({
    storage,
    links: createRedisLinks(storage),
    id: 'scenario/storage',
    clock,
    random: createRandom(seed),
    inspector: createInspector({ clock }),
    warn: () => {},
  });

  async function failOver(): Promise<Effect> {
    const before = await primary();
    await sentinels?.cutReplicas();
    const changes = async () =>
      Number(/rdb_changes_since_last_save:(\d+)/.exec(await before.cli('info', 'persistence'))?.[1] ?? 0);
    const replicated = await changes();
    await sleep(clock, REPLICA_LAG_MS);
    const lost = (await changes()) - replicated;
    await sentinels?.failOver();
    return { touched: () => lost, operation: 'write', heal: () => before.restart() };
  }

  /** The effect of a fault that makes Redis refuse commands. Their number comes from the error statistics of Redis. */
  async function refusing(server: RedisServer, error: string, heal: () => Promise<unknown>): Promise<Effect> {
    const count = async () =>
      Number(new RegExp(`errorstat_${error}:count=(\\d+)`).exec(await server.cli('info', 'errorstats'))?.[1] ?? 0);
    const before = await count();
    let touched = 0;
    return {
      touched: () => touched,
      async heal() {
        touched = (await count()) - before;
        await heal();
      },
    };
  }

  async function applyFault(kind: StepOf<'redis'>['kind']): Promise<Effect> {
    if (kind === 'failover') return failOver();
    const server = await primary();
    const effect = (touched: number, heal: () => unknown): Effect => ({
      touched: () => touched,
      operation: kind === 'empty' ? 'key' : 'connection',
      heal: async () => void (await heal()),
    });
    if (kind === 'empty') {
      const keys = Number(await server.cli('dbsize'));
      await server.cli('flushall');
      return effect(keys, () => {});
    }
    // The connections of all clients, without the one that asks.
    const connections = (await server.cli('client', 'list', 'type', 'normal')).split('\n').length - 1;
    switch (kind) {
      case 'down':
        await server.kill();
        return effect(connections, server.restart);
      case 'pause':
        server.freeze();
        return effect(connections, server.thaw);
      case 'slow': {
        const slowing = repeat(clock, SLOW.everyMs, () => {
          server.freeze();
          clock.after(SLOW.stillMs, server.thaw);
        });
        return effect(connections, () => slowing.cancel());
      }
      case 'full':
        await server.cli('config', 'set', 'maxmemory', 1_000);
        return refusing(server, 'OOM', () => server.cli('config', 'set', 'maxmemory', 0));
      case 'read-only':
        // A replica refuses writes. Nothing listens at this address, so it keeps its data.
        await server.cli('replicaof', '127.0.0.1', 1);
        return refusing(server, 'READONLY', () => server.cli('replicaof', 'no', 'one'));
    }
  }

  return {
    url,
    store: redis.store,
    applyFault,
    async stop() {
      redis.stop();
      clock.stop();
      await stop();
    },
  };
}
