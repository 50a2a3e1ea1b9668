// The unacknowledged batches of one agent's session. Each is split into parts, which the router brings to the leaders of their shards. A
// batch is acknowledged when all its parts are stored, and all batches before it.
import type { VedetteError } from '../../../core/base/errors.ts';
import type { Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { RowProposal } from '../../cluster/shard/row-proposal.ts';
import type { CheckedBatch } from './batch-check.ts';
import type { Gatherer } from './gatherer.ts';
import type { SessionAnswers } from './session-answers.ts';

export interface SessionBatches {
  /** The number that the next batch must have. */
  nextSequence(): number;
  /** Takes the next batch, and sends its rows to the shards. */
  submit(batch: CheckedBatch): void;
  isEmpty(): boolean;
  /** True if the batches and their bytes are both below half of their limits. */
  isDrained(): boolean;
  /** Stops waiting for the shards. Rows that have reached a leader may still be stored. */
  cancel(): void;
}

export interface SessionBatchesPorts {
  /** The id of the session's statechart: BROKER/session/N. */
  readonly machineId: string;
  readonly router: Gatherer;
  readonly clock: Clock;
  /** Called when the number of unacknowledged bytes changes. @param bytes the difference. */
  readonly addWaitingBytes: (bytes: number) => void;
  /** Called when a batch is acknowledged. @param tookMs the time since it arrived. */
  readonly acked: (rows: number, tookMs: Millis) => void;
}

interface BatchListener {
  /** The batches or their bytes have reached their limit. */
  full(): void;
  /** Batches are stored. @param response has what the agent must know about them. */
  stored(response: vedette.v1.IReportResponse): void;
  /** The router has given up on a part. */
  failed(error: VedetteError): void;
}

interface PendingBatch extends Omit<CheckedBatch, 'parts'> {
  readonly sequence: number;
  readonly receivedAt: Millis;
  /** The number of its proposals (batch-split.ts) that are not stored yet. */
  partsLeft: number;
}

const { windowBatches, sessionBytesMax } = limits.ingest;

export function createSessionBatches(
  ports: SessionBatchesPorts,
  answers: Pick<SessionAnswers, 'noteStored'>,
  listener: BatchListener,
): SessionBatches {
  const { router, clock } = ports;
  const pending: PendingBatch[] = [];
  const cancels = new Set<() => void>();
  let newestSequence = 0;
  let waitingBytes = 0;

  function submitPart(shard: ShardId, proposal: RowProposal, batch: PendingBatch): void {
    const settle = (error: VedetteError | null) => {
      cancels.delete(cancel);
      if (error !== null) return listener.failed(error);
      batch.partsLeft--;
      acknowledge();
    };
    const cancel = router.submit(shard, proposal, settle, ports.machineId);
    cancels.add(cancel);
  }

  /** Acknowledges the batches before the first one that is not stored yet. */
  function acknowledge(): void {
    const rejections: vedette.v1.IRejection[] = [];
    const unknownSchemas = new Set<number>();
    let ackedBatches = 0;
    for (let first = pending[0]; first !== undefined && first.partsLeft === 0; first = pending[0]) {
      pending.shift();
      const tookMs = clock.monotonic() - first.receivedAt;
      const bytesBefore = waitingBytes;
      waitingBytes -= first.bytes;
      ports.addWaitingBytes(-first.bytes);
      ports.acked(first.rows, tookMs);
      answers.noteStored(first, newestSequence, tookMs, bytesBefore);
      for (const rejection of first.rejections) rejections.push(rejection);
      for (const id of first.unknownSchemas) unknownSchemas.add(id);
      ackedBatches++;
    }
    if (ackedBatches > 0) listener.stored({ rejections, unknownSchemas: [...unknownSchemas] });
  }

  return {
    nextSequence: () => newestSequence + 1,
    submit({ parts, ...checked }) {
      const sequence = ++newestSequence;
      const batch: PendingBatch = { ...checked, sequence, receivedAt: clock.monotonic(), partsLeft: parts.length };
      pending.push(batch);
      waitingBytes += batch.bytes;
      ports.addWaitingBytes(batch.bytes);
      for (const { shard, proposal } of parts) submitPart(shard, proposal, batch);
      if (batch.partsLeft === 0) acknowledge();
      if (waitingBytes >= sessionBytesMax || pending.length >= windowBatches) listener.full();
    },
    isEmpty: () => pending.length === 0,
    isDrained: () => waitingBytes < sessionBytesMax / 2 && pending.length < windowBatches / 2,
    cancel() {
      ports.addWaitingBytes(-waitingBytes);
      for (const cancel of cancels) cancel();
    },
  };
}
