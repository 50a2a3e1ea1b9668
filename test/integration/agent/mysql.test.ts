// An agent finds Debian's MariaDB, and a user follows its hints. The tests build on each other. test/sim/alerts/service-alerts.test.ts has the alerts.
// level: slow
// watchdog: 300s
// needs: mariadb mysqld-exporter curl ip
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { readSample, readSeries } from '../../../src/core/data/protocols/scrape/exposition.ts';
import { shellWord } from '../../../src/core/host/services/shell.ts';
import { mayMakeHost, type ServiceHost, queryAt, startServiceHost } from '../../support/service-host.ts';
import { until } from '../../support/until.ts';

const test = suite('MariaDB');
const SMALL = '--innodb-log-file-size=4M --innodb-buffer-pool-size=16M';
/** The first server has Debian's configuration. The second one has its port and its socket in a file of its own. */
const SERVERS = `mount -t tmpfs -o size=200m tmpfs /var/lib/mysql; mount -t tmpfs -o mode=1777 tmpfs /var/tmp; export TMPDIR=/var/tmp
install -d -o mysql /run/mysqld
mariadb-install-db --user=mysql --skip-test-db ${SMALL} >&2; cp -a /var/lib/mysql /run/copy
printf '[client]\\nport=1\\n[mysqld]\\nport = 3307 # a replica\\nsocket="/run/mysqld/copy.sock"\\ndatadir=/run/copy\\nserver_id=2\\nread_only\\n' >/run/copy.cnf`;
const COPY = '/run/mysqld/copy.sock';
const APP = 'mariadb -u app -papp shop';
let host: ServiceHost;

const as = (user: string) => `setpriv --reuid ${user} --regid $(id -g ${user}) --clear-groups`;
const sql = (text: string, socket = '/run/mysqld/mysqld.sock') =>
  host.run(`mariadb -N -S ${socket} -e ${shellWord(text.replaceAll('\n', ' '))}`);
const AGENT = `${as('nobody')} vedette agent --brokers 127.0.0.1:7411 --host-id db --data /run/agent --watch basic --programs off --scrape-interval 1s --services auto`;

async function restartAgent(flags = ''): Promise<void> {
  await host.stop('agent');
  await host.start('agent', `${AGENT} ${flags}`);
}

const startServer = (name: string, flags: string) =>
  host.start(name, `${as('mysql')} mariadbd ${flags} ${SMALL} --tmpdir=/var/tmp`);

async function services(): Promise<Json<'Host'>['services']> {
  const text = await host.run('curl -sf 127.0.0.1:7511/api/v1/hosts/db || true');
  return text === '' ? [] : (JSON.parse(text) as Json<'Host'>).services;
}

const query = (promql: string) => queryAt(host, promql);

async function becomes(what: string, read: () => Promise<unknown>, wanted: unknown): Promise<void> {
  let last: unknown;
  const isEqual = async () => JSON.stringify((last = await read())) === JSON.stringify(wanted);
  await until(what, isEqual, 60_000).catch(async (error: unknown) => {
    console.log(await services(), await host.run('tail /var/log/agent.log'));
    assert.equal(last, wanted, what);
    throw error;
  });
}

const valuesBecome = (promql: string, ...wanted: number[]) =>
  becomes(promql, async () => (await query(promql)).map(({ value }) => value), wanted);
const causesBecome = (metric: string, ...wanted: string[]) =>
  becomes(metric, async () => (await query(metric)).map(({ labels }) => labels['cause']), wanted);

/** Waits for the reason, and pastes its remedy into a shell. */
async function follow(port: number, reason: RegExp, typed = ''): Promise<void> {
  const service = async () => (await services()).find((one) => one.port === port);
  await becomes(`${reason}`, async () => reason.test((await service())?.reason ?? ''), true);
  await host.run(`{ ${(await service())?.remedy}\n} <<< ${shellWord(typed)}`);
}

/** Starts clients of the application, which stay connected. */
async function hold(...statements: string[]): Promise<void> {
  for (const text of statements) await host.start('client', `${APP} -e ${shellWord(`${text}; DO SLEEP(600)`)}`);
}
const endClients = () => sql('KILL USER app');

test.before(async () => {
  host = await startServiceHost(SERVERS);
  await startServer('primary', '--log-bin=log');
  await startServer('copy', '--defaults-file=/run/copy.cnf');
  const addresses = '--peers b=127.0.0.1:7411 --grpc 127.0.0.1:7411 --http 127.0.0.1:7511';
  await host.start('broker', `vedette broker --id b ${addresses} --shards 1 --data /run/broker --allow-user nobody`);
  await host.run(`for s in mysqld copy; do until mariadb -S /run/mysqld/$s.sock -e ''; do sleep 0.2; done; done`);
  await sql(`CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY, n INT); INSERT INTO shop.t VALUES (1, 0);
    GRANT ALL ON shop.* TO app@localhost IDENTIFIED BY 'app'; GRANT REPLICATION SLAVE ON *.* TO copy@localhost IDENTIFIED BY 'copy'`);
  await sql(
    "CHANGE MASTER 'shop' TO MASTER_HOST='127.0.0.1', MASTER_USER='copy', MASTER_PASSWORD='copy'; START ALL SLAVES",
    COPY,
  );
  await host.start('agent', AGENT);
});
test.after(() => host.close());

