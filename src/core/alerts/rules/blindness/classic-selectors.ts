// Finds the selectors of a query or a rule that may be meant for a classic histogram (core/data/histograms/classic-names.ts).
import { type ClassicSelector, classicName } from '../../../data/histograms/classic-names.ts';
import { globPattern, isGlob, parseSelector, splitSelectors } from '../../../data/model/names.ts';
import { promqlLabel } from '../../../data/prometheus/names.ts';
import type { Expr, Matcher } from '../../../data/promql/syntax.ts';
import { exactValue, partsOf } from '../parsed-query.ts';

const selectorsIn = (expr: Expr | null) => partsOf(expr).filter((part) => part.type === 'selector');

function classicOf(all: readonly Matcher[]): ClassicSelector[] {
  const classic = classicName(exactValue(all, '__name__') ?? '', exactValue(all, 'le'));
  const matchers = all.filter(({ label }) => label !== '__name__' && label !== 'le');
  return classic === null ? [] : [{ matchers, ...classic }];
}

/** The names of the metrics in an expression. */
const namesIn = (expr: Expr) => new Set(selectorsIn(expr).map(({ matchers }) => exactValue(matchers, '__name__')));

/** Leaves out those in `CLASSIC or NATIVE`, which is how a query serves both forms. */
export function classicSelectorsIn(expr: Expr | null): ClassicSelector[] {
  const found = selectorsIn(expr).flatMap((selector) => classicOf(selector.matchers).map((one) => ({ selector, one })));
  if (found.length === 0) return [];
  const choices = partsOf(expr).flatMap((part) =>
    part.type === 'binary' && part.op === 'or'
      ? { within: new Set(selectorsIn(part)), left: namesIn(part.left), right: namesIn(part.right) }
      : [],
  );
  return found.flatMap(({ selector, one }) => {
    const { name, base } = one;
    const servesBoth = choices.some(
      ({ within, left, right }) =>
        within.has(selector) && ((left.has(name) && right.has(base)) || (left.has(base) && right.has(name))),
    );
    return servesBoth ? [] : one;
  });
}

export const matcherOfGlob = (label: string, pattern: string): Matcher =>
  isGlob(pattern)
    ? { label: promqlLabel(label), op: '=~', value: globPattern(pattern) }
    : { label: promqlLabel(label), op: '=', value: pattern };

/** For the `metric` of a rule. `labels` are those of the selector without `le`, in its own syntax. */
export const classicSelectorsOfMetric = (metric: string): (ClassicSelector & { readonly labels: string[] })[] =>
  splitSelectors(metric).flatMap((selector) => {
    const { name, labels } = parseSelector(selector);
    const matchers = labels.map(([label, pattern]) => matcherOfGlob(label, pattern));
    const others = labels.flatMap(([label, pattern]) => (label === 'le' ? [] : `${label}="${pattern}"`));
    return classicOf([{ label: '__name__', op: '=', value: name }, ...matchers]).map((one) => ({
      labels: others,
      ...one,
    }));
  });
