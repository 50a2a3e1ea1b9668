// When a process believes a clock that has jumped, and how a log with wrong timestamps is searched.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createStampIndex } from '../../../src/actors/cluster/shard/window/stamp-index.ts';
import { advanceTrusted, rangeBetween, trustedAt } from '../../../src/core/base/trusted-time.ts';
import { DAY_MS, HOUR_MS } from '../../../src/core/base/text/units.ts';

const test = suite('trusted time');

/** Each step is a jump of the clock and the hours that pass afterwards. Returns by how many hours retention is behind after each. */
function hoursBehind(...steps: readonly (readonly [jumpMs: number, hours: number])[]): number[] {
  let clockMs = 0;
  let time = trustedAt(clockMs);
  return steps.map(([jumpMs, hours]) => {
    time = advanceTrusted(time, (clockMs += jumpMs), 0);
    for (let hour = 0; hour < hours; hour++) time = advanceTrusted(time, (clockMs += HOUR_MS), HOUR_MS);
    return (clockMs - rangeBetween(time, clockMs).earliestMs) / HOUR_MS;
  });
}

test('a jump near the end of a wait gets a whole wait of its own', () => {
  assert.equal(hoursBehind([2 * HOUR_MS, 23], [30 * DAY_MS, 1], [0, 23], [0, 1]), [2, 720, 720, 0]);
});

test('a laptop that sleeps every night does not fall further and further behind', () => {
  const days = hoursBehind(...Array.from({ length: 100 }, () => [16 * HOUR_MS, 8] as const));
  assert.ok(Math.max(...days) <= 4 * 24, days.join());
});

test('a clock that was behind and is right again delays nothing', () => {
  assert.equal(hoursBehind([-30 * DAY_MS, 5], [30 * DAY_MS, 0]), [0, 0]);
});

test('a search by time misses no entry of a log whose timestamps went back', () => {
  const stamps = createStampIndex(1, 100);
  [1_000, 2_000, 3_000, 5, 6, 7, 8, 4_000].forEach((stampMs, at) => stamps.note(at + 1, stampMs));
  assert.is(stamps.atOrBefore(2_000), 1);
});

test.run();
