// Reads a field in the answer of `smartctl --json`, by a path such as `smart_status.passed`.
import { plainText } from '../log-lines/lines.ts';
import { type Json, objectOf, textOf } from '../../base/text/loose-json.ts';

export const valueAt = (json: Json, path: string): unknown =>
  path.split('.').reduce<unknown>((parent, name) => objectOf(parent)[name], json);
export const textAt = (json: Json, path: string): string => plainText(textOf(valueAt(json, path)), 100).trim();

/** NaN if there is none. */
export function numberAt(json: Json, path: string): number {
  const value = valueAt(json, path);
  return typeof value === 'number' || typeof value === 'boolean' ? Number(value) : Number.NaN;
}
