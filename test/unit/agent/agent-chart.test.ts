// The chart of an agent's connection to the cluster, event by event.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { type AgentContext, type AgentEffect, type AgentEvent, agentMachine } from '../../../src/machines/agent.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { statePaths } from '../../../src/streams/charts/transition.ts';
import { runMachine, type Untimed } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

type TestEvent = Untimed<AgentEvent>;

const accepted = (sendWindow: number, backlog: boolean, heartbeatMs = 60_000): TestEvent => ({
  type: 'accepted',
  sendWindow,
  backlog,
  heartbeatMs,
});
const answered = (acked: number, sendWindow = 2, heartbeatMs = 60_000): TestEvent => ({
  type: 'answered',
  acked,
  sendWindow,
  heartbeatMs,
});
const sent = (batches: number, backlog: boolean): TestEvent => ({ type: 'sent', batches, backlog });
const RECORDED: TestEvent = { type: 'recorded' };
const LOST: TestEvent = { type: 'lost' };
const QUEUED: TestEvent = { type: 'queued' };
const REACHED: TestEvent = { type: 'reached' };
const MOVED: TestEvent = { type: 'moved' };
const RETRY: TestEvent = { type: 'retry.due' };
const STOP: TestEvent = { type: 'stop' };

function start() {
  const clock = createVirtualClock();
  let effects: string[] = [];
  const machine = runMachine<typeof agentMachine, AgentEffect>(agentMachine, {
    id: 'agent/h',
    kind: 'agent',
    input: { connectTimeoutMs: 5_000, ackTimeoutMs: 10_000, heartbeatMs: 60_000 },
    clock,
    inspector: createInspector({ clock }),
    onEffect: (effect) => {
      if (effect.type === 'send') effects.push(`send ${effect.params.batches}`);
      else effects.push(effect.type === 'scheduleRetry' ? `retry ${effect.params.failures}` : effect.type);
    },
  });
  return {
    clock,
    /** While the agent is streaming, this is the state of the `delivery` region. The `liveness` region has only one state. */
    state: () => statePaths(machine.snapshot.value).replace(/^streaming\.delivery\.(\w+),.*/, '$1'),
    context: (): AgentContext => machine.snapshot.context,
    effects() {
      const done = effects;
      effects = [];
      return done;
    },
    send(...events: readonly TestEvent[]) {
      for (const event of events) machine.send({ ...event, at: clock.monotonic() });
    },
  };
}

interface Row {
  readonly before: readonly TestEvent[];
  readonly event: TestEvent;
  readonly to: string;
  readonly effects: readonly string[];
  readonly context?: Partial<AgentContext>;
}

/** Everything is acknowledged, and the queue is empty. */
const CLEAR = [accepted(2, false)];
/** One of two batches is in flight, and the queue is empty. */
const AWAITING = [accepted(2, true), sent(1, false)];
/** The window is full, and the queue is not empty. */
const FULL = [accepted(2, true), sent(2, true)];
const STOPPED = [STOP];
const DISCONNECTED = { inflight: 0, sendWindow: 0, unanswered: 0, failures: 1 };