test('without an account, it is watched, and only the refused login is in its log', async () => {
  await becomes('the servers', async () => (await services()).length, 2);
  await valuesBecome('sum_over_time(mysql_up{port="3306"}[1m]) > bool 4', 1);
  const lines = await host.run("grep -E 'Aborted|denied' /var/log/primary.log");
  assert.match(lines, /^(?:.*Access denied for user 'nobody'.*\n){1,2}$/);
});

test('following only the hints gives the series of a primary and its replica', async () => {
  await follow(3306, /no account nobody/);
  await follow(3307, /no account nobody/);
  await valuesBecome('mysql_up{job="mysql"}', 1, 1);
  await valuesBecome('mysql_slave_status_slave_io_running{port="3307",connection_name="shop"}', 1);
  assert.not.match(await sql('SHOW BINLOG EVENTS'), 'nobody');
  assert.match(await host.run(`${as('nobody')} mariadb -u nobody -e 'SELECT * FROM shop.t' 2>&1 || true`), 'denied');
});

/** The exporter lacks these. */
const OWN = /^mysql_(?:restarts_total|waiting_queries)$/;
/** The readers themselves change these. */
const MOVING =
  /_status_(?:uptime|bytes_|connections$|created_tmp|handlers|que|select_scan|threads_|max_used|open|table_(?:open|locks)|commands|sort|access_denied)/;

test("the series have the names, labels and values of Debian's exporter", async () => {
  await restartAgent('--service mysqld_exporter=off');
  await host.start('exporter', `DATA_SOURCE_NAME='root@unix(${COPY})/' ${process.env['VEDETTE_MYSQLD_EXPORTER']}`);
  const keyOf = ({ instance: _, job: __, port: ___, ...labels }: Record<string, string>) =>
    Object.entries(labels)
      .flatMap(([name, value]) => (value === '' ? [] : `${name}=${value}`))
      .sort()
      .join();
  async function differences(): Promise<string[]> {
    const theirs = new Map<string, number>();
    for (const line of (await host.run('curl -s 127.0.0.1:9104/metrics | grep ^mysql || true')).split('\n')) {
      const sample = readSample(line);
      const labels = typeof sample === 'string' ? '' : readSeries(sample.series);
      if (typeof labels !== 'string' && typeof sample !== 'string')
        theirs.set(keyOf(Object.fromEntries(labels)), sample.value);
    }
    const ours = await query('{__name__=~"mysql_.+",port="3307"}');
    if (ours.length < 100) return [`only ${ours.length} series`];
    return ours.flatMap(({ labels, value }) => {
      const name = labels['__name__'] ?? '';
      const other = theirs.get(keyOf(labels)) ?? Number.NaN;
      const slack = MOVING.test(name) ? 20 + other / 2 : 0;
      return OWN.test(name) || Math.abs(value - other) <= slack ? [] : `${keyOf(labels)}: ${value}, not ${other}`;
    });
  }
  await becomes('the differences', differences, []);
  await host.stop('exporter');
});

test('each kind of wait has its cause', async () => {
  const WRITE = 'UPDATE t SET n = n + 1';
  async function waits(cause: string): Promise<void> {
    await hold(WRITE);
    await causesBecome('mysql_lock_wait_seconds{port="3306"}', `they wait for ${cause}`);
  }
  async function ends(): Promise<void> {
    await endClients();
    await causesBecome('mysql_lock_wait_seconds');
  }
  const sleeping = () => sql("SELECT COUNT(*) FROM information_schema.processlist WHERE state = 'User sleep'");
  for (const [lock, cause] of [
    [`BEGIN; ${WRITE}`, 'a locked row'],
    ['LOCK TABLES t WRITE', 'a locked table'],
    ['FLUSH TABLES WITH READ LOCK', 'the global lock of a backup'],
  ] as const) {
    await sql('GRANT RELOAD ON *.* TO app@localhost');
    await hold(lock);
    await becomes('the lock', sleeping, '1\n');
    await waits(cause);
    await ends();
  }
  await sql('SET GLOBAL rpl_semi_sync_master_timeout = 600000, GLOBAL rpl_semi_sync_master_enabled = 1');
  await waits('a semi-synchronous replica');
  await sql('SET GLOBAL rpl_semi_sync_master_enabled = 0');
  await ends();
});

