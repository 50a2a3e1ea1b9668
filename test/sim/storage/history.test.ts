// level: slow
// Queries over memory and history of a whole cluster, on virtual time. Its memory holds only a small part of what was sent.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { bruteForce, type Sample } from '../../support/brute-force.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { settled } from '../../support/settled.ts';
import { CALL } from '../../support/calls.ts';
import { breakHistoryDisk, storedParts } from '../../support/stored-parts.ts';

const { AggregateRequest, MetricsRequest } = vedette.v1;
const test = suite('history of a cluster');
const MINUTE = 60_000;
const HOUR = 3_600_000;
/** Shortly before an hour ends. */
const START = Date.UTC(2026, 11, 17, 12) - 5_000;
const HOSTS = ['a', 'b', 'c', 'd'];
const EVERY = 20_000;
const timestamp = (ms: number) => ({ seconds: Math.floor(ms / 1_000), nanos: (ms % 1_000) * 1e6 });

const HISTORY_LIMITS = { ...limits.history };
const LOG_LIMITS = { ...limits.log };
test.after.each(() => {
  Object.assign(limits.history, HISTORY_LIMITS);
  Object.assign(limits.log, LOG_LIMITS);
});

/** Every host sends its rows between `from` and `to` through its own session. No session uses the broker `without`. */
async function send(cluster: World, from: number, to: number, sent: Sample[], without?: BrokerId): Promise<void> {
  let [batches, acknowledged] = [0, 0];
  const addresses = cluster.addresses.filter((_, at) => {
    const broker = `broker-${at + 1}` as BrokerId;
    return broker !== without && cluster.isRunning(broker);
  });
  HOSTS.forEach((host, n) => {
    const { inbox, outbox } = cluster.client(addresses[n % addresses.length] ?? '').reportMetrics();
    let last = 0;
    inbox.subscribe({
      next: ({ ackedSequence }) => {
        acknowledged += (ackedSequence ?? 0) - last;
        last = ackedSequence ?? 0;
      },
      error: () => {},
    });
    outbox.next({ hello: { agentId: `agent-${host}-${from}`, hostId: host, labels: {} } });
    for (let begin = from, sequence = 1; begin < to; begin += 200 * EVERY, sequence++) {
      const end = Math.min(to, begin + 200 * EVERY);
      const timestampsMs = Array.from({ length: Math.ceil((end - begin) / EVERY) }, (_, row) => begin + row * EVERY);
      const load = timestampsMs.map((time) => ((time / EVERY) * (n + 3)) % 101);
      const bytes = timestampsMs.map((time) => ((time - START + 24 * HOUR) / EVERY) * (n + 1));
      const columns = [
        { metric: 'load', unit: '1', values: load },
        { metric: 'io', unit: 'By', kind: vedette.v1.MetricKind.COUNTER, values: bytes },
      ];
      outbox.next({ batch: { sequence, frames: [{ timestampsMs, columns }] } });
      batches++;
      timestampsMs.forEach((time, row) => {
        sent.push({ host, series: 'load', group: host, time, value: load[row] ?? 0 });
        sent.push({ host, series: 'io', group: host, time, value: bytes[row] ?? 0 });
      });
    }
  });
  await cluster.until('everything is acknowledged', () => acknowledged === batches);
}

