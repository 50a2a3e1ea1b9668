// Writing rows from the logs of shards to Redis: real writers with a fake log, a storage in memory, and virtual time.
import { strict as assert } from 'node:assert';
import { Subject } from 'rxjs';
import { test } from 'uvu';
import type { Directory } from '../../../src/actors/cluster/shard/directory.ts';
import { createRowWriters } from '../../../src/actors/storage/redis/row-writers.ts';
import { createRedisReads } from '../../../src/actors/storage/redis/redis-reads.ts';
import type { Redis } from '../../../src/actors/storage/redis/open-redis.ts';
import type { Shard } from '../../../src/actors/cluster/shard/shard.ts';
import type { HostState } from '../../../src/core/data/model/frame.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { block, createFakeReplica, FakeLog, hostRecord, series } from '../../support/fake-shard.ts';
import { createMemoryRowStore } from '../../../scenarios/engine/world/memory-row-store.ts';
import { createShardReaders } from '../../../src/actors/cluster/shard/shard-readers.ts';

const CPU = series('cpu');
const DISK = series('disk', { device: 'vda' });
const TTL_MS = 900_000;

/** Two brokers with replicas of one shard. */
function setUp() {
  const clock = createVirtualClock();
  const store = createMemoryRowStore(clock, TTL_MS);
  const log = new FakeLog(0);
  const ids = ['broker-1', 'broker-2'] as BrokerId[];
  const changes = ids.map(() => new Subject<void>());
  const replicas = ids.map(() => createFakeReplica({ log, clock, members: ids }));
  const writers = ids.map((self, at) => {
    const directory = {
      self,
      clusterId: 'cluster-of-tests',
      shards: new Map([[0, replicas[at]]]),
      changes: changes[at],
    } as unknown as Directory;
    const inspector = createInspector({ clock });
    const readers = createShardReaders(directory, clock);
    return createRowWriters({
      directory,
      readers,
      store,
      ttlMs: TTL_MS,
      clock,
      random: createRandom(self),
      inspector,
      warn() {},
    });
  });
  const apply = () => replicas.forEach((replica) => replica.applyTo(log.entries.length));
  let term = 1;
  const world = {
    clock,
    store,
    log,
    writers,
    replicas,
    changes,
    /** Makes both replicas apply all entries. */
    apply,
    lead(leader: string) {
      term++;
      replicas.forEach((replica, at) => {
        const serving = ids[at] === leader;
        const role = serving ? 'leader' : 'follower';
        replica.setStatus({ term, role, serving, leader: leader as BrokerId, commit: log.entries.length });
        changes[at]?.next();
      });
    },
    /** Commits a row whose time is now plus `offsetMs`. */
    report(host: string, value: number, offsetMs = 0, definitions = [CPU]) {
      const now = clock.now();
      const rows = block(
        log.schema(host, definitions),
        [now + offsetMs],
        definitions.map(() => [value]),
      );
      log.append(now, [rows], [hostRecord(host, 'online', now, { labels: { zone: 'a' } })]);
      apply();
    },
    rows: (host: string) => Object.fromEntries(store.content.get(host as HostId)?.rows ?? []),
    fields: (host: string) => store.content.get(host as HostId)?.fields ?? {},
    /** The values of a host in the storage, by time. */
    values(host: string): Record<string, number> {
      const all = [...(store.content.get(host as HostId)?.rows.values() ?? [])].map((data) => JSON.parse(data));
      return Object.fromEntries(all.flatMap(({ t, m }) => t.map((time: number, at: number) => [time, m.cpu?.[at]])));
    },
  };
  world.lead('broker-1');
  return world;
}

