// level: full
// Samples of other programs in the log and in snapshots: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { QueryPool } from '../../../src/actors/base/api/query-client.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { openRecovery } from '../../../src/actors/cluster/control/recovery.ts';
import { createBatchSplit } from '../../../src/actors/storage/ingest/batch-split.ts';
import { hostMetricsRoutes } from '../../../src/actors/query/queries/host-metrics.ts';
import { nameWarnings } from '../../../src/actors/query/queries/name-warnings.ts';
import type { ProposalOutcome, RefusedSamples, RowProposal } from '../../../src/actors/cluster/shard/row-proposal.ts';
import { openSnapshots } from '../../../src/actors/base/stores/snapshots/snapshots.ts';
import { FEATURES } from '../../../src/core/features/control/features.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { SampleRecord, SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { BrokerId, ClusterId, HostId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { allReady, answerOf, commit, started } from '../../support/scenes.ts';

const test = suite('sample records');
const pod = (name: string): SeriesDefinition => ({ metric: 'm', labels: { pod: name }, unit: '', kind: 'gauge' });

function shardAt(cluster: World, id: BrokerId | undefined) {
  const shard = cluster.broker(id as BrokerId).shards.get(0);
  if (shard === undefined) throw new Error(`${id} has no shard`);
  return shard;
}

/** The values of each pod of the host `h`. */
function valuesAt(cluster: World, id: BrokerId | undefined): Record<string, number[]> {
  const { series: store } = shardAt(cluster, id);
  return Object.fromEntries(
    Array.from(store.hosts.get('h' as HostId)?.series.values() ?? [], (series) => [
      series.indexed.labels['pod'],
      [...store.samples(series, 0, Number.POSITIVE_INFINITY).values],
    ]),
  );
}

test('a sample that comes again, also under another schema or at the same moment, is in the log once', async () => {
  const cluster = await started(1, 3, 1);
  const now = cluster.clock.now();
  const logged: number[] = [];
  shardAt(cluster, cluster.ids[0]).applied.subscribe(({ samples }) =>
    logged.push(...samples.flatMap(({ values }) => [...values])),
  );
  const first = () =>
    sampleRecord(
      'h',
      [pod('a'), pod('b')],
      [
        [0, now, 1],
        [1, now, Number.NaN],
      ],
    );
  await commit(cluster, first(), first());
  await commit(
    cluster,
    sampleRecord(
      'h',
      [pod('b'), pod('a')],
      [
        [1, now - 1, 2],
        [0, now, Number.NaN],
        [1, now, 3],
      ],
    ),
  );
  await cluster.advance(1_000);
  assert.equal(logged, [1, Number.NaN, 2, 3]);
  for (const id of cluster.ids) assert.equal(valuesAt(cluster, id), { a: [2, 3], b: [Number.NaN] });
});

test('a snapshot of many chunks brings all samples back after a restart', async () => {
  const cluster = await started(2, 1, 1);
  const id = cluster.ids[0] as BrokerId;
  const begin = cluster.clock.now() - 300_000;
  const pods = Array.from({ length: 300 }, (_, at) => pod(`${at}`));
  for (let from = 0; from < 300; from += 10) {
    const times = Array.from({ length: 10 }, (_, at) => begin + (from + at) * 1_000);
    const samples = times.flatMap((time) => pods.map((_, column) => [column, time, Math.sin(time + column)] as const));
    await commit(cluster, sampleRecord('h', pods, samples));
  }
  await commit(cluster, sampleRecord('h', pods, [[0, begin + 300_000, STALE]]));
  const before = JSON.stringify(valuesAt(cluster, id));
  let index = 0;
  cluster
    .clockOf(id)
    .enter(() => shardAt(cluster, id).raft.snapshot((error, at) => (index = error === null ? at : -1)));
  await cluster.until('the snapshot is written', () => index !== 0);
  assert.ok(index > 0);

  cluster.crash(id);
  cluster.start(id);
  await cluster.until('the broker is ready', allReady(cluster));
  assert.is(JSON.stringify(valuesAt(cluster, id)), before);
  assert.is(shardAt(cluster, id).series.hosts.get('h' as HostId)?.activeSeries, 299);
});

