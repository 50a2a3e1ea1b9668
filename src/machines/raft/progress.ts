// The progress of one follower, as its leader knows it (compare etcd/raft's design.md).
//
//   probe      the leader does not know where the logs agree, or a message was lost: it sends one message, and waits for the reply
//   replicate  the leader knows: it sends messages without waiting, up to the limits of the window
//   snapshot   the entries that the follower needs were removed from the leader's log: a snapshot is being sent, or (`probing`) the
//              follower was told to install it (snapshot.ts)
//
// Invariants
//   1. match < next. Entries up to match equal the leader's and are on the follower's disk. match never decreases within a term, except
//      when a repair begins (repair.ts).
//   2. `inflight` lists the messages without a reply, in ascending order. All of them end before next.
//   3. The window limits `inflight` by messages and by bytes. Nearly every message is smaller than its share of the window, and counts as 0
//      bytes. Only the actor knows the size of a message, and it reports the larger ones (`append.sent`).
import type { LogIndex, Millis } from '../../core/base/ids.ts';
import type { RunId } from './messages.ts';

export interface InFlight {
  /** The last entry of the message. */
  readonly last: LogIndex;
  readonly bytes: number;
}

/** The follower may have lost entries that it acknowledged (repair.ts). */
export interface Repair {
  /** The run of the follower's process that reported this. */
  readonly runId: RunId;
  /** The entry that ends the repair. */
  readonly index: LogIndex;
}

export interface Progress {
  readonly state: 'probe' | 'replicate' | 'snapshot';
  /** The last entry that is known to equal the leader's, and to be on the follower's disk. */
  readonly match: LogIndex;
  /** The next entry to send. */
  readonly next: LogIndex;
  readonly inflight: readonly InFlight[];
  /** A probe or `installSnapshot` was sent, and its reply has not arrived. */
  readonly probing: boolean;
  /** The time at which the follower last replied in this term. */
  readonly heardAt: Millis;
  /** The time at which match last increased, or the first entries without a reply were sent. Messages much older than that were lost. */
  readonly movedAt: Millis;
  /** The newest heartbeat round that the follower answered. */
  readonly round: number;
  /** The last commit index that was sent to the follower. */
  readonly sentCommit: LogIndex;
  /** While this is set, the follower's replies do not count. */
  readonly repair: Repair | null;
}

export interface InflightLimits {
  readonly inflightMax: number;
  readonly inflightBytesMax: number;
}

const NONE: readonly InFlight[] = [];

export function newProgress(next: LogIndex, at: Millis): Progress {
  return {
    state: 'probe',
    match: 0,
    next,
    inflight: NONE,
    probing: false,
    heardAt: at,
    movedAt: at,
    round: 0,
    sentCommit: 0,
    repair: null,
  };
}

/** True if another message with entries may be sent. */
export function hasRoom(progress: Progress, limits: InflightLimits): boolean {
  if (progress.state === 'probe') return !progress.probing;
  if (progress.state === 'snapshot') return false;
  const { inflight } = progress;
  if (inflight.length === 0) return true;
  return (
    inflight.length < limits.inflightMax &&
    inflight.reduce((sum, { bytes }) => sum + bytes, 0) < limits.inflightBytesMax
  );
}

/** True if a message to the follower still has no reply. */
export function awaitsReply(progress: Progress): boolean {
  return progress.probing || progress.inflight.length > 0;
}

/** Lists the same keys as `newProgress`, one by one: in V8 this is many times faster than a spread. */
function copyOf(progress: Progress): { -readonly [Key in keyof Progress]: Progress[Key] } {
  return {
    state: progress.state,
    match: progress.match,
    next: progress.next,
    inflight: progress.inflight,
    probing: progress.probing,
    heardAt: progress.heardAt,
    movedAt: progress.movedAt,
    round: progress.round,
    sentCommit: progress.sentCommit,
    repair: progress.repair,
  };
}

/** A message with entries up to `last`, and with the commit index, was sent. */
export function sent(progress: Progress, last: LogIndex, at: Millis, commit = progress.sentCommit): Progress {
  const after = copyOf(progress);
  if (!awaitsReply(progress)) after.movedAt = at;
  after.sentCommit = commit;
  if (progress.state === 'probe') after.probing = true;
  else {
    after.next = last + 1;
    after.inflight = [...progress.inflight, { last, bytes: 0 }];
  }
  return after;
}

/** The commit index was sent. */
export function commitSent(progress: Progress, commit: LogIndex): Progress {
  const after = copyOf(progress);
  after.sentCommit = commit;
  return after;
}

/** The follower replied. */
export function heard(progress: Progress, at: Millis): Progress {
  const after = copyOf(progress);
  after.heardAt = at;
  return after;
}

/** The follower answered this heartbeat round. */
export function answeredRound(progress: Progress, heardAt: Millis, round: number): Progress {
  const after = copyOf(progress);
  after.heardAt = heardAt;
  after.round = round;
  return after;
}

/** Corrects the message in flight that includes the entry `last`: it really ends at `last`, and has `bytes` of payload. */
export function withMessageSize(progress: Progress, last: LogIndex, bytes: number): Progress {
  const position = progress.inflight.findIndex((message) => message.last >= last);
  const message = progress.inflight[position];
  // The follower has replied meanwhile, or the entries were sent again.
  if (message === undefined) return progress;
  const isCut = message.last > last;
  const after = isCut ? NONE : progress.inflight.slice(position + 1);
  const inflight = [...progress.inflight.slice(0, position), { last, bytes }, ...after];
  return { ...progress, inflight, next: isCut ? last + 1 : progress.next };
}

/** The follower holds all entries up to `index`. An old reply changes only `heardAt`. */
export function matched(progress: Progress, index: LogIndex, at: Millis): Progress {
  const { state, match } = progress;
  const hasInstalled = state === 'snapshot' && index + 1 >= progress.next;
  if (!hasInstalled && !(state === 'probe' && index >= match) && index <= match) return heard(progress, at);
  const after = copyOf(progress);
  after.match = index;
  after.heardAt = at;
  after.movedAt = at;
  if (hasInstalled || state === 'probe') {
    after.state = 'replicate';
    after.next = index + 1;
    after.inflight = NONE;
    after.probing = false;
    return after;
  }
  const first = progress.inflight.findIndex(({ last }) => last > index);
  after.inflight = first === -1 ? NONE : progress.inflight.slice(first);
  after.next = Math.max(progress.next, index + 1);
  return after;
}

/** A message was rejected or lost: send one message at a time, starting at `next`. */
export function probeFrom(progress: Progress, next: LogIndex): Progress {
  return { ...progress, state: 'probe', next: Math.max(progress.match + 1, next), inflight: NONE, probing: false };
}

/** After a new connection: messages on the old one are lost. `match` remains valid. */
export function reconnected(progress: Progress): Progress {
  if (progress.state === 'probe') return { ...progress, probing: false };
  // Snapshots are sent on a connection of their own, but `installSnapshot` is not.
  if (progress.state === 'snapshot') return progress.probing ? probeFrom(progress, progress.match + 1) : progress;
  return { ...progress, next: progress.match + 1, inflight: NONE };
}
