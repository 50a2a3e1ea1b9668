// The queries that tell whether PostgreSQL does its work. postgres_exporter has none of these series. Most exist only while something is
// wrong, and their label `cause` is a part of the alert's message.
import { cached } from '../../../../../core/base/cached.ts';
import type { Millis } from '../../../../../core/base/ids.ts';
import { limits } from '../../../../../core/base/limits.ts';
import { ErrorSpell } from '../../../../../core/host/services/error-spell.ts';
import type { Query, Row } from './postgresql-queries.ts';

export const AT_MAX_CONNECTIONS = 'it has reached max_connections';

const secondsSince = (time: string): string => `extract(epoch FROM now() - ${time})`;
/** A setting that this version lacks counts as empty. */
const setting = (name: string): string => `coalesce(current_setting('${name}', true), '')`;

/** A limit of 0 locks all clients out, and one of 1 lets jobs take turns. */
const CONNECTIONS = `WITH clients AS (SELECT datid, usesysid FROM pg_stat_activity WHERE backend_type = 'client backend')
  SELECT NULL AS datname, NULL AS rolname, NULL AS "limit", count(*)::float / (${setting('max_connections')}::int -
    ${setting('superuser_reserved_connections')}::int - ('0' || ${setting('reserved_connections')})::int) AS connections_ratio FROM clients
  UNION ALL SELECT datname::text, NULL, 'the limit of the database ' || datname, count(*)::float / datconnlimit
    FROM pg_database d JOIN clients ON datid = d.oid WHERE datconnlimit > 1 GROUP BY datname, datconnlimit
  UNION ALL SELECT NULL, rolname::text, 'the limit of the role ' || rolname, count(*)::float / rolconnlimit FROM pg_roles r JOIN clients ON usesysid = r.oid
    WHERE rolconnlimit > 1 AND NOT rolsuper AND rolname <> current_user GROUP BY rolname, rolconnlimit`;

/** Version 14 counts the clients that a database refuses. None counts those that a role's limit refuses. */
const DATABASE_LIMITS = `SELECT d.datname, numbackends >= datconnlimit AS is_full, sessions_fatal
  FROM pg_database d JOIN pg_stat_database ON datid = d.oid WHERE datconnlimit > 1`;

/** A pool may be as large as the limit, so only errors show that somebody suffers. */
function onlyWithRefusals(): (rows: readonly Row[], now: Millis) => Row[] {
  let spells = new Map<unknown, ErrorSpell>();
  return (rows, now) => {
    spells = new Map(rows.map(({ datname }) => [datname, cached(spells, datname, () => new ErrorSpell())]));
    return rows.flatMap(({ datname, is_full: isFull, sessions_fatal: errors }) => {
      const spell = spells.get(datname)?.note(Number(errors), now);
      const cause = `it has reached the limit of the database ${String(datname)}`;
      return isFull === true && (spell?.hasRisen || spell?.goesOn) ? { datname, cause, connections: 1 } : [];
    });
  };
}

const STANDBYS = setting('synchronous_standby_names');
const LACKS_STANDBY = `${STANDBYS} <> '' AND NOT pg_is_in_recovery() AND (
  EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query_start < now() - interval '5 s')
  OR ${setting('synchronous_commit')} NOT IN ('off', 'local')
    AND (SELECT count(*) FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum'))
      < coalesce(substring(${STANDBYS} FROM '(?i)^\\s*(?:any|first)?\\s*(\\d+)\\s*\\(')::int, 1))`;

/** A standby that has a primary is read-only by design, also after a failover. The settings of the agent's own role do not count. */
const READ_ONLY = `SELECT NULL AS datname, 'it has become a standby without a primary' AS cause, pg_is_in_recovery() AS is_refusing
    WHERE NOT pg_is_in_recovery() OR ${setting('primary_conninfo')} || ${setting('restore_command')} = ''
      AND current_setting('primary_conninfo', true) IS NOT NULL
  UNION ALL SELECT NULL, 'it has become read-only', setting::bool FROM pg_settings
    WHERE name = 'default_transaction_read_only' AND source NOT IN ('user', 'database', 'database user') AND NOT pg_is_in_recovery()
  UNION ALL SELECT datname::text, 'the database ' || datname || ' has become read-only',
    EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) c WHERE setdatabase = d.oid AND setrole = 0
      AND c ~* '^default_transaction_read_only=(on|t|y|1)')
    FROM pg_database d WHERE NOT datistemplate AND NOT pg_is_in_recovery()`;