test('committed rows are written together with the details of their host', () => {
  const { clock, report, rows, fields } = setUp();
  const second = Math.floor(clock.now() / 1000);
  const at = second * 1000;
  clock.advance(at + 1000 - clock.now());
  report('a', 7, 0, [DISK, CPU]);
  clock.advance(100);
  assert.deepEqual(rows('a'), { [second + 1]: `{"t":[${at + 1000}],"m":{"cpu":[7],"disk{device=vda}":[7]}}` });
  const {
    first_seen,
    last_seen,
    newest,
    state,
    labels,
    series: seriesJson,
    term,
    index,
  } = fields('a') as Record<string, string>;
  assert.deepEqual(
    [first_seen, last_seen, newest, state, labels],
    [...Array(3).fill(`${second + 1}`), 'online', '{"zone":"a"}'],
  );
  assert.deepEqual(Object.keys(JSON.parse(seriesJson ?? '')), ['cpu', 'disk{device=vda}']);
  assert.deepEqual([term, index], ['2', '1']);
});

test('a second whose samples arrive in parts has all of them, even after another broker became the leader', () => {
  const { clock, report, values, lead, writers } = setUp();
  clock.advance(1000 - (clock.now() % 1000));
  const start = clock.now();
  report('a', 1);
  clock.advance(300);
  report('a', 2);
  clock.advance(300);
  lead('broker-2');
  report('a', 3);
  clock.advance(300);
  assert.deepEqual(values('a'), { [start]: 1, [start + 300]: 2, [start + 600]: 3 });
  report('a', 0, -700, [DISK]);
  clock.advance(100);
  assert.equal(Object.keys(values('a')).length, 4, 'a sample of another series, between two others');
  assert.deepEqual(
    writers.map((writer) => writer.rows()),
    [2, 2],
  );
});

test('the units and kinds of series stay if the first write of a new leader has no rows', () => {
  const { clock, report, fields, lead, log, apply } = setUp();
  report('a', 1);
  clock.advance(1000);
  const before = fields('a')['series'];
  assert.match(before ?? '', /cpu/);
  lead('broker-2');
  clock.advance(1000);
  log.append(clock.now(), [], [hostRecord('a', 'offline', clock.now())]);
  apply();
  clock.advance(1000);
  assert.deepEqual([fields('a')['state'], fields('a')['series']], ['offline', before]);
  report('a', 1, 0, [DISK]);
  clock.advance(1000);
  assert.deepEqual(Object.keys(JSON.parse(fields('a')['series'] ?? '')), ['cpu', 'disk{device=vda}']);
});

test('lost rows are written again from the log, including those of silent hosts', () => {
  const { clock, report, values, store } = setUp();
  for (let n = 0; n < 20; n++) {
    report('a', n);
    if (n < 10) report('b', n);
    clock.advance(1000);
  }
  const before = [values('a'), values('b')];
  assert.equal(Object.keys(before[0] ?? {}).length, 20);
  store.content.clear();
  clock.advance(2 * limits.redis.comparePositionsMs);
  assert.deepEqual([values('a'), values('b')], before, 'nobody has reported since');
  store.content.delete('a' as HostId);
  report('b', 99);
  report('a', 99);
  clock.advance(100);
  assert.equal(Object.keys(values('a')).length, 21);
});

test('while the storage fails no rows are queued in memory, and afterwards none is missing', () => {
  const { clock, report, values, store, writers } = setUp();
  report('a', 0);
  clock.advance(1000);
  store.failure = new Error('OOM');
  for (let n = 1; n <= 300; n++) {
    report('a', n);
    clock.advance(1000);
  }
  assert.equal(writers[0]?.problem(), 'OOM');
  assert.ok((writers[0]?.lagMs() ?? 0) > 290_000);
  store.failure = null;
  clock.advance(limits.redis.writeRetryMaxMs + 500);
  assert.equal(Object.keys(values('a')).length, 301);
  assert.deepEqual([writers[0]?.problem(), writers[0]?.lagMs()], ['', 0]);
});

test('the lag is the age of the oldest entry that is not written yet', () => {
  const { clock, report, store, writers } = setUp();
  report('a', 1);
  clock.advance(1000);
  store.delayMs = 25;
  for (let n = 0; n < 500; n++) {
    report(`a${n % 50}`, n);
    clock.advance(20);
    const lag = writers[0]?.lagMs() ?? 0;
    assert.ok(lag > 0 && lag < 200, `the lag is ${lag} ms, although all rows are written`);
  }
  store.delayMs = 10_000;
  report('a', 1);
  clock.advance(5000);
  assert.ok((writers[0]?.lagMs() ?? 0) >= 5000);
});

