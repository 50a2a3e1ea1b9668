// level: slow
// What the alerts about units and services take from the agent beside their own series: a broker and an agent on virtual time.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import type { ControlState } from '../../../src/core/features/control/control-state.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { parseSelector, sortedLabels } from '../../../src/core/data/model/names.ts';
import type { HostService } from '../../../src/core/data/model/host-service.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

/** @param values by selector. Tests change them. */
async function watched(values: Record<string, number>, services: readonly HostService[] = []) {
  const told: string[] = [];
  const sendMessage: SendMessage = async (_, { body }) => {
    for (const { state, text } of (JSON.parse(body) as { alerts: { state: string; text: string }[] }).alerts)
      told.push(`${state === 'firing' ? '' : 'over: '}${text}`);
  };
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, sendMessage });
  const id = cluster.ids[0] as BrokerId;
  cluster.start(id);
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
  const { agent } = startAgent(cluster, 'db', 0, 5_000, {
    collector: { collect },
    services: { list: () => [...services], stop() {} },
  });
  const { alerts, documents } = cluster.broker(id);
  const active = () => [...(documents.state as ControlState).alerts.active.values()];
  return {
    agent,
    put: (name: string, rule: object) => answerOf(cluster, 'a rule', alerts.putRule(name, rule, undefined)),
    reasons: () => active().flatMap(({ rule, unknown }) => (unknown ? `${rule}: ${unknown}` : [])),
    /** The number of alerts that the test of a stored rule finds in the last ten minutes. */
    async tested(name: string) {
      const rule = alerts.rules().find((one) => one.name === name)?.rule;
      return (await answerOf(cluster, 'a test', alerts.test(rule, cluster.clock.now() - 600_000))).fired.length;
    },
    endFirst: () => answerOf(cluster, 'the end', alerts.end(alerts.list().alerts[0]?.id ?? '')),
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
  assert.equal(await news(90), ['PostgreSQL on db is down', redis]);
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

test("a new agent does not end the alerts of users' rules either, unless it has measured a recovery", async () => {
  const WAIT = 'pg_lock_wait_seconds{job=postgresql}';
  const values: Record<string, number> = { 'script_status{script=backup}': 2, [WAIT]: 20, load: 9 };
  const { news, put, reasons, restartAgent } = await watched(values);
  await put('script', { metric: 'script_status', fn: 'last', window: '15s', threshold: 1 });
  await put('locks', { promql: 'pg_lock_wait_seconds > 10' });
  await put('load', { promql: 'load > 5', message: 'busy' });
  assert.is((await news(30)).length, 3);
  restartAgent();
  delete values['script_status{script=backup}'];
  values[WAIT] = 1;
  values['load'] = 1;
  assert.equal(await news(100), ['over: db: busy']);
  assert.equal(reasons().sort(), [
    'locks: the agent of db has just started',
    'script: the agent of db has just started',
  ]);
  values[WAIT] = 20;
  assert.equal(await news(15), []);
  assert.equal(reasons(), ['script: the agent of db has just started']);
});

const ofDisk = (metric: string, path: string) => `system.filesystem.${metric}{system.filesystem.mountpoint=${path}}`;

test('a broken disk that vanishes keeps its alert, and a full disk that is unmounted does not', async () => {
  const BROKEN = ofDisk('forced_readonly', '/data');
  const FULL = ofDisk('utilization', '/usb');
  const values: Record<string, number> = { [BROKEN]: 1, [FULL]: 1 };
  const { news, reasons } = await watched(values);
  assert.is((await news(45)).length, 2);
  delete values[BROKEN];
  delete values[FULL];
  assert.match((await news(180)).join('|'), /^over: Disk \/usb [^|]*$/);
  assert.equal(reasons(), ['disk-read-only: its device has vanished; end the alert if that is on purpose']);
  values[BROKEN] = 0;
  assert.equal(await news(45), ['over: Disk /data of db has become read-only']);
});

test('the alert about a disk that was removed on purpose stays over once somebody ends it', async () => {
  const BROKEN = ofDisk('forced_readonly', '/data');
  const values: Record<string, number> = { [BROKEN]: 1 };
  const { news, endFirst } = await watched(values);
  await news(45);
  delete values[BROKEN];
  await news(90);
  await endFirst();
  assert.match((await news(60)).join('|'), /^over: Disk \/data [^|]*$/);
});

test('an alert says that it lasts because its host is offline, but not after a short wait', async () => {
  const { agent, news, put, reasons } = await watched({ load: 9 });
  await put('load', { metric: 'load', window: '10s', threshold: 5 });
  await news(15);
  agent.stop();
  await news(30);
  assert.equal(reasons(), []);
  await news(30);
  assert.equal(reasons(), ['load: db is offline']);
});

test('the test of a rule finds the alerts that the rule has sent, and no others', async () => {
  const values: Record<string, number> = {
    [ofDisk('utilization', '/data')]: 0.97,
    [ofDisk('utilization', '/image')]: 1,
    [ofDisk('readonly', '/image')]: 1,
    'mysql_up{port=3306}': 1,
    'mysql_up{port=3307}': 0,
  };
  const { news, tested } = await watched(values);
  await news(15);
  values['mysql_up{port=3306}'] = 0;
  assert.is((await news(70)).length, 2);
  values['systemd.unit.memory.utilization{systemd.unit.name=a.service}'] = 1;
  assert.is((await news(45)).length, 1);
  for (const rule of ['unit-memory-full', 'disk-full', 'mysql-down']) assert.is(await tested(rule), 1, rule);
});

test.run();
