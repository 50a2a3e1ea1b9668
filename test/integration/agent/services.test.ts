// An agent finds Debian's PostgreSQL, Redis and nginx, and a user follows its hints. The tests build on each other.
// level: slow
// watchdog: 400s
// needs: postgresql redis-server nginx postgres-exporter redis-exporter nginx-exporter curl ip
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { readSample, readSeries } from '../../../src/core/data/protocols/scrape/exposition.ts';
import { shellWord } from '../../../src/core/host/services/shell.ts';
import { mayMakeHost, type ServiceHost, queryAt, startServiceHost } from '../../support/service-host.ts';
import { until } from '../../support/until.ts';

const test = suite('services');
const WAIT_MS = 60_000;
const PSQL = 'sudo -u postgres psql -qAt';
const MAIN = '$(ls /etc/postgresql) main';
let host: ServiceHost;

const as = (user: string) => `setpriv --reuid ${user} --regid $(id -g ${user}) --clear-groups`;
const startAgent = (flags: string) =>
  host.start(
    'agent',
    `${as('nobody')} vedette agent --brokers 127.0.0.1:7411 --host-id db --data /run/agent --watch basic --programs off --scrape-interval 1s ${flags}`,
  );

async function restartAgent(flags: string): Promise<void> {
  await host.stop('agent');
  await startAgent(flags);
}

async function listed(): Promise<Pick<Json<'Host'>, 'services' | 'jobs'>> {
  const text = await host.run('curl -sf 127.0.0.1:7511/api/v1/hosts/db || true');
  return text === '' ? { services: [], jobs: [] } : (JSON.parse(text) as Json<'Host'>);
}

const query = (promql: string) => queryAt(host, promql);

async function becomes(what: string, read: () => Promise<unknown>, wanted: unknown): Promise<void> {
  let last: unknown;
  const isEqual = async () => JSON.stringify((last = await read())) === JSON.stringify(wanted);
  await until(what, isEqual, WAIT_MS).catch(async (error: unknown) => {
    console.log((await listed()).services, await host.run('tail /var/log/agent.log'));
    assert.equal(last, wanted, what);
    throw error;
  });
}

const valuesBecome = (promql: string, ...wanted: number[]) =>
  becomes(promql, async () => (await query(promql)).map(({ value }) => value), wanted);
const statesBecome = (...wanted: string[]) =>
  becomes(
    'the services',
    async () => (await listed()).services.map((one) => `${one.name} ${one.port} ${one.state}`),
    wanted,
  );

/** Waits for the reason, and pastes its remedy into a shell. */
async function follow(port: number, reason: RegExp, typed = ''): Promise<void> {
  const service = async () => (await listed()).services.find((one) => one.port === port);
  await becomes(`${reason}`, async () => reason.test((await service())?.reason ?? ''), true);
  await host.run(`{ ${(await service())?.remedy}\n} <<< ${shellWord(typed)}`);
}

test.before(async () => {
  host = await startServiceHost();
  const addresses = '--peers b=127.0.0.1:7411 --grpc 127.0.0.1:7411 --http 127.0.0.1:7511';
  await host.start('broker', `vedette broker --id b ${addresses} --shards 1 --data /run/broker --allow-user nobody`);
});
test.after(() => host.close());

test('with --watch basic, the agent lists the services, and connects to none', async () => {
  await startAgent('');
  await statesBecome('postgresql 5432 found', 'redis 6379 found', 'nginx 80 found');
  assert.equal(new Set((await listed()).services.map(({ remedy }) => remedy)), new Set(['--services auto']));
  assert.match(await host.run('redis-cli info stats'), 'total_connections_received:1\r');
  assert.not.match(await host.run('cat /var/log/postgresql/*'), /nobody|invalid/);
  assert.is(await host.run('cat /var/log/nginx/access.log'), '');
});

