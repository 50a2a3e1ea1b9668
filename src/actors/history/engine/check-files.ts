// DuckDB writes no checksums into Parquet files, and a damaged one may give wrong values without an error. So each file is checked before this
// process first reads it, and again if it was changed, or after `forgetChecks`.
import { createReadStream, statSync } from 'node:fs';
import { basename } from 'node:path';
import { cached } from '../../../core/cached.ts';
import { describeError, VedetteError } from '../../../core/errors.ts';
import { type HistoryFile, mayHave, parseHistoryFile } from '../../../core/history/files.ts';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { crc32c } from '../../stores/native-functions.ts';

/** For each path that was checked, the time of the file's last change. */
const checked = new Map<string, number>();

/** Each query looks at the names of its files several times. */
const names = new Map<string, HistoryFile | null>();

export const fileAt = (path: string): HistoryFile | null => cached(names, path, () => parseHistoryFile(basename(path)));

export function forgetChecks(): void {
  checked.clear();
  names.clear();
}

/** @throws VedetteError DATA_LOSS if the file is missing, unreadable, or does not match the checksum in its name. The field is its path. */
export async function checkFile(path: string): Promise<void> {
  const damaged = (problem: string) => new VedetteError('DATA_LOSS', `${path} ${problem}`, { field: path });
  const checksum = await checksumOf(path).catch((error: unknown) => {
    const { code } = error as NodeJS.ErrnoException;
    throw code === 'ENOENT' || code === 'EIO' ? damaged(`cannot be read: ${describeError(error)}`) : error;
  });
  if (checksum !== parseHistoryFile(basename(path))?.checksum) throw damaged('has the wrong checksum');
}

export async function checksumOf(path: string): Promise<number> {
  let checksum = 0;
  for await (const chunk of createReadStream(path, { highWaterMark: limits.history.copyBytes }))
    checksum = crc32c(chunk as Buffer, checksum);
  return checksum >>> 0;
}

/** The files that may have samples from `fromMs` to before `beforeMs`. */
export const filesBetween = (paths: readonly string[], fromMs: Millis, beforeMs: Millis): string[] =>
  paths.filter((path) => {
    const file = fileAt(path);
    return fromMs < beforeMs && file !== null && mayHave(file, fromMs, beforeMs);
  });

/**
 * Like `filesBetween`, but checks these files. The others are not checked, because a week of samples has gigabytes.
 * @throws VedetteError like `checkFile`.
 */
export async function checkedFiles(paths: readonly string[], fromMs: Millis, beforeMs: Millis): Promise<string[]> {
  const inRange = filesBetween(paths, fromMs, beforeMs);
  for (const path of inRange) {
    const changedMs = statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? Number.NaN;
    if (checked.get(path) === changedMs) continue;
    await checkFile(path);
    checked.set(path, changedMs);
  }
  return inRange;
}

/** The time of the oldest sample in these files; Infinity if there are none. */
export const oldestIn = (paths: readonly string[]): Millis =>
  Math.min(...paths.flatMap((path) => fileAt(path)?.fromMs ?? []));
