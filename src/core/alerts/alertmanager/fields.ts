// Reads the conditions of routes and inhibitions in alertmanager.yml.
import type { Json } from '../../base/text/loose-json.ts';
import { pairsIn, textsIn, within } from '../../data/prometheus/yaml-fields.ts';
import { type LabelMatcher, parseMatchers } from '../send/matchers.ts';
import { quoteLabel } from '../../base/text/escapes.ts';

export interface Conditions {
  readonly texts: readonly string[];
  readonly matchers: readonly (LabelMatcher & { readonly isFromMatchRe: boolean })[];
}

/** Reads `match`, `match_re` and `matchers`. @param prefix such as `source_`. */
export function conditionsIn(json: Json, prefix = ''): Conditions {
  const ofMap = (field: string, op: string): string[] =>
    pairsIn(json, field).map(
      ([name, value]) => `${/^\w+$/.test(name) ? name : quoteLabel(name)}${op}${quoteLabel(value)}`,
    );
  const parts = {
    match: ofMap(`${prefix}match`, '='),
    match_re: ofMap(`${prefix}match_re`, '=~'),
    // An empty list in braces matches everything.
    matchers: textsIn(json, `${prefix}matchers`).filter((text) => !/^(?:\{\s*\})?$/.test(text.trim())),
  };
  const matchers = Object.entries(parts).flatMap(([field, texts]) =>
    within(`${prefix}${field}`, () => parseMatchers(texts)).map((matcher) => ({
      ...matcher,
      isFromMatchRe: field === 'match_re',
    })),
  );
  return { texts: Object.values(parts).flat(), matchers };
}
