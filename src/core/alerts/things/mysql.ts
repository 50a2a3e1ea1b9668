// The built-in rules about MySQL and MariaDB. entry.ts has their invariants.
import { down, NEARLY_FULL, REFUSES, RESTARTS, type Entries, OF_SERVICE, sharing } from './entry.ts';

const MYSQL = 'MySQL {labels.port} on {host}';
const SERVER = 'on (instance, job, port)';
const status = (name: string) => `mysql_global_status_${name}`;
const variable = (name: string) => `mysql_global_variables_${name}`;
/** For MySQL 8.4, mysqld_exporter has the new words in its names. */
const either = (query: string) =>
  `(${query} or ${query.replaceAll('_status_slave_', '_status_replica_').replaceAll('_master', '_source')})`;
/** Keeps an alert whose beginning has left the range of its query. */
const firing = (rule: string) => `last_over_time(ALERTS{alertname="${rule}", alertstate="firing"}[15m])`;

/** A reading of the agent has the cause. The exporter gets in only with the last connection, or with the one for administrators. */
const REFUSING = `(mysql_refusing_connections or (${status('threads_connected')} >= ${variable('max_connections')} unless mysql_restarts_total))`;
const READ_ONLY = variable('read_only');
const IO = either('mysql_slave_status_slave_io_running');
const SQL = either('mysql_slave_status_slave_sql_running');
const IO_ERROR = 'mysql_slave_status_last_io_errno';
/** The primary is unreachable, stopping or full. The replica tries again, by default once a minute. */
const CONNECTING = `(${IO_ERROR} >= 2000 < 3000 or ${IO_ERROR} >= 1158 <= 1161 or ${IO_ERROR} == 1053 or ${IO_ERROR} == 1040)`;
const STOPPED = `(${SQL} == 0 or (${IO} == 0 unless ${CONNECTING}))`;
const WAS_RUNNING = either('max_over_time(mysql_slave_status_slave_sql_running[15m])');
const HAS_ERROR = `${IO_ERROR} + mysql_slave_status_last_sql_errno > 0`;

/** The exporter has only the number of waits. They are long if there always are some, and few begin or end. */
const standsStill = (waiting: string, passing: string) =>
  `5 * min_over_time(${status(waiting)}[45s]) > increase(${status(passing)}[45s])`;
const EXPORTER_SHOWS_WAITS = [
  standsStill('innodb_row_lock_current_waits', 'innodb_row_lock_waits'),
  either(standsStill('rpl_semi_sync_master_wait_sessions', 'rpl_semi_sync_master_yes_tx')),
  'max without (command, state) (min_over_time(mysql_info_schema_processlist_seconds{state=~"(?i)waiting.for.(table.flush|(.*metadata|table.level|global.read|backup|commit).lock)"}[45s])) > 2',
].join(' or ');

const SHARED = {
  ...OF_SERVICE,
  service: 'mysql',
  usualPorts: ['3306', '9104'],
  upMetric: 'mysql_up',
  since: 'release-0.4',
} as const;