async function check(cluster: World, broker: BrokerId, sent: readonly Sample[]): Promise<void> {
  const [startMs, endMs] = [START - 20 * HOUR, START + HOUR];
  for (const [fn, metric, stepMs] of [
    ['count', 'load', null],
    ['avg', 'load', 600_000],
    ['increase', 'io', null],
    ['increase', 'io', 7_200_000],
    ['rate', 'io', 7_200_000],
    ['p90', 'load', HOUR],
  ] as const) {
    const query = {
      metric,
      function: fn,
      groupBy: ['host'],
      stepMs: stepMs ?? 0,
      startTime: timestamp(startMs),
      endTime: timestamp(endMs),
    };
    const { service } = cluster.broker(broker);
    const answer = await settled(cluster, service.aggregate(AggregateRequest.create(query), CALL));
    assert.equal([answer.complete, answer.incompleteReason], [true, '']);
    const request = { fn: parseFunction(fn), metrics: [], hosts: [], labels: {}, by: ['host'], top: null };
    const expected = bruteForce(
      { ...request, startMs, endMs, stepMs },
      sent.filter(({ series }) => series === metric),
    );
    let found = 0;
    for (const { group, timestampsMs = [], values = [], counts = [] } of answer.series ?? []) {
      (timestampsMs ?? []).forEach((time, row) => {
        const step = stepMs === null ? 0 : (time - Math.floor(startMs / stepMs) * stepMs) / stepMs;
        const cell = expected.get(`${group?.['host']}/${step}`);
        found++;
        assert.is(counts?.[row], cell?.samples, `${fn}: samples of ${group?.['host']} in step ${step}`);
        const distance = Math.abs((values?.[row] ?? 0) - (cell?.value ?? 0));
        assert.ok(distance <= 0.004 * Math.abs(cell?.value ?? 0), `${fn}: ${values?.[row]}, not ${cell?.value}`);
      });
    }
    assert.is(found, [...expected.values()].filter(({ value }) => !Number.isNaN(value)).length, `${fn}: steps`);
  }
  const times: number[] = [];
  for (let pageToken = ''; times.length === 0 || pageToken !== ''; ) {
    const request = MetricsRequest.create({ hostId: 'b', startTime: timestamp(startMs), pageToken, maxRows: 1_000 });
    const page = await settled(cluster, cluster.broker(broker).service.getMetrics(request, CALL));
    assert.is(page.complete, true, page.incompleteReason ?? '');
    times.push(...(page.frame?.timestampsMs ?? []));
    pageToken = page.nextPageToken ?? '';
  }
  const own = sent.filter(({ host, series, time }) => host === 'b' && series === 'load' && time >= startMs);
  assert.equal(
    times,
    own.map(({ time }) => time).sort((a, b) => a - b),
  );
}

test('a query over a day combines rows from memory, log and files, also after a crash', async () => {
  const cluster = createWorld({
    brokers: 3,
    shards: 2,
    replicas: 3,
    seed: 1,
    startMs: START,
    memoryBytes: 60_000,
    history: true,
  });
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', () => cluster.ids.every((id) => cluster.broker(id).health().ready));
  const sent: Sample[] = [];
  await send(cluster, START - 20 * HOUR, START - HOUR, sent);
  assert.equal(storedParts(cluster, 'broker-1' as BrokerId), []);
  await check(cluster, 'broker-1' as BrokerId, sent);

  // The hour ends, which completes the parts (the files of the history).
  await cluster.advance(6_000);
  await send(cluster, START - HOUR, START, sent);
  await cluster.until('all have stored the parts', () =>
    cluster.ids.every((id) => storedParts(cluster, id).length === 2),
  );
  const [first, ...others] = cluster.ids.map((id) =>
    storedParts(cluster, id)
      .map(({ shard, first: from, last }) => [shard, from, last])
      .sort(),
  );
  for (const other of others) assert.equal(other, first, 'all replicas store the same parts');
  for (const broker of cluster.ids) await check(cluster, broker, sent);

  cluster.crash('broker-2' as BrokerId);
  cluster.start('broker-2' as BrokerId);
  await cluster.until('it is back', () => cluster.broker('broker-2' as BrokerId).health().ready);
  await check(cluster, 'broker-2' as BrokerId, sent);
  assert.equal(cluster.failures, []);
});

