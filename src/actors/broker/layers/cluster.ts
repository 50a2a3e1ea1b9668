// The cluster layer of a broker. It replicates logs with the other brokers, and knows which of them leads each shard.
//
//   replication   one link to each peer, Raft for all groups, and the control group       replication.ts
//   shards        this broker's replicas, their memory, and the leaders of all shards     shards.ts
//   routing       brings a request to the leader of its group, here or at a peer
import { type GroupId, groupNumber } from '../../../core/base/ids.ts';
import { createClusterEvents } from '../../cluster/control/cluster-events.ts';
import { createRpc, type Rpc } from '../../cluster/peers/rpc.ts';
import { createRowQueue } from '../../storage/ingest/row-queue.ts';
import { createClusterDirectory } from '../create-directory.ts';
import { later } from '../later.ts';
import { createRequestHandler } from '../request-handler.ts';
import type { BaseLayer } from './base.ts';
import { type Replication, startReplication } from './replication.ts';
import { type Shards, startShards } from './shards.ts';
import type { Upcalls } from './upcalls.ts';

export type ClusterLayer = ReturnType<typeof startCluster>;

export function startCluster({ base }: { readonly base: BaseLayer }, above: Upcalls) {
  const replication = startReplication(base, above);
  const shards = startShards(base, replication, above);
  const routing = startRouting(base, replication, shards, above);
  const clusterEvents = createClusterEvents(replication.control);
  return { ...replication, ...shards, ...routing, clusterEvents };
}

function startRouting(
  { broker, stops, clusterId }: BaseLayer,
  { peers, raft, control }: Replication,
  { shards, layouts, leads, schemas }: Shards,
  above: Upcalls,
) {
  const { id, grpcAddress, httpAddress, clock, identity } = broker;
  // The directory forwards rows by RPC, and RPC asks the directory for the leader.
  const laterRpc = later<Rpc>('RPC');
  const directory = createClusterDirectory({
    self: id,
    grpcAddress,
    httpAddress,
    layouts,
    shardChanges: shards.changes,
    leads,
    peers,
    clients: broker.clients,
    shardCount: identity.identity.founding.shards,
    clusterId: () => clusterId.value,
    announced: control.state.brokers,
    shards: shards.serving,
    ask: (to, request, timeoutMs, done) => laterRpc().ask(to, request, timeoutMs, done),
    isDiskFull: raft.isDiskFull,
    roundTripMs: raft.roundTripMs,
  });
  stops.add(directory);
  const leaderOf = (group: GroupId) =>
    group === 'control' ? control.raft.status.leader : directory.leaderOf(groupNumber(group) - 1);

  const rowQueue = stops.add(createRowQueue(clock));
  const handle = createRequestHandler({
    self: id,
    control,
    groups: raft.groups,
    shards: shards.serving,
    schemas,
    queue: rowQueue,
    acceptLoss: async () => above.storage().history?.acceptLoss() ?? 0,
  });
  const { roundTripMs, fitness } = raft;
  const rpc = stops.add(createRpc({ self: id, peers, clock, leaderOf, roundTripMs, fitness, handle }));
  laterRpc.set(rpc);

  return { directory, leaderOf, rowQueue, rpc };
}
