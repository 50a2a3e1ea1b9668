// The rows of a heat map, lowest first: the buckets of a histogram, single series, or ranges in which the values of all series are counted.
import { cached } from '../../../../src/core/base/cached.ts';
import { fitAxis } from '../../charts/fit-axis.ts';
import type { ValueScale } from '../../charts/value-scale.ts';
import { type Points, sum } from '../../store/points.ts';
import { numberOf } from '../results.ts';
import type { Series } from '../series.ts';
import { scaleOf } from '../units.ts';

export interface HeatRows {
  /** The name of a bucket or a range is its upper bound. */
  readonly rows: readonly { readonly name: string; readonly points: Points }[];
  /** The scale of the cells. */
  readonly scale: ValueScale;
  readonly hasBounds: boolean;
}

/** The least number of rows for counted values. */
const RANGES = 12;

export function heatRows(series: readonly Series[], seriesAsRows = false): HeatRows {
  const scale = series[0]?.field.scale ?? scaleOf('');
  if (seriesAsRows || series.some(({ field }) => field.result.format === 'heatmap')) {
    // Several histograms have the same buckets.
    const byName = new Map<string, Points[]>();
    for (const { field, points } of series) cached(byName, field.title, () => []).push(points);
    const rows = [...byName].map(([name, parts]) => ({ name, points: sum(parts) }));
    if (rows.some(({ name }) => Number.isNaN(numberOf(name)))) return { rows, scale, hasBounds: false };
    rows.sort((a, b) => numberOf(a.name) - numberOf(b.name));
    const named = rows.map(({ name, points }) => ({ name: scale.format(numberOf(name)), points }));
    return { rows: named, scale: scaleOf(''), hasBounds: true };
  }
  const lines = series.map(({ points }) => points);
  const { marks } = fitAxis(scale, lines, { parts: 2 * RANGES });
  const bounds = marks.slice(1);
  const rows = bounds.map(({ text }) => ({ name: text, points: lines[0]?.map((): number | null => null) ?? [] }));
  for (const points of lines)
    points.forEach((value, at) => {
      const counts = value === null ? undefined : rows.at(bounds.findIndex((bound) => value <= bound.value))?.points;
      if (counts !== undefined) counts[at] = (counts[at] ?? 0) + 1;
    });
  return { rows, scale: scaleOf(''), hasBounds: true };
}
