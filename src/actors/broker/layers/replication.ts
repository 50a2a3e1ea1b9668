// The lower part of the cluster layer (cluster.ts): the links to the other brokers, Raft on top of them, and the first Raft group.
//
//   peers ─▶ messages, by kind ─▶ Raft groups ─▶ control group: the cluster's id, its members and its settings
import { createControlGroup } from '../../cluster/control/control-group.ts';
import { createFeatureSwitch } from '../../cluster/control/feature-switch.ts';
import { splitPeerMessages } from '../../cluster/peers/peer-messages.ts';
import type { Peers } from '../../cluster/peers/peers.ts';
import { createRaftGroups, type RaftGroups } from '../../cluster/peers/raft-groups.ts';
import { createBrokerSnapshots } from '../../cluster/raft/snapshots/broker-snapshots.ts';
import { connectPeers } from '../broker-peers.ts';
import { later } from '../later.ts';
import type { BaseLayer } from './base.ts';
import type { Upcalls } from './upcalls.ts';

export type Replication = ReturnType<typeof startReplication>;

export function startReplication({ broker, stops, founders, lifecycle }: BaseLayer, above: Upcalls) {
  const { id, clock, random, inspector, log, identity, say, warn } = broker;
  const { fail } = lifecycle;
  // Each needs the other: `peers` tells other brokers which stored formats are in use, and `features` turns a format on when all peers can read it.
  const laterPeers = later<Peers>('the links to its peers');
  // Raft sends through peers and snapshots, and both look up the group that a message is about.
  const laterRaft = later<RaftGroups>('Raft');

  const features = createFeatureSwitch({
    self: id,
    identity,
    isHeld: broker.holdsFormats === true,
    readable: broker.readsFormats,
    peers: laterPeers,
    say,
    fail,
  });
  const { peers, oldCopies } = connectPeers(broker, stops, {
    features,
    member: (group) => laterRaft().groups.get(group),
    refused: (error, isRemoved) => (isRemoved ? above.membership().removed(error.message) : fail(error)),
  });
  laterPeers.set(peers);
  const messages = stops.add(splitPeerMessages(peers.messages, warn));

  const snapshots = createBrokerSnapshots({
    ...broker.snapshots,
    self: id,
    clock,
    cluster: () => identity.identity.cluster,
    addressOf: (member) => identity.identity.memberList.members[member],
    hasGroup: (group) => laterRaft().groups.has(group),
    warn,
  });
  stops.add(snapshots);
  const raft = createRaftGroups({
    self: id,
    clock,
    random,
    log,
    inspector,
    batches: messages.open('raft'),
    heartbeats: messages.open('brokerHeartbeat'),
    pulses: broker.peers.pulses,
    send: (to, envelope) => peers.sendRaft(to, envelope),
    sendHeartbeat: (to, heartbeat) => peers.send(to, heartbeat),
    peerCount: () => peers.views.length,
    patienceMs: () => above.storage().pacing.patienceMs(),
    oldCopies,
    options: broker.raft,
    snapshots,
    warn,
    failed: fail,
  });
  stops.add(laterRaft.set(raft));

  const control = createControlGroup({
    // A joining broker waits for the leader to add it to the group.
    raft: (machine) => raft.create('control', founders.includes(id) ? founders : [], machine),
    founding: identity.identity.founding,
    features,
    clock,
    newClusterId: broker.newClusterId,
  });
  stops.add(control);

  return { features, peers, messages, snapshots, raft, control };
}
