// Runs the regular expressions of dashboards. JavaScript's own engine can need minutes for a short name, and would freeze a viewer's tab.
// So RE2 runs them, in linear time. Those that it lacks, or would take long to compile, run with a limit on their steps (backtracking.ts).
import { RE2JS } from 're2js';
import { regexSize } from '../../base/text/regex-size.ts';
import { compileBacktracking } from './backtracking.ts';
import type { Panel } from './model.ts';

/** Grafana searches for `/…/flags`, and compares any other pattern with the whole text. */
export function readPattern(written: string): { source: string; flags: string; hasSlashes: boolean } {
  const [, source, flags = ''] = /^\/(.*)\/([gimsy]*)$/s.exec(written) ?? [];
  return { source: source ?? `^${written}$`, flags, hasSlashes: source !== undefined };
}

/** Its functions throw a RangeError if a text takes too many steps. */
export interface Pattern {
  readonly test: (text: string) => boolean;
  /** Without the flag g, only the first match. */
  readonly matches: (text: string) => RegExpMatchArray[];
  /** Replaces the first match. In `to`, `$1` stands for the first group. */
  readonly replace: (text: string, to: string) => string;
}

/** The regular expressions of a panel, each after its place in the panel. */
export function patternsIn(
  panel: Pick<Panel, 'columns' | 'namedBy' | 'mappings' | 'overrides' | 'transformations'>,
): [string, string][] {
  const of = (items: readonly object[] = [], path: string) =>
    items.map((item, at) => [`${path}[${at}].regex`, (item as { regex?: string }).regex]);
  return [
    ['columns', panel.columns],
    ['namedBy', panel.namedBy],
    ...(panel.transformations ?? []).flatMap((step, at) =>
      step.kind === 'filter' ? of(step.where, `transformations[${at}].where`) : [],
    ),
    ...(['mappings', 'overrides', 'transformations'] as const).flatMap((field) => of(panel[field], field)),
    ...(panel.overrides ?? []).flatMap(({ mappings }, at) => of(mappings, `overrides[${at}].mappings`)),
  ].filter((pair): pair is [string, string] => pair[1] !== undefined);
}

const FLAGS = { i: RE2JS.CASE_INSENSITIVE, m: RE2JS.MULTILINE, s: RE2JS.DOTALL };
/** RE2 gets at most this many instructions, and this many for each character of the pattern. */
const SIZE_MAX = 8_000;
const SIZE_PER_CHARACTER = 50;

/** Undefined if the pattern is too large for RE2, or uses something that it lacks. */
function linear(source: string, flags: string): RE2JS | undefined {
  const bits = Object.entries(FLAGS).reduce((all, [flag, bit]) => all | (flags.includes(flag) ? bit : 0), 0);
  try {
    const translated = RE2JS.translateRegExp(flags.includes('y') ? `^(?:${source})` : source);
    const size = regexSize(flags.includes('i') ? `(?i)${translated}` : translated);
    return size > Math.min(SIZE_MAX, SIZE_PER_CHARACTER * (source.length + 1))
      ? undefined
      : RE2JS.compile(translated, bits);
  } catch {
    return undefined;
  }
}

/** Enough for a pattern that reads the rest of a text from each of its places, up to a thousand characters or so. */
const stepsFor = (source: string, text: string): number => 2_000 * (text.length + 50) + 10 * source.length;

/** @param source must be valid. */
export function limitedPattern(source: string, flags = ''): Pattern {
  const find = compileBacktracking(source, flags);
  function matches(text: string, countMax = flags.includes('g') ? Infinity : 1): RegExpMatchArray[] {
    try {
      return find(text, stepsFor(source, text), countMax);
    } catch {
      // The stack may have run out, too.
      throw new RangeError(`the regular expression takes too long for a text of ${text.length} characters`);
    }
  }
  return {
    test: (text) => matches(text, 1).length > 0,
    matches: (text) => matches(text),
    // JavaScript fills in `$1` and its like for any object that has `exec`.
    replace: (text, to) => text.replace(Object.assign(/(?:)/, { exec: () => matches(text, 1)[0] ?? null }), to),
  };
}

/** @throws SyntaxError if it is invalid. */
export function compilePattern(source: string, flags = ''): Pattern {
  RegExp(source, flags);
  const safe = linear(source, flags);
  if (safe === undefined) return limitedPattern(source, flags);
  return {
    test: (text) => safe.test(text),
    matches(text) {
      const found: RegExpMatchArray[] = [];
      for (const match of safe.matchAll(text)) {
        found.push(match);
        if (!flags.includes('g')) break;
      }
      return found;
    },
    replace: (text, to) => safe.matcher(text).replaceFirst(to),
  };
}
