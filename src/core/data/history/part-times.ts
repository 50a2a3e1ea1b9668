// The times and the number of the samples in some entries of a shard's log.
import type { AppliedEntry } from '../model/frame.ts';
import type { Millis } from '../../base/ids.ts';
import { timesOf, valueCountOf } from './host-entries.ts';
import type { TimeGap } from './files.ts';
import { fileBytesAtMost, isBackfill } from './old-samples.ts';

export interface PartTimes {
  readonly values: number;
  readonly oldestMs: Millis;
  /** The most that the entries with old samples add to the files. */
  readonly oldBytes: number;
  /** From the newest imported sample to the oldest live one. An end is infinite if there is no such sample. */
  readonly gap: TimeGap;
}

export const NO_TIMES: PartTimes = {
  values: 0,
  oldBytes: 0,
  oldestMs: Number.POSITIVE_INFINITY,
  gap: { afterMs: Number.NEGATIVE_INFINITY, beforeMs: Number.POSITIVE_INFINITY },
};

export function timesOfEntry({ rows, samples, imported, stampMs }: AppliedEntry): PartTimes {
  let [values, oldestMs, newestMs] = [0, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  for (const ofHosts of [rows, imported ?? samples])
    for (const entry of ofHosts) {
      const times = timesOf(entry);
      values += valueCountOf(entry);
      oldestMs = Math.min(oldestMs, times[0] ?? oldestMs);
      newestMs = Math.max(newestMs, times[times.length - 1] ?? newestMs);
    }
  const gap = { ...NO_TIMES.gap, ...(imported === undefined ? { beforeMs: oldestMs } : { afterMs: newestMs }) };
  const isOld = imported !== undefined || isBackfill(oldestMs, stampMs);
  return { values, oldestMs, oldBytes: isOld ? fileBytesAtMost(imported ?? samples) : 0, gap };
}

export const joinTimes = (a: PartTimes, b: PartTimes): PartTimes => ({
  values: a.values + b.values,
  oldBytes: a.oldBytes + b.oldBytes,
  oldestMs: Math.min(a.oldestMs, b.oldestMs),
  gap: { afterMs: Math.max(a.gap.afterMs, b.gap.afterMs), beforeMs: Math.min(a.gap.beforeMs, b.gap.beforeMs) },
});
