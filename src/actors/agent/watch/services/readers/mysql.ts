// Reads MySQL and MariaDB by their socket, as the agent's own user. The connection stays open, so that the agent still reads a server that has
// no connections left.
import { readFileSync, statSync } from 'node:fs';
import { limits } from '../../../../../core/base/limits.ts';
import { addressOf, listenersOf } from '../../../../../core/host/services/listeners.ts';
import { mysqlOptions, type OptionFiles } from '../../../../../core/host/services/mysql-options.ts';
import { ServerError, WrongPacket } from '../../../../../core/host/services/mysql-packets.ts';
import { AT_MAX_CONNECTIONS, NO_FILE, NO_THREAD, REFUSING } from '../../../../../core/host/services/mysql-troubles.ts';
import { shellWord } from '../../../../../core/host/services/shell.ts';
import { namesIn } from '../../host/files.ts';
import { uidOfFile } from '../owners.ts';
import { type Access, Busy, Full, type Located, type Reader, Refusal } from '../reader.ts';
import { MysqlClient, UnknownPlugin } from './mysql-client.ts';
import { beginReading, isMariadb, LACKS_PRIVILEGE, lacksFiles, versionNumber } from './mysql-queries.ts';

/** Those of Debian, Red Hat and the makers' own builds. */
const USUAL_SOCKETS = [
  '/run/mysqld/mysqld.sock',
  '/var/run/mysqld/mysqld.sock',
  '/var/lib/mysql/mysql.sock',
  '/tmp/mysql.sock',
];

/** By the number of the error. */
const CAUSES_OF_FULL: Readonly<Record<number, string>> = {
  1040: AT_MAX_CONNECTIONS,
  1135: NO_THREAD,
  3032: 'offline_mode is on',
};
/** MySQL pretends that an unknown account has some plugin, which may be one that is not loaded. */
const ACCESS_DENIED = [1045, 1524, 1698];
/** It lacks memory, is stopping or not ready, has ended the query or the connection, or the agent's own account is at a limit. */
const BUSY = [1037, 1041, 1047, 1053, 1203, 1205, 1226, 1317, 1927, 1969, 3024, 3169, 4031];

const userOf = ({ settings, user }: Access): string => settings.user ?? user;
const isUnixSocket = ({ found }: Access): boolean => found.address.startsWith('/');
const quoted = (name: string): string => `\`${name.replaceAll('`', '``')}\``;

function grantsFor(account: string, version: string): string[] {
  const replication = isMariadb(version) && versionNumber(version) >= 100_509 ? 'SLAVE MONITOR' : 'REPLICATION CLIENT';
  return [
    `GRANT PROCESS, ${replication} ON *.* TO ${account};`,
    `GRANT SELECT (User, max_user_connections) ON mysql.user TO ${account};`,
  ];
}

/**
 * The account stays out of the binary log: on a replica it would be an errant transaction, and from a primary it could stop one.
 * MySQL cannot install a plugin only if it is missing, so a client must go on after that error.
 */
export function accountStatements(user: string, version: string): string[] {
  const account = `${quoted(user)}@localhost`;
  return [
    'SET sql_log_bin = 0;',
    ...(isMariadb(version) ? [] : ['INSTALL PLUGIN auth_socket SONAME "auth_socket.so";']),
    `CREATE USER IF NOT EXISTS ${account} IDENTIFIED WITH ${isMariadb(version) ? 'unix_socket' : 'auth_socket'};`,
    ...grantsFor(account, version),
  ];
}

function accountRemedy(access: Access, version: string): string {
  const program = isMariadb(version) && versionNumber(version) >= 100_500 ? 'mariadb' : 'mysql';
  const sql = accountStatements(userOf(access), version).join(' ');
  // Any user can run a server, and it must not be able to ask root's client for a file.
  const run = `printf %s "$1" | ${program}${isMariadb(version) ? '' : ' --force'} --local-infile=0 -u root -S "$0"`;
  return `sudo sh -c '${run} || ${run} -p' ${shellWord(access.found.address)} ${shellWord(sql)} && ${access.retryCommand}`;
}

