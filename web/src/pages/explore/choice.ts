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

/** The numbers that sum up a histogram. Each is the beginning of a call. The builder applies it to the rate. */
export const FIGURES = [
  ['histogram_quantile(0.5, ', 'Median'],
  ['histogram_quantile(0.9, ', '90th percentile'],
  ['histogram_quantile(0.99, ', '99th percentile'],
  ['histogram_avg(', 'Average'],
  ['histogram_count(', 'Count'],
] as const;

export const USUAL_FIGURE = FIGURES[2][0];
const isFigure = (fn: string): boolean => FIGURES.some(([known]) => known === fn);
const isClassic = (metric: string): boolean => metric.endsWith('_bucket') || metric.endsWith('_bucket"}');

type Options = readonly (readonly [string, string])[];

/** A classic histogram has its count and its sum in other metrics. A native one has no highest or lowest value. */
export function functionsFor({ metric, fn }: Choice, isNative: boolean): Options {
  if (!isNative && !isFigure(fn) && !isClassic(metric)) return FUNCTIONS;
  const figures = FIGURES.map(
    ([id, text]) => [id, id === 'histogram_count(' ? 'Observations per second' : text] as const,
  );
  if (!isNative && isClassic(metric))
    return [...FUNCTIONS, ...figures.filter(([id]) => id === fn || id.startsWith('histogram_quantile'))];
  const ofBuckets = FUNCTIONS.filter(([id]) => id === fn || !id.endsWith('_over_time'));
  return [...figures, ...ofBuckets.map(([id, text]) => [id, `Buckets: ${text.toLowerCase()}`] as const)];
}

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

/** Histograms can only be added up. */
export const aggregationsFor = (fn: string): Options => (isFigure(fn) ? AGGREGATIONS.slice(0, 2) : AGGREGATIONS);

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

export function queryOf(choice: Choice): string {
  const { metric, filters, hosts, fn, range, aggregation, by } = choice;
  if (isFigure(fn)) {
    const kept = isClassic(metric) ? [...new Set([...by, 'le'])] : by;
    return `${fn}${queryOf({ ...choice, fn: 'rate', aggregation: aggregation && 'sum', by: kept })})`;
  }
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

/** @param inner the choice for the argument of the figure. */
function withFigureChosen(fn: string, inner: Choice | null): Choice | null {
  if (inner?.fn !== 'rate' || !aggregationsFor(fn).some(([known]) => known === inner.aggregation)) return null;
  if (!isClassic(inner.metric) || inner.aggregation === '') return { ...inner, fn };
  return inner.by.includes('le') ? { ...inner, fn, by: inner.by.filter((label) => label !== 'le') } : null;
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
  const operand = partsOf(node?.getChild('FunctionCallBody') ?? null).at(-1);
  const call = promql.slice(node?.from, operand?.from).replace(/\s/g, '').replace(',', ', ');
  if (operand !== undefined && isFigure(call)) return withFigureChosen(call, choiceOf(textOf(operand), presets));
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

/** The query for one of the `FIGURES` of a histogram. A plain selector gets a rate, because it counts since the start of its program. */
export function withFigure(promql: string, fn: string): string {
  const choice = choiceOf(promql);
  if (choice?.fn === '' && /^(?:sum)?$/.test(choice.aggregation)) return queryOf({ ...choice, fn });
  // The query may end in a comment.
  return `${fn}${promql.trim()}${promql.includes('#') ? '\n' : ''})`;
}