test('the lag is unknown until a new leader has asked the storage, and after the storage has lost rows', () => {
  const { clock, report, store, writers, lead } = setUp();
  const pass = (seconds: number) => {
    for (let n = 0; n < seconds; n++) {
      report('a', n);
      clock.advance(1000);
    }
  };
  pass(1);
  store.failure = new Error('away');
  pass(20);
  assert.ok(writers[0]?.isLagKnown());
  lead('broker-2');
  pass(1);
  assert.equal(writers[1]?.isLagKnown(), false);
  store.failure = null;
  clock.advance(limits.redis.writeRetryMaxMs + 500);
  assert.deepEqual([writers[1]?.isLagKnown(), writers[1]?.lagMs()], [true, 0]);

  store.content.clear();
  store.delayMs = 500;
  pass(1);
  assert.equal(writers[1]?.isLagKnown(), false);
  while (!writers[1]?.isLagKnown()) clock.advance(10);
  assert.ok((writers[1]?.lagMs() ?? 0) > 20_000);
});

test('a lost host is written again at once, even if others have many newer rows', () => {
  const { clock, report, store, values, writers } = setUp();
  const many = Array.from({ length: 60 }, (_, n) => series(`m${n}`));
  report('a', 1);
  for (let n = 0; n < 600; n++) {
    report('b', n, 0, many);
    clock.advance(1000);
  }
  report('a', 2);
  clock.advance(1000);
  assert.equal(Object.keys(values('a')).length, 2);
  store.content.delete('a' as HostId);
  clock.advance(limits.redis.comparePositionsMs + 500);
  assert.equal(Object.keys(values('a')).length, 2);
  assert.equal(writers[0]?.lagMs(), 0);
});

test('there is a pause between attempts if the storage refuses every write', () => {
  const { clock, report, store } = setUp();
  const { write } = store;
  store.write = (writer, writes, done) =>
    write(writer, [], () =>
      done(
        null,
        writes.map(({ host }) => ({ host, position: null, otherCluster: '' })),
      ),
    );
  report('a', 1);
  clock.advance(60_000);
  assert.ok(store.writes > 10 && store.writes < 200, `${store.writes} writes in a minute`);
});

test('when the storage is back, all shards report it as ready, even those without new rows', () => {
  const { clock, report, store, writers } = setUp();
  report('a', 0);
  clock.advance(1000);
  store.failure = new Error('away');
  clock.advance(2 * limits.redis.comparePositionsMs);
  assert.equal(writers[0]?.problem(), 'away');
  store.failure = null;
  clock.advance(limits.redis.writeRetryMaxMs);
  assert.deepEqual([writers[0]?.problem(), writers[0]?.lagMs()], ['', 0]);
});

test('after an outage longer than the TTL, expired rows are not written', () => {
  const { clock, report, values, store } = setUp();
  store.failure = new Error('away');
  for (let n = 0; n < 100; n++) {
    report('a', n);
    clock.advance(15_000);
  }
  store.failure = null;
  clock.advance(5_000);
  const count = Object.keys(values('a')).length;
  assert.ok(count >= 59 && count <= 60, `${count} rows`);
});

test('a former leader that does not know yet that it was replaced cannot overwrite newer rows', () => {
  const { clock, report, replicas, changes, values, lead, fields } = setUp();
  report('a', 1);
  clock.advance(1000);
  // The first broker does not know of the change.
  Object.assign(changes[0] as object, { next() {} });
  lead('broker-2');
  replicas[0]?.setStatus({ role: 'leader', serving: true, term: 2 });
  report('a', 2);
  clock.advance(1000);
  report('a', 3);
  clock.advance(1000);
  assert.equal(Object.keys(values('a')).length, 3);
  assert.equal(fields('a')['term'], `${replicas[1]?.raft.status.term}`);
});

