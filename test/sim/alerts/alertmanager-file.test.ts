// level: slow
// watchdog: 120s
// When the integrations of an alertmanager.yml get their messages. A complete broker runs on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { managedBroker } from '../../support/managed-broker.ts';
import { startAgent } from '../../support/scenes.ts';
import type { Payload } from '../../../src/core/alerts/receivers/kind.ts';

const test = suite('alertmanager.yml in a broker');

interface Hook {
  readonly status: string;
  readonly notification_reason: string;
  readonly groupLabels: Readonly<Record<string, string>>;
  readonly alerts: readonly { readonly status: string; readonly labels: Readonly<Record<string, string>> }[];
}

/** `HOST: +firing -resolved` */
function summaryOf({ url, body }: Payload): string {
  const { alerts } = JSON.parse(body) as Hook;
  const names = alerts.map(({ status, labels }) => `${status === 'firing' ? '+' : '-'}${labels['alertname']}`);
  return `${new URL(url).hostname}: ${names.sort().join(' ')}`;
}

const hook = (name: string, fields: object = {}) => ({
  name,
  webhook_configs: [{ url: `http://${name}/`, ...fields }],
});
const TIMES = { group_wait: '20s', group_interval: '1m', repeat_interval: '3m' };

async function brokerWith(file: object, ...builtIn: string[]) {
  const broker = await managedBroker();
  await broker.keepOnly(...builtIn);
  await broker.apply(file);
  const hooks: Hook[] = [];
  return {
    ...broker,
    /** The messages that `told` has returned. */
    hooks,
    fire: (name: string, labels: object = {}) => broker.load(name, { expr: 'vector(1)', labels }),
    end: (name: string) => broker.ask(broker.alerts().deleteRule(name)),
    async told(seconds: number) {
      const messages = await broker.messages(seconds * 1_000);
      hooks.push(...messages.map(({ body }) => JSON.parse(body) as Hook));
      return messages.map(summaryOf).sort();
    },
  };
}

test('a group waits, is sent whole at its interval, is repeated, and keeps its rhythm after a crash', async () => {
  const { fire, end, told, crash, start, hooks } = await brokerWith({
    route: { receiver: 'ops', ...TIMES },
    receivers: [hook('ops')],
  });
  await fire('A');
  assert.equal(await told(19), []);
  assert.equal(await told(11), ['ops: +A']);
  await fire('B');
  assert.equal(await told(45), []);
  assert.equal(await told(15), ['ops: +A +B']);
  crash();
  await start();
  await end('A');
  assert.equal(await told(35), []);
  assert.equal(await told(25), ['ops: +B -A']);
  assert.equal(await told(160), []);
  assert.equal(await told(20), ['ops: +B']);
  await end('B');
  assert.equal(await told(300), ['ops: -B']);
  assert.equal(
    hooks.map((one) => one.notification_reason),
    [
      'first notification',
      'new alerts added',
      'some alerts resolved',
      'repeat interval elapsed',
      'all alerts resolved',
    ],
  );
});

test('UTF-8 names of rules and series are routed, grouped, inhibited and sent as they are', async () => {
  const routes = [
    { matchers: ['team_name=~"shop|pay"'], receiver: 'old', group_by: ['team_name'] },
    { matchers: ['"team.name"="shop"'], receiver: 'shop', group_by: ['team.name', 'alertname'] },
  ];
  const { fire, put, add, told, hooks, crash, start, alerts } = await brokerWith({
    route: { receiver: 'ops', group_wait: '20s', routes },
    inhibit_rules: [{ source_matchers: ['级别=高'], target_matchers: ['级别=低'], equal: ['team.name'] }],
    receivers: ['ops', 'old', 'shop'].map((name) => hook(name)),
  });
  add('db-1', 'db', { 'queue{team.name=shop}': 5 }, { everyMs: 5_000 });
  await fire('Down', { 'team.name': 'shop', 级别: '高' });
  await fire('Slow', { 'team.name': 'shop', 级别: '低' });
  await fire('Other', { 'team.name': 'pay', 级别: '低' });
  await put('by-query', { promql: 'queue > 1', for: 0 });
  await put('by-metric', { metric: 'queue', threshold: 1, each: 'series', for: 0 });
  assert.equal(await told(45), ['old: +Other', 'shop: +Down', 'shop: +by-metric', 'shop: +by-query']);
  for (const {
    alerts: [alert],
    groupLabels,
  } of hooks) {
    const { alertname, 'team.name': team, team_name: other } = alert?.labels ?? {};
    assert.equal([team, other], [alertname === 'Other' ? 'pay' : 'shop', undefined]);
    assert.equal(groupLabels, alertname === 'Other' ? { team_name: 'pay' } : { alertname, 'team.name': 'shop' });
  }
  crash();
  await start();
  assert.equal(await told(15), []);
  const listed = alerts()
    .list()
    .alerts.map(({ id }) => alerts().promqlLabels(id)?.['team.name']);
  assert.equal(listed.sort(), ['pay', 'shop', 'shop', 'shop', 'shop']);
});

