// Opens a broker's data directory: its identity, and its log, which stays locked while it is open.
//
//   identity.json ──▶ the log, with its lock ──▶ identity.json again
//
// The identity is checked first because opening the log may repair it, and a broker must not touch the directory of another one. It is
// read again under the lock because `cluster recover` (control/recovery.ts) may have given the directory to another cluster meanwhile.
import type { BrokerId } from '../../core/ids.ts';
import { type StartMode, type Identity, openIdentity, type RecoverableIdentity } from './identity.ts';
import type { BrokerLog } from './log-store.ts';
import { type LogStorePorts, openLog } from './create-log-store.ts';

export interface BrokerDirectory {
  readonly identity: RecoverableIdentity;
  readonly log: BrokerLog;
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
  const { disk, directory } = ports;
  const readIdentity = () => {
    const opened = openIdentity(disk, directory, self, start, mintIncarnation);
    check(opened.identity);
    return opened;
  };
  const isAlone = Object.keys(readIdentity().identity.memberList.members).length === 1;
  const log = openLog({ ...ports, directory: `${directory}/log`, isAlone });
  try {
    return { identity: readIdentity(), log };
  } catch (error) {
    log.close(() => {});
    throw error;
  }
}
