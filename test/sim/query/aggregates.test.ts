// level: full
// Aggregates, top k, batches and streams of a whole cluster, on virtual time: five brokers, each with some of the shards, so that every
// answer is put together from several of them.
import { ReplaySubject, Subject } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { bruteForce, type Sample } from '../../support/brute-force.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { settled } from '../../support/settled.ts';
import { CALL } from '../../support/calls.ts';

const { AggregateRequest, TopKRequest, BatchMetricsRequest, MetricsRequest, Consistency } = vedette.v1;
const test = suite('aggregates of a cluster');
const REGIONS = ['eu', 'us', 'asia'];
const SECONDS = 30;
const FROM = 1_700_000_000_000 - SECONDS * 1_000;
const hosts = Array.from({ length: 24 }, (_, at) => ({
  id: `host-${at}`,
  region: REGIONS[at % 3] ?? '',
  loadAt: (second: number) => ((at * 31 + second * 7) % 97) / 4,
}));
const timestamp = (ms: number) => ({ seconds: Math.floor(ms / 1_000), nanos: (ms % 1_000) * 1e6 });
const RANGE = { startTime: timestamp(FROM), endTime: timestamp(FROM + SECONDS * 1_000 - 1) };
const SAMPLES: readonly Sample[] = hosts.flatMap(({ id, region, loadAt }) =>
  Array.from({ length: SECONDS }, (_, second) => ({
    host: id,
    series: 'load',
    group: region,
    time: FROM + second * 1_000,
    value: loadAt(second),
  })),
);

async function refusal(cluster: World, promise: Promise<unknown>): Promise<VedetteError> {
  return settled(cluster, promise).then(
    () => assert.unreachable('the call was answered') as never,
    (error: unknown) => {
      assert.instance(error, VedetteError);
      return error as VedetteError;
    },
  );
}

/** A cluster to which every host has reported half a minute of `load`. */
async function started(seed: number): Promise<World> {
  const cluster = createWorld({ brokers: 5, shards: 8, replicas: 3, seed });
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', () => cluster.ids.every((id) => cluster.broker(id).health().ready));
  const timestampsMs = Array.from({ length: SECONDS }, (_, second) => FROM + second * 1_000);
  let acknowledged = 0;
  hosts.forEach(({ id, region, loadAt }, n) => {
    const { inbox, outbox } = cluster.client(cluster.addresses[n % 5] ?? '').reportMetrics();
    inbox.subscribe({ next: ({ ackedSequence }) => (acknowledged += ackedSequence), error: () => {} });
    const columns = [{ metric: 'load', unit: '1', values: timestampsMs.map((_, second) => loadAt(second)) }];
    outbox.next({ hello: { agentId: `agent-${id}`, hostId: id, labels: { region } } });
    outbox.next({ batch: { sequence: 1, frames: [{ timestampsMs, columns }] } });
  });
  await cluster.until('everything is acknowledged', () => acknowledged === hosts.length);
  return cluster;
}

const aggregate = (cluster: World, broker: BrokerId, request: vedette.v1.IAggregateRequest) =>
  cluster.broker(broker).service.aggregate(AggregateRequest.create({ metric: 'load', ...RANGE, ...request }), CALL);
const topK = (cluster: World, broker: BrokerId, request: vedette.v1.ITopKRequest = {}) =>
  cluster.broker(broker).service.topK(TopKRequest.create({ metric: 'load', k: 5, ...RANGE, ...request }), CALL);

const AVERAGES = bruteForce(
  { fn: parseFunction('avg'), metrics: [], hosts: [], labels: {}, by: ['host'], top: null, ...rangeMs(null) },
  SAMPLES.map((sample) => ({ ...sample, group: sample.host })),
);
const BUSIEST = hosts
  .map(({ id }) => ({ hostId: id, value: AVERAGES.get(`${id}/0`)?.value ?? 0, samples: SECONDS }))
  .sort((a, b) => b.value - a.value || (a.hostId < b.hostId ? -1 : 1));

function rangeMs(stepMs: number | null) {
  return { startMs: FROM, endMs: FROM + SECONDS * 1_000 - 1, stepMs };
}

