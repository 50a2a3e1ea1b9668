// The state of a host in the store, as the writer of its shard knows it.
import type { HostRecord, Schema } from '../../../core/data/model/frame.ts';
import type { LogIndex, Millis } from '../../../core/base/ids.ts';
import type { RowPosition } from './row-store.ts';

export interface WrittenHost {
  /** The log index of the expected position in the store; null if it has nothing of the host; `NOT_KNOWN` after a refused write. */
  readonly index: LogIndex | null;
  /** All rows of the host up to this entry are written, or do not have to be. */
  readonly done: LogIndex;
  /** The second of its newest row in the store; -Infinity if there is none. */
  readonly newest: number;
  /** The host record that was written last. */
  readonly record: HostRecord | null;
  /** The descriptions of its series in the store; null if they are not known yet, or too long to keep. */
  readonly series: string | null;
  /** Schemas whose series are all described in the store. */
  readonly schemas: WeakSet<Schema>;
  /** Another cluster writes this host, so it is not written until this time, by the monotonic clock. 0 if it is not blocked. */
  readonly blockedUntil: Millis;
  readonly otherCluster: string;
}

/** @param from if the store has no position for the host, writing starts after this entry. */
export function writtenUpTo(position: RowPosition | null, from: LogIndex): WrittenHost {
  return {
    index: position?.index ?? null,
    done: position?.index ?? from,
    newest: position?.newest ?? Number.NEGATIVE_INFINITY,
    record: null,
    series: position === null ? '' : null,
    schemas: new WeakSet(),
    blockedUntil: 0,
    otherCluster: '',
  };
}

/** The position in the store was not the expected one, and must be read again. */
export const withUnknownIndex = (host: WrittenHost): WrittenHost => ({ ...host, index: NOT_KNOWN });
const NOT_KNOWN: LogIndex = -1;

/** The state of a host that must not be written until the given time. After that, all its rows are written. */
export const blockedHost = (until: Millis, otherCluster: string): WrittenHost => ({
  ...writtenUpTo(null, Number.POSITIVE_INFINITY),
  blockedUntil: until,
  otherCluster,
});
