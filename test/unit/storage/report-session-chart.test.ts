// The chart of an agent's session at the broker, event by event.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import {
  type ReportSessionEffect,
  type ReportSessionEvent,
  reportSessionMachine,
} from '../../../src/machines/report-session.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { statePaths } from '../../../src/streams/charts/transition.ts';
import { runMachine } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

type Type = ReportSessionEvent['type'];

function start() {
  const clock = createVirtualClock();
  const effects: string[] = [];
  const machine = runMachine<typeof reportSessionMachine, ReportSessionEffect>(reportSessionMachine, {
    id: 'broker-1/session/1',
    kind: 'session',
    input: { helloTimeoutMs: 5_000 },
    clock,
    inspector: createInspector({ clock }),
    onEffect: ({ type }) => effects.push(type),
  });
  return {
    clock,
    effects,
    state: () => statePaths(machine.snapshot.value),
    send: (...types: readonly Type[]) => types.forEach((type) => machine.send({ type, at: clock.monotonic() })),
  };
}

const EVENTS: readonly Type[] = ['hello', 'full', 'drained', 'completed', 'closed'];
const PATHS = {
  greeting: [],
  'streaming.open': ['hello'],
  'streaming.congested': ['hello', 'full'],
  finishing: ['hello', 'completed'],
  closed: ['closed'],
} as const satisfies Record<string, readonly Type[]>;

/** The new state and the effects for each event. Events that are not listed change nothing. */
const TABLE: Record<keyof typeof PATHS, Partial<Record<Type, readonly [to: string, ...effects: string[]]>>> = {
  greeting: { hello: ['streaming.open', 'greet'], completed: ['finishing'], closed: ['closed'] },
  'streaming.open': { full: ['streaming.congested', 'pause'], completed: ['finishing'], closed: ['closed'] },
  'streaming.congested': { drained: ['streaming.open', 'resume'], completed: ['finishing'], closed: ['closed'] },
  finishing: { closed: ['closed'] },
  closed: {},
};

for (const [state, path] of Object.entries(PATHS) as [keyof typeof PATHS, readonly Type[]][]) {
  for (const event of EVENTS) {
    const [to, ...effects] = TABLE[state][event] ?? [state];
    test(`${state}, ${event} → ${to}${effects.length > 0 ? `, ${effects}` : ''}`, () => {
      const session = start();
      session.send(...path);
      assert.equal(session.state(), state);
      session.effects.length = 0;
      session.send(event);
      assert.equal(session.state(), to);
      assert.deepEqual(session.effects, effects);
    });
  }
}

test('an agent that does not send its Hello within five seconds is refused; after that, it may be silent', () => {
  const silent = start();
  silent.clock.advance(4_999);
  assert.equal(silent.state(), 'greeting');
  silent.clock.advance(1);
  assert.equal(silent.state(), 'closed');
  assert.deepEqual(silent.effects, ['failWithoutHello']);

  const greeted = start();
  greeted.send('hello');
  greeted.clock.advance(60_000);
  assert.equal(greeted.state(), 'streaming.open');
});

test.run();
