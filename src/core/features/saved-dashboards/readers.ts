// The parts from which parse.ts builds its parser. Files keep every value as it was typed, so numbers and switches may come as texts.
import { checkFields } from '../../base/fields.ts';
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { invalidArgument, VedetteError } from '../../base/errors.ts';
import { isLongerThan } from '../../base/text/unicode.ts';

/** Returns undefined for a default, which is not stored. @param path such as `panels[2].unit`. @throws VedetteError INVALID_ARGUMENT */
export type Reader<T> = (value: unknown, path: string) => T | undefined;
type Readers<T> = { readonly [Field in keyof T]-?: Reader<T[Field]> };

/** The message begins with the place, from which the command finds the line. */
export const mistakeAt = (place: string, message: string): VedetteError =>
  invalidArgument(/^\w*/.exec(place)?.[0] ?? '', `${place}: ${message}`);

function mistakeIn(path: string, rest: string): VedetteError {
  const dot = path.lastIndexOf('.');
  const message = `${path.slice(dot + 1)} ${rest}`;
  return dot < 0 ? invalidArgument(path.replace(/\[.*/, ''), message) : mistakeAt(path.slice(0, dot), message);
}

export function wrong(path: string, value: unknown, right: string): never {
  const shown = value === undefined ? 'missing' : JSON.stringify(value);
  throw mistakeIn(path, `is ${shown.length > 100 ? `${shown.slice(0, 100)}…` : shown}; it must be ${right}`);
}

const optional =
  <T>(read: Reader<T>): Reader<T> =>
  (value, path) =>
    value === undefined || value === null ? undefined : read(value, path);

export const required =
  <T>(read: Reader<T>, right: string) =>
  (value: unknown, path: string): T =>
    read(value, path) ?? wrong(path, value, right);

export const withDefault =
  <T>(read: Reader<T>, preset: T): Reader<T> =>
  (value, path) =>
    read(value, path) ?? preset;

/** A text in which spaces count, and which may be empty. */
export const verbatim = optional((value, path) => (typeof value === 'string' ? value : wrong(path, value, 'a string')));

export const text =
  (lengthMax = Number.POSITIVE_INFINITY): Reader<string> =>
  (value, path) => {
    const trimmed = verbatim(value, path)?.trim() ?? '';
    if (!isLongerThan(trimmed, lengthMax)) return trimmed || undefined;
    throw mistakeIn(path, `has ${Array.from(trimmed).length} characters; the limit is ${lengthMax}`);
  };

export const boolean = optional((value, path) => {
  if (value === true || value === 'true') return true;
  return value === false || value === 'false' ? false : wrong(path, value, 'true or false');
});

/** A switch that is off by default. */
export const flag: Reader<boolean> = (value, path) => boolean(value, path) || undefined;

export const number = optional((value, path) => {
  const read = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  // JSON has no -0.
  return typeof read === 'number' && Number.isFinite(read) ? read + 0 : wrong(path, value, 'a number');
});

export const integer = (low: number, high: number): Reader<number> =>
  optional((value, path) => {
    const read = number(value, path) ?? low;
    const fits = Number.isInteger(read) && read >= low && read <= high;
    return fits ? read : wrong(path, value, `a whole number from ${low} to ${high}`);
  });

export const choice = <const Choice extends string>(choices: readonly Choice[]): Reader<Choice> =>
  optional((value, path) => {
    const advice = () => (typeof value === 'string' ? didYouMean(value, choices, '') : '');
    return choices.find((one) => one === value) ?? wrong(path, value, `one of "${choices.join('", "')}"${advice()}`);
  });

/** Unlike `list`, it keeps an empty list. */
export const anyList = <T>(item: Reader<T>, max: number): Reader<readonly T[]> =>
  optional((value, path) => {
    if (!Array.isArray(value)) return wrong(path, value, 'a list');
    if (value.length > max) throw mistakeIn(path, `has ${value.length} items; it may have at most ${max}`);
    return value.map((one: unknown, at) => required(item, 'filled in')(one, `${path}[${at}]`));
  });

export const list =
  <T>(item: Reader<T>, max: number): Reader<readonly T[]> =>
  (value, path) => {
    const items = anyList(item, max)(value, path);
    return items?.length === 0 ? undefined : items;
  };

/** The fields are stored in the order of `readers`. @param check returns what is wrong with the fields together. */
export function object<T>(
  what: string,
  readers: Readers<T>,
  check?: (read: T) => string | false | undefined,
): Reader<T> {
  const entries: [string, Reader<unknown>][] = Object.entries(readers);
  const known = Object.keys(readers);
  return optional((value, path) => {
    const read: Record<string, unknown> = {};
    let fields: Readonly<Record<string, unknown>>;
    try {
      fields = checkFields(value, known, what);
    } catch (error) {
      throw error instanceof VedetteError && path !== '' ? mistakeAt(path, error.message) : error;
    }
    for (const [field, reader] of entries) {
      const one = reader(fields[field], path === '' ? field : `${path}.${field}`);
      if (one !== undefined) read[field] = one;
    }
    const problem = check?.(read as T);
    if (problem) throw mistakeAt(path, problem);
    return read as T;
  });
}
