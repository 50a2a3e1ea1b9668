// Reads in progress. Those of one turn of the event loop share a round of heartbeats. Each is answered when its index is applied.
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { LogIndex, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { ReadId } from '../../../machines/raft/effects.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';

type Done = (error: Error | null) => void;

export interface PendingReads {
  /** Calls `done` exactly once, asynchronously. */
  ask(done: Done): void;
  /** These reads can be answered once `index` is applied. */
  confirmed(reads: readonly ReadId[], index: LogIndex): void;
  refused(reads: readonly ReadId[], error: VedetteError): void;
  /** Answers the reads whose index is applied. */
  answerApplied(): void;
  /** Fails all open reads. */
  stop(): void;
}

interface PendingRead {
  readonly callbacks: readonly Done[];
  /**
   * Runs until `done` is called. The leader's answer does not stop the timer, because entries up to `index` may still be missing.
   */
  readonly timer: Timer | null;
  /** Null until the leader has answered. */
  index: LogIndex | null;
}

/**
 * @param first the first read id. It is random, so that a late answer to an earlier run of the process is not mistaken for one to
 * this run.
 * @param applied the last applied entry.
 * @param timeout how long to wait for the leader; null if this member leads, because then the statechart always answers.
 */
export function createPendingReads(
  clock: Clock,
  first: ReadId,
  applied: () => LogIndex,
  begin: (read: ReadId) => void,
  timeout: () => Millis | null,
): PendingReads {
  let gathering: Done[] = [];
  const pending = new Map<ReadId, PendingRead>();
  let openCount = 0;
  let nextRead = first;
  let stopped = false;

  function end(callbacks: readonly Done[], error: VedetteError | null): void {
    openCount -= callbacks.length;
    for (const done of callbacks) done(error);
  }

  function flush(): void {
    if (stopped) return;
    const read = nextRead++;
    const timeoutMs = timeout();
    const timer = timeoutMs === null ? null : clock.after(timeoutMs, () => giveUp(read));
    pending.set(read, { callbacks: gathering, timer, index: null });
    gathering = [];
    begin(read);
  }

  function giveUp(read: ReadId): void {
    const index = pending.get(read)?.index ?? null;
    const reason = index === null ? 'the leader did not answer' : `entry ${index} did not arrive in time`;
    end(take(read), unavailable(reason));
  }

  function answerApplied(): void {
    for (const [read, { index }] of pending) if (index !== null && index <= applied()) end(take(read), null);
  }

  function take(read: ReadId): readonly Done[] {
    const found = pending.get(read);
    pending.delete(read);
    found?.timer?.cancel();
    return found?.callbacks ?? [];
  }

  return {
    ask(done) {
      if (stopped || openCount >= limits.raft.readsMax) {
        const error = stopped
          ? unavailable('this broker is stopping')
          : new VedetteError('RESOURCE_EXHAUSTED', `${openCount} reads are already waiting for the leader`);
        clock.defer(() => done(error));
        return;
      }
      openCount++;
      gathering.push(done);
      if (gathering.length === 1) clock.defer(flush);
    },
    confirmed(reads, index) {
      for (const read of reads) {
        const pendingRead = pending.get(read);
        if (pendingRead !== undefined) pendingRead.index = index;
      }
      answerApplied();
    },
    refused(reads, error) {
      for (const read of reads) end(take(read), error);
    },
    answerApplied,
    stop() {
      stopped = true;
      const waiting = [...pending.keys()].flatMap(take);
      const callbacks = [...waiting, ...gathering];
      gathering = [];
      end(callbacks, unavailable('this broker is stopping'));
    },
  };
}
