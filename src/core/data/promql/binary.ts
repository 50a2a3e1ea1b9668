// Operators between vectors, and between a vector and a scalar.
import { cached } from '../../base/cached.ts';
import { invalidArgument } from '../../base/errors.ts';
import { labelOf } from '../model/names.ts';
import { each, mapped, type Work } from '../../base/work.ts';
import { dropNames } from './label-functions.ts';
import { isNativeOperation, operate } from './native/operators.ts';
import { joinedValues } from './native/values.ts';
import {
  checkHeld,
  checkResultSize,
  filterLabels,
  histogramsSize,
  labelKey,
  type Labels,
  labelsText,
  labelUnits,
  METADATA_LABELS,
  presenceOf,
  presentSteps,
  seriesUnits,
  setLabel,
  sizeOf,
  type StepSeries,
  stepUnits,
  withoutMetadata,
} from './samples.ts';
import { type Binary, COMPARISONS, type Matching, TRIMS } from './syntax.ts';
import { byResource, isTargetInfo, withoutRepeatedInfo } from './target-info.ts';
import type { AddWarning } from './warnings.ts';

type Operator = Pick<Binary, 'op' | 'bool'>;

/** IEEE's `pow`: JavaScript's gives NaN where the base is 1 or -1 and the exponent is not finite. */
function power(base: number, exponent: number): number {
  if (base === 1 || (base === -1 && Math.abs(exponent) === Number.POSITIVE_INFINITY)) return 1;
  return base ** exponent;
}

const WORD = 2 ** 32;

/** Takes whole numbers from 0 to 2^53 - 1, and gives NaN for others. @param ofWords the operator for 32 bits. */
const bitwise =
  (ofWords: (a: number, b: number) => number) =>
  (a: number, b: number): number =>
    Number.isSafeInteger(a) && Number.isSafeInteger(b) && a >= 0 && b >= 0
      ? ofWords(Math.floor(a / WORD), Math.floor(b / WORD)) * WORD + (ofWords(a % WORD, b % WORD) >>> 0)
      : Number.NaN;

/** The operators of two numbers. */
export const OPERATORS: Readonly<Record<string, (a: number, b: number) => number | boolean>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '%': (a, b) => a % b,
  '^': power,
  atan2: Math.atan2,
  bitand: bitwise((a, b) => a & b),
  bitor: bitwise((a, b) => a | b),
  bitxor: bitwise((a, b) => a ^ b),
  '==': (a, b) => a === b,
  '!=': (a, b) => a !== b,
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
};

const computeOf = (op: string) => OPERATORS[op] ?? (() => Number.NaN);

export function scalarOperation(op: string, left: Float64Array, right: Float64Array): Float64Array {
  const compute = computeOf(op);
  return left.map((value, step) => Number(compute(value, right[step] ?? Number.NaN)));
}

/** A comparison without `bool` keeps the names and values of the series that meet it; everything else computes new values. */
const isFilter = ({ op, bool }: Operator): boolean => COMPARISONS.has(op) && !bool;

const keepsName = (operator: Operator): boolean => isFilter(operator) || TRIMS.has(operator.op);

/** @param isScalarLeft `scalar op vector` instead of `vector op scalar`. */
export function* withScalar(
  expr: Binary,
  series: readonly StepSeries[],
  scalars: Float64Array,
  isScalarLeft: boolean,
  warn: AddWarning,
): Work<StepSeries[]> {
  const compute = computeOf(expr.op);
  const filters = isFilter(expr);
  if (series.some((one) => isNativeOperation(expr.op, one))) {
    const scalar = { values: scalars, has: new Uint8Array(scalars.length).fill(1) };
    const all: StepSeries[] = [];
    for (const one of series) {
      const result = yield* operate(
        { expr, compute, warn },
        isScalarLeft ? scalar : one,
        isScalarLeft ? one : scalar,
        one,
      );
      all.push({ labels: one.labels, ...result });
    }
    return keepsName(expr) ? all : yield* dropNames(all);
  }
  const results = yield* mapped(series, stepUnits, ({ labels, ...one }) => {
    const values = one.values.slice();
    const has = one.has.slice();
    for (let step = 0; step < has.length; step++) {
      if (has[step] !== 1) continue;
      const [value, scalar] = [values[step] ?? 0, scalars[step] ?? 0];
      const result = isScalarLeft ? compute(scalar, value) : compute(value, scalar);
      if (filters) has[step] = Number(result);
      else values[step] = Number(result);
    }
    return { labels, values, has };
  });
  return filters ? results : yield* dropNames(results);
}

