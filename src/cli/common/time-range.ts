// `--since`, `--until` and `--step` of commands that show metrics over time.
import { invalidArgument } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import { parseDate, parseDuration } from '../../core/units.ts';
import type { Flag, Values } from './flags.ts';

export const sinceFlag = (preset: string): Flag => ({
  value: 'DURATION',
  default: preset,
  help: 'length of the time range before now',
});
export const untilFlag: Flag = {
  value: 'TIME',
  help: 'end of the time range instead of now, such as 2026-01-31 or 2026-01-31T12:00Z',
};

export function parseUntil(text: string): Millis {
  const ms = /^\d{4}-/.test(text) ? parseDate(text) : Number.NaN;
  if (!Number.isNaN(ms)) return ms;
  throw invalidArgument(
    'until',
    `--until ${JSON.stringify(text)} is not a valid date or time: write 2026-01-31 or 2026-01-31T12:00Z`,
  );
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
export function timeRange(values: Values, presetStep: string): { readonly since: string; readonly step: string } {
  const since = values.text('since');
  const range = parseDuration(since, 'since');
  const step = values.optional('step');
  if (step === undefined) {
    const suits = (candidate: string) => parseDuration(candidate, 'step') * STEPS_MAX >= range;
    const defaultStep = [presetStep, ...LONGER_STEPS].find(suits) ?? since;
    return { since, step: parseDuration(defaultStep, 'step') < range ? defaultStep : since };
  }
  if (parseDuration(step, 'step') > range)
    throw invalidArgument('step', `--step ${step} is longer than --since ${since}`);
  return { since, step };
}
