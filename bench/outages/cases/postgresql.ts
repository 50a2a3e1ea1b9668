// Each case has its own cluster, which Debian's tools make and start.
import { quoted } from '../../machines/commands.ts';
import { type Case, type Host, type Thing, together, withCheck } from '../case.ts';
import {
  background,
  connect,
  connects,
  failsWith,
  fillDisk,
  impatient,
  mountDisk,
  NO_ANSWER,
  signalUnit,
} from '../scripts.ts';

const BIN = '$(echo /usr/lib/postgresql/*/bin)';
const VERSION = 15;
const TEMPLATE = '/var/lib/postgresql/template';
const AS_OWNER = 'setpriv --reuid postgres --regid postgres --init-groups';
const SMALL = ['shared_buffers=4MB', 'fsync=off', 'min_wal_size=2MB', 'max_wal_size=16MB', 'listen_addresses=*'];

const unitOf = (port: number) => `postgresql@${VERSION}-p${port}.service`;
const dataOf = (port: number) => `/srv/p${port}/data`;
const login = (port: number, user: string) => `-h 127.0.0.1 -p ${port} -U ${user}`;
const psql = (port: number, user: string) => `${BIN}/psql -XAtq -v ON_ERROR_STOP=1 ${login(port, user)} shop`;
const asApp = (port: number, sql: string) => `${psql(port, 'app')} -c ${quoted(sql)}`;
const asAdmin = (port: number, sql: string) => `${psql(port, 'postgres')} -c ${quoted(sql)}`;
const order = (port: number) => impatient(asApp(port, 'INSERT INTO orders DEFAULT VALUES'));
const configure = (port: number, setting: string) =>
  `${asAdmin(port, `ALTER SYSTEM SET ${setting}`)}\nsystemctl reload ${unitOf(port)}`;
/** A session that runs the statements, and then stays idle. */
const session = (port: number, sql = '') => background(`{ echo ${quoted(sql)}; sleep 1d; } | ${psql(port, 'app')}`);
const sessions = (port: number, count: number) => `for _ in $(seq ${count}); do ${session(port)}; sleep 0.1; done`;

/** The role for the agent is the one of docs/services.md. */
const PREPARE = `cd /tmp
${AS_OWNER} ${BIN}/initdb -D ${TEMPLATE} --no-sync --wal-segsize=1 --auth-local=peer --auth-host=trust
${AS_OWNER} ${BIN}/pg_ctl -D ${TEMPLATE} -l /tmp/template.log -o '-c fsync=off' start
${AS_OWNER} ${BIN}/psql -v ON_ERROR_STOP=1 <<'END'
CREATE ROLE "vedette-agent" LOGIN IN ROLE pg_monitor;
CREATE ROLE app LOGIN;
CREATE ROLE copier LOGIN REPLICATION;
CREATE DATABASE shop OWNER app STRATEGY file_copy;
\\connect shop
SET ROLE app;
CREATE TABLE orders (id serial PRIMARY KEY, note text);
END
${AS_OWNER} ${BIN}/pg_ctl -D ${TEMPLATE} stop`;

function cluster(port: number, settings: readonly string[] = [], copy = `cp -a ${TEMPLATE} ${dataOf(port)}`): Thing {
  const options = [...SMALL, ...settings].map((setting) => `-o ${quoted(setting)}`).join(' ');
  return {
    names: { port: [`${port}`], unit: [unitOf(port)] },
    setUp: `install -d -o postgres /srv/p${port}
${copy}
pg_createcluster ${VERSION} p${port} --port ${port} --datadir ${dataOf(port)} ${options}
systemctl start ${unitOf(port)}`,
    works: order(port),
    client: order(port),
  };
}

/** A primary, and a replica on the next port. They work if an order arrives at the replica. */
function replicated(port: number, settings: readonly string[] = []): Thing {
  const data = dataOf(port + 1);
  const copy = `${AS_OWNER} ${BIN}/pg_basebackup ${login(port, 'copier')} -D ${data} -R -C -S replica -c fast --no-sync
cp -a ${TEMPLATE}/postgresql.conf ${TEMPLATE}/pg_hba.conf ${TEMPLATE}/pg_ident.conf ${data}`;
  const works = `id=$(${asApp(port, 'INSERT INTO orders DEFAULT VALUES RETURNING id')}); sleep 2
[ "$(${asApp(port + 1, 'SELECT max(id) FROM orders')})" -ge "$id" ] || { echo 'the replica lacks the order'; exit 1; }`;
  return { ...together(cluster(port, settings), cluster(port + 1, [], copy)), works };
}

