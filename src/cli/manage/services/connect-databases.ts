// The steps of `vedette services connect` for PostgreSQL, MySQL and Redis.
import { once } from 'node:events';
import { dirname } from 'node:path';
import { idOf } from '../../../actors/agent/watch/services/plan.ts';
import { MysqlClient } from '../../../actors/agent/watch/services/readers/mysql-client.ts';
import { accountStatements } from '../../../actors/agent/watch/services/readers/mysql.ts';
import { openLocalSocket } from '../../../actors/transports/host/local-socket.ts';
import { ServerError } from '../../../core/host/services/mysql-packets.ts';
import { ANSWER_MS, ask, type Planner, runAs } from './connect-step.ts';

/** To psql, a comma in the path would begin another host. */
const SOCKET = /^\/[\w./-]+$/;
const NO_SOCKET = 'it has no Unix socket that this command can use';
const ACCESS_DENIED = 1045;
const PLUGIN_EXISTS = 1125;

const open = (address: string) => openLocalSocket(address, AbortSignal.timeout(ANSWER_MS));

export const planPostgresql: Planner = async ({ address, port, owner = 'root' }, { user }) => {
  if (!SOCKET.test(address) || owner === 'root') throw new Error(NO_SOCKET);
  const command = [
    'psql',
    '-XAtqw1',
    '-v',
    'ON_ERROR_STOP=1',
    '-h',
    dirname(address),
    '-p',
    `${port}`,
    '-f-',
    'postgres',
  ];
  const variables = { PGREQUIREPEER: owner, PGOPTIONS: '-c search_path=pg_catalog' };
  const psql = (sql: string): string => runAs(owner, command, sql, variables).trim();
  const isFit = psql(
    `SELECT rolcanlogin AND pg_has_role(oid, 'pg_monitor', 'USAGE') FROM pg_roles WHERE rolname = '${user}'`,
  );
  if (isFit === 't') return null;
  if (psql('SELECT pg_is_in_recovery()') === 't') throw new Error('it is a standby; run this command on its primary');
  const lines =
    isFit === ''
      ? [`CREATE ROLE "${user}" LOGIN IN ROLE pg_monitor;`]
      : [`ALTER ROLE "${user}" LOGIN INHERIT;`, `GRANT pg_monitor TO "${user}";`];
  return {
    what: 'give the agent a role that reads statistics and settings, but no tables',
    lines,
    carryOut: async () => void psql(lines.join('\n')),
  };
};

/** Resolves to the server's version, and to whether it has let root in. Unlike the usual client, this one cannot be asked for a file. */
async function asMysqlRoot(address: string, password: string, statements: readonly string[]) {
  const socket = await open(address);
  const client = new MysqlClient(socket);
  const allow = (number: number) => (error: unknown) => {
    if (error instanceof ServerError && error.number === number) return false;
    throw error;
  };
  try {
    const isIn = await client
      .logIn({ user: 'root', password, isUnixSocket: true })
      .then(() => true, allow(ACCESS_DENIED));
    if (isIn) for (const sql of statements) await client.query(sql).catch(allow(PLUGIN_EXISTS));
    return { version: client.version, isIn };
  } finally {
    socket.end();
  }
}

export const planMysql: Planner = async ({ address, port, owner }, { user }) => {
  if (!SOCKET.test(address)) throw new Error(NO_SOCKET);
  const { version, isIn } = await asMysqlRoot(address, '', []);
  // Any user can start a server that asks for root's password.
  if (!isIn && owner !== 'mysql') throw new Error(`its account root has a password, and the user ${owner} runs it`);
  const lines = accountStatements(user, version);
  return {
    what: `${isIn ? '' : "ask for root's password, and "}give the agent an account that reads statistics, but no data`,
    lines,
    async carryOut() {
      const password = isIn ? '' : ask(`Password of root at MySQL on port ${port}: `, true);
      if (!(await asMysqlRoot(address, password, lines)).isIn) throw new Error('it does not accept that password');
    },
  };
};

/** Resolves to the beginning of the answer. */
async function askRedis(address: string, ...words: readonly string[]): Promise<string> {
  const socket = await open(address);
  socket.write(`*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`);
  const [answer] = await Promise.race([once(socket, 'data'), once(socket, 'close')]).finally(() => socket.destroy());
  return String(answer);
}

const isOfPackage = (owner: string | undefined): owner is string => owner === 'redis' || owner === 'valkey';

/** The passwords in the files of the packages. They are read as the server's user, so it learns none that it could not read itself. */
function configuredPasswords(owner: string | undefined): string[] {
  if (!isOfPackage(owner)) return [];
  const files = '/etc/redis/*.conf /etc/valkey/*.conf /etc/redis.conf';
  const lines = runAs(owner, ['sh', '-c', `grep -hi '^[[:space:]]*requirepass' ${files} | head -n 20`]);
  return Array.from(lines.matchAll(/requirepass[ \t]+(["']?)(.*\S)\1\s*$/gim), (match) => match[2] ?? '');
}

export const planRedis: Planner = async ({ address, port, owner }, { user, directory }) => {
  if (!(await askRedis(address, 'PING')).startsWith('-NOAUTH')) return null;
  // Any user can start a server that asks for the password of another.
  if (!isOfPackage(owner) && owner !== 'root') throw new Error(`it has a password, and the user ${owner} runs it`);
  const accepts = async (password: string) => (await askRedis(address, 'AUTH', password)).startsWith('+OK');
  let known: string | undefined;
  for (const password of configuredPasswords(owner))
    if (known === undefined && (await accepts(password))) known = password;
  const file = `${directory}/${idOf({ name: 'redis', port })}.password`;
  return {
    what: `${known === undefined ? 'ask for its password, and write it' : 'copy the password from its configuration'} to ${file}, which only the agent can read`,
    lines: [],
    async carryOut() {
      const password = known ?? ask(`Password of Redis on port ${port}: `, true);
      if (!(await accepts(password))) throw new Error('it does not accept that password');
      // The agent can put links into its directory, so root writes nothing there.
      runAs(user, ['sh', '-c', 'umask 77; rm -f "$0"; cat >"$0"', file], `${password}\n`);
    },
  };
};