const [ONE, TWO, THREE, FOUR] = [1, 2, 3, 4].map((n) => `broker-${n}`) as [BrokerId, BrokerId, BrokerId, BrokerId];
const SHORT_LOG = { everyBytes: 200, tailBytesMin: 0, tailBytesMax: 200, horizonMs: 0 };
const isReady = (cluster: World, id: BrokerId) => () => cluster.broker(id).health().ready;
const formatsAt = (cluster: World, id: BrokerId) => cluster.broker(id).view.status().formats;
const leaderOf = (cluster: World): BrokerId =>
  cluster.ids.find((id) => cluster.isRunning(id) && shardAt(cluster, id).raft.status.serving) ?? ONE;

test('samples survive a killed leader, an installed snapshot, a move and a restore, and a deleted host stays deleted', async () => {
  const cluster = createWorld({ brokers: 3, joiners: 1, shards: 1, replicas: 3, seed: 3, snapshots: SHORT_LOG });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  const sent: number[] = [];
  async function send(count: number): Promise<void> {
    for (let at = 0; at < count; at++) {
      await cluster.advance(2);
      await commit(cluster, sampleRecord('h', [pod('a')], [[0, cluster.clock.now(), sent.length]]));
      sent.push(sent.length);
    }
  }
  const hasAll = (id: BrokerId) => () =>
    cluster.broker(id).shards.has(0) && valuesAt(cluster, id)['a']?.join() === sent.join();
  await commit(cluster, sampleRecord('gone', [pod('a')], [[0, cluster.clock.now(), 1]]));
  await send(2);

  const killed = leaderOf(cluster);
  cluster.crash(killed);
  await send(2);
  await answerOf(cluster, 'the host is deleted', cluster.broker(leaderOf(cluster)).admin.forgetHost('gone'));
  await send(16);
  cluster.start(killed);
  await cluster.until('it has caught up', hasAll(killed));
  assert.ok(cluster.snapshotsOffered > 0);

  await cluster.join(FOUR, ONE);
  await answerOf(cluster, 'a broker leaves', cluster.broker(ONE).admin.removeBroker(THREE));
  await cluster.until('the shard has moved', hasAll(FOUR), 60_000);

  // A backup is a copy of the directory of a running broker, and a restore is the recovery of that copy.
  const disk = cluster.disk(FOUR).copy();
  for (const id of [ONE, TWO, THREE, FOUR]) if (cluster.isRunning(id)) cluster.crash(id);
  const { clock } = cluster;
  const ports = { disk, directory: '/data', self: FOUR, clock, random: createRandom(1), crc32c, warn() {} };
  const recovery = openRecovery({ ...ports, newClusterId: () => 'restored' as ClusterId });
  let isRestored = false;
  recovery.carryOut(recovery.makePlan(), { losses: {} }, () => recovery.close(() => (isRestored = true)));
  await cluster.until('it is restored', () => isRestored);
  cluster.start(FOUR, { disk, holdsFormats: true });
  await cluster.until('it serves alone', isReady(cluster, FOUR));
  assert.equal(valuesAt(cluster, FOUR), { a: sent });
  assert.equal([...shardAt(cluster, FOUR).series.hosts.keys()], ['h']);
  assert.equal(formatsAt(cluster, FOUR)?.enabled, FEATURES);
  assert.equal(cluster.failures, []);
});

test('a snapshot with a format that is too new stops the broker, and stays as it is', async () => {
  const cluster = await started(5, 1, 1);
  await commit(cluster, sampleRecord('h', [pod('a')], [[0, cluster.clock.now(), 1]]));
  const { clock } = cluster;
  for (const group of ['control', 'shard-0'])
    await answerOf(cluster, 'a snapshot', cluster.broker(ONE).admin.snapshot(group));
  cluster.crash(ONE);
  const stored = cluster.disk(ONE).copy();
  for (const group of ['control', 'shard-0'] as const) {
    const disk = stored.copy();
    const directory = '/data/snapshots';
    const store = openSnapshots({ disk, directory, clock, crc32c, cluster: '', warn() {}, failed() {} });
    const meta = store.newest(group)?.meta;
    let isSaved = false;
    store.save(
      () => (meta === undefined ? null : { meta, chunks: [Uint8Array.of(9)] }),
      () => (isSaved = true),
    );
    await cluster.until('it is replaced', () => isSaved);
    const files = disk.list(directory);
    assert.throws(() => cluster.start(ONE, { disk }), /has format 9.*A newer version of vedette wrote it/);
    assert.equal(disk.list(directory), files);
  }
});

