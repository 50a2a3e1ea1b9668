import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { setup } from 'xstate';
import { limits } from '../../../src/core/base/limits.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { statePaths } from '../../../src/streams/charts/transition.ts';
import type { Inspection } from '../../../src/streams/charts/inspection.ts';
import { runMachine } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

type Event = { at: number } & (
  | { type: 'start' }
  | { type: 'stop' }
  | { type: 'count'; left: number }
  | { type: 'fail' }
  | { type: 'stamp' }
  | { type: 'odd' }
);
interface Context {
  readonly name: string;
  readonly timedOutAt: number;
}
type Effect =
  | { readonly type: 'note'; readonly params: { readonly text: string } }
  | { readonly type: 'again'; readonly params: { readonly left: number } };

const lamp = setup({
  types: { context: {} as Context, events: {} as Event, input: {} as { name: string } },
  actions: {
    note: (_, _params: { readonly text: string }) => {},
    again: (_, _params: { readonly left: number }) => {},
  },
  guards: {
    fails: ({ event }) => {
      if (event.type === 'fail') throw new Error('the bulb is broken');
      return false;
    },
  },
  delays: { patience: 100 },
})
  .extend({ actions: {} })
  .createMachine({
    id: 'lamp',
    description: 'A lamp that goes out by itself.',
    context: ({ input }) => ({ name: input.name, timedOutAt: 0 }),
    initial: 'off',
    on: {
      count: { actions: { type: 'again', params: ({ event }) => ({ left: event.left }) } },
      fail: { guard: 'fails', target: '.off' },
    },
    states: {
      off: {
        entry: { type: 'note', params: ({ context }) => ({ text: `${context.name} is off` }) },
        on: { start: 'on' },
      },
      on: {
        initial: 'bright',
        entry: { type: 'note', params: ({ event }) => ({ text: `on at ${event.at}` }) },
        exit: { type: 'note', params: ({ event }) => ({ text: `${event.type} at ${event.at}` }) },
        on: { stop: 'off' },
        after: { patience: 'off' },
        states: { bright: { after: { 40: 'dim' } }, dim: {} },
      },
    },
  });

function run(hooks: { onNote?: (text: string) => void; onAgain?: (left: number) => void; onStep?: () => void } = {}) {
  const clock = createVirtualClock();
  const inspector = createInspector({ clock });
  const notes: string[] = [];
  const running = runMachine<typeof lamp, Effect>(lamp, {
    id: 'lamps/one',
    kind: 'lamp',
    input: { name: 'one' },
    clock,
    inspector,
    onEffect(effect) {
      if (effect.type === 'note') {
        notes.push(effect.params.text);
        hooks.onNote?.(effect.params.text);
      } else hooks.onAgain?.(effect.params.left);
    },
    onStep: () => hooks.onStep?.(),
  });
  const send = (type: 'start' | 'stop' | 'fail' | 'stamp') => running.send({ type, at: clock.monotonic() });
  return { clock, inspector, notes, running, send };
}

test('the entry effects of the initial state are carried out at the start', () => {
  let steps = 0;
  const { notes } = run({ onStep: () => steps++ });
  assert.equal(notes, ['one is off']);
  assert.is(steps, 1);
});

test('`after` starts a timer on the clock, whose event has `at`; leaving the state cancels it', () => {
  const { clock, notes, running, send } = run();
  send('start');
  clock.advance(40);
  assert.equal(running.snapshot.value, { on: 'dim' });
  clock.advance(60);
  assert.is(running.snapshot.value, 'off');
  assert.match(notes.at(-2) ?? '', /^xstate\.after\.patience\.lamp\.on at 100$/);

  send('start');
  clock.advance(99);
  send('stop');
  send('start');
  clock.advance(99);
  assert.equal(running.snapshot.value, { on: 'dim' }, 'the timer of the first visit has no effect on the second');
  clock.advance(1);
  assert.is(running.snapshot.value, 'off');
  assert.is(clock.pending, 0, 'no timer is left');
});

test('an event sent by an effect waits until all effects of the step are carried out', () => {
  const order: string[] = [];
  const harness = run({
    onNote(text) {
      order.push(text);
      if (text.startsWith('on at')) {
        harness.send('stop');
        order.push('sent');
      }
    },
    onStep: () => order.push('step'),
  });
  harness.send('start');
  assert.equal(order, ['one is off', 'step', 'on at 0', 'sent', 'step', 'stop at 0', 'one is off', 'step']);
});

test('a machine can send itself many events without a deep stack; an endless loop is an error that names the machine', () => {
  let counted = 0;
  const harness = run({
    onAgain(left) {
      counted++;
      if (left > 0) harness.running.send({ type: 'count', left: left - 1, at: 0 });
    },
  });
  harness.running.send({ type: 'count', left: 50_000, at: 0 });
  assert.is(counted, 50_001);

  const endless = run({ onAgain: () => endless.running.send({ type: 'count', left: 0, at: 0 }) });
  assert.throws(() => endless.running.send({ type: 'count', left: 0, at: 0 }), /lamps\/one: 100000 events are waiting/);
});

