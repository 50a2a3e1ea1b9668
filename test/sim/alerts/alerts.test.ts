// level: slow
// watchdog: 120s
// When alerts fire and end, and which notifications are sent. Complete brokers run on virtual time.
import { rejects } from 'node:assert/strict';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import { testedText } from '../../../src/core/alerts/rules/tested-text.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { shardOf } from '../../../src/core/data/cluster/placement.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { ageText, DAY_MS } from '../../../src/core/base/text/units.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, startAgent, startSubscriber } from '../../support/scenes.ts';

const test = suite('alerts');
const ALONE = { brokers: 1, shards: 1, replicas: 1 };

async function withReceiver(seed: number, options: Partial<WorldOptions> = {}) {
  const messages: { readonly id: string; readonly at: number; readonly texts: readonly string[] }[] = [];
  const network = { works: true, blocked: '' };
  const sendMessage: SendMessage = ({ url }, { body }) => {
    if (!network.works || url === network.blocked) return Promise.reject(new Error('no route to host'));
    const { id, alerts } = JSON.parse(body) as { id: string; alerts: { text: string; state: string }[] };
    messages.push({ id, at: cluster.clock.monotonic(), texts: alerts.map(({ text, state }) => `${text}: ${state}`) });
    return Promise.resolve();
  };
  const cluster = createWorld({ brokers: 3, shards: 4, replicas: 3, seed, sendMessage, ...options });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  const [first = cluster.ids[0]] = cluster.ids;
  const put = cluster.broker(first as never).alerts.putReceiver('ops', { url: 'https://example.com/secret' });
  await answerOf(cluster, 'the receiver is stored', put);
  if (!options.ownRows) await switchOffRulesWithoutData(cluster);
  const leader = () => {
    const id = cluster.ids.find(
      (each) => cluster.isRunning(each) && cluster.broker(each).view.status().leader === each,
    );
    if (id === undefined) throw new Error('nobody leads');
    return id;
  };
  return { cluster, messages, network, leader };
}

test('if a host dies and then the leading broker, one message is sent within 25 s of the crash', async () => {
  const { cluster, messages, leader } = await withReceiver(1);
  const { agent } = startAgent(cluster, 'web-1', 1);
  await cluster.advance(8_000);
  const { events } = startSubscriber(cluster, vedette.v1.Delivery.LATEST);
  agent.stop();
  await cluster.advance(4_000);
  const died = cluster.clock.monotonic();
  const dead = leader();
  cluster.crash(dead);
  await cluster.until('somebody is told', () => messages.length > 0, 25_000);
  assert.equal(messages[0]?.texts, ['web-1 is offline: firing']);
  assert.ok((messages[0]?.at ?? 0) - died < 25_000);
  cluster.start(dead);
  await cluster.advance(10_000);
  // The next leader takes over the alert: it does not repeat the notification, and reports when the alert ends.
  cluster.crash(leader());
  await cluster.advance(20_000);
  assert.is(messages.length, 1, 'once');

  const { agent: back } = startAgent(cluster, 'web-1', 2);
  await cluster.until('and that it is back', () => messages.length > 1, 15_000);
  assert.equal(messages[1]?.texts, ['web-1 is offline: ended']);
  back.stop();
  await cluster.advance(1_000);
  const hostEvents = events.filter((text) => text.endsWith('web-1 is offline') && text !== 'web-1 is offline');
  assert.equal(hostEvents, ['resolved: web-1 is offline'], events.join());
});

for (const [what, brokers] of [
  ['a stop of the leader', 3],
  ['a transfer of the control group', 3],
  ['a stop of the only broker', 1],
] as const)
  test(`${what} does not repeat a message that is on its way`, async () => {
    let calls = 0;
    const sendMessage: SendMessage = () => {
      calls++;
      return new Promise((resolve) => cluster.clock.after(1_000, resolve));
    };
    const { cluster, leader } = await withReceiver(2, { brokers, shards: 1, replicas: brokers, sendMessage });
    const first = leader();
    const rule = cluster.broker(first).alerts.putRule('always', { promql: 'vector(1)' }, undefined);
    await answerOf(cluster, 'the rule is stored', rule);
    await cluster.until('the message is on its way', () => calls === 1, 15_000);
    const other = cluster.ids.find((id) => id !== first) ?? first;
    if (what.includes('transfer'))
      await answerOf(cluster, what, cluster.broker(other).admin.transfer('control', other));
    else await answerOf(cluster, what, new Promise<void>((resolve) => cluster.stop(first, resolve)));
    if (brokers === 1) cluster.start(first);
    await cluster.advance(15_000);
    assert.is(leader() === first, brokers === 1);
    assert.is(calls, 1);
  });