for (const trouble of ['none', 'cannot write', 'crashes'] as const)
  test(`the leader writes a file and the others copy it, or write it themselves; trouble of the leader: ${trouble}`, async () => {
    let written = 0;
    const cluster = createWorld({
      ...{ brokers: 3, shards: 1, replicas: 3, seed: 1, startMs: START, memoryBytes: 60_000, history: true },
      aroundHistory: (store) => ({
        ...store,
        async store(shard, part, rows, copy) {
          await store.store(shard, part, rows, copy);
          if (!copy) written++;
        },
      }),
    });
    for (const broker of cluster.ids) cluster.start(broker);
    await cluster.until('all are ready', () => cluster.ids.every((id) => cluster.broker(id).health().ready));
    const sent: Sample[] = [];
    await send(cluster, START - 5 * HOUR, START - HOUR, sent);
    const leader = cluster.broker(cluster.ids[0] as BrokerId).view.status().shards[0]?.leader as BrokerId;
    const followers = cluster.ids.filter((id) => id !== leader);
    if (trouble !== 'none') breakHistoryDisk(cluster, leader);

    await cluster.advance(6_000);
    await send(cluster, START - HOUR, START, sent);
    if (trouble === 'crashes') cluster.crash(leader);
    const withinMs = trouble === 'cannot write' ? limits.history.leaderWaitMs + 5_000 : 5_000;
    await cluster.until('both have it', () => followers.every((id) => storedParts(cluster, id).length === 1), withinMs);
    await cluster.advance(100);
    if (trouble === 'none') assert.is(written, 1);
    const [one, other] = followers.map((id) => storedParts(cluster, id, 'minute')[0]);
    assert.equal([one?.fromMs, one?.toMs, other], [START - 5 * HOUR, START - HOUR - EVERY, one]);
    for (const id of followers) await check(cluster, id, sent);
  });

test('queries for old rows wait for their turn, and are refused if too many are waiting', async () => {
  const options = { brokers: 1, shards: 1, replicas: 1, seed: 1, startMs: START, memoryBytes: 60_000, history: true };
  const cluster = createWorld(options);
  const id = 'broker-1' as BrokerId;
  cluster.start(id);
  await cluster.until('it is ready', () => cluster.broker(id).health().ready);
  await send(cluster, START - 20 * HOUR, START - HOUR, []);
  const request = MetricsRequest.create({ hostId: 'b', startTime: timestamp(START - 20 * HOUR), maxRows: 1 });
  const { waitingMax } = limits.history.queries;
  const ask = () =>
    cluster
      .broker(id)
      .service.getMetrics(request, CALL)
      .then(({ frame }) => frame?.timestampsMs?.[0], describeError);
  const answers = await settled(cluster, Promise.all(Array.from({ length: 2 * waitingMax }, ask)));
  assert.equal(
    [...new Set(answers)],
    [START - 20 * HOUR, `too many queries: ${waitingMax} are waiting; try again later`],
  );
  assert.is(await settled(cluster, ask()), START - 20 * HOUR);
});

test('a host that ends early adds to the rate of its group only while it reports, across files and memory', async () => {
  const cluster = createWorld({
    brokers: 1,
    shards: 1,
    replicas: 1,
    seed: 5,
    startMs: START,
    memoryBytes: 2_000,
    history: true,
  });
  const broker = 'broker-1' as BrokerId;
  cluster.start(broker);
  await cluster.until('it is ready', () => cluster.broker(broker).health().ready);
  const { inbox, outbox } = cluster.client(cluster.addresses[0] ?? '').reportMetrics();
  let isAcknowledged = false;
  inbox.subscribe(({ ackedSequence }) => (isAcknowledged ||= ackedSequence === 1));
  /** A counter that grows by 1 a second, sampled every 5 minutes. */
  const frame = (hostId: string, rows: number) => {
    const values = Array.from({ length: rows }, (_, row) => row * 300);
    const columns = [{ metric: 'io', unit: 'By', kind: vedette.v1.MetricKind.COUNTER, values }];
    return { hostId, timestampsMs: values.map((seconds) => START - 20 * HOUR + seconds * 1_000), columns };
  };
  outbox.next({ hello: { agentId: 'forwarder' } });
  outbox.next({ batch: { sequence: 1, frames: [frame('early', 11), frame('late', 201)] } });
  await cluster.until('it is acknowledged', () => isAcknowledged);

  const query = { metric: 'io', function: 'rate', startTime: timestamp(START - 20 * HOUR), endTime: timestamp(START) };
  const { series } = await settled(
    cluster,
    cluster.broker(broker).service.aggregate(AggregateRequest.create(query), CALL),
  );
  // They grow by 3,000 and 60,000 in 60,000 s.
  assert.ok(Math.abs((series?.[0]?.values?.[0] ?? 0) - 1.05) < 0.01, `${series?.[0]?.values?.[0]}`);
});

