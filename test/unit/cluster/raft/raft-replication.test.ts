// Replication, flow control, reads and transfers of leadership (dissertation §3.5, §3.6, §3.10, §6.4, §10.2.1). Names in brackets are the
// corresponding tests of etcd/raft.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { Term } from '../../../../src/core/base/ids.ts';
import type { Append, AppendReply, RaftMessage } from '../../../../src/machines/raft/messages.ts';
import { matched, newProgress, probeFrom, sent } from '../../../../src/machines/raft/progress.ts';
import { type Charts, createCharts, type Entry, id, runsOf, type UntimedEvent } from '../../../support/raft-charts.ts';

const THREE = ['a', 'b', 'c'];

const isAppend = (message: RaftMessage): message is Append => message.type === 'append';
const isAnswer = (message: RaftMessage): message is AppendReply => message.type === 'appendReply';

function elected(names: readonly string[] = THREE, options = {}): Charts {
  const charts = createCharts(names, { options });
  charts.elect('a');
  charts.sent.length = 0;
  return charts;
}

/** An append message from leader b in `term` to follower a, with entries of these terms after (prevIndex, prevTerm). */
function append(
  term: Term,
  [prevIndex, prevTerm]: readonly [number, Term],
  terms: readonly Term[],
  commit = 0,
): { message: UntimedEvent & Append; entries: Entry[] } {
  const lastIndex = prevIndex + terms.length;
  const runs = runsOf(terms, prevIndex + 1);
  const message = {
    type: 'append',
    from: id('b'),
    to: id('a'),
    term,
    prevIndex,
    prevTerm,
    lastIndex,
    runs,
    commit,
    bytes: 0,
  } as const;
  return {
    message,
    entries: terms.map((entryTerm, at) => ({ term: entryTerm, data: `${prevIndex + 1 + at}@${entryTerm}` })),
  };
}

const answer = (charts: Charts, from: string, index: number, fields: Partial<AppendReply> = {}): void =>
  charts.step('a', {
    type: 'appendReply',
    from: id(from),
    to: id('a'),
    term: charts.context('a').term,
    rejected: false,
    index,
    hintIndex: 0,
    hintTerm: 0,
    ...fields,
  });

// ---------------------------------------------------------------- receiving

test('entries after a missing one are rejected with a hint; entries after a committed one are always accepted [FollowerCheckMsgApp]', () => {
  const cases: { prev: [number, Term]; rejected: boolean; hint?: [number, Term] }[] = [
    { prev: [0, 0], rejected: false },
    { prev: [1, 1], rejected: false },
    { prev: [2, 2], rejected: false },
    { prev: [1, 9], rejected: false }, // committed, so equal in all logs
    { prev: [2, 1], rejected: true, hint: [1, 1] },
    { prev: [2, 4], rejected: true, hint: [1, 1] },
    { prev: [3, 3], rejected: true, hint: [2, 2] },
    { prev: [9, 3], rejected: true, hint: [2, 2] },
    { prev: [9, 1], rejected: true, hint: [1, 1] },
  ];
  for (const { prev, rejected, hint } of cases) {
    const charts = createCharts(THREE, { logs: { a: [1, 2] } });
    charts.step('a', { type: 'heartbeat', from: id('b'), to: id('a'), term: 4, commit: 1, round: 1 });
    charts.step('a', append(4, prev, []).message);
    charts.settle();
    const reply = charts.sent.find(isAnswer);
    assert.equal(reply?.rejected, rejected, `behind ${prev}`);
    assert.equal(reply?.index, prev[0]);
    if (hint !== undefined) assert.deepEqual([reply?.hintIndex, reply?.hintTerm], hint, `behind ${prev}`);
    assert.equal(charts.context('a').leader, 'b');
  }
});

test('conflicting entries are truncated, equal ones are kept, and an old, shorter message truncates nothing [FollowerAppendEntries, LogMaybeAppend]', () => {
  const cases: { prev: [number, Term]; terms: Term[]; log: Term[]; writes: boolean }[] = [
    { prev: [3, 3], terms: [4], log: [1, 2, 3, 4], writes: true },
    { prev: [1, 1], terms: [3, 4], log: [1, 3, 4], writes: true },
    { prev: [0, 0], terms: [1], log: [1, 2, 3], writes: false },
    { prev: [0, 0], terms: [1, 2], log: [1, 2, 3], writes: false },
    { prev: [1, 1], terms: [2, 3, 5, 5], log: [1, 2, 3, 5, 5], writes: true },
    { prev: [2, 2], terms: [], log: [1, 2, 3], writes: false },
  ];
  for (const { prev, terms, log, writes } of cases) {
    const charts = createCharts(THREE, { logs: { a: [1, 2, 3] }, hard: { a: { term: 5, votedFor: null } } });
    const { message, entries } = append(5, prev, terms);
    charts.step('a', message, entries);
    assert.equal(charts.member('a').writes.length > 0, writes, `${prev} + ${terms}`);
    charts.settle();
    assert.deepEqual(charts.terms('a'), log, `${prev} + ${terms}`);
    assert.deepEqual(
      charts.member('a').disk.entries.map(({ term }) => term),
      log,
    );
    assert.deepEqual(
      charts.member('a').entries.map(({ data }) => data),
      log.map((term, at) => `${at + 1}@${term}`),
    );
    assert.deepEqual(
      [charts.sent.at(-1)].map((reply) => reply !== undefined && isAnswer(reply) && reply.index),
      [prev[0] + terms.length],
    );
  }
});

test('a conflict with a committed entry ends the process', () => {
  const charts = createCharts(THREE, { logs: { a: [1, 1, 1] } });
  charts.step('a', append(2, [3, 1], [], 2).message);
  assert.equal(charts.context('a').commit, 2);
  assert.throws(() => charts.step('a', append(2, [1, 1], [2]).message), /entry 2 conflicts .* up to 2 are committed/);
});

