// Regular expressions, in RE2's syntax. Neither compiling nor one match can pause, so both have a limit that is checked before they begin.
import { RE2JS } from 're2js';
import { describeError, invalidArgument } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { regexSize } from '../../base/text/regex-size.ts';

const { regexSizeMax, regexStepsMax } = limits.promql;

/** The units of work (core/base/work.ts) for compiling one instruction: 5 µs. */
export const COMPILE_UNITS = 500;

const shown = (pattern: string): string => JSON.stringify(pattern.length > 100 ? `${pattern.slice(0, 100)}…` : pattern);

export const tooLarge = (whatNeeds: string, size: number, sizeMax: number): string =>
  `${whatNeeds} about ${size} instructions; at most ${sizeMax} are allowed: use fewer counts such as {100}, fewer Unicode classes, or a shorter pattern`;

const PART_LENGTH = 1_500;
/**
 * Alternatives without groups or classes: alone, or in a group that is not repeated, with a short text before and after it. Flags such as
 * `(?i)` may come first.
 */
const ALTERNATIVES =
  /^(\(\?[imsU]+\))?(?:([^()[\]]{0,100}(?<!\\)\((?:\?[imsU]*:)?)(?!\?)([^()[\]]*)((?<!\\)\)(?![*+?{])[^]{0,100})|([^()[\]]*))$/;

/** Splits a long pattern such as `(a|b|c|d):.*` into `(a|b):.*` and `(c|d):.*`. A text matches the pattern if it matches a part. */
export function partsOfRegex(pattern: string): readonly string[] {
  const found = pattern.length <= PART_LENGTH || /\\[Q|]/.test(pattern) ? null : ALTERNATIVES.exec(pattern);
  if (found === null) return [pattern];
  const [, flags = '', before = '', inGroup, after = '', alone = ''] = found;
  const parts: string[] = [];
  for (const alternative of (inGroup ?? alone).split('|'))
    if ((parts.at(-1)?.length ?? PART_LENGTH) >= PART_LENGTH) parts.push(alternative);
    else parts.push(`${parts.pop()}|${alternative}`);
  return parts.map((part) => flags + before + part + after);
}

export interface Regex {
  /** The most units of work that `match` takes for this text. */
  unitsFor(text: string): number;
  /**
   * Null unless the whole text matches; otherwise a function that returns the text of a group, by its number or name.
   * @throws VedetteError INVALID_ARGUMENT if the text is too long for this pattern.
   */
  match(text: string): ((group: string) => string) | null;
}

/** @throws VedetteError INVALID_ARGUMENT if the pattern is invalid or too large. */
export function compileRegex(pattern: string): Regex {
  const estimate = regexSize(pattern);
  if (estimate > regexSizeMax)
    throw invalidArgument('query', tooLarge(`the regular expression ${shown(pattern)} needs`, estimate, regexSizeMax));
  let regex: RE2JS;
  try {
    regex = RE2JS.compile(`^(?s:${pattern})$`);
  } catch (error) {
    throw invalidArgument('query', `invalid regular expression ${JSON.stringify(pattern)}: ${describeError(error)}`);
  }
  const size = regex.programSize();
  const names = regex.namedGroups();
  return {
    unitsFor: (text) => 100 + 2 * size * text.length,
    match(text) {
      if (size * text.length > regexStepsMax)
        throw invalidArgument(
          'query',
          `the regular expression ${shown(pattern)} is too large for a label value of ${text.length} characters: use a shorter one, or a plain list such as "a|b|c"`,
        );
      // `regex.matches` would build an automaton, which takes up to 8 MB, and ten times as long for a text that it has not seen.
      const matcher = regex.matcher(text);
      if (!matcher.matches()) return null;
      return (group) => {
        if (!/^\d+$/.test(group)) return Object.hasOwn(names, group) ? (matcher.group(group) ?? '') : '';
        return Number(group) <= matcher.groupCount() ? (matcher.group(Number(group)) ?? '') : '';
      };
    },
  };
}
