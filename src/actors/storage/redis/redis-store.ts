// Implements RowStore with pools of connections to Redis.
import type { HostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { FUNCTION_NAMES } from '../../../core/data/compute/functions.ts';
import type { RedisStorage } from '../../../core/base/net/storage-url.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { type RedisLayout, redisLayout, secondInKey } from './layout.ts';
import { type ReplyCallback, type RedisCommand, redisCommand } from './link.ts';
import type { RedisPool } from './pool.ts';
import type { Done, RefusedWrite, RowPosition, RowStore, RowOfSecond } from './row-store.ts';
import { withScript, writeCommand } from './write-script.ts';

export interface RedisStorePorts {
  readonly storage: RedisStorage;
  readonly primary: RedisPool;
  /** Reads try the replicas first, except for `positions` and `readExisting`, which prepare writes. Null if there are none. */
  readonly replicas: RedisPool | null;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

/** The number of hosts to write with one script. More would block other commands for longer. In a Cluster, each host has its own slot. */
const HOSTS_PER_SCRIPT = 25;

/** The result of the script (write-script.ts) for a host that it did not write. */
type Refusal = readonly [
  hostNumber: number,
  term: string,
  index: string,
  newest: string,
  otherCluster: string,
  replaced?: string | null,
];

const positionOf = (term: string | null, index: string, newest: string | null): RowPosition => ({
  term: Number(term),
  index: Number(index),
  newest: newest === null || newest === '' ? null : Number(newest),
});

export function createRedisStore({ storage, primary, replicas, clock, warn }: RedisStorePorts): RowStore {
  const inCluster = storage.mode === 'cluster';
  const layout = redisLayout(storage.prefix, inCluster);
  const ttl = Math.ceil(storage.ttlMs / 1000);
  const now = (): number => Math.floor(clock.now() / 1000);
  const hostsPerScript = inCluster ? 1 : HOSTS_PER_SCRIPT;

  function run(command: RedisCommand, hosts: readonly HostId[], done: Done<readonly RefusedWrite[]>): void {
    const answered: ReplyCallback = (error, reply) => {
      // After a restart, a failover or SCRIPT FLUSH, the server does not know the script. EVAL loads it again.
      if (error?.message.startsWith('NOSCRIPT') === true) return primary.send(withScript(command), answered);
      if (error !== null) return done(error, []);
      done(
        null,
        (reply as readonly Refusal[]).flatMap(([at, term, index, newest, otherCluster, replaced]) => {
          if (replaced) warn(`Redis: deleted ${replaced}, because it had an unexpected type`);
          const host = hosts[at];
          const position = index === '' ? null : positionOf(term, index, newest);
          return host === undefined ? [] : [{ host, position, otherCluster }];
        }),
      );
    };
    primary.send(command, answered);
  }

  let tidiedAt = Number.NEGATIVE_INFINITY;

  /**
   * Updates the set of all hosts. The script cannot do that, because in a Cluster the set has its own slot. ZADD GT keeps the newest time,
   * so updates from several leaders can arrive in any order. `seen` is time, host, time, host and so on.
   */
  function noteHosts(seen: readonly (string | number)[], second: number, done: Done<null>): void {
    const { hosts } = layout;
    const isDue = clock.monotonic() - tidiedAt >= limits.redis.tidyMs;
    if (isDue) tidiedAt = clock.monotonic();
    const commands = [
      redisCommand('zadd', hosts, hosts, 'GT', ...seen),
      ...(isDue
        ? [
            redisCommand('zremrangebyscore', hosts, hosts, '-inf', second - ttl),
            redisCommand('expire', hosts, hosts, ttl),
          ]
        : []),
    ];
    sendAll(primary, commands, (error) => {
      if (error !== null) tidiedAt = Number.NEGATIVE_INFINITY;
      if (error?.message.startsWith('WRONGTYPE') !== true) return done(error, null);
      warn(`Redis: deleted ${hosts}, because it had an unexpected type`);
      primary.send(redisCommand('del', hosts, hosts), () => noteHosts(seen, second, done));
    });
  }

  /** Reads from a replica, or from the primary if that fails or the data is missing. */
  function read(command: RedisCommand, isMissing: (reply: unknown) => boolean, done: ReplyCallback): void {
    if (replicas === null) return primary.send(command, done);
    replicas.send(command, (error, reply) => {
      if (error === null && !isMissing(reply)) done(null, reply);
      else primary.send(command, done);
    });
  }

  /** For a missing key, the reply is null, an empty array or, for HGETALL, an empty object. */
  const isNothing = (reply: unknown): boolean => typeof reply === 'object' && Object.keys(reply ?? {}).length === 0;

  /** Reads the keys of a host's rows. A replica may lack the newest ones, so these are read from the primary. */
  function rowKeys(host: HostId, from: number, to: number, limit: number, done: Done<readonly string[]>): void {
    const key = layout.index(host);
    const command = (first: number | string, count: number) =>
      redisCommand('zrangebyscore', key, key, first, to, 'LIMIT', 0, count);
    if (replicas === null) return primary.send(command(from, limit), (error, keys) => done(error, keys as string[]));
    replicas.send(command(from, limit), (failed, reply) => {
      const keys = failed === null ? (reply as string[]) : [];
      const last = keys.at(-1);
      if (keys.length === limit || (last !== undefined && secondInKey(last) >= to)) return done(null, keys);
      const next = last === undefined ? from : `(${secondInKey(last)}`;
      primary.send(command(next, limit - keys.length), (error, more) => {
        done(error, error === null ? [...keys, ...(more as string[])] : []);
      });
    });
  }

  /** Reads the rows for these keys, without expired ones. */
  function readRows(keys: readonly string[], done: Done<readonly RowOfSecond[]>): void {
    if (keys.length === 0) return done(null, []);
    const rows: RowOfSecond[] = [];
    let failure: Error | null = null;
    let pending = keys.length;
    keys.forEach((key, at) => {
      read(redisCommand('hget', key, key, 'data'), isNothing, (error, data) => {
        failure ??= error;
        if (typeof data === 'string') rows[at] = { second: secondInKey(key), data };
        if (--pending === 0) done(failure, rows.filter(Boolean));
      });
    });
  }

  return {
    write(writer, writes, done) {
      const second = writer.now ?? now();
      const refused: RefusedWrite[] = [];
      const steps = writes.flatMap(({ host, isAnew }) => (isAnew ? removeAggregates(primary, layout, host) : []));
      for (let from = 0; from < writes.length; from += hostsPerScript) {
        const some = writes.slice(from, from + hostsPerScript);
        const hosts = some.map(({ host }) => host);
        const command = writeCommand(layout, writer, { ttl, now: second }, some);
        const start: Step['start'] = (end) =>
          run(command, hosts, (error, refusals) => {
            refused.push(...refusals);
            end(error);
          });
        steps.push({ bytes: command.bytes.length, start });
      }
      const seen = writes.flatMap(({ host, lastSeen }) => [lastSeen, host]);
      steps.push({ bytes: 0, start: (end) => noteHosts(seen, second, end) });
      runInWaves(steps, (error) => done(error, refused));
    },
    positions(cluster, hosts, done) {
      if (hosts.length === 0) return clock.defer(() => done(null, []));
      const commands = hosts.map((host) =>
        redisCommand('hmget', layout.host(host), layout.host(host), 'term', 'index', 'newest', 'cluster'),
      );
      // Read only from the primary. Rows that a replica lacks would be written again.
      readAll(primary, commands, (error, replies) => {
        done(
          error,
          replies.map((reply): RowPosition | null => {
            const [term = null, index = null, newest = null, writtenBy] = (reply ?? []) as readonly (string | null)[];
            return index === null || writtenBy !== cluster ? null : positionOf(term, index, newest);
          }),
        );
      });
    },
    readExisting(requests, done) {
      if (requests.length === 0) return clock.defer(() => done(null, []));
      const commands = requests.map(({ host, what }) => {
        const key = what === 'series' ? layout.host(host) : layout.row(host, what);
        return redisCommand('hget', key, key, what === 'series' ? what : 'data');
      });
      readAll(primary, commands, (error, replies) => done(error, replies as readonly (string | null)[]));
    },
    readSecond(host, second, done) {
      const key = layout.row(host, second);
      read(redisCommand('hget', key, key, 'data'), isNothing, (error, data) => done(error, data as string | null));
    },
    range(host, fromSecond, toSecond, limit, done) {
      const rows: RowOfSecond[] = [];
      const readFrom = (from: number): void =>
        rowKeys(host, from, toSecond, limit, (failed, keys) => {
          if (failed !== null) return done(failed, []);
          readRows(keys, (error, found) => {
            if (error !== null) return done(error, []);
            rows.push(...found);
            const last = keys.at(-1);
            // The index may have keys of expired or evicted rows, so there may be more rows after them.
            if (last !== undefined && keys.length === limit && rows.length < limit)
              return readFrom(secondInKey(last) + 1);
            done(null, rows.slice(0, limit));
          });
        });
      readFrom(Math.max(fromSecond, now() - ttl));
    },
    seconds: (host, fromSecond, toSecond, limit, done) =>
      rowKeys(host, Math.max(fromSecond, now() - ttl), toSecond, limit, (error, keys) =>
        done(error, error === null ? keys.map(secondInKey) : []),
      ),
    hosts(done) {
      const { hosts } = layout;
      read(redisCommand('zrangebyscore', hosts, hosts, now() - ttl, '+inf'), isNothing, (error, names) => {
        done(error, error === null ? [...(names as HostId[])].sort() : []);
      });
    },
    host(host, done, only) {
      const key = layout.host(host);
      if (only !== undefined) {
        const isEmpty = (reply: unknown) => (reply as readonly unknown[]).every((value) => value === null);
        return read(redisCommand('hmget', key, key, ...only), isEmpty, (error, reply) => {
          if (error !== null || isEmpty(reply)) return done(error, null);
          const values = (reply as readonly (string | null)[]).map((value, at) => [only[at], value]);
          done(null, Object.fromEntries(values.filter(([, value]) => value !== null)) as Record<string, string>);
        });
      }
      read(redisCommand('hgetall', key, key), isNothing, (error, reply) => {
        const fields = (reply ?? {}) as Readonly<Record<string, string>>;
        done(error, Object.keys(fields).length === 0 ? null : fields);
      });
    },
  };
}

interface Step {
  readonly bytes: number;
  readonly start: (end: (error: Error | null) => void) => void;
}

function removeAggregates(pool: RedisPool, layout: RedisLayout, host: HostId): Step {
  const keys = FUNCTION_NAMES.map((name) => layout.aggregation(name, host));
  return { bytes: 0, start: (end) => pool.send(redisCommand('del', keys[0] ?? '', ...keys), end) };
}

/** Starts as many steps at once as the pool accepts, and the next ones when these have ended. One large row alone may reach the pool's limit. */
function runInWaves(steps: readonly Step[], done: (error: Error | null) => void): void {
  let count = 0;
  for (let bytes = 0; count < steps.length && bytes < limits.redis.inflightBytesMax / 2; count++)
    bytes += steps[count]?.bytes ?? 0;
  let failure: Error | null = null;
  let pending = count;
  for (const { start } of steps.slice(0, count)) {
    start((error) => {
      failure ??= error;
      if (--pending > 0) return;
      if (failure !== null || count === steps.length) done(failure);
      else runInWaves(steps.slice(count), done);
    });
  }
}

/** Like `sendAll`. A key of another type counts as missing: the next write replaces it. */
function readAll(pool: RedisPool, commands: readonly RedisCommand[], done: Done<readonly unknown[]>): void {
  const send: RedisPool['send'] = (command, answered) =>
    pool.send(command, (error, reply) =>
      error?.message.startsWith('WRONGTYPE') === true ? answered(null, null) : answered(error, reply),
    );
  sendAll({ send }, commands, done);
}

/** Sends all commands. When all have ended, calls `done` with the replies, or with the first error. */
function sendAll(
  pool: Pick<RedisPool, 'send'>,
  commands: readonly RedisCommand[],
  done: Done<readonly unknown[]>,
): void {
  const replies: unknown[] = [];
  let failure: Error | null = null;
  let pending = commands.length;
  commands.forEach((command, at) => {
    pool.send(command, (error, reply) => {
      failure ??= error;
      replies[at] = reply;
      if (--pending === 0) done(failure, failure === null ? replies : []);
    });
  });
}
