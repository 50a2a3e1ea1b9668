// Decides whether `rate` and `increase` extrapolate a counter of OTLP. Prometheus assumes that a counter also grows beyond its first and last
// sample. But a sender of OTLP tells all its growth, and is silent when it is idle or has ended. So 6 would become 12.
//
//   window      ·  (  ·     ·     ·     ·   ]     samples at even intervals throughout: extrapolated, as in Prometheus
//                  (        ·  ·            ]     anything else: the growth that its samples in the window have reported,
//               ·  (  ·     ·  ·            ]     from the sample before the window if there is one
//
// Only times decide, so all buckets of a histogram are treated alike.
import type { Millis } from '../../../base/ids.ts';
import { isCountStart } from '../../series/sample-record.ts';
import type { Samples } from '../samples.ts';
import { firstAfter } from './first-after.ts';

/** The sample before a window counts if it is at most this much earlier. SDKs report each minute by default. */
export const OTLP_LEAD_MS = 75_000;
/** As in `extrapolate`. */
const SLACK = 1.1;
/** An even interval differs from the mean by less than this factor. */
const JITTER = 1.25;

/** Marks the samples of a counter of OTLP, and makes its zeros plain, so that no answer has -0. @param floorMs as in `OtlpCounter`. */
export function asOtlpCounter<All extends Samples>(samples: All, floorMs: Millis | null): All {
  const { times, values } = samples;
  const starts = new Set<Millis>();
  for (let at = values.indexOf(0); at >= 0; at = values.indexOf(0, at + 1))
    if (isCountStart(values[at])) starts.add(times[at] as number);
  const otlp = { starts, floorMs: floorMs ?? Number.NEGATIVE_INFINITY };
  return { ...samples, values: starts.size === 0 ? values : values.map((value) => value + 0), otlp };
}

interface Window extends Pick<Samples, 'times' | 'otlp'> {
  readonly ends?: Samples['ends'] | undefined;
  readonly from: number;
  readonly to: number;
  readonly startMs: Millis;
  readonly endMs: Millis;
}

/** The index of the sample from which the growth of a window counts, without extrapolation. Null if Prometheus's formula applies. */
export function exactFrom({ times, from, to, startMs, endMs, ends, otlp }: Window): number | null {
  if (otlp === undefined) return null;
  const timeAt = (index: number): Millis => times[index] ?? Number.NEGATIVE_INFINITY;
  const gapBefore = (index: number): Millis => timeAt(index) - timeAt(index - 1);
  const hasEarlier = timeAt(from - 1) > startMs - OTLP_LEAD_MS;
  // The growth of a longer time than the window would look like a spike.
  const first = hasEarlier && gapBefore(from) < SLACK * (endMs - startMs) ? from - 1 : from;
  const last = to - 1;
  if (last === from) return first;

  const meanMs = (timeAt(last) - timeAt(from)) / (last - from);
  const isEven = (index: number) => gapBefore(index) < JITTER * meanMs && JITTER * gapBefore(index) > meanMs;
  const mayHaveEarlier = timeAt(from) - SLACK * meanMs <= Math.max(startMs - OTLP_LEAD_MS, otlp.floorMs);
  const hasGoneOn = hasEarlier ? isEven(from) : mayHaveEarlier && isEven(from + 1);
  const endedMs = ends?.[firstAfter(ends, timeAt(last), 0)] ?? Number.POSITIVE_INFINITY;
  const goesOn = isEven(last) && endMs - timeAt(last) < SLACK * meanMs && endMs < endedMs;
  const hasStart = otlp.starts.size > 0 && [from, last - 1, last].some((index) => otlp.starts.has(timeAt(index)));
  return hasGoneOn && goesOn && !hasStart ? null : first;
}
