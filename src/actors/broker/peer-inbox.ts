// Passes messages from other brokers, and opened and closed connections, to the parts of this broker that handle them.
import type { BrokerId } from '../../core/ids.ts';
import type { PeerMessage } from '../../streams/envelope.ts';
import type { Ingest } from '../ingest/ingest.ts';
import type { ControlGroup } from '../control/control-group.ts';
import type { HostHeartbeatForwarder } from '../ingest/host-heartbeats.ts';
import type { Peers } from '../peers/peers.ts';
import type { RaftGroups } from '../peers/raft-groups.ts';
import type { Rpc } from '../peers/rpc.ts';
import type { ShardLeaders } from '../shard/placement/shard-leaders.ts';
import type { SessionSpread } from '../ingest/session-spread.ts';
import type { LostDisks } from '../control/lost-disks.ts';

export interface PeerInboxPorts {
  readonly peers: Pick<Peers, 'messages' | 'opened' | 'closed' | 'views'>;
  readonly raft: Pick<RaftGroups, 'receive' | 'heartbeat' | 'peerOpened' | 'peerClosed'>;
  readonly control: Pick<ControlGroup, 'noteHello'>;
  readonly hostHeartbeats: Pick<HostHeartbeatForwarder, 'receive'>;
  readonly ingest: Pick<Ingest, 'warnOfDuplicates'>;
  readonly leads: Pick<ShardLeaders, 'receive' | 'opened' | 'lost'>;
  readonly lostDisks: Pick<LostDisks, 'receive' | 'opened' | 'lost'>;
  readonly spread: Pick<SessionSpread, 'receive' | 'lost'>;
  readonly rpc: Pick<Rpc, 'receive' | 'peerLost'>;
  readonly warn: (message: string) => void;
}

export function openPeerInbox(ports: PeerInboxPorts): { stop(): void } {
  const { peers, raft, control, hostHeartbeats, ingest, leads, lostDisks, spread, rpc, warn } = ports;

  function receive(from: BrokerId, message: PeerMessage): void {
    switch (message.kind) {
      case 'raft':
        return raft.receive(from, message.envelopes);
      case 'brokerHeartbeat':
        return raft.heartbeat(from, message);
      case 'hostHeartbeats':
        return hostHeartbeats.receive(from, message);
      case 'duplicates':
        return ingest.warnOfDuplicates(message.hosts);
      case 'leads':
        return leads.receive(from, message);
      case 'uncertainGroups':
        return lostDisks.receive(from, message);
      case 'sessions':
        return spread.receive(from, message.count);
      case 'rpc':
        return message.messages.forEach((rpcMessage) => rpc.receive(from, rpcMessage));
      default:
        warn(`${from} sent an unexpected message: ${message.kind}`);
    }
  }

  const subscriptions = [
    peers.messages.subscribe(({ from, message }) => receive(from, message)),
    peers.opened.subscribe((peer) => {
      raft.peerOpened(peer);
      leads.opened(peer);
      lostDisks.opened(peer);
      const peerView = peers.views.find((view) => view.id === peer);
      if (peerView !== undefined) control.noteHello(peerView);
    }),
    peers.closed.subscribe((peer) => {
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
