// Evaluates a query for all of its steps at once.
//
//   parsePromql ─▶ evaluate ─ selection ─▶ brokers with the samples ─ one value per step and series ─▶ evaluate ─▶ … ─▶ result
//
// `evaluate` is a generator, because code in src/core cannot wait for other brokers. It yields a selection (a request for series:
// select.ts), and continues with its series. When it yields a number, the caller may let other work run first (core/base/work.ts).
import type { Millis } from '../../base/ids.ts';
import { typeOf } from './check.ts';
import { Evaluator } from './evaluator/evaluator.ts';
import { joinEqual } from './label-functions.ts';
import type { Note } from './native/notes.ts';
import { type Histograms, type Labels, type Samples, type StepSeries, stepsBetween } from './samples.ts';
import type { Selection } from './select.ts';
import { type Expr, withoutParens } from './syntax.ts';
import type { Warning } from './warnings.ts';

/** A series with a value for each step, or with all its samples if the selection asks for those. */
export interface SelectedSeries {
  readonly labels: Labels;
  readonly values: Float64Array;
  /** 1 for each step that has a value. */
  readonly has: Uint8Array;
  readonly histograms?: Histograms | undefined;
  /** As in `Selected`. */
  readonly notes?: readonly Note[] | undefined;
  /** The times of the samples, if the selection asks for all of them. */
  readonly times?: Float64Array;
  /** Set if this is the aggregate of some series of a group (`Selection.grouping`): how many of them have a value at each step. */
  readonly counts?: Float64Array;
}

export type QueryValue =
  | { readonly type: 'scalar'; readonly values: Float64Array }
  | { readonly type: 'vector'; readonly series: readonly StepSeries[] }
  | { readonly type: 'matrix'; readonly series: readonly (Samples & { readonly labels: Labels })[] }
  | { readonly type: 'string'; readonly value: string };

export type Evaluation<T> = Generator<Selection | number, T, readonly SelectedSeries[]>;

export interface Query {
  readonly text: string;
  readonly expr: Expr;
  readonly startMs: Millis;
  readonly endMs: Millis;
  /** 0: evaluate once, at `startMs`. */
  readonly stepMs: Millis;
  /** The greatest age at which a sample counts as the current value. The default is five minutes. */
  readonly lookbackMs?: Millis | undefined;
  /**
   * Prometheus refuses `sum(rate({job="x"}[5m]))` if two metrics have equal labels. Release 0.2.0 added them up, and its stored rules must
   * keep working. With this, only the last result must not have duplicates.
   */
  readonly allowsDuplicates?: boolean;
  /** Called with warnings about the query. */
  readonly warn: (warning: Warning) => void;
}

export const LOOKBACK_MS = 5 * 60_000;

/** @throws VedetteError INVALID_ARGUMENT if the query exceeds a limit, has an invalid parameter, or its series do not fit together. */
export function* evaluate(query: Query): Evaluation<QueryValue> {
  const { startMs, endMs, stepMs, expr, lookbackMs = LOOKBACK_MS } = query;
  const steps = stepMs === 0 ? { startMs, stepMs: 1, count: 1 } : stepsBetween(startMs, endMs, stepMs);
  const evaluator = new Evaluator(query, lookbackMs);
  const inner = withoutParens(expr);
  if (inner.type === 'string') return { type: 'string', value: inner.value };
  if (typeOf(expr) === 'matrix') return { type: 'matrix', series: yield* evaluator.matrix(expr, steps) };
  if (typeOf(expr) === 'scalar') return { type: 'scalar', values: yield* evaluator.scalar(expr, steps) };
  return { type: 'vector', series: yield* joinEqual(yield* evaluator.vector(expr, steps)) };
}
