// Founders create a cluster, or conclude that they lost their disks.
import { strict as assert } from 'node:assert';
import { Subject } from 'rxjs';
import { test } from 'uvu';
import { foundingVerdict, watchFounding } from '../../../../src/actors/cluster/control/founding.ts';
import type { PeerView } from '../../../../src/actors/cluster/peers/peers.ts';
import type { BrokerId, ClusterId } from '../../../../src/core/base/ids.ts';
import { limits } from '../../../../src/core/base/limits.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';

const [A, B, C] = ['a', 'b', 'c'] as [BrokerId, BrokerId, BrokerId];
const X = 'x' as ClusterId;
const { foundersTimeoutMs: TIMEOUT, foundersRounds: ROUNDS } = limits.control;
const QUIET = ROUNDS * limits.peers.redialMaxMs;

type Row = readonly [heard: Record<string, ClusterId | ''>, waitedMs: number, rounds: number, verdict: string];
const TABLE: readonly Row[] = [
  [{}, 0, 0, 'waits'],
  [{ b: '' }, QUIET, ROUNDS, 'waits'],
  [{ b: '', c: '' }, 0, 0, 'waits'],
  [{ b: '', c: '' }, QUIET, ROUNDS - 1, 'waits'],
  [{ b: '', c: '' }, QUIET, ROUNDS, 'founded'],
  [{ b: '', c: '' }, TIMEOUT, 0, 'waits'],
  [{ b: '' }, TIMEOUT - 1, ROUNDS, 'waits'],
  [{ b: '' }, TIMEOUT, ROUNDS, 'foundedWithout'],
  [{}, TIMEOUT, ROUNDS, 'waits'],
  [{ b: X, c: '' }, 0, 0, 'lost'],
  [{ b: X }, TIMEOUT, ROUNDS, 'lost'],
  [{ stranger: '' }, TIMEOUT, ROUNDS, 'waits'],
  [{ b: '', c: '', newcomer: X }, QUIET, ROUNDS, 'lost'],
];

test('the decision follows from what the other founders report', () => {
  for (const [heard, waitedMs, rounds, verdict] of TABLE) {
    const clusters = new Map(Object.entries(heard) as [BrokerId, ClusterId | ''][]);
    const found = foundingVerdict([A, B, C], A, clusters, waitedMs, rounds);
    assert.equal(found, verdict, JSON.stringify([heard, waitedMs, rounds]));
  }
});

function watch(own: ClusterId | '', founders = [A, B, C]) {
  const clock = createVirtualClock();
  const views: PeerView[] = [];
  const changes = new Subject<void>();
  const told: string[] = [];
  const said: string[] = [];
  const peers = { views, changes };
  const ports = { self: A, founders, peers, clock, cluster: () => own };
  watchFounding({
    ...ports,
    trust: () => told.push('trust'),
    say: (line) => said.push(line),
    warn: (line) => told.push(line),
  });
  const hear = (id: BrokerId, cluster: ClusterId | '') => {
    views.push({
      id,
      cluster,
      state: 'up',
      grpcAddress: '',
      httpAddress: '',
      incarnation: 'i',
      zone: '',
      refuses: false,
    });
    changes.next();
  };
  const refuse = (id: BrokerId, refuses: boolean) => {
    const others = views.filter((view) => view.id !== id);
    const state = refuses ? 'connecting' : 'down';
    const blank = { cluster: null, grpcAddress: '', httpAddress: '', incarnation: '', zone: '' };
    views.splice(0, views.length, ...others, { id, state, ...blank, refuses });
  };
  return { clock, told, said, hear, refuse };
}

test('no cluster is founded without a founder that refuses this broker, until that founder goes silent', () => {
  const { clock, told, hear, refuse } = watch('');
  hear(B, '');
  refuse(C, true);
  clock.advance(5 * TIMEOUT);
  assert.deepEqual(told, []);
  refuse(C, false);
  clock.advance(1_000);
  assert.match(told[0] ?? '', /founded a new cluster without c: no answer for 10 s/);
  assert.deepEqual(told.slice(1), ['trust']);
});

test('no cluster is founded if somebody knows one, or by a broker that is not a founder', () => {
  for (const { clock, told, hear } of [watch(X), watch('', [B, C])]) {
    hear(B, '');
    hear(C, '');
    clock.advance(2 * TIMEOUT);
    assert.deepEqual(told, []);
  }
  const { clock, told, hear } = watch('');
  hear(B, X);
  hear(C, '');
  clock.advance(2 * TIMEOUT);
  assert.deepEqual(told, []);
});

test.run();
