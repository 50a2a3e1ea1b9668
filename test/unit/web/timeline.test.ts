// What the inspector's timeline tells: elections, faults, and the successors of statecharts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { electionsOf, openRounds, roundText } from '../../../web/src/pages/inspector/election.ts';
import { faultsAt, faultText, otherFaultRows } from '../../../web/src/pages/inspector/faults.ts';
import { stagedFaults } from '../../../web/src/pages/inspector/live-tracks.ts';
import type { Message } from '../../../web/src/pages/inspector/source.ts';
import { successorOf } from '../../../web/src/pages/inspector/successor.ts';
import type { Track } from '../../../web/src/pages/inspector/track.ts';

const trackOf = (id: string, kind: string, state: string, transitions: Track['transitions'] = []): Track => ({
  id,
  kind,
  machine: kind,
  state,
  since: 0,
  transitions,
});

const winner = (id: string, at: number, term?: number): Track =>
  trackOf(`${id}/raft/control`, 'raft', 'leader.settling', [
    { at, event: 'voteReply', from: 'candidate', to: 'leader.settling', ...(term && { term }) },
  ]);

/** Each line has a time, the sender, the type, the term, and the receivers. A receiver with `!` does not get it. */
const messagesOf = (...lines: string[]): Message[] =>
  lines.flatMap((line) => {
    const [at, from = '', type = '', term, ...receivers] = line.split(' ');
    const sentAt = Number(at);
    return receivers.map((to) => ({
      from,
      to: to.replace('!', ''),
      type,
      term: Number(term),
      sentAt,
      arrivedAt: to.endsWith('!') ? null : sentAt + 1,
    }));
  });

const ELECTION = messagesOf(
  '1000 c preVote 2 a b! d e',
  '1000 d preVote 2 a b! c e',
  '1001 a preVoteRefusal 1 c',
  '1001 a preVoteReply 2 d',
  '1001 c preVoteRefusal 1 d',
  '1001 d preVoteReply 2 c',
  '1002 a preVoteReply 2 c',
  '1003 c vote 2 a b! d e',
  '1004 a voteReply 2 c',
  '1004 d voteReply 2 c',
  '1005 e voteRefusal 2 c',
);

test('an election says who asked, who voted for whom, and who refused, and counts no pre-vote as a vote', () => {
  const [election] = electionsOf([winner('c', 1005, 2)], ELECTION);
  assert.equal(election?.rounds.map(roundText), [
    'c asked for pre-votes: a and d agreed; no answer was seen from b and e.',
    'd asked for pre-votes: a agreed; c refused; no answer was seen from b and e.',
    'c asked for votes in term 2: a and d voted for it; e refused; no answer was seen from b.',
  ]);
  assert.equal(election?.range, [1000, 1006]);
});

test('an election leaves out the tries without a majority, and the late answer of a thawed broker is no part of it', () => {
  const tries = messagesOf('100 c preVote 2 a! b! d! e!', '400 e preVote 2 a! b! c d!', '401 c preVoteRefusal 1 e');
  const [election] = electionsOf(
    [winner('c', 1005, 2)],
    [...tries, ...ELECTION, ...messagesOf('9000 b voteReply 2 c')],
  );
  assert.equal(
    election?.rounds.map(({ asker }) => asker),
    ['c', 'd', 'c'],
  );
  assert.equal(election?.range, [1000, 1006]);
});

test('while nobody leads, the last requests of each member are told', () => {
  const deposed = { at: 50, event: 'timeout', from: 'leader.settling', to: 'follower' };
  const old = winner('c', 0, 1);
  const tracks = [{ ...old, state: 'follower', transitions: [...old.transitions, deposed] }];
  const tries = messagesOf('100 c preVote 2 a b!', '101 a preVoteReply 2 c', '400 c preVote 2 a! b!');
  const textsAt = (instant: number) => openRounds(tracks, tries, instant).map(roundText);
  assert.equal(textsAt(20), []);
  assert.equal(textsAt(200), ['c asked for pre-votes: a agreed; no answer was seen from b.']);
  assert.equal(textsAt(500), ['c asked for pre-votes: no answer was seen from a and b.']);
});

test('a split vote is told with the term that follows it, and a recording without terms takes them from the votes', () => {
  const split = messagesOf('10 a vote 1 b c!', '10 b vote 1 a c!', '11 a voteRefusal 1 b', '11 b voteRefusal 1 a');
  const next = messagesOf('300 a vote 2 b c!', '301 b voteReply 2 a');
  const [election] = electionsOf([winner('a', 302)], [...split, ...next]);
  assert.equal(election?.rounds.map(roundText), [
    'a asked for votes in term 1: b refused; no answer was seen from c.',
    'b asked for votes in term 1: a refused; no answer was seen from c.',
    'a asked for votes in term 2: b voted for it; no answer was seen from c.',
  ]);
});

test('a cut lasts until it is healed, and a fault without a lane gets a row', () => {
  const staged = stagedFaults([
    { atMs: 10, id: 'b1', fault: 'isolate' },
    { atMs: 20, id: 'agents', fault: 'flood' },
    { atMs: 30, id: 'b1', fault: 'heal' },
    { atMs: 50, id: 'redis', fault: 'empty' },
  ]);
  const faults = [...staged, { kind: 'crashed', on: ['redis'], from: 15, to: 40 }];
  assert.equal(faultsAt(faults, 25).map(faultText), ['b1 cut off', 'flood', 'Redis stopped']);
  assert.equal(faultsAt(faults, 50).map(faultText), ['flood', 'Redis emptied']);
  assert.equal(
    otherFaultRows(faults, (process) => process === 'b1').map((row) => row.map(faultText)),
    [['Redis stopped', 'Redis emptied'], ['flood']],
  );
});

test('a host continues at the new leader and a subscription under its name, but no broker continues another', () => {
  const all = [
    trackOf('b1/host/web-1', 'host', 'unknown'),
    trackOf('b2/host/web-1', 'host', 'online'),
    trackOf('b1/memory', 'memory', 'unknown'),
    trackOf('b2/memory', 'memory', 'ample'),
    trackOf('dashboard/subscription/9/shop', 'subscription', 'live'),
    trackOf('dashboard/subscription/8', 'subscription', 'live'),
  ];
  const next = (id: string) => successorOf(id, new Map(all.map((one) => [one.id, one])), Infinity)?.id;
  assert.is(next('b1/host/web-1'), 'b2/host/web-1');
  assert.is(next('b3/host/web-1'), 'b2/host/web-1');
  assert.is(next('dashboard/subscription/1/shop'), 'dashboard/subscription/9/shop');
  for (const id of ['b2/host/web-1', 'b1/memory', 'dashboard/subscription/1']) assert.is(next(id), undefined, id);
});

test.run();
