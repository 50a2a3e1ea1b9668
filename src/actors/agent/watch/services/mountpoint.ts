// Tells on which file system a server has its data, so that a full disk and the failure of the server can be told as one.
import { realpath } from 'node:fs/promises';
import { mountpointOf, parseMounts } from '../../../../core/data/linux/mounts.ts';
import { readText } from '../host/files.ts';

/** Undefined if the agent may not enter the directories above it. */
export const findMountpoint = (directory: string): Promise<string | undefined> =>
  realpath(directory).then(
    (path) => mountpointOf(path, parseMounts(readText('/proc/self/mountinfo'))),
    () => undefined,
  );