test('without a role or a status page, a server that hangs or is full shows, and probes leave no lines in its log', async () => {
  await restartAgent('--services auto');
  await statesBecome('postgresql 5432 refused', 'redis 6379 read', 'nginx 80 refused');
  await valuesBecome('min(sum_over_time(pg_up[1m])) > bool 4', 1);
  const log = await host.run("sed '1,/ready to accept/d' /var/log/postgresql/*; cat /var/log/nginx/*");
  assert.match(log, /^(?:.*role "nobody" does not exist\n){1,2}$/);
  const servers =
    '$(head -1 /var/lib/postgresql/*/main/postmaster.pid) $(cat /proc/$(cat /run/nginx.pid)/task/*/children)';
  await host.run(`kill -STOP ${servers}`);
  await valuesBecome('{__name__=~"(pg|nginx)_up"}', 0, 0);
  await host.run(`kill -CONT ${servers}`);
  // Only the three connections for superusers stay free.
  await host.run(`pg_ctlcluster ${MAIN} restart -o '-c max_connections=4'`);
  await session('only', 'SELECT');
  await causesBecome('pg_refusing_connections', 'it has reached max_connections');
  await host.run(`pg_ctlcluster ${MAIN} restart`);
  await causesBecome('pg_refusing_connections');
});

test('following only the hints gives the series of all three', async () => {
  await follow(5432, /no role "nobody"/);
  await follow(80, /no page with stub_status/);
  await statesBecome('postgresql 5432 read', 'redis 6379 read', 'nginx 80 read');
  await valuesBecome('{__name__=~"(pg|redis|nginx)_up"}', 1, 1, 1);
  assert.is(await host.run('cat /var/log/nginx/access.log'), '');
});

test('a second cluster and a second Redis stay apart, and their replication is measured', async () => {
  await host.run(`v=$(ls /etc/postgresql); pg_createcluster $v copy -p 5433 -- --no-sync; d=/var/lib/postgresql/$v/copy; rm -r $d
    sudo -u postgres pg_basebackup -D $d -R -C -S copy -c fast -N
    sed -i '1i local all nobody scram-sha-256' /etc/postgresql/$v/copy/pg_hba.conf; pg_ctlcluster $v copy start`);
  const flags = "--port 6380 --dir /run/redis --replicaof 127.0.0.1 6379 --requirepass 's3 $cret'";
  await host.run('redis-cli config set repl-diskless-sync-delay 0');
  await host.start('replica', `${as('redis')} redis-server ${flags}`);
  await follow(5433, /pg_hba.conf/);
  await follow(6380, /needs a password/, 'wrong');
  await follow(6380, /does not accept the password/, 's3 $cret');
  await valuesBecome('sort(pg_replication_is_replica)', 0, 1);
  await valuesBecome('pg_replication_slots_active{slot_name="copy",port="5432"}', 1);
  await valuesBecome('pg_stat_replication_pg_wal_lsn_diff{slot_name="copy",state="streaming"}', 0);
  await valuesBecome('redis_master_link_up{port="6380",master_port="6379"}', 1);
  await valuesBecome('count(redis_connected_slave_lag_seconds{port="6379",slave_port="6380"})', 1);
  await host.run(`${PSQL} -c 'CREATE TABLE a ()'`);
  await becomes('the copy', () => host.run(`${PSQL} -p 5433 -c "SELECT to_regclass('a')"`), 'a\n');
  await host.run(`${PSQL} -p 5433 -c 'SELECT pg_wal_replay_pause()'; ${PSQL} -c 'CREATE TABLE b ()'`);
  await valuesBecome('pg_replication_lag_seconds{port="5433"} > bool 0', 1);
  await valuesBecome('pg_stat_replication_pg_wal_lsn_diff > bool 0', 1);
});