const IS_LOCKED_OUT = 'NOT rolcanlogin OR rolconnlimit = 0 OR coalesce(rolvaliduntil < now(), false)';

/** A role counts only if it had a session at the reading before. Others are locked out when nobody needs them any more. */
const CLOSED = `SELECT datname::text, NULL AS rolname, 'the database ' || datname || ' has been closed' AS cause,
    NOT datallowconn OR datconnlimit = 0 AS is_refusing FROM pg_database WHERE NOT datistemplate
  UNION ALL SELECT NULL, rolname::text, 'the role ' || rolname || ' may no longer log in', ${IS_LOCKED_OUT} FROM pg_roles r
    WHERE NOT rolsuper AND (${IS_LOCKED_OUT} OR r.oid IN (SELECT usesysid FROM pg_stat_activity WHERE backend_type = 'client backend'))`;

/** They are one query, because a server has one set of what has worked. */
const REFUSALS = `SELECT 'writes' AS what, datname, NULL AS rolname, cause, is_refusing FROM (${READ_ONLY}) w
  UNION ALL SELECT 'connections', * FROM (${CLOSED}) c`;

/** What the agent has never seen working is meant to be read-only, or closed. */
function onlyOnceWorking(worked: Set<string>): (rows: readonly Row[]) => Row[] {
  return (rows) => {
    const known = rows.filter((row) => row['is_refusing'] === false || worked.has(String(row['cause'])));
    worked.clear();
    for (const row of known) worked.add(String(row['cause']));
    return known.flatMap<Row>(({ is_refusing: isRefusing, what, ...row }) =>
      isRefusing ? { ...row, [String(what)]: 1 } : [],
    );
  };
}

/** These waits are by design: for an advisory lock, of CREATE INDEX CONCURRENTLY for old transactions, and of VACUUM for another one. */
const LOCK_WAITS = `SELECT datname, ${secondsSince('since')} AS seconds,
    (SELECT min(xact_start)::text FROM pg_stat_activity b WHERE b.pid = ANY (blockers)) AS blocker,
    (SELECT ${secondsSince('min(state_change)')} FROM pg_stat_activity b WHERE b.pid = ANY (blockers)) AS held
  FROM (SELECT *, pg_blocking_pids(pid) AS blockers FROM (
    SELECT DISTINCT ON (datname) datname, pid, coalesce((to_jsonb(l) ->> 'waitstart')::timestamptz, query_start) AS since
    FROM pg_stat_activity JOIN pg_locks l USING (pid)
    WHERE wait_event_type = 'Lock' AND backend_type = 'client backend' AND NOT granted
      AND locktype NOT IN ('advisory', 'virtualxid') AND mode <> 'ShareUpdateExclusiveLock'
    ORDER BY datname, since) oldest OFFSET 0) waits`;

interface LockWait {
  readonly blocker: unknown;
  readonly seconds: number;
  readonly seenAt: Millis;
}

/**
 * Clients with a timeout give up and return, so many readings find nobody who waits. Once two have found somebody behind the same
 * transaction, the age of its lock counts. That is at least the time since its last statement began or ended.
 */
export function addingUpWaits(): (rows: readonly Row[], now: Millis) => Row[] {
  const waits = new Map<unknown, LockWait>();
  return (rows, now) => {
    for (const [datname, { seenAt }] of waits) if (now - seenAt > limits.services.blockerMs) waits.delete(datname);
    for (const { datname, blocker, seconds, held } of rows) {
      const before = waits.get(datname);
      const goesOn = before !== undefined && blocker !== null && before.blocker === blocker;
      const inAll = goesOn ? Math.max(Number(held), before.seconds + (now - before.seenAt) / 1000) : 0;
      waits.set(datname, { blocker, seconds: Math.max(Number(seconds), inAll), seenAt: now });
    }
    const recent = [...waits].filter(([, { seenAt }]) => now - seenAt <= limits.services.errors.pauseMs);
    return recent.map(([datname, { seconds }]) => ({ datname, seconds: Math.round(seconds) }));
  };
}