test('nobody is notified while all is well, nor if the leader cannot reach a broker that others reach', async () => {
  const { cluster, messages, leader } = await withReceiver(6, { shards: 1 });
  await cluster.advance(40_000);
  assert.equal(messages, []);
  const firstLeader = leader();
  const other = cluster.ids.find((id) => id !== firstLeader) ?? firstLeader;
  cluster.cut(firstLeader, other);
  await cluster.advance(75_000);
  assert.is(leader(), firstLeader);
  assert.equal(messages, []);
});

test("hosts are watched even if the leader cannot reach their shard's leader", async () => {
  const { cluster, messages, leader } = await withReceiver(1);
  const { shards } = cluster.broker(leader()).view.status();
  const shard = shards.find((each) => each.leader !== leader());
  assert.ok(shard?.leader);
  const host = Array.from({ length: 50 }, (_, n) => `web-${n}`).find((name) => shardOf(name as HostId, 4) === shard.id);
  const { agent } = startAgent(cluster, host ?? '', 1);
  await cluster.advance(8_000);
  cluster.cut(leader(), shard.leader as BrokerId);
  await cluster.advance(8_000);
  agent.stop();
  await cluster.until('somebody is told', () => messages.length > 0, 30_000);
  assert.equal(messages[0]?.texts, [`${host} is offline: firing`]);
});

test('a rule may be a PromQL query, with one alert for each host', async () => {
  const { cluster, messages, leader } = await withReceiver(4);
  for (const [n, host] of ['web-1', 'web-2'].entries()) startAgent(cluster, host, n + 1);
  await cluster.advance(8_000);
  const { alerts } = cluster.broker(leader());
  const put = (promql: string) =>
    alerts.putRule('reports', { promql, threshold: 0, message: '{host} reports' }, undefined);
  const refused = await put('rate(x)').then(
    () => '',
    (error: Error) => error.message,
  );
  assert.match(refused, /expected type range vector/);
  await answerOf(
    cluster,
    'the rule is stored',
    put('count by (instance) ({instance="web-2", __name__!="target_info"})'),
  );
  await cluster.until('somebody is told', () => messages.length > 0, 25_000);
  assert.equal(messages[0]?.texts, ['web-2 reports: firing']);
});

test('the test of a rule says how much data it had, and counts series as series', async () => {
  const { cluster, leader } = await withReceiver(4, ALONE);
  startAgent(cluster, 'web-1', 1);
  await cluster.advance(150_000);
  const told = async (rule: { readonly promql?: string; readonly metric?: string }) => {
    const asked = cluster.broker(leader()).alerts.test({ ...rule, threshold: 1e9 }, cluster.clock.now() - DAY_MS);
    const tested = await answerOf(cluster, 'the rule is tested', asked);
    return testedText(tested, { ...rule, period: 'day', durationText: ageText });
  };
  const route = (name: string, value: string) =>
    `label_replace(count({instance="web-1"}) * ${value}, "route", "${name}", "", "")`;
  assert.is(
    await told({ promql: [route('/', '1'), route('/cart', '2'), route('/unknown', 'NaN')].join(' or ') }),
    'The query had 2 series for about 3 min in the last day. In that time, the rule would have stayed silent',
  );
  assert.is(await told({ promql: 'nothing' }), 'The query had no result in the last day');
});

test('a message that did not arrive is sent again until it does', async () => {
  const { cluster, messages, network } = await withReceiver(2);
  const { agent } = startAgent(cluster, 'web-1', 1);
  await cluster.advance(8_000);
  network.works = false;
  agent.stop();
  await cluster.until('it is tried', () => cluster.warnings.some((text) => text.includes('cannot be sent')), 40_000);
  const [warning] = cluster.warnings.filter((text) => text.includes('cannot be sent'));
  assert.match(warning ?? '', /to ops \(https:\/\/example\.com\/…\), trying again: no route to host/);
  network.works = true;
  await cluster.until('it arrives', () => messages.length > 0, 60_000);
  await cluster.advance(10_000);
  assert.is(messages.length, 1);
});

