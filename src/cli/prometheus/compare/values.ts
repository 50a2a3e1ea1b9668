// Says how the values of a series differ between the systems. A native histogram is compared by its count, its sum and each of its buckets.
import { promqlNumber } from '../../../core/data/promql/literals.ts';
import type { Histogram, Value } from '../systems.ts';

/** Values from different moments differ if they are apart by more than this share, and by more than they vary. */
const TOLERANCE = 0.1;
/** A result is steady if it has so many last steps. */
export const STEADY = 3;

/** The numbers of a value, by the words that name each in a sentence. */
type Fields = ReadonlyMap<string, number>;
const NUMBER = 'it';
const COUNT = 'its count';
const SUM = 'its sum';

/** The two systems may compute the last digit of a bound differently. */
const boundOf = (text: string): number => +promqlNumber(text).toPrecision(9);
const bucketText = (lower: string, upper: string): string => `${boundOf(lower)} to ${boundOf(upper)}`;

function fieldsOf(value: Value): Fields {
  if (typeof value === 'string') return new Map([[NUMBER, promqlNumber(value)]]);
  const fields = new Map<string, number>();
  fields.set(COUNT, promqlNumber(value.count));
  for (const [, lower, upper, count] of value.buckets ?? [])
    fields.set(`its bucket ${bucketText(lower, upper)}`, promqlNumber(count));
  return fields.set(SUM, promqlNumber(value.sum));
}

const namesOf = (all: readonly Fields[]): Set<string> => new Set(all.flatMap((fields) => [...fields.keys()]));
const sentence = (subject: string, theirs: string | number, ours: string | number): string =>
  `${subject} is ${theirs} in Prometheus, and ${ours} in vedette`;
const formOf = (value: Value): string => (typeof value === 'string' ? 'a number' : 'a native histogram');

/** Two buckets of one layout are equal, or do not overlap. */
function layoutDifference({ buckets: theirs = [] }: Histogram, { buckets: ours = [] }: Histogram): string {
  for (let a = 0, b = 0; a < theirs.length && b < ours.length; ) {
    const [, lower = '', upper = ''] = theirs[a] ?? [];
    const [, ourLower = '', ourUpper = ''] = ours[b] ?? [];
    const overlaps = boundOf(lower) < boundOf(ourUpper) && boundOf(ourLower) < boundOf(upper);
    if (overlaps && bucketText(lower, upper) !== bucketText(ourLower, ourUpper))
      return sentence('one of its buckets', bucketText(lower, upper), bucketText(ourLower, ourUpper));
    if (boundOf(upper) <= boundOf(ourUpper)) a++;
    else b++;
  }
  return '';
}

/** What differs whatever the moment: the kind of value, and the bounds of buckets. */
function formDifference(theirs: Value, ours: Value): string {
  if (typeof theirs !== 'string' && typeof ours !== 'string') return layoutDifference(theirs, ours);
  return formOf(theirs) === formOf(ours) ? '' : sentence(NUMBER, formOf(theirs), formOf(ours));
}

/** Compares two samples of one time. Returns '' if they are equal. */
export function exactDifference(theirs: Value, ours: Value | undefined): string {
  if (theirs === ours) return '';
  if (ours === undefined) return sentence(NUMBER, typeof theirs === 'string' ? theirs : formOf(theirs), 'missing');
  const form = formDifference(theirs, ours);
  if (form !== '') return form;
  const expected = fieldsOf(theirs);
  const found = fieldsOf(ours);
  for (const name of namesOf([expected, found])) {
    const a = expected.get(name) ?? 0;
    const b = found.get(name) ?? 0;
    if (a !== b && !Object.is(a, b)) return sentence(name, a, b);
  }
  return '';
}

interface Range {
  /** Both are NaN if all numbers are. */
  readonly low: number;
  readonly high: number;
  readonly endsInNumbers: boolean;
}

function rangeOf(all: readonly Fields[], name: string): Range {
  const values = all.map((fields) => fields.get(name) ?? 0);
  const numbers = values.filter((value) => !Number.isNaN(value));
  if (numbers.length === 0) return { low: Number.NaN, high: Number.NaN, endsInNumbers: false };
  const endsInNumbers = !values.slice(-STEADY).some(Number.isNaN);
  return { low: Math.min(...numbers), high: Math.max(...numbers), endsInNumbers };
}

const sizeOf = (...ranges: Range[]): number => Math.max(...ranges.flatMap(({ low, high }) => [-low, high]));
const rangeText = ({ low, high }: Range): string =>
  [...new Set([low, high].map((value) => +value.toPrecision(Number.isInteger(value) ? 15 : 4)))].join(' to ');

function areApart(a: Range, b: Range, allowed: number): boolean {
  if (Number.isNaN(a.low) || Number.isNaN(b.low)) return a.endsInNumbers || b.endsInNumbers;
  const distance = Math.max(a.low - b.high, b.low - a.high);
  return distance > 0 && !(distance < allowed) && !(distance <= a.high - a.low + b.high - b.low);
}

const onlyGrows = (all: readonly Fields[]): boolean =>
  all.every((fields, at) =>
    [...fields].every(
      ([name, value]) => name === SUM || at === all.length - 1 || (all[at + 1]?.get(name) ?? 0) >= value,
    ),
  );

/**
 * Compares the values that the systems have for different moments of the same time. Returns '' if they fit together.
 * @param kind `scrapes` are native histograms. Where they only grow, no tolerance is needed, because the counts of one system lie between
 * those of the other. Of `forms`, only the kind of value is compared, and whether it is NaN.
 */
export function differenceOverTime(
  theirs: readonly Value[],
  ours: readonly Value[],
  kind: 'results' | 'scrapes' | 'forms',
): string {
  const last = theirs.at(-1) ?? '';
  const form = formDifference(last, ours.at(-1) ?? '');
  if (form !== '') return form;
  const [expected = [], found = []] = [theirs, ours].map((values) =>
    values.filter((value) => formOf(value) === formOf(last)).map(fieldsOf),
  );
  // In a gauge, a few observations may be in any bucket at the moment of a scrape.
  const ofScrapes = onlyGrows(expected) && onlyGrows(found) ? 0 : TOLERANCE * rangeOf(expected, COUNT).high;
  for (const name of namesOf([...expected, ...found])) {
    const a = rangeOf(expected, name);
    const b = rangeOf(found, name);
    const allowed = kind === 'scrapes' && name !== SUM ? ofScrapes : TOLERANCE * sizeOf(a, b);
    if (kind === 'forms' && !Number.isNaN(a.low) && !Number.isNaN(b.low)) continue;
    if (areApart(a, b, allowed)) return sentence(name, rangeText(a), rangeText(b));
  }
  return '';
}
