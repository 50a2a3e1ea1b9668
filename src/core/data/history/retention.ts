// Chooses the files to remove: by the age of their newest sample, then by the size of all files together.
import type { Millis } from '../../base/ids.ts';
import { isImpossible } from '../../base/trusted-time.ts';
import type { SizedFile } from './merge-plan.ts';

export interface Retention {
  /** The time for which samples are kept. */
  readonly rawMs: Millis;
  /** The time for which the summaries of each minute (rollup.ts) are kept. */
  readonly minuteMs: Millis;
  /** The maximum size of all files together. */
  readonly bytesMax: number;
  /** The share of the disk from which `bytesMax` follows; missing or 0 if it was given as a size. */
  readonly diskPercent?: number;
}

/** What retention has left. */
export interface Usage {
  /** The size of all files together. */
  readonly bytes: number;
  /** Samples before this time have been removed from some shard; 0 if none have. */
  readonly removedBeforeMs: Millis;
  /** The last time at which the present size limit has removed files before their time; 0 if it has not. */
  readonly removedEarlyAtMs: Millis;
}

export interface KeptFiles<File extends SizedFile = SizedFile> {
  /** Files with samples. */
  readonly raw: readonly File[];
  /** Files with rollups of minutes. */
  readonly minute: readonly File[];
}

/**
 * Gives the files of one shard, in the order of their entries, the times by which they expire.
 * - A file with rows from the future counts as old as the next file without any. Otherwise it would keep all later files.
 * - A file counts as new as those before it, so that a file of late rows does not expire first.
 */
export function withExpiryTimes<File extends SizedFile>(files: readonly File[], latestMs: Millis): File[] {
  const isPossible = ({ toMs }: File) => !isImpossible(toMs, latestMs);
  let toMs = 0;
  return files.map((file, at) => {
    const ownMs = isPossible(file) ? file.toMs : (files.slice(at).find(isPossible)?.toMs ?? latestMs);
    toMs = Math.max(toMs, ownMs);
    return { ...file, toMs };
  });
}

/** To save space, samples are removed before rollups, and the oldest files first. */
export function expiredFiles<File extends SizedFile>(
  { raw, minute }: KeptFiles<File>,
  { rawMs, minuteMs, bytesMax }: Retention,
  now: Millis,
): File[] {
  const expired = [
    ...raw.filter(({ toMs }) => toMs < now - rawMs),
    ...minute.filter(({ toMs }) => toMs < now - minuteMs),
  ];
  const removed = new Set(expired);
  const byAge = (files: readonly File[]) => files.filter((file) => !removed.has(file)).sort((a, b) => a.toMs - b.toMs);
  const remaining = [...byAge(raw), ...byAge(minute)];
  const sizeOf = (file: File) => file.countedBytes ?? file.bytes;
  let bytes = remaining.reduce((sum, file) => sum + sizeOf(file), 0);
  for (const file of remaining) {
    if (bytes <= bytesMax) break;
    expired.push(file);
    bytes -= sizeOf(file);
  }
  return expired;
}
