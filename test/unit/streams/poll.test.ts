import { setImmediate as turn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { poll, type Schedule } from '../../../src/streams/time/poll.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

/** Runs rounds of these lengths, stops during the last one, and returns when they began. */
async function beginnings(schedule: Schedule<number>, lengths: readonly number[]): Promise<number[]> {
  const clock = createVirtualClock();
  const began: number[] = [];
  const polling = poll(clock, schedule, async (signal) => {
    const length = lengths[began.push(clock.monotonic()) - 1];
    assert.ok(length, 'no round begins after the stop');
    await sleep(clock, length);
    if (began.length === lengths.length) polling.stop();
    assert.is(signal.aborted, began.length === lengths.length);
    return length;
  });
  while (clock.step()) await turn();
  return began;
}

test('rounds that are due during a slow one are left out', async () => {
  assert.equal(await beginnings({ everyMs: 10 }, [1, 25, 1]), [10, 20, 50]);
  assert.equal(await beginnings({ everyMs: 10, first: 'now' }, [15, 1]), [0, 20]);
});

test('a pause begins at the end of a round, and follows from its result', async () => {
  assert.equal(await beginnings({ pauseMs: (length) => 10 * length, first: 5 }, [1, 2, 1]), [5, 16, 38]);
  assert.equal(await beginnings({ pauseMs: () => 0, first: 'now' }, [3, 1]), [0, 3]);
});

test.run();
