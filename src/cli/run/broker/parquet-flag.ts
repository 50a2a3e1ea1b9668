// `--parquet on|off`: whether a broker keeps a copy of its history in Parquet.
import type { Disk } from '../../../actors/base/stores/disk/disk.ts';
import { holdsIdentity } from '../../../actors/base/stores/identity.ts';
import { type Flag, isOn, type Values } from '../../common/flags.ts';

export const parquetFlag: Flag = {
  value: 'on|off',
  help: 'keep a copy of the history in Parquet (default: off, but on for a data directory of a release without blocks)',
};

/** An empty file. Earlier releases did not write it, and programs may read the Parquet files of those. */
const MARKER = 'parquet-off-by-default';

/** Returns undefined without the flag. @throws VedetteError INVALID_ARGUMENT */
const parquetOf = (values: Values): boolean | undefined =>
  values.optional('parquet') === undefined ? undefined : isOn(values, 'parquet');

/** Call it before the data directory is created, and the function that it returns afterwards. That tells whether to keep the copy. */
export function chooseParquet(values: Values, disk: Disk, directory: string): () => boolean {
  const given = parquetOf(values);
  const isNew = !holdsIdentity(disk, directory);
  const marker = `${directory}/${MARKER}`;
  return () => {
    if (isNew && !disk.exists(marker)) {
      disk.open(marker, 'create').close();
      disk.syncDirectory(directory);
    }
    return given ?? !disk.exists(marker);
  };
}

/** Passes the flag to the brokers of `vedette up`. */
export function passParquet(values: Values): void {
  const given = parquetOf(values);
  if (given !== undefined) process.env['VEDETTE_PARQUET'] = given ? 'on' : 'off';
}
