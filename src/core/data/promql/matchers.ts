// Label matchers.
import { labelOf } from '../model/names.ts';
import type { Work } from '../../base/work.ts';
import { boundIn, isBoundLabel, spellingsOf } from './bound-labels.ts';
import { regexSize } from '../../base/text/regex-size.ts';
import { COMPILE_UNITS, compileRegex, partsOfRegex, type Regex } from './regex.ts';
import type { Labels } from './samples.ts';
import type { Matcher } from './syntax.ts';

/** Tests the value of a label, which is '' if a series does not have it. Returns work if the answer is not known at once. */
type ValueTest = (value: string) => boolean | Work<boolean>;

/** Texts between bars, in which special characters are escaped. Grafana writes the values of a variable like this, in parentheses. */
const LIST = /^(?:[\w :@/%&=,;<>~#!|-]|\\[.\-+*?^$/()[\]{}])*$/;

/** All texts that a list matches, alone or in a group between two texts, as in `web-(1|2):9100`. Null for any other pattern. */
export function choicesOf(pattern: string): Set<string> | null {
  const group = LIST.test(pattern) ? null : /^([^(|]{0,100})\(([^]*)\)([^)|]{0,100})$/.exec(pattern);
  const parts = group?.slice(1) ?? ['', pattern, ''];
  if (!parts.every((part) => LIST.test(part))) return null;
  const [before = '', list = '', after = ''] = parts.map((part) => part.replaceAll('\\', ''));
  return new Set(list.split('|').map((choice) => before + choice + after));
}

function* compileText(pattern: string): Work<ValueTest> {
  if (pattern === '.*') return () => true;
  if (pattern === '.+') return (value) => value !== '';
  const choices = choicesOf(pattern);
  if (choices !== null) {
    yield 5 * pattern.length;
    return (value) => choices.has(value);
  }
  const parts: Regex[] = [];
  for (const part of partsOfRegex(pattern)) {
    parts.push(compileRegex(part));
    yield COMPILE_UNITS * regexSize(part);
  }
  const known = new Map<string, boolean>();
  function* match(value: string): Work<boolean> {
    let matches = false;
    for (const regex of parts) {
      matches = regex.match(value) !== null;
      yield regex.unitsFor(value);
      if (matches) break;
    }
    known.set(value, matches);
    return matches;
  }
  return (value) => known.get(value) ?? match(value);
}

function* compileValue({ label, op, value: expected }: Matcher): Work<ValueTest> {
  const isEquality = op === '=' || op === '!=';
  const test = isEquality ? (value: string) => value === expected : yield* compileText(expected);
  if (!isBoundLabel(label)) return test;
  const bound = boundIn(expected);
  if (isEquality) return (value) => value === expected || boundIn(value) === bound;
  const known = new Map<string, boolean>();
  function* matchAny(value: string): Work<boolean> {
    let matches = false;
    for (const spelling of spellingsOf(value)) matches ||= yield* resolved(test(spelling));
    known.set(value, matches);
    return matches;
  }
  return (value) => known.get(value) ?? matchAny(value);
}

/** Most answers are known at once, and a generator for each would make ordinary queries slower. */
type LabelsTest = (labels: Labels) => boolean | Work<boolean>;

export function* resolved(answer: boolean | Work<boolean>): Work<boolean> {
  return typeof answer === 'boolean' ? answer : yield* answer;
}

/** @throws VedetteError INVALID_ARGUMENT for a regular expression that is invalid or too large; the test may throw the latter, too. */
export function* compileMatchers(matchers: readonly Matcher[]): Work<LabelsTest> {
  const tests: { readonly label: string; readonly test: ValueTest; readonly wanted: boolean }[] = [];
  for (const matcher of matchers) {
    const { label, op } = matcher;
    const test = yield* compileValue(matcher);
    tests.push({ label, test, wanted: op === '=' || op === '=~' });
  }
  function* slowly(labels: Labels): Work<boolean> {
    for (const { label, test, wanted } of tests)
      if ((yield* resolved(test(labelOf(labels, label) ?? ''))) !== wanted) return false;
    return true;
  }
  return (labels) => {
    for (const { label, test, wanted } of tests) {
      const answer = test(labelOf(labels, label) ?? '');
      if (typeof answer !== 'boolean') return slowly(labels);
      if (answer !== wanted) return false;
    }
    return true;
  };
}
