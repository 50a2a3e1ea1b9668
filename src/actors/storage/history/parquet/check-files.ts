// DuckDB writes no checksums into Parquet files, and a damaged one may give wrong values without an error. So each file is checked before it
// is read.
import { createReadStream } from 'node:fs';
import { basename } from 'node:path';
import { crc32c } from '../../../base/stores/native-functions.ts';
import { describeError, VedetteError } from '../../../../core/base/errors.ts';
import { parseHistoryFile } from '../../../../core/data/history/files.ts';
import { limits } from '../../../../core/base/limits.ts';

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
