// level: slow
// watchdog: 120s
// The brokers do not blame hosts for their own trouble. Complete brokers run on virtual time. scenarios/alerts/overload.yaml starves all of them.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { allReady, answerOf, listHosts, startAgent } from '../../support/scenes.ts';

const test = suite('overload');

async function withReceiver(brokers: number) {
  const fired: string[] = [];
  const reasons: string[] = [];
  const ended: string[] = [];
  const sendMessage: SendMessage = async (_, { body }) => {
    const { alerts } = JSON.parse(body) as { alerts: { text: string; state: string; why: string }[] };
    for (const { text, state } of alerts) (state === 'firing' ? fired : ended).push(text);
    reasons.push(...alerts.map(({ why }) => why));
  };
  const cluster = createWorld({ brokers, shards: 1, replicas: brokers, seed: 1, sendMessage });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  const first = cluster.ids[0] as BrokerId;
  const { alerts } = cluster.broker(first);
  await answerOf(cluster, 'the receiver is stored', alerts.putReceiver('ops', { url: 'https://example.com/' }));
  return { cluster, fired, ended, reasons, first, alerts };
}

async function stall(cluster: World, id: BrokerId, stallMs: number, runMs: number, times = 1): Promise<void> {
  for (let round = 0; round < times; round++) {
    cluster.pause(id);
    await cluster.advance(stallMs);
    cluster.resume(id);
    await cluster.advance(runMs);
  }
}

test('after a long pause no host is offline, and a rule about missing rows waits for the rows that agents kept', async () => {
  const { cluster, fired, first, alerts } = await withReceiver(1);
  const { agent, sampling } = startAgent(cluster, 'web-1', 1);
  await cluster.advance(3_000);
  const rule = { promql: 'absent_over_time({instance="web-1",__name__!~"up|target_info"}[10s])', message: 'No rows' };
  await answerOf(cluster, 'the rule is stored', alerts.putRule('no-rows', rule, undefined));
  await stall(cluster, first, 120_000, 30_000);
  assert.equal(fired, []);
  sampling.works = false;
  await cluster.until('the alert fires', () => fired.length === 1, 17_000);
  agent.stop();
  await cluster.until('a dead host is found as fast as ever', () => fired.includes('web-1 is offline'), 22_000);
});

test('lasting mild trouble is no overload, and does not hide a dead host', async () => {
  const { cluster, fired, first } = await withReceiver(1);
  const [alive, dead] = [startAgent(cluster, 'web-1', 1), startAgent(cluster, 'web-2', 2)];
  await cluster.advance(3_000);
  dead.agent.stop();
  await stall(cluster, first, 1_000, 4_000, 12);
  assert.equal(fired, ['web-2 is offline']);
  alive.agent.stop();
});

test('one overloaded broker of three is named, and does not hide a dead host', async () => {
  const { cluster, fired, first } = await withReceiver(3);
  const bad = cluster.ids[2] as BrokerId;
  const [alive, dead] = [startAgent(cluster, 'web-1', 1, 5_000), startAgent(cluster, 'web-2', 2, 5_000)];
  await cluster.advance(6_000);
  dead.agent.stop();
  await stall(cluster, bad, 2_500, 100, 21);
  assert.equal(cluster.broker(first).view.status().overloaded, [bad]);
  assert.equal(fired, ['The brokers are overloaded', 'web-2 is offline']);
  alive.agent.stop();
});

test('an overload that comes in waves is one alert, which ends five minutes after the last', async () => {
  const { cluster, fired, ended, first } = await withReceiver(1);
  for (let wave = 0; wave < 2; wave++) {
    await stall(cluster, first, 2_500, 100, 20);
    await cluster.advance(120_000);
  }
  assert.equal([fired, ended], [['The brokers are overloaded'], []]);
  await cluster.until('it ends', () => ended.length === 1, 240_000);
});

const ledBy = (cluster: World, id: BrokerId) =>
  cluster.broker(id).groups.filter(({ status }) => status.role === 'leader').length;

