// Requests that wait for their outcome. Each gets exactly one; it is `unknown` after a timeout.
import type { Millis } from '../core/base/ids.ts';
import type { Outcome } from '../core/data/cluster/outcome.ts';
import type { Clock } from './time/clock.ts';

/** Sets the outcome. Later calls are ignored. */
export type Settle<T> = (outcome: Outcome<T>) => void;

export interface Pending<T> {
  /** @param timeoutMessage the message of the outcome `unknown` after a timeout. */
  add(timeoutMs: Millis, timeoutMessage: string, done: (outcome: Outcome<T>) => void): Settle<T>;
  /** Ends all requests with the outcome `unknown`. */
  stop(): void;
}

export function createPending<T>(clock: Clock): Pending<T> {
  const open = new Set<Settle<T>>();
  return {
    add(timeoutMs, timeoutMessage, done) {
      const timer = clock.after(timeoutMs, () => settle({ outcome: 'unknown', message: timeoutMessage }));
      const settle: Settle<T> = (outcome) => {
        if (!open.delete(settle)) return;
        timer.cancel();
        done(outcome);
      };
      open.add(settle);
      return settle;
    },
    stop() {
      for (const settle of [...open]) settle({ outcome: 'unknown', message: 'this broker is stopping' });
    },
  };
}
