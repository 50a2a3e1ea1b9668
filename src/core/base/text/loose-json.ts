// Reads the JSON of other programs, in which any field may be missing. A value of the wrong type counts as empty.
import { isObject } from '../is-object.ts';

export type Json = Readonly<Record<string, unknown>>;

export const objectOf = (value: unknown): Json => (isObject(value) ? value : {});
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const objectsOf = (value: unknown): Json[] => listOf(value).map(objectOf);
/** Unlike `objectsOf`, it leaves out the other items. */
export const objectsIn = (value: unknown): Json[] => listOf(value).filter(isObject);
export const numberOf = (value: unknown): number => (typeof value === 'number' && Number.isFinite(value) ? value : 0);
export const textOf = (value: unknown): string =>
  typeof value === 'object' || value === undefined ? '' : `${value as string}`;

/** Follows a path of fields. */
export const fieldOf = (json: unknown, ...path: readonly string[]): unknown =>
  path.reduce((value, name) => (isObject(value) ? value[name] : undefined), json);

/** Returns undefined if the text is not JSON. */
export function tryJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
