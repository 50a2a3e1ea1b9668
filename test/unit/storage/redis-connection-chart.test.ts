// The chart of a connection to Redis, event by event.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import {
  type RedisConnectionEffect,
  type RedisConnectionEvent,
  redisConnectionMachine,
} from '../../../src/machines/redis-connection.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { statePaths } from '../../../src/streams/charts/transition.ts';
import { runMachine, type Untimed } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

type ConnectionEvent = Untimed<RedisConnectionEvent>;
/** An event, or a number of milliseconds to wait. */
type Step = ConnectionEvent | number;

const CONNECTED: ConnectionEvent = { type: 'connected' };
const FAILED: ConnectionEvent = { type: 'failed', reason: 'nobody there' };
const LOST: ConnectionEvent = { type: 'lost', reason: 'killed' };
const REFUSED: ConnectionEvent = { type: 'refused', reason: 'full' };
const UNSERVED: ConnectionEvent = { type: 'unserved', reason: 'a slot without a primary' };
const RETRY: ConnectionEvent = { type: 'retry.due' };
const CLOSE: ConnectionEvent = { type: 'close' };
const LIMITS = { attemptMs: 5_000, recoveredAfterMs: 3_000, steadyMs: 20_000, failoverMs: 10_000 };

function start(hasReplicas: boolean) {
  const clock = createVirtualClock();
  let effects: string[] = [];
  const machine = runMachine<typeof redisConnectionMachine, RedisConnectionEffect>(redisConnectionMachine, {
    id: 'broker-1/storage',
    kind: 'storage',
    input: { hasReplicas, ...LIMITS },
    clock,
    inspector: createInspector({ clock }),
    onEffect: (effect) => {
      effects.push(effect.type === 'scheduleRetry' ? `retry after ${effect.params.failures}` : effect.type);
    },
  });
  return {
    state: () => statePaths(machine.snapshot.value),
    reason: () => machine.snapshot.context.reason,
    effects() {
      const done = effects;
      effects = [];
      return done;
    },
    go(...steps: readonly Step[]) {
      for (const step of steps) {
        if (typeof step === 'number') clock.advance(step);
        else machine.send({ ...step, at: clock.monotonic() });
      }
    },
  };
}

interface Row {
  readonly replicas?: boolean;
  readonly before: readonly Step[];
  readonly step: Step;
  readonly to: string;
  readonly effects?: readonly string[];
  readonly reason?: string;
}

const SEEKING = 'failingOver.seeking';
const WAITING = 'failingOver.waiting';
const replicas = true;

