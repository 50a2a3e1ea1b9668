// Limits of the storage in Redis.
import { MIB } from './units.ts';

export const redis = {
  /** Hosts in one result whose aggregates are written, and fields per host. If a host has more fields, they are all deleted first. */
  aggregatesMax: 100,
  aggregateFieldsMax: 1_000,
  /**
   * The reductions that a broker caches in Redis, with `?read=redis`. At a limit, the one that was not used for longest is dropped, and a larger
   * result is not cached. Each applied entry is compared with all of them, which limits their number. A result of 2 MiB has the 60 series of
   * an agent in 800 steps.
   */
  cache: { resultsMax: 256, resultBytesMax: 2 * MIB, bytesMax: 16 * MIB, ttlMs: 15 * 60_000 },
  /** Rows that expire within this time are not read from Redis, because it expires them by its own clock. */
  expiresSoonMs: 5_000,
  /** The timeout of an attempt to connect. */
  attemptMs: 10_000,
  /** For this time after the primary was lost, a new one is searched for without backoff. */
  failoverMs: 10_000,
  /** Backoff after a failure, and the delay between attempts while a new primary is searched for. */
  retryBaseMs: 100,
  retryMaxMs: 5_000,
  retrySoonMs: 250,
  /** Writes count as working again when none was refused for this time. It is longer than the delay before a refused write is repeated. */
  recoveredAfterMs: 3_000,
  /** After a connection has worked for this time, the backoff starts again from its minimum. */
  steadyMs: 10_000,
  /** The interval at which a connection is pinged. */
  pingMs: 1_000,
  /** Connections of a broker to the primary, and the same number to replicas. */
  connectionsMax: 4,
  /** Another connection is opened when each has this many bytes of commands in flight. */
  busyBytes: 1 * MIB,
  /** An additional connection is closed when it has been idle for this time. */
  idleMs: 60_000,
  /** Bytes of commands in flight on one connection. At the limit commands are refused with RESOURCE_EXHAUSTED. */
  inflightBytesMax: 16 * MIB,
  /** About how many values one batch of a shard has. A single log entry may have more. */
  batchValues: 8_000,
  /**
   * A batch with a part of a host's series waits a millisecond for so many of them, up to the second value. That is about as long as writing the
   * row again would take.
   */
  gatherSeriesPerMs: 100,
  gatherMaxMs: 1_000,
  /**
   * After a long merge, such a batch waits so many times as long as the merge took, which leaves nine tenths of the time to other work. It waits
   * at most a millisecond for so many series: 20 s for the largest host, and hardly at all for a small one.
   */
  restFactor: 9,
  restSeriesPerMs: 10,
  /**
   * The names and values of one row, and the descriptions of a host's series. It suffices for 200,000 series with names of 300 characters. A larger
   * row only says that it is too large, and further descriptions are left out. The broker warns of both.
   */
  rowBytesMax: 64 * MIB,
  /** The maximum backoff between attempts to write a shard's rows. */
  writeRetryMaxMs: 2_000,
  /** The interval at which the positions of all hosts are compared. Only this finds lost rows of hosts that are silent. */
  comparePositionsMs: 5_000,
  /** A query waits this long for pending writes, and then this long for Redis. After that, the brokers' own rows are used. */
  catchUpMs: 300,
  readMs: 300,
  /** Seconds of one host in one response. The next page has the rest. */
  readSecondsMax: 1_000,
  /** Queries parse what they read without a pause. So they read about this many values at once, and leave Redis out for a host with more series, … */
  readValuesMax: 60_000,
  readSeriesMax: 20_000,
  /** … or if the rows or the descriptions are longer than this. */
  readBytesMax: 16 * MIB,
  /** The interval at which expired hosts are removed from the index of all hosts. */
  tidyMs: 10_000,
  /** If another cluster wrote a host's rows, but has not seen the host for this time, this cluster takes over. */
  otherSilentMs: 15_000,
} as const;
