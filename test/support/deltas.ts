// Requests of OTLP with deltas.
import type { Buckets } from '../../src/core/data/histograms/native-histogram.ts';
import { opentelemetry, vedette } from '../../src/core/data/proto/proto.ts';
import { histogramOf } from './native-histograms.ts';

const { ExportMetricsServiceRequest } = opentelemetry.proto.collector.metrics.v1;
const { OTLP_JSON, OTLP_PROTOBUF } = vedette.v1.WriteFormat;
export const DELTA = { aggregationTemporality: 1 };

export const span = (startMs: number, timeMs: number) => ({
  startTimeUnixNano: `${startMs}000000`,
  timeUnixNano: `${timeMs}000000`,
});
export const counter = (...dataPoints: object[]) => ({
  name: 'orders',
  sum: { ...DELTA, isMonotonic: true, dataPoints },
});
export const orders = (startMs: number, timeMs: number, asDouble: number) =>
  counter({ ...span(startMs, timeMs), asDouble });

function dense({ indexes, counts }: Buckets) {
  const first = indexes[0] ?? 0;
  const bucketCounts = Array.from({ length: (indexes.at(-1) ?? -1) - first + 1 }, () => 0);
  indexes.forEach((index, at) => (bucketCounts[index - first] = counts[at] ?? 0));
  return { offset: first - 1, bucketCounts };
}

export function exponential(startMs: number, timeMs: number, observed: readonly number[], scale = 3, name = 'latency') {
  const { positive, negative, ...rest } = histogramOf(observed, scale);
  const point = { ...span(startMs, timeMs), ...rest, scale, positive: dense(positive), negative: dense(negative) };
  return { name, exponentialHistogram: { ...DELTA, dataPoints: [point] } };
}

export function requestOf(
  metrics: readonly object[],
  format = OTLP_PROTOBUF,
  resource: Record<string, string> = { 'service.name': 'shop' },
): vedette.v1.IWriteRequest {
  const attributes = Object.entries(resource).map(([key, stringValue]) => ({ key, value: { stringValue } }));
  const json = { resourceMetrics: [{ resource: { attributes }, scopeMetrics: [{ metrics }] }] };
  if (format === OTLP_JSON) return { format, body: Buffer.from(JSON.stringify(json)) };
  return { format, body: ExportMetricsServiceRequest.encode(ExportMetricsServiceRequest.fromObject(json)).finish() };
}
