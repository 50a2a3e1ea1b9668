// Two brokers of a large cluster exchange few heartbeats. test/sim/cluster/many-brokers.test.ts has a whole cluster.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createBrokerHeartbeats } from '../../../../src/actors/cluster/peers/broker-heartbeats.ts';
import { inTurn } from '../../../../src/actors/cluster/peers/rests.ts';
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import type { Confirmation } from '../../../../src/machines/raft/events.ts';
import type { BrokerHeartbeat } from '../../../../src/streams/envelope.ts';
import { createRandom } from '../../../../src/streams/random.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';
import { createFakeRaft } from '../../../support/fake-raft.ts';

const A = 'a' as BrokerId;
const B = 'b' as BrokerId;

/** Broker a leads a group in which b is a member. */
function startPair({
  brokers = 24,
  lateMs = 0,
  delayMs = 1,
  onTheWay = (heartbeat: BrokerHeartbeat) => heartbeat,
} = {}) {
  const clock = createVirtualClock();
  const confirmations: (Confirmation | null | undefined)[] = [];
  const sentAt: Record<string, number> = {};
  let sent = 0;
  function start(self: BrokerId, peer: BrokerId) {
    const group = createFakeRaft('shard-0', [A], { apply() {} });
    group.follows = () => true;
    if (self === A) {
      group.claimTo = () => ({ term: 1, commit: 0 });
      group.beat = (links) => confirmations.push(links?.confirmation(B, 1));
    }
    const heartbeats = createBrokerHeartbeats({
      self,
      groups: new Map([[group.id, group]]),
      clock: {
        now: () => clock.now(),
        monotonic: () => clock.monotonic(),
        defer: (run) => clock.defer(run),
        after: (ms, run) => clock.after(ms + lateMs, run),
      },
      random: createRandom(self),
      peerCount: () => brokers - 1,
      heartbeatMs: 50,
      electionMinMs: 250,
      electionMaxMs: 500,
      send(to, heartbeat) {
        sent++;
        sentAt[self] = clock.now();
        clock.after(delayMs, (): void => (to === A ? ends.a : ends.b).receive(self, onTheWay(heartbeat)));
      },
    });
    heartbeats.opened(peer);
    clock.advance(20);
    return { ...heartbeats, group };
  }
  const ends = { a: start(A, B), b: start(B, A) };
  clock.advance(10_000);
  function perSecond() {
    sent = 0;
    clock.advance(10_000);
    return sent / 10;
  }
  return { ...ends, clock, confirmations, sentAt, perSecond };
}

test('up to five brokers send every heartbeat, and a broker of a larger cluster has no more to handle', () => {
  for (let brokers = 2; brokers <= 32; brokers++) {
    const ofLink = startPair({ brokers }).perSecond();
    if (brokers <= 5) assert.equal(ofLink, 40);
    assert.ok((brokers - 1) * ofLink <= 160, `${ofLink} on each link of ${brokers} brokers`);
  }
});

test('with timers that fire late, as real ones do, brokers still rest, and wake together', () => {
  const { perSecond, sentAt } = startPair({ brokers: 8, lateMs: 1 });
  assert.equal(Math.round(perSecond()), 20);
  assert.equal(sentAt[A], sentAt[B]);
});

test('a new term, and the end of a refusal, do not wait for the end of a rest', () => {
  for (let phaseMs = 0; phaseMs < 450; phaseMs += 50) {
    const { a, b, clock, confirmations, perSecond } = startPair();
    b.group.follows = () => false;
    clock.advance(1_000 + phaseMs);
    assert.equal(confirmations.at(-1)?.isRecent, false);
    b.group.follows = () => true;
    clock.advance(160);
    assert.equal(confirmations.at(-1)?.isRecent, true);
    a.group.claimTo = () => ({ term: 2, commit: 0 });
    clock.advance(60);
    assert.equal(b.linkState(A, 'shard-0', 2, 0).watched, true);
    assert.ok(perSecond() < 5);
  }
});

test('a link to a release that knows no rests keeps all its heartbeats', () => {
  const { perSecond } = startPair({ onTheWay: (heartbeat) => ({ ...heartbeat, restMs: undefined }) });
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

test('a rest is no silence of the leader, and is not learned as a usual gap', () => {
  const { b, clock } = startPair();
  for (let tick = 0; tick < 40; tick++) {
    clock.advance(50);
    const { heardAt, normalSilenceMs, watched } = b.linkState(A, 'shard-0', 1, 0);
    assert.ok(watched && clock.monotonic() - heardAt <= 50 && normalSilenceMs < 100);
  }
});

test('rare pulses keep a busy leader for two seconds', () => {
  const { a, b, clock } = startPair();
  function isOverdue() {
    const { heardAt, normalSilenceMs } = b.linkState(A, 'shard-0', 1, 0);
    return clock.monotonic() - heardAt >= Math.max(250, normalSilenceMs);
  }
  a.stop();
  const overdue = Array.from({ length: 7 }, () => {
    b.notePulse(A);
    clock.advance(500);
    return isOverdue();
  });
  assert.ok(overdue.indexOf(true) >= 4, overdue.join());
});

test('both ends of a resting link know its round trip', () => {
  for (const delayMs of [1, 150, 700]) {
    const { a, b } = startPair({ delayMs });
    for (const measured of [a.roundTripMs(), b.roundTripMs()])
      assert.ok(measured >= 1.5 * delayMs - 55 && measured <= 2 * delayMs, `${measured} ms for twice ${delayMs}`);
  }
});

test('peers take turns in fours, and none is left out', () => {
  for (let length = 0; length < 32; length++) {
    const peers = Array.from({ length }, (_, at) => at);
    const rounds = Array.from({ length: Math.ceil(length / 4) }, (_, round) => inTurn(peers, 7 + round));
    assert.ok(rounds.every((round) => round.length <= 4));
    assert.deepEqual(new Set(rounds.flat()), new Set(peers));
  }
});

test.run();