test('short alerts, alerts that come back, and ends without send_resolved give no message', async () => {
  const route = {
    receiver: 'ops',
    ...TIMES,
    group_by: ['alertname'],
    routes: [{ match: { alertname: 'Q' }, receiver: 'quiet' }],
  };
  const { fire, end, told, alerts } = await brokerWith({
    route,
    receivers: [hook('ops'), hook('quiet', { send_resolved: false })],
  });
  for (const name of ['Short', 'Back', 'Q']) await fire(name);
  await told(8);
  await end('Short');
  assert.equal(await told(22), ['ops: +Back', 'quiet: +Q']);
  await end('Back');
  await end('Q');
  await told(10);
  await fire('Back');
  assert.equal(await told(120), []);
  await end('Back');
  assert.equal(await told(70), ['ops: -Back']);
  assert.equal(alerts().list().alerts, []);
});

/** Returns a function that lets a job fail, and succeed five seconds later. */
async function failingJob({ ask, cluster }: Awaited<ReturnType<typeof brokerWith>>): Promise<() => Promise<void>> {
  const broker = 'http-broker-1:1';
  const saved = await ask(
    cluster.fetchJson(broker, '/api/v1/checks/job', { method: 'PUT', body: { heartbeat: '1h' } }),
  );
  const { pingUrl } = saved.body as { readonly pingUrl: string };
  return async () => {
    await ask(cluster.fetchJson(broker, `${pingUrl}/1`));
    await cluster.advance(5_000);
    await ask(cluster.fetchJson(broker, pingUrl));
  };
}

test('a job that fails for a moment is told as firing, and so is its second failure within group_interval', async () => {
  const routes = [{ receiver: 'ops', continue: true }, { receiver: 'quiet' }];
  const file = {
    route: { receiver: 'ops', group_wait: '1m', group_interval: '90s', routes },
    receivers: [hook('ops'), hook('quiet', { send_resolved: false })],
  };
  const broker = await brokerWith(file, 'check-down');
  const fail = await failingJob(broker);
  await fail();
  assert.equal(await broker.told(65), ['ops: +check-down', 'quiet: +check-down']);
  await fail();
  assert.equal(await broker.told(85), ['ops: +check-down', 'quiet: +check-down']);
  broker.crash();
  await broker.start();
  assert.equal(await broker.told(190), ['ops: -check-down']);
});

test('without send_resolved, the end of a cause still names a job that has failed under it', async () => {
  const file = {
    route: { receiver: 'ops', group_wait: '1s', group_interval: '90s' },
    inhibit_rules: [{ source_match: { alertname: 'Up' }, target_match: { alertname: 'check-down' } }],
    receivers: [hook('ops', { send_resolved: false })],
  };
  const broker = await brokerWith(file, 'check-down');
  await broker.fire('Up');
  assert.equal(await broker.told(20), ['ops: +Up']);
  // The job is new, so that message has not foreseen it.
  const fail = await failingJob(broker);
  await fail();
  await broker.told(40);
  await broker.end('Up');
  assert.match((await broker.messages(MINUTE_MS))[0]?.body ?? '', 'Held back 1 alert');
});

test('two routes to one receiver are two groups, each with its own times', async () => {
  const routes = [
    { continue: true, group_wait: '1s' },
    { match: { team: 'db' }, group_by: ['...'], group_wait: '40s' },
  ];
  const { fire, end, told } = await brokerWith({
    route: { receiver: 'ops', ...TIMES, routes },
    receivers: [hook('ops')],
  });
  await fire('A', { team: 'db' });
  assert.equal(await told(30), ['ops: +A']);
  assert.equal(await told(20), ['ops: +A']);
  await end('A');
  assert.equal(await told(200), ['ops: -A', 'ops: -A']);
});

