// A list of series as the change from another one. The series of a host change little, so agents, brokers and their files use this form.
//
//   base: a b c d     added: x     runs: 0 2, 4 5, 3 4     ─▶     a b x d
import type { SeriesChange, SeriesDefinition } from './frame.ts';

const textOf = ({ metric, labels, unit, kind }: SeriesDefinition): string =>
  JSON.stringify([metric, labels, unit, kind]);

export const isSameSchema = (a: readonly SeriesDefinition[], b: readonly SeriesDefinition[]): boolean =>
  a.length === b.length && a.every((one, at) => one === b[at] || textOf(one) === textOf(b[at] ?? one));

/** @param keyOf series with the same key are equal. */
export function changeBetween(
  base: readonly SeriesDefinition[],
  series: readonly SeriesDefinition[],
  keyOf: (definition: SeriesDefinition) => unknown = textOf,
): SeriesChange {
  // An agent keeps the objects of the series before the first one that has changed.
  let same = 0;
  while (same < series.length && series[same] === base[same]) same++;
  const positions = new Map(base.slice(same).map((definition, at) => [keyOf(definition), same + at]));
  const added: SeriesDefinition[] = [];
  const runs: number[] = [];
  let [start, end] = [0, same];
  for (const definition of series.slice(same)) {
    const position = positions.get(keyOf(definition)) ?? base.length + added.push(definition) - 1;
    if (position !== end) {
      if (end > start) runs.push(start, end);
      start = position;
    }
    end = position + 1;
  }
  return { added, runs: [...runs, start, end] };
}

/** The number of items that the runs select from so many. Null if they are not pairs of start and end within these. */
export function lengthOfRuns(runs: readonly number[], items: number): number | null {
  let length = 0;
  for (let at = 0; at < runs.length; at += 2) {
    const [start = 0, end = -1] = [runs[at], runs[at + 1]];
    if (end < start || end > items) return null;
    length += end - start;
  }
  return length;
}

/** Applies a change to series, or to something that each series has. Check runs from outside with `lengthOfRuns` first. */
export function applyRuns<Item>(base: readonly Item[], added: readonly Item[], runs: readonly number[]): Item[] {
  const pool = base.concat(added);
  const items: Item[] = [];
  for (let at = 0; at < runs.length; at += 2) items.push(...pool.slice(runs[at], runs[at + 1]));
  // A copy has no spare room.
  return items.slice();
}
