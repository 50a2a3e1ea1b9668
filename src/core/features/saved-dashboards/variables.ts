// Puts the values of variables into queries and titles, with the syntax and the escaping of Grafana's Prometheus data source.
//
//   const values = new Map([['job', chosenOf(variable, ['node'], options)]]);
//   fillMacros(fillVariables(promql, values, 'query'), { stepSeconds: 15, rangeSeconds: 3600 })
//
// An unknown name stays as it is written: it may be `$hosts`, which the pages fill in afterwards, or the `$1` of label_replace.
import { inWholeUnit, roundSeconds } from './intervals.ts';
import type { Variable } from './model.ts';
import { escapeLabel, escapeRegExp } from '../../base/text/escapes.ts';

/** The value of "All" in `selected` and in addresses. */
export const ALL = '$__all';

export interface Chosen {
  readonly values: readonly string[];
  /** The choice as a title shows it. */
  readonly text: string;
  /** True if the variable allows several values or "All". A query then gets a regular expression, even for one value. */
  readonly isPattern: boolean;
  /** Replaces the values in a query, and is not escaped. */
  readonly allValue?: string;
}

export type Values = ReadonlyMap<string, Chosen>;

/** `$x`, `[[x]]`, `[[x:format]]`, `${x}` or `${x:format}`. */
const REFERENCE = /\$(\w+)|\[\[(\w+)(?::(\w+))?\]\]|\$\{(\w+)(?:[.[][^:{}$]{1,100})?(?::([^}]{1,50}))?\}/g;

/** @param options all choices of the variable, for which "All" stands. For one copy of a repeated panel, `selected` has one value. */
export function chosenOf(
  variable: Variable,
  selected: readonly string[],
  options: NonNullable<Variable['options']> = variable.options ?? [],
): Chosen {
  const isPattern = variable.multiple === true || variable.all === true;
  if (selected.includes(ALL)) {
    const values = options.map(({ value }) => value).filter((value) => value !== ALL);
    return { values, text: 'All', isPattern: true, ...(variable.allValue && { allValue: variable.allValue }) };
  }
  const texts = new Map(options.map(({ value, text }) => [value, text]));
  return { values: selected, text: selected.map((value) => texts.get(value) ?? value).join(' + '), isPattern };
}

/** Returns the names that a text refers to, each once. Macros and the groups of label_replace, such as `$1`, are among them. */
export const variablesIn = (text: string): string[] => [
  ...new Set(Array.from(text.matchAll(REFERENCE), (found) => found[1] ?? found[2] ?? found[4] ?? '')),
];

function replaceReferences(text: string, valueOf: (name: string, format?: string) => string | undefined): string {
  return text.replace(
    REFERENCE,
    (whole, ...groups: (string | undefined)[]) =>
      valueOf(groups[0] ?? groups[1] ?? groups[3] ?? '', groups[2] ?? groups[4]) ?? whole,
  );
}

