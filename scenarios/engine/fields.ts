// Reads and writes the fields of a scenario file. Each shape is described once, for both directions.
//
//   file ─▶ plain values ─▶ read ─▶ checked, typed value        typed value ─▶ write ─▶ plain values without defaults
//
// An error names the field (steps[2].target) and suggests the most similar valid word.
import { didYouMean } from '../../src/core/base/text/did-you-mean.ts';
import type { Millis } from '../../src/core/base/ids.ts';
import { isObject } from '../../src/core/base/is-object.ts';
import { parseDuration } from '../../src/core/base/text/units.ts';

type Path = readonly (string | number)[];

/** An invalid field. */
export class FieldError extends Error {
  override readonly name = 'FieldError';
  readonly path: Path;

  constructor(path: Path, message: string) {
    super(message);
    this.path = path;
  }
}

/** `steps[2].target` */
export const pathText = (path: Path): string =>
  path.map((part, at) => (typeof part === 'number' ? `[${part}]` : at === 0 ? part : `.${part}`)).join('');

/** JSON Schema, for editors. */
export type Schema = Readonly<Record<string, unknown>>;

export interface Codec<T> {
  /** @throws FieldError */
  read(value: unknown, path: Path): T;
  write(value: T): unknown;
  /** The JSON schema of the field, for editors. Without it they accept any value. */
  readonly schema?: Schema;
}

/** The type of the values that a codec reads. */
export type Read<C> = C extends Codec<infer T> ? T : never;

export interface Field<T> {
  /** The name in the file. */
  readonly name: string;
  readonly codec: Codec<T>;
  /** The default. Without one the field is required. */
  readonly preset?: T;
  /** The description that editors show. */
  readonly help?: string;
}

export const field = <T>(name: string, codec: Codec<T>, preset?: T, help?: string): Field<T> => ({
  name,
  codec,
  ...(preset === undefined ? {} : { preset }),
  ...(help === undefined ? {} : { help }),
});

const shown = (value: unknown): string => JSON.stringify(value) ?? String(value);

function objectAt(value: unknown, path: Path): Readonly<Record<string, unknown>> {
  if (!isObject(value)) throw new FieldError(path, `must be an object, not ${shown(value)}`);
  return value;
}

/** @param others additional names that are allowed. */
export function record<T extends object>(
  fields: { readonly [K in keyof T]-?: Field<T[K]> },
  others: readonly string[] = [],
): Codec<T> {
  const entries = Object.entries(fields) as [keyof T & string, Field<T[keyof T & string]>][];
  const names = [...entries.map(([, { name }]) => name), ...others];
  return {
    get schema() {
      const properties = entries.map(([, { name, codec, preset, help }]) => {
        const shown = preset === undefined || preset === null ? {} : { default: codec.write(preset) };
        return [name, { ...codec.schema, ...shown, ...(help === undefined ? {} : { description: help }) }] as const;
      });
      return {
        type: 'object',
        properties: Object.fromEntries(properties),
        required: entries.flatMap(([, { name, preset }]) => (preset === undefined ? [name] : [])),
        additionalProperties: false,
      };
    },
    read(value, path) {
      const object = objectAt(value, path);
      for (const name of Object.keys(object))
        if (!names.includes(name))
          throw new FieldError([...path, name], `is not a known field${didYouMean(name, names)}`);
      const read: Partial<T> = {};
      for (const [key, { name, codec, preset }] of entries) {
        const given = object[name];
        if (given === undefined && preset === undefined) throw new FieldError([...path, name], 'is missing');
        read[key] = given === undefined ? preset : codec.read(given, [...path, name]);
      }
      return read as T;
    },
    write(value) {
      const plain: Record<string, unknown> = {};
      for (const [key, { name, codec, preset }] of entries) {
        const written = codec.write(value[key]);
        const isPreset = preset !== undefined && JSON.stringify(written) === JSON.stringify(codec.write(preset));
        if (!isPreset) plain[name] = written;
      }
      return plain;
    },
  };
}

export const number = (low: number, high: number): Codec<number> => ({
  schema: { type: 'number', minimum: low, maximum: high },
  read(value, path) {
    if (typeof value !== 'number' || !(value >= low && value <= high))
      throw new FieldError(path, `must be a number from ${low} to ${high}, not ${shown(value)}`);
    return value;
  },
  write: (value) => value,
});

