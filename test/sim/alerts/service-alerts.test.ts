// level: slow
// watchdog: 400s
// The built-in alerts about PostgreSQL, MySQL, Redis and nginx: a whole broker on virtual time, and a Prometheus that sends the series of exporters.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { NotSent, type SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import { parseRuleFile } from '../../../src/cli/manage/alerts/rule-file.ts';
import { BUILT_IN } from '../../../src/core/alerts/rules/built-in.ts';
import { FEATURES, REQUIRED_FEATURES } from '../../../src/core/features/control/features.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { parseSelector } from '../../../src/core/data/model/names.ts';
import { STALE, writeBody } from '../../support/exporters.ts';
import { WHOLE_COPIES } from '../../compatibility/whole-copies.ts';
import { withNewRules } from '../../support/new-rules.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf } from '../../support/scenes.ts';

const test = suite('alerts about services');
const MINUTE = 60_000;
const EVERY_MS = 15_000;

/** The value of each series. A function gets the seconds since the start. */
type Page = Record<string, number | ((seconds: number) => number)>;

/** @param pages by host. Tests change them. */
async function watched(pages: Record<string, Page>, { receivers = ['ops'], readsFormats = [...FEATURES] } = {}) {
  let told: string[] = [];
  const sendMessage: SendMessage = async ({ url }, { body }) => {
    if (body.includes('forbidden word')) throw new NotSent({ fault: 'message', reason: 'HTTP 400', afterMs: null });
    for (const { state, text } of (JSON.parse(body) as { alerts: { state: string; text: string }[] }).alerts)
      told.push(`${new URL(url).pathname.slice(1)}: ${state === 'firing' ? '' : 'over: '}${text}`);
  };
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, sendMessage });
  const id = cluster.ids[0] as BrokerId;
  cluster.start(id, { readsFormats });
  await cluster.until('the broker is ready', allReady(cluster));
  await cluster.advance(3_000);
  await switchOffRulesWithoutData(cluster);
  const ask = <T>(answer: Promise<T>) => answerOf(cluster, 'the broker answers', answer);
  const alerts = () => cluster.broker(id).alerts;
  for (const name of receivers) await ask(alerts().putReceiver(name, { url: `https://example.com/${name}` }));
  const startMs = cluster.clock.now();

  function scrape() {
    const timestamp = Math.floor(cluster.clock.now());
    const timeseries = Object.entries(pages).flatMap(([instance, page]) =>
      Object.entries(page).map(([selector, value]) => {
        const { name: __name__, labels } = parseSelector(selector);
        const all = Object.entries({ __name__, instance, job: 'exporter', ...Object.fromEntries(labels) });
        return {
          labels: all.map(([name, text]) => ({ name, value: text })),
          samples: [{ timestamp, value: typeof value === 'number' ? value : value((timestamp - startMs) / 1000) }],
        };
      }),
    );
    const body = writeBody(timeseries);
    return ask(cluster.broker(id).service.write({ body }, { forwarded: false, remoteAddress: '' }));
  }

  return {
    ...{ cluster, id, alerts, ask },
    /** Stores a rule of Prometheus. */
    async load(alert: string, rule: object, more: object = {}) {
      const file = { groups: [{ name: 'g', interval: '1m', rules: [{ alert, ...rule }] }] };
      const { imported } = parseRuleFile(JSON.stringify(file), 'a.yml');
      await ask(alerts().putRule(alert, { ...imported[0]?.body, ...more }, undefined));
    },
    /** Scrapes for this time. Returns what the receivers were told since the last call. */
    async news(ms: number) {
      for (let passed = 0; passed < ms; passed += EVERY_MS) {
        await scrape();
        await cluster.advance(EVERY_MS);
      }
      const some = told;
      told = [];
      return some.sort();
    },
  };
}

test('a service that stops sends one message, and a restart none', async () => {
  const db: Page = { up: 1, 'pg_up{env=prod}': 1, 'redis_up{port=6379}': 1, 'redis_up{port=6380}': 1, nginx_up: 1 };
  const { news } = await watched({ 'db-1': db });
  assert.equal(await news(MINUTE), []);
  db['nginx_up'] = 0;
  assert.equal(await news(EVERY_MS), []);
  db['nginx_up'] = 1;
  db['pg_up{env=prod}'] = 0;
  assert.equal(await news(MINUTE), ['ops: PostgreSQL on db-1 is down']);
  db['redis_up{port=6380}'] = 0;
  assert.equal(await news(2 * MINUTE), ['ops: Redis 6380 on db-1 is down']);
  db['pg_up{env=prod}'] = 1;
  assert.match((await news(MINUTE)).join(), /^ops: over: PostgreSQL on db-1 is down$/);
});