test('a standby that only restores archives is late while it cannot replay, and not while its primary is idle', async () => {
  await host.run(`v=$(ls /etc/postgresql); pg_createcluster $v warm -p 5434 -- --no-sync; d=/var/lib/postgresql/$v/warm; rm -r $d
    sudo -u postgres pg_basebackup -D $d -c fast -N; sudo -u postgres touch $d/standby.signal
    install -d -o postgres /run/archive; echo "restore_command = 'cp /run/archive/%f %p'" >>$d/postgresql.auto.conf
    pg_ctlcluster $v warm start`);
  async function archive(table: string): Promise<void> {
    const file = await host.run(`${PSQL} -c 'CREATE TABLE ${table} ()' -c 'SELECT pg_walfile_name(pg_switch_wal())'`);
    await host.run(
      `cp -p /var/lib/postgresql/*/main/pg_wal/${file.trim()} /run/archive/new; mv /run/archive/{new,${file.trim()}}`,
    );
  }
  await archive('c');
  await valuesBecome('pg_replication_last_replay_seconds{port="5434"} > bool 3', 1);
  await valuesBecome('pg_replication_lag_seconds{port="5434"}', 0);
  await host.run(`${PSQL} -p 5434 -c 'SELECT pg_wal_replay_pause()'`);
  await archive('d');
  await valuesBecome('pg_replication_lag_seconds{port="5434"} > bool 0', 1);
  await host.run('pg_dropcluster --stop $(ls /etc/postgresql) warm; rm /run/agent/services/postgresql-5434');
  await valuesBecome('pg_up{port="5434"}');
});

test("an idle server shows neither the agent's own query nor its locks", async () => {
  await valuesBecome('sum(pg_stat_activity_count{port="5432",state="active"})', 0);
  await valuesBecome('sum(pg_locks_count{port="5432"})', 0);
});

/** Debian's exporters are older than these names. */
const NEWER =
  /^(?:pg_(?:wal|postmaster|database_wraparound|stat_checkpointer)_|pg_replication_(?:is|la)|redis_(?:max_clients|total_system))/;
/** No exporter has these. */
const OWN = /_(?:connections_ratio|checkpointer_start|replication_stopped|restarts_total|worker)/;
/** Time passes between two readings, and the readers themselves change these. */
const MOVING =
  /^redis_(?:uptime|cpu|mem|net|comm|conn|master_repl)|^nginx_|^pg_stat_(?:activity|bgwriter|database_(?:xact|blks|tup|numb|sess|active|idle))|^pg_locks|lsn_diff/;

