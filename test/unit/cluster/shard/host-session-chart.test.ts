// The chart of a host's state. The heartbeat interval is one second, so seconds of silence are also intervals.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { HostState } from '../../../../src/core/data/model/frame.ts';
import { type HostSessionEffect, hostSessionMachine, type LostTime } from '../../../../src/machines/host-session.ts';
import { createInspector } from '../../../../src/streams/charts/inspector.ts';
import { runMachine } from '../../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';

const INTERVAL = 1_000;
/** After this time without rows a host is stale. */
const TIMEOUT = 3_000;

/** @param state the replicated state, with which the chart starts. */
function start(state: HostState, isForwarded = false) {
  let lost: LostTime = { delayedMs: 0, deafMs: 0, forwarderLostAt: Number.NEGATIVE_INFINITY };
  const clock = createVirtualClock();
  let announced: HostState[] = [];
  const machine = runMachine<typeof hostSessionMachine, HostSessionEffect>(hostSessionMachine, {
    id: 'broker-1/host/h',
    kind: 'host',
    input: { state, isForwarded, lost, intervalMs: INTERVAL, at: clock.monotonic() },
    clock,
    inspector: createInspector({ clock }),
    timerFields: () => ({ lost }),
    onEffect: ({ params }) => announced.push(params.state),
  });
  return {
    clock,
    state: () => machine.snapshot.value,
    announced() {
      const done = announced;
      announced = [];
      return done;
    },
    beat: ({ ageMs = 0, intervalMs = INTERVAL, withoutRowsMs = 0 } = {}) =>
      machine.send({
        type: 'beat',
        ageMs,
        intervalMs,
        withoutRowsMs,
        rowsTimeoutMs: TIMEOUT,
        isForwarded,
        lost,
        at: clock.monotonic(),
      }),
    rows: () => machine.send({ type: 'rows', lost, at: clock.monotonic() }),
    forget: () => machine.send({ type: 'forget', lost, at: clock.monotonic() }),
    remove: () => machine.send({ type: 'remove', lost, at: clock.monotonic() }),
    /** Lets this time pass, and the brokers lose all of it. */
    lose(ms: number, how: 'delayed' | 'deaf' = 'delayed') {
      for (let passed = 0; passed < ms; passed += 100) {
        lost = { ...lost, delayedMs: lost.delayedMs + 100, deafMs: lost.deafMs + (how === 'deaf' ? 100 : 0) };
        clock.advance(100);
      }
    },
    loseForwarder() {
      lost = { ...lost, forwarderLostAt: clock.monotonic() };
    },
    /** Checks that the state changes to this one exactly after this time. */
    turns(after: number, to: HostState) {
      const before = machine.snapshot.value;
      clock.advance(after - 1);
      assert.equal(machine.snapshot.value, before, `after ${after - 1} ms`);
      assert.deepEqual(announced, []);
      clock.advance(1);
      assert.equal(machine.snapshot.value, to, `after ${after} ms`);
      assert.deepEqual(announced, [to]);
      announced = [];
    },
  };
}

for (const state of ['unseen', 'online', 'stale', 'suspect', 'offline', 'removed', 'retired'] as const) {
  test(`a new leader continues with the state ${state}, without an event`, () => {
    const host = start(state);
    assert.equal(host.state(), state);
    assert.deepEqual(host.announced(), []);
  });
}

test('a new leader waits for a full timeout', () => {
  start('online').turns(1_500, 'suspect');
  start('stale').turns(1_500, 'suspect');
  start('suspect').turns(3_100, 'offline');
});

test('without heartbeats an unseen, offline or deleted host keeps its state', () => {
  for (const state of ['unseen', 'offline', 'retired'] as const) {
    const host = start(state);
    host.clock.advance(100 * INTERVAL);
    assert.equal(host.state(), state);
    assert.deepEqual(host.announced(), []);
  }
});

test('a host is suspect after 1.5 intervals of silence, and offline after 3.1', () => {
  const host = start('online');
  host.turns(1_500, 'suspect');
  host.turns(1_600, 'offline');
});

test('each heartbeat of an online or stale host restarts the timeout', () => {
  for (const state of ['online', 'stale'] as const) {
    const host = start(state);
    host.clock.advance(400);
    host.beat();
    host.turns(1_500, 'suspect');
    host.turns(1_600, 'offline');
  }
});

test('the timeout counts from when the heartbeat was sent, not from its arrival', () => {
  for (const state of ['unseen', 'suspect', 'offline', 'retired'] as const) {
    const host = start(state);
    host.clock.advance(state === 'suspect' ? 1_000 : 4_000);
    host.beat({ ageMs: 600 });
    assert.equal(host.state(), 'online');
    assert.deepEqual(host.announced(), ['online']);
    host.turns(900, 'suspect');
    host.turns(1_600, 'offline');
  }
});

test('the interval comes from the heartbeats', () => {
  const host = start('unseen');
  host.beat({ intervalMs: 10_000 });
  assert.deepEqual(host.announced(), ['online']);
  host.turns(15_000, 'suspect');
  host.turns(16_000, 'offline');
});

for (const state of ['online', 'stale', 'suspect', 'offline', 'retired'] as const) {
  test(`${state}: a heartbeat that is not newer than the last one has no effect`, () => {
    const host = start(state);
    host.clock.advance(1_000);
    for (const ageMs of [1_000, 1_200]) host.beat({ ageMs, intervalMs: 60_000 });
    assert.equal(host.state(), state);
    assert.deepEqual(host.announced(), []);
    if (state === 'online' || state === 'stale') host.turns(500, 'suspect');
    if (state === 'suspect') host.turns(2_100, 'offline');
  });
}