const REPLICATION_STOPPED = `SELECT NULL AS slot_name, 'its replay is paused' AS cause, 1 AS stopped
    WHERE CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END
      AND (pg_last_wal_receive_lsn() <= pg_last_wal_replay_lsn()) IS NOT TRUE
  UNION ALL SELECT slot_name::text, 'the slot ' || slot_name || ' has lost WAL that its replica needs', 1
    FROM pg_replication_slots s WHERE to_jsonb(s) ->> 'wal_status' = 'lost'
  UNION ALL SELECT slot_name::text, 'the reader of the slot ' || slot_name || ' does not keep up, so WAL piles up', 1
    FROM pg_replication_slots WHERE active AND NOT temporary AND CASE WHEN NOT pg_is_in_recovery() THEN
      pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn) > ${limits.services.slotWalSizes} * pg_size_bytes(${setting('max_wal_size')}) END`;

/** A worker that fails lives only for a moment. A subscription may disable itself after an error. */
const subscriptions = (errors: string, disablesItself: string): string => `SELECT subname, ${errors} AS errors,
    CASE WHEN subenabled THEN NOT EXISTS (SELECT FROM pg_stat_subscription w WHERE w.subname = s.subname AND received_lsn IS NOT NULL)
      ELSE ${disablesItself} AND ${errors} > 0 END AS is_stopped
  FROM pg_subscription s WHERE NOT pg_is_in_recovery()`;

/** The first copy of a table has its own worker, whose failures show only as errors. */
function onlyFailing(): (rows: readonly Row[], now: Millis) => Row[] {
  let spells = new Map<unknown, ErrorSpell>();
  return (rows, now) => {
    spells = new Map(rows.map(({ subname }) => [subname, cached(spells, subname, () => new ErrorSpell())]));
    return rows.flatMap(({ subname, errors, is_stopped: isStopped }) =>
      spells.get(subname)?.note(Number(errors), now).goesOn === true || isStopped === true
        ? { subname, cause: `the subscription ${String(subname)} fails`, stopped: 1 }
        : [],
    );
  };
}

const OF_SUBSCRIPTIONS = { prefix: 'pg_replication', labels: ['subname', 'cause'], follow: onlyFailing };
const SUBSCRIPTION_ERRORS =
  '(SELECT sum(apply_error_count + sync_error_count) FROM pg_stat_subscription_stats WHERE subid = s.oid)';

export const CONNECTIONS_QUERY: Query = { prefix: 'pg', sql: CONNECTIONS, labels: ['datname', 'rolname', 'limit'] };

export const TROUBLE_QUERIES: readonly Query[] = [
  {
    prefix: 'pg_refusing',
    sql: `SELECT 'commits wait for a synchronous standby' AS cause, 1 AS writes WHERE ${LACKS_STANDBY}`,
    labels: ['cause'],
  },
  { prefix: 'pg_refusing', sql: REFUSALS, labels: ['datname', 'rolname', 'cause'], follow: onlyOnceWorking },
  {
    prefix: 'pg_refusing',
    sql: DATABASE_LIMITS,
    labels: ['datname', 'cause'],
    follow: onlyWithRefusals,
    since: 140_000,
  },
  { prefix: 'pg_lock_wait', sql: LOCK_WAITS, labels: ['datname'], follow: addingUpWaits },
  {
    prefix: 'pg_prepared_xact',
    sql: `SELECT database AS datname, ${secondsSince('min(prepared)')} AS age_seconds FROM pg_prepared_xacts
      WHERE NOT pg_is_in_recovery() GROUP BY 1`,
    labels: ['datname'],
  },
  {
    // After the crash of one backend, the postmaster starts all its processes anew, and keeps its own start time.
    prefix: 'pg_checkpointer',
    sql: `SELECT extract(epoch FROM backend_start) AS start_time_seconds FROM pg_stat_activity WHERE backend_type = 'checkpointer'`,
  },
  {
    // PostgreSQL counts no failure if archive_command hangs, dies by a signal, or exits above 125, as a missing program does.
    prefix: 'pg_archiver',
    sql: `SELECT ${secondsSince('greatest(min(modification), (SELECT last_archived_time FROM pg_stat_archiver))')} AS stalled_seconds
      FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'
        AND (${setting('archive_mode')} = 'always' OR ${setting('archive_mode')} = 'on' AND NOT pg_is_in_recovery()) HAVING count(*) > 0`,
    since: 120_000,
  },
  { prefix: 'pg_replication', sql: REPLICATION_STOPPED, labels: ['slot_name', 'cause'] },
  { ...OF_SUBSCRIPTIONS, sql: subscriptions('0', 'false'), before: 150_000 },
  { ...OF_SUBSCRIPTIONS, sql: subscriptions(SUBSCRIPTION_ERRORS, 'subdisableonerr'), since: 150_000 },
];
