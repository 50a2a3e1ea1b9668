// Two brokers that do not depend on each other's vote exchange few heartbeats. test/sim/many-brokers.test.ts has a whole cluster.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createBrokerHeartbeats } from '../../src/actors/peers/broker-heartbeats.ts';
import { fellowVoters } from '../../src/actors/peers/partners.ts';
import type { RaftGroup } from '../../src/actors/raft/raft-group.ts';
import type { BrokerId } from '../../src/core/ids.ts';
import type { Confirmation } from '../../src/machines/raft/events.ts';
import type { BrokerHeartbeat } from '../../src/streams/envelope.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createVirtualClock } from '../../src/streams/virtual-clock.ts';
import { createFakeRaft } from '../support/fake-raft.ts';

const [A, B, C, D] = 'abcd'.split('') as [BrokerId, BrokerId, BrokerId, BrokerId];
const placed = (voters: BrokerId[], learners: BrokerId[]) => ({
  index: 1,
  configuration: { voters, learners, outgoing: [], joining: [] },
});

/** Broker a leads a group in which b is a learner. */
function startPair({ delayMs = 1, onTheWay = (heartbeat: BrokerHeartbeat) => heartbeat } = {}) {
  const clock = createVirtualClock();
  const confirmations: (Confirmation | null | undefined)[] = [];
  let sent = 0;
  function start(self: BrokerId, peer: BrokerId) {
    const group = createFakeRaft('shard-0', [A], { apply() {} });
    group.become({ leader: A, configuration: placed([A], [B]) });
    group.follows = () => true;
    if (self === A) {
      group.claimTo = () => ({ term: 1, commit: 0 });
      group.beat = (links) => confirmations.push(links?.confirmation(B, 1));
    }
    const heartbeats = createBrokerHeartbeats({
      self,
      groups: new Map([[group.id, group]]),
      clock,
      random: createRandom(self),
      heartbeatMs: 50,
      electionMinMs: 250,
      electionMaxMs: 500,
      send(to, heartbeat) {
        sent++;
        clock.after(delayMs, (): void => (to === A ? ends.a : ends.b).receive(self, onTheWay(heartbeat)));
      },
    });
    heartbeats.opened(peer);
    return { ...heartbeats, group };
  }
  const ends = { a: start(A, B), b: start(B, A) };
  clock.advance(10_000);
  function perSecond() {
    sent = 0;
    clock.advance(10_000);
    return Math.round(sent / 10);
  }
  return { ...ends, clock, confirmations, perSecond };
}

test('a link rests until either end needs it', () => {
  for (const end of ['a', 'b'] as const) {
    const pair = startPair();
    assert.equal(pair.perSecond(), 4);
    pair[end].group.become({ configuration: placed([A, B], []) });
    assert.equal(pair.perSecond(), 40);
  }
});

test('a link to a release that knows no rests keeps all its heartbeats', () => {
  const { perSecond } = startPair({ onTheWay: (heartbeat) => ({ ...heartbeat, offersRest: undefined }) });
  assert.equal(perSecond(), 40);
});

test('a resting peer counts as heard, until it stops', () => {
  const { a, b, clock, confirmations } = startPair();
  for (let tick = 0; tick < 40; tick++) {
    clock.advance(50);
    const last = confirmations.at(-1);
    assert.ok(a.fitness.isFit(B) && last?.isRecent && clock.monotonic() - last.at < 200);
  }
  b.stop();
  clock.advance(1_300);
  assert.equal(a.fitness.isFit(B), false);
  assert.equal(confirmations.at(-1)?.isRecent, false);
});

test('rests and their pulses do not put off a later election', () => {
  const { b, clock } = startPair();
  for (let pulse = 0; pulse < 10; pulse++) {
    clock.advance(100);
    b.notePulse(A);
    assert.equal(b.linkState(A, 'shard-0', 1, 0).normalSilenceMs < 10, true);
  }
});

test('both ends of a resting link know its round trip', () => {
  for (const delayMs of [1, 150, 700]) {
    const { a, b } = startPair({ delayMs });
    for (const measured of [a.roundTripMs(), b.roundTripMs()])
      assert.ok(measured >= 1.5 * delayMs - 55 && measured <= 2 * delayMs, `${measured} ms for twice ${delayMs}`);
  }
});

test('pulses go to the brokers that vote in a group together with the sender', () => {
  const groups = [placed([A, B], [C]), placed([D], [A])].map((configuration) => ({
    status: { configuration },
  }));
  assert.deepEqual(fellowVoters(A, groups as unknown as RaftGroup[], { b: 'b:1', c: 'c:1', d: 'd:1' }), { b: 'b:1' });
});

test.run();
