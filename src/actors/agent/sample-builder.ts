// Builds a sample series by series, and detects cheaply whether the set of series has changed. The metrics are added in the same order every
// time, so each series is only compared with the one at the same position in the last sample.
import { roundTo } from '../../core/decimals.ts';
import type { SeriesDefinition } from '../../core/frame.ts';
import { type HostMetric, hostMetrics } from '../../core/host-metrics.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { sameLabels } from '../../core/names.ts';
import { seriesBytes } from '../../core/series-codec.ts';
import type { Sample } from './collector.ts';

export interface SampleBuilder {
  /** @param labels with sorted keys. */
  add(metric: HostMetric, labels: Readonly<Record<string, string>>, value: number): void;
  /** A sample with the series added since the last call. If they are too many for a row, it has the first ones of each metric. */
  finish(timestamp: Millis): Sample;
}

/** @param tooMany called once with the number of series above the limit. */
export function createSampleBuilder(seriesMax: number, tooMany: (surplus: number) => void): SampleBuilder {
  let previous: readonly SeriesDefinition[] = [];
  let current: SeriesDefinition[] = [];
  let values: number[] = [];
  let changed = false;
  /** The series of `previous` that fit into a row, and their positions there; null if all fit. */
  let fitting: { readonly series: readonly SeriesDefinition[]; readonly positions: readonly number[] } | null = null;
  let hasWarned = false;

  return {
    add(metric, labels, value) {
      const definition = hostMetrics[metric];
      const before = previous[current.length];
      if (before !== undefined && before.metric === metric && sameLabels(before.labels, labels)) {
        current.push(before);
      } else {
        changed = true;
        current.push({ metric, labels: { ...labels }, unit: definition.unit, kind: definition.kind });
      }
      values.push(roundTo(value, definition.decimals));
    },
    finish(timestamp) {
      if (changed || current.length !== previous.length) {
        previous = current;
        fitting = selectFitting(previous, seriesMax);
        if (fitting !== null && !hasWarned) tooMany(previous.length - fitting.series.length);
        hasWarned ||= fitting !== null;
      }
      const kept = fitting?.positions.map((position) => values[position] ?? Number.NaN) ?? values;
      const sample = { timestamp, series: fitting?.series ?? previous, values: Float64Array.from(kept) };
      current = [];
      values = [];
      changed = false;
      return sample;
    },
  };
}

/**
 * Brokers refuse a whole row that has too many series, or too long ones. The metrics take turns, so that hundreds of file systems do not push
 * out the network. Returns null if all series fit.
 */
function selectFitting(all: readonly SeriesDefinition[], seriesMax: number) {
  const { seriesBytesMax } = limits.frames;
  if (all.length <= seriesMax && seriesBytes(all) <= seriesBytesMax) return null;
  const counts = new Map<string, number>();
  const turns = all.map((series, position) => {
    const turn = counts.get(series.metric) ?? 0;
    counts.set(series.metric, turn + 1);
    return { series, position, turn };
  });
  let bytes = 0;
  const kept = turns
    .sort((a, b) => a.turn - b.turn)
    .slice(0, seriesMax)
    .filter(({ series }) => (bytes += seriesBytes([series])) <= seriesBytesMax)
    .sort((a, b) => a.position - b.position);
  return { series: kept.map(({ series }) => series), positions: kept.map(({ position }) => position) };
}

/** Label sets of containers and network interfaces that are gone are never used again, so all are forgotten when there are this many. */
const LABEL_SETS_MAX = 10_000;

/** Returns a function that makes a label set from the values of these keys. It reuses the sets from sample to sample. @param keys sorted. */
export function labelSets(
  ...keys: readonly string[]
): (...values: readonly string[]) => Readonly<Record<string, string>> {
  const sets = new Map<string, Readonly<Record<string, string>>>();
  return (...values) => {
    const id = values.join('\0');
    let set = sets.get(id);
    if (set === undefined) {
      if (sets.size >= LABEL_SETS_MAX) sets.clear();
      set = Object.fromEntries(keys.map((key, at) => [key, values[at] ?? '']));
      sets.set(id, set);
    }
    return set;
  };
}
