// Names of metrics, hosts and labels, and patterns that select them. A pattern is a name or a glob (`*` matches any characters, `?` one).
// Metric patterns may have labels in braces: `system.network.io{network.io.direction=receive}`. `{state=}` matches series without `state`.
import { cached } from '../../base/cached.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { SeriesDefinition } from './frame.ts';
import { each, type Work } from '../../base/work.ts';
import type { Labels } from './labels.ts';
import { escapeRegExp } from '../../base/text/escapes.ts';

const METRIC_NAME = /^[A-Za-z_:][A-Za-z0-9_.:/-]{0,199}$/;
const LABEL_NAME = /^[A-Za-z_][A-Za-z0-9_.:/-]{0,199}$/;

/** 1 to 200 characters that OpenTelemetry or Prometheus allow. */
export const isMetricName = (name: string): boolean => METRIC_NAME.test(name);
/** Labels are kept in objects, where `__proto__` is not a key like the others. */
export const isLabelName = (name: string): boolean => LABEL_NAME.test(name) && name !== '__proto__';

/**
 * Names with dots or other characters are OpenTelemetry's, and PromQL translates them. Prometheus 3 sends such names, too, and expects them
 * back unchanged. Its series have this label, which PromQL does not show. Their names may be any text. Stored data depends on it.
 */
export const VERBATIM = '__utf8__';
export const isVerbatim = (labels: Labels): boolean => labels[VERBATIM] === 'true';

/** The value of a label; undefined if it is missing. Labels may be called `constructor`, which every object inherits. */
export const labelOf = (labels: Labels, name: string): string | undefined =>
  Object.hasOwn(labels, name) ? labels[name] : undefined;

/**
 * `name` or `name{key=value,…}`, with sorted keys. Different series have different keys. Other programs find aggregates in Redis by it, so a
 * value is written as a JSON string only if it could be taken for the start of another label, or for such a string.
 */
export function seriesKey({ metric, labels }: Pick<SeriesDefinition, 'metric' | 'labels'>): string {
  const keys = Object.keys(labels);
  if (keys.length === 0) return metric;
  const pairs = keys.sort().map((key) => `${quotedInKey(key)}=${valueInKey(labels[key] ?? '')}`);
  // `join` gives one string. A template would give a tree of them, which stays in memory.
  return [quotedInKey(metric), '{', pairs.join(','), '}'].join('');
}