const table: readonly Row[] = [
  // connecting
  { before: [], step: CONNECTED, to: 'ready' },
  { before: [], step: FAILED, to: 'backoff', effects: ['disconnect', 'retry after 1'], reason: 'nobody there' },
  { before: [], step: 4_999, to: 'connecting' },
  {
    before: [],
    step: 5_000,
    to: 'backoff',
    effects: ['disconnect', 'retry after 1'],
    reason: 'the server does not answer',
  },
  { before: [], step: CLOSE, to: 'closed', effects: ['disconnect'] },
  // backoff
  { before: [FAILED], step: RETRY, to: 'connecting', effects: ['connect'], reason: 'nobody there' },
  {
    before: [FAILED, RETRY],
    step: FAILED,
    to: 'backoff',
    effects: ['disconnect', 'retry after 2'],
    reason: 'nobody there',
  },
  { before: [FAILED], step: CLOSE, to: 'closed', effects: ['disconnect'], reason: 'nobody there' },
  // ready
  { before: [FAILED, RETRY], step: CONNECTED, to: 'ready' },
  { before: [CONNECTED], step: REFUSED, to: 'degraded', reason: 'full' },
  { before: [CONNECTED], step: LOST, to: 'backoff', effects: ['disconnect', 'retry after 1'], reason: 'killed' },
  { replicas, before: [CONNECTED], step: LOST, to: SEEKING, effects: ['connect'], reason: 'killed' },
  { replicas, before: [CONNECTED], step: UNSERVED, to: WAITING, reason: 'a slot without a primary' },
  { before: [CONNECTED], step: CLOSE, to: 'closed', effects: ['disconnect'] },
  // A connection that breaks at once counts as another failure. After one that has lasted, the backoff starts again.
  {
    before: [FAILED, RETRY, CONNECTED, 19_999],
    step: LOST,
    to: 'backoff',
    effects: ['disconnect', 'retry after 2'],
    reason: 'killed',
  },
  {
    before: [FAILED, RETRY, CONNECTED, 20_000],
    step: LOST,
    to: 'backoff',
    effects: ['disconnect', 'retry after 1'],
    reason: 'killed',
  },
  // degraded
  { before: [CONNECTED, REFUSED], step: 2_999, to: 'degraded', reason: 'full' },
  { before: [CONNECTED, REFUSED], step: 3_000, to: 'ready' },
  {
    before: [CONNECTED, REFUSED, 2_000, { type: 'refused', reason: 'loading' }],
    step: 2_000,
    to: 'degraded',
    reason: 'loading',
  },
  {
    before: [CONNECTED, REFUSED],
    step: LOST,
    to: 'backoff',
    effects: ['disconnect', 'retry after 1'],
    reason: 'killed',
  },
  { replicas, before: [CONNECTED, REFUSED], step: LOST, to: SEEKING, effects: ['connect'], reason: 'killed' },
  { replicas, before: [CONNECTED, REFUSED], step: UNSERVED, to: WAITING, reason: 'a slot without a primary' },
  { before: [CONNECTED, REFUSED], step: CLOSE, to: 'closed', effects: ['disconnect'], reason: 'full' },
  // failing over, without a connection
  { replicas, before: [CONNECTED, LOST], step: FAILED, to: SEEKING, effects: ['retrySoon'], reason: 'nobody there' },
  {
    replicas,
    before: [CONNECTED, LOST, FAILED],
    step: RETRY,
    to: SEEKING,
    effects: ['connect'],
    reason: 'nobody there',
  },
  { replicas, before: [CONNECTED, LOST], step: CONNECTED, to: 'ready' },
  { replicas, before: [CONNECTED, LOST, FAILED, RETRY], step: 9_999, to: SEEKING, reason: 'nobody there' },
  {
    replicas,
    before: [CONNECTED, LOST, FAILED, RETRY],
    step: 10_000,
    to: 'backoff',
    effects: ['disconnect', 'retry after 1'],
    reason: 'nobody there',
  },
  { replicas, before: [CONNECTED, LOST], step: CLOSE, to: 'closed', effects: ['disconnect'], reason: 'killed' },
  // failing over, while a slot of a Redis Cluster has no primary
  {
    replicas,
    before: [CONNECTED, UNSERVED, 2_000, UNSERVED],
    step: 2_000,
    to: WAITING,
    reason: 'a slot without a primary',
  },
  {
    replicas,
    before: [CONNECTED, UNSERVED, 2_000, { type: 'unserved', reason: 'two slots' }],
    step: 0,
    to: WAITING,
    reason: 'two slots',
  },
  { replicas, before: [CONNECTED, UNSERVED], step: 3_000, to: 'ready' },
  { replicas, before: [CONNECTED, UNSERVED], step: LOST, to: SEEKING, effects: ['connect'], reason: 'killed' },
  {
    replicas,
    before: [CONNECTED, UNSERVED],
    step: CLOSE,
    to: 'closed',
    effects: ['disconnect'],
    reason: 'a slot without a primary',
  },
];

const nameOf = (step: Step): string => (typeof step === 'number' ? `${step} ms` : step.type);

for (const { replicas: hasReplicas = false, before, step, to, effects = [], reason = '' } of table) {
  test(`${hasReplicas ? 'with' : 'without'} replicas: ${[...before, step].map(nameOf).join(', ')} → ${to}`, () => {
    const storage = start(hasReplicas);
    storage.go(...before);
    storage.effects();
    storage.go(step);
    assert.equal(storage.state(), to);
    assert.deepEqual(storage.effects(), effects);
    assert.equal(storage.reason(), reason);
  });
}

test('the first attempt is made at once', () => {
  assert.deepEqual(start(false).effects(), ['connect']);
});

test.run();