test('the alert of a forgotten service ends at once, and that of an exporter with another port stays', async () => {
  const forgotten = '{job=redis,port=6380}';
  const exported: Page = { 'up{job=redis,port=9121}': 1, 'redis_up{job=redis,port=6379}': 0 };
  const db: Page = { up: 1 };
  db[`up${forgotten}`] = 1;
  db[`redis_up${forgotten}`] = 0;
  const { news } = await watched({ 'db-1': db, 'db-2': exported });
  assert.is((await news(1.5 * MINUTE)).length, 2);
  db[`up${forgotten}`] = STALE;
  db[`redis_up${forgotten}`] = STALE;
  assert.equal(await news(3 * EVERY_MS), ['ops: over: Redis 6380 on db-1 is down (it is no longer watched)']);
});

test('the rules of a service are idle until it has series, also without its `up`, and again when they are gone', async () => {
  const cache: Page = { up: 1 };
  const { news, alerts, ask } = await watched({ 'db-1': cache });
  const isIdle = async (rule: string) => (await ask(alerts().ruleHealth()))(rule).idle === true;
  await news(EVERY_MS);
  assert.ok(await isIdle('redis-saving-fails'));
  assert.is(alerts().runs.get('redis-saving-fails'), undefined);
  cache['redis_rdb_last_bgsave_status'] = 0;
  assert.equal(await news(1.5 * MINUTE), ['ops: Redis on db-1 cannot save its data']);
  assert.not(await isIdle('redis-down'));
  assert.ok(await isIdle('mysql-down'));
  cache['redis_rdb_last_bgsave_status'] = STALE;
  assert.match((await news(6 * MINUTE)).join(), /^ops: over: Redis on db-1 cannot save/);
  assert.ok(await isIdle('redis-saving-fails'));
});

