// Matches the names of files as Go does: `*`, `?`, `[a-c]` and `[^a-c]`. Unlike a shell, `*` also matches a leading dot.
// Prometheus's files use this syntax. vedette's own globs have no classes and no escapes (data/model/names.ts).
import { RE2JS } from 're2js';
import { compileRegex } from '../../data/promql/regex.ts';

/** @throws VedetteError INVALID_ARGUMENT for a class such as `[z-a]`. */
export function wildcardPattern(name: string): { test(name: string): boolean } {
  if (!/[*?[]/.test(name)) return { test: (other) => other === name };
  const source = name.replace(/\[\^?[^\]\\[]+\]|\\?[^]/gu, (part) =>
    part === '*' ? '.*' : part === '?' ? '.' : /^\[./.test(part) ? part : RE2JS.quote(part.replace(/^\\(?=.)/, '')),
  );
  const pattern = compileRegex(source);
  return { test: (other) => pattern.match(other) !== null };
}