test("the series have the names, labels and values of Debian's exporters, which replace a reader only if they name its server", async () => {
  await host.run(`${PSQL} -c 'CREATE DATABASE "a ""shop"""'; redis-cli -n 3 mset a 1 b 2; redis-cli -n 3 expire a 9999
    redis-cli get nothing; redis-cli config set maxmemory 100mb; curl -s 127.0.0.1/[1-50]`);
  await restartAgent('--services auto --service postgres_exporter=off,redis_exporter=off,nginx_exporter=off');
  const source = 'DATA_SOURCE_NAME="host=/var/run/postgresql user=postgres"';
  await host.start('pg', `${source} ${as('postgres')} ${process.env['VEDETTE_POSTGRES_EXPORTER']}`);
  await host.start('redis', `${as('daemon')} ${process.env['VEDETTE_REDIS_EXPORTER']} -redis.addr localhost:6379`);
  const page = '-nginx.scrape-uri http://127.0.0.1:8008/vedette_status';
  await host.start('nginx', `${as('daemon')} ${process.env['VEDETTE_NGINX_EXPORTER']} ${page}`);
  // Only later versions of postgres_exporter name the slot of a replica.
  const keyOf = ({ instance: _, job: __, port: ___, slot_name: slot = '', ...labels }: Record<string, string>) =>
    JSON.stringify(
      Object.entries({ ...labels, slot: labels['state'] ? '' : slot })
        .filter(([, value]) => value !== '')
        .sort(([a], [b]) => (a < b ? -1 : 1)),
    );
  async function differences(): Promise<string[]> {
    const text = await host.run('curl -s 127.0.0.1:{9187,9121,9113}/metrics || true');
    const theirs = text.split('\n').flatMap((line) => {
      const sample = /^[a-z]/.test(line) ? readSample(line) : '';
      const labels = typeof sample === 'string' ? '' : readSeries(sample.series);
      return typeof labels === 'string' || typeof sample === 'string'
        ? []
        : [{ labels: Object.fromEntries(labels), value: sample.value }];
    });
    const ours = await query('{__name__=~"(pg|redis|nginx)_.+",port=~"5432|6379|80"}');
    if (ours.length < 250) return [`only ${ours.length} series`];
    return ours.flatMap(({ labels, value }) => {
      const name = labels['__name__'] ?? '';
      // The exporter of Redis has more labels here.
      const isSame = (other: Record<string, string>) =>
        name === 'redis_instance_info'
          ? keyOf({ ...other, ...labels }) === keyOf(other)
          : keyOf(other) === keyOf(labels);
      const other = theirs.find((one) => isSame(one.labels))?.value ?? Number.NaN;
      const slack = MOVING.test(name) ? 20 + other / 2 : 0;
      return NEWER.test(name) || OWN.test(name) || Math.abs(value - other) <= slack
        ? []
        : [`${keyOf(labels)}: ${value}, not ${other}`];
    });
  }
  await becomes('the differences', differences, []);
  await valuesBecome(
    'pg_database_wraparound_age_datfrozenxid_seconds{datname="postgres",port="5432"}',
    Number(await host.run(`${PSQL} -c "SELECT age(datfrozenxid) FROM pg_database WHERE datname = 'postgres'"`)),
  );

  await restartAgent('--services auto --scrape cache=http://localhost:9121/metrics');
  const jobs = async () =>
    (await query('{__name__=~"(pg|redis|nginx)_up"}'))
      .map(({ labels }) => `${labels['job']} ${labels['port'] ?? ''}`)
      .sort();
  await becomes('the jobs', jobs, [
    'cache ',
    'nginx 80',
    'nginx_exporter 9113',
    'postgres_exporter 9187',
    'postgresql 5432',
    'postgresql 5433',
    'redis 6380',
  ]);
  // The list travels with heartbeats, so it may be behind the samples.
  await becomes('the unread', async () => (await listed()).services.filter(({ state }) => state !== 'read'), []);
  await restartAgent('--services auto --service postgres_exporter=off,redis_exporter=off,nginx_exporter=off');
  await valuesBecome('count({__name__=~"(pg|redis|nginx)_up",job=~"postgresql|redis|nginx"} == 1)', 5);
  for (const name of ['pg', 'redis', 'nginx']) await host.stop(name);
});

const causesBecome = (metric: string, ...wanted: string[]) =>
  becomes(metric, async () => (await query(metric)).map(({ labels }) => labels['cause']), wanted);

/** Begins a request every 50 ms, and ends none. */
const SLOW_CLIENTS = `setInterval(() => net.connect(80, '127.0.0.1').on('error', () => {}).write('GET / HTTP/1.1\\r\\n'), 50)`;

const set = (setting: string) => host.run(`${PSQL} -c "ALTER SYSTEM ${setting}" -c 'SELECT pg_reload_conf()'`);
const session = (name: string, sql: string) =>
  host.start(name, `${PSQL} -c ${shellWord(sql)} -c 'SELECT pg_sleep(99)'`);
const endSessions = () =>
  host.run(
    `${PSQL} -c "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'psql' AND pid <> pg_backend_pid()"`,
  );

