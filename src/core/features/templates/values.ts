// The values of Go templates. Go prints and formats integers and floats differently, so an integer is a bigint, and a float a number.
import { invalidArgument, type VedetteError } from '../../base/errors.ts';

/** A series of a query, or the alert itself. */
export interface Struct {
  readonly fields: ReadonlyMap<string, Value>;
  /** The result of its method `String`, if it has one. */
  readonly text?: string;
}

export type Value = string | number | bigint | boolean | null | Struct | ReadonlyMap<string, Value> | readonly Value[];

export const isList = (value: Value | undefined): value is readonly Value[] => Array.isArray(value);
export const isMap = (value: Value | undefined): value is ReadonlyMap<string, Value> => value instanceof Map;
export const isStruct = (value: Value | undefined): value is Struct =>
  typeof value === 'object' && value !== null && 'fields' in value;

export const templateError = (message: string): VedetteError => invalidArgument('template', message);

/** Go prints a map, and ranges over it, in the order of its keys. */
export const mapOf = (labels: Readonly<Record<string, string>>): ReadonlyMap<string, Value> =>
  new Map(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));

export const sampleOf = (labels: Readonly<Record<string, string>>, value: Value): Struct => ({
  fields: new Map<string, Value>().set('Labels', mapOf(labels)).set('Value', value),
});

export function isTrue(value: Value): boolean {
  if (isList(value)) return value.length > 0;
  if (isMap(value)) return value.size > 0;
  return typeof value === 'number' ? value !== 0 : Boolean(value);
}

/** The name of the type in Go. */
export function typeName(value: Value): string {
  if (typeof value === 'string') return 'string';
  if (typeof value === 'number') return 'float64';
  if (typeof value === 'bigint') return 'int';
  if (typeof value === 'boolean') return 'bool';
  return value === null ? 'nil' : isList(value) ? 'list' : isMap(value) ? 'map' : 'struct';
}
