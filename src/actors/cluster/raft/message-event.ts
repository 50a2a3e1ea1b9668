// Turns a peer's message into an event of the statechart, by adding the time of arrival. Frequent messages are copied key by key: V8
// copies a spread that follows another key one property at a time, which takes longer than the step itself.
import type { Millis } from '../../../core/base/ids.ts';
import type { RaftEvent } from '../../../machines/raft/events.ts';
import type { PlacedConfiguration } from '../../../machines/raft/membership.ts';
import type { Append, AppendReply, Heartbeat, HeartbeatReply, RaftMessage } from '../../../machines/raft/messages.ts';
import type { Channel } from '../../../streams/channel.ts';
import type { RaftEnvelope } from '../../../streams/envelope.ts';
import type { CarriedEntries } from './carried-entries.ts';
import type { ChartView } from './chart-view.ts';
import { configurationsIn } from './configurations.ts';
import type { RaftGroupPorts } from './raft-group.ts';
import type { GroupSnapshots } from './snapshots/group-snapshots.ts';

type AppendEvent = RaftEvent & Append;

const REPLIES: ReadonlySet<RaftMessage['type']> = new Set([
  'preVoteReply',
  'voteReply',
  'appendReply',
  'heartbeatReply',
  'vouchReply',
]);

/**
 * Returns the consumer of the messages of other members. It drops those that are not for this member, and adds to the others what the
 * chart cannot look up. For example, a request for a vote gets the state of the link to the present leader.
 */
export function createMessageReceiver(
  { self, clock }: Pick<RaftGroupPorts, 'self' | 'clock'>,
  view: ChartView,
  inbox: Channel<RaftEvent>,
  { carried, snapshots }: { readonly carried: CarriedEntries; readonly snapshots: GroupSnapshots | null },
): (envelope: RaftEnvelope) => void {
  function toEvent({ message, entries }: RaftEnvelope, at: Millis): RaftEvent {
    switch (message.type) {
      case 'append': {
        const event = appendEvent(message, at, configurationsIn(message, entries));
        carried.carry(event, entries);
        return event;
      }
      case 'vote':
      case 'preVote':
        return { at, link: view.leaderLink(), ...message };
      case 'installSnapshot':
        return {
          at,
          snapshotIndex: snapshots?.newestIndex() ?? 0,
          snapshotConfiguration: snapshots?.newestConfiguration(),
          ...message,
        };
      default:
        return eventOf(message, at);
    }
  }

  return (envelope) => {
    const { type, from, to } = envelope.message;
    if (to !== self) return;
    // A vote request or an append may come from a member that is not known yet, but a reply may not.
    if (REPLIES.has(type) && !view.context().peers.includes(from)) return;
    inbox.next(toEvent(envelope, clock.monotonic()));
  };
}

function appendEvent(message: Append, at: Millis, configurations: readonly PlacedConfiguration[]): AppendEvent {
  const { from, to, term, prevIndex, prevTerm, lastIndex, runs, commit, bytes } = message;
  const event = { type: 'append', from, to, term, prevIndex, prevTerm, lastIndex, runs, commit, bytes, at } as const;
  return configurations.length === 0 ? event : { ...event, configurations };
}

/** Turns a message into an event, if it needs no other data. */
export function eventOf(message: RaftMessage, at: Millis): RaftEvent {
  switch (message.type) {
    case 'appendReply':
      return message.uncertain === undefined ? appendReplyEvent(message, at) : { at, ...message };
    case 'heartbeat':
      return heartbeatEvent(message, at);
    case 'heartbeatReply':
      return message.uncertain === undefined && message.commit === undefined
        ? heartbeatReplyEvent(message, at)
        : { at, ...message };
    default:
      return { at, ...message };
  }
}

const appendReplyEvent = (message: AppendReply, at: Millis): RaftEvent => {
  const { from, to, term, rejected, index, hintIndex, hintTerm } = message;
  return { type: 'appendReply', from, to, term, rejected, index, hintIndex, hintTerm, at };
};

const heartbeatEvent = ({ from, to, term, commit, commitTerm, round }: Heartbeat, at: Millis): RaftEvent => ({
  type: 'heartbeat',
  from,
  to,
  term,
  commit,
  commitTerm,
  round,
  at,
});

const heartbeatReplyEvent = ({ from, to, term, round }: HeartbeatReply, at: Millis): RaftEvent => ({
  type: 'heartbeatReply',
  from,
  to,
  term,
  round,
  at,
});
