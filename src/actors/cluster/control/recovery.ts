// Recovery after a permanent loss of the majority: makes one broker the only member of a new cluster that continues with its data. The
// broker must be stopped. `makePlan` decides what to change, and `carryOut` writes it.
//
//   start    identity.json  records that a recovery has begun, and the new cluster id
//   write    log            makes this broker the only voter of each group (raft/sole-voter.ts), and removes the others in the control group
//   finish   identity.json  has the new id, and no other members
//
// Invariants
//   1. No broker starts in the directory until the recovery is finished. An interrupted recovery is carried out again with the same cluster
//      id. Writing a group twice has the same result as writing it once.
//   2. The cluster has a new id before a broker of it runs. If the lost brokers come back, both sides refuse each other, so their data is
//      never mixed. Cursors of the old cluster are refused, too.
//   3. Every shard has a replica afterwards. A shard without any data on this broker starts empty. A person has to accept that risk, and the control group records it.
import { describeError, failedPrecondition, VedetteError } from '../../../core/base/errors.ts';
import { encodeControlEntry } from '../../../core/features/control/control-state.ts';
import { type Loss, lossKind, type MessageHold, messageHoldKind } from '../../../core/features/upkeep/recovery.ts';
import { type BrokerId, type ClusterId, type GroupId, type Millis, shardGroup } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Random } from '../../../streams/random.ts';
import type { Crc32c } from '../../../core/data/raft-log/log-format.ts';
import { type StoredGroup, type SoleVoter, soleVoter } from '../raft/sole-voter.ts';
import type { Disk } from '../../base/stores/disk/disk.ts';
import { openBrokerDirectory } from '../../base/stores/broker-directory.ts';
import { type Founding, holdsIdentity, type RecoverableIdentity } from '../../base/stores/identity.ts';
import type { BrokerLog } from '../../base/stores/log/log-store.ts';
import { holdsLog } from '../../base/stores/log/segment-files.ts';
import { openSnapshots, type SnapshotStore, type StoredSnapshot } from '../../base/stores/snapshots/snapshots.ts';
import { checkFounding } from './founding-settings.ts';
import { createLayouts } from '../shard/placement/layout.ts';

export interface RecoveryPorts {
  readonly disk: Disk;
  readonly directory: string;
  readonly self: BrokerId;
  readonly clock: Clock;
  readonly random: Random;
  readonly crc32c: Crc32c;
  /** Creates a random id for the new cluster. */
  readonly newClusterId: () => ClusterId;
  readonly warn: (message: string) => void;
}

export interface RecoveryPlan {
  /** The id of the cluster before the recovery. */
  readonly cluster: ClusterId;
  /** The brokers that are removed from the cluster. */
  readonly lost: readonly BrokerId[];
  /** The gRPC addresses of all brokers, including this one. */
  readonly addresses: Readonly<Record<string, string>>;
  /** The control group first, then every shard of the cluster. */
  readonly groups: readonly SoleVoter[];
  /** The state of the control group at its `certainIndex`, if it has a snapshot. */
  readonly controlSnapshot?: Uint8Array | undefined;
  /** True if this broker is already the only one. */
  readonly isSoleMember: boolean;
}

/** What the new cluster must remember of its start. */
export interface Remains {
  /** By the names of their documents. */
  readonly losses: Readonly<Record<string, Loss>>;
  readonly hold?: MessageHold;
}

export interface Recovery {
  readonly log: BrokerLog;
  /** @throws VedetteError FAILED_PRECONDITION or DATA_LOSS if this directory cannot be recovered. */
  makePlan(): RecoveryPlan;
  /** @param plan from `makePlan`. @param done called once: with an error, or with the new cluster id when everything is durable. */
  carryOut(plan: RecoveryPlan, remains: Remains, done: (error: VedetteError | null, cluster: ClusterId) => void): void;
  /** Releases the directory. */
  close(done: () => void): void;
}

/** @throws VedetteError FAILED_PRECONDITION if this is not a broker's data directory, or the broker is running. */
export function openRecovery(ports: RecoveryPorts): Recovery {
  const { disk, directory, self, clock, random, crc32c, warn } = ports;
  // Checked first, because opening the log would create one.
  if (!holdsIdentity(disk, directory)) throw cannotRecover(`${directory} is not a broker's data directory`);
  if (!holdsLog(disk, `${directory}/log`))
    throw cannotRecover(`there is no log in ${directory}/log, so nothing can be recovered`);
  let onFailure: (error: VedetteError) => void = () => {};
  const common = { disk, clock, warn, failed: (error: VedetteError) => onFailure(error) };
  const opening = { ...common, directory, random, crc32c };
  const { identity, log } = openBrokerDirectory(opening, self, { mode: 'recover' }, () => '');

  return {
    log,
    makePlan() {
      const { cluster, formerly } = identity.identity;
      if (cluster === '') throw cannotRecover(`${directory} does not belong to a cluster yet. Start ${self} as before`);
      const snapshots = openSnapshots({ ...common, directory: `${directory}/snapshots`, crc32c, cluster, formerly });
      const plan = planFor(self, cluster, { identity, log, snapshots });
      snapshots.close();
      return plan;
    },
    carryOut(plan, remains, done) {
      onFailure = (error) => done(error, plan.cluster);
      write(ports, { ...plan, ...remains }, { identity, log }, done);
    },
    close: (done) => log.close(done),
  };
}

interface Stores {
  readonly identity: RecoverableIdentity;
  readonly log: BrokerLog;
  readonly snapshots: SnapshotStore;
}

