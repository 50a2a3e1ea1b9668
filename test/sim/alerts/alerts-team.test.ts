// level: slow
// watchdog: 120s
// Who is told of which alert, and when. Complete brokers run on virtual time. scenarios/alerts/team.yaml adds the death of the leader.
import { rejects } from 'node:assert/strict';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { allReady, answerOf, startAgent, startSubscriber } from '../../support/scenes.ts';
import { scrapedBroker } from '../../support/scraped-broker.ts';

const test = suite('alerts for a team');

const BROKER = 'broker-1' as BrokerId;
/** Fires for every host that reports. */
const REPORTS = { metric: 'test.counter', fn: 'count', window: '5m', threshold: 0 };

interface Message {
  readonly id: string;
  readonly to: string;
  readonly at: number;
  /** `RULE/HOST STATE` */
  readonly alerts: readonly string[];
}

interface Body {
  readonly id: string;
  readonly alerts?: Record<string, string>[];
  readonly event_action?: string;
}

async function alone(receivers: Readonly<Record<string, object>>, { shards = 1 } = {}) {
  const messages: Message[] = [];
  const urls: string[] = [];
  /** The events that PagerDuty got. */
  const actions: string[] = [];
  const sendMessage: SendMessage = async ({ url }, { body }) => {
    urls.push(url);
    if (url.startsWith('smtp')) return;
    const { id, alerts = [], event_action: action } = JSON.parse(body) as Body;
    if (action !== undefined) return void actions.push(action);
    const texts = alerts.map(({ rule, host, state }) => `${rule}/${host} ${state}`);
    messages.push({ id, to: new URL(url).hostname, at: cluster.clock.monotonic(), alerts: texts });
  };
  const cluster = createWorld({ brokers: 1, shards, replicas: 1, seed: 1, sendMessage });
  cluster.start(BROKER);
  await cluster.until('the broker is ready', allReady(cluster));
  const alerts = () => cluster.broker(BROKER).alerts;
  const done = <T>(call: Promise<T>) => answerOf(cluster, 'it is done', call);
  for (const [name, fields] of Object.entries(receivers))
    await done(alerts().putReceiver(name, { url: `https://${name}/secret`, ...fields }));
  return {
    ...{ cluster, messages, alerts, done },
    urls,
    actions,
    putRule: (name: string, rule: object) => done(alerts().putRule(name, rule, undefined)),
    got: (name: string) => messages.flatMap(({ to, alerts: texts }) => (to === name ? texts : [])),
    active: (rule: string) =>
      alerts()
        .list()
        .alerts.find((alert) => alert.rule === rule),
    async restart() {
      cluster.crash(BROKER);
      cluster.start(BROKER);
      await cluster.until('the broker is ready again', allReady(cluster));
    },
  };
}

test('receivers and silences choose alerts by the labels of their host', async () => {
  const receivers = { db: { match: { labels: { role: 'db' } } }, urgent: { match: { severity: 'Critical' } }, all: {} };
  const { cluster, alerts, done, putRule, got, restart } = await alone(receivers);
  for (const [n, role] of ['db', 'web', 'test'].entries()) startAgent(cluster, role, n, 2_000, { labels: { role } });
  await done(alerts().putSilence(null, { labels: { role: 'test' }, for: '1h' }, undefined));
  await done(alerts().putSilence(null, { hosts: ['*'], from: '1h', for: '1h' }, undefined));
  await putRule('reports', REPORTS);
  await cluster.advance(12_000);
  await restart();
  await cluster.advance(12_000);
  assert.equal(got('db'), ['reports/db firing']);
  assert.equal(got('all').sort(), ['reports/db firing', 'reports/web firing']);
  assert.equal(got('urgent'), []);
});

test('matchers choose alerts, a fallback gets the rest, and saving says what is matched', async () => {
  const { cluster, alerts, done, putRule, got } = await alone({
    shop: { match: { matchers: ['team=~"shop|pay"', 'instance!=pay'] } },
    rest: { fallback: true },
  });
  for (const [n, team] of ['shop', 'pay', 'lab'].entries()) startAgent(cluster, team, n, 2_000, { labels: { team } });
  await done(alerts().putSilence(null, { matchers: ['{team=~"l.*"}'], for: '1h30m' }, undefined));
  await putRule('reports', REPORTS);
  await cluster.advance(15_000);
  assert.equal([got('shop'), got('rest')], [['reports/shop firing'], ['reports/pay firing']]);

  const silence = (fields: object) => done(alerts().putSilence(null, { ...fields, from: '1h', for: '1h' }, undefined));
  const { matching, warnings } = await silence({ matchers: 'team!=shop' });
  assert.equal([matching.count, matching.of, warnings], [2, 3, []]);
  const wrong = await done(
    alerts().putReceiver('wrong', { url: 'https://wrong/', match: { labels: { team: 'shop|pay' } } }),
  );
  assert.is(wrong.matching.count, 0);
  assert.match(wrong.warnings.join(), 'team=shop|pay: it looks like a regular expression');
  assert.match((await silence({ labels: { instance: '"shop"' } })).warnings.join(), 'a value in quotes');
  const rest = await done(alerts().putReceiver('rest', { fallback: true }));
  assert.equal(rest.matching.alerts.map(({ id }) => id.split('/')[1]).sort(), ['lab', 'pay']);
});

