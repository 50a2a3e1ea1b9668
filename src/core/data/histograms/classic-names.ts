// A classic histogram `x` has the series `x_bucket`, `x_count` and `x_sum`, and a native one only `x`. This file finds the selectors of a
// query that miss a native histogram for that reason, and says what to write instead.
import { matchersText } from '../promql/format.ts';
import type { Matcher } from '../promql/syntax.ts';

export interface ClassicName {
  readonly name: string;
  /** The name of the native histogram. */
  readonly base: string;
  readonly part: 'bucket' | 'count' | 'sum';
  /** The value of `le`, if the selector wants one bucket. */
  readonly bound?: string | undefined;
}

export interface ClassicSelector extends ClassicName {
  /** Without the name and `le`, so they fit both forms. */
  readonly matchers: readonly Matcher[];
}

/** Null for a name that no classic histogram has. */
export function classicName(name: string, bound?: string): ClassicName | null {
  const [, base, part] = /^(.+)_(bucket|count|sum)$/s.exec(name) ?? [];
  return base === undefined ? null : { name, base, part: part as ClassicName['part'], bound };
}

export const selectorText = (name: string, matchers: readonly Matcher[] = []): string =>
  matchersText([{ label: '__name__', op: '=', value: name }, ...matchers]);

/** The advice shows a typical query. It does not rewrite the user's own. */
export function rewriteAdvice({ name, base, part, bound }: ClassicName): string {
  const rate = `rate(${selectorText(base)}[5m])`;
  if (part !== 'bucket') return `for rate(${selectorText(name)}[5m]), write histogram_${part}(${rate})`;
  if (bound === undefined)
    return `for a quantile, write histogram_quantile(0.99, sum(${rate})), without "by (le)", and with your own quantile and range`;
  return `for the share up to ${bound}, write histogram_fraction(-Inf, ${bound}, sum(${rate}))`;
}

export const missedText = (classic: ClassicName): string =>
  `${classic.name} has no current series, but the native histogram ${classic.base} has: ${rewriteAdvice(classic)}`;

/** Both forms of one scrape may arrive this far apart, and their times may differ by half as much. */
export const SKEW_MS = 20_000;

/**
 * The query for the groups that send only the native form. Without stale markers, as from OpenTelemetry, the classic series still seem
 * current for five minutes. So they count only if they keep up with the native ones.
 */
export function onlyNativeQuery({ name, base, matchers }: ClassicSelector, by: readonly string[]): string {
  const native = selectorText(base, matchers);
  const newest = (selector: string) => `max by (${by.join()}) (timestamp(${selector}))`;
  const classic = newest(selectorText(name, matchers));
  const isBehind = `${classic} < ${newest(`${native} offset ${SKEW_MS}ms`)} - ${SKEW_MS / 2_000}`;
  return `count by (${by.join()}) (histogram_count(${native})) unless (${classic} unless ${isBehind})`;
}