test('files with many series grow, and all replicas end them alike', async () => {
  Object.assign(limits.history, { partValuesMin: 1, partValuesMax: 4_000 });
  const longest: number[] = [];
  for (const partSeriesValues of [0, 2_000]) {
    Object.assign(limits.history, { partSeriesValues });
    const cluster = createWorld({
      brokers: 3,
      shards: 2,
      replicas: 3,
      seed: 2,
      startMs: START + MINUTE,
      history: true,
    });
    for (const broker of cluster.ids) cluster.start(broker);
    await cluster.until('all are ready', () => cluster.ids.every((each) => cluster.broker(each).health().ready));
    for (let hour = 14; hour > 0; hour--) await send(cluster, START - hour * HOUR, START - (hour - 1) * HOUR, []);
    await cluster.advance(5_000);
    const [parts = [], ...others] = cluster.ids.map((broker) => storedParts(cluster, broker));
    assert.equal(others, [parts, parts]);
    longest.push(Math.max(...parts.map(({ fromMs, toMs }) => toMs - fromMs)));
  }
  const [plainMs = 0, grownMs = 0] = longest;
  assert.ok(plainMs > 0 && grownMs >= 1.5 * plainMs, longest.join());
});

test('a broker that replaces a lost one also takes over the history', async () => {
  // Parts end after a few rows, and the log is cut soon. So the new broker gets a snapshot in the middle of a part.
  Object.assign(limits.history, { partValuesMin: 4_000, partValuesMax: 4_000 });
  const cluster = createWorld({
    brokers: 3,
    shards: 2,
    replicas: 3,
    joiners: 1,
    seed: 2,
    startMs: START,
    memoryBytes: 60_000,
    history: true,
    snapshots: { everyBytes: 2_000, horizonMs: 50, tailBytesMin: 64, tailBytesMax: 64 },
  });
  const id = (number: number) => `broker-${number}` as BrokerId;
  const [first, lost, last, joining] = [id(1), id(2), id(3), id(4)];
  const filesAt = (broker: BrokerId) =>
    storedParts(cluster, broker)
      .map(({ shard, first: from, last: to }) => `${shard}: ${from}-${to}`)
      .sort();
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', () => cluster.ids.every((each) => cluster.broker(each).health().ready));
  const sent: Sample[] = [];
  for (let hour = 20; hour > 4; hour -= 2) await send(cluster, START - hour * HOUR, START - (hour - 2) * HOUR, sent);
  await cluster.until('parts are stored', () => storedParts(cluster, first).length > 2);

  cluster.crash(lost);
  await settled(cluster, cluster.join(joining, first));
  await settled(cluster, cluster.broker(first).admin.removeBroker(lost));
  const shards = () => cluster.broker(joining).groups.filter((group) => group.id !== 'control');
  const hasSnapshots = () => shards().length === 2 && shards().every(({ status }) => status.firstIndex > 1);
  await cluster.until('it has a snapshot of each shard', hasSnapshots, 120_000);
  await check(cluster, joining, sent);

  for (let hour = 4; hour > 0; hour -= 2) await send(cluster, START - hour * HOUR, START - (hour - 2) * HOUR, sent);
  await cluster.until(
    'it has stored the same parts',
    () => filesAt(joining).length > 2 && filesAt(joining).join() === filesAt(last).join(),
    180_000,
  );
  const isForgotten = () => cluster.broker(first).view.node(lost)?.membership !== 'leaving';
  await cluster.until('the lost broker has no replicas', isForgotten, 120_000);
  cluster.crash(first);
  await cluster.advance(3_000);
  await cluster.until('the others lead', () => [last, joining].every((each) => cluster.broker(each).health().ready));
  await check(cluster, joining, sent);
});

