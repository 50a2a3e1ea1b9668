// Implements the directory with the connections and the groups of this broker.
import { type Observable, Subject } from 'rxjs';
import type { BrokerId, ClusterId, Millis, ShardId } from '../../core/base/ids.ts';
import type { BrokerFacts } from '../../core/features/control/agreed-members.ts';
import { whyFull } from '../../core/data/cluster/full-disks.ts';
import { shardOf } from '../../core/data/cluster/placement.ts';
import { consume } from '../../streams/channel.ts';
import type { BrokerInfo, Directory } from '../cluster/shard/directory.ts';
import type { MonitorClient } from '../base/api/monitor-client.ts';
import type { Shard } from '../cluster/shard/shard.ts';
import type { Layouts } from '../cluster/shard/placement/layout.ts';
import type { Peers } from '../cluster/peers/peers.ts';
import type { ShardLeaders } from '../cluster/shard/placement/shard-leaders.ts';
import { isLinked } from '../cluster/peers/relay.ts';
import { REQUEST_ROUND_TRIPS, type Rpc } from '../cluster/peers/rpc.ts';

export interface ClusterDirectoryPorts {
  readonly self: BrokerId;
  readonly grpcAddress: string;
  readonly httpAddress: string;
  readonly layouts: Pick<Layouts, 'current'>;
  readonly shardCount: number;
  readonly clusterId: () => ClusterId | null;
  /** The addresses and zones that the cluster has agreed on. */
  readonly announced: ReadonlyMap<BrokerId, BrokerFacts>;
  readonly shards: ReadonlyMap<ShardId, Shard>;
  readonly shardChanges: Observable<void>;
  /** The claims of the leaders. A claim is a leader's report on its shard, with the members of the group. */
  readonly leads: Pick<ShardLeaders, 'leaderOf' | 'claimOf' | 'isCurrent' | 'changes'>;
  readonly peers: Pick<Peers, 'views' | 'changes'>;
  readonly clients: (address: string) => MonitorClient;
  readonly ask: Rpc['ask'];
  readonly isDiskFull: (broker: BrokerId) => boolean;
  readonly roundTripMs: () => Millis;
}

export interface ClusterDirectory extends Directory {
  stop(): void;
}

export function createClusterDirectory(ports: ClusterDirectoryPorts): ClusterDirectory {
  const { self, layouts, announced, shards, leads, peers } = ports;
  const changes = new Subject<void>();
  /** The last known leader of each shard, from responses to `forward`. Used if there is no replica here, and no broker claims to lead. */
  const lastLeaders = new Map<ShardId, BrokerId>();

  const subscriptions = [
    consume(peers.changes, () => changes.next()),
    consume(leads.changes, () => changes.next()),
    consume(ports.shardChanges, () => changes.next()),
  ];

  function leaderOf(shard: ShardId): BrokerId | null {
    const local = shards.get(shard);
    if (local !== undefined) return local.raft.status.leader;
    const last = lastLeaders.get(shard);
    return leads.leaderOf(shard) ?? (last !== undefined && isLinked(peers.views, last) ? last : null);
  }

  /** The voters of the shard's group; if they are unknown, the brokers in the layout. */
  function replicasOf(shard: ShardId): readonly BrokerId[] {
    const planned = layouts.current.replicas[shard] ?? [];
    const current = leads.claimOf(shard)?.configuration ?? shards.get(shard)?.raft.status.configuration;
    if (current === undefined) return planned;
    const { voters } = current.configuration;
    return [...planned.filter((id) => voters.includes(id)), ...voters.filter((id) => !planned.includes(id))];
  }

  const zoneOf = (id: BrokerId): string => announced.get(id)?.zone ?? '';

  function brokerInfo({ id, grpcAddress, httpAddress, state }: Peers['views'][number]): BrokerInfo {
    return {
      id,
      grpcAddress,
      httpAddress: httpAddress || (announced.get(id)?.httpAddress ?? ''),
      state,
      zone: zoneOf(id),
    };
  }

  return {
    self,
    get clusterId() {
      return ports.clusterId();
    },
    get ringVersion() {
      return layouts.current.version;
    },
    shardCount: ports.shardCount,
    get brokers() {
      const { grpcAddress, httpAddress } = ports;
      const ownInfo: BrokerInfo = { id: self, grpcAddress, httpAddress, state: 'up', zone: zoneOf(self) };
      return [ownInfo, ...peers.views.map(brokerInfo)].sort((a, b) => (a.id < b.id ? -1 : 1));
    },
    shardOf: (host) => shardOf(host, ports.shardCount),
    replicasOf,
    shards,
    leaderOf,
    whyFull: (shard) => whyFull(layouts.current.replicas[shard] ?? [], ports.isDiskFull),
    isCurrent: (shard) => leads.isCurrent(shard),
    slackMs: () => REQUEST_ROUND_TRIPS * ports.roundTripMs(),
    changes,
    client(broker) {
      const address = peers.views.find(({ id }) => id === broker)?.grpcAddress;
      return broker === self || address === undefined ? null : ports.clients(address);
    },
    forward(to, shard, proposal, timeoutMs, done) {
      ports.ask(to, { what: 'rows', shard, proposal }, timeoutMs, (outcome) => {
        const leader = outcome.outcome === 'done' ? to : outcome.outcome === 'notDone' ? outcome.leader : null;
        if (leader !== null) lastLeaders.set(shard, leader);
        else if (lastLeaders.get(shard) === to) lastLeaders.delete(shard);
        if (outcome.outcome !== 'done') return done(outcome);
        const { value: samples, message, histograms = 0, isLate = false } = outcome.value;
        done({
          outcome: 'done',
          value: samples === 0 && message === '' ? null : { samples, message, histograms, isLate },
        });
      });
    },
    stop() {
      for (const subscription of subscriptions) subscription.unsubscribe();
      changes.complete();
    },
  };
}