function planFor(self: BrokerId, cluster: ClusterId, { identity, log, snapshots }: Stores): RecoveryPlan {
  const { founding, memberList, recovering } = identity.identity;
  const founders = checkFounding(founding);
  const layouts = createLayouts(self, founding, { brokers: new Map(), membershipVersion: 0 });
  const voterOf = (group: GroupId, members: readonly BrokerId[]): SoleVoter =>
    soleVoterOf({ self, group, founders: members, recovered: log.recovered(group) }, snapshots);
  const control = voterOf('control', founders.includes(self) ? founders : []);
  if (control.risk === 'nothing')
    throw cannotRecover(`this broker has no data of the control group. Recover another broker`);
  if (control.risk === 'outsider' || memberList.members[self] === undefined)
    throw cannotRecover(`${self} is no longer a member of the cluster. Recover a broker that is`);
  const shards = Array.from({ length: founding.shards }, (_, id) => voterOf(shardGroup(id), layouts.foundersOf(id)));
  const groups = [control, ...shards];
  const lost = (Object.keys(memberList.members) as BrokerId[]).filter((id) => id !== self).sort();
  const isSoleMember = recovering === '' && lost.length === 0 && groups.every(({ isAlone }) => isAlone);
  const kept = snapshots.kept('control').find(({ meta }) => meta.index === control.certainIndex);
  const reader = kept && snapshots.read(kept);
  const controlSnapshot = reader?.readSync(0).payload;
  reader?.close();
  return { cluster, lost, addresses: memberList.members, groups, controlSnapshot, isSoleMember };
}

function soleVoterOf(stored: Omit<StoredGroup, 'snapshot'>, snapshots: SnapshotStore): SoleVoter {
  const { group } = stored;
  const snapshot = snapshots.kept(group).find((kept) => isIntact(kept, snapshots));
  const found = soleVoter({ ...stored, snapshot: snapshot?.meta ?? null });
  if (typeof found !== 'string') return found;
  throw new VedetteError(
    'DATA_LOSS',
    `${group}: ${found}. Nothing was changed. Restore the snapshots, or recover another broker`,
  );
}

/** True if no chunk is damaged. Damaged snapshots are skipped, as they are when the broker starts. */
function isIntact(snapshot: StoredSnapshot, snapshots: SnapshotStore): boolean {
  const reader = snapshots.read(snapshot);
  try {
    for (let number = 0; number < snapshot.offsets.length; number++) reader.readSync(number);
    return true;
  } catch {
    return false;
  } finally {
    reader.close();
  }
}

/** The entries that make one broker the only member of a new cluster. */
export function recoveryEntries(
  { members, shards, replicas }: Founding,
  recovered: vedette.v1.IClusterRecovered & { readonly clusterId: ClusterId },
  stampMs: Millis,
  { losses, hold }: Remains,
): Uint8Array[] {
  const brokerIds = Object.keys(members).sort();
  const grpcAddresses = brokerIds.map((id) => members[id] ?? '');
  const founded = { clusterId: recovered.clusterId, shards, replicas, brokerIds, grpcAddresses };
  const documents = [
    ...Object.entries(losses).map(([name, loss]) => ({ kind: lossKind.name, name, body: JSON.stringify(loss) })),
    ...(hold ? [{ kind: messageHoldKind.name, name: recovered.clusterId, body: JSON.stringify(hold) }] : []),
  ];
  // The documents come first, so a state with the new id has them.
  // The `founded` entry is usually in the log already, and is then ignored. If it was lost, the group would create another cluster id.
  const changes = [...documents.map((documentChanged) => ({ documentChanged })), { founded }, { recovered }];
  return changes.map((change) => encodeControlEntry({ stampMs, ...change }));
}

function write(
  { self, clock, newClusterId }: RecoveryPorts,
  { groups, losses }: RecoveryPlan & Remains,
  { identity, log }: Pick<Stores, 'identity' | 'log'>,
  done: (error: VedetteError | null, cluster: ClusterId) => void,
): void {
  const { recovering, memberList } = identity.identity;
  const newCluster = recovering === '' ? newClusterId() : recovering;
  const address = memberList.members[self] ?? '';
  if (recovering === '') identity.beginRecovery(newCluster);
  const recovered = { clusterId: newCluster, brokerId: self, grpcAddress: address };
  const controlEntries = recoveryEntries(identity.identity.founding, recovered, clock.now(), { losses });
  // The control group is always written: even if this broker is its only voter, it may still list the others.
  const changing = groups.filter(({ group, isAlone }) => group === 'control' || !isAlone);
  for (const { group, mustDiscardLog } of changing) if (mustDiscardLog) log.write({ group, forget: true }, () => {});
  const writes = changing.map((voter) => voter.write(voter.group === 'control' ? controlEntries : []));
  const lastControlIndex =
    writes.flatMap(({ group, entries }) => (group === 'control' ? entries : [])).at(-1)?.index ?? 0;
  let writesLeft = writes.length;
  for (const groupWrite of writes)
    log.write(groupWrite, () => {
      writesLeft--;
      if (writesLeft > 0) return;
      try {
        identity.finishRecovery({ index: lastControlIndex, members: { [self]: address } });
        done(null, newCluster);
      } catch (error) {
        done(new VedetteError('INTERNAL', describeError(error), { cause: error }), newCluster);
      }
    });
}

const cannotRecover = (message: string): VedetteError => failedPrecondition('data', message);