test('the only replica of a shard is removed when the new one has all rows, including those that were in no file', async () => {
  Object.assign(limits.history, { partValuesMin: 1e6, partValuesMax: 1e6 });
  const cluster = createWorld({
    brokers: 1,
    shards: 2,
    replicas: 1,
    joiners: 1,
    seed: 4,
    startMs: START,
    memoryBytes: 60_000,
    history: true,
    snapshots: { everyBytes: 2_000, horizonMs: 50, tailBytesMin: 64, tailBytesMax: 64 },
  });
  const [old, successor] = ['broker-1', 'broker-2'] as BrokerId[] as [BrokerId, BrokerId];
  cluster.start(old);
  await cluster.until('it is ready', () => cluster.broker(old).health().ready);
  const sent: Sample[] = [];
  await send(cluster, START - 20 * HOUR, START - 18 * HOUR, sent);
  await cluster.advance(6_000);
  // The first hour is in a file, and has left the log. These rows stay in the log.
  for (let hour = 18; hour > 10; hour -= 2) await send(cluster, START - hour * HOUR, START - (hour - 2) * HOUR, sent);

  await settled(cluster, cluster.join(successor, old));
  await settled(cluster, cluster.broker(old).admin.removeBroker(old));
  await cluster.until('the shards have moved', () => cluster.broker(old).shards.size === 0, 120_000);
  await check(cluster, successor, sent);
});

test('a broker that was cut off, and then received a snapshot, never reports a partial result as complete', async () => {
  Object.assign(limits.history, { partValuesMin: 4_000, partValuesMax: 4_000 });
  let allowCopies = () => {};
  const allowed = new Promise<void>((resolve) => (allowCopies = resolve));
  const cluster = createWorld({
    aroundHistory: (store) => ({ ...store, adopt: (...copy) => allowed.then(() => store.adopt(...copy)) }),
    brokers: 3,
    shards: 1,
    replicas: 3,
    seed: 3,
    startMs: START,
    memoryBytes: 60_000,
    history: true,
    snapshots: { everyBytes: 2_000, horizonMs: 50, tailBytesMin: 64, tailBytesMax: 64 },
  });
  const others = ['broker-1', 'broker-2'] as BrokerId[];
  const away = 'broker-3' as BrokerId;
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', () => cluster.ids.every((id) => cluster.broker(id).health().ready));
  const sent: Sample[] = [];
  await send(cluster, START - 20 * HOUR, START - 18 * HOUR, sent);
  const log = () => cluster.broker(away).groups.find(({ id }) => id !== 'control')?.status;
  const last = log()?.lastIndex ?? 0;
  for (const other of others) cluster.cut(away, other);
  for (let hour = 18; hour > 0; hour -= 2)
    await send(cluster, START - hour * HOUR, START - (hour - 2) * HOUR, sent, away);
  for (const other of others) cluster.heal(away, other);
  await cluster.until('it has received a snapshot', () => (log()?.firstIndex ?? 0) > last + 1);

  const count = async () => {
    const request = {
      metric: 'load',
      function: 'count',
      startTime: timestamp(START - 20 * HOUR),
      endTime: timestamp(START),
    };
    const query = AggregateRequest.create({ ...request, consistency: vedette.v1.Consistency.EVENTUAL });
    const { complete, series } = await settled(cluster, cluster.broker(away).service.aggregate(query, CALL));
    return complete === true ? series?.[0]?.values?.[0] : null;
  };
  const lacking = () =>
    cluster
      .broker(others[0] ?? away)
      .view.status()
      .missingHistory?.map(({ broker, copyingShards }) => [broker, copyingShards]);
  assert.is(await count(), null, 'it says that rows are missing');
  await cluster.until('the others know it', () => lacking() !== undefined);
  assert.equal(lacking(), [[away, 1]]);
  allowCopies();
  let counted: number | null | undefined = null;
  for (let seconds = 0; counted === null; seconds++) {
    assert.ok(seconds < 180, 'the result is still incomplete after three minutes');
    await cluster.advance(1_000);
    counted = await count();
  }
  assert.is(counted, sent.length / 2);
  await cluster.until('the others know that it has everything', () => lacking() === undefined, 180_000);
});

