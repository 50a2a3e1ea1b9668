// Reads the values of the YAML files of Prometheus and Alertmanager, in their syntax. Each function throws a VedetteError INVALID_ARGUMENT
// whose field is the path of the value, with dots.
import { invalidArgument, VedetteError } from '../../base/errors.ts';
import { checkFields, orError, wrongValue } from '../../base/fields.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import type { Json } from '../../base/text/loose-json.ts';
import { promqlDuration } from '../promql/literals.ts';

/** Puts a key before the field of an error. */
export function within<T>(key: string | number, read: () => T): T {
  const result = orError(read);
  if (!(result instanceof VedetteError)) return result;
  const inner = result.field === undefined || result.field === 'body' ? '' : `.${result.field}`;
  throw invalidArgument(`${key}${inner}`, result.message);
}

/** The reader of YAML keeps most numbers and switches as they were typed, and JSON does not. */
function scalarOf(value: unknown, field: string, what = field): string {
  if (['string', 'number', 'boolean'].includes(typeof value)) return String(value);
  if (value === null || value === undefined) return '';
  // The value may be a secret.
  throw invalidArgument(field, `${what} must be a text; if it has ": ", brackets or braces, put it in quotes`);
}

export const textIn = (json: Json, field: string): string => scalarOf(json[field], field);

/** @param parse returns null or undefined for a wrong text. */
export function parsedIn<T>(
  json: Json,
  field: string,
  preset: T,
  right: string,
  parse: (text: string) => T | null | undefined,
): T {
  const text = textIn(json, field);
  const value = text === '' ? preset : parse(text);
  if (value === null || value === undefined) throw wrongValue(field, text.slice(0, 100), right);
  return value;
}

/** These programs read YAML 1.1, which has more words for a switch, and `_` in numbers. */
export const flagIn = (json: Json, field: string, preset: boolean): boolean =>
  parsedIn(json, field, preset, 'true or false', (text) =>
    /^(?:true|yes|y|on)$/i.test(text) ? true : /^(?:false|no|n|off)$/i.test(text) ? false : null,
  );

const ifWhole = (number: number | null): number | null =>
  number !== null && Number.isSafeInteger(number) && number >= 0 ? number : null;

export const countIn = (json: Json, field: string, preset = 0): number =>
  parsedIn(json, field, preset, 'a whole number', (text) => ifWhole(Number(text.replaceAll('_', ''))));

export const spanIn = (json: Json, field: string, preset: Millis = 0): Millis =>
  parsedIn(json, field, preset, 'a duration such as 30s, 5m or 1h30m', (text) =>
    text === '0' ? 0 : ifWhole(promqlDuration(text)),
  );

export function listIn(json: Json, field: string): readonly unknown[] {
  const list = json[field] ?? [];
  if (Array.isArray(list)) return list;
  throw invalidArgument(field, `${field} must be a list: begin each of its items with "- "`);
}

export const itemsIn = <T>(json: Json, field: string, read: (item: unknown, at: number) => T): T[] =>
  listIn(json, field).map((item, at) => within(`${field}.${at}`, () => read(item, at)));

export const textsIn = (json: Json, field: string): string[] =>
  itemsIn(json, field, (item) => scalarOf(item, field, `each item of ${field}`));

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