test('a muted route sends what still fires when its time is over, and a drill knows that', async () => {
  const broker = await brokerWith({ route: { receiver: 'day' }, receivers: [hook('day')] });
  const now = broker.cluster.clock.now();
  const clockAt = (minutes: number) => new Date(now + minutes * MINUTE_MS).toISOString().slice(11, 16);
  const routes = [
    { receiver: 'day', mute_time_intervals: ['now'], continue: true },
    { receiver: 'night', active_time_intervals: ['now'] },
  ];
  await broker.apply({
    route: { receiver: 'day', ...TIMES, repeat_interval: '1h', routes },
    time_intervals: [{ name: 'now', time_intervals: [{ times: [{ start_time: '00:00', end_time: clockAt(3) }] }] }],
    receivers: [hook('day'), hook('night')],
  });
  const drilled = async (at: string) =>
    (await broker.drill({ labels: { a: 'b' }, at })).receivers.map(({ name, afterMs }) => [name, afterMs]);
  assert.equal([await drilled('now'), await drilled('+5m')], [[['night', 20_000]], [['day', 20_000]]]);
  await broker.fire('Lasting');
  await broker.fire('Passing');
  assert.equal(await broker.told(40), ['night: +Lasting +Passing']);
  await broker.end('Passing');
  assert.equal(await broker.told(70), ['night: +Lasting -Passing']);
  assert.equal(await broker.told(100), ['day: +Lasting']);
});

test('a group that fails keeps no other one waiting, and arrives when the service is back', async () => {
  const route = { receiver: 'ops', ...TIMES, group_by: ['alertname'] };
  const { fire, told, service } = await brokerWith({ route, receivers: [hook('ops')] });
  service.faultOf = ({ body }) => (body.includes('"A"') ? 'receiver' : null);
  await fire('A');
  await told(60);
  await fire('B');
  assert.equal(await told(30), ['ops: +B']);
  service.faultOf = () => null;
  assert.equal(await told(130), ['ops: +A']);
});

test('built-in alerts pass through the routes, and all alerts have the external labels', async () => {
  const routes = [
    { matchers: ['alertname="host-offline"', 'instance="web"', 'severity=~".+"', 'region="eu"'], receiver: 'hosts' },
    { match: { region: 'eu' }, receiver: 'eu' },
  ];
  const file = {
    route: { receiver: 'ops', ...TIMES, routes },
    receivers: ['ops', 'hosts', 'eu'].map((name) => hook(name)),
  };
  const { cluster, add, fire, told } = await brokerWith(file, 'host-offline');
  add('agent', 'vedette', { 'vedette_external_label{name=region,value=eu}': 1 });
  const { agent } = startAgent(cluster, 'web', 0, 2_000);
  await told(20);
  agent.stop();
  await fire('A');
  assert.equal(await told(120), ['eu: +A', 'hosts: +host-offline']);
});

test('the source of an inhibition goes only where the routes send it', async () => {
  const { fire, end, told } = await brokerWith({
    route: { receiver: 'ops', ...TIMES, routes: [{ match: { alertname: 'Inhibitor' }, receiver: 'null' }] },
    inhibit_rules: [{ source_match: { alertname: 'Inhibitor' }, target_match: { severity: 'info' } }],
    receivers: [hook('ops'), { name: 'null' }],
  });
  await fire('Inhibitor', { severity: 'critical' });
  await fire('Info', { severity: 'info' });
  assert.equal(await told(90), []);
  await end('Inhibitor');
  assert.equal(await told(90), ['ops: +Info']);
});

test('the source of inhibit_rules names the alerts of other receivers, also late and short ones', async () => {
  const { fire, end, messages } = await brokerWith({
    route: { receiver: 'ops', ...TIMES, repeat_interval: '4h', routes: [{ match: { team: 'db' }, receiver: 'db' }] },
    inhibit_rules: [{ source_match: { alertname: 'Up' }, target_match: { team: 'db' } }],
    receivers: [hook('ops'), hook('db')],
  });
  const told = async (seconds: number) =>
    (await messages(seconds * 1_000)).map((one) => `${summaryOf(one)} ${/"holds_back":"(.*?)"/.exec(one.body)?.[1]}`);
  await fire('Up');
  await told(30);
  await fire('Late', { team: 'db' });
  assert.match((await told(300)).join('|'), /^ops: \+Up Holds back 1 alert: Late[^|]*$/);
  await fire('Short', { team: 'db' });
  await told(20);
  await Promise.all([end('Short'), end('Late')]);
  assert.equal(await told(120), []);
  await end('Up');
  assert.match((await told(120)).join('|'), /^ops: -Up Held back 1 alert: Short[^|]*$/);
});

