// Parses the JSON of a request.
import { invalidArgument } from '../errors.ts';
import { checkJsonSize } from './json-size.ts';

/** An object with its own `toString` cannot be turned into text, and one with `__proto__` loses that field when it is copied. */
const RESERVED = ['toString', '__proto__'];

/** Returns the path of the first reserved field, or null. */
function reservedIn(value: unknown): string[] | null {
  if (typeof value !== 'object' || value === null) return null;
  for (const [name, inner] of Object.entries(value)) {
    const path = RESERVED.includes(name) ? [] : reservedIn(inner);
    if (path !== null) return [name, ...path];
  }
  return null;
}

/** @throws VedetteError INVALID_ARGUMENT, or RESOURCE_EXHAUSTED for too many items. */
export function parseRequestJson(text: string): unknown {
  checkJsonSize(text, 'body');
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw invalidArgument('body', 'the body must be JSON');
  }
  const field = reservedIn(value)?.join('.');
  if (field === undefined) return value;
  throw invalidArgument(field, `${field} has a reserved name: no field or label can be named ${RESERVED.join(' or ')}`);
}
