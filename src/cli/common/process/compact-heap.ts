// A start leaves holes in the heaps of V8 and of malloc. It can also grow the young generation to 16 MB and more, and a broker's rules make
// too much garbage for V8 to shrink it. Only V8's inspector can ask for a collection that gives all of this back.
import { getHeapStatistics } from 'node:v8';
import { trimMemory } from '../../../actors/base/stores/native-functions.ts';
import type { Clock } from '../../../streams/time/clock.ts';

const AFTER_MS = 30_000;
/** The collection stops the process for about 3 ms for each MB. */
const HEAP_BYTES_MAX = 64 * 1024 * 1024;

export const isHeapSmall = (): boolean => getHeapStatistics().used_heap_size <= HEAP_BYTES_MAX;

/** @param isAlone peers could take that pause for a failure. */
export function compactHeapAfterStart(clock: Clock, isAlone: () => boolean): void {
  clock.after(AFTER_MS, () => {
    if (isAlone() && process.features.inspector && isHeapSmall()) void compact(clock);
  });
}

async function compact(clock: Clock): Promise<void> {
  const { Session } = await import('node:inspector');
  const session = new Session();
  session.connect();
  session.post('HeapProfiler.collectGarbage', () =>
    clock.defer(() => {
      session.disconnect();
      trimMemory();
    }),
  );
}
