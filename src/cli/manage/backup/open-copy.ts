// Opens a copied data directory as `vedette cluster recover` does. This checks that a broker can start from it.
import type { Recovery, RecoveryPlan } from '../../../actors/cluster/control/recovery.ts';
import type { BrokerId, GroupId } from '../../../core/base/ids.ts';
import { openDataDirectory } from '../cluster/open-recovery.ts';

export interface OpenCopy {
  readonly recovery: Recovery;
  readonly plan: RecoveryPlan;
  close(): Promise<void>;
}

/** @throws VedetteError if the data cannot be recovered. */
export function openCopy(directory: string, self: BrokerId): OpenCopy {
  const recovery = openDataDirectory(directory, self);
  const close = () => new Promise<void>((done) => recovery.close(done));
  try {
    return { recovery, plan: recovery.makePlan(), close };
  } catch (error) {
    void close();
    throw error;
  }
}

/** The groups of which the broker may not have all data. In a large cluster, each broker has only some of the shards. */
export const incompleteGroups = ({ groups }: RecoveryPlan): GroupId[] =>
  groups.filter(({ risk }) => risk !== null).map(({ group }) => group);

/** The groups of which the broker is no member. Other risks pass by themselves, as when a replica catches up. */
export const missingGroups = ({ groups }: RecoveryPlan): GroupId[] =>
  groups.filter(({ risk }) => risk === 'nothing' || risk === 'outsider').map(({ group }) => group);
