// The interface of an additional storage for rows, such as Redis. It rejects writes of an old leader.
//
// Invariants of every implementation
//   1. The rows of a host and its other data change together, or not at all.
//   2. The store has a position for each host (`RowPosition`). A write is refused if that is not the one that the writer expects, or was
//      written in a later term. So data lost in a restart, a flush or a failover is noticed at the next write.
//   3. After an error, the write may or may not have been made. Repeating it is harmless, because of the position.
//   4. Data of another cluster is ignored and overwritten, but only if that cluster has not seen the host for a while.
import type { ClusterId, HostId, LogIndex, Term } from '../../../core/base/ids.ts';

/** Identifies the shard leader that makes a write. */
export interface Writer {
  readonly cluster: ClusterId;
  readonly term: Term;
  /** The time by which rows expire, in seconds since 1970; default: that of the store's clock. */
  readonly now?: number;
}

/** The last log entry whose rows are written for a host, and the term of the writer. */
export interface RowPosition {
  readonly term: Term;
  readonly index: LogIndex;
  /** The second of the host's newest row; null if it has none. */
  readonly newest: number | null;
}

export interface RowOfSecond {
  /** Seconds since 1970. */
  readonly second: number;
  /** The samples of that second as JSON. */
  readonly data: string;
}

export interface HostWrite {
  readonly host: HostId;
  /** The log index of the position that the store should have now; null if it should have nothing of this host. */
  readonly before: LogIndex | null;
  /** The log index of the position after the write. */
  readonly after: LogIndex;
  /** In seconds since 1970. */
  readonly lastSeen: number;
  /** True if all that the store has of the host is removed first, because the host was deleted since. */
  readonly isAnew?: boolean;
  /** The rows to write. Empty data deletes a row. `write` copies the data before it returns. */
  readonly rows: readonly { readonly second: number; readonly data: Uint8Array }[];
  /** Other changed fields of the host: name, value, name, value and so on. */
  readonly fields: readonly string[];
}

/** A refused write, with the position that the store has instead of the expected one. */
export interface RefusedWrite {
  readonly host: HostId;
  readonly position: RowPosition | null;
  /** Another cluster that writes the rows of this host; '' if there is none. */
  readonly otherCluster: string;
}

/** Existing data to read before a write: the samples of a second, or the descriptions of the series. */
export interface ExistingKey {
  readonly host: HostId;
  readonly what: number | 'series';
}

/** Called once, never synchronously. If there is no error, there is a result. */
export type Done<T> = (error: Error | null, result: T) => void;

export interface RowStore {
  /** Writes the rows of one or more hosts, as the leader of their shard. */
  write(writer: Writer, writes: readonly HostWrite[], done: Done<readonly RefusedWrite[]>): void;
  /** The positions in the order of the hosts; null if this cluster has written nothing of a host. */
  positions(cluster: ClusterId, hosts: readonly HostId[], done: Done<readonly (RowPosition | null)[]>): void;
  /** Reads data from the primary; null if there is none. */
  readExisting(wanted: readonly ExistingKey[], done: Done<readonly (string | null)[]>): void;
  /** The samples of one second; null if there are none. */
  readSecond(host: HostId, second: number, done: Done<string | null>): void;
  /** The rows in a range, including both ends, oldest first. If there are fewer than `limit`, there are no more. */
  range(host: HostId, fromSecond: number, toSecond: number, limit: number, done: Done<readonly RowOfSecond[]>): void;
  /** The seconds for which rows were written, like `range`. The store may have evicted some of these rows. */
  seconds(host: HostId, fromSecond: number, toSecond: number, limit: number, done: Done<readonly number[]>): void;
  /** The hosts that were seen recently enough to have rows, sorted by name. */
  hosts(done: Done<readonly HostId[]>): void;
  /** All fields of a host; null if it is unknown. @param only the fields that the caller needs. The others may be left out. */
  host(host: HostId, done: Done<Readonly<Record<string, string>> | null>, only?: readonly string[]): void;
}
