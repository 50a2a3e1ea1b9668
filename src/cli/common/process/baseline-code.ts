// V8 turns each function that has run a few times into baseline machine code. In an idle server, that code takes up to 6 MB of each process,
// and saves no time. So a process makes it only while it is busy. The optimizer for hot functions is not affected.
import { setFlagsFromString } from 'node:v8';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';

const LOOK_EVERY_MS = 5_000;
/** A lone idle broker takes 2 to 3 % of a core. */
const BUSY_CORES = 0.04;

export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** @param mustBeQuick true while the process needs that code although it is idle. */
export function compileOnlyWhileBusy(clock: Clock, mustBeQuick: () => boolean = () => false): void {
  const compile = (isBusy: boolean) => setFlagsFromString(isBusy || mustBeQuick() ? '--sparkplug' : '--no-sparkplug');
  let lastMs: number | null = null;
  compile(false);
  repeat(clock, LOOK_EVERY_MS, () => {
    const usedMs = cpuMs();
    // The first interval has the start.
    compile(lastMs !== null && usedMs - lastMs > BUSY_CORES * LOOK_EVERY_MS);
    lastMs = usedMs;
  });
}
