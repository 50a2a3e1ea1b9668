// The chart of a subscription at a broker, event by event.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import {
  type SubscriptionEffect,
  type SubscriptionEvent,
  subscriptionMachine,
} from '../../../src/machines/subscription.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { runMachine, type Untimed } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

type ChartEvent = Untimed<SubscriptionEvent>;

const OPENED: ChartEvent = { type: 'opened', behind: false };
const BEHIND: ChartEvent = { type: 'opened', behind: true };
const WHOLE: ChartEvent = { type: 'caughtUp', missing: false };
const IN_PART: ChartEvent = { type: 'caughtUp', missing: true };
const FULL: ChartEvent = { type: 'sink.full' };
const DRAINED: ChartEvent = { type: 'sink.drained' };
const OVERFLOW: ChartEvent = { type: 'overflow' };
const BROKEN: ChartEvent = { type: 'feed.broken' };
const ANSWERED: ChartEvent = { type: 'feed.answered' };
const RETRY: ChartEvent = { type: 'retry.due' };
const CLOSED: ChartEvent = { type: 'closed' };

function start({ latest = false, resumes = false } = {}) {
  const clock = createVirtualClock();
  const inspector = createInspector({ clock });
  let effects: string[] = [];
  const machine = runMachine<typeof subscriptionMachine, SubscriptionEffect>(subscriptionMachine, {
    id: 'broker-1/subscription/1',
    kind: 'subscription',
    input: { latest, resumes, openTimeoutMs: 1_000, catchUpTimeoutMs: 10_000 },
    clock,
    inspector,
    onEffect: (effect) => {
      effects.push(effect.type === 'scheduleRetry' ? `retry ${effect.params.failures}` : effect.type);
    },
  });
  return {
    clock,
    machine,
    state: () => String(machine.snapshot.value),
    isSinkFull: () => machine.snapshot.context.isSinkFull,
    effects() {
      const done = effects;
      effects = [];
      return done;
    },
    send(...events: ChartEvent[]) {
      for (const event of events) machine.send({ ...event, at: clock.monotonic() });
    },
  };
}

interface Case {
  readonly name: string;
  readonly input?: { latest?: boolean; resumes?: boolean };
  readonly before: readonly ChartEvent[];
  readonly event: ChartEvent;
  readonly state: string;
  readonly effects: readonly string[];
  readonly isSinkFull?: boolean;
}

const CASES: readonly Case[] = [
  { name: 'nothing to catch up on', before: [], event: OPENED, state: 'live', effects: ['feed'] },
  { name: 'a backfill', before: [], event: BEHIND, state: 'backfilling', effects: ['feed'] },
  {
    name: 'a cursor that is behind',
    input: { resumes: true },
    before: [],
    event: BEHIND,
    state: 'resuming',
    effects: ['feed'],
  },
  {
    name: 'a cursor that is not behind',
    input: { resumes: true },
    before: [],
    event: OPENED,
    state: 'live',
    effects: ['feed'],
  },
  { name: 'still opening', before: [], event: WHOLE, state: 'opening', effects: [] },
  { name: 'a feed breaks while opening', before: [], event: BROKEN, state: 'opening', effects: ['retry 1'] },
  { name: 'the feed is opened again', before: [BROKEN], event: RETRY, state: 'opening', effects: ['openFeeds'] },
  { name: 'the backfill is done', before: [BEHIND], event: WHOLE, state: 'live', effects: ['feed'] },
  {
    name: 'the backfill is done, but a part is missing',
    before: [BEHIND],
    event: IN_PART,
    state: 'resuming',
    effects: ['feed'],
  },
  {
    name: 'full while backfilling',
    before: [BEHIND],
    event: FULL,
    state: 'backfilling',
    effects: [],
    isSinkFull: true,
  },
  {
    name: 'caught up, but full',
    before: [BEHIND, FULL],
    event: WHOLE,
    state: 'backfilling',
    effects: [],
    isSinkFull: true,
  },
  {
    name: 'caught up in part, but full',
    before: [BEHIND, FULL],
    event: IN_PART,
    state: 'backfilling',
    effects: [],
    isSinkFull: true,
  },
  {
    name: 'room while backfilling',
    before: [BEHIND, FULL],
    event: DRAINED,
    state: 'backfilling',
    effects: ['feed'],
    isSinkFull: false,
  },
  {
    name: 'full while resuming',
    before: [OPENED, BROKEN],
    event: FULL,
    state: 'resuming',
    effects: [],
    isSinkFull: true,
  },
  {
    name: 'room while resuming',
    before: [OPENED, BROKEN, FULL],
    event: DRAINED,
    state: 'resuming',
    effects: ['feed'],
    isSinkFull: false,
  },
  {
    name: 'full while lagging',
    before: [OPENED, OVERFLOW],
    event: FULL,
    state: 'lagging',
    effects: [],
    isSinkFull: true,
  },
  { name: 'full while live', before: [OPENED], event: FULL, state: 'lagging', effects: ['feed'], isSinkFull: true },
  {
    name: 'overflow while live',
    before: [OPENED],
    event: OVERFLOW,
    state: 'lagging',
    effects: ['feed'],
    isSinkFull: false,
  },
  {
    name: 'a feed breaks while live',
    before: [OPENED],
    event: BROKEN,
    state: 'resuming',
    effects: ['retry 1', 'feed'],
  },
  {
    name: 'room while lagging',
    before: [OPENED, FULL],
    event: DRAINED,
    state: 'lagging',
    effects: ['feed'],
    isSinkFull: false,
  },
  { name: 'caught up while lagging', before: [OPENED, FULL, DRAINED], event: WHOLE, state: 'live', effects: ['feed'] },
  { name: 'lagging and full', before: [OPENED, FULL], event: WHOLE, state: 'lagging', effects: [], isSinkFull: true },
  {
    name: 'caught up while lagging, but a part is missing',
    before: [OPENED, OVERFLOW],
    event: IN_PART,
    state: 'resuming',
    effects: ['feed'],
  },
  {
    name: 'a feed breaks while lagging',
    before: [OPENED, OVERFLOW],
    event: BROKEN,
    state: 'lagging',
    effects: ['retry 1'],
  },
  {
    name: 'consecutive failures are counted',
    before: [OPENED, BROKEN, BROKEN],
    event: BROKEN,
    state: 'resuming',
    effects: ['retry 3'],
  },
  {
    name: 'an answer resets the count',
    before: [OPENED, BROKEN, BROKEN, ANSWERED],
    event: BROKEN,
    state: 'resuming',
    effects: ['retry 1'],
  },
  {
    name: 'the feed is opened again while resuming',
    before: [OPENED, BROKEN],
    event: RETRY,
    state: 'resuming',
    effects: ['openFeeds'],
  },
  { name: 'caught up while resuming', before: [OPENED, BROKEN], event: WHOLE, state: 'live', effects: ['feed'] },
  {
    name: 'a part is still missing while resuming',
    before: [OPENED, BROKEN],
    event: IN_PART,
    state: 'resuming',
    effects: [],
  },
  { name: 'closed while opening', before: [], event: CLOSED, state: 'closed', effects: ['endStream'] },
  { name: 'closed while lagging', before: [OPENED, FULL], event: CLOSED, state: 'closed', effects: ['endStream'] },
  { name: 'closed is final', before: [CLOSED], event: OPENED, state: 'closed', effects: [] },
];

