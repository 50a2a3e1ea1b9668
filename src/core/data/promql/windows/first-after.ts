// Finds the edge of a window without reading the times between two windows. A query over a month has hundreds of samples in each step.
import type { Millis } from '../../../base/ids.ts';

/**
 * The index of the first time after `timeMs`, or the number of times if there is none. A right guess costs two reads. From a wrong one,
 * the search doubles its stride, so its cost is the logarithm of the error.
 * @param times ascending.
 * @param guess from 0 on. It may be past the end.
 */
export function firstAfter(times: Float64Array, timeMs: Millis, guess: number): number {
  const { length } = times;
  let low = guess < length ? guess : length;
  let high = low;
  for (let stride = 1; high < length && (times[high] as number) <= timeMs; stride *= 2) {
    low = high + 1;
    high = Math.min(length, high + stride);
  }
  for (let stride = 1; low > 0 && (times[low - 1] as number) > timeMs; stride *= 2) {
    high = low - 1;
    low = Math.max(0, low - stride);
  }
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((times[middle] as number) <= timeMs) low = middle + 1;
    else high = middle;
  }
  return low;
}
