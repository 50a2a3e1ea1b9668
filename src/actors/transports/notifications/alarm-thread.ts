// The thread of watch-main-thread.ts. It loads the code that sends only when it must, because that would triple its memory.
import { parentPort, workerData } from 'node:worker_threads';
import type { Millis } from '../../../core/ids.ts';
import { upkeep } from '../../../core/limits/upkeep.ts';
import type { SignOfLife } from './watch-main-thread.ts';

const everyMs = workerData as Millis;
const known: Required<SignOfLife> = { busyMs: 0, others: [], documents: [] };
/** It grows with this thread's timer, so a pause of the whole process does not count. */
let silentMs: Millis = 0;
let alarm: Promise<void> | undefined;

const isBlocked = (): boolean => silentMs > 2 * everyMs && silentMs + known.busyMs >= upkeep.blockedMs;

parentPort?.on('message', (sign: SignOfLife) => {
  Object.assign(known, sign);
  silentMs = 0;
});

function tryAgain(): void {
  alarm = undefined;
}

setInterval(() => {
  silentMs += everyMs;
  if (isBlocked())
    alarm ??= import('./blocked-alarm.ts').then(({ startAlarm }) => startAlarm(known, isBlocked), tryAgain);
}, everyMs);