test('each trouble has a plain message, and servers that only look troubled have none', async () => {
  const { news, alerts } = await watched({
    // Debian's postgres_exporter gives all series the label `server`, and later versions only some.
    old: {
      pg_up: 1,
      'pg_stat_database_numbackends{server=a,datid=5,datname=shop}': 80,
      'pg_stat_database_numbackends{server=a,datid=6,datname=mail}': 12,
      'pg_settings_max_connections{server=a}': 100,
      'pg_stat_database_numbackends{server=b,datid=5,datname=shop}': 90,
      'pg_settings_max_connections{server=b}': 500,
      'pg_replication_slots_active{server=a,slot_name=db_2}': 0,
      'pg_stat_replication_pg_wal_lsn_diff{server=a,client_addr=10.0.0.3,state=streaming}': 3 * 2 ** 30,
      'pg_stat_archiver_failed_count{server=a}': (seconds) => Math.floor(seconds / 60),
      'pg_stat_archiver_archived_count{server=a}': 7,
    },
    new: {
      pg_up: 1,
      'postgres_exporter_build_info{version=0.17.1}': 1,
      'pg_stat_database_numbackends{datid=5,datname=shop}': 85,
      'pg_settings_max_connections{server=a}': 100,
      pg_replication_lag_seconds: 900,
      'pg_database_wraparound_age_datfrozenxid_seconds{datname=shop}': 0.75 * 2 ** 31,
      'pg_database_wraparound_age_datfrozenxid_seconds{datname=mail}': 0.6 * 2 ** 31,
    },
    queue: {
      ...{ redis_up: 1, redis_connected_clients: 9_000, redis_config_maxclients: 10_000, redis_max_clients: 10_000 },
      ...{ redis_memory_used_bytes: 950, redis_memory_max_bytes: 1_000 },
      ...{ redis_rdb_last_bgsave_status: 0, redis_aof_last_write_status: 0 },
      'redis_instance_info{maxmemory_policy=noeviction}': 1,
      'redis_master_link_up{master_host=10.0.0.1,master_port=6379}': 0,
      'redis_connected_slave_lag_seconds{slave_ip=10.0.0.3,slave_state=online}': 25,
    },
    web: { nginx_up: 1, nginx_connections_accepted: (s) => 50 * s, nginx_connections_handled: (s) => 45 * s },
    idle: { pg_replication_lag_seconds: (s) => 3_600 + s, 'postgres_exporter_build_info{version=0.13.2}': 1 },
    delayed: { pg_replication_lag_seconds: 3_600, 'pg_settings_recovery_min_apply_delay_seconds{server=a}': 3_600 },
    standby: { pg_replication_is_replica: 1, 'pg_replication_slots_active{server=a,slot_name=copy}': 0 },
    retrying: { pg_stat_archiver_failed_count: (s) => s / 60, pg_stat_archiver_archived_count: (s) => s / 60 },
    unlimited: {
      redis_memory_used_bytes: 9,
      redis_memory_max_bytes: 0,
      redis_connected_clients: 9,
      redis_max_clients: 0,
    },
    cache: {
      ...{ redis_memory_used_bytes: 1_000, redis_memory_max_bytes: 1_000 },
      'redis_instance_info{maxmemory_policy=allkeys-lru}': 1,
      'redis_connected_slave_lag_seconds{slave_state=wait_bgsave}': 100,
    },
  });
  assert.equal(await news(7 * MINUTE), [
    'ops: PostgreSQL on new has used 75 % of its transaction ids',
    'ops: PostgreSQL on new is 900 s behind its primary',
    'ops: PostgreSQL on old cannot archive its WAL',
    'ops: PostgreSQL on old has lost the replica of its slot db_2',
    'ops: Redis on queue cannot save its data',
    'ops: Redis on queue has lost its primary 10.0.0.1',
    'ops: The replica 10.0.0.3 of PostgreSQL on old is 3 GiB behind',
    'ops: The replica 10.0.0.3 of Redis on queue is 25 s behind',
    'ops: nginx on web drops connections',
  ]);
  // Busy is not broken, so high use must last a quarter of an hour.
  assert.equal(await news(10 * MINUTE), [
    'ops: PostgreSQL on new uses 85 % of its connections',
    'ops: PostgreSQL on old uses 92 % of its connections',
    'ops: Redis on queue uses 90 % of its connections',
    'ops: Redis on queue uses 95 % of its memory',
  ]);
  assert.is(alerts().list().alerts.length, 13);
});

test('what refuses work is told within a minute, with its cause, and a burst is not', async () => {
  const db: Page = { pg_up: 1, redis_up: 1, nginx_up: 1 };
  const { news } = await watched({ db });
  await news(MINUTE);
  const troubles = [
    'pg_refusing_connections{cause=full}',
    'pg_refusing_writes{cause=read-only}',
    'redis_refusing_clients{cause=busy}',
    'redis_refusing_writes{cause=paused,port=6380}',
    'nginx_refusing_connections{cause=files}',
  ];
  for (const name of troubles) db[name] = 1;
  await news(EVERY_MS);
  for (const name of troubles) db[name] = STALE;
  assert.equal(await news(MINUTE), []);
  for (const name of troubles) db[name] = 1;
  assert.equal(await news(3 * EVERY_MS), [
    'ops: PostgreSQL on db refuses connections: full',
    'ops: PostgreSQL on db takes no writes: read-only',
    'ops: Redis 6380 on db refuses writes: paused',
    'ops: Redis on db refuses clients: busy',
    'ops: nginx on db is full, and refuses connections: files',
  ]);
});

test('a Redis that fills up at once sends one message and its end, but another server keeps its warning', async () => {
  const refusing = 'redis_refusing_writes{port=1,cause=full}';
  const used = 'redis_memory_used_bytes{port=1}';
  const db: Page = { redis_up: 1, 'redis_memory_max_bytes{port=1}': 100, 'redis_memory_max_bytes{port=2}': 100 };
  const { news } = await watched({ db });
  Object.assign(db, { [refusing]: 1, [used]: 100, 'redis_memory_used_bytes{port=2}': 98 });
  assert.equal(await news(4 * MINUTE), [
    'ops: Redis 1 on db refuses writes: full',
    'ops: Redis 2 on db uses 98 % of its memory',
  ]);
  Object.assign(db, { [refusing]: STALE, [used]: 10 });
  assert.equal(await news(4 * MINUTE), ['ops: over: Redis 1 on db refuses writes: full']);
});

