// Reads PostgreSQL by its socket, as the agent's own user. The connection stays open, so that the agent still reads a server that has no
// connections left.
import type Postgres from 'postgres';
import { cached } from '../../../../../core/base/cached.ts';
import { limits } from '../../../../../core/base/limits.ts';
import { addressOf, listenersOf } from '../../../../../core/host/services/listeners.ts';
import { Page } from '../../../../../core/host/services/page.ts';
import { shellWord } from '../../../../../core/host/services/shell.ts';
import { uidOfFile } from '../owners.ts';
import { type Access, Busy, Full, type Located, type Reader, Recovering, Refusal } from '../reader.ts';
import { knock } from './postgresql-knock.ts';
import { QUERIES, type Query, type Row } from './postgresql-queries.ts';
import { AT_MAX_CONNECTIONS, CONNECTIONS_QUERY, TROUBLE_QUERIES } from './postgresql-troubles.ts';

type Sql = Postgres.Sql;

const { rowsBytesMax, statementMs, costlyEveryReadings, failedEveryReadings } = limits.services;
const SOCKET = /\/\.s\.PGSQL\.(\d{1,5})$/;
const VERSION_MIN = 100_000;
const REFUSING = 'pg_refusing_connections';
const NO_PROCESS = 'it cannot start more processes';
const REJECTED = 'its pg_hba.conf has changed, and rejects at least the agent';

/** Loaded at the first connection, so that an agent that only lists the server does not pay for it. */
let driver: Promise<{ default: typeof Postgres }> | undefined;

const roleOf = ({ settings, user }: Access): string => settings.user ?? user;
const databaseOf = ({ settings }: Access): string => settings.database ?? 'postgres';
const serverOf = ({ found }: Access): string => found.address.replace(SOCKET, ':$1');
const createFollowers = () => new Map<Query, ReturnType<NonNullable<Query['follow']>>>();
const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

function remedies(access: Access) {
  const { port, address, owner = 'postgres' } = access.found;
  const sudo = `sudo -u ${shellWord(owner)}`;
  const place = SOCKET.test(address) ? ` -h ${shellWord(address.replace(SOCKET, ''))}` : '';
  const psql = `${sudo} psql -X${place} -p ${port}${access.settings.database ? ` -d ${shellWord(databaseOf(access))}` : ''}`;
  const run = (sql: string) => `${psql} -c ${shellWord(sql)} && ${access.retryCommand}`;
  const line = `1i local ${quoted(databaseOf(access))} ${quoted(roleOf(access))} peer`;
  const allow = `${sudo} sed -i ${shellWord(line)} "$(${psql} -Atc 'SHOW hba_file')" && ${run('SELECT pg_reload_conf()')}`;
  return { run, allow, mayUsePeer: SOCKET.test(address) && roleOf(access) === access.user };
}

function passwordRefusal(access: Access): Refusal {
  const { allow, mayUsePeer } = remedies(access);
  return mayUsePeer
    ? new Refusal(`Its pg_hba.conf does not let the user ${access.user} in without a password.`, allow)
    : new Refusal(
        `It needs the password of the role ${roleOf(access)}, which must be in pg_monitor.`,
        access.passwordRemedy,
      );
}

/** The server translates its messages, but not its codes and the names of its functions. */
function explained(error: unknown, access: Access): unknown {
  if (!(error instanceof Error) || error.name !== 'PostgresError') return error;
  const { code = '', routine, message } = error as Error & { code?: string; routine?: string };
  const [{ run, allow, mayUsePeer }, role] = [remedies(access), quoted(roleOf(access))];
  if (/^57P0[23]$/.test(code)) return new Recovering(message);
  if (/^5[37]/.test(code)) return new Busy(message);
  if (code === '28P01')
    return new Refusal(`It does not accept the password of the role ${role}.`, access.passwordRemedy);
  if (code === '28000' && routine === 'InitializeSessionUserId')
    return /not permitted/.test(message)
      ? new Refusal(`The role ${role} may not log in.`, run(`ALTER ROLE ${role} LOGIN`))
      : new Refusal(
          `It has no role ${role}; if it is a standby, create the role on its primary.`,
          run(`CREATE ROLE ${role} LOGIN IN ROLE pg_monitor`),
        );
  if (code === '28000' && mayUsePeer) return new Refusal(`Its pg_hba.conf does not let the role ${role} in.`, allow);
  if (code === '08P01' && routine === undefined)
    return new Refusal(
      `It seems to be a pooler such as PgBouncer, and answers: ${message}. Turn it off, or give the server's own address.`,
      `--service postgresql:${access.found.port}=off`,
    );
  if (code === '42501')
    return new Refusal(
      `It answers: ${message}.`,
      run(`GRANT CONNECT ON DATABASE ${quoted(databaseOf(access))} TO ${role}`),
    );
  const remedy = code === '3D000' ? `--service postgresql:${access.found.port}.database=template1` : undefined;
  return new Refusal(`It answers: ${message}.`, remedy);
}

