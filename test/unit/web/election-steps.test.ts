// How the map and the lab tell of an election.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type Act, type Change, eventsOf, type Member, narrate, silencesOf } from '../../../web/src/break-it/story.ts';

const test = suite('election steps');

const change = (id: string, at: number, from: string, to: string): Change => ({ id, at, from, to, term: 8 });
const crash: Act = { at: 1000, kind: 'crash', id: 'b2' };
const victory = [
  change('b2', 500, 'leader.settling', 'leader.serving'),
  change('b3', 900, 'preCandidate', 'follower'),
  change('b3', 1040, 'follower', 'preCandidate'),
  change('b3', 1060, 'preCandidate', 'candidate'),
  change('b3', 1087, 'candidate', 'leader.settling'),
  change('b3', 1090, 'leader.settling', 'leader.serving'),
];

test('an election is shown as pre-vote, candidacy and victory, each with its real time', () => {
  assert.equal(
    eventsOf([crash], victory).map(({ at, text }) => [at, text]),
    [
      [1087, 'b3 has the votes of a majority: it leads. That took 87 ms.'],
      [1060, 'A majority hears no leader, so b3 stands for election: term 8.'],
      [1040, 'b3 runs out of patience, and asks who still hears a leader.'],
      [1000, 'You crash b2, the leader.'],
    ],
  );
});

test('an election is not timed from an act that did not cause it', () => {
  for (const acts of [[], [{ ...crash, id: 'b1' }]])
    assert.is(eventsOf(acts, victory)[0]?.text, 'b3 has the votes of a majority: it leads.');
});

test('a broker that asks again and again is shown once', () => {
  const tries = [1100, 1400, 1700].map((at) => change('b1', at, 'follower', 'preCandidate'));
  assert.is(eventsOf([], tries).length, 1);
});

test('a silent broker is told of, unless a button stopped it or it had not started', () => {
  const transitions = [{ at: 100, event: 'started', from: '', to: 'follower' }];
  const gaps = [
    { from: 0, to: 200 },
    { from: 900, to: 3000 },
    { from: 5000, to: 6000 },
    { from: 7000, to: null },
  ];
  assert.equal(
    eventsOf([crash], [], silencesOf('b2', { transitions, gaps }, [crash])).map(({ at, text }) => `${at} ${text}`),
    ['7000 b2 stops answering.', '6000 b2 answers again.', '5000 b2 stops answering.', '1000 You crash b2.'],
  );
});

test('only voters count for the majority', () => {
  const roles = ['leader', 'follower', 'follower', 'learner', 'learner'] as const;
  const without = (...dead: number[]): Member[] =>
    roles.map((role, at) => ({ id: `b${at}`, role, term: 8, faults: [], isWell: !dead.includes(at) }));
  assert.match(narrate(without(2, 3, 4)), 'b0 leads. 2 of 3 voters is a majority');
  assert.match(narrate(without(1, 2)), 'Only 1 of 3 voters can be reached');
});

test('brokers that are silent only to the dashboard are not called a lost majority', () => {
  const leader: Member = { id: 'b1', role: 'leader', term: 8, faults: [], isWell: true };
  const others = (faults: Member['faults']) =>
    ['b2', 'b3'].map((id): Member => ({ id, role: 'follower', term: 0, faults, isWell: false }));
  assert.is(narrate([leader, ...others([])]), 'Only 1 of 3 can be reached from here. b1 says that it still leads.');
  assert.match(narrate([leader, ...others(['crash'])]), 'nothing is decided');
});

test.run();