test('stop() cancels timers, ignores later events, and skips the remaining effects of the step', () => {
  const harness = run();
  harness.send('start');
  harness.running.stop();
  harness.running.stop();
  assert.is(harness.clock.pending, 0);
  harness.send('stop');
  assert.equal(harness.notes, ['one is off', 'on at 0']);
  assert.equal(harness.inspector.machines(), []);

  const within = run({
    onNote(text) {
      if (text === 'stop at 0') within.running.stop();
    },
  });
  within.send('start');
  within.send('stop');
  assert.equal(within.notes, ['one is off', 'on at 0', 'stop at 0'], 'the entry effect after it is skipped');
});

test('a chart in a final state ignores all events, even those with a transition at the root', () => {
  const flow = setup({ types: { events: {} as { type: 'go' | 'stop'; at: number } }, actions: { note: () => {} } });
  const chart = flow.createMachine({
    id: 'flow',
    initial: 'running',
    on: { go: { target: '.running', actions: 'note' }, stop: '.over' },
    states: { running: {}, over: { type: 'final' } },
  });
  const clock = createVirtualClock();
  const inspector = createInspector({ clock });
  const effects: string[] = [];
  const machine = runMachine(chart, {
    id: 'flow',
    kind: 'flow',
    input: undefined,
    clock,
    inspector,
    onEffect: ({ type }) => effects.push(type),
  });
  for (const type of ['go', 'stop', 'go', 'stop'] as const) machine.send({ type, at: 0 });
  assert.is(machine.snapshot.value, 'over');
  assert.equal(effects, ['note']);
});

test('an error in a guard names the machine, its state and the event; the machine still works', () => {
  const { running, send } = run();
  send('start');
  assert.throws(() => send('fail'), /lamps\/one in on\.bright, on fail: .*the bulb is broken/s);
  assert.equal(running.snapshot.value, { on: 'bright' });
  send('stop');
  assert.is(running.snapshot.value, 'off');
});

test('inline actions are refused by name', () => {
  const build = (entry: never) => setup({}).createMachine({ id: 'odd', initial: 'one', states: { one: { entry } } });
  const start = (entry: unknown) => {
    const clock = createVirtualClock();
    runMachine(build(entry as never), {
      id: 'odd/1',
      kind: 'odd',
      input: undefined,
      clock,
      inspector: createInspector({ clock }),
      onEffect() {},
    });
  };
  assert.throws(() => start(() => {}), /odd\/1: the chart has an inline action/);
  assert.throws(() => start(function inlined() {}), /inline action \(inlined\)/);
});

// ---------------------------------------------------------------- inspector

test('the registry lists machines in order, filters them, and has their details', () => {
  const { clock, inspector, send } = run();
  runMachine<typeof lamp, Effect>(lamp, {
    id: 'lamps/another',
    kind: 'spare',
    input: { name: 'a' },
    clock,
    inspector,
    onEffect() {},
  });
  clock.advance(10);
  send('start');
  assert.equal(
    inspector.machines().map(({ id }) => id),
    ['lamps/another', 'lamps/one'],
  );
  assert.equal(
    inspector.machines({ state: 'on' }).map(({ id, state }) => [id, state]),
    [['lamps/one', 'on.bright']],
  );
  assert.is(inspector.machines({ state: 'bright' }).length, 1);
  assert.is(inspector.machines({ state: 'on.bright' }).length, 1);
  assert.is(inspector.machines({ state: 'o' }).length, 0, 'part of a state name does not match');
  assert.is(inspector.machines({ kind: 'spare' }).length, 1);
  assert.is(inspector.machines({ q: 'anoth' }).length, 1);
  assert.is(inspector.machines({ kind: 'spare', q: 'one' }).length, 0);
  assert.is(inspector.machine('nobody'), undefined);

  const detail = inspector.machine('lamps/one');
  assert.is(detail?.since, clock.now());
  assert.is(detail?.machine, 'lamp');
  assert.equal(detail?.context, { name: 'one', timedOutAt: 0 });
  assert.equal(detail?.transitions, [{ at: clock.now(), event: 'start', from: 'off', to: 'on.bright' }]);
  const definition = detail?.definition as { id: string; description: string; states: Record<string, unknown> };
  assert.is(definition.id, 'lamp');
  assert.equal(Object.keys(definition.states), ['off', 'on']);
  assert.is(
    definition,
    inspector.machine('lamps/another')?.definition,
    'machines with the same chart share the definition',
  );
  assert.equal(JSON.parse(JSON.stringify(definition)), definition);
});

test('only the most recent changes of state are kept, oldest first; other events are only counted', () => {
  const { inspector, send } = run();
  for (let n = 0; n < 50; n++) {
    send('start');
    send('stop');
    send('stamp');
  }
  const detail = inspector.machine('lamps/one');
  assert.is(detail?.transitions.length, 32);
  assert.is(detail?.transitions.at(-1)?.event, 'stop');
  assert.is(detail?.transitions[0]?.event, 'start');
  assert.is(detail?.events, 150);
});

