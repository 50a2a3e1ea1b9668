// The events of a group member. Each carries `at`, the monotonic clock when it was delivered: the chart has no clock of its own.
import type { BrokerId, LogIndex, Millis, Term } from '../../core/base/ids.ts';
import type { Conditions } from './conditions.ts';
import type { ReadId } from './effects.ts';
import type { MembershipTarget, PlacedConfiguration } from './membership.ts';
import type { RaftMessage } from './messages.ts';

/**
 * The state of the link to the leader's broker. Heartbeats between brokers replace those of quiet groups
 * (actors/cluster/peers/broker-heartbeats.ts). The chart does not see those heartbeats; it gets this state with the events that need it.
 */
export interface LinkState {
  /** The time at which the leader last confirmed that it leads this term. Time in which this process was paused does not count as silence. */
  readonly heardAt: Millis;
  /** Silences up to this long are normal on this link at the moment. */
  readonly normalSilenceMs: Millis;
  /** The link watches the leader, and sends `link.silent` as soon as it no longer hears from it. */
  readonly watched: boolean;
}

/** The broker of a follower has confirmed, in reply to a heartbeat between brokers, that the follower still follows this leader. */
export interface Confirmation {
  /** The time at which that heartbeat was sent. */
  readonly at: Millis;
  /** True if that is recent, so this group does not need a heartbeat of its own. */
  readonly isRecent: boolean;
}

interface Timed {
  readonly at: Millis;
  /** Comes with vote requests, timers and `link.silent`. */
  readonly link?: LinkState | undefined;
  /** With `installSnapshot`: the last entry of the newest durable snapshot here, and the configuration at that entry. */
  readonly snapshotIndex?: LogIndex;
  readonly snapshotConfiguration?: PlacedConfiguration | undefined;
  /** With `append`: the configurations among its entries. */
  readonly configurations?: readonly PlacedConfiguration[];
}

export type RaftEvent = Timed &
  (
    | RaftMessage
    /** Append `count` entries, with `bytes` of payload in total, if this member leads. A refusal names the `ticket`. */
    | { readonly type: 'propose'; readonly ticket: number; readonly count: number; readonly bytes: number }
    /** All writes up to the entry (index, term) are durable. */
    | { readonly type: 'log.synced'; readonly index: LogIndex; readonly term: Term }
    | { readonly type: 'applied'; readonly index: LogIndex }
    /** Entries up to `through` can leave the log: they are applied, and a durable snapshot covers them. */
    | { readonly type: 'compact'; readonly through: LogIndex }
    /** `sendSnapshot` has ended. `index`: the last entry of the snapshot that the peer now has on disk; null if it failed. */
    | {
        readonly type: 'snapshot.sent';
        readonly peer: BrokerId;
        readonly term: Term;
        readonly index: LogIndex | null;
      }
    /** Change the members of the group. `seen`: the index of the configuration that the request is based on. */
    | {
        readonly type: 'changeMembership';
        readonly ticket: number;
        readonly seen: LogIndex;
        readonly target: MembershipTarget;
      }
    /** The group is new and has never acknowledged anything, so this member's disk cannot have lost anything (repair.ts). */
    | { readonly type: 'trusted' }
    /** Another broker knows that this member's disk is an old copy (repair.ts). */
    | { readonly type: 'distrusted' }
    /** The links or the disk have become slower or faster, or the disk has filled up or has space again. */
    | { readonly type: 'measured'; readonly conditions: Conditions }
    /** Transfer leadership. */
    | { readonly type: 'transfer'; readonly to: BrokerId }
    /** The committed configuration no longer has this leader as a voter. */
    | { readonly type: 'membership.left' }
    /** The broker's heartbeat tick. All groups share it, so that one frame per peer carries all their heartbeats. */
    | {
        readonly type: 'beat';
        readonly confirmations?: Readonly<Record<string, Confirmation>>;
        /** The time for which this process was paused since the last beat. It does not count as silence of others. */
        readonly pausedMs?: Millis;
        /** Followers may be silent for this long, if it is more than the longest election timeout. */
        readonly normalSilenceMs?: Millis;
        /** The time since the current write to the log began. */
        readonly diskPendingMs?: Millis;
      }
    /** The peer closed the connection: its process probably died. */
    | { readonly type: 'peer.closed'; readonly peer: BrokerId }
    | { readonly type: 'peer.opened'; readonly peer: BrokerId }
    /**
     * The link that watched the leader no longer hears from it. `lastHeardAt` is -Infinity if the leader itself said that it no longer
     * leads, or if its process has restarted.
     */
    | { readonly type: 'link.silent'; readonly lastHeardAt: Millis }
    | { readonly type: 'read'; readonly read: ReadId }
    /** An append message to `peer` ended at `lastIndex`, possibly earlier than requested, and had `bytes` of payload. */
    | {
        readonly type: 'append.sent';
        readonly peer: BrokerId;
        readonly term: Term;
        readonly lastIndex: LogIndex;
        readonly bytes: number;
      }
  );
