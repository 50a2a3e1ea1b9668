// Processing rows takes a limited part of each turn of the event loop, so that urgent work is not delayed.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createRowQueue } from '../../../src/actors/storage/ingest/row-queue.ts';
import { limits } from '../../../src/core/base/limits.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const { turnMs, waitingBytesMax } = limits.rowQueue;

/** Creates a queue whose jobs advance its clock. Otherwise they would take no virtual time. */
function create() {
  const loop = createVirtualClock();
  let spent = 0;
  const clock: Clock = {
    now: () => loop.now(),
    monotonic: () => loop.monotonic() + spent,
    after: (delay, fire) => loop.after(delay, fire),
    defer: (run) => loop.defer(run),
  };
  const queue = createRowQueue(clock);
  const order: string[] = [];
  return {
    spend: (ms: number) => void (spent += ms),
    loop,
    queue,
    order,
    add: (name: string, ms: number, bytes = 1) =>
      queue.add(bytes, () => {
        order.push(name);
        spent += ms;
      }),
  };
}

test('processing rows pauses after a few milliseconds, so that the event loop can do other work', () => {
  const { loop, order, add } = create();
  for (const name of ['a', 'b', 'c', 'd']) add(name, turnMs / 2);
  add('long', 10 * turnMs);
  add('e', 0);
  const raft = (round: number) => {
    order.push('raft');
    if (round < 3) loop.defer(() => raft(round + 1));
  };
  loop.defer(() => raft(1));
  assert.deepEqual(order, [], 'work is not done synchronously');
  loop.advance(0);
  assert.deepEqual(order, ['a', 'b', 'raft', 'c', 'd', 'raft', 'long', 'raft', 'e']);
});

test('work that is added during a turn does not extend the turn', () => {
  const { loop, queue, order, add } = create();
  queue.add(1, () => {
    add('more', turnMs);
    add('still more', turnMs);
    loop.defer(() => order.push('raft'));
  });
  loop.advance(0);
  assert.deepEqual(order, ['more', 'raft', 'still more']);
});

test('urgent work goes first, but does not stop the rest', () => {
  const { loop, queue, order, add, spend } = create();
  add('a', 0);
  add('b', 0);
  for (const name of ['x', 'y'])
    queue.addUrgent(() => {
      order.push(name);
      spend(turnMs);
    });
  loop.advance(0);
  assert.deepEqual(order, ['x', 'a', 'y', 'b']);
});

test('when reading takes long, rows get as much time, so that a busy broker still finishes work', () => {
  const { loop, order, add, spend } = create();
  for (const name of 'abcd') add(name, turnMs);
  spend(3 * turnMs);
  loop.defer(() => order.push('raft'));
  loop.advance(0);
  assert.deepEqual(order, ['a', 'b', 'c', 'raft', 'd']);
});

test('work beyond the limit is refused until other work is done', () => {
  const { loop, order, add } = create();
  assert.ok(add('larger than all', 0, waitingBytesMax + 1), 'work larger than the limit would wait forever');
  assert.equal(add('x', 0), false);
  loop.advance(0);
  assert.ok(add('half', 0, waitingBytesMax / 2));
  assert.ok(add('other half', 0, waitingBytesMax / 2));
  assert.equal(add('x', 0), false);
  loop.advance(0);
  assert.deepEqual(order, ['larger than all', 'half', 'other half']);
});

test('after stop() no work is done', () => {
  const { loop, queue, order, add } = create();
  add('a', 0);
  queue.stop();
  assert.equal(add('b', 0), false);
  loop.advance(10);
  assert.deepEqual(order, []);
});

test.run();
