// Judges by the times of its samples whether a source has reported throughout the range of a rule.
//
//   samples   · · · · · ·            · · · · · · · · · · · ·
//                        └─ a gap ──┘└──── the range ─────┘ full again
//
// A gap is judged by the rhythm of the source. Only gaps that end after the alert began count, so a young series has none.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { Labels } from '../../data/promql/samples.ts';

/** What has arrived from the series with these labels, in the time that was asked for. */
export interface Track {
  readonly labels: Labels;
  /** Ascending; at most one for each step. */
  readonly times: readonly Millis[];
  readonly stepMs: Millis;
  /** Since when it has had a value without interruption; infinite if it has none now. */
  readonly presentSinceMs: Millis;
  /** True if a stale marker has ended it. */
  readonly isEnded: boolean;
  /** For series such as `up`: the time of the last 0. */
  readonly failedMs: Millis;
  /** Those of `times` at which it was 0. */
  readonly failures?: readonly Millis[];
}

export interface Demand {
  readonly nowMs: Millis;
  readonly rangeMs: Millis;
  /** The time at which the alert began. */
  readonly beganMs: Millis;
  /** The time at which the problem seemed to be over. */
  readonly overMs: Millis;
  /** The interval of a job that reports rarely; otherwise 0. */
  readonly intervalMs: Millis;
  /** The result of `overdueOf` at an earlier look. */
  readonly overdueMs?: Millis | undefined;
}

/** `filling`: the source reports, but the range has a gap. */
export type Coverage = 'full' | 'filling' | 'silent';

const { rowsLateMs } = limits.alerts;
/** One failed scrape is no gap. */
export const GAP_INTERVALS = 2.5;
/** With fewer samples, the usual distance may be that of a gap. */
const RHYTHM_SAMPLES = 4;

/** The usual distance between samples; null if it is not known. */
export function rhythmOf({ times, stepMs }: Track): Millis | null {
  if (times.length < RHYTHM_SAMPLES) return null;
  const distances = times.slice(1).map((time, at) => time - (times[at] ?? 0));
  const medianMs = Math.max(stepMs, distances.sort((a, b) => a - b)[(distances.length - 1) >> 1] ?? 0);
  // After several outages in a row, the median may be one of the gaps. A rhythm repeats itself.
  const isAlike = (ms: Millis) => ms <= GAP_INTERVALS * medianMs && GAP_INTERVALS * Math.max(stepMs, ms) >= medianMs;
  return distances.filter(isAlike).length > 1 ? medianMs : null;
}

function coverageUntil(track: Track, endMs: Millis, usualMs: Millis, demand: Demand): Coverage {
  const { times, stepMs, failedMs } = track;
  const fromMs = Math.max(endMs - demand.rangeMs, demand.beganMs + stepMs);
  const isAfterGap = (time: Millis, at: number) => {
    const earlier = times[at - 1] ?? Number.NEGATIVE_INFINITY;
    return earlier === failedMs || time - earlier > GAP_INTERVALS * usualMs;
  };
  const resumedMs = times.findLast(isAfterGap) ?? endMs;
  // `rate` bridges a missing sample, but not at the edge of its range.
  const edgeMs = (times.find((time) => time > fromMs) ?? fromMs) - fromMs;
  if (resumedMs <= fromMs && edgeMs <= 1.1 * usualMs + stepMs) return 'full';
  return demand.nowMs - endMs > GAP_INTERVALS * usualMs ? 'silent' : 'filling';
}

const usualOf = (track: Track, { intervalMs, rangeMs }: Demand): Millis =>
  Math.max(intervalMs, rhythmOf(track) ?? Math.max(track.stepMs, rangeMs / 4));

/** The time of the newest sample, if that is from after the problem, and the next one is overdue. */
export function overdueOf(track: Track, demand: Demand): Millis | undefined {
  const newestMs = track.times.at(-1) ?? Number.NEGATIVE_INFINITY;
  return newestMs >= demand.overMs && demand.nowMs - newestMs >= usualOf(track, demand) ? newestMs : undefined;
}

/** For series that a function reads over a range. */
export function coverageOf(track: Track, demand: Demand): Coverage {
  const newestMs = track.times.at(-1) ?? Number.NEGATIVE_INFINITY;
  const usualMs = usualOf(track, demand);
  const isCurrent = demand.nowMs - newestMs < Math.min(usualMs, demand.rangeMs);
  if (!isCurrent && newestMs < demand.overMs) return 'silent';
  // The samples of some sources are always late. Only a further one tells such a source from one that has just fallen silent.
  const hasGoneOn = newestMs > (demand.overdueMs ?? newestMs) + track.stepMs;
  if (overdueOf(track, demand) !== undefined && !hasGoneOn) return 'silent';
  return coverageUntil(track, isCurrent ? demand.nowMs : newestMs, usualMs, demand);
}

/** For series of which a rule reads only the latest value. */
export function presenceOf({ presentSinceMs, stepMs }: Track, { nowMs, rangeMs, beganMs }: Demand): Coverage {
  if (presentSinceMs > nowMs) return 'silent';
  return presentSinceMs <= Math.max(nowMs - rangeMs, beganMs + stepMs) ? 'full' : 'filling';
}

/** For series that show that a source reports, such as its `up`. They may arrive before the other series of their scrape. */
export function witnessOf(track: Track, demand: Demand): Coverage {
  const newestMs = track.times.at(-1) ?? Number.NEGATIVE_INFINITY;
  const firstMs = track.times.find((time) => time >= demand.overMs) ?? demand.nowMs;
  if (track.failedMs >= newestMs || demand.nowMs - firstMs < rowsLateMs) return 'silent';
  const rangeMs = Math.max(demand.rangeMs, rowsLateMs);
  return coverageUntil(track, newestMs, usualOf(track, demand), { ...demand, rangeMs });
}

/** The time since `fromMs` in which samples were due, but none came. */
export function unheardMs(track: Track, fromMs: Millis, nowMs: Millis): Millis {
  const usualMs = rhythmOf(track) ?? Number.POSITIVE_INFINITY;
  let sum = 0;
  for (const [at, time] of track.times.entries()) {
    const nextMs = track.times[at + 1] ?? nowMs;
    if (nextMs - time > GAP_INTERVALS * usualMs) sum += Math.max(0, nextMs - Math.max(fromMs, time + usualMs));
  }
  return sum;
}

/** The same for a witness. A failed scrape has observed nothing either. */
export function unwitnessedMs(witness: Track, fromMs: Millis, nowMs: Millis): Millis {
  const usualMs = rhythmOf(witness) ?? nowMs - fromMs;
  const failures = witness.failures?.filter((time) => time + usualMs > fromMs) ?? [];
  return unheardMs(witness, fromMs, nowMs) + failures.length * usualMs;
}
