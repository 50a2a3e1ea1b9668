// Connects the streams of messages from other brokers, and of opened and closed connections, to the parts of this broker that handle them.
// The Raft groups and the heartbeats of hosts are given their streams when they are created.
import { consume } from '../../streams/channel.ts';
import type { Ingest } from '../storage/ingest/ingest.ts';
import type { ControlGroup } from '../cluster/control/control-group.ts';
import type { PeerMessages } from '../cluster/peers/peer-messages.ts';
import type { Peers } from '../cluster/peers/peers.ts';
import type { RaftGroups } from '../cluster/peers/raft-groups.ts';
import type { Rpc } from '../cluster/peers/rpc.ts';
import type { ShardLeaders } from '../cluster/shard/placement/shard-leaders.ts';
import type { SessionSpread } from '../storage/ingest/session-spread.ts';
import type { LostDisks } from '../cluster/control/lost-disks.ts';

export interface PeerInboxPorts {
  readonly peers: Pick<Peers, 'opened' | 'closed' | 'moved' | 'views'>;
  readonly messages: PeerMessages;
  readonly raft: Pick<RaftGroups, 'peerOpened' | 'peerClosed'>;
  readonly control: Pick<ControlGroup, 'noteHello' | 'forgetHello' | 'raft'>;
  readonly ingest: Pick<Ingest, 'warnOfDuplicates'>;
  readonly leads: Pick<ShardLeaders, 'receive' | 'opened' | 'lost'>;
  readonly lostDisks: Pick<LostDisks, 'receive' | 'opened' | 'lost'>;
  readonly spread: Pick<SessionSpread, 'receive' | 'lost'>;
  readonly rpc: Pick<Rpc, 'receive' | 'peerLost'>;
}

export function openPeerInbox(ports: PeerInboxPorts): { stop(): void } {
  const { peers, messages, raft, control, ingest, leads, lostDisks, spread, rpc } = ports;

  const subscriptions = [
    consume(messages.open('duplicates'), ({ message }) => ingest.warnOfDuplicates(message.hosts)),
    consume(messages.open('leads'), ({ from, message }) => leads.receive(from, message)),
    consume(messages.open('uncertainGroups'), ({ from, message }) => lostDisks.receive(from, message)),
    consume(messages.open('sessions'), ({ from, message }) => spread.receive(from, message.count)),
    consume(messages.open('rpc'), ({ from, message }) => message.messages.forEach((each) => rpc.receive(from, each))),
    consume(peers.opened, (peer) => {
      raft.peerOpened(peer);
      leads.opened(peer);
      lostDisks.opened(peer);
      const peerView = peers.views.find((view) => view.id === peer);
      if (peerView !== undefined) control.noteHello(peerView);
    }),
    consume(peers.moved, ({ broker: id, incarnation, grpcAddress, httpAddress, zone }) => {
      // Only the leader decides, so that the brokers never accept both addresses for long.
      if (control.raft.status.serving) control.noteHello({ id, incarnation, grpcAddress, httpAddress, zone });
    }),
    consume(peers.closed, (peer) => {
      control.forgetHello(peer);
      raft.peerClosed(peer);
      leads.lost(peer);
      lostDisks.lost(peer);
      spread.lost(peer);
      rpc.peerLost(peer);
    }),
  ];
  return {
    stop() {
      for (const subscription of subscriptions) subscription.unsubscribe();
    },
  };
}