test('writes are refused when unwritten history has filled the log, and accepted again when it is written', async () => {
  Object.assign(limits.history, { partValuesMin: 1_000, partValuesMax: 1_000 });
  Object.assign(limits.log, { segmentBytes: 8_000, preallocateBytes: 0, spareSegments: 1, bytesMax: 150_000 });
  const snapshots = { everyBytes: 2_000, horizonMs: 50, tailBytesMin: 64, tailBytesMax: 64 };
  const options = { brokers: 1, shards: 1, replicas: 1, seed: 1, startMs: START, memoryBytes: 20_000, history: true };
  const cluster = createWorld({ ...options, snapshots });
  const id = 'broker-1' as BrokerId;
  cluster.start(id);
  const health = () => cluster.broker(id).health();
  await cluster.until('it is ready', () => health().ready);
  const repair = breakHistoryDisk(cluster, id);
  const sent: Sample[] = [];
  let from = START - 20 * HOUR;
  for (; health().ready; from += HOUR / 2) {
    assert.ok(from < START - HOUR, 'the log has not reached its limit');
    await send(cluster, from, from + HOUR / 2, sent);
    await cluster.advance(1_000);
  }
  assert.equal(health().reasons, [
    'the disk is full or read-only, or the log has reached its limit: writes are refused',
  ]);

  repair();
  await cluster.until('it accepts writes again', () => health().ready, 120_000);
  await send(cluster, from, from + HOUR, sent);
  await check(cluster, id, sent);
});

/** A cluster with room for all rows, which has got six hours of them shortly before the hour ends. */
async function withSixHours(history: boolean) {
  const cluster = createWorld({ brokers: 1, shards: 2, replicas: 1, seed: 1, startMs: START, history });
  const broker = 'broker-1' as BrokerId;
  cluster.start(broker);
  await cluster.until('it is ready', () => cluster.broker(broker).health().ready);
  const sent: Sample[] = [];
  for (let hour = 6; hour > 0; hour--) await send(cluster, START - hour * HOUR, START - (hour - 1) * HOUR, sent);
  /** The hours of rows that each host has in memory. */
  const hoursInMemory = () =>
    [...cluster.broker(broker).shards.values()].flatMap(({ window }) =>
      [...window.hostIds()].map((host) => {
        const { timestamps } = window.read(host, 0, START, () => false, Number.POSITIVE_INFINITY);
        return (timestamps.length * EVERY) / HOUR;
      }),
    );
  return { cluster, broker, sent, hoursInMemory };
}

test('rows that are in files leave memory after an hour, however much room there is', async () => {
  const { cluster, broker, sent, hoursInMemory } = await withSixHours(true);
  await cluster.advance(2 * MINUTE);
  const hours = hoursInMemory();
  assert.ok(hours.length === HOSTS.length && hours.every((kept) => kept > 1 && kept < 2.5), hours.join());
  await check(cluster, broker, sent);

  cluster.clockOf(broker).jump(2 * HOUR);
  await cluster.advance(MINUTE);
  assert.is(cluster.broker(broker).figures().windowBytes, 0);
  await check(cluster, broker, sent);
});

test('old rows stay in memory until their files can be written', async () => {
  const { cluster, broker, sent, hoursInMemory } = await withSixHours(true);
  const heal = breakHistoryDisk(cluster, broker);
  await cluster.advance(2 * MINUTE);
  assert.equal(hoursInMemory(), [6, 6, 6, 6]);
  await check(cluster, broker, sent);

  heal();
  await cluster.advance(3 * MINUTE);
  assert.ok(hoursInMemory().every((kept) => kept < 2.5));
  await check(cluster, broker, sent);
});

test('a broker without a history keeps old rows in memory', async () => {
  const { cluster, broker, sent, hoursInMemory } = await withSixHours(false);
  await cluster.advance(2 * MINUTE);
  assert.equal(hoursInMemory(), [6, 6, 6, 6]);
  await check(cluster, broker, sent);
});

test.run();
