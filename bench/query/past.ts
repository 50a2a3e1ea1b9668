// Sends a store the past of a fleet, up to the present.
import { cached } from '../../src/core/base/cached.ts';
import type { Millis } from '../../src/core/base/ids.ts';
import { HOUR_MS, MINUTE_MS } from '../../src/core/base/text/units.ts';
import { forEachConcurrently } from '../../src/streams/concurrency.ts';
import type { BenchHost } from '../agents/hosts.ts';
import type { Store } from './stores.ts';

/** All hosts advance together, so that rows reach the files in their real order. */
const STEP_MS = MINUTE_MS;
/** Under load, a broker gathers batches before it stores them. So few hosts at a time would leave it idle. */
const HOSTS_AT_ONCE = 64;
/** Work that was put off may pile up for so many steps. */
const SETTLE_EVERY = 5;

/**
 * Returns a time before which the store has a whole hour. The values of a host depend only on how many rows it has had, so each store
 * has the same ones before the time that it gets.
 */
export async function sendPast(
  store: Store,
  hosts: readonly BenchHost[],
  intervalMs: Millis,
  progress: (text: string) => void,
): Promise<Millis> {
  const beganMs = Date.now();
  const wholeAtMs = MINUTE_MS * Math.floor(beganMs / MINUTE_MS - 1);
  // The first point of an hour of `rate` needs the minute before it.
  const firstMs = wholeAtMs - HOUR_MS - 2 * MINUTE_MS;
  const sessions = new Map<BenchHost, ReturnType<Store['openPast']>>();
  for (let step = 1, startMs = firstMs, isBehind = true; isBehind; step++, startMs += STEP_MS) {
    const leftMs = Date.now() - startMs;
    if (leftMs > beganMs - firstMs + 5 * STEP_MS)
      throw new Error(`${store.name} stores rows more slowly than the hosts make them; use a longer --interval`);
    progress(`sending the past, ${Math.ceil(leftMs / MINUTE_MS)} minutes are left`);
    isBehind = leftMs > STEP_MS;
    const length = Math.ceil(Math.min(leftMs, STEP_MS) / intervalMs);
    const times = Array.from({ length }, (_, row) => startMs + row * intervalMs);
    await forEachConcurrently(hosts, HOSTS_AT_ONCE, (host) =>
      cached(sessions, host, () => store.openPast(host)).send(times),
    );
    if (isBehind && step % SETTLE_EVERY === 0) await store.settle();
  }
  for (const session of sessions.values()) session.close();
  return wholeAtMs;
}
