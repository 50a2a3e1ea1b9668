// Rows of a host whose series are functions of time, for the tests of Explain.
import type { HostRows, SeriesDefinition } from '../../src/core/data/model/frame.ts';
import { hostMetrics } from '../../src/core/data/model/host-metrics.ts';
import { hostRows } from './rows.ts';

/** The value at a number of seconds from the onset; NaN for no sample. */
export type Course = readonly [series: SeriesDefinition, valueAt: (second: number) => number];

export const MIB = 2 ** 20;

export const own = (metric: keyof typeof hostMetrics, labels: Record<string, string> = {}): SeriesDefinition => ({
  ...{ metric, labels },
  ...{ unit: hostMetrics[metric].unit, kind: hostMetrics[metric].kind },
});

export const program = (resource: 'cpu' | 'memory', name: string, unit?: string): SeriesDefinition => ({
  metric: `process.${resource}.usage`,
  labels: { 'process.executable.name': name, ...(unit === undefined ? {} : { 'systemd.unit': unit }) },
  unit: resource === 'cpu' ? '{cpu}' : 'By',
  kind: 'gauge',
});

export const step =
  (before: number, during: number, at = 0) =>
  (second: number): number =>
    second < at ? before : during;

/** @param seconds the first and the last row, in seconds from the onset. */
export function rowsOf(
  host: string,
  onsetMs: number,
  [first, last, every = 1]: readonly [first: number, last: number, every?: number],
  courses: readonly Course[],
): HostRows {
  const seconds = Array.from({ length: Math.floor((last - first) / every) + 1 }, (_, at) => first + at * every);
  return hostRows(
    host,
    courses.map(([series]) => series),
    seconds.map((second) => onsetMs + 1_000 * second),
    courses.flatMap(([, valueAt]) => seconds.map(valueAt)),
  );
}