/** Splits a record as a broker does, and proposes all parts at once. @returns what the leader has refused. */
async function submit(cluster: World, id: BrokerId, record: SampleRecord): Promise<RefusedSamples[]> {
  const split = createBatchSplit(() => 0);
  split.addSamples(record);
  const propose = (proposal: RowProposal) =>
    new Promise<ProposalOutcome>((resolve) =>
      cluster.clockOf(id).enter(() => shardAt(cluster, id).propose(proposal, resolve)),
    );
  const outcomes = Promise.all(split.finish().map(({ proposal }) => propose(proposal)));
  return (await answerOf(cluster, 'the samples are stored', outcomes)).flatMap((result) => {
    if (result.outcome !== 'done') throw new Error(result.message);
    return result.value ?? [];
  });
}

test('a limit costs only the new series, tells the sender, and raises an alert', async () => {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 6, ownRows: true });
  cluster.start(ONE);
  await cluster.until('it is ready', allReady(cluster));
  const broker = cluster.broker(ONE);
  await answerOf(
    cluster,
    'the limits',
    broker.admin.setConfig(0, { 'series.perHostMax': 2, 'series.perBrokerMax': 3 }),
  );
  await cluster.advance(6_000);
  const logged = new Set<string | undefined>();
  shardAt(cluster, ONE).applied.subscribe(({ samples }) => {
    for (const { schema } of samples) for (const { labels } of schema.series) logged.add(labels['pod']);
  });
  const send = (host: string, pods: readonly string[], value: number) =>
    submit(
      cluster,
      ONE,
      sampleRecord(
        host,
        pods.map(pod),
        pods.map((_, at) => [at, cluster.clock.now(), value]),
      ),
    );

  const [ofHost] = await send('h', ['a', 'b', 'c', 'd'], 1);
  assert.is(ofHost?.samples, 2);
  assert.match(ofHost?.message ?? '', /"h" were refused: a host may have 2 active.*set series.perHostMax=4$/);
  await send('h', ['e', 'b', 'a'], 2);
  await send('other', ['a'], 1);
  const [ofBroker] = await send('third', ['f'], 1);
  assert.match(ofBroker?.message ?? '', /broker-1 may have 3 active.*set series.perBrokerMax=6$/);
  assert.equal([valuesAt(cluster, ONE), [...logged]], [{ a: [1, 2], b: [1, 2] }, ['a', 'b']]);
  assert.equal([...shardAt(cluster, ONE).series.hosts.keys()], ['h', 'other']);

  assert.equal([await send('h', ['a'], STALE), await send('h', ['c'], 3)], [[], []], 'a series that ends makes room');
  const { series, refusedSamples } = broker.figures();
  assert.equal([series.active, series.inMemory, refusedSamples], [3, 4, 4]);
  const fires = () => JSON.stringify(broker.alerts.list()).includes('too-many-series');
  await cluster.until('the alert fires', fires, 60_000);
});

test('series with very long labels go into several entries, and only one that fits into none is refused', async () => {
  const cluster = await started(7, 1, 1);
  const pods = [...['a', 'b', 'c', 'd', 'e'].map((name) => pod(name.repeat(280_000))), pod('f'.repeat(1_000_000))];
  const refused = await submit(
    cluster,
    ONE,
    sampleRecord(
      'h',
      pods,
      pods.map((_, at) => [at, cluster.clock.now(), at]),
    ),
  );
  assert.equal(Object.values(valuesAt(cluster, ONE)), [[0], [1], [2], [3], [4]]);
  assert.match(refused[0]?.message ?? '', /"m" at "h" was refused: its labels take .* the limit is 832/);
});

test('status/tsdb counts the active series of all shards, also of those on other brokers', async () => {
  const cluster = createWorld({ brokers: 2, shards: 4, replicas: 1, seed: 8 });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  const now = cluster.clock.now();
  const hosts = ['a', 'b', 'c', 'd', 'e', 'f'];
  const both = [
    [0, now, 1],
    [1, now, STALE],
  ] as const;
  await commit(cluster, ...hosts.map((host) => sampleRecord(host, [pod('x'), pod('ended')], both)));
  await commit(cluster, hostRows('a', [{ ...pod('y'), metric: 'n' }], [now], [1]));
  for (const address of cluster.addresses) {
    const asked = cluster.client(address).prometheus({ path: 'status/tsdb', parameters: 'limit=2' });
    const { body } = await answerOf(cluster, 'the status', asked);
    const named = (figures: Record<string, number>) =>
      Object.entries(figures).map(([name, value]) => ({ name, value }));
    const { data, warnings } = JSON.parse(new TextDecoder().decode(body)) as {
      data: Record<string, unknown>;
      warnings?: unknown;
    };
    assert.is(warnings, undefined);
    assert.equal(data['headStats'], { numSeries: 7, numLabelPairs: 10, chunkCount: 7, minTime: now, maxTime: now });
    assert.equal(data['seriesCountByMetricName'], named({ m: 6, n: 1 }));
    assert.equal((data['labelValueCountByLabelName'] as unknown[])[0], { name: 'instance', value: 6 });
  }
});

