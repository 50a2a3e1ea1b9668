import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createClockView } from '../../src/streams/time/clock-view.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { alignedDelay } from '../../src/streams/time/repeat.ts';
import { createVirtualClock } from '../../src/streams/time/virtual-clock.ts';
import { until } from '../support/until.ts';
import { clockContract } from './clock-contract.ts';

clockContract('real', () => ({ clock: createRealClock(), until })).run();

function withVirtualClock(
  view: (clock: ReturnType<typeof createVirtualClock>) => ReturnType<typeof createClockView> | typeof clock,
) {
  const clock = createVirtualClock();
  return {
    clock: view(clock),
    until(what: string, condition: () => boolean) {
      for (let steps = 0; !condition(); steps++) {
        if (steps > 1_000_000 || !clock.step()) throw new Error(`waited without success: ${what}`);
      }
    },
  };
}

clockContract('virtual', () => withVirtualClock((clock) => clock)).run();
clockContract('view of a virtual one', () => withVirtualClock((clock) => createClockView(clock))).run();
clockContract('view that runs fast', () =>
  withVirtualClock((clock) => createClockView(clock, { skewMs: 5000, driftPpm: 12_345 })),
).run();
clockContract('view that runs slow', () =>
  withVirtualClock((clock) => createClockView(clock, { skewMs: -5000, driftPpm: -77_777 })),
).run();

test('on a real clock, periodic work falls on the same moments, and keeps its pace', () => {
  const clock = createRealClock();
  for (const [interval, grid] of [
    [250, 250],
    [1_000, 1_000],
    [15_000, 1_000],
  ] as const) {
    const [before, delay, after] = [clock.monotonic(), alignedDelay(clock, interval), clock.monotonic()];
    assert.ok(Math.abs(delay - interval) <= grid / 2, `${delay} for ${interval}`);
    assert.ok(Math.ceil((before + delay) / grid) * grid <= after + delay, `${delay} for ${interval}`);
  }
  assert.equal(alignedDelay(clock, 300), 300);
});

test.run();
