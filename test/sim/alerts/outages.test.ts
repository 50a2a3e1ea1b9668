// level: slow
// watchdog: 400s
// An outage is one story: one beginning, what gets worse, and one end when visitors are served.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import {
  addresses,
  BLOG_FAILS,
  BLOG_UPSTREAM,
  causes,
  CPU,
  MAILER_LOGS,
  PG_UP,
  POSTGRESQL,
  REDIS_UP,
  SITE_AGE,
  SITE_FAILS,
  SITE_REASON,
  SITE_REFUSES,
  started,
  unitFailed,
  visitedShop,
} from '../../support/alert-stories.ts';

const test = suite('outages');

test('the end of a cause waits until visitors are served, also across a restart', async () => {
  const { values, statuses, suffer, news, restart, call, bodies, put } = await visitedShop();
  await put('alerts/receivers/chat', { url: 'https://ntfy.sh/chat' });
  values[REDIS_UP] = 0;
  assert.match(await suffer(), /^ops: redis-down\/web \[check[^|]*shop, requests-failing\/web[^|]*$/);
  values[REDIS_UP] = 1;
  assert.equal(await news(240), []);
  await restart();
  assert.equal(await news(60), []);
  const [redis] = (await call<Json<'AlertList'>>('alerts')).past;
  const { receivers } = await call<Json<'AlertFate'>>(`alerts/explain?id=${encodeURIComponent(redis?.id ?? '')}`);
  assert.match(receivers[0]?.reason ?? '', 'Its end waits until visitors are served');

  for (const selector of Object.keys(values).filter((one) => /^(site.problem|log.failing)/.test(one)))
    values[selector] = 0;
  statuses.clear();
  assert.equal(causes(await news(300)), ['over redis-down/web']);
  const [beginning, end, ...others] = bodies.filter((body) => !body.startsWith('{'));
  assert.match(
    beginning ?? '',
    /^🔴 100 % of requests to shop on web fail · critical\nLikely cause: Redis on web is down\n/,
  );
  assert.ok((beginning ?? '').split('\n').length <= 5, beginning);
  assert.match(end ?? '', /^🟢 Resolved: .* · lasted \d+ min\nRedis on web is up again/);
  assert.equal(others, []);
});

test('a receiver with reminders gets them also after the cause has ended', async () => {
  const { values, news } = await visitedShop({ ops: { repeat: '5m' } });
  values[REDIS_UP] = 0;
  values[SITE_FAILS] = 1;
  assert.equal(causes(await news(90)), ['redis-down/web']);
  values[REDIS_UP] = 1;
  assert.equal(causes(await news(290)), ['requests-failing/web']);
});

test('a dead database host is one message, which names the symptoms of its clients', async () => {
  const { db, suffer } = await visitedShop();
  db.stop();
  assert.match(await suffer(), /^ops: host-offline\/db \[check[^|]*shop, requests-failing\/web[^|]*$/);
});

test('a site leads the warning that began with it, and a later failure is named within two minutes', async () => {
  const { values, suffer, news } = await visitedShop();
  values[unitFailed('php-fpm')] = 1;
  assert.match(await suffer(), /^ops: requests-failing\/web \[check[^|]*shop, [^|]*unit-failed\/web[^|]*$/);
  values[REDIS_UP] = 0;
  assert.match((await news(120)).join('|'), /^ops: update requests-failing\/web \[[^|]*redis-down\/web[^|]*$/);
  values[REDIS_UP] = 1;
  assert.equal(await news(120), []);
});

test('a site is told within 35 s of its first failed request, because its agent has waited already', async () => {
  const { values, statuses, news } = await visitedShop();
  statuses.set('http://web/', 500);
  assert.equal(await news(25), []);
  values[SITE_FAILS] = 1;
  values[SITE_AGE] = 25;
  assert.match((await news(10)).join('|'), /^ops: requests-failing\/web \[check[^|]*shop\]$/);
  assert.equal(await news(200), []);
});

test('a team whose alert only shares the time of an outage gets its own message, and no news of the site', async () => {
  const { values, news } = await visitedShop({ ops: {}, dba: { match: { labels: { job: 'redis' } } } });
  values[SITE_FAILS] = 0.2;
  assert.equal(causes(await news(260)), ['requests-failing/web']);
  values[REDIS_UP] = 0;
  assert.equal(causes(await news(100)), ['dba: redis-down/web', 'update requests-failing/web']);
  values[SITE_FAILS] = 1;
  assert.equal(causes(await news(100)), ['worse requests-failing/web']);
  values[REDIS_UP] = 1;
  assert.equal(causes(await news(100)), ['dba: over redis-down/web']);
});

test('a receiver that gets no alert about the site gets each warning of its host', async () => {
  const { values, news } = await visitedShop({ ops: { match: { severity: ['warning'] } } });
  Object.assign(values, { [SITE_FAILS]: 1, [unitFailed('php-fpm')]: 1 });
  assert.equal(causes(await news(100)), ['unit-failed/web']);
  values[MAILER_LOGS] = 1;
  assert.equal(causes(await news(120)), ['logs-failures/web']);
});

test('the check of a database does not follow another database of its host', async () => {
  const { put, host, runChecks, down, news } = await started({ ops: { match: { hosts: ['sessions'] } } });
  addresses.set('db', ['10.0.0.2']);
  const other = 'redis_up{job=redis,port=6401}';
  const probes = 'system.network.peer.connections{network.peer.address=127.0.0.1,network.peer.port=6401}';
  const values = { [REDIS_UP]: 1, [other]: 1, [probes]: 0 };
  host(
    'db',
    values,
    [6379, 6401].map((port) => ({ name: 'redis', port, state: 'read', unit: `redis-${port}.service` })),
  );
  runChecks();
  await put('checks/sessions', { url: 'tcp://db:6379', every: '10s' });
  await news(40);
  values[other] = 0;
  await news(30);
  down.add('tcp://db:6379');
  assert.equal(causes(await news(90)), ['check-down/sessions']);
});

test('a warning joins the outage of its host, and is told if it outlasts it', async () => {
  const { values, news, cluster } = await visitedShop();
  const outages = () => cluster.ids.flatMap((id) => cluster.inspector(id).machines({ kind: 'outage' }));
  values[SITE_FAILS] = 1;
  assert.equal(causes(await news(100)), ['requests-failing/web']);
  assert.is(outages().length, 1);
  values[MAILER_LOGS] = 1;
  assert.equal(await news(200), []);
  values[SITE_FAILS] = 0;
  assert.equal(causes(await news(240)), ['logs-failures/web', 'over requests-failing/web']);
  assert.is(outages().length, 0);
});

test('an outage has its own beginning, although a warning of its host was sent just before', async () => {
  const { values, news } = await visitedShop();
  values[unitFailed('php-fpm')] = 1;
  assert.equal(causes(await news(80)), ['unit-failed/web']);
  values[SITE_REFUSES] = 0.2;
  assert.equal(causes(await news(120)), ['requests-refused/web']);
});

test('a warning that comes and goes in an outage gets no message of its own', async () => {
  const { values, news } = await visitedShop();
  values[SITE_FAILS] = 1;
  await news(100);
  values[MAILER_LOGS] = 1;
  assert.equal(await news(100), []);
  values[MAILER_LOGS] = 0;
  values[SITE_FAILS] = 0;
  assert.equal(await news(300), ['ops: over requests-failing/web [logs-failures/web]']);
});

for (const [what, first, then, message] of [
  ['a much larger share', { [SITE_FAILS]: 0.2 }, { [SITE_FAILS]: 1 }, 'worse requests-failing/web'],
  ['another site', { [SITE_FAILS]: 0.2 }, { [BLOG_FAILS]: 0.2 }, 'worse requests-failing/web'],
  ['a failure after refusals', { [SITE_REFUSES]: 0.2 }, { [SITE_FAILS]: 1 }, 'requests-failing/web'],
  ['a larger share under a cause', { [SITE_FAILS]: 0.2, [REDIS_UP]: 0 }, { [SITE_FAILS]: 1 }, 'worse redis-down/web'],
] as const)
  test(`${what} is news after an acknowledgement, and escalates`, async () => {
    const { values, news, acknowledge, restart } = await visitedShop({ ops: {}, boss: { after: '3m' } });
    Object.assign(values, first);
    const [told = ''] = causes(await news(100));
    await acknowledge(told.split('/')[0] ?? '');
    await restart();
    assert.equal(await news(120), []);
    Object.assign(values, then);
    assert.equal(causes(await news(80)), [message]);
    assert.equal(causes(await news(200)), [`boss: ${message.replace('worse ', '')}`]);
  });

for (const isRestarted of [false, true])
  test(`a site that fails wholly just after its first message is worse${isRestarted ? ', also across a restart' : ''}`, async () => {
    const { values, news, restart } = await visitedShop();
    values[SITE_FAILS] = 0.2;
    values[SITE_AGE] = 25;
    assert.equal(causes(await news(10)), ['requests-failing/web']);
    values[SITE_FAILS] = 1;
    const first = await news(15);
    if (isRestarted) await restart();
    assert.equal(causes([...first, ...(await news(60))]), ['worse requests-failing/web']);
  });

test('a site that fails again in an outage is worse, and so are refusals of most requests', async () => {
  const { values, news } = await visitedShop();
  Object.assign(values, { [SITE_FAILS]: 0.2, [BLOG_FAILS]: 0.1 });
  await news(60);
  values[BLOG_FAILS] = 0;
  await news(100);
  values[BLOG_FAILS] = 0.1;
  assert.match(causes(await news(60)).join('|'), /^worse requests-failing\/web$/);
  values[SITE_REFUSES] = 0.8;
  assert.match(causes(await news(60)).join('|'), /^worse requests-failing\/web$/);
});

test("a site's team hears that a dead server has made it worse, and nobody that all is well while it fails", async () => {
  const { values, news, db, host } = await visitedShop({ ops: {}, web: { match: { hosts: ['web'] } } });
  values[SITE_FAILS] = 0.2;
  await news(60);
  db.stop();
  values[SITE_FAILS] = 1;
  assert.match((await news(90)).join('|'), /web: host-offline\/db \[[^|]*requests-failing/);
  host('db', { [PG_UP]: 1 }, [POSTGRESQL]);
  assert.equal(await news(200), []);
});

test('an update says that visitors are served if the cause lasts', async () => {
  const { values, news, bodies } = await visitedShop();
  Object.assign(values, { [SITE_FAILS]: 1, [REDIS_UP]: 0 });
  assert.equal(causes(await news(70)), ['redis-down/web']);
  values[SITE_FAILS] = 0;
  assert.equal(causes(await news(240)), ['update redis-down/web']);
  assert.match(bodies.at(-1) ?? '', 'Update: Requests to shop on web no longer fail');
});

test('the end of a critical alert is tried again after a refusal', async () => {
  const { fire, news, refusing } = await started();
  await fire('Down', { severity: 'critical' });
  await news(70);
  refusing.add('ops');
  await fire('Down', { severity: 'critical' }, false);
  await news(100);
  refusing.clear();
  assert.is((await news(130)).join().match(/over Down/g)?.length, 1);
});

test('a share that wavers, or leaps for a moment, is no news', async () => {
  const { values, news } = await visitedShop();
  values[SITE_FAILS] = 0.3;
  await news(100);
  for (const [share, seconds] of [
    [0.5, 60],
    [1, 10],
    [0.1, 60],
    [0.55, 60],
  ] as const) {
    values[SITE_FAILS] = share;
    assert.equal(await news(seconds), []);
  }
});

test('PagerDuty pages again when it gets worse', async () => {
  const pager = { url: 'https://events.pagerduty.com/v2/enqueue', secret: 'key' };
  const { values, news, acknowledge, bodies } = await visitedShop({ pager });
  values[SITE_FAILS] = 0.2;
  await news(100);
  await acknowledge('requests-failing');
  await news(10);
  values[SITE_FAILS] = 1;
  await news(100);
  const actions = bodies.map((body) => (JSON.parse(body) as { event_action: string }).event_action);
  assert.equal(actions, ['trigger', 'acknowledge', 'resolve', 'trigger']);
  assert.match(bodies.at(-1) ?? '', '100 % of requests');
});

const MYSQL_UP = 'mysql_up{job=mysql,port=3306}';

for (const [fields, severity] of [
  [{}, 'critical'],
  [{ replaces: ['mysql-down'] }, 'info'],
] as const)
  test(`a mild rule that stands in for a critical one is sent as ${severity}: ${JSON.stringify(fields)}`, async () => {
    const { put, host, news, bodies } = await started();
    const values = { [MYSQL_UP]: 1 };
    host('db', values, [{ name: 'mysql', port: 3306, state: 'read' }]);
    await put('alerts/rules/fyi', { promql: 'mysql_up == 0', severity: 'info', ...fields });
    await news(40);
    values[MYSQL_UP] = 0;
    assert.equal(await news(200), ['ops: fyi/db']);
    assert.match(bodies[0] ?? '', `"severity":"${severity}"`);
  });

test('a critical alert that was refused is tried again while it fires, and a warning is not', async () => {
  const { fire, news, refusing } = await started();
  refusing.add('ops');
  await fire('Down', { severity: 'critical' });
  await fire('Busy', { severity: 'warning' });
  assert.equal(await news(100), []);
  refusing.clear();
  const told = causes(await news(200)).join('; ');
  assert.is(told.match(/Down/g)?.length, 1);
  assert.not.match(told, 'Busy');
});

test('a replica that its primary locks out is one message, although its series do not name the primary', async () => {
  const { host, portUnits, news } = await started();
  portUnits[5432] = 'pg.service';
  const STREAMS = 'pg_replication_is_streaming{job=postgresql,port=5432}';
  const LOGS = 'log.failing{systemd.unit.name=pg.service}';
  const peer = 'network.peer.address=10.0.0.2,network.peer.port=5432,systemd.unit=pg.service';
  const copy = { [PG_UP]: 1, [STREAMS]: 1, [`system.network.peer.connections{${peer}}`]: 1 };
  const db = { [PG_UP]: 1, [LOGS]: 0 };
  addresses.set('copy', ['10.0.0.1']).set('db', ['10.0.0.2']);
  host('copy', copy, [POSTGRESQL]);
  host('db', db, [POSTGRESQL]);
  await news(40);
  copy[STREAMS] = 0;
  const told = await news(50);
  db[LOGS] = 1;
  told.push(...(await news(200)));
  assert.match(told.join('|'), /^ops: postgresql-replica-cut-off\/copy \[logs-failures\/db[^|]*$/, told.join('|'));
});

const chatOf = (bodies: readonly string[]) => bodies.filter((body) => !body.startsWith('{'));
const CHAT = { url: 'https://ntfy.sh/chat', dashboard: 'http://board' };

test('a site whose web server has no unit gets its dead upstream as the cause', async () => {
  const { host, news, bodies } = await started({ chat: CHAT });
  const FAILS = 'site.problem{site=shop,site.problem=failing}';
  const UPSTREAM = 'nginx_upstream_down{job=nginx,port=80,upstream=shop,upstream_ports=3000}';
  const values = { [FAILS]: 0, [UPSTREAM]: Number.NaN };
  host('web', values, [{ name: 'nginx', port: 80, state: 'read', upstreams: [3000] }]);
  await news(40);
  Object.assign(values, { [FAILS]: 1, [UPSTREAM]: 1 });
  await news(120);
  assert.match(chatOf(bodies).join('|'), /^🔴 100 % of requests to shop[^|]*Likely cause: nginx[^|]*$/, bodies.join());
});

test('a site that was served beside an older failure gets the failure that began with it as its cause', async () => {
  const { values, news, call } = await visitedShop();
  values[REDIS_UP] = 0;
  await news(150);
  Object.assign(values, { [BLOG_FAILS]: 1, [BLOG_UPSTREAM]: 1 });
  await news(80);
  const { alerts } = await call<Json<'AlertList'>>('alerts');
  assert.match(alerts.find(({ rule }) => rule === 'requests-failing')?.cause?.text ?? '', 'its upstream');
});

test('after an outage has got worse, its escalation waits anew, and all later texts have the larger share', async () => {
  const { values, news, acknowledge, bodies } = await visitedShop({ ops: {}, boss: { ...CHAT, after: '2m' } });
  values[SITE_FAILS] = 0.14;
  await news(80);
  await acknowledge('requests-failing');
  await news(200);
  values[SITE_FAILS] = 1;
  assert.equal(causes(await news(100)), ['worse requests-failing/web']);
  assert.equal(chatOf(bodies), []);
  await news(80);
  assert.match(chatOf(bodies).join('|'), /^🔴 Escalated, not acknowledged for 2 min: 100 % of requests[^|]*$/);
  values[SITE_FAILS] = 0;
  await news(300);
  assert.not.match(bodies.slice(-2).join(), '14 %');
});

test('a check that fails like most visitors, and passes at times by luck, is not worse', async () => {
  const { values, statuses, news } = await visitedShop();
  Object.assign(values, { [SITE_FAILS]: 0.78, [SITE_REASON]: 1 });
  assert.equal(causes(await news(200)), ['requests-failing/web']);
  values[SITE_FAILS] = 0.75;
  for (const status of [500, 200, 500]) {
    statuses.set('http://web/', status);
    assert.match(causes(await news(120)).join('|'), /^(?:update requests-failing\/web)?$/);
  }
});

test('a busy processor is told after a quarter of an hour, and sooner only as a part of an outage', async () => {
  const { values, news } = await visitedShop();
  values[CPU] = 1;
  assert.equal(await news(300), []);
  values[CPU] = 0;
  assert.equal(await news(120), []);
  values[CPU] = 1;
  await news(70);
  values[SITE_FAILS] = 1;
  assert.match((await news(60)).join('|'), /^ops: requests-failing\/web \[[^|]*cpu-high\/web[^|]*$/);
});

test('a check that fails and the share that follows it page once', async () => {
  const { values, statuses, news } = await visitedShop();
  values[SITE_FAILS] = 0.14;
  await news(300);
  statuses.set('http://web/', 500);
  const told: string[] = [];
  while (told.length === 0) told.push(...(await news(2)));
  values[SITE_FAILS] = 1;
  assert.equal(causes([...told, ...(await news(200))]), ['worse requests-failing/web']);
});

for (const [fault, cause] of [
  [{ [BLOG_UPSTREAM]: 1 }, /Likely cause: nginx on web/],
  [{}, /^(?!.*Likely cause)/s],
] as const)
  test(`a further site gets only a cause that began with it: ${cause}`, async () => {
    const { values, news, bodies } = await visitedShop({ chat: CHAT });
    values[SITE_FAILS] = 0.2;
    await news(200);
    values[REDIS_UP] = 0;
    await news(120);
    Object.assign(values, fault);
    await news(20);
    values[BLOG_FAILS] = 1;
    await news(100);
    assert.match(bodies.find((body) => body.includes('Worse: 100 % of requests to blog')) ?? '', cause, bodies.join());
  });

for (const [secondsLater, cause] of [
  [0, /\nLikely cause: Redis on web is down/],
  [120, /^(?!.*Likely cause)/s],
] as const)
  test(`a larger share gets only a cause that began with it: ${cause}`, async () => {
    const { values, news, bodies } = await visitedShop({ chat: CHAT, boss: { ...CHAT, after: '7m' } });
    values[SITE_FAILS] = 0.2;
    await news(200);
    values[REDIS_UP] = 0;
    await news(secondsLater);
    values[SITE_FAILS] = 1;
    await news(500);
    for (const occasion of ['Worse: 100 %', 'Escalated'])
      assert.match(chatOf(bodies).find((body) => body.includes(occasion)) ?? 'Likely cause', cause, bodies.join());
  });

test('the end of an outage names the site that was served last', async () => {
  const { values, news, bodies } = await visitedShop({ chat: CHAT });
  values[SITE_FAILS] = 1;
  await news(200);
  values[BLOG_FAILS] = 1;
  await news(100);
  values[SITE_FAILS] = 0;
  await news(200);
  values[BLOG_FAILS] = 0;
  await news(300);
  assert.is(bodies.length, 3, bodies.join('|'));
  assert.match(bodies[2] ?? '', /^🟢 Resolved: Requests to blog[^\n]*\nRequests to shop on web no longer fail/);
});

test('the end of a small failure does not list what the messages about a large one have named', async () => {
  const { values, news } = await visitedShop();
  values[SITE_REFUSES] = 0.13;
  assert.equal(causes(await news(200)), ['requests-refused/web']);
  Object.assign(values, { [SITE_FAILS]: 1, [BLOG_FAILS]: 1 });
  await news(200);
  Object.assign(values, { [SITE_FAILS]: 0, [BLOG_FAILS]: 0 });
  await news(300);
  values[SITE_REFUSES] = 0;
  assert.equal(await news(300), ['ops: over requests-refused/web']);
});

test.run();
