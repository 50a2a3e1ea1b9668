// The units of metrics. They follow from the name, so each is requested only once.
import { request } from '../parts/api.ts';

const known = new Map<string, Promise<string>>();

/** The brokers have no metadata of a metric without a sample in the last hour. */
const SUFFIXES = [
  [/_bytes(?:_total|_sum)?$/, 'By'],
  [/_seconds(?:_total|_sum)?$/, 's'],
  [/_ratio$/, '1'],
] as const;

async function askUnit(metric: string): Promise<string> {
  const { data } = await request('GET /prometheus/api/v1/metadata', { query: { metric } }).catch(() => ({ data: {} }));
  const [found] = Object.values(data)[0] ?? [];
  const unit = found?.unit ?? SUFFIXES.find(([suffix]) => suffix.test(metric))?.[1] ?? '';
  // OpenTelemetry gives the load the unit of a share. A unit in braces only names what is counted.
  return metric.startsWith('system_cpu_load_average') || unit.startsWith('{') ? '' : unit;
}

/** Never rejects. */
export function unitOfMetric(metric: string): Promise<string> {
  const unit = known.get(metric) ?? askUnit(metric);
  known.set(metric, unit);
  return unit;
}