test('the series of the exporters also tell of limits, refusals and restarts', async () => {
  const cluster = { redis_cluster_state: 1, redis_cluster_slots_assigned: 16_384, redis_cluster_slots_fail: 0 };
  const { news } = await watched({
    limits: {
      pg_up: 1,
      'pg_stat_database_numbackends{datid=5,datname=shop}': 5,
      'pg_stat_database_numbackends{datid=6,datname=mail}': 5,
      'pg_database_connection_limit{datname=shop}': 5,
      'pg_database_connection_limit{datname=mail}': -1,
      'pg_settings_max_connections{server=a}': 13,
      'pg_settings_superuser_reserved_connections{server=a}': 3,
    },
    queue: { redis_up: 1, 'redis_errors_total{err=OOM}': (s) => s },
    holes: { ...cluster, redis_cluster_slots_fail: 100 },
    loop: { redis_uptime_in_seconds: (s) => s % 45, pg_postmaster_start_time_seconds: (s) => Math.floor(s / 45) },
    copies: { redis_replica_resyncs_full: (s) => Math.floor(s / 30), redis_connected_slaves: 1 },
    whole: { ...cluster, redis_uptime_in_seconds: (s) => (s + 500) % 600 },
    failover: { 'redis_errors_total{err=READONLY}': (s) => Math.min(9, Math.max(0, s - 55)) },
    growing: {
      redis_replica_resyncs_full: (s) => Math.floor(s / 30),
      redis_connected_slaves: (s) => Math.floor(s / 30),
    },
  });
  assert.equal(await news(5 * MINUTE), [
    'ops: PostgreSQL on limits uses 100 % of its connections',
    'ops: PostgreSQL on limits uses 100 % of its connections: the limit of the database shop',
    'ops: PostgreSQL on loop restarts again and again',
    'ops: Redis on copies sends all its data to a replica again and again',
    'ops: Redis on holes refuses commands: its cluster is down, or has slots that no node serves',
    'ops: Redis on loop restarts again and again',
    'ops: Redis on queue refuses writes: OOM',
  ]);
});

test('a threshold that was changed under release 0.3.0 applies to all limits after the upgrade', async () => {
  const role = 'pg_connections_ratio{limit=app}';
  const db: Page = { pg_up: 1, pg_stat_database_numbackends: 60, pg_settings_max_connections: 100, [role]: 0.7 };
  const { news, cluster, id, ask } = await watched({ db });
  const name = 'postgresql-connections-full';
  const { promql, message } = WHOLE_COPIES['0.3.0'];
  const body = JSON.stringify({
    ...BUILT_IN.get(name)?.json,
    promql,
    message,
    threshold: 0.5,
    recover: undefined,
    for: '2m',
  });
  await ask(cluster.broker(id).documents.change({ documentChanged: { kind: 'rule', name, body } }));
  assert.equal(await news(4 * MINUTE), [
    'ops: PostgreSQL on db uses 60 % of its connections',
    'ops: PostgreSQL on db uses 70 % of its connections: app',
  ]);
});

test("a user's rule about the same metric is sent instead, for the servers and receivers that it covers", async () => {
  const db: Page = { 'pg_up{port=5432}': 1, 'pg_up{port=5433}': 1, redis_up: 1 };
  const { news, load } = await watched({ 'db-1': db }, { receivers: ['dba', 'ops'] });
  const annotations = { summary: 'Postgres of {{ $labels.instance }} is gone' };
  await load('PostgresDown', { expr: 'pg_up{port="5432"} == 0', for: '1m', annotations }, { to: ['dba'] });
  await news(MINUTE);
  db['pg_up{port=5432}'] = 0;
  assert.equal(await news(3 * MINUTE), [
    'dba: Postgres of db-1 is gone (job=exporter, port=5432)',
    'ops: PostgreSQL on db-1 is down',
  ]);
  db['pg_up{port=5433}'] = db['redis_up'] = 0;
  const toDba = async (ms: number) => (await news(ms)).filter((text) => text.startsWith('dba'));
  assert.equal(await toDba(3 * MINUTE), ['dba: PostgreSQL 5433 on db-1 is down', 'dba: Redis on db-1 is down']);
  db['pg_up{port=5432}'] = 1;
  assert.equal(await toDba(3 * MINUTE), ['dba: over: Postgres of db-1 is gone (job=exporter, port=5432)']);
});