test('an alert that fires and ends while its receiver is down is sent later, unless it was silenced', async () => {
  const { cluster, messages, network, leader } = await withReceiver(8, { shards: 1 });
  const alerts = () => cluster.broker(leader()).alerts;
  const hosts = ['web-1', 'web-2'];
  const agents = hosts.map((host, n) => startAgent(cluster, host, n + 1).agent);
  await answerOf(cluster, 'web-2 is silenced', alerts().putSilence(null, { hosts: ['web-2'], for: '1h' }, undefined));
  await cluster.advance(2_000);
  network.works = false;
  for (const agent of agents) agent.stop();
  await cluster.until('both are offline', () => alerts().list().alerts.length === 2, 30_000);
  for (const [n, host] of hosts.entries()) startAgent(cluster, host, n + 3);
  await cluster.until('both are back', () => alerts().list().past.length === 2, 30_000);
  cluster.crash(leader());
  network.works = true;
  await cluster.until('somebody is told', () => messages.length > 0, 20_000);
  await cluster.advance(5_000);
  assert.match(
    messages.flatMap(({ texts }) => texts).join(),
    /^web-1 is offline \(it lasted \d s, and ended before it could be sent\): ended$/,
  );
});

test('an alert does not end while a shard cannot be read or its host is offline; it ends when its rule leaves the host out', async () => {
  const { cluster, leader } = await withReceiver(9, { replicas: 1 });
  const { alerts, view } = cluster.broker(leader());
  const { shards } = view.status();
  const victim = shards.find((shard) => shard.leader !== leader())?.leader as BrokerId;
  const brokerOf = (host: string) => shards.find(({ id }) => id === shardOf(host as HostId, 4))?.leader;
  const names = Array.from({ length: 50 }, (_, n) => `web-${n}`);
  const unreadable = names.find((name) => brokerOf(name) === victim) ?? '';
  const [online = '', offline = ''] = names.filter((name) => brokerOf(name) !== victim);
  const [agent] = [offline, online, unreadable].map((host, n) => startAgent(cluster, host, n + 1).agent);
  const put = (name: string, rule: object) => answerOf(cluster, name, alerts.putRule(name, rule, undefined));
  const samples = { metric: 'test.counter', fn: 'count', window: '20s' };
  await put('query', { promql: 'count(up{instance=~"web-.*"})', threshold: 2.5 });
  await put('together', { ...samples, hosts: [online, unreadable], together: true, threshold: 30 });
  await put('one-host', { ...samples, hosts: [offline], threshold: 9 });
  const ended = () => alerts.list().past.map(({ rule }) => rule);
  await cluster.until('all three fire', () => alerts.list().alerts.length === 3, 30_000);
  cluster.crash(victim);
  agent?.stop();
  await cluster.advance(30_000);
  assert.equal(ended(), []);
  await put('one-host', { ...samples, hosts: [online], threshold: 100 });
  await put('host-offline', { metric: 'vedette.host.offline', hosts: [online], threshold: 0.5 });
  await cluster.until('the alerts of the offline host end', () => ended().length === 2, 30_000);
  assert.equal(ended().sort(), ['host-offline', 'one-host']);
});

test('an alert does not end while its rows are late after an outage; it ends when its series is gone', async () => {
  const { cluster, leader } = await withReceiver(13, { shards: 1 });
  const alerts = () => cluster.broker(leader()).alerts;
  const { sampling } = startAgent(cluster, 'web-1', 1);
  const put = (name: string, rule: object) => answerOf(cluster, name, alerts().putRule(name, rule, undefined));
  const samples = { metric: 'test.counter', window: '5s', threshold: 1 };
  await put('samples', samples);
  await put('query', { promql: 'count_over_time({instance="web-1", part="a"}[5s])' });
  await cluster.until('both fire', () => alerts().list().alerts.length === 2, 15_000);
  const dead = cluster.ids.slice(0, 2);
  for (const id of dead) cluster.crash(id);
  sampling.works = false;
  await cluster.advance(10_000);
  for (const id of dead) cluster.start(id);
  await cluster.advance(10_000);
  sampling.works = true;
  await cluster.advance(5_000);
  assert.equal(alerts().list().past, []);
  await put('samples', { ...samples, metric: 'test.other' });
  await cluster.until('the alert without a series ends', () => alerts().list().past.length === 1, 30_000);
});

test('a short recovery does not end the alert of a query, and a host that dies does not end an alert about several', async () => {
  const { cluster, leader } = await withReceiver(14, ALONE);
  const { alerts } = cluster.broker(leader());
  const [agent] = ['web-1', 'web-2'].map((host, n) => startAgent(cluster, host, n + 1).agent);
  const put = (name: string, rule: object) => answerOf(cluster, name, alerts.putRule(name, rule, undefined));
  const began = cluster.clock.now() / 1000;
  await put('query', { promql: `abs(vector(time() - ${began + 40})) > 12`, for: '15s' });
  await put('together', { metric: 'test.counter', fn: 'count', window: '10s', together: true, threshold: 15 });
  await cluster.advance(20_000);
  agent?.stop();
  await cluster.advance(45_000);
  assert.equal(alerts.list().past, []);
  assert.is(alerts.list().alerts.filter(({ state }) => state === 'firing').length, 3);
});

