// Writes a query in its usual form.
import { numberText } from './literals.ts';
import { type Binary, type Expr, type Matcher, type Selector, SET_OPERATORS, type Shift } from './syntax.ts';

const UNITS = [
  ...[['y', 31_536_000_000] as const, ['w', 604_800_000] as const, ['d', 86_400_000] as const],
  ...[['h', 3_600_000] as const, ['m', 60_000] as const, ['s', 1_000] as const, ['ms', 1] as const],
];

/** 5400000 → `1h30m`. */
function durationText(ms: number): string {
  let left = Math.abs(ms);
  let text = '';
  for (const [unit, size] of UNITS) {
    if (left < size || ((unit === 'y' || unit === 'w') && left % size !== 0)) continue;
    text += `${Math.floor(left / size)}${unit}`;
    left %= size;
  }
  return `${ms < 0 ? '-' : ''}${text || '0s'}`;
}

const isPlain = (name: string): boolean => /^[A-Za-z_:][\w:]*$/.test(name);
const labelText = (name: string): string => (/^[A-Za-z_]\w*$/.test(name) ? name : JSON.stringify(name));
const listText = (names: readonly string[]): string => `(${names.map(labelText).join(', ')})`;

export function matchersText(matchers: readonly Matcher[]): string {
  const named = matchers.find(({ label, op, value }) => label === '__name__' && op === '=' && isPlain(value));
  const others = matchers
    .filter((matcher) => matcher !== named)
    .map(({ label, op, value }) => `${labelText(label)}${op}${JSON.stringify(value)}`);
  return `${named?.value ?? ''}${others.length === 0 ? '' : `{${others.join(',')}}`}`;
}

function shiftText({ edges, at, offsetMs }: Shift & Pick<Selector, 'edges'>): string {
  const when = at === null ? '' : ` @ ${typeof at === 'string' ? `${at}()` : (at / 1000).toFixed(3)}`;
  return `${edges === undefined ? '' : ` ${edges}`}${when}${offsetMs === 0 ? '' : ` offset ${durationText(offsetMs)}`}`;
}

function matchingText({ op, bool, matching }: Binary): string {
  const { on, labels, many, include, fill } = matching;
  const parts = bool ? ['bool'] : [];
  if (on || labels.length > 0 || many !== null) parts.push(`${on ? 'on' : 'ignoring'} ${listText(labels)}`);
  if (many !== null && !SET_OPERATORS.has(op)) parts.push(`group_${many} ${listText(include)}`);
  if (fill.left !== null && fill.left === fill.right) parts.push(`fill (${numberText(fill.left)})`);
  else
    for (const side of ['left', 'right'] as const) {
      const value = fill[side];
      if (value !== null) parts.push(`fill_${side} (${numberText(value)})`);
    }
  return parts.map((part) => `${part} `).join('');
}

export function formatPromql(expr: Expr): string {
  switch (expr.type) {
    case 'number':
      return numberText(expr.value);
    case 'string':
      return JSON.stringify(expr.value);
    case 'paren':
      return `(${formatPromql(expr.expr)})`;
    case 'unary':
      return `${expr.op}${formatPromql(expr.expr)}`;
    case 'selector':
      return `${matchersText(expr.matchers)}${shiftText(expr)}`;
    case 'range':
      return `${matchersText(expr.selector.matchers)}[${durationText(expr.rangeMs)}]${shiftText(expr.selector)}`;
    case 'subquery': {
      const step = expr.stepMs === null ? '' : durationText(expr.stepMs);
      return `${formatPromql(expr.expr)}[${durationText(expr.rangeMs)}:${step}]${shiftText(expr)}`;
    }
    case 'call':
      return `${expr.fn}(${expr.args.map(formatPromql).join(', ')})`;
    case 'aggregation': {
      const { op, param, without, labels } = expr;
      const grouping = labels.length === 0 && !without ? '' : ` ${without ? 'without' : 'by'} ${listText(labels)} `;
      return `${op}${grouping}(${[...(param === null ? [] : [param]), expr.expr].map(formatPromql).join(', ')})`;
    }
    case 'binary':
      return `${formatPromql(expr.left)} ${expr.op} ${matchingText(expr)}${formatPromql(expr.right)}`;
  }
}