for (const [what, expr] of [
  ['only reads `redis_up`', 'redis_connected_clients > 100 and on (instance) redis_up == 1'],
  ['is also about something else', 'redis_up == 0 or redis_connected_clients > 100'],
  ['has stopped firing', 'redis_up == 0 and redis_connected_clients > 100'],
] as const)
  test(`a user's rule that ${what} does not hide redis-down`, async () => {
    const cache: Page = { redis_up: what.includes('stopped') ? 0 : 1, redis_connected_clients: 500 };
    const { news, load } = await watched({ 'cache-1': cache });
    await load('Mine', { expr, for: '1m' });
    assert.match((await news(2.5 * MINUTE)).join('\n'), /^ops: Mine of cache-1.*$/);
    cache['redis_up'] = cache['redis_connected_clients'] = 0;
    assert.match((await news(3 * MINUTE)).join('|'), 'ops: Redis on cache-1 is down');
  });

test("a built-in warning that outlasts a user's alert with a higher threshold is sent then", async () => {
  const cache: Page = { redis_up: 1, redis_connected_clients: 99, redis_config_maxclients: 100 };
  const { news, load } = await watched({ 'cache-1': cache });
  await load('Crowded', { expr: 'redis_connected_clients / redis_config_maxclients > 0.9', for: '2m' });
  assert.match((await news(5 * MINUTE)).join('\n'), /^ops: Crowded of cache-1.*$/);
  cache['redis_connected_clients'] = 85;
  assert.match((await news(4 * MINUTE)).join('\n'), /^ops: Redis on cache-1 uses .*\nops: over: Crowded of cache-1.*$/);
});

test('a rule that only mentions a metric, or an old warning about it, hides no critical alert', async () => {
  const AGE = 'pg_database_wraparound_age_datfrozenxid_seconds';
  const db: Page = { mysql_up: 1, [READ_ONLY]: 0, [status('threads_connected')]: 150, pg_up: 1, [AGE]: 3e8 };
  const { news, load, alerts, ask } = await watched({ db });
  await ask(alerts().putRule('postgresql-ids-running-out', { for: '20s' }, undefined));
  await load('Busy', { expr: `${status('threads_connected')} > 100 and on (instance) ${READ_ONLY} == 1`, for: '1h' });
  await load('Aging', { expr: `${AGE} > 2e8` });
  assert.match((await news(4 * MINUTE)).join('\n'), /^ops: Aging.*$/);
  db[READ_ONLY] = 1;
  db[AGE] = 0.98 * 2 ** 31;
  assert.equal(await news(2 * MINUTE), [
    'ops: MySQL on db refuses writes: it has become read-only',
    'ops: PostgreSQL on db has used 98 % of its transaction ids',
  ]);
});