test('Alertmanager gets a firing alert again every minute, because it forgets alerts when it restarts', async () => {
  const sent: string[] = [];
  const sendMessage: SendMessage = async ({ kind }, { body }) => void (kind === 'alertmanager' && sent.push(body));
  const { cluster, leader } = await withReceiver(10, { ...ALONE, sendMessage });
  const { alerts } = cluster.broker(leader());
  await answerOf(cluster, 'it is stored', alerts.putReceiver('am', { url: 'http://am/api/v2/alerts' }));
  await answerOf(cluster, 'the rule is stored', alerts.putRule('always', { promql: 'vector(1)' }, undefined));
  await cluster.advance(90_000);
  const [first, second] = sent.map((body) => (JSON.parse(body) as { startsAt: string; endsAt: string }[])[0]);
  assert.is(sent.length, 2);
  assert.is(second?.startsAt, first?.startsAt);
  assert.ok(Date.parse(second?.endsAt ?? '') - Date.parse(first?.endsAt ?? '') >= 60_000);
});

test('a receiver of heartbeats is called every minute and gets no alerts, until the cluster cannot work', async () => {
  const calls: number[] = [];
  const sendMessage: SendMessage = async ({ kind }, { body }) => {
    if (kind === 'heartbeat') calls.push(body.includes('alerts') ? Number.NaN : cluster.clock.monotonic());
  };
  const { cluster, leader } = await withReceiver(12, { shards: 1, sendMessage });
  const { alerts } = cluster.broker(leader());
  await answerOf(cluster, 'the rule is stored', alerts.putRule('always', { promql: 'vector(1)' }, undefined));
  await answerOf(cluster, 'it is stored', alerts.putReceiver('alive', { url: 'http://x/ping', kind: 'heartbeat' }));
  await cluster.advance(70_000);
  cluster.crash(leader());
  await cluster.advance(10_000);
  cluster.crash(cluster.ids.find((id) => cluster.isRunning(id) && id !== leader()) as never);
  await cluster.advance(70_000);
  const [first = 0] = calls;
  assert.equal(
    calls.map((at) => Math.round((at - first) / 10_000) * 10),
    [0, 60, 70],
  );
});

test('silences have versions, and are deleted when they are over', async () => {
  const { cluster, leader } = await withReceiver(11, ALONE);
  const { alerts } = cluster.broker(leader());
  const put = (id: string | null, time: string, version?: number) =>
    alerts.putSilence(id, { hosts: ['*'], for: time }, version);
  const [short, long] = await answerOf(cluster, 'two at once', Promise.all([put(null, '1s'), put(null, '1h')]));
  await rejects(answerOf(cluster, 'a conflict', put(long.id, '2h', long.version - 1)), { code: 'ABORTED' });
  await cluster.advance(12_000);
  assert.equal(
    alerts.silences().map(({ id }) => id),
    [long.id],
  );
  await rejects(answerOf(cluster, 'it is deleted', alerts.deleteSilence(short.id)), { code: 'NOT_FOUND' });
});

test('if a receiver takes no messages, the others are told why, and it is told when it works again', async () => {
  const { cluster, messages, network, leader } = await withReceiver(5);
  const put = (url: string) => cluster.broker(leader()).alerts.putReceiver('pager', { url });
  await answerOf(cluster, 'a second receiver is stored', put('https://example.com/broken'));
  const { agent } = startAgent(cluster, 'web-1', 1);
  await cluster.advance(8_000);
  network.blocked = 'https://example.com/broken';
  agent.stop();
  const alertText = 'Alerts do not reach pager: no route to host';
  const times = (text: string) => messages.flatMap(({ texts }) => texts).filter((each) => each === text).length;
  await cluster.until('ops is told', () => times(`${alertText}: firing`) === 1, 90_000);
  cluster.crash(leader());
  await cluster.advance(60_000);
  assert.is(times(`${alertText}: ended`), 0, 'a new leader tries for itself');
  await answerOf(cluster, 'the address is repaired', put('https://example.com/right'));
  await cluster.until('both are told that it is over', () => times(`${alertText}: ended`) === 2, 60_000);
  assert.is(times('web-1 is offline: firing'), 2);
});