/** Grafana also escapes quotes. */
const inPattern = (value: string): string => escapeLabel(escapeRegExp(value).replace(/["']/g, '\\$&'));
const anyOf = (values: readonly string[]): string => (values.length === 1 ? values.join('') : `(${values.join('|')})`);
const quoted = (quote: string) => (values: readonly string[]) =>
  values.map((value) => quote + value.replaceAll(quote, `\\${quote}`) + quote).join(',');
const glob = (values: readonly string[]): string => (values.length > 1 ? `{${values.join(',')}}` : values.join(''));

const percentEncoded = (text: string): string =>
  encodeURIComponent(text.replace(/\p{Cs}/gu, '\uFFFD')).replace(
    /[!'()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  );

const FORMATS = new Map<string, (values: readonly string[], argument: string | undefined, isList: boolean) => string>([
  ['glob', glob],
  ['join', (values, separator) => values.join(separator)],
  ['raw', (values) => values.join(',')],
  ['csv', (values) => values.join(',')],
  ['pipe', (values) => values.join('|')],
  ['regex', (values) => anyOf(values.map((value) => escapeRegExp(value).replaceAll('/', '\\/')))],
  ['singlequote', quoted("'")],
  ['doublequote', quoted('"')],
  ['percentencode', (values, _, isList) => percentEncoded(isList ? `{${values.join(',')}}` : glob(values))],
]);

/** Grafana's formats for other data sources and for links. It writes a single value as it is in any other, even in an unknown one. */
const FOREIGN_FORMAT = /^(?:lucene|html|sqlstring|date|(?:custom)?queryparam|uriencode)$/;

/** Returns what is wrong with the first reference to one of these variables that cannot be filled as it asks. */
export function unfitReference(text: string, variables: ReadonlyMap<string, Variable>): string | undefined {
  for (const found of text.matchAll(REFERENCE)) {
    const variable = variables.get(found[2] ?? found[4] ?? '');
    const [format = 'raw'] = (found[3] ?? found[5])?.split(':') ?? [];
    if (variable === undefined) continue;
    if (/^\$\{\w+[.[]/.test(found[0])) return `${found[0]} names a part of a variable, which has none`;
    if (format === 'text' || FORMATS.has(format)) continue;
    if (variable.multiple || variable.all || FOREIGN_FORMAT.test(format))
      return `${found[0]} has the format ${format}; it must be one of ${[...FORMATS.keys()].join(', ')} or text`;
  }
  return undefined;
}

function inQuery({ values, isPattern }: Chosen): string {
  if (isPattern) return anyOf(values.map(inPattern));
  const [value = ''] = values;
  // A variable may hold whole matchers, as in `up{$filter}`.
  return /^\w+(?:=|!=|=~|!~)".*"$/.test(value) ? value : escapeLabel(value);
}

/** A text may repeat a variable whose value repeats another. Beyond this, the rest stays unfilled; brokers refuse such a query anyway. */
const FILLED_LENGTH_MAX = 4_000_000;

/** @param as `text` is for titles, names and Markdown, and `value` for the values of other variables. */
export function fillVariables(text: string, values: Values, as: 'query' | 'text' | 'value'): string {
  let length = 0;
  function valueOf(chosen: Chosen, format: string | undefined, isNested: boolean): string {
    if (format === 'text' || (format === undefined && as === 'text')) return chosen.text;
    if (chosen.allValue !== undefined) return isNested ? chosen.allValue : fill(chosen.allValue, true);
    if (format === undefined && as === 'query') return inQuery(chosen);
    const [name = '', argument] = format?.split(':') ?? [];
    return (FORMATS.get(name) ?? glob)(chosen.values, argument, chosen.isPattern);
  }
  const fill = (written: string, isNested: boolean): string =>
    replaceReferences(written, (name, format) => {
      const chosen = values.get(name);
      if (chosen === undefined || length > FILLED_LENGTH_MAX) return undefined;
      const value = valueOf(chosen, format, isNested);
      length += value.length + 1;
      return value;
    });
  return fill(text, false);
}

export interface MacroTimes {
  readonly stepSeconds: number;
  /** The step of the panel, from which `$__rate_interval` follows. By default, that of the query. */
  readonly intervalSeconds?: number;
  /** True if `$__interval` is cut to its largest unit, as Grafana does: 90 s become a minute. */
  readonly inWholeUnits?: boolean;
  readonly rangeSeconds: number;
  /** The end of the range. Without it, `$__from` and `$__to` stay as they are. */
  readonly endMs?: number;
  /** The time between two samples. Grafana takes the `stepMin` of the query, or else 15 s. */
  readonly scrapeSeconds?: number;
}

const duration = (seconds: number): string =>
  Number.isInteger(seconds) ? `${seconds}s` : `${Math.max(1, Math.round(seconds * 1000))}ms`;

/** The choice "auto" of an interval is `${__auto:30:10}`: a round duration near a 30th of the range, and at least 10 s. */
function autoSeconds(rangeSeconds: number, format = ''): number {
  const [count, least] = format.split(':').map(Number);
  return inWholeUnit(Math.max(roundSeconds(rangeSeconds / (count || 30)), least || 10));
}

function timeText(ms: number, format?: string): string | undefined {
  if (format === undefined || format === 'date:ms') return String(Math.round(ms));
  if (format === 'date:seconds') return String(Math.round(ms / 1000));
  return format === 'date' || format === 'date:iso' ? new Date(ms).toISOString() : undefined;
}

/** Fills in `$__interval`, `$__rate_interval`, `$__range` and their like. Call it after `fillVariables`, because a value may be a macro. */
export function fillMacros(promql: string, times: MacroTimes): string {
  const { stepSeconds, intervalSeconds = stepSeconds, rangeSeconds, endMs, scrapeSeconds = 15 } = times;
  const rateSeconds = Math.max(intervalSeconds + scrapeSeconds, 4 * scrapeSeconds);
  const plain = new Map([
    ['__interval', duration(times.inWholeUnits ? inWholeUnit(stepSeconds) : stepSeconds)],
    ['__interval_ms', String(Math.round(stepSeconds * 1000))],
    ['__rate_interval', duration(rateSeconds)],
    ['__rate_interval_ms', String(Math.round(rateSeconds * 1000))],
    ['__range', duration(Math.round(rangeSeconds))],
    ['__range_s', String(Math.round(rangeSeconds))],
    ['__range_ms', String(Math.round(rangeSeconds * 1000))],
  ]);
  return replaceReferences(promql, (name, format) => {
    if (name === '__auto') return duration(autoSeconds(rangeSeconds, format));
    if (endMs === undefined || (name !== '__from' && name !== '__to')) return plain.get(name);
    return timeText(name === '__to' ? endMs : endMs - rangeSeconds * 1000, format);
  });
}
