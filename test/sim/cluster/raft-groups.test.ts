// level: full
// watchdog: 180s
// Raft groups in the simulator, which checks every rule of Raft after each turn. These tests look at the rest: how long something takes, what is
// sent, and where the limits are.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createCluster } from '../../../scenarios/engine/sim/cluster.ts';
import type { LinkFault } from '../../../scenarios/engine/sim/network.ts';
import { encodeProposal } from '../../../scenarios/engine/sim/payload.ts';
import type { SimProcess } from '../../../scenarios/engine/sim/process.ts';
import { parseScenario } from '../../../scenarios/engine/sim/scenario-file.ts';
import { plainLink } from '../../../scenarios/engine/sim/schedule.ts';
import { createTrace, type Trace, type TraceEvent } from '../../../scenarios/engine/sim/trace.ts';
import type { BrokerId, LogIndex } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { notDone, type Outcome } from '../../../src/core/data/cluster/outcome.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

/** @param cluster the `cluster` section of a scenario file. */
function start(cluster: object = {}, seed = 1) {
  const network = { 'delay-least': '1ms', delay: '0ms' };
  const text = JSON.stringify({ version: 1, name: 'a test', seed, for: '1s', cluster, network });
  const { options } = parseScenario(text, 'a test');
  const clock = createVirtualClock();
  let events: { readonly at: number; readonly event: TraceEvent; readonly numbers: readonly number[] }[] = [];
  const trace: Trace = {
    ...createTrace(clock),
    note: (event, _member, _group, ...numbers) =>
      void events.push({ at: clock.monotonic(), event, numbers: numbers.map((number) => number ?? 0) }),
  };
  const sim = createCluster(options, clock, createRandom(seed), trace, {}, true, {});
  for (const { number } of sim.processes) sim.start(number);
  let proposals = 0;

  function until(what: string, holds: () => boolean, withinMs = 10_000): number {
    const began = clock.monotonic();
    while (!holds()) assert.ok(clock.monotonic() - began <= withinMs && clock.step(), `not in time: ${what}`);
    return clock.monotonic() - began;
  }
  const statusOf = ({ number }: SimProcess, group = 0) => sim.process(number).group(group)?.status;
  const serving = (group = 0) =>
    sim.processes.find((member) => !member.isPaused() && statusOf(member, group)?.serving === true);

  return {
    sim,
    clock,
    until,
    statusOf,
    serving,
    /** The leader, as soon as every group has one that all members follow. */
    leader(): SimProcess {
      until('every group has a leader', () =>
        sim.checkers.every((_, group) => {
          const leader = serving(group);
          return sim.processes.every(
            (member) => leader && statusOf(member, group)?.leader === sim.names[leader.number],
          );
        }),
      );
      return serving() as SimProcess;
    },
    /** The events since the last call. */
    events(): typeof events {
      const seen = events;
      events = [];
      return seen;
    },
    /** Proposes in one turn of a member. */
    propose(member: SimProcess, count = 1, bytes = 10): readonly (Outcome<LogIndex> | null)[] {
      const outcomes: (Outcome<LogIndex> | null)[] = Array.from({ length: count }, () => null);
      const history = sim.checkers[0]?.history;
      member.enter(() => {
        for (let n = 0; n < count; n++) {
          const proposal = ++proposals;
          history?.proposed(proposal);
          member.group(0)?.propose(encodeProposal(proposal, bytes), 60_000, (outcome) => {
            history?.settled(proposal, outcome);
            outcomes[n] = outcome;
          });
        }
      });
      return outcomes;
    },
    read(member: SimProcess, count = 1): readonly (Error | null)[] {
      const answers: (Error | null)[] = [];
      member.enter(() => {
        for (let n = 0; n < count; n++) member.group(0)?.read((error) => answers.push(error));
      });
      return answers;
    },
    /** Cuts a member off. Returns a function that restores its links. */
    isolate({ number }: SimProcess): () => void {
      const fault: LinkFault = { cut: true, change: plainLink, touched: 0 };
      const links = sim.names.flatMap((_, other) => [[number, other] as const, [other, number] as const]);
      for (const [from, to] of links) sim.inject(from, to, fault);
      return () => links.forEach(([from, to]) => sim.lift(from, to, fault));
    },
  };
}

const entriesOf = ({ numbers: [, , previous = 0, last = 0] }: { readonly numbers: readonly number[] }) =>
  last - previous;

// ---------------------------------------------------------------- proposals and reads

