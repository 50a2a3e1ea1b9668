// Native histograms for both Prometheus and vedette, and queries about them.
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { CUSTOM_SCHEMA, type NativeHistogram, NO_BUCKETS } from '../../src/core/data/histograms/native-histogram.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { createRandom } from '../../src/streams/random.ts';
import { histogramOf, sentAt } from '../support/native-histograms.ts';
import { labelsOf, ROUNDS, timeOf } from './reference.ts';

type Labels = Readonly<Record<string, string>>;
/** For each round, all values that a process has observed until then. */
type Rounds = readonly (readonly number[])[];

const PER_ROUND = 20;
/** Observations before the first scrape of a process. With few, Prometheus 3.5 extrapolates a rate to counts below zero, which later versions correct. */
const AT_START = 3 * PER_ROUND;
/** These rounds lie in the queried range. */
const RESTART = ROUNDS - 45;
const MERGE = ROUNDS - 30;
const CLASSIC_BOUNDS = [0.1, 0.3, 0.5, 1];
const CUSTOM_BOUNDS = [0.5, 1, 2.5, 5, 10];

const random = createRandom('histograms');

/** The values spread more and more, so new buckets appear. */
function observe(near: number, { spread = 0.2, restart = 0 } = {}): Rounds {
  let all: number[] = [];
  return Array.from({ length: ROUNDS }, (_, round) => {
    const isStart = round === 0 || round === restart;
    const draw = () => near * (1 + spread * (1 + round / 50) * (random.next() - random.next()));
    const observed = Array.from({ length: isStart ? AT_START : PER_ROUND + random.integer(-3, 3) }, draw);
    all = isStart ? observed : all.concat(observed);
    return all;
  });
}

const countUpTo = (values: readonly number[], bound: number) => values.filter((value) => value <= bound).length;

function withCustomBuckets(observed: readonly number[]): NativeHistogram {
  const upTo = [...CUSTOM_BOUNDS, Number.POSITIVE_INFINITY].map((bound) => countUpTo(observed, bound));
  return {
    ...histogramOf(observed),
    schema: CUSTOM_SCHEMA,
    zeroThreshold: 0,
    zeroCount: 0,
    positive: { indexes: [...upTo.keys()], counts: upTo.map((count, at) => count - (upTo[at - 1] ?? 0)) },
    negative: NO_BUCKETS,
    bounds: CUSTOM_BOUNDS,
  };
}

function native(name: string, labels: Labels, rounds: Rounds, schemaAt: (round: number) => number = () => 3) {
  const histograms = rounds.map((observed, round) => sentAt(timeOf(round), histogramOf(observed, schemaAt(round))));
  return { labels: labelsOf({ __name__: name, ...labels }), histograms };
}

function classic(name: string, labels: Labels, rounds: Rounds) {
  const series = (suffix: string, more: Labels, figureOf: (observed: readonly number[]) => number) => ({
    labels: labelsOf({ __name__: `${name}_${suffix}`, ...labels, ...more }),
    samples: rounds.map((observed, round) => ({ timestamp: timeOf(round), value: figureOf(observed) })),
  });
  return [
    ...CLASSIC_BOUNDS.map((bound) => series('bucket', { le: bound.toFixed(1) }, (all) => countUpTo(all, bound))),
    series('bucket', { le: '+Inf' }, ({ length }) => length),
    series('count', {}, ({ length }) => length),
    series('sum', {}, (all) => all.reduce((sum, value) => sum + value)),
  ];
}

const target = (job: string, number = 1): Labels => ({ job, instance: `${job}-${number}` });