/** It works if the current file of the WAL reaches the archive. */
function archived(port: number): Thing {
  const primary = cluster(port, ['archive_mode=on', `archive_command=cp %p /srv/p${port}/archive/%f`]);
  const works = `${order(port)}; name=$(${asAdmin(port, 'SELECT pg_walfile_name(pg_switch_wal())')}); sleep 3
ls /srv/p${port}/archive/$name`;
  const client = `${order(port)}; [ $(($(date +%s) % 30)) -ge 5 ] || ${asAdmin(port, 'SELECT pg_switch_wal()')}`;
  return { ...primary, setUp: `install -d -o postgres /srv/p${port}/archive\n${primary.setUp}`, works, client };
}

const ownDisk = (port: number): Thing => ({
  ...cluster(port),
  names: { ...cluster(port).names, mount: [`/srv/p${port}`] },
  setUp: `${mountDisk(`/srv/p${port}`, 'size=80m')}\n${cluster(port).setUp}`,
});
const withoutRole = (port: number): Thing => ({
  ...cluster(port),
  setUp: `${cluster(port).setUp}\n${asAdmin(port, 'DROP ROLE "vedette-agent"')}`,
});
const LARGE_ORDER = "INSERT INTO orders (note) SELECT repeat('x', 1000) FROM generate_series(1, 50)";

const OUTAGES: readonly Case[] = [
  {
    name: 'postgresql-killed',
    kind: 'dead',
    ...withCheck(cluster(5432), 'orders-db', { url: 'tcp://postgresql:5432' }),
    cause: signalUnit(unitOf(5432), 'KILL'),
    symptom: /Connection refused/,
  },
  {
    name: 'postgresql-stopped-without-role',
    kind: 'dead',
    ...withoutRole(5560),
    cause: `systemctl stop ${unitOf(5560)}`,
    symptom: /Connection refused/,
  },
  {
    name: 'postgresql-frozen',
    kind: 'stuck',
    ...cluster(5501),
    cause: signalUnit(unitOf(5501), 'STOP'),
    symptom: NO_ANSWER,
  },
  {
    // A backend that crashes takes all sessions with it. The main process and the unit stay.
    name: 'postgresql-backends-crash',
    kind: 'restarts',
    ...cluster(5502),
    works: asApp(5502, 'SELECT pg_sleep(16)'),
    cause: background(
      `while :; do ${asAdmin(5502, "COPY (SELECT 1) TO PROGRAM 'kill -KILL $(ps -o ppid= -p $$)'")}; sleep 15; done`,
    ),
    symptom: /crash of another server process|recovery mode|closed the connection/,
  },
  {
    name: 'postgresql-connections-leak',
    kind: 'full',
    ...cluster(5503, ['max_connections=20']),
    cause: sessions(5503, 25),
    symptom: /remaining connection slots|too many clients/,
  },
  {
    name: 'postgresql-database-limit',
    kind: 'full',
    ...cluster(5504),
    cause: `${asAdmin(5504, 'ALTER DATABASE shop CONNECTION LIMIT 5')}\n${sessions(5504, 8)}`,
    symptom: /too many connections for database/,
  },
  {
    name: 'postgresql-disk-fills',
    kind: 'full',
    ...ownDisk(5505),
    works: impatient(asApp(5505, LARGE_ORDER)),
    client: impatient(asApp(5505, LARGE_ORDER)),
    cause: `${fillDisk('/srv/p5505')}\n${background(`while sleep 1; do cat /dev/zero >>/srv/p5505/debug.log; done`)}`,
    // The server may crash and recover, again and again.
    symptom: /No space left|could not write|Connection refused|server closed the connection|database system is/,
  },
  {
    name: 'postgresql-left-read-only',
    kind: 'refuses',
    ...cluster(5506),
    cause: configure(5506, 'default_transaction_read_only = on'),
    symptom: /read-only transaction/,
  },
  {
    name: 'postgresql-hba-overwritten',
    kind: 'refuses',
    ...cluster(5514),
    cause: `echo 'local all postgres peer' >/etc/postgresql/${VERSION}/p5514/pg_hba.conf
systemctl reload ${unitOf(5514)}`,
    symptom: /no pg_hba.conf entry/,
  },
  {
    name: 'postgresql-standby-gone',
    kind: 'stuck',
    ...cluster(5507),
    cause: configure(5507, "synchronous_standby_names = 'standby1'"),
    symptom: NO_ANSWER,
  },
  {
    // A migration waits for a forgotten transaction, and everybody else waits for the migration.
    name: 'postgresql-migration-blocked',
    kind: 'stuck',
    ...cluster(5508),
    cause: `${session(5508, 'BEGIN; SELECT count(*) FROM orders;')}; sleep 2
${session(5508, 'ALTER TABLE orders ADD paid boolean;')}`,
    symptom: NO_ANSWER,
  },
  {
    name: 'postgresql-archive-unwritable',
    kind: 'falls behind',
    ...archived(5509),
    cause: 'chmod 555 /srv/p5509/archive',
    symptom: /No such file/,
  },
  {
    name: 'postgresql-replica-locked-out',
    kind: 'falls behind',
    ...replicated(5510),
    cause: `${asAdmin(5510, 'ALTER ROLE copier NOLOGIN')}
${asAdmin(5510, 'SELECT pg_terminate_backend(pid) FROM pg_stat_replication')}`,
    symptom: /the replica lacks/,
  },
  {
    name: 'postgresql-replay-left-paused',
    kind: 'falls behind',
    ...replicated(5512),
    cause: asAdmin(5513, 'SELECT pg_wal_replay_pause()'),
    symptom: /the replica lacks/,
  },
];

