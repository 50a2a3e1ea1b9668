// Sends the rows of one shard to another system by Prometheus's remote write, while this broker leads the shard. Controlled by the chart in
// src/machines/row-writer.ts.
//
//   log of the shard ────────────────────┬─▶ sample-collector.ts ─▶ request-sender.ts ─▶ accepted ─▶ the position moves
//   files, if entries have left the log ─┘                                                           └─ every few seconds ─▶ control group
//
// Invariants
//   1. Every row that passes the filter is sent at least once, or a warning says that it was not.
//   2. Rows are sent in the order of the log, and those from files in the order of time. A new leader starts at the saved position, so it may
//      repeat the last seconds.
//   3. After a failure, the same request is sent again. A receiver may have stored it, and would refuse new samples along with the repeated ones.
import { describeError, unavailable } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';
import { runRowWriter } from '../../cluster/shard/run-row-writer.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { LedShardWriter } from '../../cluster/shard/shard-writers.ts';
import { createRequestSender, type SendWriteRequest } from './request-sender.ts';
import {
  createSampleCollector,
  type SampleCollector,
  type SampleCollectorPorts,
  type SentPosition,
} from './sample-collector.ts';

export interface RemoteWriterPorts extends ActorPorts, SampleCollectorPorts {
  readonly id: string;
  readonly readers: ShardReaders;
  readonly send: SendWriteRequest;
  /** Resolves when `savedPosition` is up to date. After a restart, that takes a moment. */
  readonly caughtUp: () => Promise<void>;
  /** The position in the control group; null if remote write has just been turned on. */
  readonly savedPosition: () => SentPosition | null;
  readonly savePosition: (position: SentPosition) => void;
}

const backoff = { baseMs: limits.remoteWrite.retryBaseMs, maxMs: limits.remoteWrite.retryMaxMs };

export function createRemoteWriter(ports: RemoteWriterPorts): LedShardWriter {
  const { id, shard, readers, clock, random, inspector } = ports;
  const { term } = shard.raft.status;
  const stopping = new AbortController();
  const { signal } = stopping;
  /** Where this leader began; null until the control group has said so. */
  let start: SentPosition | null = null;
  let collector: SampleCollector | null = null;
  const machine = runRowWriter({ id, clock, random, inspector, locate, take, write, backoff });
  const sender = createRequestSender(ports, machine, signal);

  /** Starts to read after the last entry that was sent. After a failure, the collector goes on where it is. */
  function locate(): void {
    if (start === null) return loadStart();
    collector ??= openCollector(start);
    clock.defer(() => machine.sendEvent('located'));
  }

  function loadStart(): void {
    ports.caughtUp().then(
      () => {
        if (signal.aborted) return;
        start = ports.savedPosition() ?? [shard.firstReadable - 1, 0];
        locate();
      },
      (error: unknown) =>
        machine.fail(unavailable(`the cluster cannot say where to continue: ${describeError(error)}`)),
    );
  }

  /** Returns null if this broker no longer has a replica of the shard. */
  function openCollector(from: SentPosition): SampleCollector | null {
    const [after, coveredMs] = from;
    const reader = readers.open(shard.id, {
      from: { after, coveredMs },
      ready: () => machine.sendEvent('newEntries'),
      failed: (error) => machine.fail(error),
    });
    return reader === null ? null : createSampleCollector(ports, { reader, start: from, machine, signal });
  }

  function take(): void {
    if (sender.isBusy()) machine.sendEvent('taken');
    else collector?.take();
  }

  function write(): void {
    if (collector !== null && !sender.isBusy()) sender.begin(collector.finishDraft());
    sender.sendNext();
  }

  /** Saves the position in the control group, if it is ahead of the one there. */
  function save(): void {
    const position = collector?.position() ?? start;
    if (position === null) return;
    const [index, coveredMs] = position;
    const saved = ports.savedPosition();
    const isFurtherInFiles = collector?.isInFiles() === true && index === saved?.[0] && coveredMs > saved[1];
    if (saved === null || index > saved[0] || isFurtherInFiles) ports.savePosition(position);
  }

  return {
    shard,
    term,
    get problem() {
      return machine.reason();
    },
    get lagMs() {
      return collector?.lagMs() ?? 0;
    },
    get isLagKnown() {
      return collector?.isLagKnown() ?? false;
    },
    get rows() {
      return sender.rows();
    },
    wake: () => machine.sendEvent('newEntries'),
    poll: save,
    stop() {
      stopping.abort();
      machine.stop();
      collector?.stop();
      save();
    },
  };
}
