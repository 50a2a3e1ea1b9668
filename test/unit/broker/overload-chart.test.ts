// The chart that decides whether a broker is overloaded.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type OverloadEffect, overloadMachine } from '../../../src/machines/overload.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { runMachine } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

function start(runningForMs = 60_000) {
  const clock = createVirtualClock();
  const effects: string[] = [];
  const machine = runMachine<typeof overloadMachine, OverloadEffect>(overloadMachine, {
    id: 'b1/overload',
    kind: 'overload',
    input: { startedAt: clock.monotonic() - runningForMs },
    clock,
    inspector: createInspector({ clock }),
    onEffect: ({ type }) => effects.push(type),
  });
  /** @returns the state and the debt afterwards. */
  function probe(waitedMs: number, times = 1): string {
    for (let sent = 0; sent < times; sent++) machine.send({ type: 'probed', waitedMs, at: clock.monotonic() });
    return `${machine.snapshot.value} ${machine.snapshot.context.debtMs}`;
  }
  return { clock, effects, probe };
}

test('two pauses are no overload, however long they are', () => {
  const { effects, probe } = start();
  assert.is(probe(600_000, 2), 'lagging 3800');
  assert.is(probe(0, 254), 'keepingUp 0');
  assert.equal(effects, []);
});

test('many short waits are an overload, which is over when the broker has kept up for a while', () => {
  const { clock, effects, probe } = start();
  assert.is(probe(300, 4), 'keepingUp 800');
  assert.is(probe(300), 'lagging 1000');
  assert.is(probe(300, 20), 'overloaded 5000');
  assert.is(probe(100, 333), 'overloaded 5');
  assert.is(probe(0), 'recovering 0');
  assert.is(probe(600), 'recovering 500');
  assert.is(probe(600), 'overloaded 1000');
  assert.is(probe(0, 67), 'recovering 0');
  assert.equal(effects, ['announceOverload']);
  clock.advance(15_000);
  assert.is(probe(0), 'keepingUp 0');
  assert.equal(effects, ['announceOverload', 'announceRecovery']);
});

test('a slow start is no overload, unless the waits go on', () => {
  const { clock, probe } = start(0);
  assert.is(probe(1_100, 10), 'lagging 1000');
  clock.advance(15_000);
  assert.is(probe(1_100, 4), 'overloaded 5000');
});

test.run();
