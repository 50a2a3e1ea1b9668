// Reads the values of alertmanager.yml. Each function throws a VedetteError INVALID_ARGUMENT whose field is the path of the value, with dots.
import { invalidArgument, VedetteError } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { promqlDuration } from '../../data/promql/literals.ts';
import { checkFields, orError, wrongValue } from '../../base/fields.ts';
import { type LabelMatcher, parseMatchers } from '../send/matchers.ts';

export type Json = Readonly<Record<string, unknown>>;

/** Puts a key before the field of an error. */
export function within<T>(key: string | number, read: () => T): T {
  const result = orError(read);
  if (!(result instanceof VedetteError)) return result;
  const inner = result.field === undefined || result.field === 'body' ? '' : `.${result.field}`;
  throw invalidArgument(`${key}${inner}`, result.message);
}

/** The reader of YAML keeps most numbers and switches as they were typed, and JSON does not. */
function scalarOf(value: unknown, field: string): string {
  if (['string', 'number', 'boolean'].includes(typeof value)) return String(value);
  if (value === null || value === undefined) return '';
  // The value may be a secret.
  throw invalidArgument(field, `${field} must be a text: put it in quotes`);
}

export const textIn = (json: Json, field: string): string => scalarOf(json[field], field);

export function flagIn(json: Json, field: string, preset: boolean): boolean {
  const text = textIn(json, field);
  if (text === '') return preset;
  if (/^(?:true|y|yes|on)$/i.test(text)) return true;
  if (/^(?:false|n|no|off)$/i.test(text)) return false;
  throw wrongValue(field, text, 'true or false');
}

export function countIn(json: Json, field: string): number {
  const text = textIn(json, field);
  if (/^\d{0,15}$/.test(text)) return Number(text);
  throw wrongValue(field, text, 'a whole number');
}

export function spanIn(json: Json, field: string, preset: Millis): Millis {
  const text = textIn(json, field);
  const ms = text === '' ? preset : text === '0' ? 0 : promqlDuration(text);
  if (ms !== null && Number.isSafeInteger(ms)) return ms;
  throw wrongValue(field, text, 'a duration such as 30s, 5m or 1h30m');
}

export function itemsIn<T>(json: Json, field: string, read: (item: unknown, at: number) => T): T[] {
  const list = json[field] ?? [];
  if (!Array.isArray(list)) throw invalidArgument(field, `${field} must be a list: begin each of its items with "- "`);
  return list.map((item: unknown, at) => within(`${field}.${at}`, () => read(item, at)));
}

export const textsIn = (json: Json, field: string): string[] => itemsIn(json, field, (item) => scalarOf(item, field));

export function mapIn(json: Json, field: string): Json {
  const value = json[field] ?? {};
  if (isObject(value)) return value;
  throw invalidArgument(field, `${field} must have keys and values, such as "name: value"`);
}

export const pairsIn = (json: Json, field: string): [name: string, text: string][] =>
  Object.entries(mapIn(json, field)).map(([name, value]) => [name, within(field, () => scalarOf(value, name))]);

/** An item of a list may be empty. */
export const fieldsIn = (written: unknown, known: readonly string[], what: string): Json =>
  checkFields(written ?? {}, known, what);

/** In Alertmanager's syntax for matchers. */
export const quoted = (text: string): string => `"${text.replace(/["\\]/g, '\\$&').replaceAll('\n', String.raw`\n`)}"`;

export interface Conditions {
  readonly texts: readonly string[];
  readonly matchers: readonly (LabelMatcher & { readonly isFromMatchRe: boolean })[];
}

/** Reads `match`, `match_re` and `matchers`. @param prefix such as `source_`. */
export function conditionsIn(json: Json, prefix = ''): Conditions {
  const ofMap = (field: string, op: string): string[] =>
    pairsIn(json, field).map(([name, value]) => `${/^\w+$/.test(name) ? name : quoted(name)}${op}${quoted(value)}`);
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