test('a leader that keeps stalling hands its groups over, and gets none back while it stalls', async () => {
  const { cluster, first } = await withReceiver(3);
  await cluster.advance(3_000);
  const bad = cluster.broker(first).shards.get(0)?.raft.status.leader as BrokerId;
  // Simulated brokers send no pulses. So the stalls grow slowly, and the others learn to bear them.
  for (const stallMs of [150, 200, 260, 330]) await stall(cluster, bad, stallMs, 30, 3);
  assert.ok(ledBy(cluster, bad) > 0);
  await stall(cluster, bad, 420, 30, 15);
  assert.is(ledBy(cluster, bad), 0);
  assert.match(cluster.warnings.join('\n'), /hands shard\S+ over to \S+ because \S+ keeps stalling/);
  const { term } = cluster.broker(first).shards.get(0)?.raft.status ?? {};
  await stall(cluster, bad, 420, 30, 150);
  assert.is(cluster.broker(first).shards.get(0)?.raft.status.term, term);
});

test('a stalling leader hands over to another broker if the disk of its first choice hangs', async () => {
  const { cluster, first } = await withReceiver(3);
  await cluster.advance(3_000);
  const bad = cluster.broker(first).view.status().leader as BrokerId;
  const [hung, healthy] = cluster.ids.filter((id) => id !== bad) as [BrokerId, BrokerId];
  cluster.diskFaults(hung).inject({ kind: 'hang' });
  for (const stallMs of [150, 200, 260, 330]) await stall(cluster, bad, stallMs, 30, 3);
  await stall(cluster, bad, 420, 30, 22);
  assert.match(cluster.warnings.join('\n'), `hands control over to ${hung}`);
  assert.is(cluster.broker(healthy).view.status().leader, healthy);
});

test('if all brokers keep stalling, no leader changes, even if one is silent for seconds', async () => {
  const { cluster, first } = await withReceiver(3);
  await cluster.advance(3_000);
  const terms = () => cluster.broker(first).groups.map(({ status }) => status.term);
  const before = terms();
  for (let round = 0; round < 15; round++) {
    for (const id of cluster.ids) cluster.pause(id);
    await cluster.advance(700);
    for (const id of cluster.ids) cluster.resume(id);
    await cluster.advance(30);
  }
  for (const id of cluster.ids) await stall(cluster, id, 3_000, 100);
  assert.equal(terms(), before);
});

test('an overload does not hide for long that the quorum is lost', async () => {
  const { cluster, fired, reasons, first } = await withReceiver(3);
  await stall(cluster, first, 2_500, 100, 20);
  for (const id of cluster.ids.slice(1)) cluster.crash(id);
  await stall(cluster, first, 2_500, 100, 40);
  assert.equal(fired, ['The brokers are overloaded']);
  await stall(cluster, first, 2_500, 100, 60);
  assert.is(fired.at(-1), 'The cluster has no quorum');
  assert.match(reasons.at(-1) ?? '', /^The brokers are overloaded, which is the likely cause/);
});

test('a host that reports by remote write once a minute stays online while the broker restarts', async () => {
  const { cluster, fired, first } = await withReceiver(1);
  const labels = Object.entries({ __name__: 'node_load1', instance: 'web-1' }).map(([name, value]) => ({
    name,
    value,
  }));
  const timeseries = [{ labels, samples: [{ timestamp: cluster.clock.now(), value: 1 }] }];
  const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
  const sent = cluster.fetchJson(`http-${first}:1`, '/prometheus/api/v1/write', { method: 'POST', body });
  await answerOf(cluster, 'the samples are acknowledged', sent);
  await cluster.advance(10_000);
  cluster.crash(first);
  cluster.start(first);
  await cluster.advance(60_000);
  assert.is((await listHosts(cluster, first))[0]?.state, 'online');
  await cluster.until('it is reported, because it sends no more', () => fired.length === 1, 270_000);
});

test('heartbeats that wait on their way do not make a clock look wrong', async () => {
  const { cluster, first } = await withReceiver(1);
  const responses = cluster.client(cluster.addresses[0] ?? '').reportMetrics();
  const answers = responses.inbox.subscribe({ error() {} });
  responses.outbox.next({ hello: { agentId: 'a', hostId: 'web-1' } });
  async function skewAfter(aheadMs: number, waitedMs: number): Promise<unknown> {
    for (let beat = 0; beat < 7; beat++) {
      const serverTimeMs = cluster.clock.now() - waitedMs;
      responses.outbox.next({ heartbeat: { sentAtMs: serverTimeMs + aheadMs, serverTimeMs } });
      await cluster.advance(5_000);
    }
    return (await listHosts(cluster, first))[0]?.clockSkewMs;
  }
  assert.is(await skewAfter(0, 8_000), 0);
  assert.is(await skewAfter(-7_000, 8_000), -7_000);
  assert.is(await skewAfter(7_000, 0), 7_000);
  answers.unsubscribe();
});

test.run();
