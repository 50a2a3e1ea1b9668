// What the brokers refuse in a query, and where.

/** The editor knows these words of PromQL, but the brokers do not support them. A test compares the list with theirs. */
export const UNSUPPORTED: ReadonlySet<string> = new Set([
  ...['avg', 'count', 'sum', 'stddev', 'stdvar', 'quantiles'].map((part) => `histogram_${part}`),
  ...['info', 'start_timestamp', 'limit_ratio', '</', '>/'],
]);

export interface Problem {
  readonly from: number;
  readonly to: number;
  readonly message: string;
}

/** Finds the word that an error of the brokers is about. Null if it is about the whole query. */
export function placeOf(promql: string, error: string): Problem | null {
  const [, line, column, message = error] = /^(\d+):(\d+): parse error: ([^]*)$/.exec(error) ?? [];
  const word = /^(?:the operator )?(\S+) is not supported/.exec(error)?.[1];
  const before = promql.split('\n').slice(0, Number(line) - 1);
  const at =
    word !== undefined
      ? promql.search(new RegExp(`(?<![\\w:])${word.replace(/\W/g, '\\$&')}(?![\\w:])`))
      : before.reduce((length, text) => length + text.length + 1, Number(column) - 1);
  if (!(at >= 0)) return null;
  const from = Math.max(0, Math.min(at, promql.trimEnd().length - 1));
  return { from, to: from + (/^(?:[\w:.]+|[^])/.exec(promql.slice(from))?.[0].length ?? 0), message };
}
