// The lines of a chart for any metric: a line for each series, named by the labels in which the series differ.
import type { Line } from '../../charts/line-chart.tsx';
import type { Band } from '../../charts/line-marks.ts';
import { byteRateScale, byteScale, decimal, shareScale, type ValueScale } from '../../charts/value-scale.ts';
import { shortNumber } from '../../parts/format.ts';
import type { Column, Table } from '../../store/host-rows.ts';
import type { Series } from '../../stream/rows.ts';
import { coloured } from './host-charts.ts';
import { gauge, withinSteps } from '../../store/points.ts';

export interface MetricFacts {
  readonly unit: string;
  /** A counter is drawn as its rate. */
  readonly isCounter: boolean;
  /** A native histogram is drawn as the rate of its count. */
  readonly isHistogram?: boolean;
}

/** More lines could not be told apart. */
export const LINES_MAX = 6;

export type NameOf = (series: Series) => string;

export interface MetricLines {
  readonly lines: readonly Line[];
  readonly bands: readonly Band[];
  /** The total number of series. Only those with the highest values get a line. */
  readonly series: number;
}

function mean({ values }: Column): number {
  const present = values.filter((value) => !Number.isNaN(value));
  return present.reduce((sum, value) => sum + Math.abs(value), 0) / Math.max(1, present.length);
}

export function byDifferingLabels(columns: readonly Column[]): NameOf {
  const labels = [...new Set(columns.flatMap(({ series }) => Object.keys(series.labels)))].sort();
  const differing = labels.filter((label) => new Set(columns.map(({ series }) => series.labels[label])).size > 1);
  return (series) => differing.map((label) => series.labels[label] ?? '–').join(' ') || 'value';
}

export function metricLines(
  times: readonly number[],
  columns: readonly Column[],
  extremes: readonly [low: Table, high: Table] | null,
  nameOf = byDifferingLabels(columns),
): MetricLines {
  const highest = columns.length <= LINES_MAX ? columns : columns.toSorted((a, b) => mean(b) - mean(a));
  const shown = highest.slice(0, LINES_MAX).map((column) => [nameOf(column.series), gauge(column.values)] as const);
  // Quantiles and buckets are numbers.
  const inOrder = shown.toSorted(([a], [b]) => Number(a) - Number(b) || a.localeCompare(b, 'en', { numeric: true }));
  const lines = coloured(inOrder);
  if (extremes === null) return { lines, bands: [], series: columns.length };
  const edge = (source: Table, name: string, pick: typeof Math.min) => {
    const column = [...source.columns.values()].find((candidate) => nameOf(candidate.series) === name);
    return withinSteps(times, source.times, gauge(column?.values ?? []), pick);
  };
  const bands = lines.map(({ name, colour }) => ({
    name,
    colour,
    low: edge(extremes[0], name, Math.min),
    high: edge(extremes[1], name, Math.max),
  }));
  return { lines, bands, series: columns.length };
}

export function metricScale(name: string, { unit, isCounter, isHistogram }: MetricFacts): ValueScale {
  if (unit === 'By' && !isHistogram) return isCounter ? byteRateScale : byteScale;
  if (!isCounter && /(utilization|_ratio)$/.test(name)) return shareScale;
  const suffix = isCounter ? '/s' : unit === 's' ? ' s' : '';
  return {
    format: (value) => (value === null || value === undefined ? '–' : `${shortNumber(value)}${suffix}`),
    // A metric that is always zero has an axis up to 1.
    roundUp: (value) => (value <= Number.MIN_VALUE ? 1 : decimal(value)),
    least: Number.MIN_VALUE,
  };
}
