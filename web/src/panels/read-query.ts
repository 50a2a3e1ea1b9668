// Reads from the text of a query what its answer does not say: its unit, its hosts, and whether it can be drawn.
import { parser } from '@prometheus-io/lezer-promql';
import { labelOf, type Result } from './results.ts';
import { withoutMacros } from './write-query.ts';

export type Node = ReturnType<typeof parser.parse>['topNode'];

/** A unit as in the metadata, perhaps with `/s`. `1` is a share, and '' is none. Null stands for a constant. */
type Unit = string | null;

export interface QueryFacts {
  /** True for raw samples and strings, which cannot be evaluated in steps. */
  readonly isRaw: boolean;
  /** True if it returns only the series that meet a condition. */
  readonly isFilter: boolean;
  readonly metrics: readonly string[];
  /** The values of `instance="…"`. Empty unless each selector has one. */
  readonly hosts: readonly string[];
  /** The unit of the result, given those of the metrics. */
  unit(unitOfMetric: (name: string) => string): string;
  /** The unit of the bounds, if the result is a histogram or has its buckets. */
  boundUnit(unitOfMetric: (name: string) => string): string;
}

const PER_SECOND = /^(?:rate|irate|deriv)$/;
const KEEPS_UNIT =
  /^(?:abs|ceil|floor|round|clamp.*|i?delta|increase|predict_linear|double_exp.*|label_.*|sort.*|scalar|vector|(?:avg|min|max|sum|first|last|quantile|stddev|mad)_over_time|sum|avg|min|max|quantile|stddev|topk|bottomk|limitk|histogram_sum)$/;
const LIKE_BOUNDS = /^histogram_(?:quantile|avg|stddev)$/;
const IS_TIME = /^(?:time|timestamp|ts_of_.*)$/;
const TAKES_LAST = /^(?:quantile.*|topk|bottomk|limitk|histogram_quantile)$/;
const COMPARISON = /^(?:[=!]=|[<>]=?)$/;
const WRAPPER = /^(?:PromQL|ParenExpr|OffsetExpr|StepInvariantExpr|AnchoredExpr|SmoothedExpr)$/;
const CALL = /^(?:FunctionCall|AggregateExpr)$/;
/** Deeper queries get no unit, because reading them could overflow the stack. */
const DEPTH_MAX = 200;
/** More would not fit into an address. */
const HOSTS_MAX = 200;

export function partsOf(node: Node | null): Node[] {
  const parts: Node[] = [];
  for (let part = node?.firstChild; part; part = part.nextSibling) if (part.name !== 'LineComment') parts.push(part);
  return parts;
}

export const treeOf = (promql: string): ReturnType<typeof parser.parse> => parser.parse(withoutMacros(promql));

const isRate = (unit: string) => unit.endsWith('/s');

function quotient(left: Unit, right: Unit, dividesCounts: boolean): Unit {
  if (left === null || right === null) return left === right ? null : '';
  if (left === right) return left === '' && !dividesCounts ? '' : '1';
  if (right === '/s') return isRate(left) ? left.slice(0, -2) : '';
  return right === '' ? left : '';
}

