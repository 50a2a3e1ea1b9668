// level: slow
// watchdog: 360s
// One cause gives one message: a whole broker and its agents on virtual time. scenarios/alerts/router-*.yaml add the death of the leader.
import { rejects } from 'node:assert/strict';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import {
  addresses,
  causes,
  HANGS,
  NGINX,
  PG_UP,
  POSTGRESQL,
  SHOP_LOGS,
  started,
  unitFailed,
} from '../../support/alert-stories.ts';

const test = suite('inhibitions');
test.after.each(() => addresses.clear());

const row = (source: string, target: string, equal: string[] = []) => ({ source: [source], target: [target], equal });

test("a user's inhibition holds alerts with equal labels, and its cause reaches their receivers", async () => {
  const { put, call, fire, news, restart } = await started({ ops: {}, db: { match: { labels: { team: 'db' } } } });
  await put('alerts/inhibitions/uplink', row('alertname="uplink"', 'alertname!="uplink"', ['site']));
  await Promise.all([
    fire('uplink', { site: 'a' }),
    fire('slow', { site: 'a', team: 'db' }),
    fire('errors', { site: 'a' }),
    fire('far', { site: 'b' }),
  ]);
  assert.equal(await news(20), [
    'db: uplink/cluster [slow/cluster]',
    'ops: far/cluster; uplink/cluster [errors/cluster, slow/cluster]',
  ]);
  const { alerts } = await call<Json<'AlertList'>>('alerts');
  assert.match(alerts.find(({ rule }) => rule === 'slow')?.heldBy ?? '', /^uplink\//);
  await restart();
  assert.equal(await news(70), [], 'a restart leaks nothing');

  await fire('late', { site: 'a' });
  assert.equal(await news(50), []);
  assert.equal(await news(20), ['ops: update uplink/cluster [errors/cluster, late/cluster, slow/cluster]']);

  await fire('uplink', { site: 'a' }, false);
  await fire('errors', { site: 'a' }, false);
  await news(3);
  await fire('slow', { site: 'a', team: 'db' }, false);
  assert.equal(await news(35), ['db: over uplink/cluster', 'ops: late/cluster', 'ops: over uplink/cluster']);
});

test('a held alert that ends before an update is named once in the next message about its cause', async () => {
  const { put, fire, news, restart } = await started({ ops: { repeat: '5m' } });
  await put('alerts/inhibitions/uplink', { source: ['alertname="Uplink"'], target: ['kind="app"'] });
  await fire('Uplink');
  assert.equal(await news(20), ['ops: Uplink/cluster']);
  async function blink(name: string): Promise<string[]> {
    await fire(name, { kind: 'app' });
    const told = await news(20);
    await fire(name, { kind: 'app' }, false);
    return [...told, ...(await news(100))];
  }
  assert.equal(await blink('First'), []);
  await restart();
  assert.match((await news(200)).join(), /^ops: Uplink\/cluster \[First\/[^,]*\]$/);
  assert.equal(await blink('Second'), []);
  await fire('Third', { kind: 'app' });
  assert.equal(await news(20), []);
  await fire('Uplink', {}, false);
  await fire('Third', { kind: 'app' }, false);
  assert.match((await news(100)).join(), /^ops: over Uplink\/cluster \[Second\/[^,]*, Third\/[^,]*\]$/);
});

test('a label that both lack is equal, and alerts that fit both sides do not hold each other', async () => {
  const { put, fire, news } = await started();
  await put('alerts/inhibitions/tiers', row('tier=~"1|2"', 'tier=~"2|3"', ['site']));
  await Promise.all([fire('one', { tier: '2' }), fire('other', { tier: '2' }), fire('low', { tier: '3' })]);
  assert.equal(await news(15), ['ops: one/cluster [low/cluster]; other/cluster']);
});

test('the alerts of a cycle are all sent, and still hold the others', async () => {
  const { put, fire, news } = await started();
  for (const [source, target] of ['ab', 'bc', 'ca', 'cd'])
    await put(`alerts/inhibitions/${source}${target}`, row(`alertname="${source}"`, `alertname="${target}"`));
  await Promise.all(['a', 'b', 'c', 'd'].map((name) => fire(name)));
  assert.equal(await news(15), ['ops: a/cluster; b/cluster; c/cluster [d/cluster]']);
});

test('a silenced cause hides only what its message has named', async () => {
  const { put, fire, news } = await started();
  await put('alerts/inhibitions/all', row('alertname="cause"', 'alertname!="cause"'));
  await Promise.all([fire('cause'), fire('named')]);
  assert.equal(await news(15), ['ops: cause/cluster [named/cluster]']);
  await put('silences/s', { rules: ['cause'], for: '1h' });
  await fire('later');
  assert.equal(await news(15), ['ops: later/cluster']);
});

const UPLINK = row('alertname="uplink"', 'alertname!="uplink"');
const OF_DB = { match: { labels: { team: 'db' } } };

test('after a handover, an acknowledged cause hides no new alert', async () => {
  const { put, fire, news, timeIn, acknowledge } = await started({ ana: {}, ben: {} });
  await put('alerts/receivers/pager', {
    rotation: { receivers: ['ana', 'ben'], start: timeIn(2 - 24 * 60), shift: '1d' },
  });
  await put('alerts/inhibitions/uplink', UPLINK);
  await fire('uplink');
  assert.equal(await news(15), ['ana: uplink/cluster']);
  await acknowledge('uplink');
  assert.equal(await news(120), []);
  await fire('db');
  assert.equal(await news(90), ['ben: db/cluster']);
});

for (const handling of ['acknowledged', 'silenced', 'ended'])
  test(`a cause that is ${handling} neither cancels nor delays the escalation of another team`, async () => {
    const { put, fire, news, acknowledge } = await started({ ops: {}, db: { ...OF_DB, after: '2m' } });
    await put('alerts/inhibitions/uplink', UPLINK);
    await Promise.all([fire('uplink'), fire('db', { team: 'db' })]);
    assert.equal(await news(60), ['ops: uplink/cluster [db/cluster]']);
    if (handling === 'acknowledged') await acknowledge('uplink');
    else if (handling === 'silenced') await put('silences/s', { rules: ['uplink'], for: '1h' });
    else await fire('uplink', {}, false);
    assert.not.match((await news(55)).join(), /db: /);
    assert.equal(await news(25), ['db: db/cluster']);
  });

test('a cause reaches a receiver when the held alert would, and not if that is acknowledged', async () => {
  const web = { match: { labels: { team: 'web' } }, after: '2m' };
  const { put, fire, news, acknowledge } = await started({ db: { ...OF_DB, after: '2m' }, web });
  await put('alerts/inhibitions/uplink', UPLINK);
  await fire('uplink');
  await news(130);
  await Promise.all([fire('db', { team: 'db' }), fire('web', { team: 'web' })]);
  assert.equal(await news(110), []);
  await acknowledge('web');
  assert.equal(await news(30), ['db: uplink/cluster [db/cluster]']);
});

test('a held alert that ends outside the hours of its receiver is told when they begin', async () => {
  const { put, fire, news, timeIn } = await started({ ops: { match: { labels: { alertname: 'uplink' } } } });
  const during = [{ days: ['mon-sun'], from: timeIn(3).slice(11), to: timeIn(60).slice(11), zone: 'UTC' }];
  await put('alerts/receivers/db', { url: 'https://db/', ...OF_DB, during });
  await put('alerts/inhibitions/uplink', UPLINK);
  await Promise.all([fire('uplink'), fire('db', { team: 'db' })]);
  assert.equal(await news(30), ['ops: uplink/cluster [db/cluster]']);
  await fire('db', { team: 'db' }, false);
  assert.equal(await news(180), ['db: over db/cluster']);
});

test('a check belongs to the host in its URL: a silence of the host covers it, and so does its alert', async () => {
  const { put, call, host, runChecks, down, news } = await started({ ops: {}, shop: { match: { hosts: ['site'] } } });
  const db = host('db');
  const web = host('web.example.com');
  runChecks();
  await news(5);
  const checks = {
    port: { url: 'tcp://DB:5432' },
    detached: { url: 'tcp://db:22', host: '' },
    site: { url: 'https://shop.example.com/', host: 'web' },
    foreign: { url: 'https://db.example.com/' },
  };
  for (const [name, check] of Object.entries(checks)) await put(`checks/${name}`, { ...check, every: '2s' });
  const listed = (await call<Json<'CheckList'>>('checks')).checks.map(({ name, belongsTo }) => `${name} ${belongsTo}`);
  assert.equal(listed, ['detached undefined', 'foreign undefined', 'port db', 'site web.example.com']);
  await put('silences/s', { hosts: ['db'], for: '1h' });
  await news(15);
  db.stop();
  for (const { url } of [checks.port, checks.detached]) down.add(url);
  assert.equal(await news(40), ['ops: check-down/detached']);
  web.stop();
  down.add(checks.site.url);
  assert.equal(await news(40), [
    'ops: host-offline/web.example.com [check-down/site]',
    'shop: host-offline/web.example.com [check-down/site]',
  ]);
});

test('a check belongs to the only host that has the IP address in its URL', async () => {
  const { put, call, host, runChecks, down, news, restart } = await started();
  const everywhere = ['127.0.0.1', '::1', '172.17.0.1'];
  addresses.set('db', [...everywhere, '10.0.0.5', '2001:db8::5', 'fe80::5']).set('web', everywhere);
  const db = host('db');
  host('web');
  runChecks();
  await news(5);
  const urls = {
    four: 'tcp://10.0.0.5:5432',
    link: 'tcp://[fe80::5]:22',
    loopback: 'tcp://127.0.0.1:22',
    moved: 'tcp://10.0.0.9:22',
    shared: 'tcp://172.17.0.1:22',
    six: 'https://[2001:DB8:0::5]/',
  };
  for (const [name, url] of Object.entries(urls)) await put(`checks/${name}`, { url, every: '2s' });
  const owners = async () =>
    (await call<Json<'CheckList'>>('checks')).checks.flatMap(({ name, belongsTo }) =>
      belongsTo ? `${name} ${belongsTo}` : [],
    );
  assert.equal(await owners(), ['four db', 'six db']);
  addresses.set('web', [...everywhere, '10.0.0.9']);
  await news(20);
  db.stop();
  down.add(urls.four);
  assert.equal(await news(40), ['ops: host-offline/db [check six, check-down/four]']);
  await restart();
  assert.equal(await news(20), []);
  assert.equal(await owners(), ['four db', 'moved web', 'six db']);
});

test('a drill of a held alert says who gets the message about its cause', async () => {
  const { put, call, fire, news } = await started({
    ops: {},
    db: { match: { labels: { team: 'db' } } },
    boss: { match: { labels: { team: 'db' } }, after: '15m' },
    web: { match: { labels: { team: 'web' } } },
  });
  await put('alerts/inhibitions/uplink', row('alertname="uplink"', 'team="db"'));
  await fire('uplink');
  await news(10);
  const { why } = await call<Json<'Drill'>>('alerts/drill', 'POST', { rule: 'slow', labels: { team: 'db' } });
  assert.match(
    why,
    /^it is held back by uplink\/\S+, and named in the message about uplink to db, ops, and later boss$/,
  );
});

test('an agent that has been gone for long does not hide the outage of its site', async () => {
  const { put, host, runChecks, down, news } = await started();
  const web = host('web');
  runChecks();
  await put('checks/site', { url: 'https://web/', every: '10s' });
  await news(10);
  web.stop();
  assert.equal(await news(240), ['ops: host-offline/web [check site]']);
  down.add('https://web/');
  assert.equal(await news(30), ['ops: check-down/site']);
});

test('a check waits for the next result of its parent, and recovers with it', async () => {
  const { put, runChecks, down, news } = await started();
  runChecks();
  await put('checks/router', { url: 'ping://router', every: '30s' });
  await put('checks/shop', { url: 'https://shop/', every: '2s', dependsOn: ['router'] });
  await put('checks/slow', { url: 'https://slow/', every: '1m', dependsOn: ['shop'] });
  await news(70);
  for (const url of ['ping://router', 'https://shop/', 'https://slow/']) down.add(url);
  assert.match((await news(150)).join('|'), /^ops: check-down\/router \[[^|]*slow[^|]*\]$/);
  down.clear();
  assert.equal(await news(120), ['ops: over check-down/router']);
  down.add('https://shop/');
  assert.match((await news(45)).join('|'), /^ops: check-down\/shop \[check slow\]$/);
});

for (const handling of ['left alone', 'silenced'])
  test(`a check that has worked for three minutes under a cause that is ${handling} is news when it fails again`, async () => {
    const { put, runChecks, down, news } = await started();
    runChecks();
    await put('checks/router', { url: 'ping://router', every: '10s' });
    await put('checks/shop', { url: 'https://shop/', every: '10s', dependsOn: ['router'] });
    await news(20);
    down.add('ping://router').add('https://shop/');
    assert.equal(causes(await news(40)), ['check-down/router']);
    if (handling === 'silenced') await put('silences/s', { hosts: ['router'], for: '1h' });
    async function worksFor(seconds: number): Promise<string[]> {
      down.delete('https://shop/');
      const told = await news(seconds);
      down.add('https://shop/');
      return [...told, ...(await news(40))];
    }
    assert.equal(await worksFor(40), []);
    assert.equal(await worksFor(180), ['ops: check-down/shop']);
  });

test('a job that calls with a failure is news, although its host is offline', async () => {
  const { put, call, host, news } = await started();
  const db = host('db');
  await put('checks/dump', { heartbeat: '25h', host: 'db' });
  await news(10);
  db.stop();
  assert.equal(causes(await news(60)), ['host-offline/db']);
  await call('checks/dump/ping/1', 'POST', {});
  assert.equal(await news(20), ['ops: check-down/dump']);
});

test('a critical alert that ends before its old cause has named it is news', async () => {
  const { put, runChecks, down, news } = await started();
  runChecks();
  down.add('ping://router');
  await put('checks/router', { url: 'ping://router', every: '10s' });
  assert.equal(await news(40), ['ops: check-down/router']);
  down.add('https://shop/');
  await put('checks/shop', { url: 'https://shop/', every: '5s', dependsOn: ['router'] });
  assert.equal(await news(30), []);
  down.delete('https://shop/');
  assert.equal(await news(40), ['ops: over check-down/shop']);
});

test('a critical alert under a cause that stays pending is news after three minutes', async () => {
  const { put, fire, host, news } = await started();
  await put('alerts/rules/host-offline', { for: '1d' });
  const db = host('db');
  await news(10);
  db.stop();
  await news(20);
  await fire('mine', { instance: 'db', severity: 'critical' });
  assert.equal(await news(170), []);
  assert.equal(await news(30), ['ops: mine/db']);
});

test('each receiver has a reason why it was told of an alert, or not', async () => {
  const { put, call, fire, news } = await started({ ops: {}, boss: { after: '1h' }, db: OF_DB });
  async function reasons(name: string): Promise<string[]> {
    const { alerts, past } = await call<Json<'AlertList'>>('alerts');
    const id = [...alerts, ...past].find(({ rule }) => rule === name)?.id ?? '';
    const { receivers } = await call<Json<'AlertFate'>>(`alerts/explain?id=${encodeURIComponent(id)}`);
    return receivers.map((one) => `${one.name} ${one.told ? 'told' : one.stage}${one.untilMs ? ' until' : ''}`).sort();
  }
  await put('alerts/inhibitions/uplink', row('alertname="uplink"', 'alertname="slow"'));
  await put('silences/s', { rules: ['quiet'], for: '1h' });
  await Promise.all([fire('uplink'), fire('slow'), fire('quiet')]);
  await news(20);
  assert.equal(await reasons('uplink'), ['boss escalation until', 'db route', 'ops told']);
  assert.equal(await reasons('quiet'), ['boss silence until', 'db route', 'ops silence until']);
  assert.equal(await reasons('slow'), ['boss inhibition', 'db route', 'ops inhibition']);
  await Promise.all([fire('uplink', {}, false), fire('slow', {}, false)]);
  await news(60);
  assert.equal(await reasons('uplink'), ['boss escalation', 'db route', 'ops told']);
  assert.equal(await reasons('slow'), ['boss inhibition', 'db route', 'ops inhibition']);
  await rejects(call('alerts/explain?id=none'), /there is no alert "none"/);
});

test('saving warns of what has no effect', async () => {
  const { put, host, news } = await started();
  host('db-1');
  await news(5);
  await put('checks/a', { heartbeat: '1h', dependsOn: ['b'] });
  const { warnings } = await put<Json<'Check'>>('checks/b', { heartbeat: '1h', host: 'db1', dependsOn: ['a', 'c'] });
  assert.match(warnings?.join('|') ?? '', /no host "db1"; did you mean db-1.*no check c.*leads back to b/);
  const saved = await put<Json<'SavedInhibition'>>('alerts/inhibitions/i', row('zone="z1"', 'zone="z1"', ['zome']));
  assert.match(saved.warnings.join('|'), /^equal: .* zome.*did you mean zone/);
  await rejects(put('alerts/inhibitions/i', { target: ['a="b"'] }), /source has no matcher/);
  await rejects(put('alerts/inhibitions/i', row('a="b"', 'a=~"("')), /^Error: target has "a=~\("/);
});

const UNIT = 'systemd.unit.failed{systemd.unit.name=pg.service}';

for (const [severity, unitFor, expected] of [
  ['critical', '0s', 'ops: unit-failed/db [check port, service postgresql]'],
  ['critical', '55s', 'ops: postgresql-down/db [check-down/port, unit-failed/db]'],
  ['warning', '0s', 'ops: postgresql-down/db [check-down/port, unit-failed/db]'],
] as const)
  test(`a service, its unit (${severity} after ${unitFor}) and the check of its port are one message`, async () => {
    const { put, host, runChecks, down, news } = await started();
    const values = { [PG_UP]: 1, [UNIT]: 0 };
    host('db', values, [POSTGRESQL]);
    runChecks();
    await put('alerts/rules/unit-failed', { for: unitFor, severity });
    await put('checks/port', { url: 'tcp://db:5432', every: '10s' });
    await news(40);
    values[UNIT] = 1;
    down.add('tcp://db:5432');
    // The agent reads the service only now and then.
    const first = await news(12);
    values[PG_UP] = 0;
    assert.equal([...first, ...(await news(140))], [expected]);
    values[UNIT] = 0;
    down.clear();
    const ended = await news(12);
    values[PG_UP] = 1;
    assert.equal([...ended, ...(await news(100))], [`ops: over ${expected.split(' ')[1]}`]);
  });

test('the acknowledgement of an outage also covers the alerts about its other parts', async () => {
  const { host, news, acknowledge } = await started({ ops: {}, boss: { after: '3m' } });
  const values = { [PG_UP]: 1, [UNIT]: 0 };
  host('db', values, [POSTGRESQL]);
  await news(40);
  Object.assign(values, { [PG_UP]: 0, [UNIT]: 1 });
  const [, cause = ''] = /^ops: ([\w-]+)/.exec((await news(90)).join()) ?? [];
  await acknowledge(cause);
  assert.equal(await news(240), []);
});

for (const isHeldByUser of [false, true])
  test(`a full server does not hide that its unit fails${isHeldByUser ? ', also under a common cause' : ''}`, async () => {
    const { put, fire, host, news } = await started();
    const redis = (metric: string) => `redis_${metric}{job=redis,port=6379}`;
    const values = { [UNIT]: 0, [redis('up')]: 1, [redis('connected_clients')]: 99, [redis('config_maxclients')]: 100 };
    await put('alerts/rules/redis-connections-full', { for: '0s' });
    await put('alerts/rules/unit-failed', { for: '0s', severity: 'warning' });
    host('db', values, [{ name: 'redis', port: 6379, state: 'read', unit: 'pg.service' }]);
    const first = await news(40);
    const own = row('alertname="uplink"', 'alertname=~"redis-connections-full|unit-failed"');
    if (isHeldByUser) await Promise.all([put('alerts/inhibitions/uplink', own), fire('uplink')]);
    assert.match([...first, ...(await news(40))].join(), /redis-connections-full/);
    values[UNIT] = 1;
    assert.match((await news(90)).join(), /unit-failed/);
  });

for (const lagSeconds of [0, 45, null])
  test(`a full PostgreSQL is one message ${lagSeconds === null ? 'if it refuses nobody' : `if refusals show ${lagSeconds} s later`}`, async () => {
    const { host, news } = await started();
    const share = 'pg_connections_ratio{job=postgresql,port=5432}';
    const refusing = 'pg_refusing_connections{job=postgresql,port=5432}';
    const values = { [PG_UP]: 1, [share]: 0.1, [refusing]: Number.NaN };
    host('db', values, [POSTGRESQL]);
    await news(40);
    values[share] = 1;
    const before = await news(lagSeconds ?? 0);
    if (lagSeconds !== null) values[refusing] = 1;
    const told = [...before, ...(await news(120))].map((message) => message.split('/')[0]);
    assert.equal(told, [
      lagSeconds === null ? 'ops: postgresql-connections-full' : 'ops: postgresql-refuses-connections',
    ]);
  });

const failed = (container: string) => `container.problem{container.name=${container},container.problem=failed}`;

test('a container that is killed for its memory is one message, with the service in it', async () => {
  const { host, news } = await started();
  const values = { [PG_UP]: 1, [failed('pg')]: 0, [failed('app')]: 0, 'system.memory.oom_kills': 0 };
  host('db', values, [{ name: 'postgresql', port: 5432, state: 'read', container: 'pg' }]);
  await news(40);
  values['system.memory.oom_kills'] = 1;
  assert.equal(await news(6), []);
  values[failed('pg')] = 1;
  assert.equal(await news(24), ['ops: container-failed/db [oom-kill/db, service postgresql]']);
  values[PG_UP] = 0;
  assert.equal(await news(120), []);
  values[failed('app')] = 1;
  assert.equal(await news(30), ['ops: container-failed/db'], 'another container is another outage');
});

test('a container holds the check of the port that it publishes, and no other', async () => {
  const { put, host, runChecks, down, news } = await started();
  const app = failed('app').replace('}', ',container.ports=8080}');
  const values = { [app]: 0 };
  host('web', values);
  runChecks();
  for (const port of [8080, 9090]) await put(`checks/p${port}`, { url: `http://web:${port}/`, every: '5s' });
  await news(15);
  values[app] = 1;
  down.add('http://web:8080/');
  assert.equal(await news(40), ['ops: container-failed/web [check-down/p8080]']);
  down.add('http://web:9090/');
  assert.equal(await news(30), ['ops: worse container-failed/web [check-down/p8080, check-down/p9090]']);
});

test('when a check is paused, the one that it has held back is told at once', async () => {
  const { host, news, put, down, runChecks } = await started();
  host('web', { [failed('app')]: 0 });
  runChecks();
  const check = (name: string) => ({ url: `http://web/${name}`, every: '5s' });
  for (const name of ['a', 'b']) await put(`checks/${name}`, check(name));
  await news(15);
  down.add('http://web/a').add('http://web/b');
  assert.equal(await news(60), ['ops: check-down/b [check-down/a]']);
  await put('checks/b', { ...check('b'), paused: true });
  assert.equal(await news(10), ['ops: check-down/a; over check-down/b']);
});

test('a dead engine holds its containers, although they are noticed first', async () => {
  const { host, news } = await started();
  const engine = 'container.engine.ok{container.runtime=docker}';
  const values = { [engine]: 1, [failed('a')]: 0, [failed('b')]: 0 };
  host('web', values);
  await news(10);
  Object.assign(values, { [engine]: 0, [failed('a')]: 1, [failed('b')]: 1 });
  assert.equal(await news(100), [
    'ops: container-engine-down/web [container-failed/web, container-failed/web, unit docker.service]',
  ]);
});

test('an old alert about a unit hides no new outage, and a primary holds its replica', async () => {
  const { put, host, news } = await started();
  const values = { [UNIT]: 1, 'redis_up{job=redis,port=6379}': 1 };
  const replica = { 'redis_master_link_up{job=redis,port=6379,master_host=db,master_port=6379}': 1 };
  host('db', values, [{ name: 'redis', port: 6379, state: 'read', unit: 'pg.service' }]);
  host('copy', replica);
  await put('alerts/rules/unit-failed', { for: '0s', severity: 'critical' });
  assert.equal(await news(240), ['ops: unit-failed/db [service redis]']);
  for (const page of [values, replica] as Record<string, number>[])
    for (const key of Object.keys(page)) if (key !== UNIT) page[key] = 0;
  const [message, ...others] = await news(220);
  assert.match(message ?? '', /^ops: redis-down\/db \[redis-replication-broken\/copy/);
  assert.equal(others, []);
});

const upstreamDown = (name: string, port: number) =>
  `nginx_upstream_down{job=nginx,port=80,upstream=${name},upstream_ports=${port}}`;

/** A host with nginx, and the applications shop and blog behind it. Their checks ask another port than the agent does. */
async function behindNginx(...selectors: string[]) {
  const world = await started();
  const values: Record<string, number> = { 'nginx_up{job=nginx,port=80}': 1 };
  for (const selector of [upstreamDown('shop', 3000), upstreamDown('blog', 4000), ...selectors])
    values[selector] = Number.NaN;
  Object.assign(world.portUnits, { 80: NGINX.unit, 443: NGINX.unit, 3000: 'shop.service', 4000: 'blog.service' });
  world.host('web', values, [NGINX]);
  world.runChecks();
  for (const name of ['shop', 'blog']) await world.put(`checks/${name}`, { url: `https://web/${name}`, every: '10s' });
  await world.news(40);
  return { ...world, values };
}

for (const [selector, cause] of [
  [unitFailed('shop'), 'nginx-upstream-down/web'],
  [failed('shop').replace('}', ',container.ports=3000}'), 'container-failed/web'],
] as const)
  for (const seconds of [1, 20])
    test(`an application behind nginx dies, which nginx shows after ${seconds} s: ${cause} is the only message`, async () => {
      const { values, statuses, news } = await behindNginx(selector);
      values[selector] = 1;
      statuses.set('https://web/shop', 502);
      const first = await news(seconds);
      values[upstreamDown('shop', 3000)] = 1;
      assert.equal(causes([...first, ...(await news(150))]), [cause]);
    });

test('an application that hangs behind nginx is one message with its check', async () => {
  const { values, statuses, news } = await behindNginx(stopped('shop'), queue(3000));
  values[stopped('shop')] = 1;
  statuses.set('https://web/shop', HANGS);
  const first = await news(20);
  values[queue(3000)] = 20;
  assert.match(
    [...first, ...(await news(130))].join('|'),
    /^ops: port-not-accepting\/web \[[^|]*check-down\/shop[^|]*$/,
  );
});

test('a dead application hides no other one behind the same nginx', async () => {
  const { values, statuses, news } = await behindNginx(unitFailed('shop'), unitFailed('blog'));
  Object.assign(values, { [unitFailed('shop')]: 1, [upstreamDown('shop', 3000)]: 1 });
  statuses.set('https://web/shop', 502);
  assert.match((await news(60)).join('|'), /^ops: nginx-upstream-down\/web \[[^|]*check-down\/shop, unit-failed[^|]*$/);
  statuses.set('https://web/blog', 500);
  assert.match((await news(50)).join('|'), /^ops: worse nginx-upstream-down\/web \[check-down\/blog, [^|]*$/);
  Object.assign(values, { [unitFailed('blog')]: 1, [upstreamDown('blog', 4000)]: 1 });
  assert.match((await news(120)).join('|'), /^ops: update nginx-upstream-down\/web \[[^|]*, nginx-upstream-down[^|]*$/);
});

test('a unit that fails and the check of its port are one message, and another unit joins them', async () => {
  const { put, host, runChecks, portUnits, down, news } = await started();
  const values = { [unitFailed('shop')]: 0, [unitFailed('mail')]: 0 };
  Object.assign(portUnits, { 3000: 'shop.service', 25: 'mail.service' });
  host('web', values);
  runChecks();
  await put('checks/shop', { url: 'http://web:3000/' });
  await news(70);
  values[unitFailed('shop')] = 1;
  down.add('http://web:3000/');
  assert.equal(await news(100), ['ops: check-down/shop [unit-failed/web]']);
  values[unitFailed('mail')] = 1;
  assert.equal(await news(120), []);
});

test('a closed port that its check has told of is no news, but another one is', async () => {
  const { put, host, runChecks, down, news } = await started();
  const gone = (port: number) => `system.network.listen.gone{port=${port}}`;
  const values = { [gone(3000)]: 0, [gone(25)]: 0 };
  host('web', values);
  runChecks();
  await put('checks/shop', { url: 'http://web:3000/', every: '10s' });
  await news(20);
  down.add('http://web:3000/');
  assert.equal(await news(40), ['ops: check-down/shop']);
  values[gone(3000)] = 1;
  assert.equal(await news(110), []);
  values[gone(25)] = 1;
  assert.equal(await news(110), ['ops: update check-down/shop [listener-gone/web, listener-gone/web]']);
});

test('errors in a log wait for the pending alert that says why', async () => {
  const { host, news, put } = await started();
  await put('alerts/rules/unit-memory-full', { for: '2m' });
  const memory = 'systemd.unit.memory.utilization{systemd.unit.name=shop.service}';
  const values = { [SHOP_LOGS]: 0, [memory]: 0 };
  host('web', values);
  await news(10);
  values[SHOP_LOGS] = 1;
  values[memory] = 0.96;
  assert.equal(await news(170), ['ops: unit-memory-full/web [logs-failures/web]']);
});

const stopped = (unit: string) => `process.stuck{process.state=stopped,systemd.unit.name=${unit}.service}`;
const queue = (port: number | string) => `system.network.listen.wait{port=${port}}`;

test('a stopped program and its port are one message, and another port is another one', async () => {
  const { host, portUnits, news } = await started();
  const values = { [stopped('shop')]: 0, [queue(3000)]: 0, [queue(25)]: 0 };
  Object.assign(portUnits, { 3000: 'shop.service', 25: 'mail.service' });
  host('web', values);
  await news(10);
  values[stopped('shop')] = 1;
  assert.equal(await news(35), []);
  values[queue(3000)] = 20;
  assert.equal(await news(30), ['ops: port-not-accepting/web [program-stopped/web]']);
  values[queue(25)] = 20;
  assert.equal(await news(30), ['ops: port-not-accepting/web']);
});

test('the alert about a frozen server leads, although its port is noticed first', async () => {
  const { host, news } = await started();
  const socket = queue('/run/postgresql/.s.PGSQL.5432');
  const values = { [PG_UP]: 1, [queue(5432)]: 0, [socket]: 0 };
  host('db', values, [POSTGRESQL]);
  await news(40);
  values[queue(5432)] = 20;
  values[socket] = 20;
  assert.equal(await news(15), []);
  values[PG_UP] = 0;
  assert.equal(causes(await news(120)), ['postgresql-down/db']);
});

const OF_SHOP = ',systemd.unit=shop.service';
const PG_LOCKS = 'pg_lock_wait_seconds{datname=shop,job=postgresql,port=5432}';

for (const [owner, fault, message] of [
  ['', { [PG_UP]: 0 }, /^ops: port-not-accepting\/web\|ops: postgresql-down/],
  [OF_SHOP, { [PG_UP]: 0 }, /^ops: postgresql-down\/db \[port-not-accepting\/web[^|]*$/],
  [OF_SHOP, { [PG_LOCKS]: 45 }, /^ops: port-not-accepting\/web \[postgresql-queries-blocked\/db[^|]*$/],
] as const)
  test(`a database that hangs shares a message only with the port of its own client: ${Object.keys(fault)}${owner}`, async () => {
    const { host, portUnits, news } = await started();
    const peer = `network.peer.address=10.0.0.2,network.peer.port=5432${owner}`;
    const web = { [queue(3000)]: 0, [`system.network.peer.connections{${peer}}`]: 1 };
    const db = { [PG_UP]: 1, [PG_LOCKS]: 0 };
    portUnits[3000] = 'shop.service';
    addresses.set('web', ['10.0.0.1']).set('db', ['10.0.0.2']);
    host('web', web);
    host('db', db, [POSTGRESQL]);
    await news(40);
    web[queue(3000)] = 20;
    const told = await news(15);
    Object.assign(db, fault);
    told.push(...(await news(120)));
    assert.match(told.join('|'), message, told.join('|'));
  });

for (const [mountpoint, share, later] of [
  ['/data', 1, []],
  ['/data', 0.96, ['postgresql-down/db']],
  ['/', 1, ['postgresql-down/db']],
] as const)
  test(`a server with its data in /data dies minutes after ${mountpoint} has reached ${share}`, async () => {
    const { host, news } = await started();
    const disk = `system.filesystem.utilization{system.filesystem.mountpoint=${mountpoint}}`;
    const values = { [PG_UP]: 1, [UNIT]: 0, [disk]: 0.5 };
    host('db', values, [{ ...POSTGRESQL, mountpoint: '/data' }]);
    await news(20);
    values[disk] = share;
    assert.equal(causes(await news(360)), ['disk-full/db']);
    Object.assign(values, { [PG_UP]: 0, [UNIT]: 1 });
    assert.equal(causes(await news(120)), later);
  });

for (const [services, cause] of [
  [[POSTGRESQL], 'postgresql-down/db'],
  [[], 'oom-kill/db; unit-failed/db'],
] as const)
  test(`a unit that is killed for its memory is one message: ${cause}`, async () => {
    const { host, news } = await started();
    const values = { [PG_UP]: 1, [UNIT]: 0, 'system.memory.oom_kills': 0 };
    host('db', values, [...services]);
    await news(40);
    values['system.memory.oom_kills'] = 1;
    const first = await news(4);
    values[UNIT] = 1;
    first.push(...(await news(10)));
    if (services.length > 0) values[PG_UP] = 0;
    assert.equal(causes([...first, ...(await news(120))]), [cause]);
  });

test('a monitor that is wrong for the agents of all nodes is one message, and another problem is another', async () => {
  const { host, news, call } = await started();
  const problem = (text: string) => `vedette_scrape_config_error{error=${text}}`;
  const [monitor, own] = [problem('ServiceMonitor shop/web is not scraped'), problem('a source fails')];
  const nodes = [1, 2, 3].map(() => ({ [monitor]: 0, [own]: 0 }));
  for (const [at, values] of nodes.entries()) host(`node-${at + 1}`, values);
  const told = await news(10);
  // The agents report it some seconds apart.
  for (const values of nodes) {
    values[monitor] = 1;
    told.push(...(await news(7)));
  }
  const of = (node: number) => `scrape-config-failing/node-${node}`;
  assert.equal([...told, ...(await news(180))], [`ops: ${of(1)} [${of(2)}, ${of(3)}]`]);
  const { alerts } = await call<Json<'AlertList'>>('alerts');
  assert.is(
    alerts.find((alert) => alert.host === 'node-1')?.text,
    'Scraping on node-1 has a problem: ServiceMonitor shop/web is not scraped',
  );
  Object.assign(nodes[2] ?? {}, { [own]: 1 });
  assert.equal(await news(180), [`ops: ${of(3)}`]);
  for (const values of nodes) values[monitor] = 0;
  assert.equal(causes(await news(300)), [`over ${of(1)}`]);
});

const ofSwarm = (name: string, problem: string, more = '') =>
  `container.problem{container.name=${name},container.problem=${problem},container.swarm.service=id-${name.split('.')[0]}${more}}`;

test('a service of Swarm is one message, however many managers and workers report it', async () => {
  const { host, news } = await started();
  const ofWorker = { [ofSwarm('web.1', 'restarting')]: 1 };
  const ofManagers = { [ofSwarm('web', 'lacking')]: 0, [ofSwarm('db', 'lacking')]: 0 };
  host('worker', ofWorker);
  for (const name of ['m1', 'm2']) host(name, ofManagers);
  assert.equal(await news(60), ['ops: container-restarting/worker']);
  ofManagers[ofSwarm('web', 'lacking')] = 1;
  assert.equal(await news(360), []);
  ofManagers[ofSwarm('db', 'lacking')] = 1;
  assert.equal(causes(await news(60)), ['swarm-service-down/m1']);
});

test("a worker's crashed task is told only while no manager watches its node", async () => {
  const { host, news, call } = await started();
  const ofManager = { 'container.swarm.watched{container.swarm.node=n1}': 1, idle: 1 };
  host('manager', ofManager);
  host('watched', { [ofSwarm('web.1', 'unreplaced', ',container.swarm.node=n1')]: 1 });
  host('alone', { [ofSwarm('db.1', 'unreplaced', ',container.swarm.node=n2,reason=exit code 3')]: 1 });
  assert.equal(await news(120), ['ops: swarm-task-down/alone']);
  const { alerts } = await call<Json<'AlertList'>>('alerts');
  assert.is(alerts[0]?.text, 'Task db.1 on alone is down, and Swarm may not have replaced it: exit code 3');
  ofManager['container.swarm.watched{container.swarm.node=n1}'] = Number.NaN;
  assert.equal(await news(120), ['ops: swarm-task-down/watched']);
});

test.run();
