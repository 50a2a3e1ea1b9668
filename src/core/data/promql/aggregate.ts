// Aggregations such as `sum by (job) (x)` combine the series of each group, step by step.
import { ACCUMULATORS } from './accumulators.ts';
import { invalidArgument } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { each, mapped, sorted, type Work } from '../../base/work.ts';
import { numberText } from './literals.ts';
import { withHistogramSums } from './native/aggregates.ts';
import { histogramText } from './native/figures.ts';
import { type Note, tellNotes } from './native/notes.ts';
import { hasHistograms, withoutHistograms } from './native/values.ts';
import {
  checkResultSize,
  filterLabels,
  histogramSize,
  labelKey,
  type Labels,
  labelUnits,
  METADATA_LABELS,
  setLabel,
  type StepSeries,
  stepUnits,
} from './samples.ts';
import type { Aggregation } from './syntax.ts';
import type { AddWarning } from './warnings.ts';

/** Aggregations that keep some series of each group instead of combining them. */
export const SELECTING: ReadonlySet<string> = new Set(['topk', 'bottomk', 'limitk']);

interface Group {
  readonly labels: Labels;
  readonly members: StepSeries[];
}

export interface Grouping extends Pick<Aggregation, 'op' | 'without' | 'labels'> {
  /** The number of series that one of `SELECTING` keeps. */
  readonly k?: number;
}

/** Aggregations that can be computed from their results for parts of a group, and the sizes of these parts. */
const IN_PARTS: ReadonlySet<string> = new Set(['sum', 'min', 'max', 'group', 'count', 'avg']);

/** Aggregations whose result for a single series is that series. */
const KEEPS_ONE: ReadonlySet<string> = new Set(['sum', 'min', 'max']);

/** Aggregations that add native histograms up. */
export const addsHistograms = (op: string): boolean => op === 'sum' || op === 'avg';

/** Aggregations to which it does not matter what the values are. All others leave native histograms out, unless they add them up. */
export const takesAnyValue = (op: string): boolean => /^(?:count|count_values|group|limitk)$/.test(op);

/** The part of an aggregation that each broker can do for its own series, if there is one. @param k 0 if it is not known. */
export function partOf({ op, without, labels }: Grouping, k: number): Grouping | undefined {
  if (IN_PARTS.has(op)) return { op, without, labels };
  return SELECTING.has(op) && k >= 1 && k <= limits.promql.seriesMax
    ? { op, without, labels, k: Math.floor(k) }
    : undefined;
}

/** Returns a function that tells whether a label separates groups. */
export function keptLabels({ without, labels }: Grouping): (name: string) => boolean {
  const names = new Set(without ? [...labels, ...METADATA_LABELS] : labels);
  return (name) => names.has(name) !== without;
}

function* groupsOf(series: readonly StepSeries[], grouping: Grouping): Work<Group[]> {
  const keep = keptLabels(grouping);
  const groups = new Map<string, Group>();
  yield* each(series, labelUnits, (member) => {
    const groupLabels = filterLabels(member.labels, keep);
    const key = labelKey(groupLabels);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { labels: groupLabels, members: [member] });
    else group.members.push(member);
  });
  return [...groups.values()];
}

/** @param numbers the parameter for each step, if it is a number. @param text the parameter of `count_values`. */
export function* aggregate(
  all: readonly StepSeries[],
  grouping: Aggregation,
  steps: number,
  numbers: Float64Array,
  text: string,
  warn: AddWarning,
): Work<StepSeries[]> {
  const { op } = grouping;
  const isNative = !takesAnyValue(op) && all.some(hasHistograms);
  const ignores = isNative && !addsHistograms(op);
  if (ignores) warn(SELECTING.has(op) ? grouping : grouping.expr, 'info', `ignored histogram in ${op} aggregation`);
  const series = ignores ? yield* mapped(all, stepUnits, withoutHistograms) : all;
  if (SELECTING.has(op) && numbers.some(Number.isNaN)) throw invalidArgument('query', 'Parameter value is NaN');
  if (op === 'count_values') {
    // The label for the values replaces one with the same name, so that one must not separate groups.
    const unlabelled = yield* mapped(series, labelUnits, (one) => ({ ...one, labels: setLabel(one.labels, text, '') }));
    return yield* countValues(yield* groupsOf(unlabelled, grouping), steps, text);
  }
  const results: StepSeries[] = [];
  for (const group of yield* groupsOf(series, grouping))
    if (SELECTING.has(op)) for (const one of yield* choose(op, group.members, numbers)) results.push(one);
    else if (isNative && !ignores) results.push(yield* addUp(grouping, group, steps, warn));
    else results.push(yield* combineNumbers(op, group, steps, numbers));
  return results;
}

function* combineNumbers(op: string, group: Group, steps: number, numbers: Float64Array): Work<StepSeries> {
  if ((op === 'count' || op === 'avg') && group.members.some(({ counts }) => counts !== undefined))
    return yield* accumulate('sum', yield* asTerms(op, group, steps), steps, numbers);
  return yield* accumulate(op, group, steps, numbers);
}

