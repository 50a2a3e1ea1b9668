// Snapshots and compaction, on the charts alone: when a follower gets a snapshot, and how both sides continue. Names in brackets are the
// corresponding tests of etcd/raft.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type Progress, newProgress, probeFrom, reconnected } from '../../../../src/machines/raft/progress.ts';
import { type Charts, createCharts, id } from '../../../support/raft-charts.ts';

const test = suite('raft snapshots');

const progressOf = (charts: Charts, leader: string, peer: string): Progress => {
  const progress = charts.context(leader).leadership?.progress[peer];
  assert.ok(progress);
  return progress;
};

/** `a` leads, `c` lacks all entries after index `held`, and the leader's log starts after `base`. */
function withStraggler({ held = 0, proposals = 6, base = 5 } = {}): Charts {
  const charts = createCharts(['a', 'b', 'c']);
  charts.elect('a');
  for (let at = 1; at < held; at++) charts.propose('a', `early ${at}`);
  charts.settle();
  charts.beat('a');
  charts.settle();
  charts.isolate('c');
  for (let at = 0; at < proposals; at++) charts.propose('a', `p${at}`);
  charts.settle();
  charts.compact('a', base);
  charts.settle();
  return charts;
}

function heal(charts: Charts): void {
  charts.heal();
  charts.advance(1_000);
}

test('if the log was compacted beyond the snapshot meanwhile, another one is sent at once', () => {
  const charts = withStraggler();
  heal(charts);
  charts.step('a', { type: 'compact', through: 6 });
  charts.step('a', { type: 'snapshot.sent', peer: id('c'), term: 1, index: 5 });
  assert.is(charts.transfers.length, 2);
  assert.is(progressOf(charts, 'a', 'c').state, 'snapshot');
  charts.transfer();
  charts.settle();
  assert.equal(charts.applied('c'), charts.applied('a'));
});

test('the end of a transfer in another term, or of one that nobody waits for, changes nothing', () => {
  const charts = withStraggler();
  heal(charts);
  const before = charts.context('a');
  charts.step('a', { type: 'snapshot.sent', peer: id('c'), term: 9, index: 5 });
  charts.step('a', { type: 'snapshot.sent', peer: id('b'), term: 1, index: 5 });
  charts.step('a', { type: 'snapshot.sent', peer: id('nobody'), term: 1, index: 5 });
  charts.step('b', { type: 'snapshot.sent', peer: id('c'), term: 1, index: 5 });
  assert.equal(charts.context('a').leadership, before.leadership);
});

test('after a new connection, a transfer continues, and `installSnapshot` is repeated', () => {
  const transferring = { ...newProgress(6, 0), state: 'snapshot' as const, match: 2 };
  assert.equal(reconnected(transferring), transferring);
  assert.equal(reconnected({ ...transferring, probing: true }), probeFrom(transferring, 3));
});

test.run();
