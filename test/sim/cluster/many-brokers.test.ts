// level: slow
// watchdog: 180s
// In a cluster of ten brokers, links rest, and all brokers gather the queries of rules.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { unavailable } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { answerOf, startAgent } from '../../support/scenes.ts';

const ids = Array.from({ length: 10 }, (_, at) => `broker-${at + 1}` as BrokerId);

async function tenBrokers(options: Partial<WorldOptions>) {
  const world = createWorld({ brokers: 3, joiners: 7, shards: 4, replicas: 3, seed: 1, ...options });
  for (const id of world.ids) world.start(id);
  await world.advance(3_000);
  for (const id of ids.slice(3)) await world.join(id, ids[0] as BrokerId);
  await world.advance(40_000);
  return world;
}

test('ten brokers need a third of the heartbeats, and replace each hanging leader within a second', async () => {
  const sent: string[] = [];
  const world = await tenBrokers({ onPeerMessage: (_ends, { kind }) => sent.push(kind) });
  const ledBy = (id: BrokerId) => world.broker(id).groups.filter(({ status }) => status.serving);
  const terms = () => ids.flatMap(ledBy).map(({ id, status }) => `${id} ${status.term}`);

  const before = terms();
  sent.length = 0;
  await world.advance(5_000);
  const perSecond = (kind: string) => sent.filter((each) => each === kind).length / 5;
  assert.ok(perSecond('brokerHeartbeat') < 10 * 9 * 7, `${perSecond('brokerHeartbeat')} heartbeats`);
  assert.ok(perSecond('raft') < 20, `the groups do not send them instead: ${perSecond('raft')}`);
  assert.deepEqual(terms(), before);

  for (const group of ['shard-0', 'shard-0', 'control', 'control']) {
    const leads = (id: BrokerId) => ledBy(id).some((led) => led.id === group);
    const leader = ids.find(leads);
    assert.ok(leader);
    world.pause(leader);
    await world.until(`${group} has another leader`, () => ids.some((id) => id !== leader && leads(id)), 1_000);
    world.resume(leader);
    await world.advance(500);
  }
  assert.deepEqual(world.failures, []);
});

const TROUBLES = {
  fails: () => Promise.reject(unavailable('it is stopping')),
  hangs: () => new Promise<never>(() => {}),
  incomplete: async () => vedette.v1.AggregateResponse.create({ complete: false }),
};

test('all brokers gather for the rules, and an alert comes and goes even if they cannot', async () => {
  const metrics = ['works', ...Object.keys(TROUBLES)];
  const asked: vedette.v1.IAggregateRequest[] = [];
  const gatherers = new Set<string>();
  const told: string[] = [];
  const world = await tenBrokers({
    async sendMessage(_, { body }) {
      for (const { rule, state } of JSON.parse(body).alerts) told.push(`${rule} ${state}`);
    },
    aroundClient: (client) => ({
      ...client,
      aggregate(request, options) {
        asked.push(request);
        gatherers.add(client.address);
        return TROUBLES[request.metric as keyof typeof TROUBLES]?.() ?? client.aggregate(request, options);
      },
    }),
  });
  const { alerts } = world.broker(ids[0] as BrokerId);
  await answerOf(world, 'the receiver is stored', alerts.putReceiver('ops', { url: 'https://example.com/' }));
  let value = 1;
  const series = metrics.map((metric) => ({ metric, labels: {}, unit: '1', kind: 'gauge' as const }));
  startAgent(world, 'db-1', 1, 1_000, {
    collector: { collect: (timestamp) => ({ timestamp, series, values: new Float64Array(4).fill(value) }) },
  });
  for (const metric of metrics) {
    const rule = { metric, fn: 'max', window: '5s', threshold: 0.9 };
    await answerOf(world, 'the rule is stored', alerts.putRule(metric, rule, undefined));
  }
  await world.until('all fire', () => metrics.every((name) => told.includes(`${name} firing`)), 20_000);
  const attempts = (metric: string) => asked.filter((each) => each.metric === metric).length;
  const before = metrics.map(attempts);
  assert.ok(before.every((count) => count > 0));
  value = 0;
  await world.until('all end', () => metrics.every((name) => told.includes(`${name} ended`)), 90_000);

  assert.equal(told.length, 8);
  assert.ok(gatherers.size >= ids.length - 1);
  assert.ok(
    asked.every(({ endTime }) => endTime),
    'no range depends on the clock of another broker',
  );
  const askedAgain = metrics.filter((metric, at) => attempts(metric) !== before[at]);
  assert.deepEqual(askedAgain, ['works']);
});

test.run();
