// The samples of other programs in the fixtures, which are stored as series and not as rows.
import { strict as assert } from 'node:assert';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { json, request } from '../program.ts';
import { callOnce } from '../report.ts';

export const STEP_MS = 20_000;
const COUNT = 6;
export const SELECTOR = '{__name__=~"fixture_.*"}';
/** The encoder cannot write the NaN that marks a series as stale, so this value holds its place. */
const STALE = 1.5e300;
const STALE_BYTES = Buffer.from('020000000000f07f', 'hex');

export interface Sent {
  readonly labels: Readonly<Record<string, string>>;
  readonly samples: readonly { readonly timestamp: number; readonly value: number }[];
  readonly histograms?: prometheus.INativeHistogram[];
}

/** Returns series with a gap, NaN, infinity and a stale marker. Two instances have different times. */
export function seriesFrom(startMs: number): Sent[] {
  const tick = Math.floor(startMs / STEP_MS) % 1000;
  const series = (name: string, instance: string, labels: object, values: readonly (number | null)[], lateMs = 0) => ({
    labels: { __name__: `fixture_${name}`, instance, job: 'app', ...labels },
    samples: values.flatMap((value, at) =>
      value === null ? [] : { timestamp: startMs + at * STEP_MS + lateMs, value },
    ),
  });
  const rising = Array.from({ length: COUNT }, (_, at) => tick + at / 4);
  return [
    series('requests_total', 'app-1:9100', { path: '/a,b="c"\\ 温度' }, rising),
    series('requests_total', 'app 2/ü', { path: '/' }, rising, 7),
    series('ratio', 'app-1:9100', {}, [tick, Number.NaN, -0.25, null, Number.POSITIVE_INFINITY, 1]),
    series('pod', 'app-1:9100', { pod: `p${tick}` }, [1, 2, STALE]),
  ];
}

/** Gives another value to the first sample of `seriesFrom`. */
export function replacementAt(startMs: number): Sent[] {
  const [{ labels } = { labels: {} }] = seriesFrom(startMs);
  return [{ labels, samples: [{ timestamp: startMs, value: -1 }] }];
}

/** The series of the first instance of `seriesFrom`, for another job. */
export const importedFrom = (startMs: number, instance: string): Sent[] =>
  seriesFrom(startMs)
    .filter(({ labels }) => labels['instance'] === 'app-1:9100')
    .map(({ labels, samples }) => ({ labels: { ...labels, instance, job: 'imported' }, samples }));

export function bodyOf(series: readonly Sent[]): Uint8Array {
  const timeseries = series.map(({ labels, samples, histograms = [] }) => ({
    histograms,
    labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
    samples: [...samples],
  }));
  const bytes = Buffer.from(prometheus.WriteRequest.encode({ timeseries }).finish());
  const place = Buffer.from(Float64Array.of(STALE).buffer);
  for (let at = bytes.indexOf(place); at >= 0; at = bytes.indexOf(place)) STALE_BYTES.copy(bytes, at);
  return compressSnappy(bytes);
}

export async function remoteWrite(origin: string, series: readonly Sent[]): Promise<void> {
  const response = await request(`${origin}/prometheus/api/v1/write`, 'POST', bodyOf(series));
  assert.ok(response.ok, await response.text());
}

export async function importSeries(grpc: string, series: readonly Sent[]): Promise<void> {
  const { reason } = await callOnce<{ reason?: string }>(grpc, 'Import', { body: bodyOf(series) });
  assert.ok(!reason, reason);
}

/** For each series, its `time value` pairs. The times count from `zeroMs`. */
export type Points = Record<string, string>;

const nameOf = (labels: object): string => JSON.stringify(Object.entries(labels).sort());

/** The last digit of a bucket's bound depends on the version of Node.js, so bounds are rounded. */
const histogramText = (histogram: object): string =>
  JSON.stringify(histogram).replace(/-?\d+\.\d{13,}(?=")/g, (bound) => Number(bound).toPrecision(12));

/** @param path a query whose answer is a matrix, such as `query?query=up[1h]`. */
export async function pointsOf(origin: string, path: string, zeroMs: number): Promise<Points> {
  type Point = [seconds: number, value: string | object];
  type Matrix = { data: { result: { metric: object; values?: Point[]; histograms?: Point[] }[] }; warnings?: string[] };
  const { data, warnings = [] } = await json<Matrix>(`${origin}/prometheus/api/v1/${path}`);
  assert.deepEqual(warnings, []);
  const text = ([seconds, value]: Point) =>
    `${Math.round(seconds * 1000) - zeroMs} ${typeof value === 'string' ? value : histogramText(value)}`;
  return Object.fromEntries(
    data.result.map(({ metric, values = [], histograms = [] }) => [
      nameOf(metric),
      [...values, ...histograms].map(text).join(),
    ]),
  );
}

/** What a range of PromQL must return after these writes: the later of two values for one time, and no stale marker. */
export function expectedPoints(sent: readonly Sent[], sinceMs: number, zeroMs: number): Points {
  const all = new Map<string, Map<number, number>>();
  for (const { labels, samples } of sent)
    for (const { timestamp, value } of samples)
      if (timestamp > sinceMs && value !== STALE)
        all.set(nameOf(labels), (all.get(nameOf(labels)) ?? new Map<number, number>()).set(timestamp, value));
  const text = ([ms, value]: [number, number]) => `${ms - zeroMs} ${String(value).replace('Infinity', '+Inf')}`;
  return Object.fromEntries(
    [...all].map(([name, values]) => [
      name,
      [...values]
        .sort(([a], [b]) => a - b)
        .map(text)
        .join(),
    ]),
  );
}
