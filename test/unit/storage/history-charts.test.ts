// The charts of the history, event by event: the writer of a shard's files, and the process that reads and writes them.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createEngineClient, type EngineProcesses } from '../../../src/actors/storage/history/engine/engine-client.ts';
import {
  type OnDemandProcessEffect,
  type OnDemandProcessEvent,
  onDemandProcessMachine,
} from '../../../src/machines/on-demand-process.ts';
import { type PartWriterEffect, type PartWriterEvent, partWriterMachine } from '../../../src/machines/part-writer.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { runMachine } from '../../../src/streams/charts/run-machine.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

/** Returns the state, the effects of the last event, the numbers of waiting parts and of failures, and the reason for the last failure. */
function writerAfter(events: readonly PartWriterEvent['type'][]) {
  const clock = createVirtualClock();
  let effects: string[] = [];
  const machine = runMachine<typeof partWriterMachine, PartWriterEffect>(partWriterMachine, {
    id: 'b1/history/shard-0',
    kind: 'history',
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
  const { parts, failures, reason } = machine.snapshot.context;
  return [machine.snapshot.value, effects.join(), parts, failures, reason];
}

for (const [events, ...expected] of [
  [[], 'idle', '', 0, 0, ''],
  [['ended'], 'writing', 'write', 1, 0, ''],
  [['ended', 'ended'], 'writing', '', 2, 0, ''],
  [['ended', 'written'], 'idle', '', 0, 0, ''],
  [['ended', 'ended', 'written'], 'writing', 'write', 1, 0, ''],
  [['ended', 'ended', 'written', 'written'], 'idle', '', 0, 0, ''],
  [['ended', 'failed'], 'resting', 'retry after 1', 1, 1, 'full'],
  [['ended', 'failed', 'ended'], 'resting', '', 2, 1, 'full'],
  [['ended', 'failed', 'retry.due'], 'writing', 'write', 1, 1, 'full'],
  [['ended', 'failed', 'retry.due', 'failed'], 'resting', 'retry after 2', 1, 2, 'full'],
  [['ended', 'failed', 'retry.due', 'written'], 'idle', '', 0, 0, ''],
] as const) {
  test(`parts: ${events.join(', ') || 'at first'}`, () => assert.deepEqual(writerAfter(events), expected));
}

/** Returns the state, the effects of the last event, and the number of failures in a row. A number in `events` is a pause in ms. */
function processAfter(events: readonly (OnDemandProcessEvent['type'] | number)[]) {
  const clock = createVirtualClock();
  let effects: string[] = [];
  const machine = runMachine<typeof onDemandProcessMachine, OnDemandProcessEffect>(onDemandProcessMachine, {
    id: 'b1/history',
    kind: 'process',
    input: undefined,
    clock,
    inspector: createInspector({ clock }),
    onEffect: (effect) =>
      void effects.push(effect.type === 'scheduleRetry' ? `retry after ${effect.params.failures}` : effect.type),
  });
  for (const event of events) {
    effects = [];
    if (typeof event === 'number') clock.advance(event);
    else machine.send(event === 'quiet' ? { type: event, idleMs: 100, at: 0 } : { type: event, at: 0 });
  }
  return [machine.snapshot.value, effects.join(), machine.snapshot.context.failures];
}

for (const [events, ...expected] of [
  [[], 'asleep', '', 0],
  [['call'], 'starting', 'spawn', 0],
  [['call', 'ready'], 'working', 'sendWaiting', 0],
  [['call', 'ready', 'quiet'], 'idle', '', 0],
  [['call', 'ready', 'quiet', 99], 'idle', '', 0],
  [['call', 'ready', 'quiet', 100], 'asleep', 'kill', 0],
  [['call', 'ready', 'quiet', 'call'], 'working', 'sendWaiting', 0],
  [['call', 'ready', 'quiet', 'call', 200], 'working', '', 0],
  [['call', 'ready', 'quiet', 'exited'], 'asleep', '', 0],
  [['call', 'exited'], 'resting', 'failCalls,retry after 1', 1],
  [['call', 'hung'], 'resting', 'kill,failCalls,retry after 1', 1],
  [['call', 'ready', 'exited'], 'resting', 'failCalls,retry after 1', 1],
  [['call', 'ready', 'hung'], 'resting', 'kill,failCalls,retry after 1', 1],
  [['call', 'exited', 'retry.due'], 'asleep', '', 1],
  [['call', 'exited', 'retry.due', 'call', 'exited'], 'resting', 'failCalls,retry after 2', 2],
  [['call', 'exited', 'retry.due', 'call', 'ready', 'quiet'], 'idle', '', 0],
] as const) {
  test(`process: ${events.join(', ') || 'at first'}`, () => assert.deepEqual(processAfter(events), expected));
}

/** The starts of the process in an hour with a file every five minutes. */
async function startsBeside(parentBytes: number): Promise<number> {
  const clock = createVirtualClock();
  let starts = 0;
  const spawn: EngineProcesses['spawn'] = (on) => {
    starts++;
    clock.defer(on.ready);
    return { send: ({ number }) => clock.defer(() => on.answer({ number, result: null })), kill() {} };
  };
  const engine = createEngineClient({
    id: 'b1/history',
    processes: { spawn, parentBytes: () => parentBytes },
    clock,
    random: createRandom(1),
    inspector: createInspector({ clock }),
    warn() {},
  });
  for (let file = 0; file < 12; file++) {
    const answered = engine.forget('a part');
    clock.advance(5 * 60_000);
    await answered;
  }
  return starts;
}

test('a large broker starts the process once, and a small one gets its memory back after each file', async () => {
  assert.equal(await startsBeside(900e6), 1);
  assert.equal(await startsBeside(100e6), 12);
});

test.run();