test('the remaining broker reports the loss of the quorum, and later its return', async () => {
  const { cluster, messages } = await withReceiver(3, { ownRows: true });
  const [first, second, third] = cluster.ids;
  if (first === undefined || second === undefined || third === undefined) throw new Error('three brokers are needed');
  await cluster.advance(2_000);
  cluster.crash(first);
  cluster.crash(second);
  await cluster.until('people are told', () => messages.length > 0, 45_000);
  await cluster.advance(10_000);
  assert.equal(
    messages.map(({ texts }) => texts),
    [['The cluster has no quorum: firing']],
  );
  cluster.start(first);
  await cluster.until('and that it is over', () => messages.length > 1, 20_000);
  assert.equal(messages[1]?.texts, ['The cluster has no quorum: ended']);
  await cluster.advance(15_000);
  assert.is(messages.length, 2, 'the brokers that were down are not taken for brokers that only one cannot reach');
});

test('whoever was told that the quorum is lost is told of its return, although all brokers have restarted', async () => {
  const { cluster, messages } = await withReceiver(3, { shards: 1 });
  async function restartAll(): Promise<void> {
    for (const id of cluster.ids) if (cluster.isRunning(id)) cluster.crash(id);
    for (const id of cluster.ids) cluster.start(id);
    await cluster.advance(20_000);
  }
  await cluster.advance(2_000);
  for (const id of cluster.ids.slice(0, 2)) cluster.crash(id);
  await cluster.until('people are told', () => messages.length > 0, 45_000);
  await cluster.advance(1_000);
  await restartAll();
  await restartAll();
  assert.equal(
    messages.map(({ texts }) => texts.join()),
    ['The cluster has no quorum: firing', 'The cluster has no quorum: ended'],
  );
});

test('without a quorum, Alertmanager is told again every minute, and a receiver whose match does not fit is not told', async () => {
  const sent: string[] = [];
  const sendMessage: SendMessage = async ({ url }, { body }) =>
    void (body.includes('no-quorum') && sent.push(new URL(url).host));
  const { cluster, leader } = await withReceiver(13, { shards: 1, sendMessage });
  const { alerts } = cluster.broker(leader());
  await answerOf(cluster, 'it is stored', alerts.putReceiver('am', { url: 'http://am/api/v2/alerts' }));
  await answerOf(cluster, 'it is stored', alerts.putReceiver('db', { url: 'http://db/', match: { hosts: ['db-*'] } }));
  await cluster.advance(1_000);
  for (const id of cluster.ids.slice(0, 2)) cluster.crash(id);
  await cluster.advance(110_000);
  assert.equal(sent.sort(), ['am', 'am', 'example.com']);
});

test('a proxy stays a secret', async () => {
  const cluster = createWorld({ ...ALONE, seed: 1 });
  const id = cluster.ids[0] as never;
  const put = (fields: object) =>
    answerOf(cluster, 'an answer', cluster.broker(id).alerts.putReceiver('ops', { url: 'https://x/y', ...fields }));
  const proxy = 'http://ops:hunter2@proxy:3128';
  cluster.start(id);
  await cluster.until('the broker is ready', allReady(cluster));
  assert.is((await put({ proxy })).proxy, 'http://proxy:3128/…');
});

test('a receiver that was down is told later that the quorum was lost', async () => {
  const { cluster, messages, network } = await withReceiver(12, { shards: 1 });
  const dead = cluster.ids.slice(0, 2);
  await cluster.advance(2_000);
  network.works = false;
  for (const id of dead) cluster.crash(id);
  await cluster.until('it is tried', () => cluster.warnings.some((text) => text.includes('no route')), 45_000);
  for (const id of dead) cluster.start(id);
  await cluster.advance(12_000);
  network.works = true;
  await cluster.until('people are told', () => messages.length > 0, 10_000);
  assert.match(messages[0]?.texts.join() ?? '', /^The cluster has no quorum \(it lasted .*\): ended$/);
});

test('while everything is silenced, the loss of the quorum is silent, too', async () => {
  const { cluster, messages } = await withReceiver(7);
  const [first, second, third] = cluster.ids;
  if (first === undefined || second === undefined || third === undefined) throw new Error('three brokers are needed');
  const silence = cluster.broker(third).alerts.putSilence('maintenance', { hosts: ['*'], for: '90s' }, undefined);
  await answerOf(cluster, 'the silence is stored', silence);
  cluster.crash(first);
  cluster.crash(second);
  await cluster.advance(80_000);
  assert.equal(messages, []);
  await cluster.until('people are told when the silence is over', () => messages.length > 0, 20_000);
});

test.run();