/** Returns a function that picks the labels by which series are matched. Two series match if these are equal. */
function matchKey({ on, labels: names }: Matching): (labels: Labels) => Labels {
  const set = new Set(on ? names : [...names, ...METADATA_LABELS]);
  return (labels) => filterLabels(labels, (name) => set.has(name) === on);
}

interface Side {
  readonly match: Labels;
  readonly series: StepSeries[];
}

function* group(series: readonly StepSeries[], matchOf: (labels: Labels) => Labels): Work<Map<string, Side>> {
  const groups = new Map<string, Side>();
  yield* each(series, labelUnits, (member) => {
    const match = matchOf(member.labels);
    const key = labelKey(match);
    const existing = groups.get(key);
    if (existing === undefined) groups.set(key, { match, series: [member] });
    else existing.series.push(member);
  });
  return groups;
}

/** @throws VedetteError INVALID_ARGUMENT if two series of a group have a value at the same step. */
function* checkUnique(groups: Iterable<Side>, side: 'left' | 'right'): Work<void> {
  for (const { match, series } of groups) {
    if (series.length === 1) continue;
    const owners: StepSeries[] = [];
    yield* each(series, stepUnits, (member) => {
      for (let step = 0; step < member.has.length; step++) {
        if (member.has[step] !== 1) continue;
        const other = owners[step];
        owners[step] = member;
        if (other === undefined) continue;
        const both = [other, member].map(({ labels }) => labelsText(labels)).sort();
        throw invalidArgument(
          'query',
          `found duplicate series for the match group ${labelsText(match)} on the ${side} hand-side of the operation: [${both.join(', ')}];many-to-many matching not allowed: matching labels must be unique on one side`,
        );
      }
    });
  }
}

/** Returns a function that gives the labels of the result for two series that match. */
function resultLabels({ on, labels, many: side, include }: Matching): (many: Labels, one: Labels) => Labels {
  const names = new Set(labels);
  if (side === null) return (many) => filterLabels(many, (name) => names.has(name) === on);
  return (many, one) => include.reduce((all, name) => setLabel(all, name, labelOf(one, name) ?? ''), many);
}

/** An arithmetic operator or a comparison between two vectors. */
export function* combine(
  expr: Binary,
  left: readonly StepSeries[],
  right: readonly StepSeries[],
  warn: AddWarning,
): Work<StepSeries[]> {
  const { op, matching } = expr;
  const compute = computeOf(op);
  const filters = isFilter(expr);
  const keepsNames = keepsName(expr);
  const isSwapped = matching.many === 'right';
  const [manySide, oneSide] = isSwapped ? [right, left] : [left, right];
  const matchOf = matchKey(matching);
  const oneGroups = yield* group(oneSide, matchOf);
  const manyGroups = yield* group(manySide, matchOf);
  if (oneSide.length > 0 && oneSide.every(isTargetInfo)) yield* splitByResource(manyGroups, oneGroups, matching);
  yield* checkUnique(oneGroups.values(), isSwapped ? 'left' : 'right');
  yield* fillGaps(manyGroups, oneGroups, matching.fill[isSwapped ? 'right' : 'left']);
  yield* fillGaps(oneGroups, manyGroups, matching.fill[isSwapped ? 'left' : 'right']);
  const results = new Map<string, StepSeries>();
  const labelsOf = resultLabels(matching);
  let size = 0;
  for (const [key, { series }] of manyGroups) {
    // Partners have no step in common, so each series needs one pass over the steps, however many partners it has.
    const partners = yield* mapped(oneGroups.get(key)?.series ?? [], stepUnits, (one) => ({
      one,
      present: presentSteps(one),
    }));
    const taken = new Uint8Array(series[0]?.has.length ?? 0);
    for (const many of series)
      for (const { one, present } of partners) {
        const labels = labelsOf(keepsNames ? many.labels : withoutMetadata(many.labels), one.labels);
        const id = labelKey(labels);
        const result = cached(results, id, () => {
          const steps = many.has.length;
          checkResultSize(`the operator ${op}`, results.size + 1, steps);
          const created = { labels, values: new Float64Array(steps), has: new Uint8Array(steps) };
          size += sizeOf(created);
          checkHeld(size);
          return created;
        });
        if (isNativeOperation(op, many, one)) {
          const added = yield* operate({ expr, compute, warn }, isSwapped ? one : many, isSwapped ? many : one);
          for (const step of present) {
            if (many.has[step] !== 1) continue;
            if (matching.many === null ? taken[step] === 1 : added.has[step] === 1 && result.has[step] === 1)
              throw notUnique(matching);
            taken[step] = 1;
          }
          results.set(id, { labels, ...joinedValues(result, added) });
          size += histogramsSize(added);
          checkHeld(size);
          yield 2 * stepUnits(added) + (1 + matching.include.length) * labelUnits(result);
          continue;
        }
        for (const step of present) {
          if (many.has[step] !== 1) continue;
          const [a, b] = [many.values[step] ?? 0, one.values[step] ?? 0];
          const value = isSwapped ? compute(b, a) : compute(a, b);
          if (matching.many === null && taken[step] === 1) throw notUnique(matching);
          taken[step] = 1;
          if (filters && value === false) continue;
          if (result.has[step] === 1) throw notUnique(matching);
          result.has[step] = 1;
          result.values[step] = filters ? (isSwapped ? b : a) : Number(value);
        }
        yield stepUnits(result) + (1 + matching.include.length) * labelUnits(result);
      }
  }
  return [...results.values()];
}