export const whole = (low: number, high: number): Codec<number> => ({
  schema: { type: 'integer', minimum: low, maximum: high },
  read(value, path) {
    if (!Number.isInteger(value)) throw new FieldError(path, `must be a whole number, not ${shown(value)}`);
    return number(low, high).read(value, path);
  },
  write: (value) => value,
});

/** A probability. */
export const chance = number(0, 1);

export const flag: Codec<boolean> = {
  schema: { type: 'boolean' },
  read(value, path) {
    if (typeof value !== 'boolean') throw new FieldError(path, `must be true or false, not ${shown(value)}`);
    return value;
  },
  write: (value) => value,
};

/** `1.5s`, `20ms`. */
export const duration: Codec<Millis> = {
  schema: { type: 'string', pattern: String.raw`^(\d+(\.\d+)?(ms|s|m|h|d))+$` },
  read(value, path) {
    if (typeof value !== 'string')
      throw new FieldError(path, `must be a duration such as 500ms or 2s, not ${shown(value)}`);
    try {
      return parseDuration(value, '');
    } catch {
      throw new FieldError(path, `${shown(value)} is not a duration: write 500ms, 1s, 15m, 2h or 7d`);
    }
  },
  write: (value) => (value !== 0 && value % 1000 === 0 ? `${value / 1000}s` : `${value}ms`),
};

/** A duration that may be negative: `-30s`. */
export const signedDuration: Codec<Millis> = {
  schema: { type: 'string', pattern: String.raw`^-?(\d+(\.\d+)?(ms|s|m|h|d))+$` },
  read(value, path) {
    const isBack = typeof value === 'string' && value.startsWith('-');
    const length = duration.read(isBack ? value.slice(1) : value, path);
    return isBack && length > 0 ? -length : length;
  },
  write: (value) => `${value < 0 ? '-' : ''}${String(duration.write(Math.abs(value)))}`,
};

/**
 * A value that is written as text. `parse` returns undefined if the text is invalid; `format` is the inverse. Errors call the value `what`,
 * and suggest the most similar of `words`.
 */
export const text = <T>(
  what: string,
  parse: (text: string) => T | undefined,
  format: (value: T) => string,
  words: readonly string[] = [],
): Codec<T> => ({
  schema: words.length === 0 ? { type: 'string' } : { type: 'string', examples: words },
  read(value, path) {
    const given = typeof value === 'number' ? String(value) : value;
    const parsed = typeof given === 'string' ? parse(given) : undefined;
    if (parsed === undefined) {
      const hint = words.length > 0 && typeof given === 'string' ? didYouMean(given, words) : '';
      throw new FieldError(path, `${shown(value)} is not a valid ${what}${hint}`);
    }
    return parsed;
  },
  write: format,
});

export const oneOf = <T extends string>(what: string, words: readonly T[]): Codec<T> => ({
  ...text(
    what,
    (given) => words.find((word) => word === given),
    (word) => word,
    words,
  ),
  schema: { type: 'string', enum: words },
});

export const list = <T>(item: Codec<T>): Codec<readonly T[]> => ({
  schema: { type: 'array', items: item.schema ?? {} },
  read(value, path) {
    if (!Array.isArray(value)) throw new FieldError(path, `must be a list, not ${shown(value)}`);
    return value.map((each: unknown, at) => item.read(each, [...path, at]));
  },
  write: (values) => values.map((value) => item.write(value)),
});

/** A single item or a list. */
export const oneOrMore = <T>(item: Codec<T>): Codec<readonly T[]> => ({
  schema: { anyOf: [item.schema ?? {}, { type: 'array', items: item.schema ?? {} }] },
  read: (value, path) => (Array.isArray(value) ? list(item).read(value, path) : [item.read(value, path)]),
  write: (values) =>
    values.length === 1 && values[0] !== undefined ? item.write(values[0]) : list(item).write(values),
});

export const orNull = <T>(codec: Codec<T>): Codec<T | null> => ({
  ...(codec.schema === undefined ? {} : { schema: codec.schema }),
  read: (value, path) => (value === null ? null : codec.read(value, path)),
  write: (value) => (value === null ? null : codec.write(value)),
});
