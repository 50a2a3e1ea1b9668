// When a broker takes itself for slow, and how much work it then admits.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Turns } from '../../../src/actors/storage/ingest/turns.ts';
import { Slowness } from '../../../src/actors/cluster/peers/slowness.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

function isSlowAfter(pauses: number[]) {
  const slowness = new Slowness();
  let at = 0;
  for (const ms of pauses) slowness.paused(ms, (at += ms + 50));
  return slowness.isSlow(at);
}

test('two long pauses beside a short one do not make a broker slow, but three do', () => {
  assert.not(isSlowAfter([26, 3_800, 2_400]));
  assert.ok(isSlowAfter([2_000, 3_800, 2_400]));
});

test('an overloaded broker that is idle for a moment does not let a tenth of its agents in at once', () => {
  const clock = createVirtualClock();
  const turns = new Turns({ clock, random: createRandom(1), paceMs: () => 8_000, wake() {} });
  const seats = Array.from({ length: 1_000 }, () => turns.join(() => {}));
  const admitted = () => seats.filter((seat) => seat.window(8) > 0);
  function round(isStrained: boolean) {
    clock.advance(limits.pacing.checkEveryMs);
    for (const seat of admitted()) {
      seat.arrived();
      seat.acknowledged(true, limits.pacing.placesBytesMax / 10);
    }
    turns.adapt(isStrained);
  }

  for (let count = 0; count < 40; count++) round(true);
  assert.is(admitted().length, 11);
  round(false);
  assert.is(admitted().length, 12);
  for (let count = 0; count < 40; count++) round(false);
  assert.ok(admitted().length >= 100, 'the places come back');
});

test.run();
