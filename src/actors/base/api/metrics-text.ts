// Defines the metrics of a process, and formats them as Prometheus text (version 0.0.4). A broker also reports them as rows.
import { BOUNDS, type Histogram } from '../../../core/data/model/histogram.ts';
import type { Labels } from '../../../core/data/model/labels.ts';
import { quoteLabel } from '../../../core/base/text/escapes.ts';

export interface ProcessFigures {
  readonly residentBytes: number;
  readonly heapBytes: number;
  readonly cpuSeconds: number;
  readonly uptimeSeconds: number;
  /** How late timers fired in the last few seconds: the 99th percentile and the maximum. */
  readonly eventLoopDelaySeconds: { readonly p99: number; readonly max: number };
  /** The time at which the certificate of this process expires; null if it has none. */
  readonly certificateExpiresMs?: number | null;
}

/** The figures of a simulated process. */
export const NO_FIGURES: ProcessFigures = {
  residentBytes: 0,
  heapBytes: 0,
  cpuSeconds: 0,
  uptimeSeconds: 0,
  eventLoopDelaySeconds: { p99: 0, max: 0 },
};

export type MetricType = 'gauge' | 'counter';
/** A metric without labels has one value; others have one for each set of labels. */
export type Metric = readonly [
  name: string,
  type: MetricType,
  help: string,
  value: number | readonly (readonly [labels: Labels, value: number])[],
];

const expiry = (ms: number): Metric => [
  'vedette_certificate_expires_timestamp_seconds',
  'gauge',
  'When the certificate of this process expires, in seconds since 1970.',
  ms / 1000,
];

export function processMetrics(figures: ProcessFigures): readonly Metric[] {
  const { residentBytes, heapBytes, cpuSeconds, uptimeSeconds, eventLoopDelaySeconds: delay } = figures;
  const { certificateExpiresMs = null } = figures;
  return [
    ['process_resident_memory_bytes', 'gauge', 'Resident memory size in bytes.', residentBytes],
    ['vedette_heap_bytes', 'gauge', 'Memory used by JavaScript objects.', heapBytes],
    ['process_cpu_seconds_total', 'counter', 'Total user and system CPU time spent in seconds.', cpuSeconds],
    ['vedette_uptime_seconds', 'gauge', 'Seconds since the process started.', uptimeSeconds],
    ['vedette_event_loop_delay_p99_seconds', 'gauge', '99 % of recent timers were late by less than this.', delay.p99],
    ['vedette_event_loop_delay_max_seconds', 'gauge', 'The longest recent delay of a timer.', delay.max],
    ...(certificateExpiresMs === null ? [] : [expiry(certificateExpiresMs)]),
  ];
}

function line(name: string, labels: Labels, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}=${quoteLabel(text)}`);
  return `${name}${pairs.length === 0 ? '' : `{${pairs.join()}}`} ${value}\n`;
}

const head = (name: string, type: string, help: string): string => `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;

export const metricsText = (metrics: readonly Metric[]): string =>
  metrics
    .map(([name, type, help, value]) => {
      const values = typeof value === 'number' ? [[{}, value] as const] : value;
      return `${head(name, type, help)}${values.map(([labels, each]) => line(name, labels, each)).join('')}`;
    })
    .join('');

export function histogramText(name: string, help: string, { counts, count, sum }: Histogram): string {
  let below = 0;
  const buckets = counts.map((each, at) => {
    below += each;
    return line(`${name}_bucket`, { le: String(BOUNDS[at] ?? '+Inf') }, below);
  });
  return `${head(name, 'histogram', help)}${buckets.join('')}${name}_sum ${sum}\n${name}_count ${count}\n`;
}
