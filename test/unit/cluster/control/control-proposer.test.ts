// Changes of the cluster are proposed to a leader that moves, dies or responds late. Each must be made only once.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createControlProposer } from '../../../../src/actors/cluster/control/control-proposer.ts';
import { createLeaderCalls } from '../../../../src/actors/cluster/peers/leader-calls.ts';
import { createControlSessions } from '../../../../src/core/features/control/control-sessions.ts';
import { createControlState } from '../../../../src/core/features/control/control-state.ts';
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import { limits } from '../../../../src/core/base/limits.ts';
import { notDone } from '../../../../src/core/data/cluster/outcome.ts';
import type { RpcOutcome } from '../../../../src/streams/envelope.ts';
import { createRandom } from '../../../../src/streams/random.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';

const A = 'a' as BrokerId;
const B = 'b' as BrokerId;
/** The result of one attempt: whether it is applied, and what the response is. */
type Fate = 'ok' | 'lostAnswer' | 'lostRequest' | 'notLeader' | 'invalid';

function create(idleMs = 1_000_000) {
  const clock = createVirtualClock({ startMs: 1_000 });
  const state = createControlState(undefined, (saved) => createControlSessions({ sessionsMax: 10, idleMs }, saved));
  const fates: Fate[] = [];
  const asked: BrokerId[] = [];
  let leader: BrokerId | null = A;
  let index = 0;
  const calls = createLeaderCalls({
    clock,
    random: createRandom(1),
    ask(to, request, timeoutMs, done) {
      assert.ok(to !== null);
      asked.push(to);
      const fate = fates.shift() ?? 'ok';
      const refuse = (code: 'UNAVAILABLE' | 'INVALID_ARGUMENT', hint: BrokerId | null) =>
        clock.defer(() => done(notDone(code, fate, hint)));
      if (fate === 'notLeader') return refuse('UNAVAILABLE', B);
      if (fate === 'invalid') return refuse('INVALID_ARGUMENT', null);
      assert.equal(request.what, 'propose');
      if (request.what !== 'propose') return;
      const result = fate === 'lostRequest' ? null : state.apply(++index, request.entry);
      if (fate === 'ok' && result !== null) clock.after(1, () => done({ outcome: 'done', value: result }));
      else clock.after(timeoutMs, () => done({ outcome: 'unknown', message: 'no answer' }));
    },
  });
  const proposer = createControlProposer({ clock, calls, leader: () => leader });
  return {
    clock,
    state,
    fates,
    asked,
    proposer,
    stop() {
      proposer.stop();
      calls.stop();
    },
    leads(who: BrokerId | null) {
      leader = who;
    },
    set(version: number, call?: { session: number; sequence: number }) {
      const outcomes: RpcOutcome[] = [];
      const change = { configChanged: { version, values: { k: version } } };
      proposer.propose(change, (outcome) => outcomes.push(outcome), call);
      return outcomes;
    },
  };
}

const value = (outcomes: readonly RpcOutcome[]) => {
  const [outcome] = outcomes;
  return outcome?.outcome === 'done' ? outcome.value.value : outcome?.outcome;
};

test('if a response is lost, the change is proposed again, but made only once', () => {
  const { clock, state, fates, set } = create();
  fates.push('ok', 'lostAnswer', 'lostAnswer', 'ok');
  const outcomes = set(0);
  clock.advance(limits.control.deadlineMs);
  assert.equal(value(outcomes), 1, 'the result is that of the first attempt');
  assert.equal(state.config.version, 1);
  assert.equal(clock.pending, 0);
});

test('a broker that does not lead names the leader, and the request follows this hint once', () => {
  const { clock, asked, fates, set } = create();
  fates.push('notLeader', 'ok', 'notLeader', 'lostRequest', 'ok');
  const outcomes = set(0);
  clock.advance(limits.control.deadlineMs);
  assert.equal(value(outcomes), 1);
  assert.deepEqual(asked, [A, B, A, B, A]);
});

test('without a leader the request waits until its deadline, and then reports that it was not done', () => {
  const { clock, state, leads, set } = create();
  leads(null);
  const outcomes = set(0);
  clock.advance(limits.control.deadlineMs - 1);
  assert.deepEqual(outcomes, []);
  clock.advance(1);
  assert.equal(value(outcomes), 'notDone');
  const soon = set(0);
  clock.advance(1_000);
  leads(B);
  clock.advance(2_000);
  assert.equal(value(soon), 1);
  assert.equal(state.config.version, 1);
});

test('without any response the outcome is unknown; a later change rules out that the earlier one is still applied', () => {
  const { clock, state, fates, set } = create();
  fates.push('ok', ...Array.from({ length: 100 }, (): Fate => 'lostRequest'));
  const outcomes = set(0);
  clock.advance(limits.control.deadlineMs);
  assert.equal(value(outcomes), 'unknown');
  fates.length = 0;
  const next = set(0);
  clock.advance(100);
  assert.equal(value(next), 1);
  assert.equal(state.config.version, 1);
});

test('after a permanent refusal there are no more attempts', () => {
  const { clock, asked, fates, set } = create();
  fates.push('ok', 'invalid');
  const outcomes = set(0);
  clock.advance(5);
  assert.equal(value(outcomes), 'notDone');
  assert.equal(asked.length, 2);
});

test('changes are made one after another; if too many wait, more are refused', () => {
  const { clock, state, set } = create();
  const all = Array.from({ length: limits.control.waitingMax + 2 }, (_, version) => set(version));
  clock.advance(0);
  const [refused] = all.at(-1) ?? [];
  assert.equal(refused?.outcome === 'notDone' && refused.code, 'RESOURCE_EXHAUSTED');
  clock.advance(1_000);
  assert.deepEqual(
    all.slice(0, -1).map(value),
    Array.from({ length: limits.control.waitingMax + 1 }, (_, version) => version + 1),
  );
  assert.equal(state.config.version, limits.control.waitingMax + 1);
});

test('an expired session is replaced, unless an earlier attempt may have been applied', () => {
  const { clock, state, fates, set } = create(500);
  const first = set(0);
  clock.advance(10);
  assert.equal(value(first), 1);
  clock.advance(1_000);
  const second = set(1);
  clock.advance(10);
  assert.equal(value(second), 2, 'there was no attempt in the old session');
  clock.advance(1_000);
  fates.push('lostRequest');
  const third = set(2);
  clock.advance(limits.control.deadlineMs);
  assert.equal(value(third), 'unknown', 'the lost attempt may have been applied');
  assert.equal(state.config.version, 2);
});

test('a call with its own session does not wait, and is made only once if it is repeated', () => {
  const { clock, state, proposer, set } = create();
  const opened: RpcOutcome[] = [];
  proposer.propose({ sessionOpened: {} }, (outcome) => opened.push(outcome));
  clock.advance(10);
  const session = Number(value(opened));
  const twice = [set(0, { session, sequence: 1 }), set(0, { session, sequence: 1 })];
  clock.advance(10);
  assert.deepEqual(twice.map(value), [1, 1]);
  assert.equal(state.config.version, 1);
});

test('stopping ends each pending request exactly once', () => {
  const { clock, fates, set, stop } = create();
  fates.push('ok', 'lostRequest');
  const all = [set(0), set(1)];
  clock.advance(10);
  stop();
  assert.deepEqual(all.map(value), ['unknown', 'notDone']);
  const after = set(5);
  clock.advance(limits.control.deadlineMs);
  assert.equal(value(after), 'notDone');
  assert.deepEqual(
    all.map(({ length }) => length),
    [1, 1],
  );
});

test.run();
