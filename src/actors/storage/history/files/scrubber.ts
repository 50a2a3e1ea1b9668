// Reads all history files again and again, so that a damaged one is found while other replicas still have its rows.
import { describeError, VedetteError } from '../../../../core/base/errors.ts';
import type { SizedFile } from '../../../../core/data/history/merge-plan.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';

const { copyBytes } = limits.history;

/**
 * Returns a function that checks the next files in turn, until it has read `scrubBytes`, or all files. If a file fails twice, the function throws
 * DATA_LOSS with the path as its field.
 */
export function createScrubber(disk: Disk, crc32c: Crc32c): (files: ReadonlyMap<string, SizedFile>) => Promise<void> {
  let lastPath = '';

  return async (files) => {
    const paths = [...files.keys()].sort();
    const next = [...paths.filter((path) => path > lastPath), ...paths.filter((path) => path <= lastPath)];
    let read = 0;
    for (const path of next) {
      const file = files.get(path);
      if (file === undefined || read >= limits.history.scrubBytes) return;
      lastPath = path;
      read += file.bytes;
      const check = () => checkWhole(disk, crc32c, path, file);
      await check().catch(check);
    }
  };
}

/** @throws VedetteError DATA_LOSS */
export async function checkWhole(
  disk: Disk,
  crc32c: Crc32c,
  path: string,
  { bytes, checksum }: SizedFile,
): Promise<void> {
  const damaged = (problem: string) => new VedetteError('DATA_LOSS', `${path} ${problem}`, { field: path });
  if (!disk.exists(path)) throw damaged('is missing');
  const file = disk.open(path, 'read');
  let actual = 0;
  try {
    for (let at = 0; at < bytes; at += copyBytes) actual = crc32c(await readChunk(file, at, bytes), actual);
  } catch (error) {
    throw damaged(`cannot be read: ${describeError(error)}`);
  } finally {
    file.close();
  }
  if (actual >>> 0 !== checksum) throw damaged('has the wrong checksum');
}

/** Asks for one byte more than the file should have, so that a longer one is found. */
const readChunk = (file: ReturnType<Disk['open']>, at: number, size: number): Promise<Uint8Array> =>
  new Promise((resolve, reject) => {
    file.read(at, Math.min(copyBytes, size - at + 1), (error, bytes) =>
      error === null ? resolve(bytes) : reject(error),
    );
  });
