// Remembers the syntax of recent queries, because dashboards and rules repeat theirs. Parsing takes as long as reading a few new steps.
import { limits } from '../../base/limits.ts';
import type { Work } from '../../base/work.ts';
import { parseQuery } from './parse.ts';
import type { QueryTimes } from './read-tree.ts';
import type { Expr } from './syntax.ts';

/** Returns a function like `parseQuery`. Its results are shared, so nobody may change them. */
export function createQueryParser(): (text: string, times: QueryTimes) => Work<Expr> {
  /** The one that was used longest ago comes first. */
  const parsed = new Map<string, Expr>();
  let length = 0;
  return function* (text, times) {
    // Durations such as `[step()]` are computed by the parser.
    const key = `${times.stepMs} ${times.rangeMs} ${text}`;
    const expr = parsed.get(key) ?? (yield* parseQuery(text, times));
    if (!parsed.delete(key)) length += key.length;
    parsed.set(key, expr);
    for (const oldest of parsed.keys()) {
      if (length <= limits.promql.parsedLengthMax) break;
      parsed.delete(oldest);
      length -= oldest.length;
    }
    return expr;
  };
}