test('the stream has each definition once, then actors, transitions and effects, with sequence numbers', () => {
  const { clock, inspector, send } = run();
  const seen: Inspection[] = [];
  const subscription = inspector.stream.subscribe((inspection) => seen.push(inspection));
  const second = runMachine<typeof lamp, Effect>(lamp, {
    id: 'lamps/two',
    kind: 'lamp',
    input: { name: 'two' },
    clock,
    inspector,
    onEffect() {},
  });
  send('start');
  send('stamp');
  clock.advance(40);
  second.stop();
  assert.equal(
    seen.map((inspection) => `${inspection.type} ${inspection.id}`),
    [
      '@vedette.definition lamp',
      '@xstate.actor lamps/one',
      '@xstate.actor lamps/two',
      '@xstate.transition lamps/one',
      '@xstate.transition lamps/one',
      '@xstate.transition lamps/one',
      '@vedette.stopped lamps/two',
    ],
  );
  assert.equal(
    seen.flatMap((inspection) =>
      inspection.type === '@xstate.transition'
        ? [[inspection.event, inspection.from, inspection.to, inspection.effects.join()]]
        : [],
    ),
    [
      ['start', 'off', 'on.bright', 'note,xstate.raise,xstate.raise'],
      ['stamp', 'on.bright', 'on.bright', ''],
      ['xstate.after.40.lamp.on.bright', 'on.bright', 'on.dim', 'xstate.cancel'],
    ],
  );
  assert.equal(
    seen.map(({ seq }) => seq),
    [0, 1, 2, 3, 4, 5, 6],
  );

  subscription.unsubscribe();
  send('stop');
  assert.is(seen.length, 7);

  const late: string[] = [];
  inspector.stream.subscribe(({ type, id }) => late.push(`${type} ${id}`));
  assert.equal(
    late,
    ['@vedette.definition lamp', '@xstate.actor lamps/one'],
    'a later subscriber starts with the current machines',
  );
});

test('a restarted actor stays in the registry when the old one with the same id stops', () => {
  const { clock, inspector, running } = run();
  runMachine<typeof lamp, Effect>(lamp, {
    id: 'lamps/one',
    kind: 'lamp',
    input: { name: 'again' },
    clock,
    inspector,
    onEffect() {},
  });
  running.stop();
  assert.equal(inspector.machine('lamps/one')?.context, { name: 'again', timedOutAt: 0 });
});

test('the transitions of a machine outlive it for a while', () => {
  const { clock, inspector, running, send } = run();
  const began = clock.now();
  send('start');
  running.stop();
  clock.advance(5_000);
  const story = () => inspector.transitionsSince(began, () => true).transitions.map(({ event, to }) => [event, to]);
  assert.equal(story(), [
    ['started', 'off'],
    ['start', 'on.bright'],
    ['ended', ''],
  ]);
  assert.equal(inspector.machines(), []);
  assert.is(inspector.endedMachine('lamps/one')?.endedAt, began);
  assert.is(inspector.endedMachine('lamps/one')?.state, 'on.bright');
  assert.is(inspector.definition('lamp'), lamp);

  clock.advance(limits.inspector.withinMaxMs);
  assert.equal(story(), []);
  assert.is(inspector.endedMachine('lamps/one'), undefined);
});

test('a list of transitions says if a limit has cut it', () => {
  const { clock, inspector, send } = run();
  const began = clock.now();
  const forgottenSince = (moment: number) => inspector.transitionsSince(moment, () => true).forgottenUntil;
  send('start');
  assert.is(forgottenSince(began), undefined);
  for (let n = 0; n < 32; n++) send(n % 2 === 0 ? 'stop' : 'start');
  assert.is(forgottenSince(began), began);
  assert.is(inspector.transitionsSince(began, (id) => id !== 'lamps/one').forgottenUntil, undefined);

  clock.advance(10);
  assert.is(forgottenSince(began + 10), undefined);
  for (let n = 0; n <= limits.inspector.endedKeptMax; n++)
    runMachine(lamp, { id: `lamps/${n}`, kind: 'lamp', input: { name: '' }, clock, inspector, onEffect() {} }).stop();
  assert.is(inspector.endedMachine('lamps/0'), undefined);
  assert.ok(inspector.endedMachine('lamps/1'));
  assert.is(forgottenSince(began + 10), began + 10);
});

test('statePaths() writes nested and parallel states as dotted paths', () => {
  assert.is(statePaths('idle'), 'idle');
  assert.is(statePaths({ a: { b: 'c', d: 'e' } }), 'a.b.c,a.d.e');
  assert.is(statePaths({ a: {}, b: 'c' }), 'a,b.c');
  assert.is(statePaths(undefined), '');
});

test.run();
