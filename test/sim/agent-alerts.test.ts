// level: slow
// What the alerts about units and services take from the agent beside their own series: a broker and an agent on virtual time.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import type { SendMessage } from '../../src/actors/alerts/send-message.ts';
import { FEATURES } from '../../src/core/control/features.ts';
import type { BrokerId } from '../../src/core/ids.ts';
import { parseSelector, sortedLabels } from '../../src/core/names.ts';
import type { HostService } from '../../src/core/services/host-service.ts';
import { allReady, answerOf, startAgent } from '../support/scenes.ts';

/** @param values by selector. Tests change them. */
async function watched(values: Record<string, number>, services: readonly HostService[] = []) {
  const told: string[] = [];
  const sendMessage: SendMessage = async (_, { body }) => {
    for (const { state, text } of (JSON.parse(body) as { alerts: { state: string; text: string }[] }).alerts)
      told.push(`${state === 'firing' ? '' : 'over: '}${text}`);
  };
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, sendMessage });
  const id = cluster.ids[0] as BrokerId;
  cluster.start(id, { readsFormats: [...FEATURES] });
  await cluster.until('the broker is ready', allReady(cluster));
  await cluster.advance(3_000);
  await answerOf(cluster, 'a receiver', cluster.broker(id).alerts.putReceiver('ops', { url: 'https://ops/' }));
  let startedMs = cluster.clock.now();
  function collect(timestamp: number) {
    const all = { ...values, 'vedette.agent.uptime': (timestamp - startedMs) / 1000 };
    const series = Object.keys(all).map((selector) => {
      const { name, labels } = parseSelector(selector);
      return { metric: name, labels: sortedLabels(Object.fromEntries(labels)), unit: '', kind: 'gauge' as const };
    });
    return { timestamp, series, values: Float64Array.from(Object.values(all)) };
  }
  startAgent(cluster, 'db', 0, 5_000, { collector: { collect }, services: { list: () => [...services], stop() {} } });
  return {
    restartAgent: () => (startedMs = cluster.clock.now()),
    async news(seconds: number) {
      await cluster.advance(1_000 * seconds);
      return told.splice(0).sort();
    },
  };
}

test('a service that the agent cannot read is told with the reason, and is not called down if it answers', async () => {
  const values = { 'redis_up{job=redis,port=6392}': 0, 'pg_up{job=postgresql,port=5432}': 0 };
  const { news } = await watched(values, [
    { name: 'redis', port: 6392, state: 'refused', reason: 'It needs a password.' },
    { name: 'postgresql', port: 5432, state: 'read', down: true, reason: 'It has stopped.' },
  ]);
  const redis = 'Redis 6392 on db runs, but the agent cannot read it. It needs a password';
  assert.equal(await news(90), ['PostgreSQL on db is down. It has stopped', redis]);
  values['redis_up{job=redis,port=6392}'] = 1;
  assert.equal(await news(60), [`over: ${redis}`]);
});

test('a new agent ends no alert before it has watched for long enough to find the problem again', async () => {
  const STUCK = 'systemd.unit.problem{systemd.unit.name=a.service,systemd.unit.problem=stuck}';
  const WAIT = 'pg_lock_wait_seconds{datname=shop,job=postgresql}';
  const values: Record<string, number> = { 'pg_up{job=postgresql}': 1, [STUCK]: 1, [WAIT]: 100 };
  const { news, restartAgent } = await watched(values);
  assert.is((await news(90)).length, 2);
  restartAgent();
  delete values[STUCK];
  values[WAIT] = 3;
  assert.equal(await news(150), []);
  values[STUCK] = 1;
  assert.match((await news(120)).join(), /^over: Queries hang[^,]*$/);
});

test('a new agent knows at once that an upstream is back', async () => {
  const DOWN = 'nginx_upstream_down{job=nginx,port=80,upstream=shop}';
  const values: Record<string, number> = { 'nginx_up{job=nginx,port=80}': 1, [DOWN]: 1 };
  const { news, restartAgent } = await watched(values);
  assert.is((await news(90)).length, 1);
  restartAgent();
  assert.equal(await news(20), []);
  values[DOWN] = Number.NaN;
  assert.match((await news(120)).join(), /^over: nginx on db/);
});

test.run();
