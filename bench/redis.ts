// Writes the rows of 100 hosts in 11 shards to one Redis, as a broker does: from the log to the response of the server. For comparison, it also
// writes them the usual way, with an ioredis pipeline of HSET, EXPIRE, ZADD and HSET for each row. The two take turns.
//
//   vedette bench redis [--seconds=6] [--json]        needs redis-server
import { Redis as Client } from 'ioredis';
import { Subject } from 'rxjs';
import { openRedis } from '../src/actors/storage/redis/open-redis.ts';
import { createRowWriters } from '../src/actors/storage/redis/row-writers.ts';
import { seriesName } from '../src/actors/storage/redis/series-names.ts';
import { createShardReaders } from '../src/actors/cluster/shard/shard-readers.ts';
import { createRedisLinks } from '../src/actors/transports/redis-link.ts';
import type { BrokerId, ClusterId, ShardId } from '../src/core/base/ids.ts';
import { parseStorageUrl } from '../src/core/base/net/storage-url.ts';
import { createInspector } from '../src/streams/charts/inspector.ts';
import { createRandom } from '../src/streams/random.ts';
import { createRealClock } from '../src/streams/time/real-clock.ts';
import { benchFlags, median } from './flags.ts';
import { cpuSeconds, listening, sleep, start } from './support/children.ts';
import { createEndlessShard, createSampleSource } from './support/endless-shard.ts';
import { createReport, now, perSecond } from './support/figures.ts';

const PORT = 17_690;
const HOSTS = 100;
const SHARDS = 11;
const TTL_S = 900;
/** Longer runs would only need more memory: a row takes 5 KB. */
const ROUND_S = 1.5;
const WARM_UP_S = 0.5;
const AIM = 1.8;

const flags = benchFlags('redis', { seconds: 6 });
const report = createReport('redis', flags);
const source = createSampleSource();
const names = source.schema.series.map(seriesName);
const hosts = Array.from({ length: HOSTS }, (_, host) => host);

interface Writing {
  /** The number of rows written so far. */
  rows(): number;
  stop(): Promise<void>;
}

function vedette(): Writing {
  const clock = createRealClock();
  const random = createRandom('bench');
  const inspector = createInspector({ clock });
  const storage = parseStorageUrl(`redis://127.0.0.1:${PORT}`);
  if (storage.kind !== 'redis') throw new Error('the storage URL is not a Redis URL');
  const fail = (message: string): void => void process.stderr.write(`${message}\n`);
  const ports = { clock, random, inspector };
  const redis = openRedis({ ...ports, storage, id: 'bench/storage', links: createRedisLinks(storage), warn: fail });
  const second = Math.floor(Date.now() / 1000);
  const shards = new Map(
    Array.from({ length: SHARDS }, (_, shard): [ShardId, ReturnType<typeof createEndlessShard>] => {
      const own = hosts.filter((host) => host % SHARDS === shard);
      return [shard, createEndlessShard(shard, own, source, second)];
    }),
  );
  const changes = new Subject<void>();
  const directory = { self: 'bench' as BrokerId, clusterId: 'bench' as ClusterId, shards, changes };
  const readers = createShardReaders(directory, clock);
  const writers = createRowWriters({
    ...ports,
    directory,
    readers,
    store: redis.store,
    ttlMs: TTL_S * 1000,
    warn: console.warn,
  });
  return {
    rows: () => writers.rows(),
    async stop() {
      writers.stop();
      redis.stop();
    },
  };
}

