// Which histograms of OTLP are refused, and what an empty one does to a sum.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { addHistograms } from '../../../../src/core/data/histograms/arithmetic.ts';
import { isReset } from '../../../../src/core/data/histograms/compare.ts';
import type { NativeHistogram } from '../../../../src/core/data/histograms/native-histogram.ts';
import { nativeOf } from '../../../../src/core/data/protocols/otlp-histograms.ts';
import { reportFromOtlp } from '../../../support/otlp.ts';

const TIMES = { startTimeUnixNano: 1e18, timeUnixNano: 1e18 + 1e9 };

function reportOf(type: 'histogram' | 'exponentialHistogram', aggregationTemporality: number, points: object[]) {
  const dataPoints = points.map((point) => ({ ...TIMES, sum: 3, ...point }));
  const metrics = [{ name: 'wait', [type]: { aggregationTemporality, dataPoints } }];
  return reportFromOtlp({ resourceMetrics: [{ scopeMetrics: [{ metrics }] }] });
}

const explicit = (explicitBounds: number[], bucketCounts: number[], count: number) =>
  ['histogram', { explicitBounds, bucketCounts, count }] as const;
const exponential = (scale: number, offset: number, bucketCounts: number[], count: number, side = 'positive') =>
  ['exponentialHistogram', { scale, count, [side]: { offset, bucketCounts } }] as const;

test('an impossible histogram is refused, and costs only itself', () => {
  const right = { histogram: explicit([1], [1, 2], 3)[1], exponentialHistogram: exponential(3, 0, [1], 1)[1] };
  for (const [[type, wrong], reason] of [
    [explicit([5, 1, 2], [1, 1, 1, 0], 3), 'has 1 in its explicitBounds'],
    [explicit([1, 1], [1, 1, 1], 3), 'has 1 in its explicitBounds'],
    [explicit([Number.NaN], [1, 2], 3), 'has NaN in its explicitBounds'],
    [explicit([1], [10, 20], 1), 'has 30 values in its buckets, but the count 1'],
    [explicit([1], [1, 2], 30), 'has 3 values in its buckets, but the count 30'],
    [explicit([1], [-1, 2], 1), 'has a count below 0'],
    [explicit([], [], -1), 'has a count below 0'],
    [exponential(3, 2147483000, [1], 1), 'has a bucket that no number can be in'],
    [exponential(20, -2147483000, [1], 1, 'negative'), 'has a bucket that no number can be in'],
    [exponential(3, 0, [1, 1], 5), 'has 2 values in its buckets, but the count 5'],
    [exponential(3, 0, [2, -1], 1), 'below 0'],
  ] as const)
    for (const temporality of [1, 2]) {
      const { rejected, reason: found, series, deltas } = reportOf(type, temporality, [wrong, right[type]]);
      const alone = reportOf(type, temporality, [right[type]]);
      assert.match(found, reason);
      assert.equal([rejected, series, deltas], [1, alone.series, alone.deltas]);
    }
});

test('the smallest and the largest numbers have buckets at every scale', () => {
  for (const scale of [-4, 0, 8, 20])
    for (const exponent of [-1074, 1024]) {
      const [type, point] = exponential(scale, Math.ceil(exponent * 2 ** scale) - 1, [1], 1);
      assert.is(reportOf(type, 2, [point]).reason, '');
    }
});

test('a histogram without used buckets has no say in the scale of a sum, and the next one is no reset', () => {
  const native = (point: object) => nativeOf(point) as NativeHistogram;
  const fine = native({ scale: 7, count: 2, zeroCount: 1, positive: { offset: 900, bucketCounts: [1] } });
  for (const point of [
    { scale: 0, count: 1, zeroCount: 1 },
    { scale: 0, positive: { bucketCounts: [0] } },
    { scale: -10, zeroThreshold: 1_000 },
  ]) {
    assert.equal(addHistograms(fine, native(point))?.positive, fine.positive);
    assert.not(isReset(native(point), fine));
  }
});

test.run();