test('a rule that stays pending or is silenced hides no critical alert after 15 minutes', async () => {
  const db: Page = { pg_up: 0, redis_up: 0, nginx_up: 0, 'pg_up{port=1}': 0 };
  const { news, load, alerts, ask } = await watched({ db });
  await ask(alerts().putSilence(null, { rules: ['Silenced'], for: '1h' }, undefined));
  await load('Patient', { expr: 'pg_up == 0', for: '1d' });
  await load('Silenced', { expr: 'redis_up == 0' });
  await load('Sent', { expr: 'nginx_up == 0' });
  assert.match((await news(7 * MINUTE)).join('\n'), /^ops: Sent.*$/);
  db['pg_up{port=1}'] = 1;
  assert.match((await news(MINUTE)).join('\n'), /^ops: over: PostgreSQL 1 on db is down \(it lasted.*$/);
  db['pg_up{port=1}'] = 0;
  assert.equal(await news(6 * MINUTE), []);
  assert.equal(await news(2 * MINUTE), [
    'ops: PostgreSQL 1 on db is down',
    'ops: PostgreSQL on db is down',
    'ops: Redis on db is down',
  ]);
});

test('a built-in alert does not wait for a slow rule about another host, or for other receivers', async () => {
  const db: Page = { pg_up: 0, redis_up: 0 };
  const { news, load, alerts, ask } = await watched({ db });
  await ask(alerts().putReceiver('ops', { url: 'https://example.com/ops', match: { severity: ['critical'] } }));
  await load('Lab', { expr: 'max_over_time(pg_up{instance=~"lab.*"}[9m]) == 0', labels: { severity: 'critical' } });
  const other = { metric: 'redis_up{port=1}', when: 'below', threshold: 1, window: '9m', severity: 'critical' };
  await ask(alerts().putRule('other', other, undefined));
  await load('Mild', { expr: 'max_over_time(redis_up[9m]) == 0', labels: { severity: 'info' } });
  assert.equal(await news(90_000), ['ops: PostgreSQL on db is down', 'ops: Redis on db is down']);
});

test('an alert about another series, a silenced one that went to others, and a circle replace nothing', async () => {
  const db: Page = { 'redis_up{addr=a}': 0, 'redis_up{addr=b}': 0, pg_up: 0, nginx_up: 0 };
  const { news, load, alerts, ask } = await watched({ db });
  await load('OnlyA', { expr: 'redis_up{addr="a"} == 0' });
  await ask(alerts().putRule('nginx-down', { replaces: ['postgresql-down'] }, undefined));
  await ask(alerts().putRule('postgresql-down', { replaces: ['nginx-down'] }, undefined));
  const told = await news(3 * MINUTE);
  assert.equal(told.slice(1), [
    'ops: PostgreSQL on db is down',
    'ops: Redis on db is down',
    'ops: nginx on db is down',
  ]);
  await ask(alerts().putSilence(null, { rules: ['OnlyA'], for: '1h' }, undefined));
  await ask(alerts().putReceiver('second', { url: 'https://example.com/second' }));
  await news(EVERY_MS);
  const replaced = alerts()
    .list()
    .alerts.find(({ rule, labels }) => rule === 'redis-down' && labels['addr'] === 'a');
  const reasons = alerts()
    .explain(replaced?.id ?? '')
    .receivers.map(({ name, reason }) => `${name} ${reason}`);
  assert.match(reasons.sort().join(), /^ops .*replaced by OnlyA.*second .*put off by OnlyA/);
});

test("a user's alert that the receiver refuses, or that is a sum over servers, hides no outage", async () => {
  const db: Page = { pg_up: 0, 'redis_up{port=6380}': 0, 'redis_up{port=6381}': 1 };
  const { news, load } = await watched({ db });
  const labels = { severity: 'critical' };
  await load('Refused', { expr: 'pg_up == 0', labels, annotations: { summary: 'forbidden word' } });
  await load('AnyRedis', { expr: 'min by (instance) (redis_up) == 0', labels });
  assert.match((await news(3 * MINUTE)).join(), 'ops: PostgreSQL on db is down');
  db['redis_up{port=6381}'] = 0;
  assert.match((await news(2 * MINUTE)).join(), 'ops: Redis 6381 on db is down');
});

test('a rule that says `replaces` is sent instead, for the server that its labels name', async () => {
  const db: Page = { 'redis_up{port=1}': 0, 'redis_up{port=2}': 0, 'queue_errors{port=1}': 9 };
  const { news, alerts, ask } = await watched({ db });
  const rule = { promql: 'queue_errors > 0', each: 'series', message: 'The queue {labels.port} of {host} fails' };
  await ask(alerts().putRule('queue', { ...rule, replaces: ['redis-down'] }, undefined));
  assert.equal(await news(2 * MINUTE), ['ops: Redis 2 on db is down', 'ops: The queue 1 of db fails']);
});

test(
  'no rule that the last release lacks begins while it can lead, because it would end the alerts',
  withNewRules(['haproxy'], async () => {
    const { cluster, id, alerts } = await watched({}, { readsFormats: [...REQUIRED_FEATURES] });
    const names = () => Array.from(alerts().rules(), ({ name }) => name);
    assert.not.ok(names().includes('haproxy-down'));
    cluster.crash(id);
    cluster.start(id);
    await cluster.until('the broker is ready', allReady(cluster));
    await cluster.until('haproxy-down is listed', () => names().includes('haproxy-down'));
  }),
);

const status = (name: string) => `mysql_global_status_${name}`;
const READ_ONLY = 'mysql_global_variables_read_only';
/** The series of a replica's channel, as mysqld_exporter has them for MariaDB. */
const channel = (fields: Page = {}, labels = 'master_host=db-1'): Page =>
  Object.fromEntries(
    Object.entries({
      slave_io_running: 1,
      slave_sql_running: 1,
      last_io_errno: 0,
      last_sql_errno: 0,
      sql_delay: 0,
      master_port: 3306,
      ...fields,
    }).map(([name, value]) => [`mysql_slave_status_${name}{${labels}}`, value]),
  );

test('the troubles of MySQL show in the series of its exporter, and what is meant to be raises no alert', async () => {
  const { news } = await watched({
    full: { mysql_up: 1, [status('threads_connected')]: 152, mysql_global_variables_max_connections: 151 },
    crashing: { [status('uptime')]: (s) => s % 40 },
    locked: {
      [status('innodb_row_lock_current_waits')]: 3,
      [status('innodb_row_lock_waits')]: (s) => Math.floor(s / 50) * 3,
    },
    lonely: { [status('rpl_semi_sync_source_wait_sessions')]: 1, [status('rpl_semi_sync_source_yes_tx')]: 70 },
    altered: { 'mysql_info_schema_processlist_seconds{command=query,state=waiting_for_table_metadata_lock}': (s) => s },
    failing: {
      ...channel({ slave_sql_running: 0, last_sql_errno: 1062 }, 'master_host=db-1,connection_name=shop'),
      ...channel({}, 'master_host=db-2,connection_name=mail'),
    },
    purged: channel({ slave_io_running: 0, last_io_errno: 1236 }),
    alone: channel({ slave_io_running: 0, last_io_errno: 2003 }),
    newer: {
      'mysql_slave_status_seconds_behind_source{master_host=db-1}': 400,
      'mysql_slave_status_sql_delay{master_host=db-1}': 0,
    },
    busy: { [status('innodb_row_lock_current_waits')]: 3, [status('innodb_row_lock_waits')]: (s) => 100 * s },
    delayed: { ...channel({ seconds_behind_master: 3_610, sql_delay: 3_600 }), [READ_ONLY]: 1 },
    promoted: { ...channel({ slave_io_running: 0, slave_sql_running: 0 }), [READ_ONLY]: 0 },
    demoted: { ...channel(), [READ_ONLY]: (s) => Number(s > 60) },
    archive: { [READ_ONLY]: 1, [status('wsrep_ready')]: 0, mysql_global_variables_wsrep_on: 0 },
    restarted: { [status('uptime')]: (s) => (s + 900) % 1_000 },
    waitedOnce: channel({
      slave_io_running: (s) => Number(s < 60 || s > 130),
      last_io_errno: (s) => (s < 60 || s > 130 ? 0 : 2003),
    }),
  });
  assert.equal(await news(5 * MINUTE), [
    'ops: MySQL on alone has lost its primary db-1',
    'ops: MySQL on crashing restarts again and again',
    'ops: MySQL on failing has stopped replicating from its primary db-1: shop',
    'ops: MySQL on full refuses connections',
    'ops: MySQL on newer is 400 s behind its primary db-1',
    'ops: MySQL on purged has stopped replicating from its primary db-1',
    'ops: Queries hang in MySQL on altered',
    'ops: Queries hang in MySQL on locked',
    'ops: Queries hang in MySQL on lonely',
  ]);
});

test('MySQL that has become read-only, or has stopped replicating, keeps its alert until that is mended', async () => {
  const READ_ONLY_HERE = `${READ_ONLY}{port=3306}`;
  const primary: Page = { mysql_up: 1, [READ_ONLY_HERE]: 0 };
  const replica = channel();
  const { news } = await watched({ 'db-1': primary, 'db-2:9104': replica });
  await news(MINUTE);
  primary[READ_ONLY_HERE] = 1;
  Object.assign(replica, channel({ slave_io_running: 0, slave_sql_running: 0 }));
  assert.equal(await news(MINUTE), [
    'ops: MySQL on db-1 refuses writes: it has become read-only',
    'ops: MySQL on db-2:9104 has stopped replicating from its primary db-1',
  ]);
  assert.equal(await news(17 * MINUTE), []);
  primary[READ_ONLY_HERE] = 0;
  Object.assign(replica, channel());
  assert.is((await news(2 * MINUTE)).filter((text) => text.includes('over')).length, 2);
});

test('an exporter that has never read its MySQL raises nothing, and a server that was up keeps its alert', async () => {
  const db: Page = { 'mysql_up{port=3306}': 1, 'mysql_up{port=3307}': 0 };
  const lockedOut: Page = { mysql_up: 0 };
  const { news, cluster, id } = await watched({ 'db-1': db, 'db-2': lockedOut });
  assert.equal(await news(2 * MINUTE), []);
  db['mysql_up{port=3306}'] = 0;
  assert.equal(await news(20 * MINUTE), ['ops: MySQL on db-1 is down']);
  delete db['mysql_up{port=3307}'];
  await news(3 * MINUTE);
  cluster.crash(id);
  cluster.start(id);
  await cluster.until('the broker is ready', allReady(cluster));
  assert.equal(await news(3 * MINUTE), []);
  lockedOut['mysql_up'] = 1;
  await news(EVERY_MS);
  lockedOut['mysql_up'] = 0;
  assert.equal(await news(MINUTE), ['ops: MySQL on db-2 is down']);
});

test('a MySQL that stopped long before its rule began is told', async () => {
  const db: Page = { mysql_up: 1 };
  const { news, alerts, ask } = await watched({ 'db-1': db });
  await ask(alerts().putRule('mysql-down', { off: true }, undefined));
  await news(MINUTE);
  db['mysql_up'] = 0;
  assert.equal(await news(20 * MINUTE), []);
  await ask(alerts().putRule('mysql-down', { off: false }, undefined));
  assert.equal(await news(3 * MINUTE), ['ops: MySQL on db-1 is down']);
});

/** The series of a backend of HAProxy with one server. */
const backend = (proxy: string, up: number): Page => ({
  [`haproxy_backend_status{proxy=${proxy},state=UP}`]: up,
  [`haproxy_backend_sessions_total{proxy=${proxy}}`]: 40,
  [`haproxy_server_status{proxy=${proxy},server=app,state=DOWN}`]: 1 - up,
});

test(
  'an upgrade pages nobody for what was down before it, but for each later failure',
  withNewRules(['haproxy', 'memcached', 'mongodb', 'pgbouncer'], async () => {
    const web: Page = { memcached_up: 1, mongodb_up: 0, pgbouncer_up: 1, ...backend('old', 0), ...backend('shop', 1) };
    const readsFormats = [...REQUIRED_FEATURES];
    const { news, cluster, id } = await watched({ 'web:9000': web }, { readsFormats });
    async function restart() {
      cluster.crash(id);
      cluster.start(id);
      await cluster.until('the broker is ready', allReady(cluster));
    }
    await news(EVERY_MS);
    web['memcached_up'] = 0;
    assert.equal(await news(MINUTE), []);

    await restart();
    Object.assign(web, { pgbouncer_up: 0 }, backend('shop', 0));
    assert.equal(await news(4 * MINUTE), [
      'ops: HAProxy on web:9000 cannot reach its backend shop',
      'ops: PgBouncer on web:9000 is down',
    ]);

    web['memcached_up'] = 1;
    await news(2 * EVERY_MS);
    web['memcached_up'] = 0;
    await restart();
    assert.equal(await news(2 * MINUTE), ['ops: Memcached on web:9000 is down']);

    web['mongodb_up'] = 1;
    await news(2 * EVERY_MS);
    web['mongodb_up'] = 0;
    assert.equal(await news(MINUTE), ['ops: MongoDB on web:9000 is down']);
  }),
);

test('a server that is back, but refuses its work, is told without waiting for the range of that rule', async () => {
  const db: Page = { 'redis_up{port=6379}': 0 };
  const { news } = await watched({ db });
  assert.equal(await news(1.5 * MINUTE), ['ops: Redis on db is down']);
  db['redis_up{port=6379}'] = 1;
  await news(2 * EVERY_MS);
  db['redis_refusing_writes{port=6379,cause=full}'] = 1;
  assert.match((await news(1.5 * MINUTE)).join(), 'ops: Redis on db refuses writes');
});

for (const metric of ['mysql_up', 'mysql_up{port=3306}'])
  test(`a primary that is down by ${metric} is one message, although its replica has lost it`, async () => {
    const labels = 'master_host=127.0.0.1,port=3307';
    const db: Page = { 'mysql_up{port=3306}': 1, ...channel({}, labels) };
    const { news, alerts, ask } = await watched({ 'db-1': db });
    if (metric !== 'mysql_up') await ask(alerts().putRule('mysql-down', { metric }, undefined));
    await news(MINUTE);
    db['mysql_up{port=3306}'] = 0;
    Object.assign(db, channel({ slave_io_running: 0, last_io_errno: 2003 }, labels));
    assert.equal(await news(3 * MINUTE), ['ops: MySQL on db-1 is down']);
    assert.is(alerts().list().alerts.length, 2);
  });

test.run();
