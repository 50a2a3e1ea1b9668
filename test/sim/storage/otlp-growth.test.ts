// level: slow
// Rates count no growth for a time in which a sender of OTLP was idle or had ended: one broker on virtual time.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { requestOf, span } from '../../support/deltas.ts';
import { switchOff } from '../../support/rules-off.ts';
import { allReady, answerOf } from '../../support/scenes.ts';
import { remoteWrite, write } from '../../support/stored-samples.ts';

const ONE = 'broker-1' as BrokerId;
const DELTA = 1;
const CUMULATIVE = 2;

/** A sum and both kinds of histogram, which have counted the same. */
function counts(aggregationTemporality: number, times: object, count: number): object[] {
  const of = (point: object) => ({ aggregationTemporality, dataPoints: [{ ...times, ...point }] });
  return [
    { name: 'adds', sum: { isMonotonic: true, ...of({ asDouble: count }) } },
    { name: 'size', histogram: of({ count, sum: count, bucketCounts: [count, 0], explicitBounds: [2] }) },
    { name: 'wait', exponentialHistogram: of({ count, sum: count, scale: 2, positive: { bucketCounts: [count] } }) },
  ];
}

async function get(cluster: World, path: string) {
  const { body } = await answerOf(cluster, path, cluster.fetchJson(`http-${ONE}:1`, path));
  return body instanceof Uint8Array ? JSON.parse(Buffer.from(body).toString()) : body;
}

const rounded = (value: unknown): number => Number(Number(value).toPrecision(10));

test('rates have what the senders have counted, from memory and from files', async () => {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, history: true, heartbeatMs: 1_000 });
  cluster.start(ONE);
  await cluster.until('it is ready', allReady(cluster));
  await switchOff(cluster, () => true);
  const at = Math.floor(cluster.clock.now() / 60_000) * 60_000 - 30 * 60_000;
  const msOf = (seconds: number) => at + 1_000 * seconds;

  async function send(job: string, temporality: number, startS: number, timeS: number, count: number): Promise<void> {
    const metrics = counts(temporality, span(msOf(startS), msOf(timeS)), count);
    const request = requestOf(metrics, vedette.v1.WriteFormat.OTLP_JSON, { 'service.name': job });
    assert.is((await write(cluster, ONE, request)).reason, '');
  }

  async function textOf(promql: string, seconds: number): Promise<string | undefined> {
    const path = `/prometheus/api/v1/query?query=${encodeURIComponent(promql)}&time=${msOf(seconds) / 1_000}`;
    return (await get(cluster, path)).data.result[0]?.value[1];
  }

  async function assertIncrease(job: string, range: string, seconds: number, expected: number): Promise<void> {
    const of = (metric: string, more = '') => `sum(increase(${metric}{job="${job}"${more}}[${range}]))`;
    for (const promql of [of('adds_total'), of('size_bucket', ', le="2"'), `histogram_count(${of('wait')})`])
      assert.is(rounded(await textOf(promql, seconds)), expected, `${promql} at ${seconds} s`);
  }

  for (const timeS of [60, 660, 1_260]) await send('rare', DELTA, timeS - 60, timeS, 6);
  for (let timeS = 60; timeS <= 600; timeS += 60) await send('steady', DELTA, timeS - 60, timeS, 6);
  // It has run for a day, and ends without a last export.
  for (let timeS = 0; timeS <= 300; timeS += 60) await send('ends', CUMULATIVE, -86_400, timeS, 1e6 + timeS);
  // The first worker moves to a series of its own when the second one has begun.
  for (let timeS = 10; timeS <= 60; timeS += 10) {
    await send('workers', CUMULATIVE, 0, timeS, timeS);
    if (timeS >= 30) await send('workers', CUMULATIVE, 22, timeS - 3, 100);
  }
  for (const timeS of [10, 20, 30, 40]) await send('script', CUMULATIVE, 0, timeS, 4 * timeS);

  const samples = [-0, 25].map((value, turn) => ({ timestamp: msOf(100 + 10 * turn), value }));
  await write(cluster, ONE, remoteWrite([{ __name__: 'adds_total', job: 'scraped' }, { samples }]));

  for (const place of ['memory', 'files']) {
    await assertIncrease('rare', '10m', 900, 6);
    await assertIncrease('rare', '20m', 1_400, 12);
    for (const seconds of [661, 690, 719]) await assertIncrease('rare', '2m', seconds, 6);
    // Windows that follow each other count each delta once.
    await assertIncrease('rare', '10m', 1_230, 6);
    await assertIncrease('steady', '270s', 610, 27);
    await assertIncrease('ends', '10m', 590, 300);
    await assertIncrease('ends', '5m', 450, 180);
    await assertIncrease('workers', '10m', 200, 160);
    assert.is(await textOf('increase(adds_total{job="scraped"}[5m])', 200), '37.5', 'as in Prometheus');
    assert.is(await textOf('adds_total{job="script"}', 5), '0', place);
    assert.is(await textOf('histogram_count(wait{job="script"})', 5), '0', place);

    const range = `start=${msOf(20)}&end=${msOf(320)}`;
    const { rows } = await get(cluster, `/api/v1/topk?metric=adds_total&fn=rate&k=9&${range}`);
    const script = rows.find((row: object) => JSON.stringify(row).includes('script'));
    assert.is(rounded(script.value), rounded(80 / 300), place);
    if (place === 'memory') await cluster.advance(125 * 60_000);
  }
  assert.is(
    cluster
      .broker(ONE)
      .shards.get(0)
      ?.series.seriesCount('rare' as never),
    0,
  );
});

test.run();
