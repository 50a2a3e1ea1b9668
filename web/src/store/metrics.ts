// The metrics that can be compared between hosts: the most common ones, and every other series by its name.
import {
  byteRateScale,
  byteScale,
  numberScale,
  shareScale,
  temperatureScale,
  timeScale,
  type ValueScale,
} from '../charts/value-scale.ts';
import type { Series } from '../stream/rows.ts';
import { devicesOf, isForeign, totalOf, type Traffic } from './agent-series.ts';
import type { Table } from './host-rows.ts';
import { type Points, pointsOf, sum, writableDisks } from './points.ts';

export interface Metric {
  /** The name in the address. */
  readonly id: string;
  readonly label: string;
  /** `name`, or `name{label=value}`. */
  readonly selector: string;
  readonly devices?: readonly string[];
  /** The default function over time. */
  readonly fn: string;
}

/** In aggregates, the brokers use the devices of a host that has no total. Rows must be asked for both. */
const traffic = (id: string, label: string, kind: Traffic, direction: string): Metric => ({
  ...{ id, label, fn: 'rate' },
  selector: totalOf(kind, direction),
  devices: devicesOf(kind, direction),
});

export const mainMetrics: readonly Metric[] = [
  { id: 'cpu', label: 'CPU', selector: 'system.cpu.utilization', fn: 'avg' },
  { id: 'memory', label: 'Memory', selector: 'system.memory.utilization', fn: 'avg' },
  { id: 'disk', label: 'Fullest disk', selector: 'system.filesystem.utilization', fn: 'max' },
  { id: 'load', label: 'Load', selector: 'system.cpu.load_average.1m', fn: 'avg' },
  traffic('in', 'Network in', 'network', 'receive'),
  traffic('out', 'Network out', 'network', 'transmit'),
  traffic('read', 'Disk read', 'disk', 'read'),
  traffic('write', 'Disk write', 'disk', 'write'),
];

/** The label of `system.memory.usage{system.memory.state=used}` is `system.memory.usage · used`. */
const labelOf = (id: string) => id.replace(/\{(.*)\}$/, (_, labels: string) => labels.replace(/(^|,)[^=]*=/g, ' · '));

export const metricOf = (id: string): Metric =>
  mainMetrics.find((metric) => metric.id === id) ?? { id, label: labelOf(id), selector: id, fn: 'avg' };

/** The metric for aggregates. The brokers find the fullest disk of each host that can be written to. */
export const aggregatedAs = ({ id, selector }: Metric): string =>
  id === 'disk' ? 'system.filesystem.host.utilization' : selector;

/** Remote write and untyped pages do not say what a counter is. A gauge with such a name may be one. */
const LIKE_A_COUNTER = /_(?:total|sum|count|bucket)(?:\{|$)/;

/** The functions of a series that only grows. They take each fall for a restart. */
export const isOfGrowth = (fn: string): boolean => fn === 'rate' || fn === 'increase';

/**
 * A counter's own value is a total since some start, which says nothing about the window. A gauge has no growth.
 * @param series one of the metric; not needed for a main metric.
 */
export function suits(fn: string, metric: Metric, series: Series | undefined): boolean {
  if (series?.isCounter ?? metric.fn === 'rate') return isOfGrowth(fn);
  return !isOfGrowth(fn) || LIKE_A_COUNTER.test(metric.selector);
}

/** The function that was asked for, if it suits the metric; otherwise the usual one. */
export function functionFor(wanted: string | null, metric: Metric, series: Series | undefined): string {
  if (wanted !== null && suits(wanted, metric, series)) return wanted;
  return series?.isCounter === true ? 'rate' : metric.fn;
}

const isShare = (metric: string) => metric.endsWith('.utilization');

/** Reduces several series of a host to one value per row: the highest for ratios, otherwise the sum. */
export function metricPoints({ id }: Metric, table: Table): Points {
  const all = id === 'disk' ? writableDisks(table) : [...table.columns.values()];
  const totals = all.filter(({ series }) => series.metric.endsWith('.host.io'));
  const columns = [totals, all.filter(({ series }) => !isForeign(series))].find(({ length }) => length > 0) ?? all;
  const parts = columns.map((column) => pointsOf(table.times, column));
  return columns.some(({ series }) => isShare(series.metric)) ? highest(parts) : sum(parts);
}

function highest(parts: readonly Points[]): Points {
  const [first = [], ...others] = parts;
  return first.map((start, at) =>
    others.reduce<number | null>((most, part) => {
      const value = part[at] ?? null;
      return most === null || (value !== null && value > most) ? value : most;
    }, start),
  );
}

const SCALES: Readonly<Record<string, ValueScale>> = { By: byteScale, Cel: temperatureScale, s: timeScale };

/** Returns the scale for a series, or for its rate. Until a host has reported the series, the scale is guessed from the name. */
export function metricScale({ selector, devices }: Metric, series: Series | undefined, isRate: boolean): ValueScale {
  if (isShare(series?.metric ?? selector)) return shareScale;
  const unit = devices === undefined ? (series?.unit ?? '') : 'By';
  if (isRate) return unit === 'By' ? byteRateScale : numberScale;
  return SCALES[unit] ?? numberScale;
}

export const rowSelectors = ({ id, selector, devices = [] }: Metric): string[] =>
  id === 'disk' ? [selector, 'system.filesystem.readonly'] : [selector, ...devices];