export function readQuery(text: string): QueryFacts {
  const tree = treeOf(text);
  const textOf = (node: Node | null | undefined) => (node ? text.slice(node.from, node.to) : '');
  const stringOf = (node: Node | null | undefined) => textOf(node).slice(1, -1);

  /** The value of `label="…"`, unless it has escapes. */
  function valueOf(selector: Node, label: string): string | undefined {
    const matchers = selector.getChild('LabelMatchers')?.getChildren('UnquotedLabelMatcher') ?? [];
    const found = matchers.map(partsOf).find(([name, op]) => textOf(name) === label && textOf(op) === '=');
    return found === undefined || textOf(found[2]).includes('\\') ? undefined : stringOf(found[2]);
  }
  const nameOf = (selector: Node) =>
    textOf(selector.getChild('Identifier')) ||
    stringOf(selector.getChild('LabelMatchers')?.getChild('QuotedLabelName')) ||
    (valueOf(selector, '__name__') ?? '');

  /** The bounds of buckets have the unit of the histogram's sum. */
  const boundUnitOf = (node: Node | undefined, ofMetric: (name: string) => string, depth: number): string =>
    unitOf(node, (name) => ofMetric(name.replace(/_bucket$/, '_sum')), depth)?.replace(/\/s$/, '') ?? '';

  function unitOf(node: Node | undefined, ofMetric: (name: string) => string, depth: number): Unit {
    if (node === undefined || depth > DEPTH_MAX) return '';
    const inner = (part: Node | undefined, of = ofMetric) => unitOf(part, of, depth + 1);
    const parts = partsOf(node);
    if (node.name === 'NumberDurationLiteral') return null;
    if (node.name === 'VectorSelector') return ofMetric(nameOf(node));
    if (node.name === 'UnaryExpr') return inner(parts.at(-1));
    if (CALL.test(node.name)) {
      const fn = textOf(parts[0]).toLowerCase();
      const args = partsOf(node.getChild('FunctionCallBody'));
      const operand = TAKES_LAST.test(fn) ? args.at(-1) : args[0];
      if (LIKE_BOUNDS.test(fn)) return boundUnitOf(operand, ofMetric, depth + 1);
      if (fn === 'histogram_count') return inner(operand, () => '');
      if (fn === 'histogram_fraction') return '1';
      if (PER_SECOND.test(fn)) return `${inner(operand) ?? ''}/s`;
      return KEEPS_UNIT.test(fn) ? inner(operand) : IS_TIME.test(fn) ? 's' : '';
    }
    if (node.name !== 'BinaryExpr') return inner(parts[0]);
    const [left, right, op] = [inner(parts[0]), inner(parts.at(-1)), textOf(parts[1]).toLowerCase()];
    if (COMPARISON.test(op)) return node.getChild('BoolModifier') === null ? (left ?? right) : '';
    if (op === 'and' || op === 'unless' || op === '</' || op === '>/') return left;
    if (op === 'or' || op === '+' || op === '-') return (left ?? right) === (right ?? left) ? (left ?? right) : '';
    if (op === '/') return quotient(left, right, /^\(*count\b/.test(textOf(parts[0])));
    // A constant factor converts to another unit, such as bits or percent. A join with `…_info` multiplies by 1.
    const isJoin = node.getChild('MatchingModifierClause')?.getChild('GroupLeft') && right === '';
    return op === '*' && isJoin ? left : left === null && right === null ? null : '';
  }

  const selectors: Node[] = [];
  tree.iterate({ enter: ({ name, node }) => void (name === 'VectorSelector' && selectors.push(node)) });
  const hosts = selectors.map((selector) => valueOf(selector, 'instance') ?? '');
  let top: Node | undefined = tree.topNode;
  while (top !== undefined && WRAPPER.test(top.name)) top = partsOf(top)[0];
  const operator = top?.name === 'BinaryExpr' && !top.getChild('BoolModifier') ? textOf(partsOf(top)[1]) : '';
  return {
    isRaw: /^(?:MatrixSelector|SubqueryExpr|StringLiteral)$/.test(top?.name ?? ''),
    isFilter: COMPARISON.test(operator) || /^(?:and|unless)$/i.test(operator),
    metrics: [...new Set(selectors.map(nameOf))].filter(Boolean),
    hosts: hosts.includes('') ? [] : [...new Set(hosts)],
    unit: (ofMetric) => unitOf(tree.topNode, ofMetric, 0) ?? '',
    boundUnit: (ofMetric) => boundUnitOf(tree.topNode, ofMetric, 0),
  };
}

/** The hosts that results are about, for "What changed?". Empty for all: the hosts behind a sum or omitted series are not known. */
export function hostsOf(results: readonly Result[]): string[] {
  const each = results.map(({ promql, series, omitted }) => {
    const named = readQuery(promql).hosts;
    return named.length > 0 ? named : omitted > 0 ? [''] : series.map(({ labels }) => labelOf(labels, 'instance'));
  });
  const hosts = [...new Set(each.flat())].sort();
  // Commas separate the hosts of a request.
  return hosts.some((host) => host === '' || host.includes(',')) || hosts.length > HOSTS_MAX ? [] : hosts;
}
