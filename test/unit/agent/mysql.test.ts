// The parts of the reader of MySQL that a real server shows only slowly, or not at all. test/integration/agent/mysql.test.ts has MariaDB.
import { createHash, generateKeyPairSync, privateDecrypt } from 'node:crypto';
import { Duplex } from 'node:stream';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Access, KnownService, Refusal } from '../../../src/actors/agent/watch/services/reader.ts';
import { mysql } from '../../../src/actors/agent/watch/services/readers/mysql.ts';
import { mysqlOptions } from '../../../src/core/host/services/mysql-options.ts';
import { addChannels } from '../../../src/core/host/services/mysql-page.ts';
import { MysqlTroubles, type Reading } from '../../../src/core/host/services/mysql-troubles.ts';
import { Page } from '../../../src/core/host/services/page.ts';

test('the port and the socket come from the arguments, and from the groups of the server in its files', () => {
  const texts: Record<string, string> = {
    '/etc/mysql/my.cnf': '\ufeff[client-server]\r\nsocket = /run/a.sock # usual\r\n!includedir /etc/mysql/conf.d\r\n',
    '/etc/mysql/conf.d/a.cnf': '[MySQLd]\nport=3310\n#port=1\nreport-port=2\n[client]\nport=3\n[mysqld.b]\nport=3311',
    '/etc/mysql/conf.d/z.bak': '[mysqld]\nport=4',
    '/loop.cnf': '!include /loop.cnf\n[mariadb-10.11]\nsocket="/run/a b.sock"',
  };
  const files = { read: (path: string) => texts[path] ?? '', list: () => ['z.bak', 'a.cnf'] };
  const found = (title: string) => Object.values(mysqlOptions(title, files)).join(' ');
  assert.is(found('mariadbd'), '3310 /run/a.sock');
  assert.is(found('mariadbd --defaults-group-suffix=.b'), '3311 /run/a.sock');
  assert.is(found('mysqld --port=1 -P 3312 --socket /b'), '3312 /b');
  assert.is(found('mysqld --no-defaults'), ' ');
  assert.is(found('mysqld --defaults-file=/loop.cnf'), ' /run/a b.sock');
});

