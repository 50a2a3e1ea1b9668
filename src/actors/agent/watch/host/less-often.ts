// Readings that are too slow or too costly for every sample. Each function returns one that takes the monotonic time, and gives the last value.
import type { Millis } from '../../../../core/base/ids.ts';
import { unlessBusy } from '../../../../streams/time/poll.ts';

/** The interval of most such readings. */
export const SLOW_MS: Millis = 5_000;

export function readEvery<T>(everyMs: Millis, read: (now: Millis) => T): (now: Millis) => T {
  let last: { readonly value: T; readonly at: Millis } | null = null;
  return (now) => {
    if (last === null || now - last.at >= everyMs) last = { value: read(now), at: now };
    return last.value;
  };
}

/** A busy host may not answer for a while. If its series ended at once, so would their alerts. */
export const KEPT_MS: Millis = 5 * 60_000;

/** The result is null before the first value, and when the reads have failed for `KEPT_MS`. */
export function readInBackground<T>(everyMs: Millis, read: () => Promise<T | null>): (now: Millis) => T | null {
  let newest: { readonly value: T; readonly at: Millis } | null = null;
  let begunAt = Number.NEGATIVE_INFINITY;
  const begin = unlessBusy((now: Millis) => {
    begunAt = now;
    const keep = (value: T | null) => {
      if (value !== null) newest = { value, at: now };
    };
    return read().then(keep, () => {});
  });
  return (now) => {
    if (now - begunAt >= everyMs) begin(now);
    return newest !== null && now - newest.at < KEPT_MS ? newest.value : null;
  };
}
