// Interfaces for sending snapshots to other brokers.
import type { Observable } from 'rxjs';
import type { BrokerId, Term } from '../../../../core/base/ids.ts';
import type { SnapshotMessage } from '../../../../streams/snapshot-message.ts';
import type { Wire } from '../../../../streams/wire.ts';
import type { StoredSnapshot } from '../../../base/stores/snapshots/snapshots.ts';

export interface SnapshotDelivery {
  readonly to: BrokerId;
  /** The term of the sending leader. */
  readonly term: Term;
  readonly snapshot: StoredSnapshot;
  /** Called before each chunk. If it returns false, the transfer is cancelled. */
  readonly isWanted: () => boolean;
  /** Called once, never synchronously. `arrived` is true if the receiver has the snapshot on disk. A failed transfer can be resumed. */
  readonly done: (arrived: boolean) => void;
}

export interface SnapshotTransfers {
  send(delivery: SnapshotDelivery): void;
}

/** Each snapshot has its own connection, so that it never delays heartbeats. */
export interface SnapshotTransport {
  /** Starts to connect. If that fails, or the connection breaks, the inbox fails. */
  dial(address: string): Wire<SnapshotMessage>;
  /** Streams that other brokers opened. */
  readonly accepted: Observable<Wire<SnapshotMessage>>;
}