/** Sends heartbeats in every interval, without rows since `from`. */
function beats(host: ReturnType<typeof start>, count: number, from = 0) {
  for (let at = 1; at <= count; at++) {
    host.clock.advance(INTERVAL);
    host.beat({ withoutRowsMs: from + at * INTERVAL });
  }
}

test('a host that sends heartbeats but no rows becomes stale, and is online again with the next row', () => {
  const host = start('online');
  beats(host, 2);
  assert.equal(host.state(), 'online');
  beats(host, 1, 2_000);
  assert.equal(host.state(), 'stale');
  beats(host, 5, 3_000);
  assert.deepEqual(host.announced(), ['stale'], 'the state is reported once');
  host.clock.advance(600);
  host.rows();
  assert.deepEqual(host.announced(), ['online']);
  host.turns(900, 'suspect');
});

test('a host that returns has the full timeout for its first row', () => {
  for (const state of ['unseen', 'offline', 'retired'] as const) {
    const host = start(state);
    host.clock.advance(60_000);
    beats(host, 3, 60_000);
    assert.deepEqual(host.announced(), ['online']);
    beats(host, 1, 63_000);
    assert.deepEqual(host.announced(), ['stale']);
  }
});

test('a silent stale host becomes suspect and then offline; with a late heartbeat it is stale again', () => {
  const host = start('stale');
  host.turns(1_500, 'suspect');
  host.clock.advance(3_000);
  assert.deepEqual(host.announced(), ['offline']);
  const late = start('online');
  beats(late, 3);
  assert.deepEqual(late.announced(), ['stale']);
  late.turns(1_500, 'suspect');
  late.beat({ withoutRowsMs: 4_500 });
  assert.deepEqual(late.announced(), ['stale']);
  late.turns(1_500, 'suspect');
  late.beat({ withoutRowsMs: 100 });
  assert.deepEqual(late.announced(), ['online']);
});

test('only a silent host can be deleted', () => {
  for (const state of ['online', 'stale', 'suspect'] as const) {
    const host = start(state);
    host.forget();
    assert.equal(host.state(), state);
    assert.deepEqual(host.announced(), []);
  }
  for (const state of ['unseen', 'offline'] as const) {
    const host = start(state);
    host.forget();
    assert.equal(host.state(), 'retired');
    assert.deepEqual(host.announced(), ['retired']);
  }
});

test('a deleted host returns with its first row, whatever its state was before', () => {
  const host = start('offline');
  host.forget();
  host.rows();
  assert.equal(host.state(), 'unseen');
  assert.deepEqual(host.announced(), ['retired', 'unseen']);
  host.beat();
  assert.deepEqual(host.announced(), ['online']);
});

test('time that the brokers lose is not silence', () => {
  const host = start('online');
  host.lose(10_000);
  host.turns(1_500, 'suspect');
  host.lose(10_000);
  // While time is lost, the deadline is checked twice in each interval.
  host.clock.advance(1_599);
  assert.deepEqual(host.announced(), []);
  host.clock.advance(500);
  assert.deepEqual(host.announced(), ['offline']);
});

test('time that was lost before the last heartbeat excuses nothing', () => {
  const host = start('online');
  host.lose(10_000);
  host.beat();
  host.turns(1_500, 'suspect');
  host.turns(1_600, 'offline');
});

test('lasting trouble hides a dead host for 30 s, unless no heartbeat can get through', () => {
  const delayed = start('online');
  delayed.lose(31_000);
  assert.deepEqual(delayed.announced(), []);
  delayed.lose(3_000);
  assert.deepEqual(delayed.announced(), ['suspect', 'offline']);
  const deaf = start('online');
  deaf.lose(200_000, 'deaf');
  deaf.turns(1_500, 'suspect');
});

test('a heartbeat that has waited at another broker does not make its host suspect', () => {
  const host = start('offline');
  host.clock.advance(20_000);
  host.beat({ ageMs: 10_000, intervalMs: 5_000 });
  assert.deepEqual(host.announced(), ['online']);
  host.turns(6_000, 'suspect');
});

test('time that the brokers lose is not time without rows', () => {
  const host = start('online');
  host.lose(10_000);
  beats(host, 2, 10_000);
  assert.deepEqual(host.announced(), []);
  beats(host, 1, 12_000);
  assert.deepEqual(host.announced(), ['stale']);
});

test('only the hosts of a lost forwarder have five minutes to report again', () => {
  for (const [isForwarded, suspectAfter] of [
    [true, 301_500],
    [false, 1_500],
  ] as const) {
    const host = start('online', isForwarded);
    host.clock.advance(100);
    host.beat();
    host.loseForwarder();
    host.turns(suspectAfter, 'suspect');
  }
  const host = start('online', true);
  host.loseForwarder();
  host.clock.advance(100);
  host.beat();
  host.turns(1_500, 'suspect');
});

test('a removed target never becomes offline; it can return, or be deleted', () => {
  const ends = { unseen: 'rows', online: 'beat', retired: 'forget' } as const;
  for (const state of ['unseen', 'online', 'stale', 'suspect', 'offline'] as const)
    for (const [to, event] of Object.entries(ends)) {
      const host = start(state);
      host.remove();
      host.clock.advance(100 * INTERVAL);
      host[event]();
      assert.deepEqual(host.announced(), ['removed', to]);
    }
});

test.run();
