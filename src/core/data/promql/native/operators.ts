// Operators where a side has native histograms, and those that trim them. A step whose values the operator does not take gets none.
import { each, type Work } from '../../../base/work.ts';
import { addHistograms, asGauge, scaleHistogram } from '../../histograms/arithmetic.ts';
import { areEqualHistograms } from '../../histograms/compare.ts';
import { trimHistogram } from '../../histograms/estimates.ts';
import { areEqualLists } from '../../histograms/layout.ts';
import type { NativeHistogram } from '../../histograms/native-histogram.ts';
import { histogramSize } from '../samples.ts';
import { type Binary, TRIMS } from '../syntax.ts';
import type { AddWarning } from '../warnings.ts';
import { tellNotes } from './notes.ts';
import { type StepValues, StepWriter, type Value, valueAt } from './values.ts';

export interface Operation {
  readonly expr: Binary;
  /** The operator for two numbers. */
  readonly compute: (a: number, b: number) => number | boolean;
  readonly warn: AddWarning;
}

/** False if the plain loop over numbers gives the result. */
export const isNativeOperation = (op: string, a: StepValues, b?: StepValues): boolean =>
  a.histograms !== undefined || b?.histograms !== undefined || TRIMS.has(op);

const WITH_NUMBER: Readonly<Record<string, (histogram: NativeHistogram, number: number) => NativeHistogram>> = {
  '*': (histogram, factor) => scaleHistogram(histogram, factor),
  '/': (histogram, divisor) => scaleHistogram(histogram, 1, divisor),
  '</': (histogram, threshold) => trimHistogram(histogram, threshold, 'below'),
  '>/': (histogram, threshold) => trimHistogram(histogram, threshold, 'above'),
};

/** Undefined if the operator does not take such values; null if their buckets do not fit together. */
function apply(operation: Operation, a: Value, b: Value): Value | boolean | null | undefined {
  const { expr, compute, warn } = operation;
  const { op } = expr;
  if (typeof b === 'number') {
    if (typeof a !== 'number') return WITH_NUMBER[op]?.(a, b);
    return TRIMS.has(op) ? undefined : compute(a, b);
  }
  if (typeof a === 'number') return op === '*' ? scaleHistogram(b, a) : undefined;
  if (op === '==' || op === '!=') return areEqualHistograms(a, b) === (op === '==');
  if (op !== '+' && op !== '-') return undefined;
  const result = addHistograms(a, b, op === '+' ? 1 : -1);
  if (result === null) return null;
  if (!areEqualLists(a.bounds, b.bounds)) tellNotes([op === '+' ? 'addedBounds' : 'subtractedBounds'], '', expr, warn);
  return op === '+' ? result : asGauge(result);
}

const kindOf = (value: Value): string => (typeof value === 'number' ? 'float' : 'histogram');
const unitsOf = (value: Value): number => (typeof value === 'number' ? 5 : 20 * histogramSize(value));

/** Applies the operator at each step that both sides have. @param kept the side whose values a comparison without `bool` keeps. */
export function* operate(operation: Operation, left: StepValues, right: StepValues, kept = left): Work<StepValues> {
  const { expr, warn } = operation;
  const { op, bool } = expr;
  const writer = new StepWriter(left.has.length);
  const isInBoth = (step: number) => left.has[step] === 1 && right.has[step] === 1;
  const costOf = (step: number) => (isInBoth(step) ? unitsOf(valueAt(left, step)) + unitsOf(valueAt(right, step)) : 2);
  yield* each(left.has.keys(), costOf, (step) => {
    if (!isInBoth(step)) return;
    const a = valueAt(left, step);
    const b = valueAt(right, step);
    const result = apply(operation, a, b);
    if (result === null) warn(expr, 'warning', `incompatible bucket layout encountered for binary operator ${op}`);
    else if (result === undefined)
      warn(
        expr,
        'info',
        `incompatible sample types encountered for binary operator "${op}": ${kindOf(a)} ${op} ${kindOf(b)}`,
      );
    else if (typeof result !== 'boolean') writer.set(step, result);
    else if (bool) writer.set(step, Number(result));
    else if (result) writer.set(step, valueAt(kept, step));
  });
  return writer.written();
}