for (const { name, input, before, event, state, effects, isSinkFull } of CASES) {
  test(`${name}: ${event.type} → ${state}`, () => {
    const chart = start(input);
    chart.send(...before);
    chart.effects();
    chart.send(event);
    assert.equal(chart.state(), state);
    assert.deepEqual(chart.effects(), effects);
    if (isSinkFull !== undefined) assert.equal(chart.isSinkFull(), isSinkFull);
  });
}

/** The events that lead to each state. Every path includes one broken feed. */
const STATES = {
  opening: [BROKEN],
  backfilling: [BEHIND, BROKEN],
  resuming: [OPENED, BROKEN],
  live: [OPENED, BROKEN, WHOLE],
  lagging: [OPENED, OVERFLOW, BROKEN],
} as const satisfies Record<string, readonly ChartEvent[]>;
for (const [state, path] of Object.entries(STATES)) {
  const after = (event: ChartEvent) => {
    const chart = start();
    chart.send(...path);
    chart.effects();
    chart.send(event);
    const { isSinkFull, failures } = chart.machine.snapshot.context;
    return { state: chart.state(), effects: chart.effects(), isSinkFull, failures };
  };

  test(`${state}: feeds are retried, answer and fail, and the subscription can be closed`, () => {
    const here = { state, isSinkFull: false, failures: 1 };
    assert.deepEqual(after(RETRY), { ...here, effects: ['openFeeds'] });
    assert.deepEqual(after(ANSWERED), { ...here, effects: [], failures: 0 });
    const broken = state === 'live' ? { state: 'resuming', effects: ['retry 2', 'feed'] } : { effects: ['retry 2'] };
    assert.deepEqual(after(BROKEN), { ...here, ...broken, failures: 2 });
    assert.deepEqual(after(CLOSED), { ...here, state: 'closed', effects: ['endStream'] });
  });
}

test('the subscriber has room at the start, and while the subscription is live', () => {
  for (const path of [[], [OPENED]]) {
    const chart = start();
    chart.send(...path);
    chart.effects();
    chart.send(DRAINED);
    assert.deepEqual(chart.effects(), []);
  }
  const opening = start();
  opening.send(FULL);
  assert.equal(opening.isSinkFull(), false);
});

test('closed is final', () => {
  const chart = start();
  chart.send(CLOSED);
  assert.equal(chart.machine.snapshot.status, 'done');
});

test('the subscription starts by opening its feeds', () => {
  assert.deepEqual(start().effects(), ['openFeeds']);
});

test('the wait for brokers that do not answer ends after openTimeoutMs, and not before', () => {
  const chart = start();
  chart.effects();
  chart.clock.advance(999);
  assert.equal(chart.state(), 'opening');
  chart.clock.advance(1);
  assert.equal(chart.state(), 'resuming');
  assert.deepEqual(chart.effects(), ['feed']);
});

for (const [state, input] of [
  ['backfilling', {}],
  ['resuming', { resumes: true }],
] as const) {
  test(`${state}: after the timeout, a LATEST subscriber without room gets only the newest rows`, () => {
    const chart = start({ ...input, latest: true });
    chart.send(BEHIND);
    chart.clock.advance(15_000);
    assert.equal(chart.state(), state, 'it has room, so it may take longer');
    chart.send(FULL);
    chart.clock.advance(4_999);
    assert.equal(chart.state(), state);
    chart.clock.advance(1);
    assert.equal(chart.state(), 'lagging');
  });

  test(`${state}: an EVERY subscriber may be without room for any time`, () => {
    const chart = start(input);
    chart.send(BEHIND, FULL);
    chart.clock.advance(60_000);
    assert.equal(chart.state(), state);
  });
}

test.run();