test('the busiest hosts equal those of a brute-force computation, at every broker, also while brokers crash', async () => {
  const cluster = await started(1);
  const [victim] = cluster.ids;
  assert.ok(victim !== undefined);
  for (const broker of cluster.ids) {
    const answer = await settled(cluster, topK(cluster, broker, { includeOther: true }));
    assert.equal([answer.complete, answer.incompleteReason, answer.hostsConsidered], [true, '', hosts.length]);
    assert.equal(answer.rows?.slice(0, 5), BUSIEST.slice(0, 5));
    const [other] = answer.rows?.slice(5) ?? [];
    assert.equal([other?.other, other?.samples], [true, (hosts.length - 5) * SECONDS]);
  }
  const others = cluster.ids.filter((id) => id !== victim);
  const queries = others.map((broker) => topK(cluster, broker));
  cluster.clock.advance(1);
  cluster.crash(victim);
  for (const query of queries) {
    const { rows, complete, incompleteReason } = await settled(cluster, query);
    assert.equal([rows, complete, incompleteReason], [BUSIEST.slice(0, 5), true, '']);
  }
});

test('averages by region and step equal those of a brute-force computation; steps are multiples since 1970, but include only the range', async () => {
  const cluster = await started(2);
  const stepMs = 7_000;
  const request = { fn: parseFunction('avg'), metrics: [], hosts: [], labels: {}, by: ['region'], top: null };
  const expected = bruteForce({ ...request, ...rangeMs(stepMs) }, SAMPLES);
  const { series, complete } = await settled(
    cluster,
    aggregate(cluster, 'broker-3' as BrokerId, { function: 'avg', groupBy: ['region'], stepMs }),
  );
  assert.is(complete, true);
  assert.equal(
    series?.map(({ group }) => group),
    [{ region: 'asia' }, { region: 'eu' }, { region: 'us' }],
  );
  for (const { group, timestampsMs, values, counts } of series ?? []) {
    timestampsMs?.forEach((time, n) => {
      assert.is(time % stepMs, 0);
      const step = (time - Math.floor(FROM / stepMs) * stepMs) / stepMs;
      const cell = expected.get(`${group?.['region']}/${step}`);
      assert.is(counts?.[n], cell?.samples);
      assert.ok(Math.abs((values?.[n] ?? 0) - (cell?.value ?? 0)) < 1e-9);
    });
  }
});

test('samples can be selected by labels of hosts and series', async () => {
  const cluster = await started(3);
  const count = async (labelFilters: Record<string, string>, hostIds: string[] = []) => {
    const request = { function: 'count', labelFilters, hostIds };
    const { series } = await settled(cluster, aggregate(cluster, 'broker-1' as BrokerId, request));
    return series?.[0]?.values?.[0] ?? 0;
  };
  assert.is(await count({}), hosts.length * SECONDS);
  assert.is(await count({ region: 'eu' }), 8 * SECONDS);
  assert.is(await count({ region: '*s*' }), 16 * SECONDS);
  assert.is(await count({ region: 'eu' }, ['host-0', 'host-1']), SECONDS);
  assert.is(await count({ rack: '*' }), 0);
  const top = await settled(cluster, topK(cluster, 'broker-2' as BrokerId, { labelFilters: { region: 'eu' }, k: 3 }));
  const inEurope = BUSIEST.filter(({ hostId }) => hosts.find(({ id }) => id === hostId)?.region === 'eu');
  assert.equal([top.rows, top.hostsConsidered], [inEurope.slice(0, 3), 8]);
});

test('without a quorum the result names the missing shards; EVENTUAL reads them, and warns that recent rows may be missing', async () => {
  const cluster = await started(4);
  for (const broker of ['broker-2', 'broker-3', 'broker-4'] as BrokerId[]) cluster.crash(broker);
  const query = { consistency: Consistency.EVENTUAL, k: hosts.length };
  const eventual = await settled(cluster, topK(cluster, 'broker-1' as BrokerId, query));
  assert.is(eventual.complete, false);
  assert.match(eventual.incompleteReason ?? '', /no leader with a quorum.*recent rows may be missing/);
  const strict = await settled(cluster, topK(cluster, 'broker-1' as BrokerId, { k: hosts.length })).catch(
    (error: VedetteError) => error,
  );
  if (strict instanceof VedetteError) assert.is(strict.code, 'UNAVAILABLE');
  else {
    assert.match(strict.incompleteReason ?? '', /no leader with a quorum/);
    assert.ok((strict.rows?.length ?? 0) < (eventual.rows?.length ?? 0));
  }
});