test('if max_alerts cuts a cause, the last alert that is left names what it holds back', async () => {
  const { fire, messages } = await brokerWith({
    route: { receiver: 'ops', ...TIMES },
    inhibit_rules: [{ source_match: { alertname: 'Up' }, target_match: { team: 'db' } }],
    receivers: [hook('ops', { max_alerts: 1 })],
  });
  await Promise.all([fire('A'), fire('Up'), fire('Slow', { team: 'db' })]);
  const sent = await messages(45_000);
  assert.equal(sent.map(summaryOf), ['ops: +A']);
  assert.match(sent[0]?.body ?? '', /"holds_back":"Holds back 1 alert: Slow.*"truncatedAlerts":1/);
});

test('a receiver shows the time intervals of its routes, and deleting one that is named warns', async () => {
  const night = {
    times: [{ start_time: '00:00', end_time: '06:00' }],
    weekdays: ['monday:friday'],
    location: 'Europe/Berlin',
  };
  const { alerts, ask, cluster } = await brokerWith({
    route: { receiver: 'ops', routes: [{ match: { team: 'db' }, receiver: 'db', mute_time_intervals: ['night'] }] },
    time_intervals: [{ name: 'night', time_intervals: [night] }],
    receivers: [hook('ops'), hook('db')],
  });
  const [db, ops] = alerts().receivers();
  assert.equal(db?.routeTimes, ['{team="db"} is muted in night (monday:friday 00:00-06:00 Europe/Berlin)']);
  assert.is(ops?.routeTimes, undefined);
  for (const name of ['ana', 'ben']) await ask(alerts().putReceiver(name, { url: `http://${name}/` }));
  await ask(alerts().putReceiver('pager', { rotation: { receivers: ['ana'], start: '2027-01-04', shift: '7d' } }));
  const remove = async (name = '') =>
    (
      await ask(
        cluster.fetchJson('http-broker-1:1', `/api/v1/alerts/receivers/${name}`, { method: 'DELETE', body: undefined }),
      )
    ).body;
  assert.equal(await remove('ben'), { name: 'ben' });
  assert.match(JSON.stringify(await remove('ana')), 'the rotation pager names it');
  assert.match(
    JSON.stringify(await remove(db?.name)),
    'alertmanager.yml routes alerts to db, which has no other integration',
  );
});

const BY_USER = { source: ['alertname="Up"'], target: ['alertname="Crit"'] };

for (const [kind, fields] of [
  ['muted', { mute_time_intervals: ['always'] }],
  ['slow', { group_wait: '1h' }],
] as const)
  test(`a cause on a ${kind} route hides no alert of another route, except by inhibit_rules`, async () => {
    const { fire, told, ask, alerts } = await brokerWith({
      route: { receiver: 'ops', ...TIMES, routes: [{ match: { alertname: 'Up' }, ...fields }] },
      time_intervals: [{ name: 'always', time_intervals: [{ weekdays: ['sunday:saturday'] }] }],
      inhibit_rules: [{ source_match: { alertname: 'Up' }, target_match: { alertname: 'Info' } }],
      receivers: [hook('ops')],
    });
    await ask(alerts().inhibitions.put('own', BY_USER));
    await Promise.all([fire('Up'), fire('Crit'), fire('Info')]);
    assert.equal(await told(120), ['ops: +Crit']);
  });

test('every integration names what is held back, whatever its templates say', async () => {
  const text = 'Look!';
  const { fire, messages, ask, alerts } = await brokerWith({
    route: { receiver: 'ops', ...TIMES },
    inhibit_rules: [{ source_match: { alertname: 'Up' }, target_match: { alertname: 'Inhibited' } }],
    receivers: [
      {
        ...hook('ops'),
        slack_configs: [{ api_url: 'http://slack/', text }, { api_url: 'http://plain/' }],
        discord_configs: [{ webhook_url: 'http://discord/', message: text.repeat(1_000) }],
        msteams_configs: [{ webhook_url: 'http://teams/', text }],
        msteamsv2_configs: [{ webhook_url: 'http://teams2/', text }],
        telegram_configs: [{ bot_token: 'token', chat_id: 1, message: text, parse_mode: 'MarkdownV2' }],
        pagerduty_configs: [{ routing_key: 'key', details: { firing: text } }],
        email_configs: [{ to: 'a@b', from: 'a@b', smarthost: 'mail:25', text, html: text }],
      },
    ],
  });
  await ask(alerts().inhibitions.put('own', BY_USER));
  await Promise.all([fire('Up'), fire('Inhibited')]);
  const first = await messages(30_000);
  assert.is(first.length, 9);
  for (const { body } of first) assert.match(body, /Holds back 1 alert: [^"]*Inhibited/);
  await fire('Crit');
  const updates = await messages(130_000);
  assert.is(updates.length, 9);
  for (const { body, mail } of updates)
    for (const part of mail ? [body, mail.html] : [body]) assert.match(part, /Holds back 2 alerts: [^"]*Crit/);
});

test('for inhibit_rules, a rule of Prometheus without a severity has none', async () => {
  const { fire, told } = await brokerWith({
    route: { receiver: 'ops', ...TIMES },
    inhibit_rules: [{ source_match: { severity: 'critical' }, target_match: { severity: 'warning' } }],
    receivers: [hook('ops')],
  });
  await Promise.all([fire('Page', { severity: 'critical' }), fire('Warning', { severity: 'warning' }), fire('Plain')]);
  assert.equal(await told(40), ['ops: +Page +Plain']);
});

test('if a service refuses what a template gives, it gets the default text', async () => {
  const telegram = { bot_token: 'token', chat_id: 1, message: '<b>not closed' };
  const { fire, messages, service } = await brokerWith({
    route: { receiver: 'ops', ...TIMES },
    receivers: [{ name: 'ops', telegram_configs: [telegram] }],
  });
  service.faultOf = ({ body }) => (body.includes('not closed') ? 'message' : null);
  await fire('Full');
  const [message, other] = await messages(60_000);
  assert.match(message?.body ?? '', /Full.*has refused the text of the templates/);
  assert.is(other, undefined);
});

test('a receiver with groupBy gets a message for each group', async () => {
  const { fire, messages, ask, alerts } = await brokerWith({
    route: { receiver: 'null' },
    receivers: [{ name: 'null' }],
  });
  await ask(alerts().putReceiver('own', { url: 'http://own/', groupBy: ['team'] }));
  await Promise.all([fire('A', { team: 'db' }), fire('B', { team: 'db' }), fire('C', { team: 'web' }), fire('D')]);
  const groups = (await messages(30_000)).map(({ body }) => {
    const { groupLabels, alerts: sent } = JSON.parse(body) as { groupLabels: object; alerts: { rule: string }[] };
    return `${JSON.stringify(groupLabels)} ${sent.map(({ rule }) => rule).sort()}`;
  });
  assert.equal(groups.sort(), ['{"team":"db"} A,B', '{"team":"web"} C', '{} D']);
});

test('inhibit_rules see external labels, and a built-in alert is their source only by its name', async () => {
  const file = {
    route: {
      receiver: 'null',
      ...TIMES,
      group_by: ['alertname'],
      routes: [{ match: { env: 'prod' }, receiver: 'ops' }],
    },
    inhibit_rules: [
      { source_match: { severity: 'critical' }, target_match: { severity: 'warning' }, equal: ['service'] },
      { source_match: { alertname: 'redis-down' }, target_match: { env: 'prod', team: 'cache' } },
    ],
    receivers: [hook('ops'), { name: 'null' }],
  };
  const { add, fire, told, messages } = await brokerWith(file, 'redis-down');
  add('agent', 'vedette', { 'vedette_external_label{name=env,value=prod}': 1 });
  add('db', 'redis', { redis_up: 0 }, { everyMs: 5_000 });
  assert.match((await messages(110_000))[0]?.body ?? '', /"alertname":"redis-down","env":"prod","instance":"db"/);
  await Promise.all([fire('Slow', { severity: 'warning' }), fire('Cold', { team: 'cache' })]);
  assert.equal(await told(40), ['ops: +Slow']);
});

test('a refused group is sent again at each interval, and so are a short failure and its end', async () => {
  const broker = await brokerWith({ route: { receiver: 'ops', ...TIMES }, receivers: [hook('ops')] }, 'check-down');
  let attempts = 0;
  broker.service.faultOf = () => (++attempts % 2 === 1 ? 'message' : null);
  await broker.fire('A');
  await (await failingJob(broker))();
  assert.equal([await broker.told(60), attempts], [[], 1]);
  assert.equal(await broker.told(30), ['ops: +A +check-down']);
  await broker.end('A');
  assert.equal([await broker.told(90), attempts], [[], 3]);
  assert.equal([await broker.told(120), attempts], [['ops: -A -check-down'], 4]);
});

test.run();
