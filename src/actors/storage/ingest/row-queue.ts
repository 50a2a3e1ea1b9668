// A queue for work on rows. It runs for a few milliseconds in each turn of the event loop, so that Raft and heartbeats never wait for long.
//
//   rows arrive ─▶ queue ─▶ a few milliseconds of work ─▶ Raft, heartbeats, timers ─▶ a few milliseconds of work ─▶ …
//
// Reading from many sockets can take most of a turn. The queue then runs longer, too. Otherwise a broker would only read, and finish nothing.
import { limits } from '../../../core/base/limits.ts';
import { doing } from '../../../streams/activity.ts';
import type { Clock } from '../../../streams/time/clock.ts';

export interface RowQueue {
  /**
   * Calls `work` in a later turn of the event loop, after all work that was added before.
   * @param bytes the memory that the work needs while it waits. Work with 0 bytes is never refused; its sender must be limited in another way.
   * @returns false if too many bytes are waiting, or the queue has stopped. Then `work` is not called.
   */
  add(bytes: number, work: () => void): boolean;
  /** Like `add` with 0 bytes, but before all work that is not urgent. Some of that still runs in each turn. */
  addUrgent(work: () => void): void;
  /** The number of urgent jobs that wait. */
  urgent(): number;
  /** Drops all waiting work. */
  stop(): void;
}

interface Job {
  readonly bytes: number;
  readonly work: () => void;
}

const { turnMs, longTurnMs, busyShare, busyTurnMs, waitingBytesMax } = limits.rowQueue;

export function createRowQueue(clock: Clock): RowQueue {
  /** In reverse order: the next job is the last element. */
  let current: Job[] = [];
  let added: Job[] = [];
  let urgent: (() => void)[] = [];
  let waitingBytes = 0;
  let scheduledAt = 0;
  let scheduled = false;
  let stopped = false;

  function takeNext(): Job | undefined {
    if (current.length === 0) [current, added] = [added.reverse(), []];
    return current.pop();
  }

  function run(): void {
    doing('ingest');
    const began = clock.monotonic();
    const restMs = began - scheduledAt;
    const until = began + Math.max(turnMs, Math.min(longTurnMs, restMs), Math.min(busyTurnMs, busyShare * restMs));
    while (urgent.length > 0 && clock.monotonic() < until) urgent.shift()?.();
    for (let job = takeNext(); job !== undefined; job = takeNext()) {
      waitingBytes -= job.bytes;
      job.work();
      if (clock.monotonic() >= until) break;
    }
    scheduled = false;
    if (urgent.length + current.length + added.length > 0) schedule();
  }

  function schedule(): void {
    if (scheduled) return;
    scheduled = true;
    scheduledAt = clock.monotonic();
    clock.defer(run);
  }

  return {
    add(bytes, work) {
      if (stopped || (waitingBytes > 0 && waitingBytes + bytes > waitingBytesMax)) return false;
      added.push({ bytes, work });
      waitingBytes += bytes;
      schedule();
      return true;
    },
    addUrgent(work) {
      if (stopped) return;
      urgent.push(work);
      schedule();
    },
    urgent: () => urgent.length,
    stop() {
      stopped = true;
      current = [];
      added = [];
      urgent = [];
    },
  };
}
