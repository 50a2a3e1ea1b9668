// The choices of the builder, and the query that they make. The address has only the query, so the choices are read back from it.
import { HOSTS_MATCHER } from '../../panels/hosts-variable.ts';
import { like, rangeOf } from '../../panels/write-query.ts';

export const FUNCTIONS = [
  ['', 'Value'],
  ['rate', 'Rate per second'],
  ['increase', 'Increase'],
  ['avg_over_time', 'Mean'],
  ['max_over_time', 'Maximum'],
  ['min_over_time', 'Minimum'],
] as const;

export const SPANS = [
  [10, 'over 10 s'],
  [60, 'over 1 min'],
  [300, 'over 5 min'],
  [3600, 'over 1 h'],
] as const;

export const GROUPINGS = [
  ['', 'Each series'],
  ['sum by (instance) ', 'Sum of each host'],
  ['avg by (instance) ', 'Mean of each host'],
  ['max by (instance) ', 'Highest of each host'],
  ['sum', 'Sum of all'],
  ['avg', 'Mean of all'],
  ['max', 'Highest of all'],
] as const;

export interface Choice {
  /** A selector without hosts. */
  readonly metric: string;
  /** Names or globs. Empty for all. */
  readonly hosts: readonly string[];
  readonly fn: string;
  readonly seconds: number;
  readonly grouping: string;
}

export const NO_CHOICE: Choice = { metric: '', hosts: [], fn: '', seconds: 60, grouping: '' };

export function queryOf({ metric, hosts, fn, seconds, grouping }: Choice): string {
  const matcher = hosts.join() === '$hosts' ? HOSTS_MATCHER : like('instance', hosts);
  const series =
    hosts.length === 0
      ? metric
      : metric.endsWith('}')
        ? `${metric.slice(0, -1)}, ${matcher}}`
        : `${metric}{${matcher}}`;
  const values = fn === '' ? series : `${fn}(${series}${rangeOf(seconds)})`;
  return grouping === '' ? values : `${grouping}(${values})`;
}

const STRING = /"(?:\\.|[^"\\])*"/.source;
const SELECTOR = new RegExp(`^(?:[A-Za-z_:][\\w:]*)?(?:\\{(?:${STRING}|[^"{}])*\\})?$`);
const HOSTS = new RegExp(`(?:\\{|, )instance(=~?)(${STRING})\\}$`);

function hostsIn(operator: string, literal: string): string[] {
  try {
    const value: string = JSON.parse(literal);
    if (operator === '=') return [value];
    const unescaped = (pattern: string) =>
      pattern.replace(/\\.|\.\*?/g, (found) => (found === '.*' ? '*' : found === '.' ? '?' : found.slice(1)));
    return (value.match(/(?:\\.|[^|])+/g) ?? []).map(unescaped);
  } catch {
    return [];
  }
}

/** Null unless the builder would write exactly this query. */
export function choiceOf(promql: string): Choice | null {
  const within = (text: string, name: string) => (name === '' ? text : text.slice(name.length + 1, -1));
  const grouping = GROUPINGS.find(([name]) => name !== '' && promql.startsWith(`${name}(`))?.[0] ?? '';
  const values = within(promql, grouping);
  const fn = FUNCTIONS.find(([name]) => name !== '' && values.startsWith(`${name}(`))?.[0] ?? '';
  const samples = within(values, fn);
  const seconds = SPANS.find(([span]) => samples.endsWith(rangeOf(span)))?.[0] ?? NO_CHOICE.seconds;
  const series = fn === '' ? samples : samples.slice(0, -rangeOf(seconds).length);
  if (series === '' || !SELECTOR.test(series)) return null;
  const [whole = '', operator = '', literal = '""'] = HOSTS.exec(series) ?? [];
  const metric = whole === '' ? series : series.slice(0, -whole.length) + (whole.startsWith('{') ? '' : '}');
  const choice = { metric, hosts: whole === '' ? [] : hostsIn(operator, literal), fn, seconds, grouping };
  return metric !== '' && queryOf(choice) === promql ? choice : null;
}
