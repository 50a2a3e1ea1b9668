// The messages that transfer a snapshot. The gRPC transport encodes them as proto/vedette/v1/snapshot.proto; in memory and in the
// simulator they are passed as objects.
import type { BrokerId, Term } from '../core/base/ids.ts';

/** The sender's first message. */
export interface SnapshotOffer {
  readonly kind: 'offer';
  readonly from: BrokerId;
  readonly to: BrokerId;
  /** The term of the leader that sends the snapshot. */
  readonly term: Term;
  /** An encoded SnapshotHeader. */
  readonly header: Uint8Array;
  readonly chunks: number;
  /** The size of all chunks. */
  readonly bytes: number;
}

/** The receiver can take more chunks. The first grant also says which chunk to start with. */
export interface SnapshotGrant {
  readonly kind: 'grant';
  /** The first chunk to send. Only used in the first grant of a stream. */
  readonly next: number;
  readonly chunks: number;
}

export interface SnapshotChunk {
  readonly kind: 'chunk';
  readonly number: number;
  readonly crc: number;
  readonly payload: Uint8Array;
}

/** The receiver's last message: the snapshot is durable, or the reason why it was refused. */
export interface SnapshotEnd {
  readonly kind: 'end';
  readonly installed: boolean;
  readonly reason: string;
}

export type SnapshotMessage = SnapshotOffer | SnapshotGrant | SnapshotChunk | SnapshotEnd;
