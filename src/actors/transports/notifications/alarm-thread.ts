// The thread of watch-main-thread.ts. It reads the code that sends at its start, and runs it only when it must: the text takes less memory.
import { getServers } from 'node:dns';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';
import { parentPort, workerData } from 'node:worker_threads';
import type { Millis } from '../../../core/base/ids.ts';
import { upkeep } from '../../../core/base/limits/upkeep.ts';
import type { SignOfLife, ThreadData } from './watch-main-thread.ts';

type Code = typeof import('./blocked-alarm.ts');

/** scripts/setup/build-program.mjs writes the file. It needs only the modules of Node.js. */
function readBundle(): Code {
  const filename = fileURLToPath(new URL('../../../../bundle/blocked-alarm.cjs', import.meta.url));
  const bytes = readFileSync(filename);
  return {
    startAlarm(...parts) {
      const code = {} as Code;
      const run = compileFunction(bytes.toString(), ['exports', 'require', '__filename'], { filename });
      run(code, createRequire(filename), filename);
      code.startAlarm(...parts);
    },
  };
}

// Node.js reads files in /etc when it loads its resolver, and when it first needs the time zone.
getServers();
new Date(0).getTimezoneOffset();

const { startAlarm } = import.meta.url.endsWith('.ts') ? await import('./blocked-alarm.ts') : readBundle();
const { everyMs, twinPort } = workerData as ThreadData;
const known: Required<SignOfLife> = { busyMs: 0, others: [], externalLabels: {}, documents: [], prepared: {} };
/** It grows with this thread's timer, so a pause of the whole process does not count. */
let silentMs: Millis = 0;
let hasStarted = false;

const isBlocked = (): boolean => silentMs > 2 * everyMs && silentMs + known.busyMs >= upkeep.blockedMs;

parentPort?.on('message', (sign: SignOfLife) => {
  Object.assign(known, sign);
  silentMs = 0;
});

setInterval(() => {
  silentMs += everyMs;
  if (hasStarted || !isBlocked()) return;
  hasStarted = true;
  startAlarm(known, isBlocked, twinPort);
}, everyMs);
