// Parses PromQL with Prometheus's own grammar (@prometheus-io/lezer-promql).
import { parser } from '@prometheus-io/lezer-promql';
import { describeError, invalidArgument, VedetteError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { finish, type Work } from '../../base/work.ts';
import { checkTypes } from './check.ts';
import { isFunction, UNSUPPORTED_FUNCTIONS } from './functions.ts';
import type { Expr } from './syntax.ts';
import type { QueryTimes } from './tree/durations.ts';
import { onlyChild } from './tree/nodes.ts';
import { createReader } from './tree/read-tree.ts';
import { promqlError, tooDeep, unsupported } from './syntax-errors.ts';

const { lengthMax } = limits.promql;

const strictParser = parser.configure({ strict: true });
/**
 * The non-strict parser continues after an error, and then reports where the error begins and ends. This can take seconds, so it is given
 * only this many characters after the error.
 */
const REREAD = 100;
/** The name before an error is looked for in this many characters, because the search takes quadratic time. */
const NAME_MAX = 256;

/** The two patterns below also match strings, so that nothing is replaced inside them. */
const STRING = /"(?:\\[^]|[^"\\])*(?:"|\\?$)|'(?:\\[^]|[^'\\])*(?:'|\\?$)|`[^`]*(?:`|$)/.source;
const COMMENT = new RegExp(`${STRING}|(#[^\\r\\n]*)`, 'g');
/** Matches parts that the grammar does not know: numbers such as `1.`, and `STEP()` in capital letters. */
const UNREADABLE = new RegExp(
  `${STRING}|${/(?<![\p{L}\w.])(\d+)\.(?![\p{L}\w.])|\b(STEP|RANGE)(?=\s*\()/u.source}`,
  'giu',
);

/** Replaces comments with spaces, so that positions stay the same. */
const withoutComments = (text: string): string =>
  text.replace(COMMENT, (match, comment?: string) => (comment === undefined ? match : ' '.repeat(match.length)));

/** @throws VedetteError INVALID_ARGUMENT that says where the query is wrong; UNIMPLEMENTED for what is not supported. */
export function* parseQuery(written: string, times: QueryTimes = { stepMs: 0, rangeMs: 0 }): Work<Expr> {
  if (written.length > lengthMax)
    throw invalidArgument('query', `the query has ${written.length} characters; the limit is ${lengthMax}`);
  const text = withoutComments(written);
  if (text.trim() === '') throw invalidArgument('query', 'the query is empty');
  const readable = text.replace(UNREADABLE, (match, digits?: string, name?: string) =>
    digits === undefined ? (name?.toLowerCase() ?? match) : `${digits} `,
  );
  const tree = yield* parseStrictly(text, readable);
  const expr = yield* createReader(text, times).read(onlyChild(tree.topNode));
  yield* checkTypes(text, expr);
  return expr;
}

/** Like `parseQuery`, without a pause: for the checks of rules. `lengthMax` and `regexSizeMax` bound its time. */
export const parsePromql = (text: string, times?: QueryTimes): Expr => finish(parseQuery(text, times));

type Tree = ReturnType<typeof parser.parse>;

function* treeOf(parse: ReturnType<typeof parser.startParse>): Work<Tree> {
  for (;;) {
    const tree = parse.advance();
    if (tree !== null) return tree;
    yield 300;
  }
}

function* parseStrictly(text: string, readable: string): Work<Tree> {
  try {
    return yield* treeOf(strictParser.startParse(readable));
  } catch (error) {
    const at = Number(/\d+$/.exec(describeError(error))?.[0] ?? 0);
    // The parser gives up at some thousand levels, before the reader can count them.
    if (openParentheses(readable.slice(0, at)) > limits.promql.depthMax) throw tooDeep(text, { from: at });
    (yield* treeOf(parser.startParse(readable.slice(0, at + REREAD)))).iterate({
      enter: ({ type, from, to }) => {
        if (type.isError) throw syntaxError(text, from, to);
      },
    });
    throw syntaxError(text, at, at);
  }
}

function openParentheses(text: string): number {
  const code = text.replace(UNREADABLE, '');
  return code.split('(').length - code.split(')').length;
}

function syntaxError(text: string, from: number, to: number): VedetteError {
  const called = /[\p{L}_:][\p{L}\w:.]*$/u.exec(text.slice(0, from).trimEnd().slice(-NAME_MAX))?.[0];
  const rest = text.slice(from).trimStart();
  const name = called?.toLowerCase() ?? '';
  const reason = Object.hasOwn(UNSUPPORTED_FUNCTIONS, name) ? UNSUPPORTED_FUNCTIONS[name] : undefined;
  if (reason !== undefined) return unsupported(called ?? '', reason);
  if (called !== undefined && rest.startsWith('(') && !isFunction(called))
    return promqlError(text, { from: from - called.length }, `unknown function with name ${JSON.stringify(called)}`);
  if (rest === '') return promqlError(text, { from: text.length }, 'unexpected end of input');
  const start = text.length - rest.length;
  const found = to > start ? text.slice(start, to) : (/^(?:[\w.:]+|"[^"]*"?|\S)/.exec(rest)?.[0] ?? '');
  return promqlError(text, { from: start }, `unexpected ${JSON.stringify(found)}`);
}