test('rules and queries understand a metric as PromQL spells it', async () => {
  const { cluster, putRule, active, done } = await alone({});
  startAgent(cluster, 'web', 0, 2_000);
  await cluster.advance(6_000);
  for (const path of ['topk?metric=', 'aggregate?by=host&metric=', 'hosts/web/metrics?metrics=']) {
    const ask = async (name: string) =>
      (await done(cluster.fetchJson(`http-${BROKER}:1`, `/api/v1/${path}${name}`))).body;
    assert.match(JSON.stringify(await ask('test_gauge_ratio')), /^(?!.*warnings).*"web"/, path);
    assert.match(JSON.stringify(await ask('test_count')), 'warnings', path);
  }
  assert.is((await putRule('reports', { ...REPORTS, metric: 'test_gauge_ratio' })).rule.metric, 'test.gauge');
  await cluster.until('it fires', () => active('reports') !== undefined);
});

test('an acknowledgement stops reminders and escalations, outlasts a silence and a recovery, and ends with the alert', async () => {
  const { cluster, messages, alerts, done, putRule, got, active, restart } = await alone({
    ops: { repeat: '10s' },
    boss: { after: '25s' },
  });
  const { events } = startSubscriber(cluster, vedette.v1.Delivery.LATEST);
  const setValue = (value: number) => putRule('high', { promql: `vector(${value})`, threshold: 5, for: '6s' });
  await setValue(9);
  await cluster.until('it is pending', () => active('high') !== undefined);
  const id = active('high')?.id ?? '';
  await rejects(done(alerts().acknowledge(id, 'Anna')), /has not fired yet/);
  await cluster.until('ops is reminded', () => messages.length === 2, 30_000);
  assert.is.not(messages[0]?.id, messages[1]?.id, 'a reminder does not look like a repeated message');
  assert.is(active('high')?.escalations[0]?.receiver, 'boss');
  const { state, acknowledged } = await done(alerts().acknowledge(id, 'Anna'));
  assert.equal([state, acknowledged?.by], ['firing', 'Anna']);
  assert.equal((await done(alerts().acknowledge(id, 'Ben'))).acknowledged, acknowledged);

  await done(alerts().putSilence(null, { rules: ['high'], for: '5s' }, undefined));
  await cluster.until('it is silenced', () => active('high')?.state === 'silenced');
  await cluster.until('the silence is over', () => active('high')?.state === 'firing');
  await setValue(0);
  await cluster.until('it recovers', () => active('high')?.state === 'recovering', 30_000);
  await setValue(9);
  await restart();
  await cluster.advance(20_000);
  assert.equal([active('high')?.id, active('high')?.acknowledged, messages.length], [id, acknowledged, 2]);
  assert.ok(events.some((text) => text.startsWith('acknowledged by Anna: ')));

  await setValue(0);
  await cluster.until('ops is told of the end', () => messages.length === 3, 40_000);
  await rejects(done(alerts().acknowledge(id, 'Anna')), /has ended/);
  assert.equal(got('boss'), []);
  await setValue(9);
  await cluster.until('the next alert is escalated', () => got('boss').length === 1, 45_000);
});

test('an acknowledgement takes a note, and after its undo reminders and escalations resume, and PagerDuty pages again', async () => {
  const { cluster, actions, alerts, done, putRule, got, active, restart } = await alone({
    ops: { repeat: '20s' },
    boss: { after: '25s' },
    pager: { kind: 'pagerduty', secret: 'key' },
  });
  const { events } = startSubscriber(cluster, vedette.v1.Delivery.LATEST);
  await putRule('high', { promql: 'vector(1)' });
  await cluster.until('ops and PagerDuty are told', () => active('high')?.notified.length === 2, 30_000);
  const id = active('high')?.id ?? '';
  await done(alerts().acknowledge(id, 'Anna', 'restarting'));
  await done(alerts().acknowledge(id, 'Ben', 'freeing space'));
  await done(alerts().acknowledge(id, 'Cem'));
  await cluster.advance(40_000);
  const { atMs: _, ...shown } = active('high')?.acknowledged ?? {};
  assert.equal(shown, { by: 'Anna', note: 'freeing space', noteBy: 'Ben' });
  assert.equal([got('ops').length, got('boss').length, actions], [1, 0, ['trigger', 'acknowledge']]);

  const { acknowledged, unacknowledged } = await done(alerts().unacknowledge(id, 'Ben'));
  assert.equal([acknowledged, unacknowledged?.by], [null, 'Ben']);
  await cluster.advance(8_000);
  assert.ok(events.some((text) => text.startsWith('acknowledgement undone by Ben: ')));
  await restart();
  await cluster.advance(5_000);
  assert.equal([got('ops').length, got('boss').length, actions.slice(2)], [2, 1, ['resolve', 'trigger']]);
  assert.equal((await done(alerts().acknowledge(id, 'Cem'))).acknowledged?.note, undefined);
});

