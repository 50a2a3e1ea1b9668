// Tracks the messages in flight between the simulated brokers. Only the leader's heartbeats are shown, not those of the followers.

import type { Message } from '../web/src/pages/inspector/source.ts';

type Sent = Omit<Message, 'arrivedAt'>;

export interface Parcel {
  readonly message: Sent;
  readonly kind: 'beat' | 'ask' | 'yes' | 'no' | 'row';
  /** The fraction of the distance that the message has travelled. */
  readonly share: number;
  readonly isLost: boolean;
}

/** A message is drawn as if it took this long, but disappears only when it has really arrived. */
const USUAL_MS = 24;
/** A lost message travels this fraction of the distance. */
const LOST_SHARE = 0.5;
const LOST_SHOWN_MS = 12;

const KINDS: Readonly<Record<string, Parcel['kind']>> = {
  heartbeat: 'beat',
  preVote: 'ask',
  vote: 'ask',
  preVoteReply: 'yes',
  voteReply: 'yes',
  preVoteRefusal: 'no',
  voteRefusal: 'no',
  append: 'row',
};
const keyOf = ({ from, to, type, term, sentAt }: Sent) => `${from} ${to} ${type} ${term} ${sentAt}`;
const isVote = ({ type }: Sent) => /vote/i.test(type);

/** @param leader returns the broker whose heartbeats are shown. */
export function createMail(leader: () => string | null) {
  const inFlight = new Map<string, { readonly message: Sent; readonly kind: Parcel['kind'] }>();
  let dropped: Sent[] = [];
  const heardAt = new Map<string, number>();
  const beats = new Map<string, number>();

  return {
    sent(message: Sent): void {
      const kind = KINDS[message.type];
      // Heartbeats with a term are not shown: they only pass on the commit index.
      if (kind === undefined || (kind === 'beat' && (message.term > 0 || message.from !== leader()))) return;
      inFlight.set(keyOf(message), { message, kind });
    },
    ended(message: Message): void {
      const wasShown = inFlight.delete(keyOf(message));
      const { from, to, type, sentAt, arrivedAt } = message;
      if (arrivedAt === null) {
        if (wasShown) dropped = [...dropped.filter((each) => each.sentAt > sentAt - 10 * USUAL_MS), message];
        return;
      }
      if (type === 'vote' || ((type === 'heartbeat' || type === 'append') && from === leader()))
        heardAt.set(to, arrivedAt);
      if (type === 'heartbeat' && wasShown) beats.set(to, (beats.get(to) ?? 0) + 1);
    },
    heardAt: (id: string) => heardAt.get(id) ?? 0,
    /** The number of shown heartbeats that have reached this broker. */
    heard: (id: string) => beats.get(id) ?? 0,
    isVoting: () => [...inFlight.values()].some(({ message }) => isVote(message)),
    parcels(now: number): Parcel[] {
      const flying = [...inFlight.values()].map(({ message, kind }) => ({
        message,
        kind,
        isLost: false,
        share: Math.min(0.97, Math.max(0, (now - message.sentAt) / USUAL_MS)),
      }));
      const lost = dropped.flatMap((message) => {
        const since = now - message.sentAt;
        const share = Math.min(LOST_SHARE, since / USUAL_MS);
        const isOver = since < 0 || since > LOST_SHARE * USUAL_MS + LOST_SHOWN_MS;
        return isOver ? [] : [{ message, kind: KINDS[message.type] ?? 'row', share, isLost: share >= LOST_SHARE }];
      });
      return [...flying, ...lost];
    },
  };
}
