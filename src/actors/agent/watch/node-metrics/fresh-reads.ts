// Reads paths that may hang, for a scrape. It waits a moment for their answers, so that they are as new as the rest of the page.
import type { Millis } from '../../../../core/base/ids.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { IsolatedRead } from '../../../base/stores/disk/isolated-reads.ts';
import { watchPaths } from '../host/path-watch.ts';

/** Gives a word for each path, or null if it hangs or has never answered. @param paths a character for each byte. */
export type FreshReads = (paths: readonly string[]) => Promise<(string | null)[]>;

const WAIT_MS: Millis = 500;
/** Paths that share a late request are asked again, each alone. */
const ROUNDS = 2;

/** Resolves when all have an outcome, or the time is over. */
export const waitAtMost = (clock: Clock, waitMs: Millis, promises: readonly Promise<unknown>[]): Promise<void> =>
  new Promise((resolve) => {
    const timer = clock.after(waitMs, resolve);
    void Promise.allSettled(promises).then(() => {
      timer.cancel();
      resolve();
    });
  });

export function freshReads(read: IsolatedRead, clock: Clock): FreshReads {
  const begun: Promise<unknown>[] = [];
  const watch = watchPaths((paths) => {
    const answer = read(paths);
    begun.push(answer);
    return answer;
  });
  return async (paths) => {
    const items = paths.map((path) => ({ key: path, path }));
    let readings = watch(items, clock.monotonic());
    for (let round = 0; round < ROUNDS && begun.length > 0; round++) {
      await waitAtMost(clock, WAIT_MS, begun.splice(0));
      readings = watch(items, clock.monotonic());
    }
    return readings.map(({ word, hangs }) => (hangs ? null : word));
  };
}
