// One heartbeat per pair of brokers replaces the heartbeats of idle groups. test/sim/cluster/raft-groups.test.ts tests this with whole groups.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createBrokerHeartbeats } from '../../../../src/actors/cluster/peers/broker-heartbeats.ts';
import type { RaftGroup } from '../../../../src/actors/cluster/raft/raft-group.ts';
import type { BrokerId, GroupId } from '../../../../src/core/base/ids.ts';
import type { BrokerHeartbeat } from '../../../../src/streams/envelope.ts';
import { createRandom } from '../../../../src/streams/random.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';
import { createFakeRaft } from '../../../support/fake-raft.ts';

const GROUPS: GroupId[] = ['control', 'shard-0', 'shard-1', 'shard-2'];

test('a group is notified once when heartbeats no longer confirm its leader, whatever the reason', () => {
  const clock = createVirtualClock();
  const notifications: string[] = [];
  const [a, b, c] = ['a', 'b', 'c'] as [BrokerId, BrokerId, BrokerId];
  const groups = new Map<GroupId, RaftGroup>(
    GROUPS.map((id) => [
      id,
      {
        ...createFakeRaft(id, [a, b, c], { apply() {} }),
        linkSilent: (leader, term, until) => void notifications.push(`${id} of ${leader} ${term} ${until}`),
      },
    ]),
  );
  const settings = { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500, send: () => {} };
  const heartbeats = createBrokerHeartbeats({ self: a, groups, clock, random: createRandom(1), ...settings });
  const takeNotifications = () => notifications.splice(0).sort();
  let seq = 0;
  const beat = (runId: number, version: number, ledGroups: BrokerHeartbeat['ledGroups']): BrokerHeartbeat => ({
    kind: 'brokerHeartbeat',
    runId,
    seq: ++seq,
    version,
    ledGroups,
    commits: [0, 0, 0],
    ack: null,
  });
  const receive = (...given: Parameters<typeof beat>) => heartbeats.receive(b, beat(...given));
  const watched = (group: GroupId, term: number) => heartbeats.linkState(b, group, term, 0).watched;
  const ledGroup = (group: GroupId, term: number) => ({ group, term });
  heartbeats.opened(b);

  receive(1, 1, [ledGroup('control', 3), ledGroup('shard-0', 4), ledGroup('shard-1', 5)]);
  assert.deepEqual([watched('control', 3), watched('control', 2), watched('shard-2', 1)], [true, false, false]);
  clock.advance(100);
  receive(1, 1, null);
  clock.advance(100);
  assert.deepEqual(takeNotifications(), [], 'heartbeats arrive');
  clock.advance(60);
  assert.deepEqual(
    takeNotifications(),
    ['control of b 3 100', 'shard-0 of b 4 100', 'shard-1 of b 5 100'],
    'heartbeats are missing',
  );
  assert.equal(watched('control', 3), false);
  clock.advance(300);
  assert.deepEqual(takeNotifications(), []);

  receive(1, 1, null);
  clock.advance(100);
  seq -= 2;
  receive(1, 1, null);
  clock.advance(60);
  assert.equal(takeNotifications().length, 3, 'an old heartbeat that arrives late does not count');
  seq += 2;

  receive(1, 2, [ledGroup('shard-0', 4), ledGroup('shard-1', 6)]);
  assert.deepEqual(
    takeNotifications(),
    ['control of b 3 -Infinity', 'shard-1 of b 5 -Infinity'],
    'one group is missing in the list, and another has a new term',
  );
  assert.ok(watched('shard-0', 4));
  receive(2, 1, [ledGroup('shard-0', 4)]);
  assert.deepEqual(takeNotifications(), ['shard-1 of b 6 -Infinity'], 'the heartbeats come from a new process');
  clock.advance(40);
  receive(2, 2, null);
  assert.deepEqual(takeNotifications(), ['shard-0 of b 4 720'], 'the list is unknown');
  receive(2, 3, [ledGroup('shard-0', 4)]);
  clock.advance(40);
  heartbeats.closed(b);
  assert.deepEqual(takeNotifications(), ['shard-0 of b 4 760'], 'the stream has ended');
  assert.equal(watched('shard-0', 4), false);
  heartbeats.stop();
  receive(3, 1, [ledGroup('shard-0', 4)]);
  assert.equal(watched('shard-0', 4), false, 'after stop() it ignores heartbeats');
  assert.equal(clock.pending, 0, 'after stop() it sends no heartbeats');
});

test('pulses put off the timeout of a follower, but only for two seconds after the last heartbeat', () => {
  const clock = createVirtualClock();
  const [a, b] = ['a', 'b'] as [BrokerId, BrokerId];
  const settings = { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500, send: () => {} };
  const heartbeats = createBrokerHeartbeats({
    self: a,
    groups: new Map(),
    clock,
    random: createRandom(1),
    ...settings,
  });
  heartbeats.opened(b);
  heartbeats.receive(b, {
    kind: 'brokerHeartbeat',
    runId: 1,
    seq: 1,
    version: 1,
    ledGroups: [],
    commits: [],
    ack: null,
  });
  function silenceAfterPulses(count: number): number {
    for (let pulse = 0; pulse < count; pulse++) {
      clock.advance(100);
      heartbeats.notePulse(b);
    }
    return heartbeats.linkState(b, 'control', 1, 0).normalSilenceMs;
  }
  assert.deepEqual([0, 10, 50].map(silenceAfterPulses), [0, 1_250, 2_250]);
  heartbeats.closed(b);
  assert.equal(silenceAfterPulses(1), 0);
});

test('a broker that is alone wakes its groups once a second, and greets its first peer at once', () => {
  const clock = createVirtualClock();
  const [a, b] = ['a', 'b'] as [BrokerId, BrokerId];
  let [isAlone, beats, sent] = [true, 0, 0];
  const group = { ...createFakeRaft('control', [a], { apply() {} }), beat: () => void beats++ };
  const heartbeats = createBrokerHeartbeats({
    ...{ self: a, groups: new Map<GroupId, RaftGroup>([['control', group]]), clock, random: createRandom(1) },
    ...{
      heartbeatMs: 50,
      electionMinMs: 250,
      electionMaxMs: 500,
      peerCount: () => (isAlone ? 0 : 1),
      send: () => void sent++,
    },
  });
  clock.advance(9_100);
  assert.equal(beats, 10);
  isAlone = false;
  heartbeats.opened(b);
  assert.equal(sent, 1);
  clock.advance(500);
  assert.equal(sent, 11);
});

test.run();