test('proposals and reads of one turn are one message to each follower', () => {
  const { leader, clock, events, propose, read, until } = start();
  const first = leader();
  clock.advance(100);
  events();
  const outcomes = propose(first, 100);
  const answers = read(first, 50);
  until('all are answered', () => outcomes.every((outcome) => outcome?.outcome === 'done') && answers.length === 50);
  const seen = events();
  const appends = seen.filter(({ event }) => event === 'append');
  assert.deepEqual(
    appends.map(entriesOf).filter((count) => count > 0),
    [100, 100],
  );
  const rounds = seen.filter(({ event, numbers }) => event === 'heartbeat' && (numbers[3] ?? 0) > 0);
  assert.equal(rounds.length, 2);
});

test('a large batch is written in parts, and after a restart it is applied in parts', () => {
  const { sim, leader, events, propose, until, statusOf } = start({ brokers: 1 });
  const only = leader();
  events();
  const count = 3 * limits.raft.applyEntriesMax;
  const outcomes = propose(only, count);
  until('all are applied', () => outcomes.every((outcome) => outcome !== null));
  const sizes = (kind: TraceEvent, first: number) =>
    events().flatMap(({ event, numbers }) =>
      event === kind ? [(numbers[first + 1] ?? 0) - (numbers[first] ?? 0) + 1] : [],
    );
  assert.equal(Math.max(...sizes('write', 2)), limits.raft.proposeEntriesMax);
  sim.crash(0);
  sim.start(0);
  until('all are applied again', () => (statusOf(only)?.applied ?? 0) > count);
  assert.equal(Math.max(...sizes('apply', 0)), limits.raft.applyEntriesMax);
});

test('a proposal that is too large is refused, and one at a follower names the leader', () => {
  const { sim, leader, propose, until } = start();
  const first = leader();
  const other = sim.process((first.number + 1) % 3);
  const [large] = [propose(first, 1, limits.raft.entryBytesMax + 1)];
  const largest = propose(first, 1, limits.raft.entryBytesMax);
  const elsewhere = propose(other);
  until('all are answered', () => [large, largest, elsewhere].every(([outcome]) => outcome !== null));
  assert.deepEqual(large, [notDone('INVALID_ARGUMENT', 'an entry must not be larger than 1 MiB')]);
  assert.equal(largest[0]?.outcome, 'done');
  const leaderId = sim.names[first.number] as BrokerId;
  assert.deepEqual(elsewhere, [notDone('UNAVAILABLE', 'this broker does not lead the group', leaderId)]);
});

test('a proposal of a former leader fails as soon as another entry is at its place', () => {
  const { sim, leader, propose, until, serving, isolate } = start();
  const old = leader();
  const heal = isolate(old);
  const lost = propose(old);
  until('another one leads', () => serving() !== undefined && serving() !== old);
  const next = serving() as SimProcess;
  const taken = propose(next);
  until('that entry is applied', () => taken[0] !== null);
  assert.deepEqual(lost, [null]);
  heal();
  until('it is known', () => lost[0] !== null, 1_000);
  const leaderId = sim.names[next.number] as BrokerId;
  assert.deepEqual(lost, [notDone('UNAVAILABLE', 'leadership of the group has changed', leaderId)]);
});

test('reads end with a reason if the leader does not answer, and too many at once are refused', () => {
  const { sim, leader, read, until, isolate } = start();
  const first = leader();
  const follower = sim.process((first.number + 1) % 3);
  isolate(first);
  const followerReads = read(follower);
  const many = read(first, limits.raft.readsMax + 1);
  until('one is refused', () => many.length > 0, 1);
  assert.match(String(many[0]), /reads are already waiting for the leader/);
  until('all have ended', () => many.length === limits.raft.readsMax + 1 && followerReads.length === 1);
  assert.match(String(followerReads[0]), /the leader did not answer/);
});

// ---------------------------------------------------------------- heartbeats and elections

test('idle groups send nothing, their brokers send heartbeats together, and a new leader of one group does not affect the others', () => {
  const { sim, clock, leader, events, serving, until } = start({ groups: 4 });
  leader();
  clock.advance(2_000);
  events();
  clock.advance(60_000);
  const seen = events();
  assert.deepEqual(new Set(seen.map(({ event }) => event)), new Set(['brokerHeartbeat']));
  assert.equal(seen.length, 3 * 2 * 20 * 60);
  assert.ok(
    seen.every(({ numbers }) => numbers[3] === 0),
    'lists that the receiver knows are not sent again',
  );
  const moments = new Set(seen.map(({ at }) => Math.round(at)));
  assert.ok(moments.size <= 2 * 20 * 60 + 2, `${moments.size} moments; alone, each broker would have its own`);
  const old = serving(1);
  const successor = sim.names.find((_, number) => number !== old?.number) as BrokerId;
  old?.enter(() => old.group(1)?.transfer(successor, () => {}));
  until('it leads', () => sim.names[serving(1)?.number ?? -1] === successor);
  clock.advance(10_000);
  assert.equal(events().filter(({ event }) => event === 'vote').length, 2, 'one election in one group');
});

