import { unavailable } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import type { Clock } from './clock.ts';

/** Waits for `answer`. @throws VedetteError UNAVAILABLE with `message` if it takes longer than `ms`. */
export function withTimeout<T>(clock: Clock, ms: Millis, message: string, answer: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(ms, () => reject(unavailable(message)));
    void answer.then(resolve, reject).finally(() => timer.cancel());
  });
}
