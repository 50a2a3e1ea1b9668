// Connects a broker to the others: what it says of itself in its hello, and what it learns from theirs.
import type { BrokerId, GroupId } from '../../core/base/ids.ts';
import type { Stops } from '../../streams/stops.ts';
import type { FeatureSwitch } from '../cluster/control/feature-switch.ts';
import { foundingDigest } from '../cluster/control/founding-settings.ts';
import { createPeers } from '../cluster/peers/create-peers.ts';
import { type OldCopies, watchOldCopies } from '../cluster/peers/old-copies.ts';
import type { Peers, PeersPorts } from '../cluster/peers/peers.ts';
import type { RaftGroup } from '../cluster/raft/raft-group.ts';
import type { BrokerPorts } from './broker.ts';
import { later } from './later.ts';

export interface BrokerPeersPorts extends Pick<PeersPorts, 'refused'> {
  readonly features: FeatureSwitch;
  readonly member: (group: GroupId) => RaftGroup | undefined;
}

export function connectPeers(
  ports: BrokerPorts,
  stops: Stops,
  { features, member, refused }: BrokerPeersPorts,
): { readonly peers: Peers; readonly oldCopies: OldCopies } {
  const { id, grpcAddress, httpAddress, zone, clock, random, inspector, log, identity, warn } = ports;
  const { founding, memberList } = identity.identity;
  /** Identifies this process, so that the others can detect a second one that runs on a copy of its data directory. */
  const runId = random.fork('run').integer(0, 0xffff_ffff).toString(16);
  // A hello carries the marks of `oldCopies`, which waits for the hellos of all peers.
  const laterPeers = later<Peers>('the links to its peers');
  const oldCopies = watchOldCopies({
    log,
    runs: log.runs,
    // Beside the log, because a restore from a backup makes a new log, and must not bring the marks of the old ones.
    file: ports.noteFile('log/peers'),
    member,
    isReplicated: (group) => group === 'control' || founding.replicas > 1,
    peerCount: () => laterPeers().views.length,
    clock,
    warn,
  });
  stops.add(oldCopies);
  const peers = createPeers({
    self: id,
    members: new Map(Object.entries(memberList.members) as [BrokerId, string][]),
    hello: () => ({
      broker: id,
      incarnation: identity.identity.incarnation,
      cluster: identity.identity.cluster,
      founding: foundingDigest(founding),
      grpcAddress,
      httpAddress,
      zone,
      membersIndex: identity.identity.memberList.index,
      runId,
      features: features.forHello(),
    }),
    heardOfFeatures: (enabled) => features.adopt(enabled),
    oldCopies,
    transport: ports.peers,
    clock,
    random: random.fork('peers'),
    inspector,
    warn,
    refused,
  });
  return { peers: stops.add(laterPeers.set(peers)), oldCopies };
}
