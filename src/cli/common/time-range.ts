// Times in flags: `--since`, `--until` and `--step` of commands that show metrics over time, and any other flag that takes a time.
import { invalidArgument } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { promqlDuration } from '../../core/data/promql/literals.ts';
import { durationOf, durationText, parseDate, parseDuration } from '../../core/base/text/units.ts';
import type { Flag, Values } from './flags.ts';

export const SINCE_HELP = 'length of the time range, such as 2h; or its start, such as -2h or 2026-01-31T12:00Z';
export const sinceFlag = (preset: string): Flag => ({ value: 'DURATION', default: preset, help: SINCE_HELP });
export const untilFlag: Flag = {
  value: 'TIME',
  help: 'end of the time range instead of now, such as -10m, 2026-01-31 or 2026-01-31T12:00Z',
};

/** Also `1h30m` and `2w`. */
const spanOf = (text: string): Millis | null => durationOf(text) ?? promqlDuration(text);

/** Reads `-10m`, `+2h`, `now`, `now-10m`, a date or a time. NaN for any other text. */
export function timeOf(text: string, now: Millis = Date.now()): Millis {
  if (text === 'now') return now;
  const [, sign, span = ''] = /^(?:now)?([+-])(.+)$/.exec(text) ?? [];
  if (sign === undefined) return /^\d{4}-/.test(text) ? parseDate(text) : Number.NaN;
  // A date cannot hold every number.
  return new Date(now + (sign === '-' ? -1 : 1) * (spanOf(span) ?? Number.NaN)).getTime();
}

/** @throws VedetteError INVALID_ARGUMENT naming the flag. */
export function parseTime(text: string, flag: string, now: Millis = Date.now()): Millis {
  const ms = timeOf(text, now);
  if (!Number.isNaN(ms)) return ms;
  const advice = spanOf(text) === null ? 'write -10m, 2026-01-31 or 2026-01-31T12:00Z' : `did you mean -${text}?`;
  throw invalidArgument(flag, `--${flag} ${JSON.stringify(text)} is not a valid date or time: ${advice}`);
}

export interface Period {
  /** Its length, such as `5m`. */
  readonly since: string;
  readonly sinceMs: Millis;
  /** Null if it ends now. */
  readonly untilMs: Millis | null;
  /** Such as `the last 5m`. */
  readonly text: string;
  /** The parameters of the HTTP API. A period leaves out its end. */
  readonly range: { readonly start: string; readonly end?: string };
}

/** The time in the zone of this host. */
export const localTime = (ms: Millis): string => new Date(ms).toLocaleString('sv');

/** @param preset the length if `--since` has no value. @throws VedetteError INVALID_ARGUMENT naming the flag. */
export function periodOf(values: Values, preset?: string): Period {
  const now = Math.floor(Date.now() / 1000) * 1000;
  const until = values.optional('until');
  const untilMs = until === undefined ? null : parseTime(until, 'until', now);
  const written = values.optional('since') ?? preset ?? values.text('since');
  const isTime = /^(?:[+-]|now|\d{4}-)/.test(written);
  const sinceMs = isTime
    ? (untilMs ?? now) - parseTime(written, 'since', now)
    : Math.round(spanOf(written) ?? parseDuration(written, 'since'));
  if (isTime && sinceMs <= 0)
    throw invalidArgument(
      'since',
      `--since ${written} must be before ${untilMs === null ? 'now' : `--until ${until}`}`,
    );
  const since = durationOf(written) === null ? durationText(sinceMs) : written;
  if (untilMs === null) return { since, sinceMs, untilMs, text: `the last ${since}`, range: { start: `-${since}` } };
  const range = { start: `${untilMs - sinceMs}`, end: `${untilMs - 1}` };
  const end = /^\d/.test(until ?? '') ? until : localTime(untilMs);
  return { since, sinceMs, untilMs, text: `the ${since} before ${end}`, range };
}

/** Longer steps, for ranges in which the default step would give too many values. */
const LONGER_STEPS = ['1m', '5m', '15m', '1h', '6h', '1d', '7d'];
const STEPS_MAX = 720;

/** The flag has no `default`, because the default step depends on the time range. */
export const stepFlag = (preset: string): Flag => ({
  value: 'DURATION',
  help: `time between two values of the trend (default ${preset}, longer for long ranges)`,
});

/** @throws VedetteError INVALID_ARGUMENT naming the flag. */
export function stepOf(values: Values, { since, sinceMs }: Period, preset: string): string {
  const step = values.optional('step');
  if (step === undefined) {
    const suits = (candidate: string) => parseDuration(candidate, 'step') * STEPS_MAX >= sinceMs;
    const defaultStep = [preset, ...LONGER_STEPS].find(suits) ?? since;
    return parseDuration(defaultStep, 'step') < sinceMs ? defaultStep : since;
  }
  if (parseDuration(step, 'step') > sinceMs)
    throw invalidArgument('step', `--step ${step} is longer than --since ${since}`);
  return step;
}
