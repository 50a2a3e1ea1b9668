// A member that has lost acknowledged entries has no vote until a leader vouches for it.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createCharts, DEFAULTS, id } from '../../../support/raft-charts.ts';

const THREE = ['a', 'b', 'c'];

function elected() {
  const charts = createCharts(THREE);
  charts.elect('a');
  charts.settle();
  charts.propose('a', 'x');
  charts.settle();
  return charts;
}

test('replies of a wiped member do not count towards commits, reads or check-quorum', () => {
  const charts = elected();
  charts.restartUncertain('b');
  charts.isolate('c');
  charts.beat('a');
  charts.settle();
  charts.propose('a', 'y');
  const read = charts.read('a');
  charts.settle();
  assert.equal(charts.applied('a').includes('y'), false);
  assert.equal(charts.member('a').readAnswers.has(read), false);
  assert.equal(charts.role('b'), 'storageUncertain', 'c has not acknowledged the entry that b needs');
  charts.advance(2 * DEFAULTS.electionMaxMs);
  assert.notEqual(charts.role('a'), 'leader', 'it has not heard from a quorum');
});

test('a member that lacks an entry which it has acknowledged gives up its vote, and applies nothing', () => {
  const heartbeat = { type: 'heartbeat', from: id('b'), to: id('a'), term: 2, commit: 2, round: 1 } as const;
  for (const [log, commitTerm, role] of [
    [[1], 2, 'storageUncertain'],
    [[1], undefined, 'storageUncertain'],
    [[1, 1, 1], 2, 'storageUncertain'],
    [[1, 2], 2, 'follower'],
  ] as const) {
    const charts = createCharts(THREE, { logs: { a: [...log] } });
    charts.step('a', { ...heartbeat, commitTerm });
    assert.deepEqual([charts.role('a'), charts.context('a').commit], [role, role === 'follower' ? 2 : 0]);
  }
});

test('a vouch for an earlier run of the process, or in an older term, is ignored', () => {
  const charts = elected();
  charts.restartUncertain('b');
  const { runId } = charts.context('b').options;
  charts.lose(({ type }) => type === 'vouch');
  charts.advance(DEFAULTS.electionMinMs);
  const index = charts.context('b').durable;
  const vouch = (change: object) =>
    charts.step('b', { type: 'vouch', from: id('a'), to: id('b'), term: 1, runId, index, ...change });
  vouch({ runId: runId + 1 });
  vouch({ index: index + 1 });
  vouch({ term: 0 });
  assert.equal(charts.role('b'), 'storageUncertain');
  vouch({});
  assert.equal(charts.role('b'), 'follower');
});

test('a member is also vouched for if the entry has left its log, or came in a snapshot', () => {
  const charts = elected();
  charts.restartUncertain('b');
  charts.lose(({ type }) => type === 'vouch');
  charts.advance(DEFAULTS.electionMinMs);
  const needed = charts.context('a').leadership?.progress['b']?.repair?.index ?? 0;
  for (const data of ['y', 'z']) {
    charts.propose('a', data);
    charts.settle();
  }
  charts.compact('b', charts.context('b').applied);
  assert.equal(charts.context('b').log.firstIndex - 1 > needed, true);
  assert.equal(charts.role('b'), 'storageUncertain');
  charts.heal();
  charts.advance(DEFAULTS.electionMaxMs);
  assert.equal(charts.role('b'), 'follower');
});

/** b has been repaired, and is then cut off. `runId` identifies the run of b's process that needed the repair. */
function vouchedAndCutOff() {
  const charts = elected();
  charts.restartUncertain('b');
  const { runId } = charts.context('b').options;
  charts.advance(2 * DEFAULTS.electionMaxMs);
  assert.equal(charts.role('b'), 'follower');
  charts.isolate('b');
  return { charts, runId };
}

test('a repair begun by a late message ends by itself, however far behind the member is', () => {
  for (const count of [3, 700]) {
    const { charts, runId } = vouchedAndCutOff();
    for (let n = 0; n < count; n++) charts.propose('a', `${n}`);
    charts.settle();
    const answer = { type: 'appendReply', from: id('b'), to: id('a'), term: 1, rejected: false } as const;
    charts.step('a', { ...answer, index: 2, hintIndex: 0, hintTerm: 0, uncertain: runId });
    charts.settle();
    charts.heal();
    charts.advance(4 * DEFAULTS.electionMaxMs);
    assert.equal(charts.context('a').leadership?.progress['b']?.repair, null, `${count} entries behind`);
    assert.equal(charts.applied('b').length, count + 1);
  }
});

for (const silentMs of [0, 3 * DEFAULTS.electionMaxMs])
  test(`a repair begun by a late message ends by itself, even when a snapshot brings the member to where the log begins, ${silentMs} ms later`, () => {
    const { charts, runId } = vouchedAndCutOff();
    for (let n = 0; n < 5; n++) charts.propose('a', `${n}`);
    charts.settle();
    charts.compact('a', charts.context('a').applied);
    const answer = { type: 'appendReply', from: id('b'), to: id('a'), term: 1, rejected: false } as const;
    charts.step('a', { ...answer, index: 2, hintIndex: 0, hintTerm: 0, uncertain: runId });
    charts.settle();
    const repair = charts.context('a').leadership?.progress['b']?.repair;
    assert.ok(repair);
    // The entry that ends the repair comes after the snapshot, and is sent to members that lack it.
    assert.ok(repair.index > charts.context('a').log.firstIndex - 1);
    charts.advance(silentMs);
    charts.heal();
    charts.advance(DEFAULTS.electionMaxMs);
    assert.equal(charts.transfers.length, 1);
    charts.transfer();
    charts.settle();
    charts.advance(DEFAULTS.electionMaxMs);
    assert.equal(charts.context('a').leadership?.progress['b']?.repair, null);
    assert.equal(charts.transfers.length, 0, 'one transfer is enough');
    assert.equal(charts.applied('b').length, 6);
  });

test.run();
