// The straight line by which a rule with `ahead` predicts a value, as in src/core/alerts/judge/trend.ts.
import type { SparkData } from '../../charts/sparkline.tsx';

export type Forecast = NonNullable<SparkData['forecast']>;

/** The line through the points of the last `window` seconds. It ends at the threshold, or after `ahead` seconds. */
export function forecastOf(
  { times, values }: Pick<SparkData, 'times' | 'values'>,
  { window, ahead, threshold }: { readonly window: number; readonly ahead: number; readonly threshold: number },
): Forecast | undefined {
  const last = times.at(-1) ?? 0;
  const points = times.flatMap((time, at) => (time < last - window ? [] : [[time - last, values[at] ?? 0] as const]));
  if (points.length < 2) return undefined;
  const mean = (of: (time: number, value: number) => number) =>
    points.reduce((sum, [time, value]) => sum + of(time, value), 0) / points.length;
  const [meanTime, meanValue] = [mean((time) => time), mean((_, value) => value)];
  const slope = mean((time, value) => (time - meanTime) * (value - meanValue)) / mean((time) => (time - meanTime) ** 2);
  const now = meanValue - slope * meanTime;
  const until = (threshold - now) / slope;
  const reaches = until >= 0 && until <= ahead;
  const seconds = reaches ? until : ahead;
  return { from: [last, now], to: [last + seconds, now + slope * seconds], reaches };
}