const table: readonly Row[] = [
  // connecting
  {
    before: [],
    event: accepted(3, true, 700),
    to: 'clear',
    effects: ['send 3', 'heartbeat'],
    context: { failures: 0, sendWindow: 3, heartbeatMs: 700, inflight: 0, backlog: true, unanswered: 1 },
  },
  { before: [], event: accepted(2, false), to: 'clear', effects: ['send 0', 'heartbeat'], context: { backlog: false } },
  { before: [], event: LOST, to: 'backingOff', effects: ['retry 1'], context: DISCONNECTED },
  { before: [], event: STOP, to: 'stopped', effects: ['disconnect'] },
  ...[RECORDED, MOVED, RETRY, answered(1), sent(1, true)].map((event) => ({
    before: [],
    event,
    to: 'connecting',
    effects: [],
    context: { sendWindow: 0, inflight: 0, backlog: false },
  })),
  // greeting
  { before: [], event: REACHED, to: 'greeting', effects: [] },
  { before: [REACHED], event: accepted(3, true), to: 'clear', effects: ['send 3', 'heartbeat'] },
  { before: [REACHED], event: LOST, to: 'backingOff', effects: ['retry 1'], context: DISCONNECTED },
  { before: [REACHED], event: STOP, to: 'stopped', effects: ['disconnect'] },
  // in line
  { before: [], event: QUEUED, to: 'inLine', effects: [] },
  { before: [QUEUED], event: accepted(3, true), to: 'clear', effects: ['send 3', 'heartbeat'] },
  { before: [QUEUED], event: LOST, to: 'backingOff', effects: ['retry 1'], context: DISCONNECTED },
  { before: [QUEUED], event: STOP, to: 'stopped', effects: ['disconnect'] },
  // streaming, clear
  { before: CLEAR, event: RECORDED, to: 'clear', effects: ['send 2'], context: { backlog: true } },
  {
    before: [accepted(2, true)],
    event: sent(1, true),
    to: 'awaiting',
    effects: [],
    context: { inflight: 1, backlog: true },
  },
  {
    before: [accepted(2, true)],
    event: sent(2, false),
    to: 'awaiting',
    effects: [],
    context: { inflight: 2, backlog: false },
  },
  // All queued rows were dropped, because every broker rejects their schema. Nothing was sent, and the queue is empty.
  {
    before: [accepted(2, true)],
    event: sent(0, false),
    to: 'clear',
    effects: [],
    context: { inflight: 0, backlog: false },
  },
  {
    before: [accepted(1, true)],
    event: answered(0, 3),
    to: 'clear',
    effects: ['send 3'],
    context: { sendWindow: 3, unanswered: 0 },
  },
  { before: CLEAR, event: LOST, to: 'backingOff', effects: ['retry 1'], context: DISCONNECTED },
  { before: CLEAR, event: MOVED, to: 'connecting', effects: ['disconnect', 'connect'] },
  { before: CLEAR, event: STOP, to: 'stopped', effects: ['disconnect'] },
  { before: CLEAR, event: RETRY, to: 'clear', effects: [] },
  { before: CLEAR, event: accepted(9, true), to: 'clear', effects: [], context: { sendWindow: 2, backlog: false } },
  // streaming, awaiting
  { before: AWAITING, event: RECORDED, to: 'awaiting', effects: ['send 1'], context: { backlog: true } },
  { before: AWAITING, event: sent(1, false), to: 'awaiting', effects: [], context: { inflight: 2 } },
  { before: AWAITING, event: answered(1), to: 'clear', effects: ['send 0'], context: { inflight: 0, unanswered: 0 } },
  { before: FULL, event: RECORDED, to: 'awaiting', effects: ['send 0'], context: { backlog: true } },
  {
    before: FULL,
    event: answered(2),
    to: 'clear',
    effects: ['send 2'],
    context: { inflight: 0, sendWindow: 2, unanswered: 0 },
  },
  { before: FULL, event: answered(3), to: 'clear', effects: ['send 2'], context: { inflight: 0 } },
  { before: FULL, event: answered(1), to: 'awaiting', effects: ['send 1'], context: { inflight: 1, unanswered: 0 } },
  {
    before: FULL,
    event: answered(0, 4),
    to: 'awaiting',
    effects: ['send 2'],
    context: { inflight: 2, sendWindow: 4, unanswered: 0 },
  },
  { before: FULL, event: answered(0, 1), to: 'awaiting', effects: ['send 0'], context: { inflight: 2, sendWindow: 1 } },
  { before: FULL, event: answered(0, 0), to: 'awaiting', effects: [], context: { inflight: 2, sendWindow: 0 } },
  { before: FULL, event: LOST, to: 'backingOff', effects: ['retry 1'], context: DISCONNECTED },
  { before: FULL, event: MOVED, to: 'connecting', effects: ['disconnect', 'connect'] },
  { before: FULL, event: STOP, to: 'stopped', effects: ['disconnect'] },
  // Batches in flight are queued again. The next session starts with an empty window.
  {
    before: [...FULL, MOVED],
    event: accepted(2, true),
    to: 'clear',
    effects: ['send 2', 'heartbeat'],
    context: { inflight: 0 },
  },
  // backingOff
  { before: [LOST], event: RETRY, to: 'connecting', effects: ['connect'] },
  { before: [LOST], event: STOP, to: 'stopped', effects: ['disconnect'] },
  ...[LOST, MOVED, RECORDED, accepted(2, true)].map((event) => ({
    before: [LOST],
    event,
    to: 'backingOff',
    effects: [],
  })),
  // The agent counts consecutive failures until a session is accepted.
  { before: [LOST, RETRY, LOST, RETRY], event: LOST, to: 'backingOff', effects: ['retry 3'] },
  { before: [LOST, RETRY, LOST, RETRY, ...CLEAR], event: LOST, to: 'backingOff', effects: ['retry 1'] },
  // stopped
  ...[STOP, LOST, MOVED, RETRY, RECORDED, accepted(2, true)].map((event) => ({
    before: STOPPED,
    event,
    to: 'stopped',
    effects: [],
  })),
];

const eventText = (event: TestEvent): string => Object.values(event).join(' ');
for (const { before, event, to, effects, context = {} } of table) {
  test(`${[...before, event].map(eventText).join(', ')} → ${to}`, () => {
    const agent = start();
    agent.send(...before);
    agent.effects();
    agent.send(event);
    assert.equal(agent.state(), to);
    assert.deepEqual(agent.effects(), effects);
    assert.deepEqual({ ...agent.context(), ...context }, agent.context());
  });
}