test('PostgreSQL tells why it does not do its work, even if the agent may have only one connection', async () => {
  await host.run(`${PSQL} -c 'ALTER ROLE nobody CONNECTION LIMIT 1'`);
  await causesBecome('pg_replication_stopped', 'its replay is paused');
  await set("SET synchronous_standby_names = 'gone'");
  await causesBecome('pg_refusing_writes', 'commits wait for a synchronous standby');
  await set('RESET synchronous_standby_names');
  await host.run(`${PSQL} -c 'ALTER DATABASE "a ""shop""" SET default_transaction_read_only = on'`);
  await causesBecome('pg_refusing_writes', 'the database a "shop" has become read-only');

  await session('migration', 'BEGIN; LOCK a');
  await valuesBecome('sum(pg_locks_count{port="5432",mode="accessexclusivelock"})', 1);
  await session('reader', 'SELECT FROM a');
  await valuesBecome('pg_lock_wait_seconds > bool 0', 1);
  await endSessions();

  await host.run(`${PSQL} -c 'ALTER DATABASE template1 CONNECTION LIMIT 2'`);
  for (const name of ['one', 'two']) await host.start(name, `${PSQL} -d template1 -c 'SELECT pg_sleep(99)'`);
  await valuesBecome('pg_connections_ratio{datname="template1"}', 1);
  await causesBecome('pg_refusing_connections');
  await host.run(`${PSQL} -c 'CREATE ROLE daemon LOGIN'`);
  await host.start(
    'late',
    `sh -c ${shellWord(`while sleep 0.2; do ${as('daemon')} psql -X -d template1 -c ''; done`)}`,
  );
  await causesBecome('pg_refusing_connections', 'it has reached the limit of the database template1');
  await host.stop('late');
  await endSessions();
  await causesBecome('pg_refusing_connections');

  const allow = (flag: boolean) => host.run(`${PSQL} -c 'ALTER DATABASE "a ""shop""" ALLOW_CONNECTIONS ${flag}'`);
  await allow(false);
  await causesBecome('pg_refusing_connections', 'the database a "shop" has been closed');
  await allow(true);
  await causesBecome('pg_refusing_connections');
  assert.not.match(await host.run('cat /var/log/agent.log'), /left out|MaxListeners|EPIPE|ECONNRESET/);
});

test('WAL that waits for a missing program shows, although PostgreSQL counts no failure; so does a crash', async () => {
  await set("SET archive_command = 'wal-g wal-push %p'");
  await set('SET archive_mode = on');
  await host.run(`pg_ctlcluster ${MAIN} restart; ${PSQL} -c 'CREATE TABLE e ()' -c 'SELECT pg_switch_wal()'`);
  await valuesBecome('pg_archiver_stalled_seconds > bool 1', 1);
  await valuesBecome('pg_stat_archiver_failed_count{port="5432"}', 0);
  const crashedAt = Date.now() / 1000;
  await host.run(`kill -KILL $(${PSQL} -c "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'")`);
  await valuesBecome(`pg_checkpointer_start_time_seconds{port="5432"} > bool ${crashedAt}`, 1);
});

test('Redis tells why it refuses, and workers that wait for jobs are no reason', async () => {
  await host.start('worker', 'redis-cli blpop jobs 0');
  for (const [cause, begin, end] of [
    ['it has reached maxmemory', 'config set maxmemory 100kb', 'config set maxmemory 0'],
    [
      'it has too few replicas',
      'config set min-replicas-to-write 9; kill -STOP $(cat /run/replica.job); redis-cli client kill type replica',
      'config set min-replicas-to-write 0; kill -CONT $(cat /run/replica.job)',
    ],
    [
      'it cannot save its data',
      'ping; chmod 500 /var/lib/redis; redis-cli bgsave',
      'config set stop-writes-on-bgsave-error no',
    ],
    ['its clients are paused', 'client pause 99000 write; redis-cli set a 1 >/dev/null 2>&1 &', 'client unpause'],
  ] as const) {
    await host.run(`redis-cli ${begin}`);
    await causesBecome('redis_refusing_writes', cause);
    await host.run(`redis-cli ${end}`);
    await causesBecome('redis_refusing_writes');
  }
  await host.stop('worker');
});

