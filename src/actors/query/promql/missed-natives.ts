// Tells rules and viewers that a query names the series of a classic histogram, while only the native one has samples
// (core/data/histograms/classic-names.ts). As long as any source sends the classic form, the query works as in Prometheus.
import { classicSelectorsIn } from '../../../core/alerts/rules/blindness/classic-selectors.ts';
import { exprOf } from '../../../core/alerts/rules/parsed-query.ts';
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { remembered } from '../../../core/base/cached.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import {
  type ClassicName,
  type ClassicSelector,
  missedText,
  onlyNativeQuery,
  selectorText,
  SKEW_MS,
} from '../../../core/data/histograms/classic-names.ts';
import { COUNT_PART, PART_LABEL } from '../../../core/data/histograms/parts.ts';
import { type Evaluation, evaluate, LOOKBACK_MS, type QueryValue } from '../../../core/data/promql/evaluate.ts';
import { parseQuery } from '../../../core/data/promql/parse.ts';
import type { Selection } from '../../../core/data/promql/select.ts';
import type { Expr } from '../../../core/data/promql/syntax.ts';
import { isMissingData, type Warning } from '../../../core/data/promql/warnings.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { asLabelList } from './list-selections.ts';

const { lookEveryMs, selectorsMax, hintsMax } = limits.alerts.missedNatives;

const isEmpty = (value: QueryValue): boolean => 'series' in value && value.series.length === 0;

function* findsSeries(text: string, atMs: Millis): Evaluation<boolean> {
  const expr = yield* parseQuery(text, { stepMs: 0, rangeMs: 0 });
  return !isEmpty(yield* evaluate({ text, expr, startMs: atMs, endMs: atMs, stepMs: 0, warn() {} }));
}

/** The cheaper questions come first. Without a native histogram, only the index is asked. */
function* isMissed(classic: ClassicSelector, atMs: Millis): Evaluation<boolean> {
  const { name, base, matchers } = classic;
  const counts: Selection = {
    matchers: [
      { label: '__name__', op: '=', value: base },
      { label: PART_LABEL, op: '=', value: COUNT_PART },
      ...matchers,
    ],
    fn: 'series',
    parameters: [],
    rangeMs: LOOKBACK_MS,
    offsetMs: 0,
    atMs: null,
    steps: { startMs: atMs, stepMs: 1, count: 1 },
  };
  if ((yield asLabelList(counts, '__name__')).length === 0) return false;
  const isFresh = `max(timestamp(${selectorText(name, matchers)})) > time() - ${SKEW_MS / 1_000}`;
  return !(yield* findsSeries(isFresh, atMs)) && (yield* findsSeries(onlyNativeQuery(classic, []), atMs));
}

/** The selections of a hint. Their errors and warnings are not those of the viewer's query. */
export const isForHint = (selection: Selection): boolean => 'isForHint' in selection;

function* forHint<T>(evaluation: Evaluation<T>): Evaluation<T> {
  let next = evaluation.next([]);
  while (next.done !== true) {
    const marked = typeof next.value === 'number' ? next.value : { isForHint: true, ...next.value };
    next = evaluation.next(yield marked);
  }
  return next.value;
}

/** Adds hints to the warnings of an empty answer. */
export function* hintAtNatives(expr: Expr, value: QueryValue, endMs: Millis, warnings: Warning[]): Evaluation<void> {
  if (!isEmpty(value) || warnings.some(isMissingData)) return;
  for (const classic of classicSelectorsIn(expr).slice(0, hintsMax))
    if (yield* forHint(isMissed(classic, endMs))) warnings.push({ kind: 'hint', message: missedText(classic) });
}

/**
 * Returns a function that throws VedetteError INVALID_ARGUMENT if a selector of a rule misses a native histogram. Rules with the same
 * selector share its answer, which is kept for a minute unless `isUrgent` is set.
 */
export function createMissCheck(clock: Clock) {
  const known = new BoundedMap<string, { readonly isMissed: boolean; readonly at: Millis }>(selectorsMax);
  /** @param look gives null if some data is missing. The last answer then holds, as it does after an error. */
  return async (classic: ClassicName, key: string, isUrgent: boolean, look: () => Promise<boolean | null>) => {
    let last = known.get(key);
    // A rule must work again as soon as the classic form is back.
    if (last === undefined || isUrgent || last.isMissed || clock.monotonic() - last.at >= lookEveryMs) {
      last = { isMissed: (await look().catch(() => null)) ?? last?.isMissed ?? false, at: clock.monotonic() };
      known.set(key, last);
    }
    if (last.isMissed) throw invalidArgument('promql', missedText(classic));
  };
}

export const classicSelectorsOfRule = remembered((rule: { readonly promql: string }) =>
  classicSelectorsIn(exprOf(rule)),
);

interface Runner {
  run<T>(job: (warnings: Warning[]) => Evaluation<T>, options: { readonly isRule: true }): Promise<T>;
}

/** Like `createMissCheck`, for the query of a rule. */
export function createQueryMissCheck(promql: Runner, clock: Clock) {
  const check = createMissCheck(clock);
  return async (rule: { readonly promql: string }, atMs: Millis, isUrgent = false): Promise<void> => {
    for (const classic of classicSelectorsOfRule(rule)) {
      function* look(warnings: Warning[]): Evaluation<boolean | null> {
        const found = yield* isMissed(classic, atMs);
        return warnings.some(isMissingData) ? null : found;
      }
      const key = selectorText(classic.name, classic.matchers);
      await check(classic, key, isUrgent, () => promql.run(look, { isRule: true }));
    }
  };
}