test('the agent starts by connecting', () => {
  assert.deepEqual(start().effects(), ['connect']);
});

/** Checks that the agent leaves the broker exactly after this time. */
function leavesAfter(agent: ReturnType<typeof start>, ms: number): void {
  agent.effects();
  const state = agent.state();
  agent.clock.advance(ms - 1);
  assert.equal(agent.state(), state);
  agent.clock.advance(1);
  assert.equal(agent.state(), 'backingOff');
  assert.deepEqual(agent.effects(), ['disconnect', 'retry 1']);
}

test('the agent leaves a broker that does not answer the Hello within five seconds', () => {
  leavesAfter(start(), 5_000);
});

test('the agent leaves a broker that acknowledges nothing for ten seconds; other messages do not extend that time', () => {
  const silent = start();
  silent.send(...FULL);
  leavesAfter(silent, 10_000);

  const slow = start();
  slow.send(...FULL);
  slow.clock.advance(9_000);
  slow.send(answered(1));
  slow.clock.advance(9_000);
  slow.send(answered(0), RECORDED, sent(1, true));
  leavesAfter(slow, 1_000);
});

test('the agent does not time out while no batch waits for an acknowledgement', () => {
  const agent = start();
  agent.send(...AWAITING, answered(1));
  agent.effects();
  agent.clock.advance(59_999);
  assert.equal(agent.state(), 'clear');
  assert.deepEqual(agent.effects(), []);
});

test('a heartbeat is sent at once and after every interval; after two without an answer, the agent leaves the broker', () => {
  const agent = start();
  agent.send(accepted(2, false, 1_000));
  assert.deepEqual(agent.effects(), ['connect', 'send 0', 'heartbeat']);
  agent.clock.advance(999);
  assert.deepEqual(agent.effects(), []);
  agent.clock.advance(1);
  assert.deepEqual(agent.effects(), ['heartbeat']);
  leavesAfter(agent, 1_000);
});

test('if the broker changes the interval, the agent uses the new one after its next heartbeat', () => {
  const agent = start();
  agent.send(accepted(2, false, 5_000), answered(0, 2, 1_000));
  agent.clock.advance(5_000);
  agent.effects();
  agent.clock.advance(1_000);
  assert.deepEqual(agent.effects(), ['heartbeat']);
});

test('the agent stays with a broker that answers its heartbeats', () => {
  const agent = start();
  agent.send(accepted(2, false, 1_000));
  agent.effects();
  for (let beats = 0; beats < 20; beats++) {
    agent.send(answered(0, 2, 1_000));
    agent.clock.advance(1_000);
    assert.deepEqual(agent.effects(), ['send 0', 'heartbeat']);
  }
});

test('the wait for an acknowledgement doubles after a timeout, follows slow acknowledgements, and comes back', () => {
  const agent = start();
  agent.send(...AWAITING);
  agent.clock.advance(10_000);
  agent.send(RETRY, ...AWAITING);
  agent.clock.advance(19_999);
  assert.equal(agent.state(), 'awaiting');
  const acknowledgedAfter = (tookMs: number) => {
    agent.send({ type: 'answered', acked: 1, tookMs, sendWindow: 2, heartbeatMs: 60_000 }, sent(1, false));
    return agent.context().ackWaitMs;
  };
  assert.deepEqual([12_000, 70_000].map(acknowledgedAfter), [48_000, 80_000]);
  assert.equal(Array.from({ length: 8 }, () => acknowledgedAfter(5)).at(-1), 10_000);
});

test('the wait for a session doubles after three failures', () => {
  const agent = start();
  agent.send(LOST, RETRY, LOST, RETRY, LOST, RETRY);
  agent.clock.advance(9_999);
  assert.equal(agent.state(), 'connecting');
  agent.clock.advance(1);
  assert.equal(agent.state(), 'backingOff');
});

test('the agent leaves a line that does not move', () => {
  const agent = start();
  agent.send(QUEUED);
  agent.clock.advance(29_999);
  assert.deepEqual(agent.effects(), ['connect']);
  agent.clock.advance(1);
  assert.deepEqual(agent.effects(), ['disconnect', 'retry 1']);
});

test('a new agent waits longer for a broker that has taken its connection', () => {
  const agent = start();
  agent.send(REACHED);
  agent.clock.advance(19_999);
  assert.deepEqual(agent.effects(), ['connect']);
  agent.clock.advance(1);
  assert.deepEqual(agent.effects(), ['disconnect', 'retry 1']);
});

test.run();