test('an account at its limit is no trouble until a client is refused', async () => {
  await sql('ALTER USER app@localhost WITH MAX_USER_CONNECTIONS 2');
  await hold('DO 1', 'DO 1');
  await valuesBecome('mysql_account_connections_ratio{port="3306"}', 1);
  await causesBecome('mysql_refusing_connections');
  await host.run(`! ${APP} -e ''`);
  await causesBecome('mysql_refusing_connections', 'logins fail, and the account app has reached its limit');
  await endClients();
  await causesBecome('mysql_refusing_connections');
});

test('a locked account is not taken for one at its limit', async () => {
  await sql('ALTER USER app@localhost ACCOUNT LOCK');
  const causes = async () => {
    await host.run(`! ${APP} -e ''`);
    return (await query('mysql_refusing_connections')).map(({ labels }) => labels['cause']);
  };
  await becomes('the cause', causes, ['logins fail']);
  await sql('ALTER USER app@localhost ACCOUNT UNLOCK');
});

test('a full server is not down, also for an agent that starts then', async () => {
  await sql('ALTER USER app@localhost WITH MAX_USER_CONNECTIONS 0; SET GLOBAL max_connections = 10');
  // The count has the connection of root, which is beyond the limit.
  const count = "mariadb -Ne 'SELECT COUNT(*) FROM information_schema.processlist'";
  const fill = () =>
    host.run(`until [ "$(${count})" = 11 ]; do ${APP} -e 'DO SLEEP(600)' &>/dev/null & sleep 0.2; done`);
  await fill();
  await causesBecome('mysql_refusing_connections', 'it has reached max_connections');
  await host.stop('agent');
  await fill();
  await host.start('agent', AGENT);
  await valuesBecome(`timestamp(mysql_refusing_connections) > bool ${Date.now() / 1000}`, 1);
  await valuesBecome('min_over_time(mysql_up{port="3306"}[1h])', 1);
  await endClients();
  await causesBecome('mysql_refusing_connections');
});

test('a server without free files is not down', async () => {
  const limit = (files: string) => host.run(`${as('mysql')} prlimit --pid $(cat /run/primary.job) --nofile=${files}:`);
  await limit('10');
  await causesBecome('mysql_refusing_connections', 'it cannot open more files');
  await limit('1000');
  await causesBecome('mysql_refusing_connections');
});

test('a full disk, a frozen server and a restart show', async () => {
  await host.run('! cat /dev/zero >/var/lib/mysql/filler');
  // This write hangs in the binary log.
  await hold(`UPDATE t SET n = n + LENGTH('${'a'.repeat(20_000)}')`);
  await valuesBecome(`timestamp(mysql_refusing_writes) > bool ${Date.now() / 1000 + 3}`, 1);
  await causesBecome('mysql_refusing_writes', 'its disk is full');
  await host.run('rm /var/lib/mysql/filler; kill -STOP $(cat /run/primary.job)');
  await valuesBecome('mysql_up{port="3306"}', 0);
  await host.run('kill -KILL $(cat /run/primary.job)');
  await valuesBecome('mysql_slave_status_slave_io_running', 0);
  await startServer('primary', '--log-bin=log');
  await valuesBecome('mysql_restarts_total{port="3306"}', 1);
});

test('over TCP it needs a password, and then the right to read', async () => {
  await sql("CREATE USER watch@localhost IDENTIFIED BY 's3 $cret'");
  await restartAgent('--service mysql.address=127.0.0.1:3306,mysql.user=watch');
  await follow(3306, /needs the password/, 'wrong');
  await follow(3306, /does not accept the password/, 's3 $cret');
  const remedy = async () => (await services()).find(({ port }) => port === 3306)?.remedy ?? '';
  await becomes('the remedy', async () => (await remedy()).startsWith('GRANT'), true);
  await sql(await remedy());
  await host.run('touch /run/agent/services');
  await valuesBecome('mysql_up{port="3306"}', 1);
});

test('a check of the port does not get its host blocked, and is down if something else does', async () => {
  // The server counts no errors of 127.0.0.1.
  await host.run(
    'ip address add 192.0.2.1/32 dev lo; echo 192.0.2.1 own >/run/hosts; mount --bind /run/hosts /etc/hosts',
  );
  await sql("SET GLOBAL max_connect_errors = 2; CREATE USER far@'%' IDENTIFIED BY 'far'", COPY);
  await restartAgent('--run-checks');
  const check = (flags = '') => host.run(`curl -sf 127.0.0.1:7511/api/v1/checks/db ${flags}`);
  await check(`-X PUT --json '{"url": "tcp://192.0.2.1:3307", "every": "1s", "retries": 0}'`);
  await becomes(
    'four runs',
    async () => Number(await host.run('grep -c vedette-check /var/log/copy.log || :')) >= 4,
    true,
  );
  await host.run("mariadb -h 192.0.2.1 -P 3307 -u far -pfar -e ''");
  await host.run('for n in 1 2 3; do head -c 1 </dev/tcp/192.0.2.1/3307; done');
  await becomes('the block', async () => (await check()).includes('error 1129'), true);
});

if (mayMakeHost) test.run();
else console.log('# this user cannot make namespaces, so the tests with MariaDB are left out');