function explained(error: unknown, access: Access, version: string): unknown {
  if (error instanceof WrongPacket) return new Refusal(`It does not answer as MySQL does: ${error.message}.`);
  const user = userOf(access);
  if (error instanceof UnknownPlugin)
    return new Refusal(
      `The account ${user} logs in with ${error.message}, which the agent lacks; or it does not exist.`,
    );
  if (!(error instanceof ServerError)) return error;
  const { number, message } = error;
  const cause = lacksFiles(error) ? NO_FILE : CAUSES_OF_FULL[number];
  if (cause !== undefined) return new Full(REFUSING, cause);
  if (BUSY.includes(number)) return new Busy(message);
  const mayUseSocket = isUnixSocket(access) && user === access.user && user !== 'root' && access.password === '';
  if (number === LACKS_PRIVILEGE)
    return mayUseSocket
      ? new Refusal(`The account ${user} may not read its statistics.`, accountRemedy(access, version))
      : new Refusal(
          `The account ${user} may not read its statistics; run this in its client, with the host of the account.`,
          grantsFor(`${quoted(user)}@localhost`, version).join(' '),
        );
  if (!ACCESS_DENIED.includes(number)) return new Refusal(`It answers: ${message.replace(/\.$/, '')}.`);
  if (mayUseSocket)
    return new Refusal(`It has no account ${user} that logs in by the socket.`, accountRemedy(access, version));
  const problem = access.password === '' ? 'needs' : 'does not accept';
  return new Refusal(`It ${problem} the password of the account ${user}.`, access.passwordRemedy);
}

/** Any user can start a process whose arguments name a named pipe, or a huge file. */
const optionFiles = (root: string): OptionFiles => ({
  list: (directory) => namesIn(root + directory),
  read(path) {
    try {
      const stats = statSync(root + path);
      const isPlain = stats.isFile() && stats.size > 0 && stats.size <= limits.services.mysql.optionBytesMax;
      return isPlain ? readFileSync(root + path, 'utf8') : '';
    } catch {
      return '';
    }
  },
});

export const mysql: Reader = {
  find(processes, { root, listeners, socketPaths, userName }, { ports }) {
    return processes.flatMap((process): Located[] => {
      // These set up or upgrade a data directory, and end soon.
      if (/ --(?:bootstrap|initialize|wsrep[-_]recover)/.test(process.title)) return [];
      const options = mysqlOptions(process.title, optionFiles(root));
      const port = Number(options.port) || (ports[0] ?? 0);
      const socket = (options.socket === undefined ? USUAL_SOCKETS : [options.socket]).find(
        (path) => socketPaths.includes(path) && uidOfFile(root + path) === process.uid,
      );
      // The agent may see only the user of a listener, and that user may run a second server.
      const own = / --skip[-_]networking(?:=(?:1|on|true))?(?: |$)/i.test(process.title)
        ? []
        : listenersOf(process, listeners);
      const listener = own.find((one) => one.port === port);
      const address = socket ?? (listener && addressOf(listener));
      if (address === undefined || !Number.isInteger(port) || port < 1 || port > 65_535) return [];
      return [
        {
          port,
          address,
          owner: userName(process.uid),
          pid: process.pid,
          lacksPort: listener === undefined,
          ...(socket && { home: socket }),
        },
      ];
    });
  },
  full: (_, cause) => new Full(REFUSING, cause),
  open(access) {
    let client: MysqlClient | undefined;
    let read: (() => Promise<string>) | undefined;
    return async () => {
      try {
        if (read === undefined) {
          client = new MysqlClient(await access.connect());
          await client.logIn({ user: userOf(access), password: access.password, isUnixSocket: isUnixSocket(access) });
          read = await beginReading(client, access);
        }
        return await read();
      } catch (error) {
        throw explained(error, access, client?.version ?? '');
      }
    };
  },
};
