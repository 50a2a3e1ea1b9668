// Samples of other programs in the log and in snapshots: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { World } from '../../scenarios/engine/world/world.ts';
import type { SeriesDefinition } from '../../src/core/frame.ts';
import type { BrokerId, HostId } from '../../src/core/ids.ts';
import { STALE } from '../../src/core/series/sample-record.ts';
import { sampleRecord } from '../support/rows.ts';
import { allReady, commit, started } from '../support/scenes.ts';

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

test.run();
