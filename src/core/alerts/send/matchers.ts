// Matchers in Alertmanager's syntax, for silences and receivers. Documents keep them as they were written.
//
//   team=~"shop|pay"      env != test      {severity="critical", "host.name"!~"lab-.*"}
//
// Invariant: a matcher that was accepted never throws, whatever the value of a label. It decides who is told of an alert.
import { RE2JS } from 're2js';
import { cached, remembered } from '../../base/cached.ts';
import { describeError, invalidArgument } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { unquote } from '../../data/promql/literals.ts';
import { choicesOf } from '../../data/promql/matchers.ts';
import { regexSize } from '../../base/text/regex-size.ts';
import type { Matcher } from '../../data/promql/syntax.ts';
import { cutText } from '../../base/text/cut-text.ts';

export interface LabelMatcher extends Matcher {
  /** @param value '' if the label is missing. */
  readonly matches: (value: string) => boolean;
}

const { max, lengthMax, regexSizeMax, rememberedMax } = limits.alerts.matchers;

const QUOTED = String.raw`"(?:[^"\\]|\\[^])*"`;
const PLAIN_NAME = String.raw`[^\s{}!=~,\\"'${'`'}]+`;
const ONLY_PLAIN_NAME = new RegExp(`^${PLAIN_NAME}$`);
/** One matcher and the comma after it. A value without quotes ends at a comma. */
const MATCHER = new RegExp(
  String.raw`\s*(${QUOTED}|${PLAIN_NAME})\s*(=~|!~|!=|=)\s*(?:(${QUOTED})\s*|((?:[^,"\\]|\\[^,]|\\(?=,|$))*))(?:,|$)`,
  'y',
);

/** As in Alertmanager, any other backslash stays. So `"\d+"` and `"\\d+"` are the same regular expression. */
const unescaped = (text: string): string =>
  text.replace(/\\(["\\n])/g, (_, next: string) => (next === 'n' ? '\n' : next));
const unquoted = (text: string, hasGoEscapes: boolean): string =>
  text.startsWith('"') ? ((hasGoEscapes ? unquote(text) : null) ?? unescaped(text.slice(1, -1))) : text;

const refusal = (text: string, problem: string) =>
  invalidArgument('matchers', `matchers has ${JSON.stringify(cutText(text, 200))}: ${problem}`);

function matchersIn(text: string): Matcher[] {
  const trimmed = text.trim();
  const list = trimmed.startsWith('{') ? trimmed.slice(1).replace(/\}$/, '').trimEnd() : trimmed;
  const found: Record<'name' | 'op' | 'quoted' | 'plain', string>[] = [];
  for (let at = 0; at < list.length || found.length === 0; at = MATCHER.lastIndex) {
    MATCHER.lastIndex = at;
    const [, name, op = '', quoted = '', plain = ''] = MATCHER.exec(list) ?? [];
    if (name === undefined || name === '""')
      throw refusal(
        text,
        'write a label, one of = != =~ !~, and a value in double quotes, such as team=~"shop|pay". A name with a space needs quotes, too',
      );
    found.push({ name, op, quoted, plain });
  }
  // If a text has a quoted or a UTF-8 name, Alertmanager reads all escapes of Go in it.
  const isUtf8 = found.some(({ name }) => !/^[A-Za-z_:][\w:]*$/.test(name));
  return found.map(({ name, op, quoted, plain }) => {
    // A regular expression knows them itself, except those of Unicode. So a stored one keeps its meaning.
    const hasGoEscapes = isUtf8 && (!op.endsWith('~') || /\\[uU]/.test(quoted));
    const value = quoted === '' ? unescaped(plain.trimEnd()) : unquoted(quoted, hasGoEscapes);
    return { label: unquoted(name, true), op: op as Matcher['op'], value };
  });
}

const isRegex = ({ op }: Matcher): boolean => op.endsWith('~');

/** @throws VedetteError INVALID_ARGUMENT */
function regexTest({ label, op, value: pattern }: Matcher): (value: string) => boolean {
  const choices = choicesOf(pattern);
  if (choices !== null) return (value) => choices.has(value);
  let regex: RE2JS;
  try {
    regex = RE2JS.compile(pattern);
  } catch (error) {
    const hint = pattern.startsWith('*') ? '; write .* for any text' : '';
    throw refusal(`${label}${op}${pattern}`, `${describeError(error)}${hint}`);
  }
  // Every round of the rules asks about the same values again.
  const known = new Map<string, boolean>();
  return (value) => {
    if (known.size >= rememberedMax && !known.has(value)) return regex.matcher(value).matches();
    return cached(known, value, () => regex.matcher(value).matches());
  };
}

function compile(matcher: Matcher): LabelMatcher {
  const test = isRegex(matcher) ? regexTest(matcher) : (value: string) => value === matcher.value;
  const isWanted = !matcher.op.startsWith('!');
  return { ...matcher, matches: (value) => test(value) === isWanted };
}

/** The instructions in the regular expressions. A plain list needs none. */
export const regexSizeOf = remembered((matchers: readonly Matcher[]): number =>
  matchers
    .filter((matcher) => isRegex(matcher) && choicesOf(matcher.value) === null)
    .reduce((sum, { value }) => sum + regexSize(value), 0),
);

/** An alert must fit them all. @throws VedetteError INVALID_ARGUMENT naming `matchers`. */
export const parseMatchers = remembered((texts: readonly string[]): readonly LabelMatcher[] => {
  const check = (what: string, amount: number, most: number) => {
    if (amount > most) throw invalidArgument('matchers', `matchers has ${amount} ${what}; at most ${most} are allowed`);
  };
  check('characters', texts.join('').length, lengthMax);
  const matchers = texts.flatMap(matchersIn);
  check('items', matchers.length, max);
  check('instructions in its regular expressions', regexSizeOf(matchers), regexSizeMax);
  return matchers.map(compile);
});

/** Reads the field `matchers`: a list of texts, or one. @throws VedetteError INVALID_ARGUMENT naming it. */
export function matchersOf({ matchers }: Readonly<Record<string, unknown>>): readonly string[] {
  const list: unknown[] = Array.isArray(matchers) ? matchers : (matchers ?? null) === null ? [] : [matchers];
  if (!list.every((item) => typeof item === 'string'))
    throw invalidArgument('matchers', `matchers must be a list of texts, such as ['team=~"shop|pay"', 'env!="test"']`);
  parseMatchers(list);
  return list;
}

export const needsQuotes = (name: string): boolean => !ONLY_PLAIN_NAME.test(name);
export const nameText = (name: string): string => (needsQuotes(name) ? JSON.stringify(name) : name);
export const matcherText = ({ label, op, value }: Matcher): string => `${nameText(label)}${op}${JSON.stringify(value)}`;
