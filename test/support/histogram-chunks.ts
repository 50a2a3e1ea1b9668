// Series of native histograms of each kind, and the chunks in which Prometheus 3.5.3 has stored them.
import { CUSTOM_SCHEMA, type NativeHistogram, NO_BUCKETS } from '../../src/core/data/histograms/native-histogram.ts';
import { histogramOf } from './native-histograms.ts';

/** The times of their samples, after the first one. */
export const OFFSETS_MS = [0, 15_000, 30_007, 45_000];

const scaled = (histogram: NativeHistogram, factor: number): NativeHistogram => ({
  ...histogram,
  count: factor * histogram.count,
  zeroCount: factor * histogram.zeroCount,
  positive: { ...histogram.positive, counts: histogram.positive.counts.map((count) => factor * count) },
  negative: { ...histogram.negative, counts: histogram.negative.counts.map((count) => factor * count) },
});

const OBSERVED = [0.3, 0, -2, 0.31, 150, 0.3];
const growing = (round: number) => histogramOf(OBSERVED.slice(0, 2 * round));

const KINDS = {
  integers: (round: number) => scaled(growing(round), 2 ** 36 + 1),
  floats: (round: number) => ({ ...scaled(growing(round), 1.25), zeroThreshold: 0.001 }),
  gauge: (round: number): NativeHistogram => ({ ...histogramOf(OBSERVED.slice(round), -2), resetHint: 'gauge' }),
  custom: (round: number): NativeHistogram => ({
    ...histogramOf([]),
    schema: CUSTOM_SCHEMA,
    count: 3 * round,
    sum: round / 3,
    zeroThreshold: 0,
    positive: { indexes: [0, 4], counts: [round, 2 * round] },
    negative: NO_BUCKETS,
    bounds: [-1, 0.005, 1 / 3, 1e9],
  }),
};

/** Each ends with a stale marker. */
export const HISTOGRAM_SERIES = Object.entries(KINDS).map(([name, histogramAt]) => ({
  name,
  histograms: [histogramAt(1), histogramAt(2), histogramAt(3), null],
}));

export const CHUNKS_START_MS = 1_700_000_000_000;
export const HISTOGRAM_CHUNKS: Readonly<Record<string, readonly (readonly [type: number, hex: string])[]>> = {
  custom: [
    [
      2,
      '00040000ee5ca28cd45ff8000000000000587faaaaaaaaaaaaaa41cdcd6500000000fe00018bcfe5680098ff5555555555555631f83a989b505c638735eb555555555555536461fa0000000000000010',
    ],
  ],
  floats: [
    [
      3,
      '000400ff3f50624dd2f1a9fc9ca3b38f11a31c47f0000c5e7f2b40020020000000000001ffa0000000000001fe99999999999999ffa000000000000000000000000000000000000000000007c1d4c6b06c1fc0128721c8721c87c25fff6233ff70fb03ac007fca50370dc370ddec0ee233ff5b2c27401f88cffd8fe4a747ae147ae100',
    ],
  ],
  gauge: [
    [2, '0003c074b4a28c6318ff0000c5e7f2b40056280c5270a3d70a3d92bc7e0ea62f70c3a3c41970'],
    [2, '000100001fc0003179fcc2f903ff80000000000010'],
  ],
  integers: [
    [
      2,
      '000400749ca3b38f11a31c47f0000c5e7f2b4007f000010000000017f000008000000009fe9999999999999ff00000800000000ff7ffff7ffffffffbe0ea63f80000800000000983f80250e4390e4390ffc00002000000003fdffffdffffffffffc00002000000003873001ff2940dc370dc376fe00001000000001feffffefffffffffd911fc94e8f5c28f5c200',
    ],
  ],
};
