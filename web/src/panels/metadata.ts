// The units and types of metrics. They hardly change, so each is seldom requested.
import { askOnce } from '../answers/read.ts';
import { request } from '../parts/api.ts';

const KEPT_MS = 3_600_000;

/** The brokers have no metadata of a metric without a sample in the last hour. */
const SUFFIXES = [
  [/_bytes(?:_total|_sum)?$/, 'By'],
  [/_seconds(?:_total|_sum)?$/, 's'],
  [/_ratio$/, '1'],
] as const;

async function metadataOf(metric: string) {
  const { data } = await askOnce(['metadata', metric], KEPT_MS, (signal) =>
    request('GET /prometheus/api/v1/metadata', { query: { metric }, signal }),
  ).catch(() => ({ data: {} }));
  return Object.values(data)[0]?.[0];
}

/** Never rejects. */
export const isNativeHistogram = async (metric: string): Promise<boolean> =>
  (await metadataOf(metric))?.type === 'histogram';

/** Never rejects. */
export async function unitOfMetric(metric: string): Promise<string> {
  const found = await metadataOf(metric);
  const unit = found?.unit ?? SUFFIXES.find(([suffix]) => suffix.test(metric))?.[1] ?? '';
  // OpenTelemetry gives the load the unit of a share. A unit in braces only names what is counted.
  return metric.startsWith('system_cpu_load_average') || unit.startsWith('{') ? '' : unit;
}
