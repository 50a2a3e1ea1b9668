// The directory that `vedette backup` and `vedette restore` write to.
import { existsSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { apart, finerSizeText } from '../../../core/base/text/rounding.ts';
import { namesIn } from '../../common/files/names-in.ts';

/** @throws VedetteError FAILED_PRECONDITION */
export function checkEmpty(directory: string): void {
  if (existsSync(directory) && namesIn(directory).length > 0)
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `${directory} is not empty. Use another directory, or move its files`,
    );
}

/** @throws VedetteError INVALID_ARGUMENT */
export function checkOutside(target: string, data: string): void {
  if (`${resolve(target)}/`.startsWith(`${resolve(data)}/`))
    throw invalidArgument('words', `${target} is inside the data directory ${data}. Choose a directory outside it`);
}

/** @throws VedetteError FAILED_PRECONDITION */
export function checkRoom(directory: string, bytes: number): void {
  const free = createNodeDisk().free(directory);
  const [has, needed] = apart(free, bytes, finerSizeText);
  if (free < bytes)
    throw new VedetteError('FAILED_PRECONDITION', `${directory} has ${has} of free space, and ${needed} are needed`);
}

/** Creates the directory, and calls `write` to fill it. If that fails, the directory is emptied. @param bytes the space that is needed. */
export async function fillDirectory<Result>(
  directory: string,
  bytes: number,
  write: () => Promise<Result>,
): Promise<Result> {
  const disk = createNodeDisk();
  // A service must be able to pass through the parent. The directory itself is private: logs contain the passwords of receivers.
  process.umask(0o022);
  disk.makeDirectory(dirname(directory));
  process.umask(0o077);
  disk.makeDirectory(directory);
  checkRoom(directory, bytes);
  try {
    return await write();
  } catch (error) {
    for (const name of namesIn(directory)) rmSync(join(directory, name), { recursive: true });
    throw error;
  }
}
