// level: slow
// A native histogram is stored whole or not at all, and its sender is told exactly what was stored.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import type { NativeHistogram } from '../../../src/core/data/histograms/native-histogram.ts';
import { histogramOf, sentAt } from '../../support/native-histograms.ts';
import { answerOf, started } from '../../support/scenes.ts';
import { remoteWrite, storedSamples, write } from '../../support/stored-samples.ts';

const test = suite('whole histograms');

const ONE = 'broker-1' as BrokerId;
const seriesOf = (name: string, ...all: [number, NativeHistogram | null][]) =>
  [{ __name__: name }, { histograms: all.map(([time, histogram]) => sentAt(time, histogram)) }] as const;

test('at a limit on series, no part is stored, and every broker counts samples and histograms apart', async () => {
  const cluster = await started(1, 3, 1);
  await answerOf(cluster, 'the limit', cluster.broker(ONE).admin.setConfig(0, { 'series.perHostMax': 8 }));
  const small = histogramOf([1]);
  const times: number[] = [];
  for (const id of cluster.ids) {
    await cluster.advance(200);
    const at = cluster.clock.now();
    times.push(at);
    const number: Parameters<typeof remoteWrite>[0] = [{ __name__: 'n' }, { samples: [{ timestamp: at, value: 1 }] }];
    const answer = await write(
      cluster,
      id,
      remoteWrite(number, seriesOf('a', [at, small]), seriesOf('b', [at, small])),
    );
    assert.equal([answer.stored, answer.histograms, answer.rejected], [1, 1, 1]);
  }
  const at = cluster.clock.now() + 1;
  const fits = histogramOf([1, 2, 4]);
  const grown = await write(cluster, ONE, remoteWrite(seriesOf('a', [at, histogramOf([1, 2, 4, 8])], [at + 1, fits])));
  assert.equal([grown.stored, grown.histograms, grown.rejected], [0, 1, 1]);
  const ended = await write(cluster, ONE, remoteWrite(seriesOf('b', [at, null])));
  assert.is(ended.rejected, 0, 'the end of a histogram that was never stored is no loss');
  await cluster.advance(500);
  for (const id of cluster.ids) {
    assert.equal(storedSamples(cluster, id, 'a'), [...times.map((time) => [time, small]), [at + 1, fits]]);
    assert.is(cluster.broker(id).figures().series.inMemory, 8);
  }
});

test('a time keeps its first histogram, whether the second is a repeat, in the same request, or on its way at once', async () => {
  const cluster = await started(1, 3, 1);
  const at = cluster.clock.now();
  const first = histogramOf([1, 2]);
  const second = histogramOf([2, 50, 70]);
  const context = { forwarded: false, remoteAddress: '' };
  await write(cluster, ONE, remoteWrite(seriesOf('a', [at, first], [at, second])));
  for (const id of cluster.ids)
    for (const histogram of [first, second])
      assert.is((await write(cluster, id, remoteWrite(seriesOf('a', [at, histogram])))).histograms, 1);
  const { service } = cluster.broker(ONE);
  const both = [first, second].map((one) => service.write(remoteWrite(seriesOf('a', [at + 1, one])), context));
  await answerOf(cluster, 'both are answered', Promise.all(both));
  await write(cluster, ONE, remoteWrite(seriesOf('a', [at + 2, null])));
  await write(cluster, ONE, remoteWrite(seriesOf('a', [at + 2, second])));
  await cluster.advance(500);
  for (const id of cluster.ids)
    assert.equal(storedSamples(cluster, id, 'a'), [
      [at, first],
      [at + 1, first],
      [at + 2, second],
    ]);
});

test('a histogram whose buckets wander stays whole, and does not log all its old labels with each sample', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now();
  const all = Array.from({ length: 1_500 }, (_, n): [number, NativeHistogram] => [
    at + n,
    histogramOf([2 ** ((n + 0.5) / 256)], 8),
  ]);
  let logged = 0;
  cluster
    .broker(ONE)
    .shards.get(0)
    ?.applied.subscribe(({ samples }) => samples.forEach(({ schema }) => (logged += schema.series.length)));
  await write(cluster, ONE, remoteWrite(seriesOf('a', ...all)));
  assert.equal(storedSamples(cluster, ONE, 'a'), all);
  assert.ok(logged < 2 * all.length, `${logged} definitions`);
});

test('exemplars are confirmed, also those of a series that has nothing else, and nothing of them is stored', async () => {
  const cluster = await started(1, 1, 1);
  // In remote write 1.0, an exemplar is field 3 of a series. This one has only its value, 0.
  const labels = Buffer.from('\n\r\n\b__name__\x12\x01a', 'latin1');
  const series = Buffer.concat([labels, Buffer.of(0x1a, 0, 0x1a, 0)]);
  const message = Buffer.concat([Buffer.of(0x0a, series.length), series]);
  const body = Buffer.concat([Buffer.of(message.length, (message.length - 1) << 2), message]);
  const { stored, rejected, exemplars } = await write(cluster, ONE, { body });
  assert.equal([stored, rejected, exemplars], [0, 0, 2]);
  assert.is(cluster.broker(ONE).figures().series.inMemory, 0);
});

test.run();
