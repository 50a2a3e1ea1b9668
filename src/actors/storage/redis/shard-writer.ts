// Writes the rows of one shard from its log to a RowStore, while this broker leads it. The chart in src/machines/row-writer.ts decides which
// step comes next:
//
//   locate   log-position.ts     asks the store where to continue, at the start, after a failure, and from time to time
//   take     batch-gatherer.ts   gathers the next entries of the log into a batch
//   write    batch-sender.ts     merges the batch with what the store has, and writes it
import type { ClusterId, HostId, LogIndex, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { runRowWriter } from '../../cluster/shard/run-row-writer.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { LedShardWriter } from '../../cluster/shard/shard-writers.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import { createBatchGatherer } from './batch-gatherer.ts';
import { createBatchSender } from './batch-sender.ts';
import type { Batch } from './host-draft.ts';
import { createHostPositions } from './host-positions.ts';
import { createLogPosition } from './log-position.ts';
import { createRecentHosts } from './recent-hosts.ts';
import type { RowEncoder } from './row-json.ts';
import type { RefusedWrite, RowStore } from './row-store.ts';
import { WriterLag } from './writer-lag.ts';

export interface ShardWriterPorts extends ActorPorts {
  readonly id: string;
  readonly cluster: ClusterId;
  readonly shard: Shard;
  readonly readers: ShardReaders;
  readonly store: RowStore;
  readonly ttlMs: Millis;
  readonly encoder: RowEncoder;
  readonly warn: (message: string) => void;
}

export interface ShardWriter extends LedShardWriter {
  /** The last entry whose rows of this host should be in the store; null if unknown, or if there are none; -1 just after a refused write. */
  indexOf(host: HostId): LogIndex | null;
  /** Calls `done(true)` when everything applied so far is written, or `done(false)` after a timeout. Never synchronously. */
  caughtUp(done: (isWritten: boolean) => void): void;
}

const { retryBaseMs, writeRetryMaxMs, catchUpMs } = limits.redis;
const backoff = { baseMs: retryBaseMs, maxMs: writeRetryMaxMs };
const NO_BATCH: Batch = { drafts: [], after: 0 };

export function createShardWriter(ports: ShardWriterPorts): ShardWriter {
  const { id, shard, clock, random, inspector } = ports;
  const { term } = shard.raft.status;
  const stopping = new AbortController();
  const ready = () => machine.sendEvent('newEntries');
  const located = () => machine.sendEvent('located');
  const lag = new WriterLag(clock);
  const recent = createRecentHosts(shard, clock, ports.ttlMs);
  const hosts = createHostPositions(clock);
  const position = createLogPosition(ports, { hosts, recent, lag, located, ready, failed });
  const gatherer = createBatchGatherer({ shard, clock, hosts, recent, lag, ready });
  const { signal } = stopping;
  const sender = createBatchSender(ports, { term, recent, signal, mergedSlowly: gatherer.restAfter, answered, failed });
  const waiters = createWaiters(clock, position.through, ready);
  let batch = NO_BATCH;
  let rows = 0;
  const write = () => sender.write(batch);
  const machine = runRowWriter({ id, clock, random, inspector, locate, take, write, backoff });

  function locate(): void {
    gatherer.discard();
    position.locate();
  }

  function take(): void {
    const reader = position.reader();
    if (reader === null) return;
    const next = gatherer.take(reader);
    if (next === 'growing') return;
    if (next !== 'empty') {
      batch = next;
      return machine.sendEvent('taken');
    }
    position.advance(reader.position);
    if (reader.isBehind) return reader.readMore();
    lag.noteOldest(null);
    if (machine.failures() > 0) machine.sendEvent('idle');
    waiters.check();
  }

  function answered(written: Batch, refused: readonly RefusedWrite[]): void {
    const answer = hosts.noteAnswer(written, refused);
    rows += answer.rows;
    if (answer.isLost) {
      // The position must not advance, or queries would read from a store that lacks rows.
      lag.isKnown = false;
      return machine.sendEvent('refused');
    }
    position.advance(written.after);
    batch = NO_BATCH;
    waiters.check();
    machine.sendEvent('written');
  }

  function failed(error: unknown): void {
    if (signal.aborted) return;
    lag.noteWaiting();
    machine.fail(error);
  }

  return {
    shard,
    term,
    indexOf: (host) => hosts.get(host)?.index ?? null,
    get problem() {
      return machine.reason() || conflictWith(hosts.otherCluster());
    },
    get lagMs() {
      return lag.ms();
    },
    get isLagKnown() {
      return lag.isKnown;
    },
    get rows() {
      return rows;
    },
    wake() {
      lag.noteWaiting();
      ready();
    },
    poll: () => machine.sendEvent('check.due'),
    caughtUp: (done) => waiters.add(shard.appliedIndex, done),
    stop() {
      machine.stop();
      stopping.abort();
      gatherer.stop();
      position.close();
      hosts.clear();
    },
  };
}

/** Returns '' if there is no other cluster. */
function conflictWith(otherCluster: string): string {
  if (otherCluster === '') return '';
  return `cluster ${otherCluster} writes to the same hosts; give each cluster its own prefix (?prefix=)`;
}

/**
 * The callers of `caughtUp`, who each wait until an entry is written.
 * @param through returns the entry up to which all are written.
 * @param wake makes the writer look for new entries.
 */
function createWaiters(clock: Clock, through: () => LogIndex, wake: () => void) {
  const waiting = new Set<() => void>();
  return {
    add(target: LogIndex, done: (isWritten: boolean) => void): void {
      const end = (isWritten: boolean): void => {
        timer.cancel();
        waiting.delete(check);
        done(isWritten);
      };
      const check = (): void => {
        if (through() >= target) end(true);
      };
      const timer = clock.after(catchUpMs, () => end(false));
      waiting.add(check);
      clock.defer(() => {
        wake();
        check();
      });
    },
    /** Answers those whose entry is written now. */
    check(): void {
      for (const check of [...waiting]) check();
    },
  };
}
