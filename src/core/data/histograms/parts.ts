// How a native histogram is stored: as samples of ordinary series, its parts, which all have its time. They have the histogram's name and
// labels, and one more label that names the part (docs/decisions/0023-a-histogram-is-stored-in-parts.md). Stored data depends on this file.
//
//   count, sum        its count and its sum. A stale marker of `count` ends the histogram
//   shape             (the number of its parts × 4 + its reset hint) × 128 + its schema + 64
//   zero:THRESHOLD    the count of the bucket around zero; missing with custom buckets
//   +3:17, -3:17      the count of the positive or the negative bucket 17 of schema 3; missing if it is empty
//   le:BOUND          the count of the custom bucket that ends at this bound, also if it is empty. The last bound is `Infinity`
//
// Invariant: a reader gets a histogram only if it finds as many parts as `shape` names. So it never sees half of one.
import { remembered } from '../../base/cached.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import type { Labels } from '../model/labels.ts';
import { sortedLabels } from '../model/names.ts';
import { type Buckets, CUSTOM_SCHEMA, type NativeHistogram, NO_BUCKETS, RESET_HINTS } from './native-histogram.ts';

export const PART_LABEL = '__histogram__';
export const COUNT_PART = 'count';

/** The names of the parts, and the value of each. */
export interface Parts {
  readonly names: readonly string[];
  readonly values: readonly number[];
}

/** The name of the part that a series is; undefined for an ordinary series. */
export const partOf = ({ labels }: { readonly labels: Labels }): string | undefined => labels[PART_LABEL];

/** The unit and the kind stay, because the name in PromQL may depend on them. */
export const definitionOfPart = (whole: SeriesDefinition, name: string): SeriesDefinition => ({
  ...whole,
  labels: sortedLabels({ ...whole.labels, [PART_LABEL]: name }),
});

/** The labels of the histogram to which a part belongs. */
export const withoutPart = remembered(({ [PART_LABEL]: _, ...labels }: Labels): Labels => labels);

const SCHEMAS = 128;

export function splitHistogram(histogram: NativeHistogram): Parts {
  const { schema, positive, negative, bounds } = histogram;
  const names = ['shape', COUNT_PART, 'sum'];
  const values = [0, histogram.count, histogram.sum];
  function add(name: string, value: number): void {
    names.push(name);
    values.push(value);
  }
  const addUsed = (prefix: string, { indexes, counts }: Buckets) =>
    counts.forEach((count, at) => count !== 0 && add(`${prefix}${indexes[at]}`, count));
  if (schema === CUSTOM_SCHEMA) {
    const first = names.length;
    for (const bound of [...bounds, Number.POSITIVE_INFINITY]) add(`le:${bound}`, 0);
    positive.indexes.forEach((index, at) => (values[first + index] = positive.counts[at] ?? 0));
  } else {
    add(`zero:${histogram.zeroThreshold}`, histogram.zeroCount);
    addUsed(`+${schema}:`, positive);
    addUsed(`-${schema}:`, negative);
  }
  values[0] =
    (names.length * RESET_HINTS.length + RESET_HINTS.indexOf(histogram.resetHint)) * SCHEMAS + schema + SCHEMAS / 2;
  return { names, values };
}

/** Puts histograms together from the parts with these names. It reads the names once for all samples of a series. */
export class PartJoiner {
  /** The positions of the parts among the names, in the order of their indexes or bounds. */
  readonly #order: readonly number[];
  /** For each name, the first character, or `S` for `shape`. */
  readonly #kinds: readonly string[];
  /** For each name, its index, bound or threshold. */
  readonly #numbers: readonly number[];

  constructor(names: readonly string[]) {
    const numbers = names.map((name) => (name.includes(':') ? Number(name.slice(name.lastIndexOf(':') + 1)) : 0));
    this.#numbers = numbers;
    this.#kinds = names.map((name) => (name === 'shape' ? 'S' : name.charAt(0)));
    this.#order = [...names.keys()].sort((a, b) => Math.sign((numbers[a] ?? 0) - (numbers[b] ?? 0)) || 0);
  }

  /**
   * @param valueAt gives the value of the part at a position among the names, or undefined if this sample does not have that part.
   * @returns null if the parts are not those of one whole histogram.
   */
  join(valueAt: (position: number) => number | undefined): NativeHistogram | null {
    const positive = { indexes: [] as number[], counts: [] as number[] };
    const negative = { indexes: [] as number[], counts: [] as number[] };
    const bounds: number[] = [];
    const single: Record<string, number> = { S: 0, c: 0, s: 0, z: 0 };
    let zeroThreshold = 0;
    let found = 0;
    for (const position of this.#order) {
      const value = valueAt(position);
      if (value === undefined) continue;
      found++;
      const kind = this.#kinds[position] ?? '';
      const number = this.#numbers[position] ?? 0;
      if (kind === '+' || kind === '-' || kind === 'l') {
        const side = kind === '-' ? negative : positive;
        if (value !== 0) {
          side.indexes.push(kind === 'l' ? bounds.length : number);
          side.counts.push(value);
        }
        if (kind === 'l' && number !== Number.POSITIVE_INFINITY) bounds.push(number);
      } else single[kind] = value;
      if (kind === 'z') zeroThreshold = number;
    }
    const { S: shape = 0, c: count = 0, s: sum = 0, z: zeroCount = 0 } = single;
    const partsAndHint = Math.floor(shape / SCHEMAS);
    if (found === 0 || found !== Math.floor(partsAndHint / RESET_HINTS.length)) return null;
    return {
      schema: (shape % SCHEMAS) - SCHEMAS / 2,
      count,
      sum,
      zeroThreshold,
      zeroCount,
      positive,
      negative: negative.counts.length === 0 ? NO_BUCKETS : negative,
      bounds,
      resetHint: RESET_HINTS[partsAndHint % RESET_HINTS.length] ?? 'unknown',
    };
  }
}
