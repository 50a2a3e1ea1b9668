// Which broker gets a call: an agent's choice, and forwarding to the leader.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createAnyBroker } from '../../../src/actors/agent/link/any-broker.ts';
import { createCandidates } from '../../../src/actors/agent/link/candidates.ts';
import { createLeader } from '../../../src/actors/base/api/leader.ts';
import { clientOf } from '../../../src/actors/base/api/monitor-client.ts';
import type { BrokerInfo } from '../../../src/actors/cluster/shard/directory.ts';
import { fallbackOrder } from '../../../src/actors/storage/ingest/fallback-order.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { CALL } from '../../support/calls.ts';

test('an agent leaves a broker that fails, and stays with one that works', async () => {
  const anyBroker = createAnyBroker({ broker: () => 'b', brokers: ['a', 'b', 'c'], clients: (address) => address });
  const asked: string[] = [];
  async function ask(address: string): Promise<void> {
    asked.push(address);
    if (address !== 'c') throw new Error('it is down');
  }
  for (let call = 0; call < 4; call++) await anyBroker(ask).catch(() => {});
  assert.deepEqual(asked, ['b', 'a', 'c', 'c']);
});

/** The zone of a broker is the letter in its name. */
function orderAt(self: string, session: number, down = ''): string[] {
  const brokers = ['a1', 'a2', 'b1', 'b2', 'c1'].map(
    (id): BrokerInfo => ({
      id: id as BrokerId,
      grpcAddress: id,
      httpAddress: '',
      state: id === down ? 'down' : 'up',
      zone: id.charAt(0),
    }),
  );
  return fallbackOrder({ self: self as BrokerId, brokers }, session);
}

test('the agents of a broker spread over the brokers of other zones that are up', () => {
  const firstChoices = [0, 1, 2, 3].map((session) => orderAt('a1', session, 'b2')[0]);
  assert.deepEqual(firstChoices, ['b1', 'c1', 'b1', 'c1']);
  assert.deepEqual(orderAt('a1', 0, 'b2'), ['b1', 'c1', 'a2', 'b2', 'a1']);
});

test('an agent that knows its silent broker by another name also leaves the zone, and then goes on with its seeds', () => {
  const candidates = createCandidates(['a1.example', 'a2.example'], 0);
  assert.equal(candidates.next(), 'a1.example');
  candidates.learn(orderAt('a1', 0));
  candidates.fellSilent();
  assert.deepEqual([candidates.next(), candidates.next()], ['b1', 'a2.example']);
});

test('an agent that is sent to a broker returns if that one is dead, and otherwise follows its order', () => {
  const candidates = createCandidates(['c1'], 0);
  candidates.next();
  candidates.learn(orderAt('c1', 0));
  candidates.prefer('a1');
  assert.deepEqual([candidates.next(), candidates.next()], ['a1', 'c1']);
  candidates.prefer('a1');
  candidates.next();
  candidates.learn(orderAt('a1', 0));
  assert.equal(candidates.next(), 'b1');
});

test('a call is passed on once, although two brokers each take the other for the leader', async () => {
  const request = vedette.v1.SyncChecksRequest.create();
  let hops = 0;
  const peer = clientOf(async (_name, _request, options) => {
    if (++hops > 5) throw new Error('the call goes back and forth');
    await receive(options?.forwarded === true);
    return assert.fail('nobody leads');
  });
  const follower = createLeader({ isLeading: () => false, client: () => peer, slackMs: () => 0 });
  const receive = (forwarded: boolean): Promise<unknown> =>
    follower.route('syncChecks', request, { ...CALL, forwarded }, () => assert.fail('a follower answers'));
  await assert.rejects(receive(false), /the brokers have no leader/);
  assert.equal(hops, 1);
});

test.run();