/** @param last the last bytes that the server has sent. */
function whyClosed(last: Buffer, access: Access): Busy {
  const text = last.toString('latin1');
  if (/\0C57P0[23]\0/.test(text)) return new Recovering('it is starting, stopping, or recovering from a crash');
  if (!text.includes('\0C53300\0')) return new Busy('it has closed the connection of the agent');
  // The limits of the agent's own role and database say nothing about other clients.
  if (/\0R(?:InitializeSessionUserId|CheckMyDatabase)\0/.test(text))
    return new Busy('the role or the database of the agent has no connections left');
  return new Full(REFUSING, AT_MAX_CONNECTIONS, { server: serverOf(access) });
}

/** @param received is told the size of each piece, and returns false if that is too much. */
async function connect(access: Access, received: (bytes: number) => boolean): Promise<Sql> {
  const { default: postgres } = await (driver ??= import('postgres'));
  let connections = 0;
  let last: Buffer = Buffer.alloc(0);
  const sql = postgres({
    ...{ host: 'localhost', port: access.found.port, user: roleOf(access), database: databaseOf(access), ssl: false },
    ...{
      max: 1,
      backoff: () => 0,
      max_lifetime: null,
      idle_timeout: 0,
      fetch_types: false,
      prepare: false,
      onnotice() {},
    },
    connection: { application_name: 'vedette', search_path: 'pg_catalog', statement_timeout: statementMs },
    // Without this function, the package would look in PGPASSWORD and ~/.pgpass.
    password() {
      if (access.password === '') throw passwordRefusal(access);
      return access.password;
    },
    // The package would connect to a full server again and again.
    async socket() {
      if (connections++ > 0) throw whyClosed(last, access);
      const socket = await access.connect();
      return socket.on('data', (piece: Buffer) => {
        last = piece;
        if (!received(piece.length)) socket.destroy(new Error('its answer is too long'));
      });
    },
  });
  access.signal.addEventListener('abort', () => void sql.end({ timeout: 0 }).catch(() => {}));
  return sql;
}

/** @returns the version of the server. */
async function checkServer(sql: Sql, access: Access): Promise<number> {
  const [first] = await sql.unsafe(`SELECT current_setting('server_version_num') AS version,
    (SELECT setting FROM pg_settings WHERE name = 'data_directory') AS directory,
    (SELECT pg_has_role(oid, 'USAGE') FROM pg_roles WHERE rolname = 'pg_monitor') AS may`);
  const [version, role] = [Number(first?.['version']), quoted(roleOf(access))];
  if (!(version >= VERSION_MIN)) throw new Refusal('The agent reads only PostgreSQL 10 and later.');
  if (typeof first?.['directory'] === 'string') access.storesIn(first['directory']);
  if (first?.['may'] === true) return version;
  const remedy = remedies(access).run(`ALTER ROLE ${role} INHERIT; GRANT pg_monitor TO ${role}`);
  throw new Refusal(`The role ${role} may not read its statistics.`, remedy);
}

function addRows(page: Page, server: string, query: Omit<Query, 'sql'>, rows: readonly Row[]): void {
  const { prefix, suffix = '', labels = [], counters } = query;
  for (const row of rows) {
    const own = {
      ...Object.fromEntries(labels.map((label) => [label, `${(row[label] as string | null) ?? ''}`])),
      server,
    };
    for (const [column, value] of Object.entries(row))
      if (!labels.includes(column) && typeof value !== 'object')
        page.add(`${prefix}_${column}${suffix}`, Number(value), own, counters?.test(column));
  }
}

const withEarlierValue = (rows: readonly Row[], [earlier]: readonly Row[] = [], column?: string): readonly Row[] =>
  column === undefined ? rows : rows.map((row) => ({ ...row, [column]: row[column] ?? earlier?.[column] ?? 0 }));