/** Remote write 1.0. As during a rollout, `wait_seconds` is native in one job, classic in another, and both in a third. */
export function exponentialRequest(): Uint8Array<ArrayBuffer> {
  const both = observe(0.27);
  const drift = observe(-0.05, { spread: 0.6 }).map((all) => all.map((value) => (Math.abs(value) < 0.01 ? 0 : value)));
  const timeseries = [
    native('wait_seconds', target('native', 1), observe(0.27)),
    native('wait_seconds', target('native', 2), observe(0.27, { restart: RESTART })),
    // A client with too many buckets merges them, and goes on counting.
    native('wait_seconds', target('native', 3), observe(0.27), (round) => (round < MERGE ? 5 : 2)),
    native('wait_seconds', target('both'), both),
    ...classic('wait_seconds', target('both'), both),
    ...[1, 2].flatMap((number) => classic('wait_seconds', target('classic', number), observe(0.25))),
    native('batch_seconds', target('native'), observe(135)),
    native('response_bytes', target('native'), observe(140_000)),
    native('lookup_duration', target('native'), observe(0.02)),
    native('drift_seconds', target('native'), drift),
  ];
  return new Uint8Array(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
}

/** Remote write 2.0. */
export function customRequest(): Uint8Array<ArrayBuffer> {
  const symbols = ['', '__name__', 'upload_seconds', 'instance', 'job', 'custom', 'custom-1', 'custom-2'];
  const series = (instance: string, rounds: Rounds) => ({
    labelsRefs: ['__name__', 'upload_seconds', 'instance', instance, 'job', 'custom'].map((s) => symbols.indexOf(s)),
    histograms: rounds.map((observed, round) => sentAt(timeOf(round), withCustomBuckets(observed))),
  });
  const timeseries = [series('custom-1', observe(5)), series('custom-2', observe(6, { restart: RESTART }))];
  return new Uint8Array(compressSnappy(prometheus.v2.Request.encode({ symbols, timeseries }).finish()));
}

const NAMES = ['wait_seconds', 'batch_seconds', 'response_bytes', 'lookup_duration', 'drift_seconds', 'upload_seconds'];

/** Prometheus has a result for each, without NaN. */
export const HISTOGRAM_QUERIES: readonly string[] = [
  ...NAMES.flatMap((name) => [
    name,
    `rate(${name}[2m])`,
    `sum(rate(${name}[2m]))`,
    ...[0.5, 0.9, 0.99].map((share) => `histogram_quantile(${share}, sum(rate(${name}[2m])))`),
    ...['count', 'sum', 'avg', 'stddev', 'stdvar'].map((figure) => `histogram_${figure}(rate(${name}[2m]))`),
  ]),
  'histogram_quantile(0.99, wait_seconds)',
  'histogram_quantile(0.99, rate(wait_seconds[2m]))',
  'histogram_quantile(0.99, sum by (job) (rate(wait_seconds[5m]))) > 0.3',
  'histogram_fraction(0, 0.3, sum(rate(wait_seconds[2m])))',
  'histogram_fraction(-0.06, 0.02, rate(drift_seconds[2m]))',
  'histogram_fraction(2.5, 7, rate(upload_seconds[2m]))',
  ...['increase', 'irate', 'resets', 'changes'].map((fn) => `${fn}(wait_seconds[5m])`),
  ...['sum', 'avg', 'count', 'last'].map((fn) => `${fn}_over_time(batch_seconds[5m])`),
  'increase(upload_seconds[15m])',
  'avg by (job) (increase(wait_seconds[15m]))',
  'count by (job) (wait_seconds)',
  'wait_seconds offset 5m',
  'wait_seconds[1m]',
  'batch_seconds - batch_seconds offset 5m',
  'rate(batch_seconds[2m]) * 60',
  'absent(wait_seconds) or vector(0)',
  // Native histograms have no classic series, and do not mix with those of other jobs.
  'rate(drift_seconds_sum[2m]) or vector(0)',
  'count by (__name__, job) ({__name__=~"wait_seconds.*"})',
  'sum(rate(wait_seconds_bucket{le="0.3"}[2m])) / sum(rate(wait_seconds_count[2m]))',
  'histogram_quantile(0.9, sum by (le) (rate(wait_seconds_bucket[2m])))',
  'histogram_quantile(0.99, rate(wait_seconds_bucket{job="both"}[2m]))',
  'histogram_quantile(0.99, sum by (le) (rate(wait_seconds_bucket{job="both"}[2m])))',
];
