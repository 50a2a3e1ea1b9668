// Limits of the files in which a broker keeps older samples: of writing, reading and copying them.
import { KIB, MIB } from './units.ts';

/** The history: older rows, on disk. */
export const history = {
  /** The rows of each hour become a file. With more values than this, summed over all shards, the file is written early. */
  partValuesMax: 16 * MIB,
  /** A shard's share of `partValuesMax` is at least this. */
  partValuesMin: 128 * KIB,
  /** A file of live samples grows beyond that share until it has this many values for each series, or all of `partValuesMax`, … */
  partSeriesValues: 256,
  /** … or until writing it takes about this much memory. */
  partMemoryBytes: 512 * MIB,
  /** An import pauses while the values of this many large files of a shard wait to be written. So it keeps at most 1 GB in the log. */
  importWaitingParts: 2,
  /** An import or a backfill is refused once the files of a broker take this share of `--retention-bytes`. The rest is for live samples. */
  oldSamplesShare: 0.8,
  /** It pauses while the samples that are not in files yet could, without any compression, fill more than this share. */
  unwrittenShare: 0.95,
  /** Meanwhile, the brokers are asked for their sizes at this interval, and have this long to answer. */
  roomMs: 1_000,
  /** After this time, a broker that answers is taken to count the samples that a quorum has acknowledged. */
  roomLagMs: 2_000,
  /** `history-removed-early` fires for this long after a removal. A merged file has up to a day, so removals may be a day apart. */
  removedEarlyMs: 25 * 60 * 60_000,
  /** The size of a message with rows for the history process. Encoding one holds the broker for a few milliseconds. */
  chunkBytes: 1 * MIB,
  /** The samples of one series that a query reads from files. They take 256 MB. That is seven years, a sample every 15 s. */
  samplesMax: 16_000_000,
  /** The samples that one selector reads from files in place of rollups, in about 5 processor seconds. Beyond this, rollups give an estimate. */
  exactSamplesMax: 600_000_000,
  /** The directories and pages of blocks that a broker keeps (history/blocks/block-cache.ts). That is a week of about 50 exporters. */
  indexBytes: 32 * MIB,
  /** The definitions of series in blocks that a broker keeps. That is about 25,000 different sets of labels. */
  definitionBytes: 24 * MIB,
  /** A query holds about this much of its chunks at a time. */
  loadBytes: 2 * MIB,
  /** Reads of blocks at the same time. They leave half of the threads of Node.js to the log. */
  readsAtOnce: 2,
  /** Aggregates over at least this time are computed from the summaries of each minute (history/rollup.ts). */
  minutesFromMs: 60 * 60 * 1000,
  /** A query for rows that are older than this may have to read files, … */
  longMs: 60 * 60 * 1000,
  /** … so its timeout is this many times longer. */
  timeoutFactor: 8,
  /** While a shard moves: the interval at which its replicas are asked whether they have its files, and the time for which a yes is valid. */
  readyAskMs: 500,
  readyValidMs: 5_000,
  /** The interval at which small files are merged, and expired ones deleted. */
  tidyMs: 60_000,
  /** The amount of data that is read at the same interval, to find damaged files. */
  scrubBytes: 64 * MIB,
  /** A damaged file is read again after 1, 2, 4, … of these intervals, and at least once in so many. */
  rereadRoundsMax: 1_024,
  /** A query gives up a block of which the disk cannot read this many pieces. */
  unreadablePiecesMax: 128,
  /** The process that writes files ends when it has been idle for this long. */
  idleMs: 60_000,
  /** Beside a broker with this much resident memory, it waits for the next hour's files, because each start makes that broker pause. */
  largeBytes: 512 * MIB,
  largeIdleMs: 65 * 60_000,
  /** It is killed if a write takes longer. Nobody waits for writes, and on a busy host they come last. */
  writeMs: 10 * 60_000,
  restartBaseMs: 100,
  restartMaxMs: 10_000,
  /** Queries that read files at the same time, and those that wait. */
  queries: { atOnce: 3, waitingMax: 256 },
  /** A query that has waited for its turn for longer is refused, because its caller would give up before it ends. */
  waitMs: 10_000,
  /** A query that needs rows from the log reads it in sections of this many values, and skips those with newer rows only. */
  sectionValues: 32 * KIB,
  /** Memory for DuckDB while it converts or exports a file. The whole process uses about 2.5 times as much. */
  writeMemoryBytes: 128 * MIB,
  /** Memory and threads for `vedette sql`. */
  sqlThreads: 2,
  sqlMemoryBytes: 1024 * MIB,
  /** The size of one piece when a file is copied to another broker, and the timeout for it. */
  copyBytes: 1 * MIB,
  copyMs: 10_000,
  /** A replica asks its leader for a new file at growing intervals. A file takes about a second, and those of all shards are due at once. */
  leaderAskMinMs: 250,
  leaderAskMaxMs: 2_000,
  /** After this time, the replica writes the file itself. */
  leaderWaitMs: 60_000,
  /** The backoff between attempts to write a file, or to copy the files of a shard. */
  retryBaseMs: 1_000,
  retryMaxMs: 60_000,
} as const;
