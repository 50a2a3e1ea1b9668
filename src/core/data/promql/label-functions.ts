// Functions that change labels, or sort by them.
import { invalidArgument, type VedetteError } from '../../base/errors.ts';
import { labelOf } from '../model/names.ts';
import { each, mapped, sorted, type Work } from '../../base/work.ts';
import { regexSize } from '../../base/text/regex-size.ts';
import { joinedValues } from './native/values.ts';
import { COMPILE_UNITS, compileRegex } from './regex.ts';
import {
  checkHeld,
  checkLabelsLength,
  labelKey,
  labelUnits,
  METADATA_LABELS,
  seriesUnits,
  setLabel,
  sizeOf,
  type StepSeries,
  withoutMetadata,
} from './samples.ts';

/**
 * Sets a label of each series.
 * @param partsOf the parts of the new value; null leaves the series as it is. They are joined only if the value is not too long.
 */
function relabel(
  series: readonly StepSeries[],
  label: string,
  unitsOf: (one: StepSeries) => number,
  partsOf: (one: StepSeries) => readonly string[] | null,
): Work<StepSeries[]> {
  let size = 0;
  return mapped(series, unitsOf, (one) => {
    const parts = partsOf(one);
    if (parts === null) return one;
    checkLabelsLength(
      label,
      parts.reduce((sum, part) => sum + part.length, 0),
    );
    const labels = setLabel(one.labels, label, parts.join(''));
    const renamed = { ...one, labels };
    size += sizeOf(renamed);
    checkHeld(size);
    return renamed;
  });
}

/** Bytes that are not UTF-8 became a replacement character. */
export const isLabelName = (name: string): boolean => name !== '' && !name.includes('\uFFFD');

function checkLabel(name: string, fn: string): void {
  if (!isLabelName(name)) throw invalidArgument('query', `invalid destination label name in ${fn}(): ${name}`);
}

export function* labelReplace(series: readonly StepSeries[], texts: readonly string[]): Work<StepSeries[]> {
  const [target = '', replacement = '', source = '', pattern = ''] = texts;
  checkLabel(target, 'label_replace');
  const regex = compileRegex(pattern);
  yield COMPILE_UNITS * regexSize(pattern);
  // Plain text and references such as `$1` alternate.
  const template = replacement
    .split(/\$(\$|\w+|\{\w+\})/)
    .map((part, at) => (at % 2 === 0 ? part : part.replace(/[{}]/g, '')));
  const sourceOf = ({ labels }: StepSeries): string => labelOf(labels, source) ?? '';
  const unitsOf = (one: StepSeries): number =>
    labelUnits(one) + regex.unitsFor(sourceOf(one)) + 10 * replacement.length;
  return yield* relabel(series, target, unitsOf, (one) => {
    const group = regex.match(sourceOf(one));
    return group === null ? null : template.map((part, at) => (at % 2 === 0 || part === '$' ? part : group(part)));
  });
}

export function labelJoin(series: readonly StepSeries[], texts: readonly string[]): Work<StepSeries[]> {
  const [target = '', separator = '', ...sources] = texts;
  checkLabel(target, 'label_join');
  const unitsOf = (one: StepSeries): number => labelUnits(one) + 20 * sources.length;
  return relabel(series, target, unitsOf, ({ labels }) =>
    sources.flatMap((name, at) => [at === 0 ? '' : separator, labelOf(labels, name) ?? '']),
  );
}

/** Numbers in values count as numbers: `cpu9` is before `cpu10`. */
export function* sortByLabels(
  series: readonly StepSeries[],
  names: readonly string[],
  sign: number,
): Work<StepSeries[]> {
  let longest = 0;
  const keyed = yield* mapped(series, labelUnits, (one) => {
    const key = labelKey(one.labels);
    longest = Math.max(longest, key.length);
    return { one, key };
  });
  const ordered = yield* sorted(keyed, 50 + 5 * names.length + 2 * longest, (a, b) => {
    for (const name of names) {
      const order = compareNaturally(labelOf(a.one.labels, name) ?? '', labelOf(b.one.labels, name) ?? '');
      if (order !== 0) return sign * order;
    }
    return a.key < b.key ? -sign : sign;
  });
  return yield* mapped(ordered, 2, ({ one }) => one);
}

function compareNaturally(a: string, b: string): number {
  if (a === b) return 0;
  const [these, those] = [a, b].map((text) => text.match(/\d+|\D+/g) ?? []);
  for (const [at, part] of (these ?? []).entries()) {
    const other = those?.[at];
    if (other === undefined) return 1;
    if (part === other) continue;
    const numbers = /^\d/.test(part) && /^\d/.test(other);
    const order = numbers ? Number(part) - Number(other) : 0;
    return order === 0 ? (part < other ? -1 : 1) : order;
  }
  return -1;
}

export const sameLabels = (): VedetteError =>
  invalidArgument('query', 'vector cannot contain metrics with the same labelset');

/** Joins series with equal labels that have values at different steps. If two have a value at the same step, the later is a duplicate. */
function* join(series: readonly StepSeries[]): Work<[joined: StepSeries[], duplicates: StepSeries[]]> {
  const joined = new Map<string, StepSeries>();
  const duplicates: StepSeries[] = [];
  yield* each(series, seriesUnits, (one) => {
    const key = labelKey(one.labels);
    const existing = joined.get(key);
    if (existing === undefined) return joined.set(key, one);
    if (one.has.some((has, step) => has === 1 && existing.has[step] === 1)) return duplicates.push(one);
    return joined.set(key, { ...existing, ...joinedValues(existing, one) });
  });
  return [[...joined.values()], duplicates];
}

/** Like `join`. @throws VedetteError INVALID_ARGUMENT for a duplicate. */
export function* joinEqual(series: readonly StepSeries[]): Work<StepSeries[]> {
  const [joined, duplicates] = yield* join(series);
  if (duplicates.length > 0) throw sameLabels();
  return joined;
}

/** Removes the names of the metrics at once, as Prometheus does by default. The evaluator refuses the series that get `isDuplicate`. */
export function* dropNames(series: readonly StepSeries[]): Work<StepSeries[]> {
  const first = series[0]?.labels ?? {};
  let isOneMetric = true;
  const unnamed = yield* mapped(series, labelUnits, (one) => {
    isOneMetric &&= METADATA_LABELS.every((name) => one.labels[name] === first[name]);
    return { ...one, labels: withoutMetadata(one.labels) };
  });
  if (isOneMetric) return unnamed;
  const [joined, duplicates] = yield* join(unnamed);
  return [...joined, ...duplicates.map((one) => ({ ...one, isDuplicate: true }))];
}
