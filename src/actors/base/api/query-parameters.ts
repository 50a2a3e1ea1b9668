// Parses URL parameters: times, steps and lists. Errors name the parameter and suggest a correct value.
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { splitSelectors } from '../../../core/data/model/names.ts';
import { durationOf, parseDate } from '../../../core/base/text/units.ts';
import { entryOf, type RouteKey } from './table/routes.ts';

/** Times in this range are refused, because they look like seconds: 2000 to 2100. As milliseconds they would all be in early 1970. */
const [SECONDS_MIN, SECONDS_MAX] = [946_684_800, 4_102_444_800];
/** Agents report at most ten rows per second, so a shorter step is refused: it was probably meant as seconds. */
const STEP_MIN_MS = 100;

/** @throws VedetteError INVALID_ARGUMENT for a parameter that the route does not have in the table. */
export function checkParameters(query: URLSearchParams, key: RouteKey): void {
  const allowed = Object.keys(entryOf(key).query ?? {});
  for (const name of query.keys()) {
    if (allowed.includes(name)) continue;
    throw invalidArgument(name, `there is no parameter ${JSON.stringify(name)}${didYouMean(name, allowed)}`);
  }
}

/**
 * Parses milliseconds since 1970, an RFC 3339 time, or a duration before now such as `-5m`. Durations start from the current full second,
 * so that queries from the same second are equal and can share a result.
 * @throws VedetteError INVALID_ARGUMENT that names `field`.
 */
function parseTime(text: string, field: string, now: Millis): Millis {
  const before = text.startsWith('-') ? durationOf(text.slice(1)) : null;
  if (before !== null) return Math.floor(now / 1000) * 1000 - before;
  // `Date.parse` would read `now-5` as May 2001.
  const ms = /^-?\d+$/.test(text) ? Number(text) : /^\d{4}-/.test(text) ? parseDate(text) : Number.NaN;
  if (!Number.isSafeInteger(ms)) {
    throw invalidArgument(
      field,
      `${field} must be milliseconds since 1970, an RFC 3339 time such as 2026-01-31T12:00:00Z, or a duration before now such as -5m; not ${JSON.stringify(text)}`,
    );
  }
  if (ms >= SECONDS_MIN && ms < SECONDS_MAX)
    throw invalidArgument(field, `${field} must be in milliseconds, but ${text} looks like seconds; use ${ms * 1000}`);
  return ms;
}

/** Null if the parameter is missing. */
export function timeOf(query: URLSearchParams, field: string, now: Millis): Millis | null {
  const text = query.get(field);
  return text === null || text === '' ? null : parseTime(text, field, now);
}

/**
 * Parses milliseconds, or a duration such as `10s`. 0 if the parameter is missing.
 * @throws VedetteError INVALID_ARGUMENT
 */
export function stepOf(query: URLSearchParams): Millis {
  const text = query.get('step') ?? '';
  if (text === '') return 0;
  const isNumber = /^\d+$/.test(text);
  const ms = isNumber ? Number(text) : durationOf(text);
  if (ms === null || !Number.isSafeInteger(ms))
    throw invalidArgument('step', `step ${JSON.stringify(text)} is neither milliseconds nor a duration: write 10s`);
  if (ms < STEP_MIN_MS) {
    const why = isNumber
      ? `is ${ms} ms; for ${ms} seconds write ${ms * 1000} or ${ms}s`
      : `is too short: write ${STEP_MIN_MS}ms or more`;
    throw invalidArgument('step', `step ${text} ${why}`);
  }
  return ms;
}

/** Parses `name=a,b` and `name=a&name=b`. */
export const listOf = (query: URLSearchParams, name: string): string[] => query.getAll(name).flatMap(splitSelectors);

/** The first choice is the default. @throws VedetteError INVALID_ARGUMENT if the value is not one of the choices. */
export function choiceOf<Choice extends string>(
  query: URLSearchParams,
  name: string,
  [fallback, ...others]: readonly [Choice, ...Choice[]],
): Choice {
  const text = query.get(name) ?? fallback;
  const found = [fallback, ...others].find((choice) => choice === text);
  if (found !== undefined) return found;
  throw invalidArgument(name, `${name} is ${JSON.stringify(text)}; it must be ${[fallback, ...others].join(' or ')}`);
}