export const postgresql: Reader = {
  find(processes, { root, listeners, socketPaths, userName }, { ports }) {
    const users = new Set(processes.map(({ uid }) => uid));
    const paths = socketPaths.filter((path) => SOCKET.test(path));
    // Anybody can write to /tmp, so the other places come first. PgBouncer has such a socket, too, but no lock beside it.
    paths.sort((a, b) => Number(a.startsWith('/tmp/')) - Number(b.startsWith('/tmp/')));
    const bySocket = paths.flatMap((address): Located[] => {
      const uid = uidOfFile(`${root}${address}.lock`) ?? -1;
      const port = Number(SOCKET.exec(address)?.[1]);
      const own = listeners.filter((one) => one.port === port && one.uid === uid);
      const endpoints = [address, ...own.map(addressOf)];
      const lacksPort = own.length === 0;
      return users.has(uid) ? [{ port, address, endpoints, owner: userName(uid), home: address, lacksPort }] : [];
    });
    const servers = processes.filter(({ title }) => !title.startsWith('postgres: '));
    // If all servers of a user have a socket, the usual port may be that of PgBouncer.
    const lacksSocket = (uid: number) =>
      servers.filter((one) => one.uid === uid).length >
      new Set(bySocket.filter(({ owner }) => owner === userName(uid)).map(({ port }) => port)).size;
    const byPort = servers.flatMap((process) => {
      const told = / (?:-p ?|--port=|-c port=)(\d+)/.exec(process.title)?.[1];
      const port = Number(told ?? (lacksSocket(process.uid) ? ports[0] : Number.NaN));
      const listener = listenersOf(process, listeners).find((one) => one.port === port);
      return listener === undefined ? [] : [{ port, address: addressOf(listener), owner: userName(process.uid) }];
    });
    return [...bySocket, ...byPort];
  },
  full: (access, cause) => new Full(REFUSING, cause, { server: serverOf(access) }),
  open(access) {
    const server = serverOf(access);
    const followers = access.kept(createFollowers);
    /** The answers that are used again, until the reading with this number. */
    const kept = new Map<Query, { readonly rows: readonly Row[]; readonly until: number }>();
    let [readings, bytes, version] = [0, 0, 0];
    let sql: Sql | undefined;
    let knocksFrom = 0;

    async function rowsOf(query: Query, client: Sql): Promise<readonly Row[]> {
      const known = kept.get(query);
      if (known !== undefined && readings < known.until) return known.rows;
      try {
        const rows = withEarlierValue(await client.unsafe(query.sql), known?.rows, query.holds);
        if (query.isCostly || query.holds)
          kept.set(query, { rows, until: readings + (query.isCostly ? costlyEveryReadings : 0) });
        const { follow } = query;
        return follow === undefined ? rows : cached(followers, query, () => follow(access.worked))(rows, access.now());
      } catch (error) {
        // A query that is too slow or forbidden costs only its own series. Each try is a line in the server's log.
        if (!(error instanceof Error && 'code' in error && /^(?:57014|42...|58P01)$/.test(String(error.code))))
          throw error;
        kept.set(query, { rows: [], until: readings + (query.isCostly ? failedEveryReadings : costlyEveryReadings) });
        access.warn(`${query.prefix}_* is left out: ${error.message}`);
        return [];
      }
    }

    return async () => {
      [readings, bytes] = [readings + 1, 0];
      try {
        sql ??= await connect(access, (more) => (bytes += more) <= rowsBytesMax);
        version ||= await checkServer(sql, access);
        const page = new Page();
        const connections = await rowsOf(CONNECTIONS_QUERY, sql);
        const isFull = connections.some((row) => row['limit'] === null && Number(row['connections_ratio']) >= 1);
        addRows(page, server, CONNECTIONS_QUERY, connections);
        if (isFull) page.add(REFUSING, 1, { server, cause: AT_MAX_CONNECTIONS });
        for (const query of [...TROUBLE_QUERIES, ...QUERIES])
          if (version >= (query.since ?? 0) && version < (query.before ?? Number.POSITIVE_INFINITY))
            addRows(page, server, query, await rowsOf(query, sql));
        const answer = isFull || readings < knocksFrom ? null : await knock(access, roleOf(access), databaseOf(access));
        if (answer === 'no process') page.add(REFUSING, 1, { server, cause: NO_PROCESS });
        if (answer === 'rejected') page.add(REFUSING, 1, { server, cause: REJECTED });
        // Each refusal is a line in the server's log.
        if (answer === 'refused') knocksFrom = readings + failedEveryReadings;
        return page.text;
      } catch (error) {
        const known = explained(error, access);
        // The package does not understand a server that cannot start a process.
        const isUnclear =
          version === 0 && !(known instanceof Refusal || known instanceof Busy || access.signal.aborted);
        const answer = isUnclear && (await knock(access, roleOf(access), databaseOf(access)));
        throw answer === 'no process' ? new Full(REFUSING, NO_PROCESS, { server }) : known;
      }
    };
  },
};
