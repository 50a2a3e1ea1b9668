// The tracks that the inspector draws of processes that stop answering.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { Past } from '../../../src/core/data/cluster/machine-past.ts';
import { KEPT_MS, takeAnswers, trackOf } from '../../../web/src/pages/inspector/live-tracks.ts';
import { victoriesIn } from '../../../web/src/pages/inspector/replaced.ts';
import type { Fault } from '../../../web/src/pages/inspector/source.ts';
import { momentsOf } from '../../../web/src/pages/inspector/steps.ts';

const id = 'b1/raft/control';
const leader = { id, kind: 'raft', machine: 'raft', state: 'leader.serving', since: 1 };

/** Returns a page that has seen the leader at the time 10. */
function watching() {
  const pasts = new Map<string, Past>();
  const answer = (at: number, machines: Json<'MachineSummary'>[], changes: Json<'RecordedTransition'>[] = []) =>
    takeAnswers(pasts, { machines, complete: false }, changes, { from: at, to: at + 1 });
  const won = () => victoriesIn([...pasts.values()].map(({ last, transitions }) => ({ ...last, transitions })));
  const track = (of = id, faults: Fault[] = []) => trackOf(pasts.get(of) as Past, faults, won()(of));
  const lane = (of = id, faults: Fault[] = []) => track(of, faults).transitions.map(({ at, to }) => `${at} ${to}`);
  answer(10, [leader]);
  return { pasts, answer, track, lane };
}

test('a leader that was cut off is unknown since its last answer, and its return is no election', () => {
  const { answer, track, lane } = watching();
  answer(20, []);
  assert.is(track().state, 'unknown');
  answer(30, [leader]);
  assert.equal(lane(), ['1 leader.serving', '10 unknown', '31 leader.serving']);
  assert.equal(momentsOf('leader', { faults: () => [] }, [track()]), [1]);
});

test('a restart between two answers leaves a gap', () => {
  const { answer, lane } = watching();
  answer(
    30,
    [{ ...leader, state: 'follower', since: 25 }],
    [{ id, at: 25, event: 'started', from: '', to: 'follower' }],
  );
  assert.equal(lane(), ['1 leader.serving', '10 unknown', '25 follower']);
});

test('a leader does not lead while it is frozen, also if no request has failed', () => {
  const { answer, lane } = watching();
  answer(30, [leader]);
  const freeze = { kind: 'frozen', on: ['b1'], from: 12, to: 20 };
  assert.equal(lane(id, [freeze]), ['1 leader.serving', '12 unknown', '20 leader.serving']);
});

test('a leader without a successor does not lead in a pause that only it remembers, also after its restart', () => {
  const { answer, lane } = watching();
  for (const at of [30, 35]) answer(at, [{ ...leader, pauses: [{ from: 3, to: 8 }] }]);
  const drawn = ['1 leader.serving', '3 unknown', '8 leader.serving'];
  assert.equal(lane(), drawn);
  answer(50, [{ ...leader, state: 'follower', since: 40 }]);
  assert.equal(lane(), [...drawn, '40 follower']);
});

test('a leader is replaced once a later term of its group has a leader, also if nobody saw it freeze', () => {
  const { answer, lane } = watching();
  const successor = { ...leader, id: 'b2/raft/control', since: 15, term: 2 };
  const ofShard = { ...leader, id: 'b3/raft/shard-0', since: 5, term: 9 };
  answer(
    30,
    [{ ...leader, state: 'follower', since: 25, term: 2 }, successor, ofShard],
    [{ id, at: 1, event: 'applied', from: 'leader.settling', to: 'leader.serving', term: 1 }],
  );
  assert.equal(lane(), ['1 leader.serving', '15 replaced', '25 follower']);
  assert.equal(lane(successor.id), ['15 leader.serving']);
  assert.equal(lane(ofShard.id), ['5 leader.serving']);
  const freeze = { kind: 'frozen', on: ['b1'], from: 12, to: 20 };
  assert.equal(lane(id, [freeze]), ['1 leader.serving', '12 unknown', '20 replaced', '25 follower']);
});

test('a state that began during the requests waits for its transitions', () => {
  const { answer, track } = watching();
  const follower = { ...leader, state: 'follower', since: 20 };
  answer(20, [follower]);
  assert.is(track().state, 'leader.serving');
  answer(30, [follower]);
  assert.is(track().state, 'follower');
});

test('a missing session has ended, a missing agent is unknown, and only a silent broker stays for long', () => {
  const { pasts, answer, track } = watching();
  const agent = { ...leader, id: 'agent/a', kind: 'agent', state: 'streaming' };
  answer(20, [leader, agent, { ...agent, id: 'agent/b' }, { ...agent, id: 'b1/session/1', kind: 'session' }]);
  answer(30, [leader, agent]);
  assert.is(track('b1/session/1').state, '');
  assert.is(track('agent/b').state, 'unknown');
  answer(2 * KEPT_MS, []);
  assert.equal([...pasts.keys()], [id]);
});

test.run();
