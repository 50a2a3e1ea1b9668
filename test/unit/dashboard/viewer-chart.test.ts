// The chart of a browser's subscription, event by event.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import {
  type ViewerEffect,
  type ViewerEvent,
  viewerSubscriptionMachine,
} from '../../../src/machines/viewer-subscription.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { statePaths } from '../../../src/streams/charts/transition.ts';
import { runMachine } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const test = suite('viewer chart');

type Type = ViewerEvent['type'];
const EVENTS = [
  'upstream.answered',
  'upstream.lost',
  'refused',
  'feed.lost',
  'feed.back',
  'viewer.full',
  'viewer.drained',
  'retry.due',
  'changed',
  'unsubscribed',
] as const satisfies readonly Type[];

const PATHS: Record<string, readonly Type[]> = {
  opening: [],
  live: ['upstream.answered'],
  unfed: ['upstream.answered', 'feed.lost'],
  lagging: ['upstream.answered', 'viewer.full'],
  changedWhileLagging: ['upstream.answered', 'viewer.full', 'changed'],
  'resuming.waiting': ['upstream.lost'],
  'resuming.asking': ['upstream.lost', 'retry.due'],
  closed: ['unsubscribed'],
};

const anywhere = {
  'upstream.lost': ['resuming.waiting', 'scheduleRetry'],
  refused: ['closed', 'closeUpstream'],
  unsubscribed: ['closed', 'closeUpstream'],
} as const;
/** The new state and the effects for each event. Events that are not listed change nothing. */
const TABLE: Record<string, Partial<Record<Type, readonly [to: string, ...effects: string[]]>>> = {
  opening: { ...anywhere, 'upstream.answered': ['live'], changed: ['opening', 'closeUpstream', 'openUpstream'] },
  unfed: {
    ...anywhere,
    'feed.back': ['live'],
    'viewer.full': ['lagging', 'holdUpstream'],
    changed: ['opening', 'closeUpstream', 'openUpstream'],
  },
  live: {
    ...anywhere,
    'feed.lost': ['unfed'],
    'viewer.full': ['lagging', 'holdUpstream'],
    changed: ['opening', 'closeUpstream', 'openUpstream'],
  },
  lagging: {
    ...anywhere,
    'viewer.drained': ['live', 'releaseUpstream'],
    changed: ['changedWhileLagging', 'closeUpstream', 'openUpstream', 'holdUpstream'],
  },
  changedWhileLagging: {
    ...anywhere,
    'upstream.answered': ['lagging', 'holdUpstream'],
    'viewer.drained': ['opening', 'closeUpstream', 'openUpstream'],
    changed: ['changedWhileLagging', 'closeUpstream', 'openUpstream', 'holdUpstream'],
  },
  'resuming.waiting': { ...anywhere, 'retry.due': ['resuming.asking', 'openUpstream'] },
  'resuming.asking': {
    ...anywhere,
    'upstream.answered': ['live'],
    changed: ['resuming.asking', 'closeUpstream', 'openUpstream'],
  },
  closed: {},
};

function chart() {
  const clock = createVirtualClock();
  const effects: ViewerEffect[] = [];
  const machine = runMachine<typeof viewerSubscriptionMachine, ViewerEffect>(viewerSubscriptionMachine, {
    id: 's',
    kind: 'subscription',
    input: { answerTimeoutMs: 1_000 },
    clock,
    inspector: createInspector({ clock }),
    onEffect: (effect) => effects.push(effect),
  });
  const state = () => statePaths(machine.snapshot.value);
  return { clock, effects, state, send: (...types: Type[]) => types.forEach((type) => machine.send({ type, at: 0 })) };
}

for (const [state, path] of Object.entries(PATHS)) {
  for (const event of EVENTS) {
    const [to, ...effects] = TABLE[state]?.[event] ?? [state];
    test(`${state}, ${event} → ${to}${effects.length > 0 ? `, ${effects}` : ''}`, () => {
      const viewer = chart();
      viewer.send(...path);
      assert.is(viewer.state(), state);
      viewer.effects.length = 0;
      viewer.send(event);
      assert.is(viewer.state(), to);
      assert.equal(
        viewer.effects.map(({ type }) => type),
        effects,
      );
    });
  }
}

test('if a broker does not answer in time, the next one is tried; once it has answered, it may be silent', () => {
  const viewer = chart();
  const passed = (ms: number) => {
    viewer.effects.length = 0;
    viewer.clock.advance(ms);
    return [viewer.state(), ...viewer.effects.map(({ type }) => type)];
  };
  assert.equal(passed(999), ['opening']);
  assert.equal(passed(1), ['resuming.waiting', 'closeUpstream', 'scheduleRetry']);
  viewer.send('retry.due');
  assert.equal(passed(1_000), ['resuming.waiting', 'closeUpstream', 'scheduleRetry']);
  viewer.send('retry.due', 'upstream.answered');
  assert.equal(passed(60_000), ['live']);
});

test('after a change, the broker must answer in time, counted from when the browser has room', () => {
  const viewer = chart();
  viewer.send('upstream.answered', 'changed');
  viewer.clock.advance(1_000);
  assert.is(viewer.state(), 'resuming.waiting');
  viewer.send('retry.due', 'upstream.answered', 'viewer.full', 'changed');
  viewer.clock.advance(60_000);
  assert.is(viewer.state(), 'changedWhileLagging');
  viewer.send('viewer.drained');
  viewer.clock.advance(1_000);
  assert.is(viewer.state(), 'resuming.waiting');
});

test('consecutive lost streams are counted, until one answers', () => {
  const viewer = chart();
  const lose = (): number => {
    viewer.effects.length = 0;
    viewer.send('upstream.lost');
    const [effect] = viewer.effects;
    return effect?.type === 'scheduleRetry' ? effect.params.failures : 0;
  };
  assert.equal([lose(), lose(), lose()], [1, 2, 3]);
  viewer.send('retry.due', 'upstream.answered');
  assert.is(lose(), 1);
});

test.run();
