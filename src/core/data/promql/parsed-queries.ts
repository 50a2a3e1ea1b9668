// Remembers the syntax of recent queries, because dashboards and rules repeat theirs. Parsing takes as long as reading a few new steps.
import { BoundedMap } from '../../base/bounded-map.ts';
import { limits } from '../../base/limits.ts';
import type { Work } from '../../base/work.ts';
import { parseQuery } from './parse.ts';
import type { QueryTimes } from './tree/durations.ts';
import type { Expr } from './syntax.ts';

/** Returns a function like `parseQuery`. Its results are shared, so nobody may change them. */
export function createQueryParser(): (text: string, times: QueryTimes) => Work<Expr> {
  const { parsedLengthMax } = limits.promql;
  const parsed = new BoundedMap<string, { expr: Expr; length: number }>(parsedLengthMax, ({ length }) => length);
  return function* (text, times) {
    // Durations such as `[step()]` are computed by the parser.
    const key = `${times.stepMs} ${times.rangeMs} ${text}`;
    const expr = parsed.get(key)?.expr ?? (yield* parseQuery(text, times));
    parsed.set(key, { expr, length: key.length });
    return expr;
  };
}
