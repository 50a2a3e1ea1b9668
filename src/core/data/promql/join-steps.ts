// Joins the steps of a selection that were kept with those that were read since (actors/query/promql/step-cache.ts).
import { each, type Work } from '../../base/work.ts';
import type { SelectedSeries } from './evaluate.ts';
import { labelKey, labelUnits } from './samples.ts';

/** Series by their `labelKey`. Their arrays are shared, so nobody may change them. */
export type KeyedSeries = ReadonlyMap<string, SelectedSeries>;

/** Null if two series have the same labels, because their steps could then not be told apart. */
export function* keyedSeries(series: readonly SelectedSeries[]): Work<KeyedSeries | null> {
  const keyed = new Map<string, SelectedSeries>();
  yield* each(series, labelUnits, (one) => keyed.set(labelKey(one.labels), one));
  return keyed.size === series.length ? keyed : null;
}

export interface StepParts {
  /** Gives the first `reused` steps of the result, after `skipped` of its own. */
  readonly kept: KeyedSeries;
  readonly skipped: number;
  readonly reused: number;
  /** Gives the other steps, up to `count`. */
  readonly added: KeyedSeries;
  readonly count: number;
}

/** As in any selection, a series without a value is left out. */
export function* joinSteps({ kept, skipped, reused, added, count }: StepParts): Work<KeyedSeries> {
  function join<List extends Float64Array | Uint8Array>(into: List, old?: List, fresh?: List): List {
    if (old !== undefined) into.set(old.subarray(skipped, skipped + reused));
    if (fresh !== undefined) into.set(fresh, reused);
    return into;
  }
  const joined = new Map<string, SelectedSeries>();
  yield* each(new Map([...kept, ...added]), 200 + count / 4, ([key, { labels, counts }]) => {
    const [old, fresh] = [kept.get(key), added.get(key)];
    const has = join(new Uint8Array(count), old?.has, fresh?.has);
    if (!has.includes(1)) return;
    const series = { labels, has, values: join(new Float64Array(count), old?.values, fresh?.values) };
    const counted = counts && { ...series, counts: join(new Float64Array(count), old?.counts, fresh?.counts) };
    joined.set(key, counted ?? series);
  });
  return joined;
}
