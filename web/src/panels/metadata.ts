// The units and kinds of metrics. They follow from the name, so each is requested only once.
import { request } from '../parts/api.ts';

export interface MetricFacts {
  readonly unit: string;
  readonly isCounter: boolean;
}

const known = new Map<string, Promise<MetricFacts>>();

/** The brokers have no metadata of a metric without a sample in the last hour. */
const SUFFIXES = [
  [/_bytes(?:_total|_sum)?$/, 'By'],
  [/_seconds(?:_total|_sum)?$/, 's'],
  [/_ratio$/, '1'],
] as const;

async function askFacts(metric: string): Promise<MetricFacts> {
  const { data } = await request('GET /prometheus/api/v1/metadata', { query: { metric } }).catch(() => ({ data: {} }));
  const [found] = Object.values(data)[0] ?? [];
  const unit = found?.unit ?? SUFFIXES.find(([suffix]) => suffix.test(metric))?.[1] ?? '';
  // OpenTelemetry gives the load the unit of a share. A unit in braces only names what is counted.
  const isNumber = metric.startsWith('system_cpu_load_average') || unit.startsWith('{');
  return {
    unit: isNumber ? '' : unit,
    isCounter: found?.type === 'counter' || /_(?:total|sum|count|bucket)$/.test(metric),
  };
}

/** Never rejects. */
export function factsOf(metric: string): Promise<MetricFacts> {
  const facts = known.get(metric) ?? askFacts(metric);
  known.set(metric, facts);
  return facts;
}
