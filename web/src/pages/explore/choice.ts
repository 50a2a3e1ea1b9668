// The choices of the builder, and the query that they make. The address has only the query, so the choices are read back from it.
import { HOSTS_MATCHER } from '../../panels/hosts-variable.ts';
import { type Node, partsOf, treeOf } from '../../panels/read-query.ts';
import { labelName, like, matcher, rangeOf } from '../../panels/write-query.ts';

export const FUNCTIONS = [
  ['', 'Value'],
  ['rate', 'Rate per second'],
  ['increase', 'Increase'],
  ['avg_over_time', 'Mean'],
  ['max_over_time', 'Maximum'],
  ['min_over_time', 'Minimum'],
] as const;

export const SPANS = [
  [rangeOf(10), 'over 10 s'],
  [rangeOf(60), 'over 1 min'],
  [rangeOf(300), 'over 5 min'],
  [rangeOf(3600), 'over 1 h'],
] as const;

export const AGGREGATIONS = [
  ['', 'Each series'],
  ['sum', 'Sum of series'],
  ['avg', 'Mean of series'],
  ['max', 'Highest of series'],
  ['min', 'Lowest of series'],
  ['count', 'Number of series'],
] as const;

export const COMPARISONS = [
  ['=', 'is'],
  ['!=', 'is not'],
  ['=~', 'matches'],
  ['!~', 'does not match'],
] as const;

export interface Filter {
  readonly label: string;
  readonly op: string;
  readonly value: string;
}

export interface Choice {
  /** A selector. It has matchers only if they belong to the metric, such as the direction of traffic. */
  readonly metric: string;
  readonly filters: readonly Filter[];
  /** Names or globs. Empty for all. */
  readonly hosts: readonly string[];
  readonly fn: string;
  /** The range of `fn`, with its brackets. */
  readonly range: string;
  readonly aggregation: string;
  readonly by: readonly string[];
}

export const NO_CHOICE: Choice = {
  ...{ metric: '', filters: [], hosts: [] },
  ...{ fn: '', range: rangeOf(60), aggregation: '', by: [] },
};

const filterText = ({ label, op, value }: Filter): string => matcher(label, op, value);
const hostsText = (hosts: readonly string[]): string =>
  hosts.join() === '$hosts' ? HOSTS_MATCHER : like('instance', hosts);

function withMatchers(metric: string, matchers: readonly string[]): string {
  const list = matchers.filter(Boolean).join(', ');
  return list === '' ? metric : metric.endsWith('}') ? `${metric.slice(0, -1)}, ${list}}` : `${metric}{${list}}`;
}

export function queryOf({ metric, filters, hosts, fn, range, aggregation, by }: Choice): string {
  const series = withMatchers(metric, [...filters.map(filterText), hostsText(hosts)]);
  const values = fn === '' ? series : `${fn}(${series}${range})`;
  const grouping = by.length === 0 ? '' : ` by (${by.map(labelName).join(', ')}) `;
  return aggregation === '' ? values : `${aggregation}${grouping}(${values})`;
}

/** Empty unless the field "Hosts" would write this filter. */
function hostsIn(filter: Filter): string[] {
  const globOf = (pattern: string) =>
    pattern.replace(/\\.|\.\*?/g, (found) => (found === '.*' ? '*' : found === '.' ? '?' : found.slice(1)));
  const hosts = filter.op === '=' ? [filter.value] : (filter.value.match(/(?:\\.|[^|])+/g) ?? []).map(globOf);
  return hosts.every((host) => /^[^\s,]+$/.test(host)) && hostsText(hosts) === filterText(filter) ? hosts : [];
}

/** The text of a name or a string. Null if it has an escape that JSON lacks. */
function unquoted(written: string): string | null {
  if (!/^["'`]/.test(written)) return written;
  if (written.startsWith('`') || !written.includes('\\')) return written.slice(1, -1);
  try {
    return JSON.parse(written) as string;
  } catch {
    return null;
  }
}

type TextOf = (node: Node | null | undefined) => string;

function seriesIn(selector: Node, textOf: TextOf, presets: readonly string[]) {
  const parts = partsOf(selector.getChild('LabelMatchers'));
  const own = textOf(selector.getChild('Identifier'));
  // Without a name before the braces, the first part in them stands for the metric.
  const name = own || `{${textOf(parts.shift())}}`;
  const all: Filter[] = [];
  for (const part of parts) {
    const [label, op, value] = partsOf(part).map((node) => unquoted(textOf(node)));
    if (!label || !op || typeof value !== 'string') return null;
    all.push({ label, op, value });
  }
  const metricWith = (count: number) => withMatchers(name, all.slice(0, count).map(filterText));
  const fixed = all.findLastIndex((_, at) => presets.includes(metricWith(at + 1))) + 1;
  const filters = all.slice(fixed);
  const hostsAt = filters.findLastIndex((filter) => hostsIn(filter).length > 0);
  const hosts = filters.slice(hostsAt, hostsAt + 1).flatMap(hostsIn);
  return name === '{}'
    ? null
    : { metric: metricWith(fixed), filters: filters.filter((_, at) => at !== hostsAt), hosts };
}

/**
 * Null unless the builder can write a query that means the same.
 * @param presets selectors that are offered as metrics. Their matchers are not shown as filters.
 */
export function choiceOf(promql: string, presets: readonly string[] = []): Choice | null {
  const tree = treeOf(promql);
  const textOf: TextOf = (node) => (node ? promql.slice(node.from, node.to) : '');
  let isPlain = true;
  tree.iterate({
    enter: ({ type }) => void (isPlain &&= !type.isError && !/^(?:LineComment|Without)$/.test(type.name)),
  });
  let node = isPlain ? tree.topNode.firstChild : null;
  /** Steps into a call of one of these, and returns its name. */
  function enter(kind: string, names: readonly (readonly [string, string])[]): string {
    const [name, args] = [textOf(node?.firstChild), partsOf(node?.getChild('FunctionCallBody') ?? null)];
    if (node?.name !== kind || args.length !== 1 || !names.some(([known]) => known === name)) return '';
    node = args[0] ?? null;
    return name;
  }
  const labels = partsOf(node?.getChild('AggregateModifier')?.getChild('GroupingLabels') ?? null);
  const by = labels.flatMap((label) => unquoted(textOf(label)) || []);
  const [aggregation, fn] = [enter('AggregateExpr', AGGREGATIONS), enter('FunctionCall', FUNCTIONS)];
  const selector = fn === '' ? node : node?.name === 'MatrixSelector' ? node.firstChild : null;
  if (selector?.name !== 'VectorSelector' || by.length < labels.length) return null;
  const range = fn === '' ? NO_CHOICE.range : promql.slice(selector.to, node?.to).trim();
  const series = seriesIn(selector, textOf, presets);
  return series && { ...series, fn, range, aggregation, by };
}
