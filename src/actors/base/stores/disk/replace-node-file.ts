// `replaceFile` for code that uses the files of its host directly, and is given no disk.
import { type Replacing, replaceFile } from './disk.ts';
import { createNodeDisk } from './node-disk.ts';

interface Options extends Replacing {
  /** The new file has them from its first moment. By default 0o644, before the umask. */
  readonly permissions?: number;
}

/** @throws VedetteError FAILED_PRECONDITION that names the file, or the error of a failed write. */
export const replaceNodeFile = (path: string, contents: string | Uint8Array, options: Options = {}): void =>
  replaceFile(createNodeDisk(null, options.permissions), path, contents, options);