/** A text with one of `, = { } "` becomes a JSON string. Of names, only verbatim ones can have these. */
export const quotedInKey = (text: string): string => (/[,={}"]/.test(text) ? JSON.stringify(text) : text);

const valueInKey = (value: string): string =>
  value.startsWith('"') || (value.includes(',') && value.lastIndexOf('=') > value.indexOf(','))
    ? JSON.stringify(value)
    : value;

export const isGlob = (pattern: string): boolean => /[*?]/.test(pattern);

/** Returns a function that tests a text against a glob. No pattern takes exponential time. */
export function compileGlob(pattern: string): (text: string) => boolean {
  if (pattern === '*') return () => true;
  if (!isGlob(pattern)) return (text) => text === pattern;
  // With single stars, the time depends on the text alone, however long the pattern is.
  const glob = pattern.replace(/\*+/g, '*');
  return (text) => globMatches(glob, text);
}

/** Returns the source of a regular expression that matches the same texts, for PromQL. */
export const globPattern = (glob: string): string =>
  glob.replace(/[*?]|[^*?]+/g, (part) => (part === '*' ? '.*' : part === '?' ? '.' : escapeRegExp(part)));

/** Tests the labels that an agent states, for tokens and checks. Unlike labels.ts, it takes no other spelling, because it guards secrets. A missing label matches only '', and not `*`. */
export function matchStatedLabels<Labelled>(
  patterns: Readonly<Record<string, string>>,
  valueOf: (labelled: Labelled, name: string) => string | undefined,
): (labelled: Labelled) => boolean {
  const tests = Object.entries(patterns).map(([name, pattern]) => ({ name, pattern, matches: compileGlob(pattern) }));
  return (labelled) =>
    tests.every(({ name, pattern, matches }) => {
      const value = valueOf(labelled, name) ?? '';
      return value === '' ? pattern === '' : matches(value);
    });
}

/** Greedy matching that only ever backtracks to the last `*` (Kirk Krauss, 2008). */
function globMatches(pattern: string, text: string): boolean {
  let p = 0;
  let t = 0;
  let star = -1;
  let starText = 0;
  while (t < text.length) {
    const character = pattern[p];
    if (character === '*') {
      star = p++;
      starText = t;
    } else if (character === '?' || character === text[t]) {
      p++;
      t++;
    } else if (star >= 0) {
      p = star + 1;
      t = ++starText;
    } else {
      return false;
    }
  }
  while (pattern[p] === '*') p++;
  return p === pattern.length;
}

/** Returns a function that tells whether a name matches any of the patterns. Without patterns, all names match. */
export function matchNames(patterns: readonly string[]): (name: string) => boolean {
  if (patterns.length === 0) return () => true;
  const names = new Set(patterns.filter((pattern) => !isGlob(pattern)));
  const tests = patterns.filter(isGlob).map(compileGlob);
  const matches = (name: string) => names.has(name) || tests.some((test) => test(name));
  if (globsLength(patterns) < SHORT_GLOBS) return matches;
  const known = cached(learned, patterns, () => new Map());
  return (name) => known.get(name) ?? matches(name);
}

const learned = new WeakMap<readonly string[], Map<string, boolean>>();
/** Globs with fewer characters take at most a few microseconds for the name of a host. */
const SHORT_GLOBS = 200;

/** The characters in all globs. Matching a text takes at most that many steps for each of its characters. */
export const globsLength = (patterns: readonly string[]): number =>
  patterns.reduce((sum, pattern) => sum + (isGlob(pattern) ? pattern.length : 0), 0);

/** Matches names in advance if there are many globs, so that `matchNames` with the same array answers at once where no pause is possible. */
export function* learnNames(patterns: readonly string[], names: () => Iterable<string>): Work<void> {
  const length = globsLength(patterns);
  if (length < SHORT_GLOBS) return;
  const matches = matchNames(patterns);
  const known = cached(learned, patterns, () => new Map());
  yield* each(
    names(),
    (name) => (length * name.length) / 10,
    (name) => known.set(name, matches(name)),
  );
}

/**
 * Returns a function that tells whether a series matches any of the selectors. Without selectors, all series match.
 * @throws VedetteError INVALID_ARGUMENT that names `field`.
 */
export function matchSeries(selectors: readonly string[], field = 'metrics'): (series: SeriesDefinition) => boolean {
  if (selectors.length === 0) return () => true;
  const tests = selectors.map((selector) => compileSelector(selector, field));
  const matchesAny = (series: SeriesDefinition): boolean => tests.some((matches) => matches(series));
  const names = selectors.map((selector) => parseSelector(selector, field).name);
  if (names.some(isGlob)) return matchesAny;
  // Most series have another name, and one lookup finds that out.
  const known = new Set(names);
  return (series) => known.has(series.metric) && matchesAny(series);
}

function compileSelector(selector: string, field: string): (series: SeriesDefinition) => boolean {
  const { name, labels } = parseSelector(selector, field);
  const matchesName = compileGlob(name);
  const tests = labels.map(([key, pattern]) => ({ key, matches: compileGlob(pattern), isEmpty: pattern === '' }));
  return ({ metric, labels: has }) =>
    matchesName(metric) &&
    tests.every(({ key, matches, isEmpty }) => (Object.hasOwn(has, key) ? matches(has[key] ?? '') : isEmpty));
}

export interface Selector {
  readonly name: string;
  readonly labels: readonly (readonly [key: string, pattern: string])[];
}

/** @throws VedetteError INVALID_ARGUMENT that names `field`. */
export function parseSelector(selector: string, field = 'metrics'): Selector {
  const brace = selector.indexOf('{');
  const name = brace < 0 ? selector : selector.slice(0, brace);
  if (name === '') throw invalidArgument(field, `${JSON.stringify(selector)} has no metric name`);
  if (brace < 0) return { name, labels: [] };
  if (!selector.endsWith('}')) throw invalidArgument(field, `${JSON.stringify(selector)} has no closing brace`);
  const pairs = splitAtCommas(selector.slice(brace + 1, -1), false);
  const labels = pairs
    .filter((pair) => pair.trim() !== '')
    .map((pair) => {
      const equals = pair.indexOf('=');
      if (equals <= 0) throw invalidArgument(field, `${JSON.stringify(selector)}: write labels as key=value`);
      const value = pair.slice(equals + 1).trim();
      return [pair.slice(0, equals).trim(), value.replace(/^"(.*)"$/s, '$1')] as const;
    });
  return { name, labels };
}

/** `a,b{x=1,y=2},c` → its three selectors: commas inside braces belong to the labels. */
export const splitSelectors = (text: string): string[] =>
  splitAtCommas(text, true)
    .map((selector) => selector.trim())
    .filter((selector) => selector !== '');

/** The labels of all selectors in such a list. */
export const labelsOfSelectors = (text: string): Selector['labels'] =>
  splitSelectors(text).flatMap((selector) => parseSelector(selector).labels);

/**
 * A value in quotes ends at the first quote before a comma, a closing brace or the end. It has no escapes, so `"C:\temp"` is that path. The
 * last alternative matches a quote that is never closed, so that the text is read only once.
 */
const QUOTED_VALUE = /=\s*".*?(?:("\s*)(?=[,}]|$)|$)/gs;

