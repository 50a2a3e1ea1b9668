// The chart of a shard's writer, event by event.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { type RowWriterEffect, type RowWriterEvent, rowWriterMachine } from '../../../src/machines/row-writer.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { runMachine } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

type Type = RowWriterEvent['type'];

/** Sends the events. Returns the state, the effects of the last event, the number of failures, and the last error. */
function after(...events: readonly Type[]) {
  const clock = createVirtualClock();
  let effects: string[] = [];
  const machine = runMachine<typeof rowWriterMachine, RowWriterEffect>(rowWriterMachine, {
    id: 'broker-1/writer/shard-0',
    kind: 'writer',
    input: undefined,
    clock,
    inspector: createInspector({ clock }),
    onEffect: (effect) =>
      void effects.push(effect.type === 'scheduleRetry' ? `retry after ${effect.params.failures}` : effect.type),
  });
  for (const type of events) {
    effects = [];
    machine.send(type === 'failed' ? { type, reason: 'full', at: 0 } : { type, at: 0 });
  }
  const { failures, reason } = machine.snapshot.context;
  return [machine.snapshot.value, effects.join(), failures, reason];
}

for (const [events, ...expected] of [
  [[], 'locating', 'locate', 0, ''],
  [['located'], 'following', 'take', 0, ''],
  [['located', 'newEntries'], 'following', 'take', 0, ''],
  [['located', 'check.due'], 'locating', 'locate', 0, ''],
  [['located', 'failed'], 'resting', 'retry after 1', 1, 'full'],
  [['located', 'taken'], 'writing', 'write', 0, ''],
  [['located', 'taken', 'newEntries'], 'writing', '', 0, ''],
  [['located', 'taken', 'written'], 'following', 'take', 0, ''],
  [['located', 'taken', 'refused'], 'resting', 'retry after 1', 1, ''],
  [['located', 'taken', 'refused', 'retry.due'], 'locating', 'locate', 1, ''],
  [['located', 'taken', 'refused', 'retry.due', 'located', 'taken', 'refused'], 'resting', 'retry after 2', 2, ''],
  [['failed', 'retry.due', 'located', 'taken', 'refused'], 'resting', 'retry after 2', 2, ''],
  [['located', 'taken', 'failed'], 'resting', 'retry after 1', 1, 'full'],
  [['located', 'taken', 'check.due'], 'writing', '', 0, ''],
  [['located', 'taken', 'check.due', 'written'], 'locating', 'locate', 0, ''],
  [['located', 'taken', 'check.due', 'written', 'located', 'taken', 'written'], 'following', 'take', 0, ''],
  [['failed'], 'resting', 'retry after 1', 1, 'full'],
  [['failed', 'retry.due'], 'locating', 'locate', 1, 'full'],
  [['failed', 'retry.due', 'failed'], 'resting', 'retry after 2', 2, 'full'],
  [['failed', 'retry.due', 'located', 'idle'], 'following', '', 0, ''],
  [['failed', 'retry.due', 'located', 'taken'], 'writing', 'write', 1, 'full'],
  [['failed', 'retry.due', 'located', 'taken', 'written'], 'following', 'take', 0, ''],
  [['failed', 'retry.due', 'located', 'taken', 'check.due', 'written'], 'locating', 'locate', 0, ''],
] as const) {
  test(events.join(', ') || 'at first', () => assert.deepEqual(after(...events), expected));
}

test.run();
