// Limits the number of calls that run at the same time.
import { VedetteError } from '../core/base/errors.ts';
import { whenAborted } from './run-work.ts';

/** Calls `run` for all items, in order, with at most `limit` calls at the same time. If one fails, it rejects at once, but the others go on. */
export async function forEachConcurrently<Item>(
  items: readonly Item[],
  limit: number,
  run: (item: Item, at: number) => Promise<void>,
): Promise<void> {
  // All workers take their items from one iterator.
  const remaining = items.entries();
  async function work(): Promise<void> {
    for (const [at, item] of remaining) await run(item, at);
  }
  await Promise.all(Array.from({ length: limit }, work));
}

export interface QueueLimits {
  readonly atOnce: number;
  readonly waitingMax: number;
}

/**
 * Returns a function that runs a few queries at a time, so that they do not fill the memory. It throws VedetteError RESOURCE_EXHAUSTED if too
 * many are waiting. A query whose signal is aborted leaves the queue, with the reason as its error.
 */
export function createQueryQueue({
  atOnce,
  waitingMax,
}: QueueLimits): <T>(query: () => Promise<T>, signal?: AbortSignal) => Promise<T> {
  const waiting = new Set<() => void>();
  let running = 0;
  return async (query, signal) => {
    signal?.throwIfAborted();
    if (running >= atOnce) {
      if (waiting.size >= waitingMax) {
        const message = `too many queries: ${waiting.size} are waiting; try again later`;
        throw new VedetteError('RESOURCE_EXHAUSTED', message, { retryAfterMs: 1_000 });
      }
      // A query that ends hands its slot to the first waiting one, so that a new query cannot jump the queue.
      await new Promise<void>((resolve, reject) => {
        const begin = () => {
          waiting.delete(begin);
          stopListening();
          resolve();
        };
        waiting.add(begin);
        const stopListening = whenAborted(signal, (reason) => {
          waiting.delete(begin);
          reject(reason);
        });
      });
    } else running++;
    try {
      return await query();
    } finally {
      const [next] = waiting;
      if (next === undefined) running--;
      else next();
    }
  };
}
