// Opens a copied data directory as `vedette cluster recover` does. This checks that a broker can start from it.
import type { Recovery, RecoveryPlan } from '../../../actors/cluster/control/recovery.ts';
import type { SoleVoter } from '../../../actors/cluster/raft/sole-voter.ts';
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

/** In a large cluster, most brokers are learners of the control group. They get every change, like a follower that votes. */
export const isWhole = ({ group, risk }: SoleVoter): boolean =>
  risk === null || (group === 'control' && risk === 'learner');

/** The groups of which the broker may not have all data. In a large cluster, each broker has only some of the shards. */
export const incompleteGroups = ({ groups }: RecoveryPlan): GroupId[] =>
  groups.filter((group) => !isWhole(group)).map(({ group }) => group);
