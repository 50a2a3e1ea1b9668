// For any event, a step of a chart gives the same result as xstate, whether or not it takes the shortcut in quiet-step.ts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type AnyMachineSnapshot, type AnyStateMachine, type EventObject, initialTransition, transition } from 'xstate';
import { agentMachine } from '../../../src/machines/agent.ts';
import { hostSessionMachine } from '../../../src/machines/host-session.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import type { RaftInput } from '../../../src/machines/raft/context.ts';
import { foundedBy } from '../../../src/machines/raft/membership.ts';
import { raftMachine } from '../../../src/machines/raft/raft-machine.ts';
import { raftDecisions } from '../../../src/machines/raft/vocabulary.ts';
import { createQuietStep, type Decisions } from '../../../src/streams/charts/quiet-step.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';
import { createStepper } from '../../../src/streams/charts/stepper.ts';

const plain = (actions: readonly { readonly type: string; readonly params?: unknown }[]) =>
  actions.map(({ type, params }) => ({ type, params }));

function caught<T>(run: () => T): { readonly value: T } | { readonly error: string } {
  try {
    return { value: run() };
  } catch (error) {
    return { error: error instanceof Error ? error.message : String(error) };
  }
}

const input = {
  self: 'a',
  configurations: foundedBy(['a', 'b', 'c'] as BrokerId[]),
  options: {
    heartbeatMs: 50,
    electionMinMs: 200,
    electionMaxMs: 400,
    closedConnectionHint: true,
    diskTimeoutMs: 2_000,
    runId: 1,
    inflightMax: 8,
    inflightBytesMax: 1e6,
    uncommittedBytesMax: 1e6,
  },
  term: 0,
  votedFor: null,
  log: { firstIndex: 1, previousTerm: 0, lastIndex: 0, runs: [] },
  seed: 7,
} as unknown as RaftInput;

interface Situation {
  readonly term: number;
  readonly commit: number;
  readonly durable: number;
  readonly log: { readonly lastIndex: number };
}

/** A random event that is more or less plausible in this situation. */
function anyEvent(random: Random, { term, commit, durable, log }: Situation, at: number): EventObject {
  const from = random.next() < 0.5 ? 'b' : 'c';
  const around = (value: number) => Math.max(0, value + random.integer(-1, 1));
  const message = { from, to: 'a', term: random.next() < 0.9 ? term : around(term), at };
  const granted = random.next() < 0.7;
  const { lastIndex } = log;
  const prevIndex = Math.min(lastIndex, commit + random.integer(0, 2));
  const last = prevIndex + 1;
  const all: (EventObject & Record<string, unknown>)[] = [
    { type: 'preVote', ...message, term: term + 1, lastIndex: around(lastIndex), lastTerm: term },
    { type: 'preVoteReply', ...message, term: term + 1, granted },
    { type: 'vote', ...message, term: term + 1, lastIndex: around(lastIndex), lastTerm: term },
    { type: 'voteReply', ...message, granted },
    {
      type: 'append',
      ...message,
      prevIndex,
      prevTerm: term,
      lastIndex: last,
      runs: [{ first: last, term }],
      commit: around(commit),
      bytes: 9,
    },
    { type: 'appendReply', ...message, rejected: !granted, index: around(lastIndex), hintIndex: 0, hintTerm: 0 },
    { type: 'heartbeat', ...message, commit: around(commit), round: random.integer(0, 3) },
    { type: 'heartbeatReply', ...message, round: random.integer(0, 3) },
    { type: 'propose', ticket: 1, count: 2, bytes: 30, at },
    { type: 'log.synced', index: around(durable + 1), term, at },
    { type: 'applied', index: commit, at },
    { type: 'beat', at },
    { type: 'read', read: 1, at },
    { type: 'readIndex', ...message, read: 2 },
    { type: 'readIndexReply', ...message, read: 3, index: granted ? commit : null },
    { type: 'timeoutNow', ...message },
    { type: 'transfer', to: from, at },
    { type: 'vouch', ...message, runId: 1, index: durable },
    {
      type: 'changeMembership',
      ticket: 2,
      seen: 0,
      target: { voters: ['a', from], learners: granted ? ['d'] : [], joining: [] },
      at,
    },
    { type: 'peer.closed', peer: from, at },
    { type: 'peer.opened', peer: from, at },
    { type: 'append.sent', peer: from, term, lastIndex, bytes: 4000, at },
    { type: 'xstate.after.followerTimeout.raft.follower', at },
    { type: 'xstate.after.electionTimeout.raft.candidate', at },
    { type: 'nobody.knows.this', at },
  ];
  return all[random.integer(0, all.length - 1)] ?? { type: 'beat' };
}

