// The middle part of the cluster layer (cluster.ts): this broker's replicas of shards, the memory that they share, and who leads each shard.
import { type LogIndex, type ShardId, shardGroup } from '../../../core/base/ids.ts';
import { namesIn } from '../../../core/features/names/host-names.ts';
import { Channel, routeBy } from '../../../streams/channel.ts';
import { createShard } from '../../cluster/shard/create-shard.ts';
import type { ShardHeartbeats } from '../../cluster/shard/hosts/host-states.ts';
import { createLayouts } from '../../cluster/shard/placement/layout.ts';
import { createShardLeaders, type ShardLeaders } from '../../cluster/shard/placement/shard-leaders.ts';
import {
  createShardReplicas,
  type ShardReplicas,
  type ShardReplicasPorts,
} from '../../cluster/shard/placement/shard-replicas.ts';
import { createSchemaCache } from '../../cluster/shard/schemas.ts';
import { Tick } from '../../cluster/shard/tick.ts';
import { createBrokerMemory } from '../broker-memory.ts';
import type { BrokerPorts } from '../broker.ts';
import { filedCountersOf } from '../filed-counters.ts';
import { later } from '../later.ts';
import { createSeriesRoom } from '../series-room.ts';
import type { BaseLayer } from './base.ts';
import type { Replication } from './replication.ts';
import type { Upcalls } from './upcalls.ts';

export type Shards = ReturnType<typeof startShards>;

/** With other brokers, the history may be ahead of the log because its files were copied, and a leader fills the log. */
const storedIfAlone = ({ identity, history }: BrokerPorts, shard: ShardId): LogIndex =>
  Object.keys(identity.identity.memberList.members).length === 1 ? (history?.storedThrough(shard) ?? 0) : 0;

export function startShards({ broker, stops }: BaseLayer, replication: Replication, above: Upcalls) {
  const { id, clock, inspector, log, identity } = broker;
  const { peers, snapshots, raft, control } = replication;
  // The replicas share the memory and its limits, which in turn count what the replicas hold.
  const laterShards = later<ShardReplicas>('its replicas');
  // Each needs the other: a replica is removed when its leader no longer lists this broker, and `leads` asks the replicas which shards are led here.
  const laterLeads = later<ShardLeaders>('the leaders of shards');

  const schemas = createSchemaCache();
  const memoryBytes = () => control.config['memory.windowBytes'] || broker.memoryBytes;
  const { budget, seriesMemory, guard } = createBrokerMemory(broker, stops, {
    memoryBytes,
    schemas,
    unstoredFromMs: () => above.storage().history?.unstoredFromMs(laterShards().replicas.keys()) ?? null,
  });
  const seriesLimits = createSeriesRoom({
    control,
    memoryBytes,
    shards: () => laterShards().replicas.values(),
    tokenHosts: () => above.alerts().tokenHosts(),
    clock,
  });

  const layouts = createLayouts(id, identity.identity.founding, control.state);
  /** The storage layer puts the heartbeats of hosts into this stream. */
  const heartbeats = new Channel<ShardHeartbeats>();
  const heartbeatsByShard = stops.add(routeBy(heartbeats, ({ shard }) => shard));
  const tick = new Tick(clock, 'propose');

  const openReplica: ShardReplicasPorts['create'] = (shard, founders) =>
    createShard({
      id: shard,
      self: id,
      raft: (machine) => raft.create(shardGroup(shard), founders, machine),
      log,
      clock,
      inspector,
      budget,
      seriesMemory,
      seriesLimits,
      names: namesIn(control.state),
      async filedHosts() {
        const { history } = above.storage();
        return history === null ? [] : history.allHosts(shard);
      },
      filedCounters: filedCountersOf(clock, () => ({
        reader: above.query().reader,
        shard: laterShards().replicas.get(shard),
      })),
      schemas,
      tick,
      keepsLog: broker.history !== undefined,
      storedThrough: () => storedIfAlone(broker, shard),
      heartbeats: heartbeatsByShard.open(shard),
      heartbeatMs: () => control.config['agents.heartbeatMs'],
      hasFormat: (format) => control.features.has(format),
      lostTime: () => above.status().overload.lostTime(),
    });

  const shards = createShardReplicas({
    self: id,
    clock,
    layouts,
    log,
    snapshots,
    knowsMembers: () => control.state.cluster !== null || identity.identity.cluster === '',
    create: openReplica,
    remove: (group) => raft.remove(group),
    claimOf: (shard) => laterLeads().claimOf(shard),
  });
  stops.add(laterShards.set(shards));
  const { replicas, changes: shardChanges } = shards;
  const leads = createShardLeaders({ self: id, shards: replicas, layouts, shardChanges, peers, clock });
  stops.add(laterLeads.set(leads));

  return { schemas, budget, seriesMemory, seriesLimits, guard, layouts, heartbeats, shards, leads };
}
