// How the Raft chart uses the heartbeats between brokers: they confirm a leader's followers, and tell a follower when its leader is silent.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createCharts, DEFAULTS } from '../../../support/raft-charts.ts';

const THREE = ['a', 'b', 'c'];
const NEVER = Number.NEGATIVE_INFINITY;

function elected() {
  const charts = createCharts(THREE);
  charts.elect('a');
  charts.sent.length = 0;
  return charts;
}
const heartbeatReceivers = (charts: ReturnType<typeof elected>) =>
  charts.sent.filter(({ type }) => type === 'heartbeat').map((message) => message.to);

test('while a read waits, all followers get a heartbeat', () => {
  const charts = elected();
  const read = charts.read('a');
  charts.drop();
  charts.sent.length = 0;
  const now = { at: charts.at, isRecent: true };
  charts.step('a', { type: 'beat', confirmations: { b: now, c: now } });
  assert.deepEqual(heartbeatReceivers(charts), ['b', 'c']);
  charts.settle();
  assert.equal(charts.member('a').readAnswers.get(read), 1);
});

test('a leader stays leader as long as brokers confirm a quorum', () => {
  const charts = elected();
  for (let beat = 0; beat < 40; beat++) {
    charts.skip(DEFAULTS.heartbeatMs);
    const confirmation = { at: charts.at - DEFAULTS.heartbeatMs, isRecent: true };
    charts.step('a', { type: 'beat', confirmations: { b: confirmation } });
    charts.drop();
    assert.equal(charts.role('a'), 'leader');
  }
  charts.skip(DEFAULTS.electionMaxMs + 1);
  charts.step('a', { type: 'beat' });
  assert.equal(charts.role('a'), 'follower');
});

test('while a link watches the leader, the follower has a long timer, and is told when the leader falls silent', () => {
  const charts = elected();
  charts.settle();
  const { timer } = charts.member('b');
  assert.ok(timer);
  charts.skip(DEFAULTS.electionMinMs);
  const heard = { heardAt: charts.at - 30, normalSilenceMs: 0 };
  charts.step('b', { type: timer.type, link: { ...heard, watched: true } } as unknown as Parameters<
    typeof charts.step
  >[1]);
  assert.equal(charts.role('b'), 'follower');
  assert.equal(charts.timerLeft('b'), 16 * DEFAULTS.electionMaxMs);
  charts.skip(100);
  charts.step('b', { type: 'link.silent', lastHeardAt: NEVER, link: { ...heard, watched: false } });
  assert.equal(charts.role('b'), 'follower');
  assert.equal(charts.timerLeft('b'), charts.context('b').timer.timeout - 130);
});

test.run();