/** `sum` or `avg` of a group that may have native histograms. */
function* addUp(
  { op, expr }: Aggregation,
  { labels, members }: Group,
  steps: number,
  warn: AddWarning,
): Work<StepSeries> {
  const ofNumbers = { labels, members: yield* mapped(members, stepUnits, withoutHistograms) };
  const numbers = yield* combineNumbers(op, ofNumbers, steps, new Float64Array(0));
  const notes = new Set<Note>();
  const result = yield* withHistogramSums(numbers, members, op === 'avg', notes);
  tellNotes(notes, members[0]?.labels['__name__'], expr, warn);
  return result;
}

/** Changes the parts of a group so that their sum is its count or average. A series without `counts` is a part by itself. */
function* asTerms(op: 'count' | 'avg', { labels, members }: Group, steps: number): Work<Group> {
  const totals = new Float64Array(steps);
  const sizeAt = ({ counts, has }: StepSeries, step: number): number => (counts ?? has)[step] ?? 0;
  yield* each(members, stepUnits, (member) => {
    for (let step = 0; step < steps; step++) totals[step] = (totals[step] ?? 0) + sizeAt(member, step);
  });
  const terms = yield* mapped(members, stepUnits, (member) => ({
    ...member,
    values: member.values.map((value, step) =>
      op === 'count' ? sizeAt(member, step) : value * (sizeAt(member, step) / (totals[step] ?? 1)),
    ),
  }));
  return { labels, members: terms };
}

function* accumulate(op: string, { labels, members }: Group, steps: number, numbers: Float64Array): Work<StepSeries> {
  // A broker has often aggregated the whole group already.
  const only = members.length === 1 && KEEPS_ONE.has(op) ? members[0] : undefined;
  if (only !== undefined) return { labels, values: only.values, has: only.has };
  const [has, values] = [new Uint8Array(steps), new Float64Array(steps)];
  const accumulator = ACCUMULATORS[op]?.(steps, numbers);
  yield* each(members, stepUnits, (member) => {
    for (let step = 0; step < steps; step++) {
      if (member.has[step] !== 1) continue;
      has[step] = 1;
      accumulator?.add(step, member.values[step] ?? 0);
    }
  });
  // A quantile sorts the values of each step.
  yield* each(has.keys(), op === 'quantile' ? 20 + 10 * members.length : 2, (step) => {
    if (has[step] === 1) values[step] = accumulator?.result(step) ?? 0;
  });
  return { labels, values, has };
}

/** Keeps k series at each step: the highest (topk), the lowest (bottomk) or the first (limitk). For a single step, they come in this order. */
function* choose(op: string, members: readonly StepSeries[], counts: Float64Array): Work<Set<StepSeries>> {
  const chosen = yield* mapped(members, stepUnits, (member) => ({ ...member, has: new Uint8Array(member.has.length) }));
  const ranked = new Set<StepSeries>();
  for (const [step, count] of counts.entries()) {
    if (count < 1) continue;
    const valueOf = (at: number): number => members[at]?.values[step] ?? 0;
    const compare = (a: number, b: number): number => compareValues(valueOf(a), valueOf(b), op === 'topk' ? -1 : 1);
    let present: number[] = [];
    // Only the best k matter. Once there are that many, a series that does not beat the worst of them need not be sorted.
    let worst = -1;
    for (let at = 0; at < members.length; at++) {
      if (members[at]?.has[step] !== 1) continue;
      if (present.length < count) {
        if (worst < 0 || compare(at, worst) > 0) worst = at;
      } else if (op === 'limitk' || compare(at, worst) >= 0) continue;
      present.push(at);
    }
    yield 5 * members.length;
    if (op !== 'limitk') present = yield* sorted(present, 5, compare);
    for (const at of present.slice(0, count)) {
      const member = chosen[at];
      if (member === undefined) continue;
      member.has[step] = 1;
      ranked.add(member);
    }
  }
  return ranked;
}

/** @param sign 1 for ascending order, -1 for descending. NaN sorts last in both. */
export function compareValues(a: number, b: number, sign: number): number {
  if (Number.isNaN(a) || Number.isNaN(b)) return Number(Number.isNaN(a)) - Number(Number.isNaN(b));
  return a === b ? 0 : sign * (a < b ? -1 : 1);
}

function* countValues(groups: readonly Group[], steps: number, name: string): Work<StepSeries[]> {
  const results: StepSeries[] = [];
  for (const { labels, members } of groups) {
    const byValue = new Map<string, StepSeries>();
    for (const { values, has, histograms } of members)
      yield* each(
        has.keys(),
        (step) => (histograms?.[step] === undefined ? 50 : 100 * histogramSize(histograms[step])),
        (step) => {
          if (has[step] !== 1) return;
          const histogram = histograms?.[step];
          const value = histogram === undefined ? numberText(values[step] ?? 0) : histogramText(histogram);
          let counted = byValue.get(value);
          if (counted === undefined) {
            checkResultSize('count_values', results.length + 1, steps);
            const own = setLabel(labels, name, value);
            counted = { labels: own, values: new Float64Array(steps), has: new Uint8Array(steps) };
            byValue.set(value, counted);
            results.push(counted);
          }
          counted.values[step] = (counted.values[step] ?? 0) + 1;
          counted.has[step] = 1;
        },
      );
  }
  return results;
}
