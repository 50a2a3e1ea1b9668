// An agent and its relays make so little garbage that V8 would collect it only every half hour.
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { compileOnlyWhileBusy } from '../../common/process/baseline-code.ts';
import { compactHeapAfterStart } from '../../common/process/compact-heap.ts';

const COLLECT_EVERY_MS = 2 * 60_000;

/** `gc` exists if bin/vedette started this process. */
export function keepHeapSmall(clock: Clock): void {
  compileOnlyWhileBusy(clock);
  compactHeapAfterStart(clock, () => true);
  repeat(clock, COLLECT_EVERY_MS, () => globalThis.gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' }));
}
