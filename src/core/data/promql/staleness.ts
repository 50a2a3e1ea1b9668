// Finds the end of a series. Prometheus marks the end when a scrape fails or lacks the series. Here it is inferred from the sample times.
import type { Millis } from '../../base/ids.ts';
import { firstAfter } from './windows/first-after.ts';
import { timeOf as timeOfStep } from './samples.ts';
import type { Selection } from './select.ts';

/** A series ends when it has no sample for this time, and for this many of its intervals. Hosts become stale by the same rule (limits.shard). */
export const AFTER_MS = 15_000;
const AFTER_SAMPLES = 3;
/** The longest of this many recent intervals counts, so that a series with irregular samples does not end all the time. */
const INTERVALS = 4;

/**
 * @param times ascending.
 * @param seenMs the time of the host's newest row. If it is not newer than the series, rows may be late, so nothing has ended.
 * @returns the moments at which the series ended, even if it continued later. None follows the first sample: no interval is known yet.
 */
export function endsOf(times: Float64Array, seenMs: Millis): Float64Array {
  const ends: Millis[] = [];
  const timeOf = (at: number): Millis => times[at] ?? Number.POSITIVE_INFINITY;
  for (let at = nextPause(times, 1); at < times.length; at = nextPause(times, at + 1)) {
    const gap = Math.min(timeOf(at + 1), Math.max(seenMs, timeOf(at))) - timeOf(at);
    if (gap <= AFTER_MS) continue;
    let longest = 0;
    for (let before = at; before > Math.max(0, at - INTERVALS); before--)
      longest = Math.max(longest, timeOf(before) - timeOf(before - 1));
    const staleAfterMs = Math.max(AFTER_MS, AFTER_SAMPLES * longest);
    if (gap > staleAfterMs) ends.push(timeOf(at) + staleAfterMs);
  }
  return Float64Array.from(ends);
}

/** True if the series ended after this sample. */
export function hasEnded(ends: Float64Array, sampleMs: Millis, nowMs: Millis): boolean {
  const next = firstAfter(ends, sampleMs, 0);
  return next < ends.length && (ends[next] as number) <= nowMs;
}

/** So many rows of an agent take less than `AFTER_MS` together, so that none of them needs a look. */
const SKIPPED = 14;

/** The first sample from `from` on that is the last one, or after which the series may have ended. Nearly all samples end in this loop. */
function nextPause(times: Float64Array, from: number): number {
  let at = from;
  for (const last = times.length - 1; at < last; at++) {
    while (at + SKIPPED < last && (times[at + SKIPPED] as number) - (times[at] as number) <= AFTER_MS) at += SKIPPED;
    const time = times[at] as number;
    if ((times[at + 1] as number) - time > AFTER_SAMPLES * (time - (times[at - 1] as number))) break;
  }
  return at;
}

/**
 * True if each step would find the series ended or not, whichever earlier samples were read with it. That is not so after a series that had
 * only a few samples, or rare ones: a query that begins earlier knows more of its intervals.
 * @param leadMs the time before the window of a step whose samples are always read.
 */
export function endsFollowFromWindows(
  times: Float64Array,
  { steps, offsetMs, rangeMs }: Selection,
  leadMs: Millis,
): boolean {
  const timeOf = (at: number): Millis => times[at] ?? Number.NaN;
  for (let step = 0, last = -1, stride = 0; step < steps.count; step++) {
    const endMs = timeOfStep(steps, step) - offsetMs;
    stride = firstAfter(times, endMs, last + 1 + stride) - 1 - last;
    last += stride;
    const [startMs, ageMs] = [endMs - rangeMs, endMs - timeOf(last)];
    if (!(ageMs >= AFTER_MS && ageMs < rangeMs)) continue;
    let [known, longest] = [0, 0];
    for (; known < INTERVALS && timeOf(last - known - 1) > startMs - leadMs; known++)
      longest = Math.max(longest, timeOf(last - known) - timeOf(last - known - 1));
    // An interval that is not known began before the window.
    if (known < INTERVALS && ageMs >= AFTER_SAMPLES * (known === 0 ? timeOf(last) - startMs : longest)) return false;
  }
  return true;
}