/** Divides each match with `target_info` into one for each resource. */
function* splitByResource(many: Map<string, Side>, infos: Map<string, Side>, matching: Matching): Work<void> {
  const fills = matching.fill.left !== null || matching.fill.right !== null;
  for (const [key, { match, series: all }] of [...infos]) {
    const own = many.get(key)?.series ?? [];
    // Each side's gaps are filled once for a match, and one-to-one matching must still find its duplicates.
    const parts =
      fills || (matching.many === null && own.length > 0) ? [{ series: own, infos: all }] : yield* byResource(own, all);
    many.delete(key);
    infos.delete(key);
    for (const [at, part] of parts.entries()) {
      const partKey = at === 0 ? key : `${key}\0${at}`;
      if (part.series.length > 0) many.set(partKey, { match, series: part.series });
      infos.set(partKey, { match, series: yield* withoutRepeatedInfo(part.infos, matching.include) });
    }
  }
}

/** For the `fill` modifiers: adds series with this value at the steps where only the other side has a value. */
function* fillGaps(side: Map<string, Side>, other: ReadonlyMap<string, Side>, value: number | null): Work<void> {
  if (value === null) return;
  for (const [key, { match, series }] of other) {
    const existing = side.get(key)?.series ?? [];
    const steps = series[0]?.has.length ?? 0;
    const taken = yield* presenceOf(existing, steps);
    const has = (yield* presenceOf(series, steps)).map((present, step) => (taken[step] === 1 ? 0 : present));
    const filler = { labels: match, values: new Float64Array(has.length).fill(value), has };
    side.set(key, { match, series: [...existing, filler] });
  }
}

function notUnique({ many }: Matching) {
  const reason =
    many === null
      ? 'many-to-one matching must be explicit (group_left/group_right)'
      : 'grouping labels must ensure unique matches';
  return invalidArgument('query', `multiple matches for labels: ${reason}`);
}

/** `and`, `or`, `unless`. */
export function* combineSets(
  { op, matching }: Pick<Binary, 'op' | 'matching'>,
  left: readonly StepSeries[],
  right: readonly StepSeries[],
): Work<StepSeries[]> {
  const matchOf = matchKey(matching);
  function* present(side: readonly StepSeries[]): Work<Map<string, Uint8Array>> {
    const found = new Map<string, Uint8Array>();
    for (const [key, { series }] of yield* group(side, matchOf))
      found.set(key, yield* presenceOf(series, series[0]?.has.length ?? 0));
    return found;
  }
  /** Keeps the steps at which the other side has a matching series, or has none. */
  const keep = (side: readonly StepSeries[], other: Map<string, Uint8Array>, wanted: 0 | 1): Work<StepSeries[]> =>
    mapped(side, seriesUnits, (one) => {
      const has = other.get(labelKey(matchOf(one.labels)));
      return { ...one, has: one.has.map((value, step) => ((has?.[step] ?? 0) === wanted ? value : 0)) };
    });
  if (op === 'or') return left.concat(yield* keep(right, yield* present(left), 0));
  return yield* keep(left, yield* present(right), op === 'and' ? 1 : 0);
}
