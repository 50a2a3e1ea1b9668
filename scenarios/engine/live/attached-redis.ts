// The Redis of a cluster that is already running (`--attach`). The run does not own its processes, so it causes faults by commands that
// Redis ends by itself, and that destroy nothing.
import type { ClusterStatus } from '../../../src/actors/base/api/admin-service.ts';
import { type OpenRedisLink, redisCommand, type RedisLink } from '../../../src/actors/storage/redis/link.ts';
import { openRedis } from '../../../src/actors/storage/redis/open-redis.ts';
import { askSentinelsToFailOver, createRedisLinks } from '../../../src/actors/transports/redis-link.ts';
import { describeError, invalidArgument } from '../../../src/core/base/errors.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { parseStorageUrl, type RedisStorage, storageName } from '../../../src/core/base/net/storage-url.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import type { Scenario } from '../format/scenario.ts';
import { targetsOf } from '../format/steps.ts';
import type { Effect } from '../run/stage.ts';
import { eventually } from '../run/waiting.ts';
import { askWithRetries } from './http.ts';
import { type LiveRedis, SLOW } from './own-redis.ts';

export const ATTACHED_KINDS: readonly string[] = ['pause', 'slow', 'failover'];

/** A pause is renewed before it ends. If this process dies, Redis goes on after that time. */
const PAUSE = { stillMs: 2_000, everyMs: 500 };
const FAILOVER_MS: Millis = 60_000;

/** A connection to the primary. It opens with the first command, and again after it has ended. */
function keepLink(open: OpenRedisLink) {
  let opening: Promise<RedisLink> | null = null;
  const connect = () =>
    new Promise<RedisLink>((resolve, reject) => {
      const link = open('primary', 'vedette-scenario', {
        opened: () => resolve(link),
        ended(reason) {
          opening = null;
          reject(new Error(reason));
        },
      });
    });
  return {
    async ask(name: string, ...args: readonly (string | number)[]): Promise<string> {
      opening ??= connect();
      const link = await opening;
      return new Promise((resolve, reject) => {
        link.send(redisCommand(name, '', ...args), (error, reply) =>
          error === null ? resolve(String(reply)) : reject(error),
        );
      });
    },
    close: () => void opening?.then((link) => link.close()).catch(() => {}),
  };
}

/** Sends one command to the primary, on a connection of its own. */
function ask(open: OpenRedisLink, name: string, ...args: readonly (string | number)[]): Promise<string> {
  const link = keepLink(open);
  return link.ask(name, ...args).finally(link.close);
}

/** Brokers tell their Redis without its login. That comes from VEDETTE_STORAGE, if it names the same servers. */
function withLogin(told: RedisStorage): RedisStorage {
  const given = parseStorageUrl(process.env['VEDETTE_STORAGE'] || 'embedded:');
  if (given.kind !== 'redis') return told;
  const { prefix, ttlMs } = told;
  return storageName({ ...given, prefix, ttlMs }) === storageName(told) ? { ...given, prefix, ttlMs } : told;
}

/** @throws VedetteError INVALID_ARGUMENT if the cluster has no Redis, or it does not answer, or cannot have the scenario's faults. */
export async function attachRedis(dashboard: string, { steps, seed }: Scenario): Promise<LiveRedis> {
  const failed = (message: string) => invalidArgument('attach', `--attach ${dashboard}: ${message}`);
  const status = await askWithRetries<ClusterStatus>(dashboard, '/api/v1/cluster/status');
  const told = parseStorageUrl(status.storage.url || 'embedded:');
  if (told.kind !== 'redis')
    throw failed('the scenario has `storage: redis`, but this cluster was started without --storage');
  const storage = withLogin(told);
  for (const step of steps) {
    if (step.fault === 'redis' && step.kind === 'failover' && storage.mode !== 'sentinel')
      throw failed(`${step.text} needs Sentinels, but this cluster writes to ${storageName(storage)}`);
    if (storage.mode === 'cluster' && (step.fault === 'redis' || targetsOf(step).some(({ type }) => type === 'redis')))
      throw failed(`${step.text} needs a Redis with one primary, but this cluster writes to a Redis Cluster`);
  }
  const links = createRedisLinks(storage);
  await ask(links, 'ping').catch((error: unknown) => {
    const hint = /NOAUTH|WRONGPASS/.test(describeError(error))
      ? '. Set VEDETTE_STORAGE to its URL with the password'
      : '';
    throw failed(`${storageName(storage)}: ${describeError(error).replace(/\.$/, '')}${hint}`);
  });
  const clock = createRealClock();
  const ports = { clock, random: createRandom(seed), inspector: createInspector({ clock }), warn: () => {} };
  const redis = openRedis({ storage, links, id: 'scenario/storage', ...ports });

  /** Only writes are held, because a pause of all commands would also hold the one that renews it. */
  async function hold({ stillMs, everyMs }: typeof PAUSE): Promise<Effect> {
    // The connections of all clients, without the two of this run.
    const connections = (await ask(links, 'client', 'list', 'type', 'normal')).trim().split('\n').length - 2;
    // A new connection tries a write, so it would open only after the pause.
    const link = keepLink(links);
    const pause = () => link.ask('client', 'pause', stillMs, 'write');
    let renewal: Promise<unknown> = pause();
    await renewal.catch((error: unknown) => {
      link.close();
      throw error;
    });
    const renewing = repeat(clock, everyMs, () => (renewal = pause().catch(() => {})));
    return {
      touched: () => Math.max(0, connections),
      operation: 'connection',
      async heal() {
        renewing.cancel();
        await renewal;
        await link.ask('client', 'unpause').finally(link.close);
      },
    };
  }

  async function failOver(): Promise<Effect> {
    const primaryId = async () => /run_id:(\w+)/.exec(await ask(links, 'info', 'server'))?.[1];
    const before = await primaryId();
    await askSentinelsToFailOver(storage);
    const hasChanged = async () => (await primaryId().catch(() => before)) !== before;
    const touched = (await eventually(clock, FAILOVER_MS, hasChanged)) ? 1 : 0;
    return { touched: () => touched, operation: 'primary', heal() {} };
  }

  return {
    store: redis.store,
    applyFault: (kind) => (kind === 'failover' ? failOver() : hold(kind === 'slow' ? SLOW : PAUSE)),
    async stop() {
      redis.stop();
      clock.stop();
    },
  };
}
