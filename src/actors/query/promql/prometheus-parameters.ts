// The parameters of Prometheus's HTTP API. All functions throw VedetteError INVALID_ARGUMENT, with Prometheus's words where it has some.
import { invalidArgument, type VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { promqlDuration } from '../../../core/data/promql/literals.ts';
import { parseQuery } from '../../../core/data/promql/parse.ts';
import type { Matcher } from '../../../core/data/promql/syntax.ts';
import { parseDate } from '../../../core/base/text/units.ts';
import type { Work } from '../../../core/base/work.ts';
import type { PromqlRange } from './promql.ts';

/** The end of the year 9999. Later times are read as this one, and those as far before 1970 as its negative. */
const LAST_MS = Date.UTC(10_000, 0) - 1;
/** Clients of Prometheus send these for a range without a start or an end. */
const OPEN_ENDS: ReadonlyMap<string, Millis> = new Map([
  ['-292273086-05-16T16:47:06Z', -LAST_MS],
  ['292277025-08-18T07:12:54.999999999Z', LAST_MS],
]);
const NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;

const cannotParse = (name: string, text: string, what: string): VedetteError =>
  invalidArgument(name, `invalid parameter "${name}": cannot parse ${JSON.stringify(text)} to a valid ${what}`);

/** `Date.parse` alone finds a date in almost any text: it reads `hello 1` as 2001. */
const dateFrom = (text: string): Millis => (/^\d{4}-\d\d-\d\d/.test(text) ? parseDate(text) : Number.NaN);

/** Seconds since 1970, or an RFC 3339 time. */
export function timeFrom(parameters: URLSearchParams, name: string): Millis | null {
  const text = parameters.get(name) ?? '';
  if (text === '') return null;
  const ms = NUMBER.test(text) ? Math.round(Number(text) * 1000) : (OPEN_ENDS.get(text) ?? dateFrom(text));
  if (Number.isFinite(ms)) return Math.max(-LAST_MS, Math.min(ms, LAST_MS));
  throw cannotParse(name, text, 'timestamp');
}

/** Seconds, or a duration such as `1m30s`. */
function durationFrom(parameters: URLSearchParams, name: string): Millis | null {
  const text = parameters.get(name) ?? '';
  if (text === '') return null;
  const ms = Math.round(promqlDuration(text) ?? Number(text) * 1000);
  if (Number.isSafeInteger(ms)) return ms;
  throw cannotParse(name, text, 'duration');
}

/** The time that a call may take. As in Prometheus, only queries have the parameter `timeout`. */
export function timeoutFrom(path: string, parameters: URLSearchParams): Millis {
  const { deadlineMs } = limits.promql;
  const asked = path === 'query' || path === 'query_range' ? durationFrom(parameters, 'timeout') : null;
  if (asked === null || asked > 0) return Math.min(asked ?? deadlineMs, deadlineMs);
  const text = JSON.stringify(parameters.get('timeout'));
  throw invalidArgument('timeout', `invalid parameter "timeout": ${text} must be at least 1ms`);
}

/** As in Prometheus, zero or less stands for the default. */
function lookbackFrom(parameters: URLSearchParams): Pick<PromqlRange, 'lookbackMs'> {
  const lookbackMs = durationFrom(parameters, 'lookback_delta') ?? 0;
  return lookbackMs > 0 ? { lookbackMs } : {};
}

export function instantFrom(parameters: URLSearchParams, now: Millis): PromqlRange {
  const at = timeFrom(parameters, 'time') ?? now;
  return { startMs: at, endMs: at, stepMs: 0, ...lookbackFrom(parameters) };
}

export function rangeFrom(parameters: URLSearchParams): PromqlRange {
  const [startMs, endMs] = ['start', 'end'].map((name) => timeFrom(parameters, name));
  if (typeof startMs !== 'number') throw invalidArgument('start', 'invalid parameter "start": it is missing');
  if (typeof endMs !== 'number') throw invalidArgument('end', 'invalid parameter "end": it is missing');
  if (endMs < startMs)
    throw invalidArgument('end', 'invalid parameter "end": end timestamp must not be before start time');
  const stepMs = durationFrom(parameters, 'step');
  if (stepMs === null) throw cannotParse('step', '', 'duration');
  if (stepMs <= 0)
    throw invalidArgument(
      'step',
      'invalid parameter "step": zero or negative query resolution step widths are not accepted. Try a positive integer',
    );
  if ((endMs - startMs) / stepMs > limits.promql.stepsMax)
    throw invalidArgument(
      'step',
      'exceeded maximum resolution of 11,000 points per timeseries. Try decreasing the query resolution (?step=XX)',
    );
  return { startMs, endMs, stepMs, ...lookbackFrom(parameters) };
}

/** True for a range query without `nocache`. As in VictoriaMetrics, any value but a word for no turns that on. */
export const mayReuseFrom = (path: string, parameters: URLSearchParams): boolean =>
  path === 'query_range' && /^(0|f|false|no|)$/i.test(parameters.get('nocache') ?? '');

/** Infinity if there is no limit. @param mayBeNegative true if a negative number stands for no limit, too. */
export function limitFrom(parameters: URLSearchParams, mayBeNegative = false, name = 'limit'): number {
  const text = parameters.get(name) || '0';
  if (!(mayBeNegative ? /^[+-]?\d+$/ : /^\+?\d+$/).test(text))
    throw invalidArgument(name, `invalid parameter "${name}": ${JSON.stringify(text)} must be a whole number from 0`);
  return Number(text) > 0 ? Number(text) : Number.POSITIVE_INFINITY;
}

/** The matchers of each `match[]`. */
export function* selectorsFrom(parameters: URLSearchParams): Work<(readonly Matcher[])[]> {
  const selectors: (readonly Matcher[])[] = [];
  for (const text of new Set(parameters.getAll('match[]'))) {
    const expr = yield* parseQuery(text);
    if (expr.type !== 'selector') throw invalidArgument('match[]', `${JSON.stringify(text)} is not a series selector`);
    selectors.push(expr.matchers);
  }
  return selectors;
}