export const OF_MYSQL: Entries = sharing(SHARED, {
  'mysql-down': {
    ...down('MySQL', SHARED.upMetric),
    // Some exporters could never log in, and the upgrade that brings this rule must page nobody.
    needsSeenUp: true,
  },
  'mysql-restarting': {
    ...RESTARTS,
    promql: `changes(mysql_restarts_total[5m]) or resets(${status('uptime')}[5m])`,
    words: 'MySQL has restarted more than {n} times in 5 min',
    message: `${MYSQL} restarts again and again`,
    why: 'Each restart ends all sessions, and empties its cache. Look at its log, and for a lack of memory.',
  },
  'mysql-refuses-connections': {
    ...REFUSES,
    promql: REFUSING,
    knowsCause: true,
    words: 'MySQL refuses connections',
    message: `${MYSQL} refuses connections: {labels.cause}`,
    why: 'New clients get an error. SHOW PROCESSLIST shows who holds the connections. End idle ones, use a pool, or raise the limit.',
  },
  'mysql-connections-full': {
    ...NEARLY_FULL,
    promql: `(${status('threads_connected')} / ${variable('max_connections')} or mysql_account_connections_ratio) unless ${SERVER} ${REFUSING}`,
    words: 'MySQL uses more than {share} of its connections',
    message: `${MYSQL} uses {value} of its connections: {labels.limit}`,
    why: 'At the limit of the server or of an account, it refuses new clients. SHOW PROCESSLIST shows who holds them. Use a pool, or raise the limit.',
  },
  'mysql-refuses-statements': {
    ...REFUSES,
    promql: `${status('prepared_stmt_count')} / (${variable('max_prepared_stmt_count')} > 0)`,
    unit: 'share',
    threshold: 0.98,
    recover: 0.9,
    words: 'MySQL holds more than {share} of the prepared statements that it allows',
    message: `${MYSQL} refuses to prepare statements`,
    why: 'At max_prepared_stmt_count, queries with parameters fail. A client does not close its statements: restart it, or raise the limit.',
  },
  'mysql-files-full': {
    // The cache of tables may fill most of the limit by design.
    promql: `(${status('open_files')} + ${status('innodb_num_open_files')} + ${status('threads_connected')}) / ${variable('open_files_limit')} unless ${SERVER} mysql_refusing_connections`,
    unit: 'share',
    threshold: 0.95,
    recover: 0.9,
    for: '20s',
    means: 'full',
    words: 'MySQL uses more than {share} of its open files',
    message: `${MYSQL} runs out of open files`,
    why: 'At the limit it cannot open tables, or accept clients. Raise open_files_limit, and LimitNOFILE of its unit.',
  },
  'mysql-refuses-writes': {
    ...REFUSES,
    promql: 'mysql_refusing_writes',
    holdsBack: ['mysql-queries-blocked', 'mysql-connections-full'],
    knowsCause: true,
    needsDisk: true,
    words: 'MySQL takes no writes',
    message: `${MYSQL} takes no writes: {labels.cause}`,
    why: 'Writes hang or fail. Free its disk, for example with PURGE BINARY LOGS. If it is read-only on purpose, delete its file in the folder `services` of the agent.',
  },
  'mysql-read-only': {
    ...REFUSES,
    // A member of a group becomes read-only when another one is elected.
    promql: `${READ_ONLY} == 1 and ${SERVER} (min_over_time(${READ_ONLY}[15m]) == 0 or ${firing('mysql-read-only')}) unless ${SERVER} (${IO} or ${variable('group_replication_single_primary_mode')} == 1)`,
    words: 'MySQL has become read-only, and is no replica',
    message: `${MYSQL} refuses writes: it has become read-only`,
    why: 'Its clients can store nothing. If it is still the primary, run SET GLOBAL read_only = 0. Otherwise make it a replica.',
  },
  'mysql-galera-not-ready': {
    ...REFUSES,
    // MariaDB also has the first metric without Galera.
    promql: `${status('wsrep_ready')} == 0 and ${variable('wsrep_on')} == 1`,
    words: 'A node of Galera is not ready',
    message: `${MYSQL} refuses queries: it is no working member of its Galera cluster`,
    why: 'It has lost the majority of the nodes, or is still joining. Look at wsrep_cluster_status, and at the network between the nodes.',
  },
  'mysql-queries-blocked': {
    promql: `mysql_lock_wait_seconds > 20 or ((${EXPORTER_SHOWS_WAITS}) unless mysql_waiting_queries)`,
    for: '8s',
    holdsBack: ['mysql-connections-full'],
    knowsCause: true,
    means: 'stuck',
    needsDisk: true,
    words: 'Queries have been waiting for a lock or a replica for more than 20 s',
    message: `Queries hang in ${MYSQL}: {labels.cause}`,
    why: 'Their clients wait, or time out. SHOW PROCESSLIST and information_schema.innodb_trx show who has the lock: often a migration, a backup, or a transaction that was left open.',
  },
  'mysql-replication-stopped': {
    // A promoted replica may keep its stopped channel for years.
    promql: `${STOPPED} and (${HAS_ERROR} or ${WAS_RUNNING} == 1) or ${STOPPED} and ${SERVER} (${READ_ONLY} == 1 or ${firing('mysql-replication-stopped')})`,
    for: '30s',
    words: 'A thread of a replica has stopped',
    message: `${MYSQL} has stopped replicating from its primary {labels.master_host}: {labels.connection_name}: {labels.channel_name}`,
    why: 'Its clients read old data, and a failover would lose changes. SHOW REPLICA STATUS has the error. If it is no replica any more, run RESET REPLICA ALL.',
  },
  'mysql-replica-cut-off': {
    // With the port as a label, the alert of a primary that is down holds this one back.
    promql: `count_values without () ("master_port", ${either('mysql_slave_status_master_port')} and ${IO} == 0 and ${CONNECTING} and ${SQL} == 1)`,
    for: '90s',
    holdsBack: ['mysql-replica-late'],
    words: 'A replica cannot reach its primary',
    message: `${MYSQL} has lost its primary {labels.master_host}: {labels.connection_name}: {labels.channel_name}`,
    why: 'Its clients read old data, and a failover would lose changes. Last_IO_Error in SHOW REPLICA STATUS has the reason.',
  },
  'mysql-replica-late': {
    promql: `${either('mysql_slave_status_seconds_behind_master')} - mysql_slave_status_sql_delay`,
    unit: 's',
    threshold: 60,
    recover: 20,
    for: '1m',
    means: 'behind',
    words: 'A replica is more than {n} s behind, beyond its deliberate delay',
    message: `${MYSQL} is {value} behind its primary {labels.master_host}: {labels.connection_name}: {labels.channel_name}`,
    why: 'Its clients read old data, and a failover takes long. Look for a slow disk, a large transaction, a lock, or a table without a primary key.',
  },
});
