// Loaded into brokers, so that a benchmark sees in a minute what otherwise takes hours. Files are merged every few seconds, and:
//
//   BENCH_SMALL_FILES=1   files are written all the time, with the smallest size that there is
//   BENCH_HOURS_BACK=N    the broker's clock is N hours behind, and SIGUSR2 advances it by one hour
//   BENCH_CLOCK_FILE=F    the broker's clock is behind by the milliseconds in that file, which it reads again at SIGUSR2
//   BENCH_USUAL_PACE=1    files are merged no more often than usual
//   BENCH_QUICK_MEMORY=1  rows are looked at often, and the log and schemas, which age by the monotonic clock, age within seconds
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { limits } from '../../src/core/base/limits.ts';

/** A broker has the limits of the bundle, and its history process those of dist/src. */
const bundled = createRequire(import.meta.url)('../../bundle/limits.cjs') as { readonly limits: typeof limits };

const HOUR_MS = 3_600_000;
const TIDY_MS = 2_000;
const { tidyMs, scrubBytes, partValuesMin } = limits.history;

for (const { history } of [limits, bundled.limits]) {
  if (process.env['BENCH_USUAL_PACE'] !== undefined) break;
  // The search for damaged files keeps its usual pace.
  Object.assign(history, { tidyMs: TIDY_MS, scrubBytes: (scrubBytes * TIDY_MS) / tidyMs });
  if (process.env['BENCH_SMALL_FILES'] !== undefined) Object.assign(history, { partValuesMax: partValuesMin });
}

if (process.env['BENCH_QUICK_MEMORY'] !== undefined) {
  Object.assign(bundled.limits.memory, { ageEveryMs: 1_000 });
  Object.assign(bundled.limits.snapshots, { horizonMs: 5_000 });
  Object.assign(bundled.limits.series, { idleMs: 5_000, sweepEveryMs: 2_000, tidyEveryMs: 5_000 });
}

let hoursBack = Number(process.env['BENCH_HOURS_BACK'] ?? 0);
if (hoursBack > 0) {
  const { now } = Date;
  Date.now = () => now() - hoursBack * HOUR_MS;
  process.on('SIGUSR2', () => hoursBack--);
}

const clockFile = process.env['BENCH_CLOCK_FILE'];
if (clockFile !== undefined) {
  const { now } = Date;
  const read = () => Number(readFileSync(clockFile, 'utf8'));
  let behindMs = read();
  Date.now = () => now() - behindMs;
  process.on('SIGUSR2', () => (behindMs = read()));
  // The broker trusts each jump at once, so its log is cleaned as after a real day.
  Object.assign(bundled.limits.clock, { waitMs: 0 });
}
