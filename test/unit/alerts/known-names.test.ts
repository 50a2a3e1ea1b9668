// Reading the names goes through every series, which takes long in a large fleet.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createKnownNames } from '../../../src/actors/alerts/api/known-names.ts';
import { createControlState } from '../../../src/core/features/control/control-state.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

test('the answer to a saved silence, receiver or inhibition does not wait for shards that take long', async () => {
  const clock = createVirtualClock();
  const pool = { call: () => new Promise<never>(() => {}) };
  const names = createKnownNames({ pool, clock, state: createControlState(), warn: assert.unreachable });
  const reading = names.readBriefly();
  clock.advance(3_000);
  assert.is(await reading, null);
});

test.run();
