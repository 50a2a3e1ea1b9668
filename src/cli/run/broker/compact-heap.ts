// A start can grow the young generation to 16 MB and more, and the rules make too much garbage for V8 to shrink it.
// Only its inspector can ask for a collection that does.
import type { Clock } from '../../../streams/time/clock.ts';

const AFTER_MS = 30_000;
/** The collection stops the process for about 3 ms for each MB. */
const HEAP_BYTES_MAX = 64 * 1024 * 1024;

/** @param isAlone peers could take that pause for a failure. */
export function compactHeapAfterStart(clock: Clock, isAlone: () => boolean): void {
  clock.after(AFTER_MS, () => {
    if (isAlone() && process.features.inspector && process.memoryUsage().heapUsed <= HEAP_BYTES_MAX)
      void compact(clock);
  });
}

async function compact(clock: Clock): Promise<void> {
  const { Session } = await import('node:inspector');
  const session = new Session();
  session.connect();
  session.post('HeapProfiler.collectGarbage', () => clock.defer(() => session.disconnect()));
}
