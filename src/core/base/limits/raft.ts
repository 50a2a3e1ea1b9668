// Limits of Raft groups: of the protocol, of the log on disk, and of snapshots.
import { KIB, MIB } from './units.ts';

export const raft = {
  /** Payload of one entry. A larger proposal is refused with INVALID_ARGUMENT. */
  entryBytesMax: 1 * MIB,
  /** Payload of one append message. A single larger entry is sent alone. */
  appendBytesMax: 512 * KIB,
  /** Append messages in flight to one peer. At the limit the leader waits for a response. */
  inflightMax: 64,
  /** Payload bytes in flight to one peer. */
  inflightBytesMax: 4 * MIB,
  /** Payload bytes that a leader has appended but not committed. Further proposals are refused with RESOURCE_EXHAUSTED. */
  uncommittedBytesMax: 32 * MIB,
  /** When the groups of a broker have applied entries for this time in one turn of the event loop, the rest waits for the next turn. */
  applyTurnMs: 40,
  /** If the rest of a turn was a pause, they get as much time as that, up to this. Otherwise a busy broker would acknowledge nothing. */
  busyApplyTurnMs: 1_000,
  /** Payload bytes, and entries, that a group applies at once. */
  applyBytesMax: 1 * MIB,
  applyEntriesMax: 1024,
  /** Entries in one `propose` event, which is one write. More proposals are split into several events. */
  proposeEntriesMax: 256,
  /** While proposals are in flight, new ones are collected for this time, or up to this size. */
  gatherMs: 2,
  gatherBytes: 256 * KIB,
  /** A follower keeps up if it lacks at most this many committed entries. */
  lagEntriesMax: 256,
  /** Bytes that wait for the disk, over all groups of a broker. At the limit proposals are refused with RESOURCE_EXHAUSTED. */
  pendingWriteBytesMax: 64 * MIB,
  /**
   * Entries of the control group that a broker applies although its full disk cannot take them, so that it still learns of revoked tokens.
   * Most have a few hundred bytes. At the limit it falls behind, as it does in the shards.
   */
  unwrittenControlEntriesMax: 50_000,
  /** Messages of one group that wait for the disk. At the limit the oldest is dropped, as a network may do. */
  unsyncedMessagesMax: 1024,
  /** A leader gives up leadership if a write to its disk takes longer than this, plus twice the time of its usual write. */
  diskTimeoutMs: 2_000,
  /** The only voter of a group waits this many times as long. */
  onlyVoterFactor: 10,
  /** Timeouts grow with the measured round trips and writes. Longer ones count as this long. */
  measuredMaxMs: 10_000,
  /** Reads that were sent to the leader, and transfers of leadership, fail after this many election timeouts, each with time for a reply. */
  answerTimeouts: 2,
  /** Linearizable reads that wait, per group. At the limit they are refused with RESOURCE_EXHAUSTED. */
  readsMax: 10_000,
} as const;

/** The log store of a broker. */
export const log = {
  /** When a segment (a file of the log) has reached this size, the next one is started. */
  segmentBytes: 64 * MIB,
  /** Payload bytes in one batch, and so per sync. The rest waits for the next batch. */
  batchBytesMax: 8 * MIB,
  /** Zeros written ahead of the batches. A sync is faster when the file does not grow. 0 turns this off. */
  preallocateBytes: 1 * MIB,
  /** Payload bytes of the newest entries, kept in memory. Older entries are read from disk. */
  cacheBytes: 16 * MIB,
  /** Entries that are older than this leave the cache at the next write. Followers and subscribers that keep up need them for a few seconds. */
  cacheMs: 30_000,
  /**
   * The log may take twice the size of the entries it needs, plus this many segments. Beyond that, the cleaner (actors/base/stores/log/cleaner.ts)
   * copies the entries that are still needed out of the oldest segment, so that it can be removed.
   */
  spareSegments: 4,
  /** About how many payload bytes the cleaner copies at once. Other writes wait no longer than for one copy. */
  copyBytes: 1 * MIB,
  /** The size of a broker's Raft log on disk. At the limit, writes are refused with RESOURCE_EXHAUSTED. */
  bytesMax: 20 * 1024 * MIB,
  /** With less free space on its disk, a broker refuses writes. What it has accepted before can still be written. */
  reserveBytes: 256 * MIB,
  /** The free space is checked at most this often. */
  freeCheckMs: 1_000,
} as const;

/** Snapshots of a group's state, and how much of the log stays after them. */
export const snapshots = {
  /** A snapshot is taken after this many applied bytes, or after the size of the last snapshot if that is more. */
  everyBytes: 32 * MIB,
  /** Small entries bring it sooner: after this many, if applying them takes as long as reading the last snapshot. */
  everyEntries: 8_192,
  /** Reading and applying an entry takes about as long as this many more bytes in it would. */
  entryCostBytes: 4 * KIB,
  /** Applied entries stay in the log for this time, for subscribers that read it, … */
  horizonMs: 15 * 60 * 1000,
  /** … up to this size, … */
  tailBytesMax: 128 * MIB,
  /** … but at least this much, for members that were away for a moment. */
  tailBytesMin: 1 * MIB,
  /** About the payload of one chunk. A single host may need a larger one. */
  chunkBytes: 256 * KIB,
  /** Chunks in flight to one receiver. Both sides keep them in memory. */
  windowChunks: 4,
  /** Snapshots that a broker sends, and receives, at the same time. Further sends wait for their turn; further offers are refused. */
  sendsMax: 2,
  receivesMax: 2,
  /** A transfer is given up when the other side has been silent for this time. */
  timeoutMs: 10_000,
  /** Chunks of an interrupted transfer are kept for this time, so that the next attempt can continue. */
  partialMs: 60_000,
} as const;
