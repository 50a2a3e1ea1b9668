// Checks that the parts of a query fit together.
import { cached } from '../../base/cached.ts';
import { limits } from '../../base/limits.ts';
import type { Work } from '../../base/work.ts';
import { signatureOf, UNSUPPORTED_FUNCTIONS, type ValueType } from './functions.ts';
import { compileMatchers, resolved } from './matchers.ts';
import { regexSize } from '../../base/text/regex-size.ts';
import { partsOfRegex, tooLarge } from './regex.ts';
import {
  type Aggregation,
  type Binary,
  type Call,
  COMPARISONS,
  type Expr,
  SET_OPERATORS,
  TRIMS,
  withoutParens,
} from './syntax.ts';
import { promqlError, unsupported } from './syntax-errors.ts';
import { TAKE_EDGES } from './windows/edges.ts';

const NAMES: Readonly<Record<ValueType, string>> = {
  scalar: 'scalar',
  vector: 'instant vector',
  matrix: 'range vector',
  string: 'string',
};

/** Without it, a chain of operators would be walked again for each of them. */
const binaryTypes = new WeakMap<Binary, ValueType>();

export function typeOf(expr: Expr): ValueType {
  switch (expr.type) {
    case 'number':
      return 'scalar';
    case 'string':
      return 'string';
    case 'selector':
    case 'aggregation':
      return 'vector';
    case 'range':
    case 'subquery':
      return 'matrix';
    case 'call':
      return signatureOf(expr.fn)?.returns ?? 'vector';
    case 'binary':
      return cached(binaryTypes, expr, ({ left, right }) =>
        typeOf(left) === 'scalar' && typeOf(right) === 'scalar' ? 'scalar' : 'vector',
      );
    default:
      return typeOf(expr.expr);
  }
}

/** @throws VedetteError INVALID_ARGUMENT that says where the types do not fit; UNIMPLEMENTED for functions that are not supported. */
export function* checkTypes(text: string, expr: Expr): Work<void> {
  const fail = (at: Expr, message: string) => promqlError(text, at, message);
  const { regexSizesMax } = limits.promql;
  let regexSizes = 0;

  function* expect(part: Expr, type: ValueType, where: string): Work<void> {
    yield* check(part);
    const found = typeOf(part);
    if (found !== type) throw fail(part, `expected type ${NAMES[type]} in ${where}, got ${NAMES[found]}`);
  }

  function* checkCall(call: Call): Work<void> {
    const { fn, args } = call;
    const reason = UNSUPPORTED_FUNCTIONS[fn];
    if (reason !== undefined) throw unsupported(fn, reason);
    const signature = signatureOf(fn);
    if (signature === undefined) throw fail(call, `unknown function with name ${JSON.stringify(fn)}`);
    const { args: types, optional, repeats } = signature;
    const least = types.length - optional;
    if (args.length < least || (args.length > types.length && !repeats)) {
      const bound = optional === 0 && !repeats ? '' : args.length < least ? 'at least ' : 'at most ';
      const expected = args.length < least ? least : types.length;
      throw fail(call, `expected ${bound}${expected} argument(s) in call to ${JSON.stringify(fn)}, got ${args.length}`);
    }
    for (const [at, arg] of args.entries())
      yield* expect(arg, types[at] ?? types.at(-1) ?? 'vector', `call to function ${JSON.stringify(fn)}`);
    for (const arg of args.map(withoutParens)) {
      const edges = arg.type === 'range' ? arg.selector.edges : undefined;
      if (edges !== undefined && !TAKE_EDGES[edges].includes(fn))
        throw fail(arg, `${edges} modifier can only be used with: ${TAKE_EDGES[edges].join(', ')} - not with ${fn}`);
    }
  }

  function* checkAggregation({ op, param, expr: inner }: Aggregation): Work<void> {
    if (op === 'limit_ratio') throw unsupported('limit_ratio', 'use limitk');
    yield* expect(inner, 'vector', 'aggregation expression');
    if (param !== null) yield* expect(param, op === 'count_values' ? 'string' : 'scalar', 'aggregation parameter');
  }

  function* checkBinary(binary: Binary): Work<void> {
    const { left, right, op, bool, matching } = binary;
    yield* check(left);
    yield* check(right);
    const types = [typeOf(left), typeOf(right)];
    if (types.some((type) => type === 'matrix' || type === 'string'))
      throw fail(binary, 'binary expression must contain only scalar and instant vector types');
    const isScalar = types.includes('scalar');
    if (isScalar && SET_OPERATORS.has(op))
      throw fail(binary, `set operator ${JSON.stringify(op)} not allowed in binary scalar expression`);
    if (types.every((type) => type === 'scalar') && COMPARISONS.has(op) && !bool)
      throw fail(binary, 'comparisons between scalars must use BOOL modifier');
    if (types.every((type) => type === 'scalar') && TRIMS.has(op))
      throw fail(
        binary,
        `operator ${JSON.stringify(op)} not allowed for scalars: its left side must be native histograms`,
      );
    const hasMatching = matching.on || matching.labels.length > 0 || matching.many !== null;
    if (isScalar && hasMatching) throw fail(binary, 'vector matching only allowed between instant vectors');
  }

  function* check(part: Expr): Work<void> {
    yield 50;
    switch (part.type) {
      case 'selector': {
        for (const { op, value } of part.matchers)
          if (op.endsWith('~')) for (const regex of partsOfRegex(value)) regexSizes += regexSize(regex);
        if (regexSizes > regexSizesMax)
          throw fail(part, tooLarge('the regular expressions of the query need', regexSizes, regexSizesMax));
        const matches = yield* compileMatchers(part.matchers);
        if (yield* resolved(matches({})))
          throw fail(part, 'vector selector must contain at least one non-empty matcher');
        return;
      }
      case 'range':
        return yield* check(part.selector);
      case 'subquery':
        return yield* expect(part.expr, 'vector', 'subquery');
      case 'call':
        return yield* checkCall(part);
      case 'aggregation':
        return yield* checkAggregation(part);
      case 'binary':
        return yield* checkBinary(part);
      case 'unary':
        yield* check(part.expr);
        if (!['scalar', 'vector'].includes(typeOf(part.expr)))
          throw fail(
            part,
            `unary expression only allowed on expressions of type scalar or instant vector, got ${NAMES[typeOf(part.expr)]}`,
          );
        return;
      case 'paren':
        return yield* check(part.expr);
      default:
    }
  }

  yield* check(expr);
}
