// The cluster as this broker knows it: its members, the layout of the shards, their leaders, and a client for each broker.
import type { Observable } from 'rxjs';
import type { BrokerId, ClusterId, HostId, Millis, ShardId } from '../../../core/base/ids.ts';
import type { MonitorClient } from '../../base/api/monitor-client.ts';
import type { ProposalOutcome } from './row-proposal.ts';
import type { Shard } from './shard.ts';

export interface BrokerInfo {
  readonly id: BrokerId;
  readonly grpcAddress: string;
  /** Empty until this broker knows it. */
  readonly httpAddress: string;
  /** The state of the link's statechart (`up`, `suspect`, `down`, `connecting`); `up` for this broker itself. */
  readonly state: string;
  /** The agreed zone; '' if there is none. */
  readonly zone: string;
}

export interface Directory {
  readonly self: BrokerId;
  /** Null until the cluster is founded. */
  readonly clusterId: ClusterId | null;
  /** The version of the layout (core/data/cluster/placement.ts). */
  readonly ringVersion: number;
  readonly shardCount: number;
  /** All brokers, including this one, sorted by id. */
  readonly brokers: readonly BrokerInfo[];
  shardOf(host: HostId): ShardId;
  /** The voters of the shard's group, as far as this broker knows; in the order of the layout. */
  replicasOf(shard: ShardId): readonly BrokerId[];
  /** The replicas on this broker. */
  readonly shards: ReadonlyMap<ShardId, Shard>;
  /** The leader, as far as this broker knows; null if unknown. */
  leaderOf(shard: ShardId): BrokerId | null;
  /** Names the full disks that may keep the shard from taking writes; null if a majority of its replicas has space. */
  whyFull(shard: ShardId): string | null;
  /** True if the replica on this broker is at most about a second behind its leader. */
  isCurrent(shard: ShardId): boolean;
  /** The time to add to the timeout of a call that needs other brokers, because the links are slow. About 0 on a quick network. */
  slackMs(): Millis;
  /** Emits when members, links or leaders changed. */
  readonly changes: Observable<void>;
  /** Returns a client for another broker. Null for this broker itself, and for unknown ones. */
  client(broker: BrokerId): MonitorClient | null;
  /**
   * Sends an encoded ShardProposal to the shard's leader. `done` is called exactly once.
   * @param to the leader. If it is null or not connected, another broker forwards the proposal to the leader it knows.
   */
  forward(
    to: BrokerId | null,
    shard: ShardId,
    proposal: Uint8Array,
    timeoutMs: number,
    done: (outcome: ProposalOutcome) => void,
  ): void;
}