// ---------------------------------------------------------------- finding the last common entry

test('a message that overtook the previous one is rejected, and sent again at once', () => {
  const charts = elected();
  charts.settle();
  charts.lose((message) => isAppend(message) && message.to === 'c');
  charts.propose('a', 'x0');
  charts.propose('a', 'x1');
  charts.settle();
  charts.heal();
  const { lastIndex } = charts.context('a').log;
  charts.sent.length = 0;
  // The first message arrives second, and is accepted.
  answer(charts, 'c', lastIndex - 1);
  assert.equal(charts.sent.filter(isAppend).length, 0, 'the leader believes that the second message is in flight');
  answer(charts, 'c', lastIndex - 1, { rejected: true, hintIndex: lastIndex - 2, hintTerm: 1 });
  const again = charts.sent.filter(isAppend);
  assert.deepEqual([again.length, again[0]?.to, again[0]?.prevIndex], [1, 'c', lastIndex - 1]);
  answer(charts, 'c', lastIndex);
  charts.sent.length = 0;
  answer(charts, 'c', lastIndex, { rejected: true, hintIndex: lastIndex - 1, hintTerm: 1 });
  assert.equal(charts.sent.filter(isAppend).length, 0, 'no message waits for a reply, so the rejection is old');
});

// ---------------------------------------------------------------- commit

test('a reply that acknowledges more than was sent ends the process', () => {
  const charts = elected();
  assert.throws(() => answer(charts, 'b', 9), /b holds entry 9/);
});

test('a sync counts only for entries that are still in the log', () => {
  const charts = createCharts(THREE);
  charts.step('a', append(1, [0, 0], [1, 1]).message, append(1, [0, 0], [1, 1]).entries);
  const newer = append(2, [1, 1], [2]);
  charts.step('a', newer.message, newer.entries);
  assert.equal(charts.context('a').durable, 0);
  charts.step('a', { type: 'log.synced', index: 2, term: 1 });
  assert.equal(charts.context('a').durable, 0, 'entry 2 of term 1 was replaced');
  charts.step('a', { type: 'log.synced', index: 2, term: 2 });
  assert.equal(charts.context('a').durable, 2);
  charts.step('a', { type: 'log.synced', index: 1, term: 1 });
  assert.equal(charts.context('a').durable, 2, 'old news');
  const third = append(3, [1, 1], [3]);
  charts.step('a', third.message, third.entries);
  assert.equal(charts.context('a').durable, 1, 'truncated entries are no longer durable');
});

// ---------------------------------------------------------------- flow control

test('the window is limited in bytes, by the sizes that the actor reports for large messages', () => {
  const charts = elected(THREE, { inflightBytesMax: 100 });
  const toB = () => charts.sent.filter(isAppend).filter(({ to }) => to === 'b');
  charts.propose('a', 'x');
  charts.step('a', { type: 'append.sent', peer: id('b'), term: 1, lastIndex: 2, bytes: 99 });
  charts.propose('a', 'y');
  charts.step('a', { type: 'append.sent', peer: id('b'), term: 1, lastIndex: 3, bytes: 1 });
  charts.propose('a', 'z');
  assert.equal(toB().length, 2, '100 bytes are on their way');
  answer(charts, 'b', 2);
  assert.equal(toB().length, 3);
  charts.step('a', { type: 'append.sent', peer: id('b'), term: 0, lastIndex: 4, bytes: 500 });
  charts.step('a', { type: 'append.sent', peer: id('x'), term: 1, lastIndex: 4, bytes: 500 });
  charts.propose('a', 'w');
  assert.equal(toB().length, 4, 'reports of an older term or of a non-member do not count');
});

test('after a shortened message, the next one continues where it ended', () => {
  const charts = elected();
  charts.propose('a', 'x', 'y', 'z');
  charts.sent.length = 0;
  charts.step('a', { type: 'append.sent', peer: id('b'), term: 1, lastIndex: 3, bytes: 9 });
  assert.deepEqual(
    charts.sent.filter(isAppend).map(({ to, prevIndex, lastIndex }) => ({ to, prevIndex, lastIndex })),
    [{ to: 'b', prevIndex: 3, lastIndex: 4 }],
  );
  assert.deepEqual(charts.context('a').leadership?.progress.b?.inflight, [
    { last: 3, bytes: 9 },
    { last: 4, bytes: 0 },
  ]);
});

// ---------------------------------------------------------------- probes

/** The logs agree up to entry 4, and messages up to 6, 8 and 9 are in flight. */
const streaming = () =>
  [6, 8, 9].reduce((progress, last) => sent(progress, last, 20), matched(newProgress(5, 0), 4, 10));

test('an old reply does not end a probe', () => {
  const probing = sent(probeFrom(streaming(), 7), 9, 40);
  const still = matched(probing, 3, 50);
  assert.deepEqual(
    { state: still.state, probing: still.probing, heardAt: still.heardAt },
    { state: 'probe', probing: true, heardAt: 50 },
  );
  assert.equal(matched(probing, 4, 50).state, 'replicate');
});

// ---------------------------------------------------------------- linearizable reads (§6.4)

test('replies of a non-member or of an older term do not confirm a read', () => {
  const charts = elected();
  charts.elect('b');
  const read = charts.read('b');
  charts.step('b', { type: 'heartbeatReply', from: id('x'), to: id('b'), term: 2, round: 9 });
  charts.step('b', { type: 'heartbeatReply', from: id('c'), to: id('b'), term: 1, round: 9 });
  assert.equal(charts.member('b').readAnswers.has(read), false);
});

test.run();
