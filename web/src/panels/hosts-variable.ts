// The variable `$hosts`, which stands for the chosen hosts in a matcher such as `instance=~"$hosts"`. A name stays text there: it can
// neither end the string nor act as a regular expression.
import { globPattern } from '../../../src/core/data/model/names.ts';
import { treeOf } from './read-query.ts';
import { escapeRegExp } from '../../../src/core/base/text/escapes.ts';

export const HOSTS_MATCHER = 'instance=~"$hosts"';
/** A comment, or a string with the operator before it. */
const STRINGS = /#[^\r\n]*|([=!]~\s*)?("(?:\\[^]|[^"\\])*"?|'(?:\\[^]|[^'\\])*'?|`[^`]*`?)/g;
const VARIABLE = /(?<!\\)\$(?:hosts\b|\{hosts\})/g;

/** Writes the characters that could end a string as their codes. */
const withoutQuotes = (pattern: string): string =>
  pattern.replace(/["'`\n\r]/g, (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`);

/** A plain list is easier to read in a rule, so only a longer one is shortened. */
const PLAIN_MAX = 8_000;
/** Brokers accept a long list in a group only with a short text around it (`partsOfRegex`). */
const SHARED_MAX = 50;

/** The length of the beginning that all texts share. */
function sharedLength(texts: readonly string[]): number {
  const [first = ''] = texts;
  let length = 0;
  while (length < Math.min(SHARED_MAX, first.length) && texts.every((text) => text[length] === first[length])) length++;
  return length;
}

/** A regular expression for exactly these names. A query has a limited length, so a long list has what they share, such as a domain, only once. */
export function namesPattern(names: readonly string[]): string {
  const plain = withoutQuotes(names.map(escapeRegExp).join('|')) || '[^\\s\\S]';
  if (plain.length <= PLAIN_MAX || !names.every((name) => /^[\w.:-]+$/.test(name))) return plain;
  const start = sharedLength(names);
  const end = sharedLength(names.map((name) => name.slice(start).split('').reverse().join('')));
  const [first = ''] = names;
  const own = names.map((name) => escapeRegExp(name.slice(start, name.length - end)));
  return `${escapeRegExp(first.slice(0, start))}(${own.join('|')})${escapeRegExp(first.slice(first.length - end))}`;
}

/** A regular expression for names and globs, which also match with a port. Without any, it matches all hosts. */
export const globsPattern = (globs: readonly string[]): string =>
  globs.length === 0 || globs.includes('*') ? '.*' : `(${withoutQuotes(globs.map(globPattern).join('|'))})(:[0-9]+)?`;

export function fillHosts(promql: string, pattern: string): string {
  return promql.replace(STRINGS, (whole, operator?: string, text = '') => {
    if (operator === undefined) return whole;
    const written = text.startsWith('`') ? pattern : pattern.replaceAll('\\', '\\\\');
    const isAlone = text.slice(1, -1).replace(VARIABLE, '') === '';
    return whole.replace(VARIABLE, () => (isAlone ? written : `(${written})`));
  });
}

export const usesHosts = (promql: string): boolean => fillHosts(promql, '') !== promql;

/** True for a matcher that only names hosts, with or without their ports. */
const namesHosts = (matcher: string): boolean =>
  /^instance\s*=(?!~)/.test(matcher) ||
  (/^instance\s*=~/.test(matcher) && !/[*+?[{]/.test(matcher.replace('(:[0-9]+)?', '')));

/** Makes each selector of a query choose its hosts by the variable. It replaces names of hosts, but a pattern stays, and narrows the choice. */
export function withHostsVariable(promql: string): string {
  let [result, copied] = ['', 0];
  function put(from: number, to: number, text: string): void {
    result += promql.slice(copied, from) + text;
    copied = to;
  }
  treeOf(promql).iterate({
    enter({ name, node, from, to }) {
      if (name !== 'VectorSelector' || usesHosts(promql.slice(from, to))) return;
      const braces = node.getChild('LabelMatchers');
      const own = braces
        ?.getChildren('UnquotedLabelMatcher')
        .find((matcher) => namesHosts(promql.slice(matcher.from, matcher.to)));
      // The builder of Explore expects the hosts at the end.
      let last = braces?.lastChild ?? null;
      while (last?.name === 'LineComment') last = last.prevSibling;
      if (braces === null) put(to, to, `{${HOSTS_MATCHER}}`);
      else if (own !== undefined) put(own.from, own.to, HOSTS_MATCHER);
      else if (last === null) put(braces.from + 1, braces.from + 1, HOSTS_MATCHER);
      else put(last.to, last.to, `, ${HOSTS_MATCHER}`);
    },
  });
  return result + promql.slice(copied);
}
