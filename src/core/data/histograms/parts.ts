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
/** The only part that is no measurement. */
export const SHAPE_PART = 'shape';
export const SUM_PART = 'sum';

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
  const names = [SHAPE_PART, COUNT_PART, SUM_PART];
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

/** Collects a list for each sample of a series. Most lists of indexes and bounds equal the one before, and are then shared. */
class SharedLists {
  readonly #numbers: number[] = [];
  #last: readonly number[] = [];
  length = 0;

  push(number: number): void {
    this.#numbers[this.length++] = number;
  }

  /** Returns the list, and begins the next one. */
  take(): readonly number[] {
    const { length } = this;
    let isSame = length === this.#last.length;
    for (let at = 0; isSame && at < length; at++) isSame = this.#numbers[at] === this.#last[at];
    if (!isSame) this.#last = this.#numbers.slice(0, length);
    this.length = 0;
    return this.#last;
  }
}

class Side {
  readonly #indexes = new SharedLists();
  readonly #counts = new SharedLists();

  add(index: number, count: number): void {
    if (count === 0) return;
    this.#indexes.push(index);
    this.#counts.push(count);
  }

  take(): Buckets {
    return this.#counts.length === 0 ? NO_BUCKETS : { indexes: this.#indexes.take(), counts: this.#counts.take() };
  }
}

/** Puts histograms together from the parts with these names. It reads the names once for all samples of a series. */
export class PartJoiner {
  /** In the order of their indexes or bounds. `kind` is the first character of the name, or `S` for `shape`. */
  readonly #parts: readonly { readonly position: number; readonly kind: string; readonly number: number }[];
  readonly #positive = new Side();
  readonly #negative = new Side();
  readonly #bounds = new SharedLists();

  constructor(names: readonly string[]) {
    this.#parts = names
      .map((name, position) => ({
        position,
        kind: name === SHAPE_PART ? 'S' : name.charAt(0),
        number: name.includes(':') ? Number(name.slice(name.lastIndexOf(':') + 1)) : 0,
      }))
      .sort((a, b) => Math.sign(a.number - b.number) || 0);
  }

  /**
   * @param valueAt gives the value of the part at a position among the names, or undefined if this sample does not have that part.
   * @returns null if the parts are not those of one whole histogram.
   */
  join(valueAt: (position: number) => number | undefined): NativeHistogram | null {
    const values = new Float64Array(this.#parts.length);
    const has = new Uint8Array(values.length);
    for (let position = 0; position < values.length; position++) {
      const value = valueAt(position);
      values[position] = value ?? 0;
      has[position] = Number(value !== undefined);
    }
    return this.joinRow(values, has, 0);
  }

  /** Like `join`. @param values one for each name, from `first` on. @param has 1 at the same place if this sample has that part. */
  joinRow(values: Float64Array, has: Uint8Array, first: number): NativeHistogram | null {
    let shape = 0;
    let count = 0;
    let sum = 0;
    let zeroThreshold = 0;
    let zeroCount = 0;
    let found = 0;
    for (const { position, kind, number } of this.#parts) {
      if (has[first + position] !== 1) continue;
      const value = values[first + position] as number;
      found++;
      if (kind === '+') this.#positive.add(number, value);
      else if (kind === '-') this.#negative.add(number, value);
      else if (kind === 'l') {
        this.#positive.add(this.#bounds.length, value);
        if (number !== Number.POSITIVE_INFINITY) this.#bounds.push(number);
      } else if (kind === 'z') {
        zeroThreshold = number;
        zeroCount = value;
      } else if (kind === 'c') count = value;
      else if (kind === 's') sum = value;
      else if (kind === 'S') shape = value;
    }
    const partsAndHint = Math.floor(shape / SCHEMAS);
    const histogram = {
      schema: (shape % SCHEMAS) - SCHEMAS / 2,
      count,
      sum,
      zeroThreshold,
      zeroCount,
      positive: this.#positive.take(),
      negative: this.#negative.take(),
      bounds: this.#bounds.take(),
      resetHint: RESET_HINTS[partsAndHint % RESET_HINTS.length] ?? 'unknown',
    };
    return found > 0 && found === Math.floor(partsAndHint / RESET_HINTS.length) ? histogram : null;
  }
}
