// A flow is the growth of a counter between two answers.
import { shortNumber } from '../../parts/format.ts';

/** The amount per second; null if it is not known. */
export type Rate = number | null;

export function rateText(rate: Rate, unit = ''): string {
  if (rate === null) return 'unknown';
  const amount = rate < 10 ? String(Number(rate.toFixed(1))) : shortNumber(Math.round(rate));
  return unit === '' ? `${amount}/s` : `${amount} ${unit}${amount === '1' ? '' : 's'}/s`;
}

export const total = (rates: readonly Rate[]): Rate =>
  rates.reduce((sum, rate) => (rate === null ? sum : (sum ?? 0) + rate), null);

/** Uses only the samples since the counter was last missing, or fell because its process restarted. */
export function rateOf(samples: readonly (readonly [atMs: number, value: number | undefined])[]): Rate {
  const broken = samples.findLastIndex(
    ([, value], at) => value === undefined || value > (samples[at + 1]?.[1] ?? value),
  );
  const [fromMs = 0, first] = samples[broken + 1] ?? [];
  const [toMs = 0, last] = samples.at(-1) ?? [];
  return first === undefined || last === undefined || toMs <= fromMs ? null : (1000 * (last - first)) / (toMs - fromMs);
}
