// The queries of one reading of MySQL or MariaDB. None reads a table of the application, or the text of a statement.
import { diskSize } from '../../../../base/stores/disk/disk-size.ts';
import { limits } from '../../../../../core/base/limits.ts';
import { type Row, ServerError } from '../../../../../core/host/services/mysql-packets.ts';
import { addChannels, addFigures, figuresOf, VARIABLES } from '../../../../../core/host/services/mysql-page.ts';
import { MysqlTroubles } from '../../../../../core/host/services/mysql-troubles.ts';
import { Page } from '../../../../../core/host/services/page.ts';
import type { Access } from '../reader.ts';
import type { MysqlClient } from './mysql-client.ts';

const { statementMs, failedEveryReadings } = limits.services;
export const LACKS_PRIVILEGE = 1227;
/** A table or a column is forbidden or unknown. */
const LASTING = [1054, 1142, 1143, 1146];

const SETTINGS = `SHOW GLOBAL VARIABLES WHERE Variable_name IN ('datadir', '${VARIABLES.join("', '")}')`;
/** A replica's threads wait during its backup, which shows as lag. */
const SESSIONS = `SELECT user, state, COUNT(*) AS count, MAX(time) AS seconds FROM information_schema.processlist
  WHERE id <> CONNECTION_ID() AND user NOT IN ('system user', 'unauthenticated user') AND command <> 'Daemon' GROUP BY user, state`;
const ROW_WAITS = `SELECT SUM(trx_state = 'LOCK WAIT') AS count, MAX(TIMESTAMPDIFF(SECOND, trx_wait_started, NOW())) AS seconds,
  MAX(TIMESTAMPDIFF(SECOND, trx_started, NOW())) AS oldest FROM information_schema.innodb_trx WHERE trx_lock_structs > 0`;
const ACCOUNTS =
  'SELECT user AS user, MAX(max_user_connections) AS most FROM mysql.user WHERE max_user_connections > 0 GROUP BY user';

/** Many errors end with the number of the system's error. */
export const lacksFiles = ({ message }: ServerError): boolean => /(?:errcode|errno):? 2[34]\b/i.test(message);

export const isMariadb = (version: string): boolean => /mariadb/i.test(version);

/** Returns 101106 for 10.11.6. */
export const versionNumber = (version: string): number =>
  (/^(\d+)\.(\d+)\.(\d+)/.exec(version) ?? []).slice(1).reduce((sum, part) => sum * 100 + Number(part), 0);

function channelsQuery(version: string): string {
  if (isMariadb(version)) return 'SHOW ALL SLAVES STATUS';
  return versionNumber(version) >= 80_022 ? 'SHOW REPLICA STATUS' : 'SHOW SLAVE STATUS';
}

const createTroubles = () => new MysqlTroubles();
/** A file system that hangs must not get one call after another. */
const createDiskCall = (): { pending?: Promise<number> | undefined } => ({});

/** The server of an address from the settings may have other files than this host. */
async function freeBytesOf(access: Access, directory: string | null | undefined): Promise<number> {
  const call = access.kept(createDiskCall);
  if (!directory || access.found.owner === undefined) return Number.NaN;
  return (call.pending ??= diskSize(directory)
    .then(
      ({ availableBytes, totalBytes }) => (totalBytes > 0 ? availableBytes : Number.NaN),
      () => Number.NaN,
    )
    .finally(() => (call.pending = undefined)));
}

/** Prepares a connection that has logged in. Returns a function that reads one page. */
export async function beginReading(client: MysqlClient, access: Access): Promise<() => Promise<string>> {
  const seconds = statementMs / 1_000;
  const timeout = isMariadb(client.version) ? `max_statement_time = ${seconds}` : `max_execution_time = ${statementMs}`;
  // The start of a wait is in the time zone of the system.
  await client.query(
    `SET autocommit = 1, time_zone = 'SYSTEM', wait_timeout = 3600, lock_wait_timeout = ${seconds}, ${timeout}`,
  );
  /** The number of the reading at which a query that has failed is tried again. */
  const pausedUntil = new Map<string, number>();
  let readings = 0;
  let isOutOfFiles = false;

  /** A query that is too slow, is forbidden, or gets no temporary table costs only its own series. */
  async function rowsOf(what: string, sql: string): Promise<Row[]> {
    if (readings < (pausedUntil.get(sql) ?? 0)) return [];
    try {
      return await client.query(sql);
    } catch (error) {
      if (!(error instanceof ServerError) || error.number === LACKS_PRIVILEGE) throw error;
      isOutOfFiles ||= lacksFiles(error);
      if (LASTING.includes(error.number)) pausedUntil.set(sql, readings + failedEveryReadings);
      access.warn(`${what} are left out: ${error.message}`);
      return [];
    }
  }

  return async () => {
    isOutOfFiles = false;
    const status = figuresOf(await client.query('SHOW GLOBAL STATUS'));
    const at = access.now();
    const settings = await client.query(SETTINGS);
    const variables = figuresOf(settings);
    const page = new Page();
    addFigures(page, status, variables);
    addChannels(page, await rowsOf('the series of replication', channelsQuery(client.version)));
    // This query stops InnoDB's locking for a moment. The first one shows whether the account may see the sessions of others.
    const mayWait = readings === 0 || status.get('innodb_row_lock_current_waits') !== 0;
    const rowWaits = mayWait ? await rowsOf('the waits for rows', ROW_WAITS) : [];
    const sessions = await rowsOf('the waits for tables', SESSIONS);
    const accounts = await rowsOf('the limits of accounts', ACCOUNTS);
    readings++;
    const directory = settings.find((row) => row['variable_name'] === 'datadir')?.['value'];
    if (directory) access.storesIn(directory);
    const freeBytes = await freeBytesOf(access, directory);
    access.kept(createTroubles).add(page, {
      status,
      variables,
      sessions,
      rowWaits,
      accounts,
      freeBytes,
      isOutOfFiles,
      worked: access.worked,
      at,
    });
    return page.text;
  };
}