/** Compares the steps of random runs. @returns the states that were reached. */
function compare(machine: AnyStateMachine, start: object, eventIn: typeof anyEvent, decisions?: Decisions) {
  const stepper = createStepper(machine, start, decisions);
  const quiet = createQuietStep(machine, decisions);
  const random = createRandom('quiet steps');
  const states = new Set<string>();
  const idsOf = ({ _nodes }: AnyMachineSnapshot) => _nodes.map(({ id }) => id).sort();
  let quietSteps = 0;
  let steps = 0;
  for (let run = 0; run < 60; run++) {
    let { snapshot } = stepper.initial();
    assert.equal(snapshot.context, initialTransition(machine, start)[0].context);
    for (let n = 0; n < 120; n++) {
      const event = eventIn(random, snapshot.context, run * 1000 + n * random.integer(1, 40));
      const before = snapshot;
      const expected = caught(() => transition(machine, before, event));
      const stepped = caught(() => stepper.step(before, event));
      steps++;
      if (quiet(before, event) !== null) quietSteps++;
      states.add(JSON.stringify(snapshot.value));
      if ('error' in expected || 'error' in stepped) {
        assert.equal(stepped, expected, event.type);
        continue;
      }
      const [next, actions] = expected.value;
      snapshot = stepped.value.snapshot;
      assert.equal(snapshot.context, next.context, event.type);
      assert.equal(snapshot.value, next.value, event.type);
      assert.equal(idsOf(snapshot), idsOf(next), event.type);
      assert.is(snapshot.status, next.status);
      assert.equal(plain(stepped.value.actions), plain(actions), event.type);
    }
  }
  assert.ok(quietSteps > steps / 2, `${quietSteps} of ${steps} steps were quiet`);
  return [...states].join(' ');
}

/** One of the events that the chart knows, with all of these fields. */
const anyOf =
  (machine: AnyStateMachine, fields: (random: Random) => object) =>
  (random: Random, _context: Situation, at: number) => {
    const types = machine.events.filter((type: string) => type !== 'stop');
    return { type: types[random.integer(0, types.length - 1)], at, ...fields(random) };
  };

test('a step of the Raft chart gives the same result as xstate', () => {
  const states = compare(raftMachine, input, anyEvent, raftDecisions);
  for (const state of ['follower', 'preCandidate', 'candidate']) assert.match(states, `"${state}"`);
});

test("so does a step of the agent's chart, which has parallel regions", () => {
  const events = anyOf(agentMachine, (random) => ({
    ...{ sendWindow: random.integer(0, 3), acked: random.integer(0, 2), batches: random.integer(0, 2) },
    ...{ heartbeatMs: 5_000, tookMs: random.integer(0, 2_000), backlog: random.next() < 0.5 },
  }));
  const states = compare(agentMachine, { connectTimeoutMs: 2_000, ackTimeoutMs: 2_000, heartbeatMs: 5_000 }, events);
  for (const state of ['connecting', 'clear', 'awaiting', 'backingOff']) assert.match(states, state);
});

test("so does a step of a host's chart, which has `always`", () => {
  const lost = { delayedMs: 0, deafMs: 0, forwarderLostAt: 0 };
  const events = anyOf(hostSessionMachine, (random) => ({
    ...{ lost, intervalMs: 100, ageMs: random.integer(0, 50), isForwarded: false },
    ...{ withoutRowsMs: random.integer(0, 400), rowsTimeoutMs: 200 },
  }));
  const states = compare(hostSessionMachine, { state: 'online', intervalMs: 100, at: 0, lost }, events);
  for (const state of ['unseen', 'online', 'stale', 'suspect', 'offline', 'removed']) assert.match(states, state);
});

test.run();