test('a replica of MySQL 8.4 has the older names', () => {
  const page = new Page();
  addChannels(page, [
    { source_host: 'a', channel_name: 'c', replica_io_running: 'Connecting', seconds_behind_source: null },
  ]);
  assert.match(page.text, /^#.*\nmysql_slave_status_slave_io_running\{master_host="a",.*channel_name="c".*\} 0\n$/);
});

type Change = Partial<Pick<Reading, 'sessions' | 'rowWaits' | 'variables' | 'worked'>> & {
  readonly status?: Record<string, number>;
};

/** Returns the line of a metric after each reading. They are 15 seconds apart. */
function follow(metric: string, changes: readonly Change[]): string[] {
  const troubles = new MysqlTroubles();
  return changes.map(({ status, sessions = [], rowWaits = [], variables = new Map(), worked = new Set() }, index) => {
    const page = new Page();
    troubles.add(page, {
      status: new Map(Object.entries({ uptime: 100 + 15 * index, ...status })),
      variables,
      sessions,
      rowWaits,
      accounts: [],
      freeBytes: Number.NaN,
      isOutOfFiles: false,
      worked,
      at: 15_000 * index,
    });
    return new RegExp(`^${metric}(?:\\{cause="(.*)"\\})? (.*)`, 'm').exec(page.text)?.slice(1).join(' ').trim() ?? '';
  });
}

test('a wait lasts while clients give up and ask again, and ordinary work is none', () => {
  const row = (seconds: number): Change => ({ rowWaits: [{ count: '1', seconds: `${seconds}` }] });
  const session = (state: string): Change => ({ sessions: [{ user: 'app', state, count: '1', seconds: '900' }] });
  const seconds = (...changes: Change[]) =>
    follow('mysql_lock_wait_seconds', changes).map((line) => line.split(' ').at(-1));
  assert.equal(seconds(row(4), row(9), row(0), row(3), row(1), row(1)), ['4', '19', '19', '49', '49', '']);
  assert.equal(seconds(row(1), row(0), row(1)), ['', '', '']);
  assert.equal(seconds(session('Sending data'), session('User lock')), ['', '']);
  assert.equal(seconds(session('Waiting for table metadata lock'), {}), ['15', '']);
});

test('waits for a busy row do not add up, because its lock passes from one short transaction to the next', () => {
  const seconds = (...ages: number[]) =>
    follow(
      'mysql_lock_wait_seconds',
      ages.map((age) => ({ rowWaits: [{ count: '3', seconds: '2', oldest: `${age}` }] })),
    ).map((line) => line.split(' ').at(-1));
  assert.equal(seconds(2, 3, 2, 2), ['2', '2', '2', '2']);
  assert.equal(seconds(2, 17, 32, 47), ['2', '17', '32', '47']);
});

test('a lock that stays is seen although most readings find nobody who waits, and short migrations are not', () => {
  const reading = (writes: number, state = '', seconds = 0): Change => ({
    status: { handler_write: writes, handler_update: 0, handler_delete: 0 },
    sessions: [{ user: 'app', state, count: '1', seconds: `${seconds}` }],
  });
  const seconds = (...changes: Change[]) =>
    follow('mysql_lock_wait_seconds', changes).map((line) => line.split(' ').at(-1));
  const backup = reading(5, 'Waiting for backup lock');
  assert.equal(seconds(backup, reading(5), backup, reading(5)), ['0', '', '30', '30']);
  assert.equal(seconds(backup, reading(6), reading(7, 'Waiting for backup lock')), ['0', '', '0'], 'two dumps');
  // Other tables take writes meanwhile.
  const table = (writes: number) => reading(writes, 'Waiting for table metadata lock', 3);
  const sometimes = [table(1), reading(2), table(3), reading(4), table(5), reading(6)];
  assert.equal(seconds(...sometimes), ['3', '', '3', '', '63', '63']);
});

test('MariaDB refuses logins at a limit, and not for a wrong password or a check of its port', () => {
  const refusal = (...rising: string[]) => {
    const status = (count: number) => ({
      aborted_connects_preauth: 0,
      access_denied_errors: 0,
      ...Object.fromEntries(['aborted_connects', ...rising].map((name) => [name, count])),
    });
    return follow(
      'mysql_refusing_connections',
      [0, 5, 10].map((count) => ({ status: status(count) })),
    ).at(-1);
  };
  assert.is(refusal(), 'logins fail 1');
  assert.is(refusal('connection_errors_accept'), 'it cannot open more files 1');
  assert.is(refusal('access_denied_errors'), '');
  assert.is(refusal('aborted_connects_preauth'), '');
});

test('MySQL counts the logins to a locked account itself', () => {
  const changes = [0, 5].map((count) => ({ status: { aborted_connects: count, locked_connects: count } }));
  assert.equal(follow('mysql_refusing_connections', changes), ['', 'logins fail 1']);
});

test('a restart counts even if the server has run for longer than at the last reading', () => {
  const changes = [500, 3, 8, 23].map((uptime) => ({ status: { uptime } }));
  assert.equal(follow('mysql_restarts_total', changes), ['0', '1', '2', '2']);
});

test('a server that an earlier agent has seen writable refuses writes, and one that never was does not', () => {
  const worked = new Set<string>();
  const newAgentSees = (flag: number) =>
    follow('mysql_refusing_writes', [
      { worked, variables: new Map(Object.entries({ read_only: 0, tx_read_only: flag })) },
    ]);
  assert.equal([1, 0, 1].flatMap(newAgentSees), ['', '', 'tx_read_only is on 1']);
});

const SALT = 'abcdefghijklmnopqrst';
const GREETING = `\n8.4.2\0....${SALT.slice(0, 8)}${'\0'.repeat(19)}${SALT.slice(8)}\0caching_sha2_password\0`;
const OK = '\0\0\0';
const failure = (number: number, text: string) => `\xff${String.fromCharCode(number % 256, number >> 8)}#28000${text}`;

/** A server that sends the first packet, and the next one after each that it gets. Returns these, and the reader's error. */
async function talk(packets: string[], { address = '127.0.0.1:3306', password = 'SECRET' } = {}) {
  const got: Buffer[] = [];
  function send(): void {
    const body = Buffer.from(packets.shift() ?? '', 'latin1');
    socket.push(body.length === 0 ? null : Buffer.concat([Buffer.of(body.length % 256, body.length >> 8, 0, 0), body]));
  }
  const socket = new Duplex({
    read() {},
    write(piece: Buffer, _, done) {
      got.push(piece.subarray(4));
      send();
      done();
    },
  });
  send();
  const access: Partial<Access> = {
    found: { port: 3306, address },
    settings: {},
    user: 'me',
    password,
    connect: async () => socket,
  };
  const error = await mysql
    .open(access as Access, {} as KnownService)()
    .catch((thrown: unknown) => thrown);
  return { got, error: error as Refusal };
}

test('over TCP, the password of MySQL 8 is hashed or encrypted, and no server gets it as plain text', async () => {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 1_024 });
  const key = publicKey.export({ type: 'spki', format: 'pem' }).toString();
  const { got } = await talk([GREETING, '\x01\x04', `\x01${key}`, OK]);
  const sha256 = (...parts: (string | Buffer)[]) =>
    parts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest();
  const mask = sha256(sha256(sha256('SECRET')), SALT);
  assert.ok(got[0]?.includes(Buffer.from(sha256('SECRET').map((byte, at) => byte ^ (mask[at] ?? 0)))));
  const plain = privateDecrypt(privateKey, got[2] as Buffer).map((byte, at) => byte ^ SALT.charCodeAt(at));
  assert.is(plain.toString(), 'SECRET\0');

  const asked = await talk([GREETING, '\xfemysql_clear_password\0', OK]);
  assert.match(asked.error.message, 'logs in with mysql_clear_password, which the agent lacks');
  assert.not.match(Buffer.concat([...got, ...asked.got]).toString(), 'SECRET');
});

test('what is no MySQL, or asks for a file, is refused', async () => {
  assert.match((await talk(['220 mail'])).error.message, 'does not answer as MySQL does');
  assert.match((await talk([GREETING, OK, '\xfb/a/file'])).error.message, 'it asks for a file');
});

test('MySQL gets its plugin with the account, whichever error hides that the account is missing', async () => {
  for (const number of [1045, 1524]) {
    const { error } = await talk([GREETING, failure(number, 'no')], { address: "/run/it's.sock", password: '' });
    assert.match(
      error.remedy ?? '',
      / '\/run\/it'\\''s.sock' 'SET sql_log_bin = 0; INSTALL PLUGIN auth_socket .*REPLICATION CLIENT/,
    );
  }
});

test.run();
