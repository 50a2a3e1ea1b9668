// Runs all Raft groups of this broker. They send heartbeats together, so each peer gets one frame.
//
//   batches of a peer ─▶ envelopes ─▶ routeBy(group) ─▶ the inbox of each member
import type { Observable } from 'rxjs';
import type { BrokerId, GroupId, Millis } from '../../../core/base/ids.ts';
import { Channel, consume, routeBy } from '../../../streams/channel.ts';
import type { BrokerHeartbeat, RaftEnvelope } from '../../../streams/envelope.ts';
import { isVote, type SeenMessage, seenType } from '../../../streams/charts/message-log.ts';
import type { RaftMessage } from '../../../machines/raft/messages.ts';
import type { RaftGroup, StateMachine } from '../raft/raft-group.ts';
import type { RaftGroupOptions } from '../raft/options.ts';
import { createRaftGroup } from '../raft/create-raft-group.ts';
import type { SnapshotPorts } from '../raft/snapshots/group-snapshots.ts';
import type { LogStore } from '../../base/stores/log/log-store.ts';
import { type BrokerHeartbeatsPorts, createBrokerHeartbeats, type Fitness } from './broker-heartbeats.ts';
import type { OldCopies } from './old-copies.ts';
import type { FromPeer } from './peer-messages.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface RaftGroups {
  readonly groups: ReadonlyMap<GroupId, RaftGroup>;
  create(group: GroupId, members: readonly BrokerId[], machine: StateMachine): RaftGroup;
  /** Call this after the group's member on this broker was stopped. Messages to it are dropped from then on. */
  remove(group: GroupId): void;
  peerOpened(peer: BrokerId): void;
  peerClosed(peer: BrokerId): void;
  /** The longest round trip to another broker; about 0 on a quick network. Timeouts of requests between brokers grow with it. */
  readonly roundTripMs: () => Millis;
  /** True if the disk of a broker has no space for proposals, as far as this broker knows. */
  readonly isDiskFull: (broker: BrokerId) => boolean;
  readonly fitness: Fitness;
  /** Stops the routing and the heartbeats, but not the groups. */
  stop(): void;
}

export interface RaftGroupsPorts extends ActorPorts {
  readonly self: BrokerId;
  readonly log: LogStore;
  /** Messages with a wrong sender, and those to groups without a member on this broker, are dropped. */
  readonly batches: Observable<FromPeer<'raft'>>;
  readonly heartbeats: Observable<FromPeer<'brokerHeartbeat'>>;
  readonly pulses?: Observable<BrokerId> | undefined;
  readonly send: (to: BrokerId, envelope: RaftEnvelope) => void;
  readonly sendHeartbeat: (to: BrokerId, heartbeat: BrokerHeartbeat) => void;
  readonly peerCount?: BrokerHeartbeatsPorts['peerCount'];
  readonly patienceMs?: BrokerHeartbeatsPorts['patienceMs'];
  readonly oldCopies?: OldCopies;
  readonly options: RaftGroupOptions;
  readonly snapshots?: SnapshotPorts;
  readonly warn?: (message: string) => void;
  readonly failed: (error: Error) => void;
}

/** A number for the inspector, which tells two messages of the same type and term apart. */
function numberOf(message: RaftMessage): number {
  switch (message.type) {
    case 'append':
      return message.lastIndex;
    case 'appendReply':
    case 'installSnapshot':
    case 'vouch':
      return message.index;
    case 'heartbeat':
    case 'heartbeatReply':
      return message.round;
    case 'readIndex':
    case 'readIndexReply':
      return message.read;
    default:
      return 0;
  }
}

function inspectorViews({ inspector, clock }: RaftGroupsPorts) {
  function showMessage(end: SeenMessage['end'], { group, message }: RaftEnvelope): void {
    const { messages } = inspector;
    if (group !== 'control' || !(messages.seen.observed || isVote(message))) return;
    const { from, to, term } = message;
    messages.report({ end, from, to, type: seenType(message), term, number: numberOf(message), at: clock.now() });
  }

  function showHeartbeat(end: SeenMessage['end'], from: BrokerId, to: BrokerId, { seq }: BrokerHeartbeat): void {
    const { seen } = inspector.messages;
    if (seen.observed) seen.next({ end, from, to, type: 'heartbeat', term: 0, number: seq, at: clock.now() });
  }

  return { showMessage, showHeartbeat };
}

