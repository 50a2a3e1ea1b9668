import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { finish } from '../../../src/core/base/work.ts';
import { histogramsIn } from '../../../src/core/data/histograms/in-records.ts';
import { joinSamples, wholeSeriesOf } from '../../../src/core/data/histograms/join-series.ts';
import { CUSTOM_SCHEMA, NO_BUCKETS } from '../../../src/core/data/histograms/native-histogram.ts';
import { partOf } from '../../../src/core/data/histograms/parts.ts';
import { labelsOf } from '../../../src/core/data/prometheus/selector.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { SeriesBlocks } from '../../../src/core/data/protocols/series-blocks.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { histogramOf, sentAt } from '../../support/native-histograms.ts';
import { reportFromRemoteWrite } from '../../support/remote-write.ts';

function send(all: Record<string, prometheus.INativeHistogram[]>, blocks = new SeriesBlocks(1)) {
  const timeseries = Object.entries(all).map(([value, histograms]) => ({
    labels: [{ name: '__name__', value }],
    histograms,
  }));
  return reportFromRemoteWrite(prometheus.WriteRequest.encode({ timeseries }).finish(), { blocks });
}

function readBack(series: ReturnType<typeof send>['series']) {
  const stored = series.map(({ definition, times, values }) => ({
    labels: labelsOf(definition),
    times: Float64Array.from(times),
    values: Float64Array.from(values),
  }));
  return finish(wholeSeriesOf(stored)).map((whole) => finish(joinSamples(whole)).histograms);
}

test('a histogram comes back as it was sent, with negative values, custom bounds or another schema', () => {
  const custom = { ...histogramOf([]), schema: CUSTOM_SCHEMA, zeroThreshold: 0, bounds: [-Infinity, 0, 0.5, 2e6] };
  const all = [
    histogramOf([]),
    histogramOf([-15, -0.01, 0, 1, 1, 0.27, 140_000]),
    { ...histogramOf([0.5, 3], -4), resetHint: 'gauge' as const },
    { ...custom, count: 6.5, sum: -1, positive: { indexes: [1, 4], counts: [4, 2.5] }, negative: NO_BUCKETS },
  ];
  const { series, rejected } = send({ wait: all.map((histogram, at) => sentAt(at, histogram)) });
  assert.is(rejected, 0);
  assert.equal(readBack(series), [all]);
});

test('a schema above 8 is reduced, as in Prometheus', () => {
  const observed = [0.001, 0.99, 1, 1.001, 1.002, 77];
  assert.equal(readBack(send({ wait: [sentAt(1, histogramOf(observed, 12))] }).series), [[histogramOf(observed, 8)]]);
});

test('a stale marker ends a histogram whatever its count is, but an ordinary NaN as the sum does not', () => {
  // The OpenTelemetry Collector writes the bits of the marker into the count, too. Only bytes are sure to keep the bits of a NaN.
  const countsOf = (sumHex: string) => {
    const histogram = Buffer.from(`0882808080808080f87f19${sumHex}7801`, 'hex');
    const labels = prometheus.TimeSeries.encode({ labels: [{ name: '__name__', value: 'wait' }] }).finish();
    const series = Buffer.concat([labels, Buffer.of(0x22, histogram.length), histogram]);
    const report = reportFromRemoteWrite(Buffer.concat([Buffer.of(0x0a, series.length), series]));
    return report.series.find(({ definition }) => partOf(definition) === 'count')?.values;
  };
  assert.equal(countsOf('020000000000f07f'), [STALE]);
  assert.equal(countsOf('010000000000f87f'), [Number(0x7ff0000000000002n)]);
});

test('a histogram that lacks a part is not read', () => {
  const { series } = send({ wait: [sentAt(1, histogramOf([1, 2, 3]))] });
  for (const lost of series)
    assert.equal(readBack(series.filter((one) => one !== lost)), [[]], partOf(lost.definition));
});

for (const cacheBytes of [1e9, 200_000])
  test(`one record has all parts of a histogram while its buckets change, with a cache of ${cacheBytes} bytes`, () => {
    const random = createRandom(1);
    const blocks = new SeriesBlocks(1, cacheBytes);
    for (let round = 0; round < 12; round++) {
      const sent = Array.from({ length: 20 }, () =>
        Array.from({ length: 6 }, () => histogramOf(Array.from({ length: 40 }, () => random.integer(1, 500 << round)))),
      );
      const named = sent.map((all, at) => [`h${at}`, all.map((one, time) => sentAt(10 * round + time, one))]);
      const { records } = send(Object.fromEntries(named), blocks);
      const sizes = records.flatMap(histogramsIn).map(({ length }) => length);
      const expected = sent.flat().map(({ positive }) => positive.counts.length + 4);
      assert.equal(sizes.sort(), expected.sort());
      for (const { schema } of records) assert.is(new Set(schema.keys).size, schema.keys.length);
      if (round % 2 === 0) for (let sweep = 0; sweep < round; sweep++) finish(blocks.sweep());
    }
  });

test('a wrong histogram costs only itself, and the sender learns why', () => {
  const custom = {
    schema: CUSTOM_SCHEMA,
    countInt: 2,
    positiveSpans: [{ offset: 0, length: 2 }],
    positiveDeltas: [1, 0],
  };
  const tooMany = histogramOf(
    Array.from({ length: 3_000 }, (_, at) => 1.01 ** at),
    8,
  );
  for (const [wrong, reason] of [
    [{ positiveSpans: [{ offset: 0, length: 2 }] }, 'has spans that do not fit its counts'],
    [{ schema: -5 }, 'use -4 to 8'],
    [{ ...custom, schema: 0, countInt: 3 }, 'has 2 values in its buckets, but the count 3'],
    [{ ...custom, schema: 0, positiveSpans: [{ offset: 2_000, length: 2 }] }, 'a bucket that no number can be in'],
    [{ ...custom, schema: 0, countInt: 1 }, 'has 2 values in its buckets, but the count 1'],
    [custom, 'io.prometheus.write.v2.Request'],
    [{ ...custom, customValues: [2, 1] }, 'do not ascend'],
    [sentAt(1, tooMany), 'Let the sender use fewer buckets'],
  ] satisfies [prometheus.INativeHistogram, string][]) {
    const report = send({ wrong: [wrong], right: [sentAt(1, histogramOf([1]))] });
    assert.match(report.reason, reason);
    assert.equal([report.rejected, readBack(report.series)], [1, [[histogramOf([1])]]]);
  }
});

test.run();
