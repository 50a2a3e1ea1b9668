// The file of `vedette agent --log-patterns`: regular expressions whose lines the agent counts.
import { RE2JS } from 're2js';
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { describeError, invalidArgument } from '../../base/errors.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { regexSize } from '../../base/text/regex-size.ts';
import type { FoundLine } from './lines.ts';
import { forbiddenIn, parseNames, scopeOf, type Sources } from './scope.ts';

export interface Pattern extends Sources {
  readonly name: string;
  /** The units of work (core/base/work.ts) for each character of a line. */
  readonly cost: number;
  matches(line: FoundLine): boolean;
}

const FLAG = 'log-patterns';
const FIELDS = ['pattern', 'unit', 'container'];
/** One match cannot pause, so a pattern must be small. */
const SIZE_MAX = 1_000;
const { patternsMax } = limits.logSearch;

function compile(pattern: unknown): RE2JS {
  if (typeof pattern !== 'string' || pattern === '') throw new Error('pattern must be a regular expression');
  if (regexSize(pattern) > SIZE_MAX)
    throw new Error('pattern is too large. Split it, or use fewer counts such as {100}');
  return RE2JS.compile(pattern);
}

function namesIn(value: unknown, field: string): string[] {
  const names: readonly unknown[] = [value ?? []].flat();
  if (!names.every((name) => typeof name === 'string'))
    throw new Error(`${field} must be a name, a glob, or a list of them`);
  return parseNames(names.join(), field);
}

function parsePattern(name: string, written: unknown, allowed: readonly string[]): Pattern {
  if (!/^[\w.-]{1,100}$/.test(name)) throw new Error('a name has up to 100 letters, digits, ".", "_" and "-"');
  const fields: Readonly<Record<string, unknown>> = isObject(written) ? written : { pattern: written };
  const unknown = Object.keys(fields).find((field) => !FIELDS.includes(field));
  if (unknown !== undefined)
    throw new Error(`${JSON.stringify(unknown)} is not one of ${FIELDS.join(', ')}${didYouMean(unknown, FIELDS, '')}`);
  const sources = { units: namesIn(fields['unit'], 'unit'), containers: namesIn(fields['container'], 'container') };
  const [forbidden] = forbiddenIn(allowed, sources);
  if (forbidden !== undefined) throw new Error(`--logs does not allow ${forbidden}. Add --logs ${forbidden}`);
  const { hasUnit, hasContainer } = scopeOf(allowed, sources);
  const regex = compile(fields['pattern']);
  return {
    ...sources,
    name,
    cost: 2 * regex.programSize(),
    matches: ({ unit, container, text }) =>
      (container === '' ? hasUnit(unit) : hasContainer(container)) && regex.matcher(text).find(),
  };
}

/** @param allowed the values of --logs. @throws VedetteError INVALID_ARGUMENT */
export function parsePatterns(document: unknown, allowed: readonly string[]): Pattern[] {
  if (!isObject(document)) throw invalidArgument(FLAG, 'write one line for each pattern, such as: timeouts: timed out');
  const entries = Object.entries(document);
  if (entries.length > patternsMax)
    throw invalidArgument(FLAG, `there are ${entries.length} patterns; the limit is ${patternsMax}`);
  return entries.map(([name, written]) => {
    try {
      return parsePattern(name, written, allowed);
    } catch (error) {
      throw invalidArgument(FLAG, `${JSON.stringify(name)}: ${describeError(error)}`);
    }
  });
}
