// Finds the series that a rule reads, and how far back. evidence.ts asks whether they have been reported for that time.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { LOOKBACK_MS } from '../../data/promql/evaluate.ts';
import type { RecordingRule } from './recording-rule.ts';
import type { Aggregation, Binary, Call, Expr, Matcher, Selector } from '../../data/promql/syntax.ts';
import { isBuiltInMetric } from './built-in.ts';
import { exactValue, exprOf } from './parsed-query.ts';
import { isSetByRule } from './prometheus-templates.ts';
import { DEFAULT_WINDOW_MS, type Rule } from './rule.ts';

/** How a part of a query affects its result. */
interface Reach {
  /** The result depends on the samples of this much time. */
  readonly rangeMs: Millis;
  readonly offsetMs: Millis;
  /** If recording rules stop, their last results count for this much longer. */
  readonly staleMs: Millis;
  /** True if a series affects only the results that have its value of this label. */
  readonly isTied: (label: string) => boolean;
  /** The recording rules whose results lie between the series and the alert rule. */
  readonly through: readonly RecordingRule[];
  /** False if the result is right as long as the series has a value at all. */
  readonly needsAllSamples: boolean;
  /** True if the rule looks for an event in a range, or in a window above the default. It has happened even if no sample follows. */
  readonly findsEvents: boolean;
}

export interface RuleInput extends Reach {
  /** Null for a rule with `metric`. */
  readonly matchers: readonly Matcher[] | null;
  /** The series has a value for this time after a sample. */
  readonly lookbackMs: Millis;
  /** The recording rules that write the series. Their inputs are listed, too. */
  readonly recordedBy: readonly RecordingRule[];
}

const { inputsMax } = limits.alerts.evidence;
const DIRECT: Reach = {
  rangeMs: 0,
  offsetMs: 0,
  staleMs: 0,
  isTied: () => true,
  through: [],
  needsAllSamples: false,
  findsEvents: false,
};
/** Of PromQL, and of rules with `metric`. */
const FINDS_EVENTS = /^(?:(?:last|min|max|sum|count|present)(?:_over_time)?|increase|changes|resets)$/;

/** The age that the latest result of a recording rule may have. */
export const lagOf = ({ everyMs }: RecordingRule): Millis =>
  everyMs + limits.promql.recordPollMs + limits.alerts.everyMs;

const tiedOnlyBy = (reach: Reach, isKept: (label: string) => boolean): Reach => ({
  ...reach,
  isTied: (label) => isKept(label) && reach.isTied(label),
});

const over = (reach: Reach, rangeMs: Millis): Reach => ({
  ...reach,
  rangeMs: reach.rangeMs + rangeMs,
  needsAllSamples: true,
});

function intoCall({ fn, args: [, written] }: Call, reach: Reach): Reach {
  if (FINDS_EVENTS.test(fn)) return { ...reach, findsEvents: true };
  if (fn === 'scalar') return tiedOnlyBy(reach, () => false);
  const writesLabel = (fn === 'label_replace' || fn === 'label_join') && written?.type === 'string';
  return writesLabel ? tiedOnlyBy(reach, (label) => label !== written.value) : reach;
}

function intoAggregation({ op, labels, without }: Aggregation, reach: Reach): Reach {
  const keepsSeries = /^(?:topk|bottomk|limit)/.test(op);
  return keepsSeries ? reach : tiedOnlyBy(reach, (label) => labels.includes(label) !== without);
}

function intoSide({ op, matching }: Binary, side: 'left' | 'right', reach: Reach): Reach {
  if (op === 'or' || side === (matching.many ?? 'left')) return reach;
  return tiedOnlyBy(reach, (label) => matching.labels.includes(label) === matching.on);
}

/** Returns a function that gives the recording rules that write a metric. */
export const recordersAmong =
  (recorders: readonly RecordingRule[]) =>
  (metric: string): RecordingRule[] =>
    recorders.filter(({ name, prometheus }) => (prometheus?.name ?? name) === metric);

/** @param recordersOf returns the recording rules that write a metric. */
export function inputsOf(rule: Rule, recordersOf: (metric: string) => readonly RecordingRule[]): RuleInput[] {
  if (rule.promql === '') {
    const reach = rule.fn === 'last' ? DIRECT : over(DIRECT, rule.windowMs);
    const findsEvents = rule.windowMs > DEFAULT_WINDOW_MS && FINDS_EVENTS.test(rule.fn);
    const input = { ...reach, findsEvents, matchers: null, lookbackMs: rule.windowMs, recordedBy: [] };
    return isBuiltInMetric(rule.metric) ? [] : [input];
  }
  const inputs: RuleInput[] = [];

  function add({ matchers, at, offsetMs }: Selector, outer: Reach, lookbackMs: Millis): void {
    const name = exactValue(matchers, '__name__') ?? '';
    if (typeof at === 'number' || name.startsWith('ALERTS') || inputs.length >= inputsMax) return;
    const reach = { ...outer, offsetMs: outer.offsetMs + offsetMs };
    const recordedBy = recordersOf(name).filter((recorder) => !reach.through.includes(recorder));
    inputs.push({ ...reach, matchers, lookbackMs, recordedBy });
    for (const recorder of recordedBy)
      visit(exprOf(recorder), {
        ...tiedOnlyBy(reach, (label) => !Object.hasOwn(recorder.labels, label)),
        rangeMs: reach.rangeMs + lagOf(recorder),
        offsetMs: reach.offsetMs + (recorder.prometheus?.queryOffsetMs ?? 0),
        staleMs: reach.staleMs + lookbackMs,
        through: [...reach.through, recorder],
      });
  }

  function visit(expr: Expr | null | undefined, reach: Reach): void {
    if (expr?.type === 'selector') add(expr, reach, LOOKBACK_MS);
    else if (expr?.type === 'range') add(expr.selector, over(reach, expr.rangeMs), 0);
    else if (expr?.type === 'subquery')
      visit(expr.expr, { ...over(reach, expr.rangeMs), offsetMs: reach.offsetMs + expr.offsetMs });
    else if (expr?.type === 'aggregation') visit(expr.expr, intoAggregation(expr, reach));
    else if (expr?.type === 'paren' || expr?.type === 'unary') visit(expr.expr, reach);
    else if (expr?.type === 'binary')
      for (const side of ['left', 'right'] as const) visit(expr[side], intoSide(expr, side, reach));
    else if (expr?.type === 'call')
      for (const arg of expr.args)
        if (expr.fn === 'last_over_time' && arg.type === 'range') add(arg.selector, intoCall(expr, reach), arg.rangeMs);
        else visit(arg, intoCall(expr, reach));
  }

  const isFromSeries = (label: string) => !Object.hasOwn(rule.prometheus?.labels ?? {}, label);
  const top = tiedOnlyBy(DIRECT, (label) => isFromSeries(label) && !isSetByRule(rule, label));
  visit(exprOf(rule), { ...top, offsetMs: rule.prometheus?.queryOffsetMs ?? 0 });
  return inputs;
}