test('a frozen leader is replaced within the longest timeout and one election, and a dead one at once', () => {
  for (let seed = 1; seed <= 10; seed++) {
    const { sim, clock, leader, serving, until } = start({ groups: 4 }, seed);
    const frozen = leader();
    clock.advance(5_000);
    frozen.pause();
    until('another one leads', () => serving() !== undefined, 600);
    frozen.resume();
    const dead = leader();
    clock.advance(5_000);
    sim.crash(dead.number);
    until('another one leads', () => serving() !== undefined, 60);
  }
});

test('followers that keep waiting for a core replace a dead leader in one term', () => {
  for (const brokers of [3, 5, 7]) {
    for (let seed = 1; seed <= 20; seed++) {
      const { sim, clock, leader, serving, statusOf, until } = start({ brokers }, seed);
      const dead = leader();
      const term = statusOf(dead)?.term ?? 0;
      const random = createRandom(seed);
      function waitForCore(member: SimProcess): void {
        member.pause();
        clock.after(random.integer(0, 100), () => {
          member.resume();
          clock.after(random.integer(1, 10), () => waitForCore(member));
        });
      }
      clock.advance(200);
      sim.crash(dead.number);
      for (const member of sim.processes) if (member !== dead) waitForCore(member);
      until('another one leads', () => serving() !== undefined);
      assert.equal(statusOf(serving() as SimProcess)?.term, term + 1, `${brokers} brokers, seed ${seed}`);
    }
  }
});

test('neither a short interruption of all connections nor a pause of a follower causes an election', () => {
  for (let seed = 1; seed <= 5; seed++) {
    const { sim, clock, leader, events } = start({ 'closed-connection-hint': false }, seed);
    const first = leader();
    clock.advance(20_000);
    events();
    for (const [a, b] of [
      [0, 1],
      [0, 2],
      [1, 2],
    ] as const)
      sim.reset(a, b);
    clock.advance(2_000);
    const follower = sim.process((first.number + 1) % 3);
    follower.pause();
    clock.advance(3_000);
    follower.resume();
    clock.advance(1_000);
    assert.equal(events().filter(({ event }) => event === 'preVote').length, 0, `seed ${seed}`);
  }
});

test('no leader is lost if the whole server stands still, or if each broker pauses again and again for a short time', () => {
  for (let seed = 1; seed <= 5; seed++) {
    const { sim, clock, leader, statusOf } = start({}, seed);
    const first = leader();
    const term = statusOf(first)?.term;
    const random = createRandom(seed);
    for (const ms of [300, 600, 3_000, 450, 900]) {
      clock.advance(random.integer(100, 2_000));
      for (const member of sim.processes) member.pause();
      clock.advance(ms);
      for (const member of random.integer(0, 1) === 0 ? sim.processes : sim.processes.toReversed()) {
        member.resume();
        clock.advance(random.integer(0, 50));
      }
      assert.equal(statusOf(first)?.term, term, `seed ${seed}, after ${ms} ms`);
    }
    for (let pause = 0; pause < 60; pause++) {
      const member = sim.process(random.integer(0, 2));
      clock.advance(random.integer(5, 60));
      member.pause();
      clock.advance(180);
      member.resume();
    }
    clock.advance(1_000);
    assert.deepEqual([statusOf(first)?.serving, statusOf(first)?.term], [true, term], `seed ${seed}`);
  }
});

// ---------------------------------------------------------------- shutdown

test('a leader that stops hands over within a few messages, and without an election timeout', () => {
  const { sim, clock, leader, statusOf, until } = start();
  const first = leader();
  clock.advance(1_000);
  const term = statusOf(first)?.term ?? 0;
  let handedOver = 0;
  first.stop(10_000, (_, count) => {
    handedOver = count;
    sim.crash(first.number);
  });
  assert.ok(until('it has stopped', () => !first.isUp()) < 100);
  assert.equal(handedOver, 1);
  const others = sim.processes.filter((member) => member !== first);
  until('another one leads', () => others.some((member) => statusOf(member)?.serving === true), 20);
  assert.ok(others.every((member) => statusOf(member)?.term === term + 1));
});

test('a leader that nobody hears stops in time, whatever the election timeout is', () => {
  const { sim, clock, leader, until, isolate } = start({ heartbeat: '1s', 'election-least': '5s', election: '10s' });
  until('the first election', () => sim.leaderOf(0) !== undefined, 60_000);
  const first = leader();
  clock.advance(10_000);
  isolate(first);
  first.stop(60_000, () => sim.crash(first.number));
  const took = until('it has stopped', () => !first.isUp());
  assert.ok(took >= limits.supervisor.handOverMs && took < limits.supervisor.handOverMs + 100, `${took} ms`);
});

test.run();