test('a full nginx is not down, also for an agent that starts then; a crash of its workers counts, and a reload does not', async () => {
  const workers = '$(cat /proc/$(cat /run/nginx.pid)/task/*/children)';
  await host.run(`sed -i 's/worker_processes .*/worker_processes 1;/; s/worker_connections .*/worker_connections 20;/' /etc/nginx/nginx.conf
    w=${workers}; nginx -s reload; for p in $w; do tail --pid $p -s 0.1 -f /dev/null; done`);
  await valuesBecome(`timestamp(nginx_worker_crashes_total) > bool ${Date.now() / 1000}`, 1);
  await valuesBecome('nginx_worker_crashes_total', 0);
  await host.run(`kill -KILL ${workers}`);
  await valuesBecome('nginx_worker_crashes_total', 1);
  await host.stop('agent');
  await host.run('rm /run/agent/services/nginx-80');
  await host.start('slow', `node -e ${shellWord(SLOW_CLIENTS)}`);
  await becomes('nginx is full', () => host.run('curl -so /dev/null 127.0.0.1 || echo full'), 'full\n');
  await startAgent('--services auto');
  await causesBecome('nginx_refusing_connections', 'its workers have reached worker_connections');
  await valuesBecome('nginx_up{job="nginx"}', 1);
  await host.stop('slow');
  await becomes('nginx is remembered', () => host.run('cd /run/agent/services; echo nginx-80*'), 'nginx-80\n');
});

test('a server without free connections is still read, and one that hangs delays no other', async () => {
  await host.run('redis-cli config set maxclients 1');
  await valuesBecome('redis_config_maxclients{port="6379"}', 1);
  await host.run('kill -STOP $(cat /run/replica.job)');
  await valuesBecome('redis_up{port="6380"}', 0);
  await valuesBecome(`timestamp(redis_config_maxclients{port="6379"}) > bool ${Date.now() / 1000}`, 1);
  await host.run('kill -CONT $(cat /run/replica.job)');
  await valuesBecome('redis_up{job="redis"}', 1, 1);
});

test('a server that stops is down, also after a restart of the agent, until it returns or is forgotten', async () => {
  await host.run(`pg_ctlcluster ${MAIN} stop; nginx -s stop`);
  await valuesBecome('pg_up{port="5432"} or on (job) nginx_up{job="nginx"}', 0, 0);
  await host.stop('agent');
  const stoppedAt = Date.now() / 1000;
  await startAgent('--services auto');
  await valuesBecome(`timestamp(pg_up{port="5432"}) > bool ${stoppedAt}`, 1);
  await valuesBecome('max_over_time(pg_up{port="5432"}[2s])', 0);
  await valuesBecome('min(min_over_time(up{job=~"postgresql|redis|nginx"}[1h]))', 1);
  const down = async () => {
    const { data } = JSON.parse(
      await host.run('curl -s 127.0.0.1:7511/prometheus/api/v1/targets'),
    ) as Json<'PrometheusTargets'>;
    const failing = data.activeTargets.filter(
      ({ health, lastError }) => health === 'down' && /stopped/.test(lastError),
    );
    return failing
      .map(({ scrapePool }) => scrapePool)
      .filter((job) => !job.endsWith('_exporter'))
      .sort();
  };
  await becomes('the targets', down, ['nginx', 'postgresql']);
  await host.run(`pg_ctlcluster ${MAIN} start`);
  await valuesBecome('pg_up{port="5432"}', 1);
  await host.run('vedette services forget db nginx:80');
  await valuesBecome('{job="nginx",__name__!="ALERTS"}');
  await becomes('the list', async () => (await listed()).services.filter(({ name }) => name === 'nginx'), []);
});

if (mayMakeHost) test.run();
else console.log('# this user cannot make namespaces, so the tests with real services are left out');
