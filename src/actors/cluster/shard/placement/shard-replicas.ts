// Opens and removes the replicas of this broker.
//
//   there is a log of the shard on this disk ───────▶ open at once
//   the layout has a replica on this broker ────────▶ open without a log; the leader adds it to the group and sends the data
//   the leader says that this broker is not a member, and the layout has no replica on it
//        ──▶ stop serving ─▶ stop the replica ─▶ remove its log, durably ─▶ remove its snapshots
//
// Invariants
//   1. A replica answers queries, feeds subscribers and accepts rows only while it is a voter that cannot have lost entries. Before it is
//      removed, its subscribers are told to continue on another broker.
//   2. A replica is removed only if a committed configuration does not include it, and that configuration is at least as new as the
//      replica's own.
//   3. A removed replica is marked uncertain, as after a lost disk. If the shard returns to this broker, the new replica must not be taken
//      for one that still has what the old one acknowledged. Snapshots are removed after the log, because the log cannot be opened without
//      them.
import { type Observable, Subject, type Subscription } from 'rxjs';
import {
  type BrokerId,
  type GroupId,
  groupNumber,
  type LogIndex,
  type ShardId,
  shardGroup,
} from '../../../../core/base/ids.ts';
import { isMemberOf, isVoterIn } from '../../../../machines/raft/membership.ts';
import { consume } from '../../../../streams/channel.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { ShardLead } from '../../../../streams/envelope.ts';
import { oncePerTurn } from '../../../../streams/time/repeat.ts';
import type { Shard, ShardCounters } from '../shard.ts';
import type { BrokerLog } from '../../../base/stores/log/log-store.ts';
import type { SnapshotStore } from '../../../base/stores/snapshots/snapshots.ts';
import type { Layouts } from './layout.ts';

export interface ShardReplicas {
  readonly replicas: ReadonlyMap<ShardId, Shard>;
  /** The replicas that vote, or will vote when they are repaired. */
  readonly voting: ReadonlyMap<ShardId, Shard>;
  /** The replicas that serve queries, subscribers and agents (invariant 1). */
  readonly serving: ReadonlyMap<ShardId, Shard>;
  /** Emits when a replica was opened or removed, or the status of its group changed. */
  readonly changes: Observable<void>;
  /** The sums over all replicas since the start, including removed ones. */
  readonly counters: ShardCounters;
  /** Checks for replicas to open or remove. Call it when the layout or the leaders may have changed. */
  update(): void;
  stop(): void;
}

export interface ShardReplicasPorts {
  readonly self: BrokerId;
  readonly clock: Clock;
  readonly layouts: Layouts;
  readonly log: Pick<BrokerLog, 'groups' | 'write'>;
  readonly snapshots: { readonly store: Pick<SnapshotStore, 'groups'>; forget(group: GroupId): void };
  /** False while this broker's list of members may be out of date. */
  readonly knowsMembers: () => boolean;
  /** @param founders the first voters of the group, or empty. */
  readonly create: (shard: ShardId, founders: readonly BrokerId[]) => Shard;
  readonly remove: (group: GroupId) => void;
  /** The newest claim to lead the shard; null if there is none. */
  readonly claimOf: (shard: ShardId) => ShardLead | null;
}

const NOTHING: ShardCounters = {
  rowsApplied: 0,
  samplesApplied: 0,
  duplicates: 0,
  conflicts: 0,
  refusedSamples: 0,
  repeatedDeltas: 0,
};

export function createShardReplicas(ports: ShardReplicasPorts): ShardReplicas {
  const { self, clock, layouts, log, snapshots } = ports;
  const replicas = new Map<ShardId, Shard>();
  const voting = new Map<ShardId, Shard>();
  const serving = new Map<ShardId, Shard>();
  const subscriptions = new Map<ShardId, Subscription>();
  /** The shards whose logs are being removed. */
  const removing = new Set<ShardId>();
  const changes = new Subject<void>();
  let removedCounters = NOTHING;
  let stopped = false;

  function open(id: ShardId): void {
    const shard = ports.create(id, layouts.foundersOf(id));
    replicas.set(id, shard);
    subscriptions.set(
      id,
      consume(shard.raft.statusChanges, ({ role, configuration: { configuration } }) => {
        const votes = isVoterIn(configuration, self);
        if (votes) voting.set(id, shard);
        else voting.delete(id);
        if (votes && role !== 'storageUncertain') serving.set(id, shard);
        else serving.delete(id);
        changes.next();
      }),
    );
  }

  function drop(id: ShardId, shard: Shard): void {
    const group = shardGroup(id);
    removing.add(id);
    subscriptions.get(id)?.unsubscribe();
    subscriptions.delete(id);
    replicas.delete(id);
    voting.delete(id);
    serving.delete(id);
    removedCounters = sum(removedCounters, shard.counters);
    changes.next();
    shard.stop();
    ports.remove(group);
    log.write({ group, forget: true }, () => {
      if (stopped) return;
      snapshots.forget(group);
      removing.delete(id);
      updateLater();
    });
  }

  /** True if the replica may be removed by invariant 2. @param since the log index of the replica's own configuration. */
  function mayRemove(id: ShardId, since: LogIndex): boolean {
    const claim = ports.claimOf(id);
    if (claim === null || !claim.settled) return false;
    const { index, configuration } = claim.configuration;
    return index >= since && !isMemberOf(configuration, self);
  }

  function updateNow(): void {
    if (stopped) return;
    const isPlacedHere = (id: ShardId) => layouts.current.replicas[id]?.includes(self) === true;
    for (const [id, shard] of [...replicas])
      if (!isPlacedHere(id) && mayRemove(id, shard.raft.status.configuration.index)) drop(id, shard);
    if (!ports.knowsMembers()) return;
    layouts.current.replicas.forEach((_, id) => {
      if (isPlacedHere(id) && !replicas.has(id) && !removing.has(id)) open(id);
    });
    // Snapshots that are left because the process ended before it removed them.
    for (const group of snapshots.store.groups()) {
      const id = groupNumber(group) - 1;
      if (group !== 'control' && !replicas.has(id) && !removing.has(id) && mayRemove(id, 0)) snapshots.forget(group);
    }
  }

  const updateLater = oncePerTurn(clock, updateNow);

  function stop(): void {
    stopped = true;
    for (const subscription of subscriptions.values()) subscription.unsubscribe();
    for (const shard of replicas.values()) shard.stop();
    changes.complete();
  }

  try {
    for (const group of log.groups) if (group !== 'control') open(groupNumber(group) - 1);
  } catch (error) {
    // The caller gets nothing with which it could stop the replicas that are open.
    stop();
    throw error;
  }
  updateLater();

  return {
    replicas,
    voting,
    serving,
    changes,
    get counters() {
      return [...replicas.values()].reduce((total, { counters }) => sum(total, counters), removedCounters);
    },
    update: updateLater,
    stop,
  };
}

function sum(a: ShardCounters, b: ShardCounters): ShardCounters {
  return {
    rowsApplied: a.rowsApplied + b.rowsApplied,
    samplesApplied: a.samplesApplied + b.samplesApplied,
    duplicates: a.duplicates + b.duplicates,
    conflicts: a.conflicts + b.conflicts,
    refusedSamples: a.refusedSamples + b.refusedSamples,
    repeatedDeltas: a.repeatedDeltas + b.repeatedDeltas,
  };
}
