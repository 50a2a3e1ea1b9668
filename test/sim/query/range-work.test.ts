// level: full
// The work of queries across the border of files and memory. One host has a file and a series that has left memory. The others have sent
// the same hours afterwards, so all their samples are both in the log and in memory.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { valueCountOf } from '../../../src/core/data/history/host-entries.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { shardOf } from '../../../src/core/data/cluster/placement.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { HOUR_MS, MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { allReady, answerOf } from '../../support/scenes.ts';

const test = suite('work of long ranges');
/** Shortly before an hour ends. */
const END = Date.UTC(2026, 11, 17, 12) - MINUTE_MS;
const START = END - 180 * MINUTE_MS;
const SHARDS = 4;
const isBesideA = (host: string) => shardOf(host as HostId, SHARDS) === shardOf('a' as HostId, SHARDS);
const HOSTS = ['a', ...'bcdefghijklm'.split('').filter((host) => !isBesideA(host))].slice(0, 6);
const ASKED = 'broker-1' as BrokerId;
const work = { logReads: 0, valuesToHistory: 0 };
/** Runs once, when the files are next read. */
const duringRead: (() => void)[] = [];

const cluster = createWorld({
  ...{ brokers: 3, shards: SHARDS, replicas: 3, seed: 1, startMs: END, history: true, heartbeatMs: 1_000 },
  aroundHistory: (store) => ({
    ...store,
    series(query, signal) {
      for (const block of query.recent) work.valuesToHistory += valueCountOf(block);
      return store.series(query, signal);
    },
    samples: (...args) => (duringRead.pop()?.(), store.samples(...args)),
  }),
});

/** Sends a sample for each of the minutes `from` to before `to`. Its value is the number of the minute. */
async function write(name: string, instance: string, from: number, to: number): Promise<void> {
  const labels = Object.entries({ __name__: name, instance }).map(([key, value]) => ({ name: key, value }));
  const samples = Array.from({ length: to - from }, (_, at) => ({
    timestamp: START + (from + at) * MINUTE_MS + 1,
    value: from + at,
  }));
  const body = compressSnappy(
    Buffer.from(prometheus.WriteRequest.encode({ timeseries: [{ labels, samples }] }).finish()),
  );
  const written = cluster.broker(ASKED).service.write({ body }, { forwarded: false, remoteAddress: '' });
  assert.equal((await answerOf(cluster, 'the write', written)).rejected, 0);
}

async function get(path: string): Promise<string> {
  Object.assign(work, { logReads: 0, valuesToHistory: 0 });
  const { body } = await answerOf(cluster, path, cluster.fetchJson(`http-${ASKED}:1`, path));
  const text =
    body instanceof Uint8Array ? Buffer.from(body).toString() : typeof body === 'string' ? body : JSON.stringify(body);
  assert.doesNotMatch(text, /"warnings"|"complete":false/);
  return text;
}

const promql = async (path: string) =>
  (JSON.parse(await get(`/prometheus/api/v1/${path}&start=${START / 1000}&end=${END / 1000}`)) as { data: unknown })
    .data;

test.before(async () => {
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all are ready', allReady(cluster));
  await write('ended', 'a', 0, 60);
  await write('load', 'a', 0, 60);
  await cluster.advance(MINUTE_MS);
  for (const host of HOSTS) await write('load', host, host === 'a' ? 60 : 0, 180);
  await cluster.advance(MINUTE_MS);
  for (const id of cluster.ids)
    for (const shard of cluster.broker(id).shards.values()) {
      const readEntries = shard.readEntries.bind(shard);
      shard.readEntries = (...args) => (work.logReads++, readEntries(...args));
    }
});

test('PromQL reads files and memory, and not the log', async () => {
  const before = { ...cluster.broker(ASKED).figures().read };
  assert.match(await get(`/prometheus/api/v1/query?query=sum(sum_over_time(load[4h]))&time=${END / 1000}`), /"96660"/);
  assert.equal(work.logReads, 0);
  assert.match(JSON.stringify(await promql('query_range?query=sum(load)&step=3600')), /"354".*"714".*"1074"/);
  assert.equal(work.logReads, 0);
  const { fileSamples, memorySamples } = cluster.broker(ASKED).figures().read;
  assert.ok(fileSamples > before.fileSamples && memorySamples > before.memorySamples);
  assert.ok(fileSamples - before.fileSamples <= 2 * 62, 'only the first hour of one host comes from the history');
});

test('lists of labels and series need neither the log nor any samples', async () => {
  assert.deepEqual(await promql('label/instance/values?'), HOSTS);
  assert.deepEqual(work, { logReads: 0, valuesToHistory: 0 });
  assert.deepEqual(await promql('label/__name__/values?'), ['ended', 'load', 'target_info']);
  assert.deepEqual(work, { logReads: 0, valuesToHistory: 0 });
  assert.deepEqual(await promql('labels?'), ['__name__', 'instance']);
  assert.deepEqual(work, { logReads: 0, valuesToHistory: 0 });
  assert.equal(((await promql('series?match[]={__name__=~"load|ended"}')) as unknown[]).length, HOSTS.length + 1);
  assert.deepEqual(work, { logReads: 0, valuesToHistory: 0 });
});

test('aggregates, top k and the rows of a host do not read the log', async () => {
  const range = `metric=load&start=${START}&end=${END + HOUR_MS}`;
  assert.match(await get(`/api/v1/aggregate?${range}&fn=sum`), /96660/);
  assert.equal(work.logReads, 0);
  assert.equal((await get(`/api/v1/topk?${range}&k=10`)).match(/89\.5/g)?.length, HOSTS.length);
  assert.equal(work.logReads, 0);
  assert.match(
    await get(`/api/v1/hosts/a/metrics?${range.replace('metric', 'metrics')}`),
    /\[0,1,2,.*,59,60,61,.*,179\]/,
  );
  assert.equal(work.logReads, 0);
});

test('samples that leave memory while the files are read are still in the answer', async () => {
  const [, host = ''] = HOSTS;
  await write('late', 'a', 0, 180);
  await write('late', host, 0, 180);
  duringRead.push(() => {
    for (const { series } of cluster.broker(ASKED).shards.values()) {
      const found = series.hosts.get(host as HostId);
      if (found !== undefined) found.floor = END - 10 * MINUTE_MS;
    }
  });
  assert.match(await get(`/prometheus/api/v1/query?query=sum(sum_over_time(late[4h]))&time=${END / 1000}`), /"32220"/);
  assert.deepEqual(duringRead, []);
});

test.run();
