// Reads the fields of rules, silences and receivers. Each reader throws a VedetteError INVALID_ARGUMENT that names the field.
import { didYouMean } from './text/did-you-mean.ts';
import { invalidArgument, VedetteError } from './errors.ts';
import type { Millis } from './ids.ts';
import { isObject } from './is-object.ts';
import { durationOf, durationText } from './text/units.ts';

type Fields = Readonly<Record<string, unknown>>;

export const wrongValue = (field: string, value: unknown, right: string): VedetteError =>
  invalidArgument(field, `${field} is ${JSON.stringify(value)}; it must be ${right}`);

/** The error for an unknown field names the nearest right one. */
export function checkFields(written: unknown, known: readonly string[], what: string): Fields {
  if (!isObject(written)) throw invalidArgument('body', `a ${what} is an object with the fields ${known.join(', ')}`);
  for (const field of Object.keys(written)) {
    if (known.includes(field)) continue;
    throw invalidArgument(field, `a ${what} has no field ${JSON.stringify(field)}${didYouMean(field, known)}`);
  }
  return written;
}

export function textOf(json: Fields, field: string, preset = ''): string {
  const value = json[field] ?? preset;
  if (typeof value !== 'string') throw wrongValue(field, value, 'a string');
  return value;
}

/** A list of strings. A single string is accepted, too. */
export function listOf(json: Fields, field: string): string[] {
  const value = json[field] ?? [];
  const list: unknown[] = Array.isArray(value) ? value : [value];
  return list.map((item) => {
    if (typeof item === 'string' && item !== '') return item;
    throw wrongValue(field, value, 'a list of names');
  });
}

export function switchOf(json: Fields, field: string): boolean {
  const value = json[field] ?? false;
  if (typeof value === 'boolean') return value;
  throw wrongValue(field, value, 'true or false, without quotes');
}

/** A template often puts a number in quotes. Returns that number, and any other value as it is. */
export const unquoted = (value: unknown): unknown =>
  typeof value === 'string' && /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/i.test(value.trim())
    ? Number(value)
    : value;

export function spanOf(json: Fields, field: string, preset: Millis): Millis {
  const value = json[field];
  if (value === undefined || value === null) return preset;
  // A plain number has no unit, so only 0 is accepted.
  const ms = unquoted(value) === 0 ? 0 : typeof value === 'string' ? durationOf(value) : null;
  if (ms !== null) return ms;
  throw wrongValue(field, value, 'a duration such as 30s, 2m or 6h');
}

export function spanWithin(json: Fields, field: string, preset: Millis, least: Millis, most: Millis): Millis {
  const ms = Math.round(spanOf(json, field, preset));
  if (ms >= least && ms <= most) return ms;
  throw wrongValue(field, json[field], `${durationText(least)} to ${durationText(most)}`);
}

export function labelsOf(value: unknown, field = 'labels'): Record<string, string> {
  if (value === undefined) return {};
  if (!isObject(value)) throw wrongValue(field, value, 'an object such as {"role": "web"}');
  return Object.fromEntries(
    Object.entries(value).map(([name, text]: [string, unknown]) => {
      if (['string', 'number', 'boolean'].includes(typeof text)) return [name, String(text)];
      throw invalidArgument(field, `the ${field.slice(0, -1)} ${name} is ${JSON.stringify(text)}; it must be a string`);
    }),
  );
}

/** Other errors are bugs, and pass through. */
export function orError<T>(run: () => T): T | VedetteError {
  try {
    return run();
  } catch (error) {
    if (error instanceof VedetteError) return error;
    throw error;
  }
}

/** Reads a field that has fields of its own. An error names the outer one. */
export function inside<T>(field: string, read: () => T): T {
  const result = orError(read);
  if (result instanceof VedetteError) throw invalidArgument(field, `${field}: ${result.message}`);
  return result;
}
