// Opens a broker's data directory: its identity, and its log, which stays locked while it is open.
//
//   identity.json ──▶ the log, with its lock ──▶ identity.json again
//
// The identity is checked first because opening the log may repair it, and a broker must not touch the directory of another one. It is
// read again under the lock because `cluster recover` (control/recovery.ts) may have given the directory to another cluster meanwhile.
import type { BrokerId } from '../../../core/base/ids.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { type Disk, type DiskFile, isUnwritable } from './disk/disk.ts';
import { type StartMode, type Identity, openIdentity, type RecoverableIdentity } from './identity.ts';
import type { BrokerLog } from './log/log-store.ts';
import { type LogStorePorts, openLog } from './log/create-log-store.ts';

export interface BrokerDirectory {
  readonly identity: RecoverableIdentity;
  readonly log: BrokerLog;
  /** The disk for the snapshots. Like the log, it takes no writes while a change of the identity waits. */
  readonly disk: Disk;
}

/**
 * @param mintIncarnation creates the incarnation of a new directory: an id that tells it from other directories of the same broker id.
 * @param check throws if the identity is not acceptable. Called before the log is opened, and again under the lock.
 * @throws VedetteError FAILED_PRECONDITION if the directory belongs to another broker or is in use; DATA_LOSS if it is damaged.
 */
export function openBrokerDirectory(
  ports: LogStorePorts,
  self: BrokerId,
  start: StartMode,
  mintIncarnation: () => string,
  check: (identity: Identity) => void = () => {},
): BrokerDirectory {
  const { directory, clock } = ports;
  const warn = start.mode === 'recover' ? undefined : ports.warn;
  const readIdentity = () => {
    const opened = openIdentity(ports.disk, directory, self, start, mintIncarnation, warn);
    check(opened.identity);
    return opened;
  };
  let identity = readIdentity();
  const isAlone = Object.keys(identity.identity.memberList.members).length === 1;
  const disk = afterIdentity(ports.disk, clock, () => identity.saveWaiting());
  const log = openLog({ ...ports, disk, directory: `${directory}/log`, isAlone });
  try {
    identity = readIdentity();
    return { identity, log, disk };
  } catch (error) {
    log.close(() => {});
    throw error;
  }
}

/** Saves the identity before a file is created, or a batch of the log is written. Until that works, the disk seems to be full. */
function afterIdentity(disk: Disk, clock: Clock, saveWaiting: () => void): Disk {
  function refusal(): Error | null {
    try {
      saveWaiting();
      return null;
    } catch (cause) {
      if (!isUnwritable(cause)) return cause as Error;
      return Object.assign(new Error('identity.json cannot be saved', { cause }), { code: 'ENOSPC' });
    }
  }
  const guarded = (file: DiskFile): DiskFile => ({
    ...file,
    writeDurably(chunks, position, done) {
      const error = refusal();
      if (error === null) file.writeDurably(chunks, position, done);
      else clock.defer(() => done(error, 'write'));
    },
  });
  return {
    ...disk,
    open(path, mode) {
      const error = mode === 'create' ? refusal() : null;
      if (error !== null) throw error;
      return mode === 'read' ? disk.open(path, mode) : guarded(disk.open(path, mode));
    },
    create: (path, contents, done) => disk.create(path, contents, (error, file) => done(error, file && guarded(file))),
  };
}
