// Opens the agent's data directory and its queues.
import { basename } from 'node:path';
import { modifiedMs } from '../../../actors/agent/watch/changes/finder.ts';
import { namesIn } from '../../../actors/agent/watch/host/files.ts';
import type { LastWordsPorts } from '../../../actors/agent/watch/last-words.ts';
import { isSystemError, isUnwritable, type Disk } from '../../../actors/base/stores/disk/disk.ts';
import { dropStaleTails, withTailOf, withTails } from '../../../actors/base/stores/queue/queue-tails.ts';
import { openQueue } from '../../../actors/base/stores/queue/queue.ts';
import { createWaitingDisk } from '../../../actors/base/stores/disk/waiting-disk.ts';
import { crc32c } from '../../../actors/base/stores/native-functions.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { fail } from '../../common/process/process.ts';
import { protectData } from '../../common/process/protect-data.ts';

/** Two agents in one directory would remove each other's rows. The lock ends with the process. */
function lockRuntimeDirectory(disk: Disk, warn: (message: string) => void): string | undefined {
  // systemd's own variable will not do: that directory may be shared with other agents, or end with the process.
  const path = process.env['VEDETTE_RUNTIME_DIRECTORY'];
  if (!path) return undefined;
  try {
    disk.lock(`${path}/lock`);
    return path;
  } catch (error) {
    warn(
      `VEDETTE_RUNTIME_DIRECTORY is ${path}, which cannot be used, so all rows go to the disk: ${describeError(error)}`,
    );
    return undefined;
  }
}

/** Makes the data directory, and opens the queue of rows. `queueIn` opens further ones. */
export function openQueues(disk: Disk, directory: string, { clock, warn }: Pick<LastWordsPorts, 'clock' | 'warn'>) {
  protectData(directory);
  makeDataDirectory(disk, directory);
  const runtimeDirectory = lockRuntimeDirectory(disk, warn);
  const waitingDisk = () => createWaitingDisk({ disk, clock, warn, failed: fail, waitsFor: isSystemError });
  const queueIn = (path: string, warnOf = warn, on = waitingDisk(), beforeDisk?: () => void) =>
    openQueue({
      disk: runtimeDirectory ? withTails(on, `${runtimeDirectory}/${basename(path)}`, beforeDisk) : on,
      directory: path,
      clock,
      crc32c,
      warn: warnOf,
      limits: limits.agent,
    });
  const schemas = `${directory}/schemas`;
  if (runtimeDirectory) dropStaleTails(disk, schemas, runtimeDirectory, `${runtimeDirectory}/queue`);
  // The lock of this queue also covers the schemas and the counters.
  const ownDisk = waitingDisk();
  const withTail = runtimeDirectory ? withTailOf(ownDisk, schemas, runtimeDirectory) : null;
  const queue = queueIn(`${directory}/queue`, warn, ownDisk, withTail?.moveTail);
  return { queueIn, schemaDisk: withTail ?? ownDisk, queue, runtimeDirectory, mayWrite: () => !ownDisk.isWaiting() };
}

/** The last change of the files that an agent writes while it runs, or when it stops; 0 for a new directory. Call it before `openQueues`. */
export function lastUseOf(directory: string): Millis {
  const queued = namesIn(`${directory}/queue`).map((name) => `queue/${name}`);
  return Math.max(...['counters', ...queued].map((name) => modifiedMs(`${directory}/${name}`)));
}

/** A wrong --data ends the agent. A disk that is full or read-only does not. */
function makeDataDirectory(disk: Disk, directory: string): void {
  try {
    disk.makeDirectory(directory);
  } catch (error) {
    if (!isUnwritable(error)) throw error;
  }
}
