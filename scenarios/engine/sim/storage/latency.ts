// The latency of a simulated disk. If the disk becomes slow, hangs or recovers during an operation, the remaining time is drawn again.
import type { Millis } from '../../../../src/core/base/ids.ts';
import type { Clock, Timer } from '../../../../src/streams/time/clock.ts';
import type { Random } from '../../../../src/streams/random.ts';
import type { DiskOptions } from '../options.ts';

/** An active fault. */
export interface Slowness {
  /** The factor by which operations take longer; Infinity if the disk hangs. */
  readonly factor: number;
  /** The number of operations that were affected. */
  touched: number;
}

export interface Latency {
  /** Calls `done` when an operation has ended. Operations may end in any order. */
  wait(clock: Clock, done: () => void, kind?: 'sync'): void;
  /** Cancels all operations, because the process has died. */
  forget(): void;
  /** Adds a fault. If there are several, the slowest one counts. */
  inject(slowness: Slowness): void;
  lift(slowness: Slowness): void;
  /** Removes all faults, and limits all later latencies. */
  stabilize(maxMs: Millis): void;
}

interface Waiting {
  readonly clock: Clock;
  readonly done: () => void;
  /** Null if the disk hangs. */
  timer: Timer | null;
}

export function createLatency(random: Random, { syncMinMs, syncMeanMs }: DiskOptions): Latency {
  const waiting = new Set<Waiting>();
  const injected = new Set<Slowness>();
  let longest = Number.POSITIVE_INFINITY;

  function start(clock: Clock, done: () => void): Timer | null {
    let factor = 1;
    for (const slowness of injected) {
      slowness.touched++;
      factor = Math.max(factor, slowness.factor);
    }
    const ms = syncMinMs - Math.log(1 - random.next()) * syncMeanMs;
    return factor === Number.POSITIVE_INFINITY ? null : clock.after(Math.min(longest, ms * factor), done);
  }

  function drawAnew(): void {
    for (const each of waiting) {
      each.timer?.cancel();
      each.timer = start(each.clock, each.done);
    }
  }

  return {
    wait(clock, done) {
      const finish = () => {
        waiting.delete(entry);
        done();
      };
      const entry: Waiting = { clock, done: finish, timer: start(clock, finish) };
      waiting.add(entry);
    },
    forget() {
      for (const { timer } of waiting) timer?.cancel();
      waiting.clear();
    },
    inject(slowness) {
      injected.add(slowness);
      drawAnew();
    },
    lift(slowness) {
      if (injected.delete(slowness)) drawAnew();
    },
    stabilize(maxMs) {
      injected.clear();
      longest = maxMs;
      drawAnew();
    },
  };
}
