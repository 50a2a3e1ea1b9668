// Cuts and combines the samples of one series. A result may share the arrays of an argument.
import { firstAtLeast } from '../history/series-runs.ts';
import type { Millis } from '../../base/ids.ts';

export interface TimesAndValues {
  /** Strictly ascending. */
  readonly times: Float64Array;
  readonly values: Float64Array;
}

export const NO_SAMPLES: TimesAndValues = { times: new Float64Array(0), values: new Float64Array(0) };

/** Both ends are inclusive. The work grows with the samples that are cut off. */
export function clip(samples: TimesAndValues, startMs: Millis, endMs: Millis): TimesAndValues {
  const { times, values } = samples;
  let [from, to] = [0, times.length];
  while (from < to && (times[from] ?? 0) < startMs) from++;
  while (from < to && (times[to - 1] ?? 0) > endMs) to--;
  if (from === to) return NO_SAMPLES;
  return to - from === times.length ? samples : { times: times.subarray(from, to), values: values.subarray(from, to) };
}

/** Like `clip`, for long series. */
export function between(samples: TimesAndValues, startMs: Millis, endMs: Millis): TimesAndValues {
  const { times, values } = samples;
  if ((times[0] ?? startMs) >= startMs && (times[times.length - 1] ?? endMs) <= endMs) return samples;
  const from = firstAtLeast(times, startMs);
  const to = firstAtLeast(times, Math.floor(endMs) + 1);
  return from >= to ? NO_SAMPLES : { times: times.subarray(from, to), values: values.subarray(from, to) };
}

/** Returns its argument if all samples stay. */
export function filtered(samples: TimesAndValues, keep: (value: number, time: Millis) => boolean): TimesAndValues {
  const { times, values } = samples;
  let count = 0;
  while (count < values.length && keep(values[count] ?? 0, times[count] ?? 0)) count++;
  if (count === values.length) return samples;
  const kept = { times: times.slice(), values: values.slice() };
  for (let at = count + 1; at < values.length; at++) {
    if (!keep(values[at] ?? 0, times[at] ?? 0)) continue;
    kept.times[count] = times[at] ?? 0;
    kept.values[count++] = values[at] ?? 0;
  }
  return { times: kept.times.subarray(0, count), values: kept.values.subarray(0, count) };
}

/** The samples of both. Of two with the same time, the one in `later` stays. */
export function overlaid(earlier: TimesAndValues, later: TimesAndValues): TimesAndValues {
  if (later.times.length === 0) return earlier;
  if (earlier.times.length === 0) return later;
  const most = earlier.times.length + later.times.length;
  const both = new Float64Array(2 * most);
  // Usually all of the earlier ones come before the others.
  let count = firstAtLeast(earlier.times, later.times[0] ?? 0);
  both.set(earlier.times.subarray(0, count));
  both.set(earlier.values.subarray(0, count), most);
  let one = count;
  let other = 0;
  for (; one < earlier.times.length && other < later.times.length; count++) {
    const earlierMs = earlier.times[one] as number;
    const laterMs = later.times[other] as number;
    both[count] = laterMs <= earlierMs ? laterMs : earlierMs;
    both[most + count] = (laterMs <= earlierMs ? later.values[other++] : earlier.values[one]) as number;
    if (earlierMs <= laterMs) one++;
  }
  const rest = one < earlier.times.length ? earlier : later;
  const from = rest === earlier ? one : other;
  both.set(rest.times.subarray(from), count);
  both.set(rest.values.subarray(from), most + count);
  count += rest.times.length - from;
  return { times: both.subarray(0, count), values: both.subarray(most, most + count) };
}
