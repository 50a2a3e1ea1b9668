// The options of a variable, and which of them are chosen. The rules are Grafana's, so that its dashboards and links show the same.
import type { Variable } from '../../../../src/core/features/saved-dashboards/model.ts';
import { compilePattern, type Pattern, readPattern } from '../../../../src/core/features/saved-dashboards/patterns.ts';
import type { Option } from '../../../../src/core/features/saved-dashboards/variable-syntax.ts';
import { ALL, variablesIn } from '../../../../src/core/features/saved-dashboards/variables.ts';

export type { Option };

/** The text of a series to which the `regex` of a variable applies. Its values are not escaped. */
export function seriesText({ __name__: name = '', ...labels }: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
  return `${name}{${pairs.join(',')}}`;
}

function optionsIn(text: string, pattern: Pattern): Option[] {
  const matches = pattern.matches(text);
  const named = (group: string) => matches.map(({ groups }) => groups?.[group]).find((found) => found);
  const [value, shown] = [named('value') ?? named('text'), named('text')];
  if (value !== undefined) return [{ value, ...(shown !== undefined && { text: shown }) }];
  return matches.map((match) => ({ value: match.length > 1 ? (match[1] ?? '') : text }));
}

export const textOf = ({ value, text }: Option): string => text ?? value;

const NATURAL = new Intl.Collator(undefined, { numeric: true, sensitivity: 'accent' });

/** @param regex that of the variable, with other variables filled in. @throws SyntaxError if it is invalid. */
export function optionsOf(texts: readonly string[], regex: string, sort: Variable['sort']): Option[] {
  const { source, flags } = readPattern(regex);
  const pattern = regex === '' ? null : compilePattern(source, flags);
  const found = new Map<string, Option>();
  for (const text of texts)
    for (const option of pattern === null ? [{ value: text }] : optionsIn(text, pattern))
      if (!found.has(option.value)) found.set(option.value, option);
  const options = [...found.values()];
  if (sort === undefined) return options;
  const keyOf = (text: string) =>
    sort.startsWith('number')
      ? Number(/\d+/.exec(text)?.[0] ?? -1)
      : sort.startsWith('caseless')
        ? text.toLowerCase()
        : text;
  const keyed = options.map((option) => ({ option, key: keyOf(textOf(option)) }));
  const sorted = keyed
    .sort(({ key: a }, { key: b }) =>
      sort.startsWith('natural') ? NATURAL.compare(`${a}`, `${b}`) : Number(a > b) - Number(a < b),
    )
    .map(({ option }) => option);
  return sort.endsWith('-desc') ? sorted.reverse() : sorted;
}

/** Turns what an address or a file names into values. Both may name the text of an option, and Grafana has several names for "All" and "auto". */
export function valuesOf(variable: Variable, named: readonly string[], options: readonly Option[]): string[] {
  const known = new Set(options.map(({ value }) => value));
  const values = named.map((name) => {
    if (known.has(name)) return name;
    if (variable.all && (name === 'All' || name === variable.allValue)) return ALL;
    const isAuto = name.startsWith('$__auto');
    return options.find(({ value, text }) => (isAuto ? value.includes('__auto') : text === name))?.value ?? name;
  });
  if (variable.all && values.includes(ALL)) return [ALL];
  return [...new Set(values)].filter((value) => value !== ALL).slice(0, variable.multiple ? undefined : 1);
}

/** Returns those values of the first wish that exist. If no wish has any, it returns "All" or the first option. */
export function existing(
  variable: Variable,
  wishes: readonly (readonly string[])[],
  options: readonly Option[],
): string[] {
  const known = new Set([ALL, ...options.map(({ value }) => value)]);
  for (const wish of wishes) {
    const values = valuesOf(variable, wish, options).filter((value) => known.has(value));
    if (values.length > 0) return values;
  }
  return variable.all ? [ALL] : options.slice(0, 1).map(({ value }) => value);
}

/** The names in a variable's definition, without its own. */
export function namesUsedBy({ name, kind, query, regex, allValue, options = [], selected = [] }: Variable): string[] {
  const texts = [
    query,
    regex,
    allValue,
    ...options.map(({ value }) => value),
    ...(kind === 'constant' ? selected : []),
  ];
  return variablesIn(texts.join(' ')).filter((used) => used !== name);
}

/** In `ordered`, each variable comes after those that it uses. `circular` has those for which there is no such order. */
export function inOrderOfUse(variables: readonly Variable[]): { ordered: Variable[]; circular: Variable[] } {
  const ordered: Variable[] = [];
  const left = new Map(variables.map((variable) => [variable.name, variable]));
  for (;;) {
    const free = [...left.values()].filter((variable) => !namesUsedBy(variable).some((name) => left.has(name)));
    if (free.length === 0) return { ordered, circular: [...left.values()] };
    for (const { name } of free) left.delete(name);
    ordered.push(...free);
  }
}