test('the rows of a deleted host leave the storage, which is not read for that name until all would have expired', async () => {
  const { clock, replicas, apply, log, report, store, writers } = setUp();
  const [rowWriters] = writers;
  const [shard] = replicas;
  if (rowWriters === undefined || shard === undefined) throw new Error('the first broker leads');
  const redis = { store, storage: { ttlMs: TTL_MS }, primary: { state: 'ready' } } as unknown as Redis;
  const reads = createRedisReads({ self: 'b1' as BrokerId, redis, writers: rowWriters, clock });
  const host = 'a' as HostId;
  /** The number of rows in the result. Null if the brokers' own rows must be read instead. */
  async function read(): Promise<number | null> {
    const range = { startMs: 0, endMs: clock.now() };
    const found = reads.rows(shard as Shard, host, range, () => true, 100);
    for (let turn = 0; turn < 50; turn++) {
      clock.advance(1);
      await Promise.resolve();
    }
    return (await found)?.timestamps.length ?? null;
  }
  const change = (state: HostState, firstSeenMs: number) => {
    log.append(clock.now(), [], [hostRecord(host, state, clock.now(), { firstSeenMs, forgottenIndex: 2 })]);
    apply();
    clock.advance(1_000);
  };
  const began = clock.now();
  report('a', 1);
  clock.advance(1_000);
  assert.equal(await read(), 1);
  change('retired', began);
  assert.equal(store.content.get(host)?.rows.size, 0);
  assert.equal(await read(), null);
  const returned = clock.now();
  change('online', returned);
  assert.equal(await read(), null);
  clock.advance(TTL_MS);
  change('online', returned);
  report('a', 1);
  clock.advance(1_000);
  assert.equal(await read(), 1, 'they have expired');
});

test('if another cluster writes the same host, the error names it; when it stops, this cluster takes over', () => {
  const { clock, report, values, store, writers } = setUp();
  const lastSeen = Math.floor(clock.now() / 1000);
  const write = { host: 'a' as HostId, before: null, after: 900, lastSeen, rows: [], fields: [] };
  store.write({ cluster: 'other' as never, term: 9 }, [write], () => {});
  clock.advance(10);
  report('a', 1);
  report('b', 1);
  clock.advance(1000);
  assert.match(writers[0]?.problem() ?? '', /cluster other writes to the same hosts.*prefix/);
  assert.equal(Object.keys(values('b')).length, 1, 'the others are written');
  clock.advance(2 * limits.redis.otherSilentMs);
  assert.equal(Object.keys(values('a')).length, 1);
  assert.equal(writers[0]?.problem(), '');
});

test('after the storage has lost rows and refused a write, queries do not use it until they are written again', async () => {
  const { clock, replicas, report, store, writers } = setUp();
  const [rowWriters] = writers;
  const [shard] = replicas;
  if (rowWriters === undefined || shard === undefined) throw new Error('the first broker leads');
  const redis = { store, storage: { ttlMs: TTL_MS }, primary: { state: 'ready' } } as unknown as Redis;
  const reads = createRedisReads({ self: 'b1' as BrokerId, redis, writers: rowWriters, clock });
  report('a', 1);
  clock.advance(1_000);
  store.content.clear();
  // The writer can neither find out what is lost, nor report an error.
  const { positions } = store;
  const held: (() => void)[] = [];
  store.positions = (...request) => void held.push(() => positions(...request));
  report('a', 2);
  clock.advance(100);
  async function read(): Promise<number | null> {
    const found = reads.rows(shard as Shard, 'a' as HostId, { startMs: 0, endMs: clock.now() }, () => true, 100);
    for (let turn = 0; turn < 50; turn++) {
      clock.advance(limits.redis.catchUpMs / 20);
      await Promise.resolve();
    }
    return (await found)?.timestamps.length ?? null;
  }
  assert.equal(await read(), null);
  store.positions = positions;
  for (const answer of held) answer();
  assert.equal(await read(), 2);
});

test.run();