test('a host that has only such samples has a newest row, and wrong names get a hint', async () => {
  const cluster = await started(3, 1, 1);
  const now = cluster.clock.now();
  const pods = [pod('a'), pod('b')];
  await commit(
    cluster,
    sampleRecord('h', pods, [
      [0, now - 2, 1],
      [1, now - 2, 2],
      [0, now - 1, STALE],
    ]),
  );
  const client = cluster.client(cluster.addresses[0] ?? '');
  const { frame } = await answerOf(cluster, 'the row', client.getMetrics({ hostId: 'h' }));
  assert.equal([frame?.timestampsMs, frame?.columns?.map(({ values }) => values)], [[now - 2], [[1], [2]]]);
  const pool: QueryPool = { call: (ask) => ask(client, 1_000) };
  const names = { metrics: ['mm', 'm{pod=c}', 'm{pod=a}'], hosts: ['h'], by: [] };
  assert.equal(await answerOf(cluster, 'the warnings', nameWarnings(pool, cluster.clock, names)), [
    'h does not report "mm"; did you mean m?',
    'pod of m is one of a, b',
  ]);
});

test('the rows of a host whose labels exceed a gRPC message come in groups of series, which HTTP joins', async () => {
  const cluster = await started(3, 1, 1);
  const now = cluster.clock.now();
  const PODS = 1_200;
  for (let first = 0; first < PODS; first += 100) {
    const pods = Array.from({ length: 100 }, (_, at) => pod(`${first + at}-`.padEnd(4_000, 'x')));
    // Only the first pod has the oldest row, so most groups begin later.
    const oldest = first === 0 ? [[0, now - 3, 0] as const] : [];
    const newer = [2, 1].flatMap((ago) => pods.map((_, at) => [at, now - ago, ago * (first + at)] as const));
    await commit(cluster, sampleRecord('h', pods, [...oldest, ...newer]));
  }
  const client = cluster.client(cluster.addresses[0] ?? '');
  async function samplesOf(request: vedette.v1.IMetricsRequest): Promise<string[]> {
    const samples: string[] = [];
    let pageToken = '';
    do {
      const page = await answerOf(cluster, 'a page', client.getMetrics({ hostId: 'h', ...request, pageToken }));
      assert.ok(vedette.v1.MetricsResponse.encode(page).finish().length < 2_000_000);
      for (const { labels, values } of page.frame?.columns ?? [])
        page.frame?.timestampsMs?.forEach((time, row) => {
          if (!Number.isNaN(values?.[row]))
            samples.push(`${labels?.['pod']?.split('-')[0]} ${now - time} ${values?.[row]}`);
        });
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    return samples.sort();
  }
  const rowOf = (ago: number) => Array.from({ length: PODS }, (_, at) => `${at} ${ago} ${ago * at}`);
  assert.equal(await samplesOf({}), rowOf(1).sort());
  const endTime = { seconds: Math.ceil(now / 1_000) };
  assert.equal(await samplesOf({ endTime, maxRows: 1 }), ['0 3 0', ...rowOf(2), ...rowOf(1)].sort());

  const [route] = hostMetricsRoutes({ call: (ask) => ask(client, 1_000) }, cluster.clock);
  const asked = { params: { id: 'h' }, query: new URLSearchParams({ start: `${now - 3}` }) };
  const answer = await answerOf(cluster, 'the table', Promise.resolve(route?.handle(asked as never)));
  const { timestamps, columns } = answer as Json<'HostMetrics'>;
  assert.equal([timestamps, columns.length], [[now - 3, now - 2, now - 1], PODS]);
  for (const { labels, values } of columns) {
    const at = Number.parseInt(labels['pod'] ?? '', 10);
    assert.equal(values, [at === 0 ? 0 : Number.NaN, 2 * at, at]);
  }
});

test.run();
