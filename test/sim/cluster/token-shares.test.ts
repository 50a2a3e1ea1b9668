// level: full
// A token for some hosts makes up as many as it can. The others still get their share of what the cluster has only once.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { ProposalOutcome } from '../../../src/actors/cluster/shard/row-proposal.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';

// Modules read their limits when they are loaded.
Object.assign(limits.alerts, { activeMax: 40 });
Object.assign(limits.alerts.prometheus, { activeMax: 20 });
Object.assign(limits.checks, { runnersMax: 20 });
Object.assign(limits.targets, { listSizeMax: 50_000 });
const { vedette } = await import('../../../src/core/data/proto/proto.ts');
const { sampleRecord } = await import('../../support/rows.ts');
const { answerOf, started } = await import('../../support/scenes.ts');

const test = suite('shares of tokens');
const ONE = 'broker-1' as BrokerId;
const many = (count: number) => Array.from({ length: count }, (_, at) => at);

async function clusterWithTokens(tokens = [['web-*'], ['db-1']]) {
  const world = await started(1, 1, 1);
  const broker = world.broker(ONE);
  for (const hosts of tokens) await answerOf(world, 'a token', broker.access.tokens.create({ role: 'agent', hosts }));

  /** Resolves to the number of series that were refused. */
  async function send(host: string, count: number) {
    const series = many(count).map((at) => ({
      metric: 'm',
      labels: { at: `${host}${at}` },
      unit: '',
      kind: 'gauge' as const,
    }));
    const samples = [
      sampleRecord(
        host,
        series,
        many(count).map((at) => [at, world.clock.now(), 1]),
      ),
    ];
    const outcome = new Promise<ProposalOutcome>((resolve) =>
      world.clockOf(ONE).enter(() => broker.shards.get(0)?.propose({ rows: [], samples, hosts: [] }, resolve)),
    );
    const result = await answerOf(world, 'the samples', outcome);
    return result.outcome === 'done' ? (result.value?.samples ?? 0) : Number.NaN;
  }
  return { world, broker, send };
}

test('when the hosts of one token have all series of a broker, other hosts get spare ones', async () => {
  const { world, broker, send } = await clusterWithTokens();
  await answerOf(world, 'the limit', broker.admin.setConfig(0, { 'series.perBrokerMax': 100 }));
  assert.equal([await send('web-1', 60), await send('web-2', 60), await send('web-3', 5)], [0, 20, 5]);
  assert.is(await send('db-1', 6), 0, 'the host of another token');
  assert.is(await send('web-4', 5), 5, 'the spare series are not for the token that filled the broker');
  assert.is(await send('mail', 15), 11, 'they have a limit, too');
});

test('the limit on series is exact if no token is limited to some hosts', async () => {
  const { world, broker, send } = await clusterWithTokens([[], ['*']]);
  await answerOf(world, 'the limit', broker.admin.setConfig(0, { 'series.perBrokerMax': 100 }));
  assert.equal([await send('web-1', 120), await send('db-1', 5)], [20, 5]);
});

for (const [kind, rule, most] of [
  ['a metric', { metric: 'm', fn: 'max', window: '1m', threshold: 0, each: 'series' }, 40],
  ['a query', { promql: 'm', threshold: 0, each: 'series' }, 40],
  [
    'Prometheus',
    { promql: 'm > 0', prometheus: { name: 'Many', file: 'a.yml', group: 'a', place: 0, interval: '5s' } },
    20,
  ],
] as const)
  test(`when the hosts of one token have all alerts of a rule of ${kind}, another host still gets one`, async () => {
    const { world, broker, send } = await clusterWithTokens();
    await answerOf(world, 'the rule', broker.alerts.putRule('many', rule, undefined));
    const alertsOf = (prefix: string) =>
      broker.alerts.list().alerts.filter(({ host }) => host.startsWith(prefix)).length;
    await send('web-1', 60);
    await world.until('the room is full', () => alertsOf('web-') > 0, 60_000);
    await send('db-1', 1);
    await world.until('the other host has its alert', () => alertsOf('db-') === 1, 40_000);
    assert.ok(alertsOf('web-') <= most);
    assert.ok(
      broker.alerts.list().alerts.some(({ rule }) => rule === 'rule-failing'),
      'and people are told',
    );
  });

test('when the agents of one token have all places for checks, another agent still gets one', async () => {
  const { world, broker } = await clusterWithTokens();
  const call = (hostId: string) => {
    const request = vedette.v1.SyncChecksRequest.create({ hostId, agentId: hostId, sequence: 1 });
    return answerOf(world, 'the call', broker.service.syncChecks(request, { forwarded: false, remoteAddress: 'test' }));
  };
  for (const at of many(20)) await call(`web-${at}`);
  await call('db-1');
  assert.match(await call('web-20').then(() => '', String), /agents have --run-checks/);
});

test('when the agents of one token fill the list of targets, another agent still lists its own', async () => {
  const { world, broker } = await clusterWithTokens();
  const call = (hostId: string, count: number) => {
    const added = many(count).map((id) => ({ id, key: `${id}`, labels: { instance: hostId } }));
    const request = vedette.v1.SyncTargetsRequest.create({ hostId, agentId: hostId, sequence: 1, added });
    return answerOf(world, 'the call', broker.service.syncTargets(request, { forwarded: false, remoteAddress: '' }));
  };
  assert.ok((await call('web-1', 200)).refused?.length);
  assert.equal((await call('db-1', 3)).refused, []);
  assert.match(await call('web-2', 0).then(() => '', String), /the targets of all agents fill/);
});

test.run();
