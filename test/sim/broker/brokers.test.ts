// level: full
// watchdog: 180s
// Complete brokers, agents and subscribers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { readRows, startAgent, started, startSubscriber, stopSettled } from '../../support/scenes.ts';

const test = suite('brokers');

test('a broker also serves reads and subscriptions for shards that it has no replica of', async () => {
  const cluster = await started(3, 5, 8);
  const hosts = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
  const subscribers = [
    startSubscriber(cluster, vedette.v1.Delivery.EVERY),
    startSubscriber(cluster, vedette.v1.Delivery.EVERY),
  ];
  await cluster.advance(200);
  const agents = hosts.map((host) => startAgent(cluster, host, 3).agent);
  await cluster.advance(5_500);
  const counts = await stopSettled(cluster, agents);
  for (const [h, host] of hosts.entries()) {
    for (let at = 0; at < 5; at++)
      assert.is((await readRows(cluster, host, at)).length, counts[h], `${host} at broker ${at + 1}`);
  }
  const total = counts.reduce((sum, count) => sum + count, 0);
  for (const { rows } of subscribers) {
    assert.is(rows.length, total);
    assert.is(new Set(rows).size, total);
  }
});

test('a silent host is offline after three to three and a half heartbeat intervals, on every broker', async () => {
  const cluster = await started(4);
  const { agent } = startAgent(cluster, 'mortal', 4);
  await cluster.advance(12_000);
  const stateAt = (id: BrokerId) =>
    [...cluster.broker(id).shards.values()].flatMap(({ hosts }) => hosts.get('mortal' as HostId)?.state ?? [])[0];
  assert.equal(cluster.ids.map(stateAt), ['online', 'online', 'online']);
  agent.stop();
  const stopped = cluster.clock.monotonic();
  await cluster.until('it is offline everywhere', () => cluster.ids.every((id) => stateAt(id) === 'offline'), 30_000);
  const after = cluster.clock.monotonic() - stopped;
  // The last heartbeat was up to one interval before the stop, and heartbeats are forwarded once a second.
  assert.ok(after >= 2 * 5_000 && after <= 3.5 * 5_000 + 1_100, `offline ${after} ms after the stop`);
});

test('a broker reports the latency of its connections, and which ones are lost', async () => {
  const cluster = await started(8);
  await cluster.advance(3_000);
  const [first, second, third] = cluster.ids;
  assert.ok(first !== undefined && second !== undefined && third !== undefined);
  const links = () => cluster.broker(first).view.links();
  assert.equal(
    links().map(({ from, to, state }) => [from, to, state]),
    [second, third].map((to) => [first, to, 'up']),
  );
  for (const { latencyMs } of links()) assert.ok(latencyMs !== null && latencyMs < 50, `${latencyMs}`);
  const crashedAt = cluster.clock.now();
  cluster.crash(third);
  await cluster.advance(500);
  const lost = links().find(({ to }) => to === third);
  assert.equal([lost?.state, lost?.latencyMs], ['connecting', null]);
  assert.ok((lost?.since ?? 0) >= crashedAt);
});

test('a subscriber receives events when the leader dies, is replaced, and returns, even if its own broker dies', async () => {
  const cluster = await started(7);
  await cluster.advance(2_000);
  const subscriber = startSubscriber(cluster, vedette.v1.Delivery.EVERY);
  await cluster.advance(100);
  const leaderAt = (id: BrokerId) => cluster.broker(id).view.status().leader;
  const [first] = cluster.ids;
  assert.ok(first !== undefined);
  const old = leaderAt(first) as BrokerId;
  cluster.crash(old);
  await cluster.advance(5_000);
  const next = leaderAt(cluster.ids.find((id) => id !== old) ?? first);
  cluster.start(old);
  await cluster.advance(5_000);
  const isAboutShards = (text: string) => / now leads shards? \d/.test(text);
  assert.equal(
    subscriber.events.filter((text) => !isAboutShards(text)).sort(),
    [`${next} leads the cluster`, `${old} does not answer`, `${old} is back`].sort(),
  );
  assert.ok(subscriber.events.some(isAboutShards), `others lead the shards of ${old}`);
});

test.run();
