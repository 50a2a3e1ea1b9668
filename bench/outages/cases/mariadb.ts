// Each case has its own server, with its own file of options and its own unit.
import { quoted } from '../../machines/commands.ts';
import { type Case, type Host, type Thing, together, withCheck } from '../case.ts';
import { background, failsWith, file, impatient, NO_ANSWER, signalUnit, startUnit } from '../scripts.ts';

const TEMPLATE = '/var/lib/mysql-template';
const SMALL = [
  'innodb-buffer-pool-size=8M',
  'innodb-log-file-size=4M',
  'innodb-log-buffer-size=2M',
  'innodb-use-native-aio=0',
  'aria-pagecache-buffer-size=1M',
  'key-buffer-size=1M',
  'skip-name-resolve',
];

const unitOf = (port: number) => `mariadb-${port}`;
const socketOf = (port: number) => `/run/mysqld/${port}.sock`;
const login = (port: number) => `--no-defaults -h 127.0.0.1 -P ${port} -u app -papp`;
const app = (port: number) => `mariadb ${login(port)} -N shop`;
const admin = (port: number) => `mariadb --no-defaults -S ${socketOf(port)} -N shop`;
const asApp = (port: number, sql: string) => `${app(port)} -e ${quoted(sql)}`;
export const asAdmin = (port: number, sql: string): string => `${admin(port)} -e ${quoted(sql)}`;
const ORDER = 'INSERT INTO orders VALUES ()';
/** A session that runs the statements, and then stays idle. */
const session = (client: string, sql = '') => background(`{ echo ${quoted(sql)}; sleep 1d; } | ${client}`);
const sessions = (port: number, count: number) => `for _ in $(seq ${count}); do ${session(app(port))}; sleep 0.1; done`;
/** Four clients repeat the statements, so some always wait. */
const takingTurns = (port: number, sql: string) =>
  `for _ in 1 2 3 4; do yes ${quoted(sql)} | timeout $LASTS ${app(port)} >/dev/null & done`;

/** The account for the agent is the one of docs/services.md. */
const PREPARE = `${file(
  '/tmp/shop.sql',
  `FLUSH PRIVILEGES;
CREATE USER 'vedette-agent'@localhost IDENTIFIED VIA unix_socket;
GRANT PROCESS, SLAVE MONITOR ON *.* TO 'vedette-agent'@localhost;
GRANT SELECT (User, max_user_connections) ON mysql.user TO 'vedette-agent'@localhost;
CREATE DATABASE shop;
CREATE TABLE shop.orders (id int AUTO_INCREMENT PRIMARY KEY, note text);
GRANT ALL ON shop.* TO app@'%' IDENTIFIED BY 'app';
GRANT REPLICATION SLAVE ON *.* TO copier@'%' IDENTIFIED BY 'copier';`,
)}
mariadb-install-db --no-defaults --user=mysql --datadir=${TEMPLATE} --skip-test-db --extra-file=/tmp/shop.sql \\
  ${SMALL.map((option) => `--${option}`).join(' ')}`;

function server(port: number, options: readonly string[] = []): Thing {
  const config = `/etc/mysql/${port}.cnf`;
  const own = [`port=${port}`, `socket=${socketOf(port)}`, `datadir=/srv/m${port}`, `server-id=${port}`];
  const unit = [`ExecStart=/usr/sbin/mariadbd --defaults-file=${config}`, 'Type=notify', 'User=mysql'];
  const works = impatient(asApp(port, ORDER));
  return {
    names: { port: [`${port}`], unit: [`${unitOf(port)}.service`] },
    setUp: `cp -a ${TEMPLATE} /srv/m${port}
${file(config, ['[mysqld]', ...own, ...SMALL, ...options].join('\n'))}
${startUnit(unitOf(port), [...unit, 'LimitNOFILE=32768', 'TimeoutStartSec=300'])}`,
    works,
    client: works,
  };
}

export { server as mariadbServer };

/** A primary, and a replica on the next port. They work if an order arrives at the replica. */
function replicated(port: number): Thing {
  const pair = together(server(port, ['log-bin=binlog']), server(port + 1, ['read-only']));
  const source = `MASTER_HOST='127.0.0.1', MASTER_PORT=${port}, MASTER_USER='copier', MASTER_PASSWORD='copier'`;
  return {
    ...pair,
    setUp: `${pair.setUp}\n${asAdmin(port + 1, `CHANGE MASTER TO ${source}; START SLAVE`)}`,
    works: `id=$(${asApp(port, `${ORDER} RETURNING id`)}); sleep 2
[ -n "$(${app(port + 1)} -e "SELECT id FROM orders WHERE id = $id")" ] || { echo 'the replica lacks the order'; exit 1; }`,
  };
}