test('one request acknowledges several alerts, and skips those that are gone', async () => {
  const { cluster, alerts, done, putRule, active } = await alone({});
  const rules = ['one', 'two', 'three'];
  for (const rule of rules) await putRule(rule, { promql: 'vector(1)' });
  await cluster.until('all fire', () => rules.every((rule) => active(rule)?.state === 'firing'));
  await done(alerts().acknowledge(active('one')?.id ?? '', 'Anna', undefined, ['gone', active('two')?.id ?? '']));
  assert.equal(
    rules.map((rule) => active(rule)?.acknowledged?.by),
    ['Anna', 'Anna', undefined],
  );
});

test('the time for an escalation begins when a silence is over', async () => {
  const { cluster, messages, alerts, done, putRule } = await alone({ ops: {}, boss: { after: '10s' } });
  await done(alerts().putSilence(null, { rules: ['always'], for: '20s' }, undefined));
  await putRule('always', { promql: 'vector(1)' });
  await cluster.until('both are told', () => messages.length === 2, 45_000);
  const [ops, boss] = messages;
  assert.ok(boss?.to === 'boss' && boss.at - (ops?.at ?? 0) >= 9_000);
});

test('the other alerts of an offline host are sent when it is back, if they still fire', async () => {
  const { cluster, putRule, got, active } = await alone({ ops: {}, pager: { match: { severity: 'critical' } } });
  const { agent } = startAgent(cluster, 'web-1', 1);
  await cluster.advance(6_000);
  await putRule('quiet', { promql: 'absent_over_time({instance="web-1", part="a"}[8s])', severity: 'critical' });
  agent.stop();
  await cluster.until('somebody is told', () => got('ops').length > 0, 30_000);
  await putRule('reports', REPORTS);
  await cluster.advance(20_000);
  assert.equal([active('quiet')?.heldBy, active('reports')?.heldBy], Array(2).fill(active('host-offline')?.id));
  startAgent(cluster, 'web-1', 2);
  await cluster.advance(35_000);
  assert.equal(got('ops'), ['host-offline/web-1 firing', 'host-offline/web-1 ended', 'reports/web-1 firing']);
  assert.equal(
    got('pager'),
    ['host-offline/web-1 firing', 'host-offline/web-1 ended'],
    'in place of the critical alert',
  );
});

test('the alert of a Prometheus rule is not called resolved because its host has died', async () => {
  const { add, alerts, load, news } = await scrapedBroker();
  await load('Long', { expr: 'queue > 100', for: '30s' });
  const db = add('db', 'shop', { queue: 500 }, { everyMs: 13_000 });
  assert.equal(await news(60_000), ['Long db firing']);
  db.state = 'fails';
  assert.equal(await news(45_000), ['target-down db firing']);
  assert.equal(alerts().list().past, []);
  db.state = 'works';
  assert.equal(await news(45_000), ['target-down db ended'], 'the queue is still long');
  db.state = 'fails';
  assert.equal(await news(30_000), ['target-down db firing']);
  db.page['queue'] = 0;
  db.state = 'works';
  assert.equal(await news(50_000), ['Long db ended', 'target-down db ended']);
});

test('a name that selects less than it seems to gets a warning', async () => {
  const { cluster, alerts, done, putRule } = await alone({});
  startAgent(cluster, 'web-1', 1);
  for (const name of ['Full', 'Full-critical']) await putRule(name, { promql: 'x > 1', prometheus: { name: 'Full' } });
  await cluster.advance(2_000);
  const silence = async (rules: string[]) =>
    (await done(alerts().putSilence(null, { rules, for: '1h' }, undefined))).warnings;
  assert.equal(await silence(['Full']), [
    'the rule Full-critical is also called Full, but is not silenced; the label alertname=Full selects all of them',
  ]);
  assert.equal([await silence(['Full*']), await silence(['Full-critical'])], [[], []]);
  const receiver = { url: 'https://ops/', match: { hosts: ['web-*', 'wep-1', 'cluster', 'ops'] } };
  assert.equal((await done(alerts().putReceiver('ops', receiver))).warnings, [
    'no host matches "wep-1"; did you mean web-1?',
  ]);
});

