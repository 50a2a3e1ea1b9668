// Writes PromQL for what the other pages ask in vedette's own terms: selectors with globs, hosts, and functions such as `p95`.
import { globPattern, isGlob } from '../../../src/core/data/model/names.ts';
import { operatorAcross } from '../../../src/core/data/prometheus/across.ts';
import { anyNameOf, type Measure, promqlLabel, promqlName } from './promql-names.ts';
import { escapeRegExp } from '../../../src/core/base/text/escapes.ts';

/** Grafana's macros, such as `$__rate_interval` and `${__range_s}`. They are filled in when a query is sent, also in strings. */
const MACRO = /\$__\w+|\$\{__\w+(?::[^}"]{1,50})?\}|\[\[__\w+\]\]/g;

export const macrosIn = (promql: string): string[] => [...new Set(promql.match(MACRO))];

/** Puts a number in the place of each macro, so that the query can be parsed. All positions stay the same. */
export const withoutMacros = (promql: string): string => promql.replace(MACRO, (macro) => '1'.repeat(macro.length));

/** A string for exactly this text, even if it looks like a macro. */
const quoted = (text: string): string =>
  JSON.stringify(text).replace(/\$(?=\{?__)|\[(?=\[__)/g, (first) => (first === '$' ? '\\u0024' : '\\u005b'));

export const labelName = (label: string): string => (/^[A-Za-z_]\w*$/.test(label) ? label : quoted(label));
export const matcher = (label: string, op: string, value: string): string => labelName(label) + op + quoted(value);
export const equals = (label: string, value: string): string => matcher(label, '=', value);

const matches = (label: string, patterns: readonly string[]): string =>
  patterns.length === 0 ? '' : matcher(label, '=~', patterns.join('|'));

/** Matches exactly these values. Without any, it is an empty matcher. */
export function oneOf(label: string, values: readonly string[]): string {
  const distinct = [...new Set(values)];
  return distinct.length === 1 ? equals(label, distinct.join()) : matches(label, distinct.map(escapeRegExp));
}

/** Like `oneOf`, but `*` and `?` stand for other characters. */
export const like = (label: string, globs: readonly string[]): string =>
  globs.length === 1 && !globs.some(isGlob) ? oneOf(label, globs) : matches(label, globs.map(globPattern));

/** Leaves out empty matchers. */
export function selector(name: string, ...matchers: readonly string[]): string {
  const isPlain = /^[A-Za-z_:][\w:]*$/.test(name);
  const inner = [isPlain || name === '' ? '' : JSON.stringify(name), ...matchers].filter(Boolean).join(', ');
  return `${isPlain ? name : ''}${inner === '' ? '' : `{${inner}}`}`;
}

/** Splits at the commas that are neither in braces nor in quotes. */
const listIn = (text: string): string[] =>
  text.match(/(?:"[^"]*"|\{(?:"[^"]*"|[^}])*\}|[^,])+/g)?.map((part) => part.trim()) ?? [];

/** Translates one selector of vedette's API, such as `system.disk.io{system.device=sd*}`. The first of `more` comes first. */
export function translate(written: string, [first = '', ...more]: readonly string[] = [], measure?: Measure): string {
  const [, metric = '', labels = ''] = /^([^{]*)(?:\{([^]*)\})?$/.exec(written) ?? [];
  const own = listIn(labels).map((pair) => {
    const [, label = '', value = ''] = /^([^=]*)=?([^]*)$/.exec(pair) ?? [];
    return like(promqlLabel(label.trim()), [value.trim().replace(/^"([^]*)"$/, '$1')]);
  });
  const name = isGlob(metric) ? null : promqlName(metric, measure);
  const pattern = isGlob(metric)
    ? globPattern(metric.replaceAll('.', '_'))
    : `${anyNameOf(metric)}|${escapeRegExp(metric)}`;
  return selector(name ?? '', name === null ? `__name__=~${JSON.stringify(pattern)}` : '', first, ...own, ...more);
}

/** A range of at least this many seconds that grows with the step of a chart, so that no sample between two steps is left out. */
export const rangeOf = (seconds: number): string =>
  `[max_of(step(), ${seconds % 3600 === 0 ? `${seconds / 3600}h` : seconds % 60 === 0 ? `${seconds / 60}m` : `${seconds}s`})]`;

/** A rule has no step, so it gets the shortest range. */
export const withoutSteps = (promql: string): string => promql.replace(/\[max_of\(step\(\), (\w+)\)\]/g, '[$1]');

/** PromQL sees the figures of hosts without an agent only if a selector names their label. `state` leaves out the Collector's own shares. */
export const derivedMatchers = (metric: string): string[] =>
  metric.startsWith('system.')
    ? [
        'vedette_derived_from=~".*"',
        ...(/^system\.(?:cpu|memory|paging)\.utilization$/.test(metric) ? ['state=""'] : []),
      ]
    : [];

/** With this matcher, Telegraf's series have their host as `instance` (src/core/data/prometheus/host-label.ts). */
export const WITH_INSTANCE = '__instance__=~".*"';

export interface HostValues {
  /** Selectors of vedette's API, with commas. */
  readonly metric: string;
  readonly measure?: Measure | undefined;
  /** A matcher for `instance`. Empty for all hosts. */
  readonly hosts: string;
  /** A function of vedette's API, or `irate`, or '' for the samples themselves. */
  readonly fn: string;
  readonly seconds: number;
  /** The series to draw: one for each host, each series as it is, or one for all. */
  readonly each: 'host' | 'series' | 'all';
  readonly hasDerived: boolean;
}

export function hostValuesQuery({ metric, measure, hosts, fn, seconds, each, hasDerived }: HostValues): string {
  const quantile = /^p(\d+)$/.exec(fn)?.[1];
  const parts = listIn(metric).map((written) => {
    const more = hasDerived && !written.includes('derived_from') ? derivedMatchers(written) : [];
    // The names of agents and of OTLP have dots, and always an `instance`.
    const needsInstance = (hosts !== '' || each === 'host') && !/^[^{]*\./.test(written);
    const series = translate(written, [hosts, ...more, needsInstance ? WITH_INSTANCE : ''], measure);
    if (fn === '') return series;
    const samples = series + rangeOf(seconds);
    if (quantile !== undefined) return `quantile_over_time(0.${quantile}, ${samples})`;
    return `${/rate|increase/.test(fn) ? fn : `${fn}_over_time`}(${samples})`;
  });
  const ofSamples = /\.utilization\b/.test(metric) ? 'max' : 'sum';
  const operator = fn === '' ? ofSamples : operatorAcross(fn);
  const all = parts.join(' or ');
  return each === 'series' ? all : each === 'all' ? `${operator}(${all})` : `${operator} by (instance) (${all})`;
}
