// Reads the query and the list of a variable, in Grafana's syntax. The import and the pages must read them alike.
import type { Variable } from './model.ts';

export type Option = NonNullable<Variable['options']>[number];

export type Question =
  | { readonly of: 'values'; readonly label: string; readonly selector: string }
  | { readonly of: 'labels' | 'series'; readonly selector: string }
  | { readonly of: 'metrics'; readonly pattern: string }
  | { readonly of: 'result'; readonly promql: string };

/** Reads the query of a variable, after the other variables were filled in. */
export function questionOf(query: string): Question {
  const [, name, inner = ''] = /^(label_values|label_names|metrics|query_result)\s*\((.*)\)$/s.exec(query.trim()) ?? [];
  const text = inner.trim();
  if (name === undefined) return { of: 'series', selector: query };
  if (name === 'metrics') return { of: 'metrics', pattern: text };
  if (name === 'query_result') return { of: 'result', promql: text };
  if (name === 'label_names')
    return { of: 'labels', selector: text === '' || text.endsWith('}') ? text : `{__name__=~".*${text}.*"}` };
  const comma = text.lastIndexOf(',');
  const selector = text.slice(0, Math.max(0, comma)).trim();
  const label = text.slice(comma + 1).replace(/^\s*"?|"$/g, '');
  return { of: 'values', label, selector: /^\{\s*\}$/.test(selector) ? '' : selector };
}

/** Returns the PromQL in the query of a variable; empty if it has none. */
export function promqlIn(query = ''): string {
  const question = questionOf(query);
  if (question.of === 'result') return question.promql;
  return question.of === 'values' || question.of === 'series' ? question.selector : '';
}

const isAuto = ({ value }: Option): boolean => value.includes('__auto');

const itemOf = (option: Option): string =>
  option.text === undefined ? option.value : isAuto(option) ? option.text : `${option.text} : ${option.value}`;

/** Writes a list such as `a, Bee : b, c\,d`. */
export const listText = (options: readonly Option[] = []): string =>
  options.map((option) => itemOf(option).replaceAll(',', '\\,')).join(', ');

/**
 * Reads what `listText` writes. The last ` : ` of an item ends its text.
 * @param known keep their values if their items are unchanged: the syntax cannot say that a value has ` : ` in it.
 */
export function readList(list: string, known: readonly Option[] = []): Option[] {
  const byItem = new Map(known.map((option) => [itemOf(option).trim(), option]));
  return (list.match(/(?:\\,|[^,])+/g) ?? []).flatMap((written) => {
    const item = written.replaceAll('\\,', ',');
    const colon = item.lastIndexOf(' : ');
    const [text, value] = [item.slice(0, Math.max(0, colon)).trim(), item.slice(colon < 0 ? 0 : colon + 3).trim()];
    if (item.trim() === '') return [];
    return byItem.get(item.trim()) ?? { value, ...(text !== '' && text !== value && { text }) };
  });
}