const HARMLESS: readonly Case[] = [
  {
    name: 'postgresql-reload-and-restart',
    kind: 'harmless',
    ...cluster(5520),
    cause: `started=$(${asApp(5520, 'SELECT pg_postmaster_start_time()')})
${configure(5520, "work_mem = '5MB'")}; sleep 20
[ "$(${asApp(5520, 'SHOW work_mem')})" = 5MB ]
systemctl restart ${unitOf(5520)}
[ "$(${asApp(5520, 'SELECT pg_postmaster_start_time()')})" != "$started" ]`,
  },
  {
    name: 'postgresql-backups',
    kind: 'harmless',
    ...archived(5521),
    cause: `${BIN}/pg_dump ${login(5521, 'app')} shop | grep 'COPY public.orders'
${BIN}/pg_basebackup ${login(5521, 'copier')} -D /srv/p5521/backup -c fast --max-rate=$((40000 / LASTS + 32))k
${BIN}/pg_verifybackup /srv/p5521/backup`,
  },
  {
    name: 'postgresql-long-report',
    kind: 'harmless',
    ...cluster(5522),
    cause: `${psql(5522, 'app')} -c "SELECT count(*), pg_sleep($LASTS) FROM orders"`,
  },
  {
    name: 'postgresql-quick-migration',
    kind: 'harmless',
    ...cluster(5523),
    cause: `${asApp(5523, 'ALTER TABLE orders ADD paid boolean; SELECT pg_sleep(8)')}
${asApp(5523, 'SELECT count(paid) FROM orders')}`,
  },
  {
    name: 'postgresql-idle-pool',
    kind: 'harmless',
    ...cluster(5524, ['max_connections=20']),
    cause: `${sessions(5524, 10)}; sleep 10
[ "$(${asApp(5524, "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app' AND state = 'idle'")})" -ge 10 ]`,
  },
  {
    // Nobody writes to its primary.
    name: 'postgresql-read-only-replica',
    kind: 'harmless',
    ...replicated(5525),
    client: asApp(5526, 'SELECT count(*) FROM orders'),
    cause: failsWith(asApp(5526, 'DELETE FROM orders'), 'read-only transaction'),
  },
  {
    name: 'postgresql-gets-connected',
    kind: 'harmless',
    ...withoutRole(5561),
    cause: `${failsWith(connect('postgresql:5561'), 'nothing was changed')}\n${connects('postgresql:5561')}`,
  },
];

export const postgresql: Host = { name: 'postgresql', prepare: PREPARE, cases: [...OUTAGES, ...HARMLESS] };