/** Splits at the commas that are not in a quoted value and, if `bracesProtect`, not in braces. */
function splitAtCommas(text: string, bracesProtect: boolean): string[] {
  if (!text.includes(',')) return [text];
  const masked = text.replace(QUOTED_VALUE, (value, end?: string) =>
    end === undefined ? value : ' '.repeat(value.length),
  );
  const parts: string[] = [];
  let depth = 0;
  let start = 0;
  for (let at = 0; at < masked.length; at++) {
    if (masked[at] === '{') depth++;
    if (masked[at] === '}') depth--;
    if (masked[at] !== ',' || (bracesProtect && depth > 0)) continue;
    parts.push(text.slice(start, at));
    start = at + 1;
  }
  return [...parts, text.slice(start)];
}

/** `['a=1', 'b=2']` → `{a: '1', b: '2'}`. @param advice for a name with two values. @throws VedetteError INVALID_ARGUMENT naming `field`. */
export function labelsFrom(
  pairs: readonly string[],
  field: string,
  advice = 'write a glob that matches both, such as web-*',
): Record<string, string> {
  const labels = new Map<string, string>();
  for (const pair of pairs) {
    const equals = pair.indexOf('=');
    if (equals <= 0) throw invalidArgument(field, `${field}: ${JSON.stringify(pair)} should be name=value`);
    const [name, value] = [pair.slice(0, equals).trim(), pair.slice(equals + 1).trim()];
    if ((labels.get(name) ?? value) !== value)
      throw invalidArgument(
        field,
        `${field} has ${name} twice, as ${JSON.stringify(labels.get(name))} and ${JSON.stringify(value)}, but a label has one value; ${advice}`,
      );
    labels.set(name, value);
  }
  return Object.fromEntries(labels);
}

export const sortedLabels = (labels: Labels): Record<string, string> =>
  Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));

export function sameLabels(a: Readonly<Record<string, string>>, b: Readonly<Record<string, string>>): boolean {
  if (a === b) return true;
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => a[key] === b[key]);
}