function pipelines(): Writing {
  const client = new Client(PORT, '127.0.0.1');
  let second = Math.floor(Date.now() / 1000);
  let rows = 0;
  let isOver = false;

  function dataOf(host: number, at: number): string {
    const values = source.values(host, at);
    const m: Record<string, number[]> = {};
    names.forEach((name, series) => {
      m[name] = [values[series] ?? 0];
    });
    return JSON.stringify({ t: [at * 1000], m });
  }

  async function write(): Promise<void> {
    while (!isOver) {
      const at = second++;
      const pipeline = client.pipeline();
      for (const host of hosts) {
        const name = `host-${1_000 + host}`;
        const key = `monitor:metrics:${name}:${at}`;
        pipeline.hset(key, 'data', dataOf(host, at)).expire(key, TTL_S);
        pipeline.zadd(`monitor:index:metrics:${name}`, at, key).hset(`monitor:hosts:${name}`, 'last_seen', at);
      }
      await pipeline.exec();
      rows += HOSTS;
    }
  }

  // Two pipelines at a time: while the server processes one, the next is built.
  const lanes = [write(), write()];
  return {
    rows: () => rows,
    async stop() {
      isOver = true;
      await Promise.all(lanes);
      client.disconnect();
    },
  };
}

interface Round {
  readonly rowsPerSecond: number;
  /** Microseconds of processor time, and bytes, per row. */
  readonly clientCpu: number;
  readonly serverCpu: number;
  readonly memory: number;
}

const server = start(
  'redis-server',
  ['--port', `${PORT}`, '--bind', '127.0.0.1', '--save', '', '--dir', flags.directory],
  `${flags.directory}/redis.log`,
);
server.on('error', () => {
  process.stderr.write('vedette bench redis needs redis-server: apt-get install redis-server\n');
  process.exit(1);
});
await listening(PORT);
const control = new Client(PORT, '127.0.0.1');
const usedMemory = async (): Promise<number> => Number(/used_memory:(\d+)/.exec(await control.info('memory'))?.[1]);

async function measure(begin: () => Writing): Promise<Round> {
  await control.flushall('SYNC');
  const writing = begin();
  await sleep(WARM_UP_S * 1000);
  const before = { rows: writing.rows(), memory: await usedMemory(), server: cpuSeconds(server), at: now() };
  const own = process.cpuUsage();
  await sleep(ROUND_S * 1000);
  const { user, system } = process.cpuUsage(own);
  const seconds = (now() - before.at) / 1000;
  const rows = writing.rows() - before.rows;
  const used = cpuSeconds(server) - before.server;
  const memory = (await usedMemory()) - before.memory;
  await writing.stop();
  return {
    rowsPerSecond: rows / seconds,
    clientCpu: (user + system) / rows,
    serverCpu: (used * 1e6) / rows,
    memory: memory / rows,
  };
}

const variants = { vedette, 'pipelines of HSET EXPIRE ZADD HSET': pipelines } as const;
const rounds = new Map<string, Round[]>(Object.keys(variants).map((name) => [name, []]));
const count = Math.max(1, Math.round(flags.seconds / ROUND_S));
for (let round = 1; round <= count; round++) {
  for (const [name, begin] of Object.entries(variants)) {
    report.progress(`${name}: round ${round} of ${count}`);
    rounds.get(name)?.push(await measure(begin));
  }
}

const medianOf = (name: string, figure: keyof Round): number =>
  median((rounds.get(name) ?? []).map((round) => round[figure]));
const columns = (texts: readonly string[]): string => texts.map((text) => text.padStart(16)).join('');
report.heading(
  `${HOSTS} hosts × ${names.length} series`,
  columns(['rows', 'client CPU/row', 'server CPU/row', 'memory/row']),
);
for (const name of Object.keys(variants)) {
  const [rows, client, served, memory] = (['rowsPerSecond', 'clientCpu', 'serverCpu', 'memory'] as const).map(
    (figure) => medianOf(name, figure),
  ) as [number, number, number, number];
  const texts = [perSecond(rows), `${client.toFixed(1)} µs`, `${served.toFixed(1)} µs`, `${Math.round(memory)} B`];
  report.row(name, columns(texts), { rowsPerSecond: rows, clientCpu: client, serverCpu: served, memory });
}
const [ours = Number.NaN, plain = Number.NaN] = Object.keys(variants).map((name) => medianOf(name, 'rowsPerSecond'));
report.row('ratio', `${(ours / plain).toFixed(2)}   (goal: at least ${AIM})`, ours / plain);
report.end();
control.disconnect();
process.exit();