const OUTAGES: readonly Case[] = [
  {
    name: 'mariadb-killed',
    kind: 'dead',
    ...withCheck(server(3306), 'shop-db', { url: 'tcp://mariadb:3306' }),
    cause: signalUnit(unitOf(3306), 'KILL'),
    symptom: /Can't connect/,
  },
  {
    name: 'mariadb-connections-leak',
    kind: 'full',
    ...server(3401, ['max-connections=15']),
    cause: sessions(3401, 20),
    symptom: /Too many connections/,
  },
  {
    name: 'mariadb-user-limit',
    kind: 'full',
    ...server(3402, ['max-user-connections=5']),
    cause: sessions(3402, 8),
    symptom: /max_user_connections/,
  },
  {
    name: 'mariadb-left-read-only',
    kind: 'refuses',
    ...server(3403),
    cause: asAdmin(3403, 'SET GLOBAL read_only = 1'),
    symptom: /--read-only/,
  },
  {
    name: 'mariadb-backup-keeps-lock',
    kind: 'stuck',
    ...server(3404),
    cause: session(admin(3404), 'FLUSH TABLES WITH READ LOCK;'),
    symptom: NO_ANSWER,
  },
  {
    name: 'mariadb-forgotten-transaction',
    kind: 'stuck',
    ...server(3405),
    cause: session(app(3405), 'BEGIN; SELECT * FROM orders FOR UPDATE;'),
    symptom: NO_ANSWER,
  },
  {
    // Somebody writes to the replica, and a later row of the primary has the same key.
    name: 'mariadb-replica-conflict',
    kind: 'falls behind',
    ...replicated(3406),
    cause: `${asAdmin(3407, 'INSERT INTO orders (id) VALUES (1000)')}
${asApp(3406, 'INSERT INTO orders (id) VALUES (1000)')}`,
    symptom: /the replica lacks/,
  },
  {
    name: 'mariadb-replica-locked-out',
    kind: 'falls behind',
    ...replicated(3408),
    cause: asAdmin(3408, "SET sql_log_bin = 0; ALTER USER copier@'%' IDENTIFIED BY 'new'; KILL USER copier"),
    symptom: /the replica lacks/,
  },
];

const HARMLESS: readonly Case[] = [
  {
    name: 'mariadb-restart',
    kind: 'harmless',
    ...server(3420),
    cause: `${asAdmin(3420, 'SET GLOBAL max_connections = 99')}
systemctl restart ${unitOf(3420)}
[ "$(${asAdmin(3420, 'SELECT @@max_connections')})" != 99 ]`,
  },
  {
    name: 'mariadb-dump-and-long-report',
    kind: 'harmless',
    ...server(3421),
    cause: `mariadb-dump ${login(3421)} --single-transaction shop | grep 'Dump completed'
${app(3421)} -e "BEGIN; SELECT count(*), sleep($LASTS) FROM orders; COMMIT"`,
  },
  {
    name: 'mariadb-busy-row',
    kind: 'harmless',
    ...server(3424),
    cause: `${takingTurns(3424, 'BEGIN; SELECT id FROM orders WHERE id = 1 FOR UPDATE; DO sleep(0.3); COMMIT;')}; wait
[ $(${asAdmin(3424, "SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_waits'")} | cut -f 2) -gt $LASTS ]`,
  },
  {
    name: 'mariadb-busy-table',
    kind: 'harmless',
    ...server(3425),
    // On the table of orders, these locks would starve all other clients.
    cause: `${asApp(3425, 'CREATE TABLE tickets LIKE orders')}
${takingTurns(3425, 'LOCK TABLES tickets WRITE; INSERT INTO tickets VALUES (); DO sleep(0.3); UNLOCK TABLES;')}
sleep 10; ${asAdmin(3425, 'SHOW PROCESSLIST')} | grep 'Waiting for table'; wait`,
  },
  {
    name: 'mariadb-read-only-replica',
    kind: 'harmless',
    ...replicated(3422),
    cause: failsWith(asApp(3423, ORDER), 'read-only'),
  },
];

export const mariadb: Host = { name: 'mariadb', prepare: PREPARE, cases: [...OUTAGES, ...HARMLESS] };
