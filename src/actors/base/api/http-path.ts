// Matches request paths against the patterns of routes, and makes paths from them.
import { invalidArgument } from '../../../core/base/errors.ts';
import { escapeRegExp } from '../../../core/base/text/escapes.ts';

/** Compiles a pattern such as `/a/{id}/b`. The result returns the decoded parameters of a path, or null if it does not match. */
export function compilePath(pattern: string, takesRest = false): (path: string) => Record<string, string> | null {
  const names: string[] = [];
  const expression = pattern.split('/').map((part, at, parts) => {
    const name = /^\{(\w+)\}$/.exec(part)?.[1];
    if (name === undefined) return escapeRegExp(part);
    names.push(name);
    return takesRest && at === parts.length - 1 ? '(.*)' : '([^/]+)';
  });
  if (names.length === 0) return (path) => (path === pattern ? {} : null);
  const matcher = new RegExp(`^${expression.join('/')}$`);
  return (path) => {
    const match = matcher.exec(path);
    if (match === null) return null;
    return Object.fromEntries(names.map((name, at) => [name, decode(match[at + 1] ?? '', name)]));
  };
}

/** Puts values in the place of the names in braces, and adds a query. */
export function fillPath(
  pattern: string,
  params: Readonly<Record<string, string>> = {},
  query: Readonly<Record<string, string>> | URLSearchParams = {},
): string {
  const path = pattern.replace(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(params[name] ?? ''));
  const search = new URLSearchParams(query).toString();
  return search === '' ? path : `${path}?${search}`;
}

function decode(text: string, field: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalidArgument(field, `${JSON.stringify(text)} is not percent-encoded UTF-8`);
  }
}
