// Checks the queries and regular expressions of a dashboard before it is stored.
import { describeError, invalidArgument, VedetteError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { parseQuery } from '../../data/promql/parse.ts';
import { COMPILE_UNITS, tooLarge } from '../../data/promql/regex.ts';
import type { Expr } from '../../data/promql/syntax.ts';
import { regexSize } from '../../base/text/regex-size.ts';
import { HOUR_MS, MINUTE_MS } from '../../base/text/units.ts';
import type { Work } from '../../base/work.ts';
import { needsBacktracking } from './backtracking.ts';
import type { Panel, Variable } from './model.ts';
import { limitedPattern, patternsIn, readPattern } from './patterns.ts';
import { mistakeAt, wrong } from './readers.ts';
import { ALL, fillMacros, fillVariables, unfitReference, type Values } from './variables.ts';

/** A comment, or a string with the operator before it. */
const STRINGS = /#[^\r\n]*|(?:(=~|!~|!=|=)\s*)?("(?:\\[^]|[^"\\])*"?|'(?:\\[^]|[^'\\])*'?|`[^`]*`?)/g;
const VARIABLE = /(?<!\\)\$(?:\{(\w+)[^{}$]{0,20}\}|([A-Za-z_]\w*))/g;
const RIGHT_USE = 'write instance=~"$hosts"';
const TIMES = { stepSeconds: 60, rangeSeconds: 3_600, endMs: HOUR_MS };

/** The value of a variable may be known only later. A query is right if it parses with one of these: a number, a name, a matcher, or nothing. */
const STAND_INS = ['1', 'x', 'x="x"', '', '1m'];

/** A longer value gets a stand-in, too: a query may repeat its variable thousands of times. */
const VALUE_LENGTH_MAX = 200;
const { lengthMax } = limits.promql;

export type QueryCheck = (promql: string) => Work<Expr>;

function standIns(variables: readonly Variable[], standIn: string): Values {
  return new Map(
    variables.map((variable) => {
      const own = variable.selected?.find((value) => value !== ALL) ?? variable.options?.[0]?.value;
      const isKnown = variable.kind !== 'query' && own !== undefined && own !== '' && own.length <= VALUE_LENGTH_MAX;
      const value = isKnown ? own : standIn;
      return [variable.name, { values: [value], text: value, isPattern: false }];
    }),
  );
}

/** Returns a function that parses a query with stand-ins for its variables. It throws a VedetteError if the query cannot be right. */
export function queryCheck(variables: readonly Variable[] = []): QueryCheck {
  const attempts = STAND_INS.map((standIn) => standIns(variables, standIn));
  const byName = new Map(variables.map((variable) => [variable.name, variable]));
  const known = variables.map(({ name }) => `$${name}`).join(', ');
  const advice = known === '' ? `add it to variables, or ${RIGHT_USE}` : `the dashboard has ${known}`;
  return function* (promql) {
    if (promql.length > lengthMax)
      throw invalidArgument('query', `the query has ${promql.length} characters; the limit is ${lengthMax}`);
    const unfit = unfitReference(promql, byName);
    if (unfit !== undefined) throw invalidArgument('query', unfit);
    const errors = new Map<string, unknown>();
    for (const values of attempts) {
      const filled = fillMacros(fillVariables(promql, values, 'query'), TIMES);
      yield filled.length;
      if (errors.has(filled)) continue;
      checkUnfilled(filled, advice);
      try {
        return yield* parseQuery(filled, { stepMs: MINUTE_MS, rangeMs: HOUR_MS });
      } catch (error) {
        errors.set(filled, error);
      }
    }
    throw errors.values().next().value;
  };
}

/** A variable that is not replaced would match nothing, and the panel would just be empty. */
function checkUnfilled(query: string, advice: string): void {
  const bare = query.replace(STRINGS, (_, operator = '', text = '') => {
    const isPattern = operator.endsWith('~');
    for (const [whole, braced, plain] of text.matchAll(VARIABLE)) {
      if ((braced ?? plain) === 'hosts' && !isPattern)
        throw invalidArgument('queries', `$hosts is a regular expression, so it needs =~ or !~: ${RIGHT_USE}`);
      if (isPattern && whole !== '$hosts' && whole !== `\${hosts}`)
        throw invalidArgument('queries', `there is no variable ${whole}; ${advice}`);
    }
    return '';
  });
  const [outside] = bare.match(VARIABLE) ?? [];
  if (outside === undefined) return;
  const isHosts = /^\$\{?hosts\b/.test(outside);
  throw invalidArgument(
    'queries',
    isHosts ? `${outside} cannot stand here: ${RIGHT_USE}` : `there is no variable ${outside}; ${advice}`,
  );
}

export type RegexCheck = (regex: string | undefined, path: string) => Work<void>;

/** A pattern that RE2 cannot run is tried on this text. The trial counts as instructions. */
const TRIAL = { text: `${'a'.repeat(30)}-`, size: 500 };

/** Returns a function that checks the syntax of the regular expressions of one dashboard, and that a page would run them all. */
export function regexCheck(): RegexCheck {
  const { regexSizesMax } = limits.dashboards;
  const accepted = new Set<string>();
  let sizes = 0;
  return function* (regex, path) {
    if (regex === undefined || accepted.has(regex)) return;
    if (regex.length > lengthMax) wrong(path, regex, `at most ${lengthMax} characters long`);
    yield 100 * regex.length;
    try {
      RegExp(regex);
    } catch (error) {
      wrong(path, regex, `a regular expression of JavaScript (${describeError(error).split(': ').at(-1)})`);
    }
    const isTried = needsBacktracking(regex);
    const size = sizes + regexSize(regex) + (isTried ? TRIAL.size : 0);
    if (size > regexSizesMax)
      throw mistakeAt(path, tooLarge("the dashboard's regular expressions need", size, regexSizesMax));
    sizes = size;
    if (isTried) {
      yield TRIAL.size * COMPILE_UNITS;
      try {
        // The pattern of a variable may be in slashes.
        limitedPattern(/^\/.*\/[gimsy]*$/s.test(regex) ? readPattern(regex).source : regex).test(TRIAL.text);
      } catch (error) {
        throw mistakeAt(
          path,
          `${describeError(error)}: use fewer repetitions such as .* beside a lookaround or a backreference`,
        );
      }
    }
    accepted.add(regex);
  };
}

export interface Checks {
  readonly checkQuery: QueryCheck;
  readonly checkRegex: RegexCheck;
}

/** @param path such as `panels[2]`. @throws VedetteError INVALID_ARGUMENT */
export function* checkPanel(panel: Panel, path: string, { checkQuery, checkRegex }: Checks): Work<void> {
  for (const [place, regex] of patternsIn(panel)) yield* checkRegex(regex, `${path}.${place}`);
  if (panel.undrawn !== undefined) return;
  for (const [at, { promql }] of panel.queries.entries())
    try {
      yield* checkQuery(promql);
    } catch (error) {
      throw error instanceof VedetteError ? mistakeAt(`${path}.queries[${at}]`, error.message) : error;
    }
}
