// Which broker gets a call: an agent's choice, and forwarding to the leader.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createAnyBroker } from '../../../src/actors/agent/link/any-broker.ts';
import { createLeader } from '../../../src/actors/base/api/leader.ts';
import { clientOf } from '../../../src/actors/base/api/monitor-client.ts';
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