test('hosts that go offline within some seconds are one message, and a lone one waits only for a moment', async () => {
  const { cluster, messages, active } = await alone({ ops: {} }, { shards: 4 });
  const [lone, first, ...others] = Array.from(
    { length: 201 },
    (_, n) => startAgent(cluster, `web-${n}`, n, 10_000).agent,
  );
  await cluster.advance(2_000);
  first?.stop();
  await cluster.advance(4_000);
  for (const agent of others) {
    agent.stop();
    await cluster.advance(30);
  }
  await cluster.advance(30_000);
  assert.equal(
    messages.map(({ alerts }) => alerts.length),
    [200],
  );
  lone?.stop();
  await cluster.until('it has an alert', () => active('host-offline')?.hostId === 'web-0', 30_000);
  await cluster.advance(3_500);
  assert.equal(messages[1]?.alerts, ['host-offline/web-0 firing']);
});

test('a receiver can be changed without its secret URL', async () => {
  const { cluster, alerts, done, putRule, got } = await alone({ ops: { match: { severity: ['critcal'] } } });
  const { version, warnings = [] } = alerts().receivers()[0] ?? {};
  assert.match(warnings.join(), 'no rule has the severity "critcal"');
  await done(alerts().putReceiver('ops', { match: { severity: ['warning'] } }, version));
  await rejects(done(alerts().putReceiver('ops', { repeat: '1h' }, version)), { code: 'ABORTED' });
  await rejects(done(alerts().putReceiver('ops', { repeat: 60 })), /repeat is 60; it must be a duration/);
  await putRule('always', { promql: 'vector(1)' });
  await cluster.until('it is told', () => got('ops').length === 1, 10_000);
});

test('mail has fields, and its password goes neither into an answer nor to another server', async () => {
  const { urls, alerts, done } = await alone({});
  const login = { user: 'bot@example.com', password: 'p@ss#/?%… +' };
  const first = { server: 'Mail.example.com', ...login, from: 'Mon <mon@example.com>', to: ['ops+db@example.com'] };
  const put = (written: Record<string, unknown>) => done(alerts().putReceiver('ops', written));
  const tried = (mail: object, version?: number) => done(alerts().testReceiver('ops', { written: { mail }, version }));
  const sentPassword = () => decodeURIComponent(new URL(urls.at(-1) ?? '').password);
  await tried(first, 0);
  assert.equal([sentPassword(), alerts().receivers()], [login.password, []]);

  const { url, mail = first } = await put({ mail: first });
  assert.equal(mail, { ...first, server: 'mail.example.com', port: 587, security: 'starttls', password: '…' });
  const to = [...first.to, 'ben@example.com'];
  assert.equal((await put({ url, mail: { ...mail, to } })).mail?.to, to);
  await put({ mail: { ...mail, password: undefined } });
  await done(alerts().testReceiver('ops'));
  assert.is(sentPassword(), login.password);

  for (const other of [{ server: 'other.example.com' }, { port: 25 }, { security: 'tls' }])
    for (const password of ['…', undefined]) {
      await rejects(put({ url, mail: { ...mail, ...other, password } }), /only for the same server/);
      await rejects(tried({ ...mail, ...other, password }), /only for the same server/);
    }
  await rejects(put({ url: 'smtp://other.example.com/…', mail }), /no such url is stored/);
  await rejects(tried(mail, 0), /none is stored/);
  await rejects(put({ mail: { ...mail, to: ['ops'] } }), /mail.to is "ops": write an address/);
  await rejects(put({ mail: { ...mail, server: 'mail.example.com:25' } }), /without a port/);
  assert.is(urls.length, 2);

  // A program that knows only `url` sends back what it has read.
  const moved = await put({ url: 'smtp://token:token@other/?from=a@b&to=c@d', mail });
  assert.equal([moved.mail?.server, moved.mail?.user], ['other', '…']);
  await rejects(put({ url: 'smtp://third/?from=a@b&to=c@d', mail }), /url and mail say different things/);

  // Answers would show a token that is kept in only one of the two fields.
  for (const half of [{ user: 'new-token' }, { user: 'new-token', password: undefined }, { password: 'new-token' }])
    await rejects(put({ mail: { ...moved.mail, ...half } }), /write both/);
  assert.is((await put({ mail: { ...moved.mail, user: 'new-token', password: 'new-token' } })).mail?.user, '…');
});

test.run();