test('a hundred viewers of one chart need one query, and a query includes everything acknowledged before it', async () => {
  const cluster = await started(5);
  const broker = 'broker-1' as BrokerId;
  const computed = () => cluster.ids.reduce((sum, id) => sum + cluster.broker(id).figures().compute.done, 0);
  const initial = computed();
  await settled(cluster, topK(cluster, broker));
  const cost = computed() - initial;

  const before = computed();
  const viewers = Array.from({ length: 100 }, () => topK(cluster, broker, { consistency: Consistency.EVENTUAL }));
  for (const { rows } of await settled(cluster, Promise.all(viewers))) assert.equal(rows, BUSIEST.slice(0, 5));
  assert.ok(computed() - before <= cost);
  await settled(cluster, Promise.all(Array.from({ length: 100 }, () => topK(cluster, broker))));
  assert.ok(computed() - before <= 3 * cost, 'one was going on, one began after all had asked');
  const { hits, misses } = cluster.broker(broker).figures().sharedResults;
  assert.equal([hits, misses], [197, 4]);

  const { inbox, outbox } = cluster.client(cluster.addresses[2] ?? '').reportMetrics();
  let isAcked = false;
  inbox.subscribe({ next: ({ ackedSequence }) => (isAcked ||= ackedSequence === 1), error: () => {} });
  const frame = { timestampsMs: [FROM + 1], columns: [{ metric: 'load', values: [1e6] }] };
  outbox.next({ hello: { agentId: 'late', hostId: 'a-late-host' } });
  outbox.next({ batch: { sequence: 1, frames: [frame] } });
  await cluster.until('it is acknowledged', () => isAcked);
  const { rows } = await settled(cluster, topK(cluster, broker, { k: 1 }));
  assert.equal(rows, [{ hostId: 'a-late-host', value: 1e6, samples: 1 }]);
});

for (const [field, request, message] of [
  ['metric', { metric: '' }, /missing/],
  ['metric', { metric: 'load{a' }, /closing brace/],
  ['function', { function: 'average' }, /unknown function "average"/],
  ['function', { function: 'p59' }, /did you mean p50\?/],
  ['step_ms', { stepMs: 60_000 }, /longer than the range \(30000 ms\)/],
  ['step_ms', { stepMs: 1 }, /at most 11000 are allowed: use at least 3ms/],
  ['start_time', { startTime: timestamp(FROM + 60_000) }, /after end/],
  ['group_by', { groupBy: ['host', 'host'] }, /twice/],
] as const) {
  test(`Aggregate refuses ${JSON.stringify(request)}, and names ${field}`, async () => {
    const cluster = await shared();
    const error = await refusal(cluster, aggregate(cluster, 'broker-1' as BrokerId, request as object));
    assert.equal([error.code, error.field], ['INVALID_ARGUMENT', field]);
    assert.match(error.message, message);
  });
}

test('TopK refuses k = 0, and names the field', async () => {
  const cluster = await shared();
  const error = await refusal(cluster, topK(cluster, 'broker-1' as BrokerId, { k: 0 }));
  assert.equal([error.field, error.message], ['k', 'k is 0; it must be a whole number from 1 to 1000']);
});

test('if one request of BatchGetMetrics fails, the others succeed', async () => {
  const cluster = await shared();
  const requests = ['host-1', 'nobody', 'no spaces', 'host-2'].map((hostId) => ({ hostId, ...RANGE }));
  const batch = BatchMetricsRequest.create({ requests });
  const { results } = await settled(
    cluster,
    cluster.broker('broker-2' as BrokerId).service.batchGetMetrics(batch, CALL),
  );
  assert.equal(
    results?.map(
      ({ response, error }) => error?.code ?? [response?.frame?.hostId, response?.frame?.timestampsMs?.length],
    ),
    [['host-1', SECONDS], 'NOT_FOUND', 'INVALID_ARGUMENT', ['host-2', SECONDS]],
  );
});

test('StreamMetrics sends one page after another, as fast as the client reads, and then ends', async () => {
  const cluster = await shared();
  const pages: vedette.v1.IMetricsResponse[] = [];
  const drained = new Subject<void>();
  const ended = new ReplaySubject<VedetteError | undefined>(1);
  let isOver = false;
  ended.subscribe(() => (isOver = true));
  const sink = {
    send: (page: vedette.v1.IMetricsResponse) => pages.push(page) !== 2,
    drained,
    closed: new Subject<void>(),
    close: (error?: VedetteError) => ended.next(error),
  };
  const request = MetricsRequest.create({ hostId: 'host-3', maxRows: 7, ...RANGE });
  cluster.broker('broker-4' as BrokerId).service.streamMetrics(request, sink, CALL);
  await cluster.until('the reader is full', () => pages.length === 2);
  await cluster.advance(200);
  assert.is(pages.length, 2, 'nothing more comes before there is room');
  drained.next();
  await cluster.until('it has ended', () => isOver);
  assert.equal(
    pages.map(({ frame }) => frame?.timestampsMs?.length),
    [7, 7, 7, 7, 2],
  );
});

/** The cluster for the tests that only read. */
let sharedCluster: Promise<World> | null = null;
const shared = () => (sharedCluster ??= started(9));

test.run();