const ELECTING: ReadonlySet<RaftMessage['type']> = new Set(['preVote', 'preVoteReply', 'vote', 'voteReply']);

function receiveEnvelopes({ batches, oldCopies }: RaftGroupsPorts, receive: (envelope: RaftEnvelope) => void) {
  return consume(batches, ({ from, message: { envelopes } }) => {
    for (const envelope of envelopes) {
      const { message } = envelope;
      if (message.from === from && !(ELECTING.has(message.type) && oldCopies?.awaitsHellos())) receive(envelope);
    }
  });
}

export function createRaftGroups(ports: RaftGroupsPorts): RaftGroups {
  const { self, clock, random, log, inspector, options, oldCopies, failed } = ports;
  const groups = new Map<GroupId, RaftGroup>();
  /** The number of times that this broker has created a member of each group. Each member gets its own random numbers. */
  const creations = new Map<GroupId, number>();

  const { showMessage, showHeartbeat } = inspectorViews(ports);
  const heartbeats = createBrokerHeartbeats({
    self,
    groups,
    clock,
    random: random.fork('heartbeats'),
    heartbeatMs: options.heartbeatMs,
    electionMinMs: options.electionMinMs,
    electionMaxMs: options.electionMaxMs,
    isFull: () => log.full,
    peerCount: ports.peerCount,
    patienceMs: ports.patienceMs,
    send(to, heartbeat) {
      showHeartbeat('sent', self, to, heartbeat);
      ports.sendHeartbeat(to, oldCopies?.withMark(to, heartbeat) ?? heartbeat);
    },
  });

  const envelopes = new Channel<RaftEnvelope>();
  const byGroup = routeBy(envelopes, ({ group }) => group);
  const receiving = receiveEnvelopes(ports, (envelope) => {
    showMessage('arrived', envelope);
    envelopes.next(envelope);
  });
  const heard = consume(ports.heartbeats, ({ from, message }) => {
    showHeartbeat('arrived', from, self, message);
    if (message.mark !== undefined) oldCopies?.remember(from, message.mark);
    heartbeats.receive(from, message);
  });
  receiving.add(heard);
  receiving.add(ports.pulses && consume(ports.pulses, heartbeats.notePulse));

  return {
    groups,
    create(group, members, machine) {
      const earlierCreations = creations.get(group) ?? 0;
      creations.set(group, earlierCreations + 1);
      // An empty log may mean a lost disk (control/founding.ts).
      const isNew = log.recovered(group).isNew;
      const member = createRaftGroup({
        self,
        group,
        members,
        ...(isNew ? { intact: false } : {}),
        clock,
        random: random.fork(earlierCreations === 0 ? group : `${group}/${earlierCreations}`),
        log,
        inspector,
        inbox: byGroup.open(group),
        outbox(envelope) {
          showMessage('sent', envelope);
          ports.send(envelope.message.to, envelope);
        },
        machine,
        options,
        ...(ports.snapshots === undefined ? {} : { snapshots: ports.snapshots }),
        link: (leader, term, heardAt) => heartbeats.linkState(leader, group, term, heardAt),
        ...(ports.warn === undefined ? {} : { warn: ports.warn }),
        failed,
      });
      groups.set(group, member);
      return member;
    },
    remove(group) {
      groups.delete(group);
      byGroup.close(group);
    },
    peerOpened(peer) {
      oldCopies?.opened(peer);
      heartbeats.opened(peer);
      for (const group of groups.values()) group.peerOpened(peer);
    },
    peerClosed(peer) {
      oldCopies?.closed(peer);
      heartbeats.closed(peer);
      for (const group of groups.values()) group.peerClosed(peer);
    },
    fitness: heartbeats.fitness,
    roundTripMs: () => heartbeats.roundTripMs(),
    isDiskFull: (broker) => (broker === self ? log.full : heartbeats.isFull(broker)),
    stop() {
      receiving.unsubscribe();
      byGroup.stop();
      heartbeats.stop();
    },
  };
}
