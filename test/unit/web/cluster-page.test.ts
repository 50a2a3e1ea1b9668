// What the page "Cluster" says of brokers that are dead, cut off, or cannot be asked.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { type Answer, fresh } from '../../../web/src/answers/answer.ts';
import { brokerRows, leaderText } from '../../../web/src/pages/cluster/broker-rows.ts';

/** The view of a broker that takes b1 for the leader. */
function layoutOf(...states: string[]) {
  const nodes = states.map((state, at) => ({
    id: `b${at + 1}`,
    state,
    role: at === 0 ? 'leader' : 'follower',
    membership: 'member',
    storageUncertain: [],
    leads: [at],
  })) as unknown as Json<'NodeStatus'>[];
  return { status: { leader: 'b1', term: 1, brokers: nodes } as unknown as Json<'ClusterStatus'>, list: { nodes } };
}

/** The state that each broker reports of itself; null if it does not answer. */
const mapOf = (...states: (string | null)[]) =>
  fresh({
    brokers: states.map((state, at) => ({ id: `b${at + 1}`, answeredAtMs: 5, report: state && { state, term: 2 } })),
  }) as Answer<Json<'SystemMap'>>;

const shown = (...given: Parameters<typeof brokerRows>) =>
  brokerRows(...given).map(({ state, role }) => `${state[0]}, ${role[0]}`);

test('a dead broker has no role, and one that is cut off has the role that it reports', () => {
  assert.equal(shown(fresh(layoutOf('up', 'down', 'down')), mapOf('leader.serving', null, 'preCandidate'), []), [
    'up, leader',
    'down, unknown',
    'cut off, pre-candidate',
  ]);
});

test('a cut and a new leader are shown before the layout has them', () => {
  const layout = fresh(layoutOf('up', 'up', 'up'));
  const map = mapOf('preCandidate', 'leader.serving', 'follower');
  const links = ['b1 b2 suspect', 'b1 b3 suspect', 'b2 b3 up', 'b3 b2 up'].map((line) => {
    const [from, to, state] = line.split(' ');
    return { from, to, state } as Json<'LinkStatus'>;
  });
  assert.equal(shown(layout, map, links), ['cut off, pre-candidate', 'up, leader', 'up, follower']);
  assert.is(leaderText(layout, map), 'b2 leads · term 2');
});

test('an old layout calls no broker up, and names no leader', () => {
  const layout = { state: 'old', value: layoutOf('up', 'up'), sinceMs: 5, reason: 'no broker answers' } as const;
  assert.equal(shown(layout, mapOf(null, null), []), ['unknown, unknown', 'unknown, unknown']);
  assert.is(leaderText(layout, mapOf(null, null)), 'no known leader');
});

test.run();
