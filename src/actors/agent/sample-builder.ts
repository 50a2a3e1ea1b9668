// Builds a sample series by series, and detects cheaply whether the set of series has changed. The metrics are added in the same order every
// time, so each series is only compared with the one at the same position in the last sample.
//
// Invariant: brokers accept every sample. They would refuse a whole row for one series, so such a series is left out here.
import { BoundedMap } from '../../core/base/bounded-map.ts';
import { roundTo } from '../../core/base/text/decimals.ts';
import { problemWithSeries } from '../../core/data/model/series-check.ts';
import type { SeriesDefinition } from '../../core/data/model/frame.ts';
import { type HostMetric, hostMetrics } from '../../core/data/model/host-metrics.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { sameLabels, seriesKey } from '../../core/data/model/names.ts';
import { definitionBytes } from '../../core/data/model/series-codec.ts';
import { sizeText } from '../../core/base/text/units.ts';
import type { Sample } from './collector.ts';

export interface SampleBuilder {
  /**
   * @param labels with sorted keys. They must not change later.
   * @param isUrgent true if an alert needs the series. If a row cannot hold all series, it has more of these.
   */
  add(metric: HostMetric, labels: Readonly<Record<string, string>>, value: number, isUrgent?: boolean): void;
  /** Adds the series that counts those which this sample leaves out. */
  addOmitted(): void;
  /** A sample with the series added since the last call. If they are too many for a row, it has the first ones of each metric. */
  finish(timestamp: Millis): Sample;
}

export const NO_LABELS: Readonly<Record<string, string>> = {};

/** @param report called when the series change, with the reason why some are left out, or ''. */
export function createSampleBuilder(seriesMax: number, report: (problem: string) => void): SampleBuilder {
  let previous: readonly SeriesDefinition[] = [];
  let current: SeriesDefinition[] = [];
  let values: number[] = [];
  let changed = false;
  /** By position. */
  const urgent: boolean[] = [];
  /** The series of `previous` that brokers accept, and their positions there; null if they accept all. */
  let fitting: { readonly series: readonly SeriesDefinition[]; readonly positions: readonly number[] } | null = null;
  let omittedAt: number | null = null;
  let omitted = '';

  const add: SampleBuilder['add'] = (metric, labels, value, isUrgent = false) => {
    const definition = hostMetrics[metric];
    changed ||= fitting !== null && urgent[current.length] !== isUrgent;
    urgent[current.length] = isUrgent;
    const before = previous[current.length];
    if (before !== undefined && before.metric === metric && sameLabels(before.labels, labels)) {
      current.push(before);
    } else {
      changed = true;
      current.push({ metric, labels, unit: definition.unit, kind: definition.kind });
    }
    values.push(roundTo(value, definition.decimals));
  };

  return {
    add,
    addOmitted() {
      omittedAt = values.length;
      add('vedette.agent.series.omitted', NO_LABELS, 0);
    },
    finish(timestamp) {
      if (changed || current.length !== previous.length) {
        previous = current;
        const { kept, problems } = selectAccepted(previous, urgent, seriesMax);
        const positions = kept.map(({ position }) => position);
        fitting = problems.length === 0 ? null : { series: kept.map(({ series }) => series), positions };
        omitted = problems.join('; ');
        report(omitted);
      }
      if (omittedAt !== null && fitting !== null) values[omittedAt] = previous.length - fitting.series.length;
      const kept = fitting?.positions.map((position) => values[position] ?? Number.NaN) ?? values;
      const sample = { timestamp, series: fitting?.series ?? previous, values: Float64Array.from(kept) };
      current = [];
      values = [];
      changed = false;
      omittedAt = null;
      return omitted === '' ? sample : { ...sample, omitted };
    },
  };
}

/** Urgent series get this many turns for each turn of the others. */
const URGENT_TURNS = 8;

/** If there are too many series, the metrics take turns, so that hundreds of file systems do not push out the network. */
function selectAccepted(all: readonly SeriesDefinition[], urgent: readonly boolean[], seriesMax: number) {
  const { seriesBytesMax } = limits.frames;
  const shown = (series: SeriesDefinition) => JSON.stringify(seriesKey(series).slice(0, 200));
  const keys = new Set<string>();
  const turns = new Map<string, number>();
  const odd: string[] = [];
  const valid = all.flatMap((series, position) => {
    const key = seriesKey(series);
    const problem = keys.has(key) ? 'an earlier one has the same labels' : problemWithSeries(series);
    keys.add(key);
    if (problem !== '') {
      odd.push(`${shown(series)}: ${problem}`);
      return [];
    }
    const queue = `${series.metric} ${urgent[position]}`;
    const turn = turns.get(queue) ?? 0;
    turns.set(queue, turn + (urgent[position] === true ? 1 : URGENT_TURNS));
    return [{ series, position, turn }];
  });
  const kept: typeof valid = [];
  const surplus: SeriesDefinition[] = [];
  let bytes = 0;
  for (const candidate of valid.sort((a, b) => a.turn - b.turn)) {
    const size = definitionBytes(candidate.series);
    if (kept.length < seriesMax && bytes + size <= seriesBytesMax) {
      kept.push(candidate);
      bytes += size;
    } else surplus.push(candidate.series);
  }
  const limit = `a row holds ${seriesMax} series with ${sizeText(seriesBytesMax)} of names and labels`;
  const remedy = 'Remove unused mounts and interfaces, or make room with --programs off';
  const problems = [
    ...odd.slice(0, 1).map((first) => `${odd.length} series left out, such as ${first}. Give it another name`),
    ...surplus
      .slice(0, 1)
      .map((first) => `${surplus.length} series left out, such as ${shown(first)}: ${limit}. ${remedy}`),
  ];
  return { kept: kept.sort((a, b) => a.position - b.position), problems };
}

/** Label sets of containers and network interfaces that are gone are never used again, so only this many are kept. */
const LABEL_SETS_MAX = 10_000;

/** Returns a function that makes a label set from the values of these keys. It reuses the sets from sample to sample. @param keys sorted. */
export function labelSets(
  ...keys: readonly string[]
): (...values: readonly string[]) => Readonly<Record<string, string>> {
  const sets = new BoundedMap<string, Readonly<Record<string, string>>>(LABEL_SETS_MAX);
  return (...values) => {
    const id = values.join('\0');
    let set = sets.get(id);
    if (set === undefined) {
      set = Object.fromEntries(keys.map((key, at) => [key, values[at] ?? '']));
      sets.set(id, set);
    }
    return set;
  };
}
