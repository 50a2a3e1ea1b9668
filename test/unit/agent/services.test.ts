// level: slow
// watchdog: 180s
// The services of a made-up /proc, with servers in memory and a virtual clock. test/integration/agent/services.test.ts has the real ones.
import { mkdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { KNOWN_SERVICES } from '../../../src/actors/agent/watch/services/known-services.ts';
import type { PlannedService } from '../../../src/actors/agent/watch/services/plan.ts';
import type { HttpAccess } from '../../../src/actors/agent/watch/services/reader.ts';
import { TROUBLE_QUERIES } from '../../../src/actors/agent/watch/services/readers/postgresql-troubles.ts';
import { rememberedIn } from '../../../src/actors/agent/watch/services/remembered.ts';
import { RunningService } from '../../../src/actors/agent/watch/services/running-service.ts';
import { readerOf } from '../../../src/actors/agent/watch/services/scan-host.ts';
import { watchServices } from '../../../src/actors/agent/watch/services/watch-services.ts';
import { isLoopbackHost, parseListeners } from '../../../src/core/host/services/listeners.ts';
import { ServiceDown } from '../../../src/core/host/services/scrape-error.ts';
import { parseServiceSettings } from '../../../src/core/host/services/settings.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

await Promise.all(KNOWN_SERVICES.map(readerOf));
const settingsOf = (text: string) => parseServiceSettings(text, KNOWN_SERVICES, isLoopbackHost);
const ME = process.getuid?.() ?? 0;
const bulk = (text: string) => `$${text.length}\r\n${text}\r\n`;
const INFO = bulk('connected_clients:7\r\nmaxclients:9\r\n');
const STATUS = 'Active connections: 2 \nserver accepts handled requests\n 5 4 9 \nReading: 0 Writing: 1 Waiting: 1 \n';

const CONTAINER_ID = 'c0ffee00'.repeat(8);

function makeNetwork() {
  /** The addresses of all connections, and what was sent. */
  const asked: string[] = [];
  const sent: string[] = [];
  const servers = new Map<string, (request: string, socket: Duplex) => string | Buffer>();
  const hanging = new Set<string>();
  function connect(address: string, signal: AbortSignal, hasTls = false): Promise<Duplex> {
    asked.push(address);
    const code = hasTls ? 'ECONNRESET' : address.startsWith('/run/php/') && 'EACCES';
    if (code) return Promise.reject(Object.assign(new Error(code), { code }));
    const socket: Duplex = new Duplex({
      read() {},
      final(done) {
        if (!hanging.has(address)) socket.push(null);
        done();
      },
      write(piece: Buffer, _, done) {
        sent.push(piece.toString());
        if (!hanging.has(address)) socket.push(servers.get(address)?.(piece.toString(), socket) ?? '');
        done();
      },
    });
    signal.addEventListener('abort', () => socket.on('error', () => {}).destroy(new Error('it was closed')));
    return Promise.resolve(socket);
  }
  async function* fetchPage(url: string, _: AbortSignal, { headers, basicAuth }: HttpAccess) {
    asked.push(url);
    if (basicAuth !== undefined) sent.push(basicAuth.password);
    const server = await Promise.resolve(servers.get(url));
    if (server === undefined) throw new Error('HTTP 404');
    yield String(server(headers?.['host'] ?? '', new Duplex()));
  }
  return { asked, sent, servers, hanging, connect, fetchPage };
}

/** A connection that is left open would keep the process alive, with the real timer of its driver. */
const started: { stop(): void }[] = [];
test.after.each(() => {
  for (const services of started.splice(0)) services.stop();
});

function makeHost({
  reads = true,
  settings = '',
  root = tempDirectory('services'),
  isChangeUnheard = (): boolean => false,
} = {}) {
  const clock = createVirtualClock();
  const directory = `${root}/data`;
  const ports = new Map<number, number>();
  const { asked, sent, servers, hanging, connect, fetchPage } = makeNetwork();
  function write(path: string, text: string): void {
    mkdirSync(dirname(root + path), { recursive: true });
    writeFileSync(root + path, text);
  }
  /** A null user closes the port. */
  function listen(port: number, uid: number | null): void {
    if (uid === null) ports.delete(port);
    else ports.set(port, uid);
    const hex = (number: number) => number.toString(16).toUpperCase().padStart(4, '0');
    const lines = [...ports].map(
      ([at, user]) => `  0: 00000000:${hex(at)} 00000000:0000 0A 0:0 00:0 0 ${user} 0 ${user}${at} 1\n`,
    );
    write('/proc/net/tcp', lines.join(''));
  }
  function run(pid: number, uid: number, name: string, title: string): void {
    write(`/proc/${pid}/comm`, `${name.slice(0, 15)}\n`);
    write(`/proc/${pid}/cmdline`, title.replaceAll(' ', '\0'));
    write(`/proc/${pid}/status`, `Name:\tx\nUid:\t${uid}\t${uid}\t${uid}\t${uid}\n`);
  }
  const common = { clock, warn() {}, intervalMs: 15_000, hostId: 'db', user: 'me', directory, connect, fetchPage };
  const remembered = rememberedIn(directory);
  const inspector = createInspector({ clock });
  const containers = [{ id: CONTAINER_ID, name: 'shop-cache-1' }];
  const plans: PlannedService[] = [];
  function start(plan: PlannedService, changed: () => void): RunningService {
    plans.push(plan);
    return new RunningService(plan, { ...common, root, inspector, remembered, changed, isChangeUnheard });
  }
  const services = watchServices({
    ...{ ...common, root, services: KNOWN_SERVICES, settings: settingsOf(settings), isOwnHost: isLoopbackHost },
    listContainers: async () => containers,
    consent: { remedy: 'allow it' },
    reading: reads ? { remembered, start } : null,
  });
  started.push(services);
  async function pass(seconds: number): Promise<void> {
    for (let step = 0; step <= seconds / 5; step++) {
      clock.advance(step === 0 ? 0 : 5_000);
      for (let turn = 0; turn < 10; turn++) await setImmediate(clock.advance(0));
    }
  }
  async function scrape(port: number): Promise<string> {
    let page = '';
    const target = services.targets().find(({ labels }) => labels['port'] === `${port}`);
    for await (const piece of target?.read(() => null, new AbortController().signal) ?? []) page += piece;
    return page;
  }
  function redis(port: number, answer: (request: string, socket: Duplex) => string): void {
    run(port, 104, 'redis-server', `/usr/bin/redis-server *:${port}`);
    listen(port, 104);
    servers.set(`127.0.0.1:${port}`, answer);
  }
  const list = () => services.list() ?? [];
  const states = () => list().map(({ name, port, state }) => `${name} ${port} ${state}`);
  return {
    root,
    clock,
    directory,
    services,
    servers,
    hanging,
    inspector,
    plans,
    containers,
    asked,
    sent,
    write,
    listen,
    run,
    redis,
    pass,
    scrape,
    list,
    states,
  };
}

test('program and port must both fit, and without consent the agent connects to nothing', async () => {
  const host = makeHost({ reads: false });
  host.redis(6380, () => INFO);
  // Another user has the usual port, and a container has its own network.
  host.run(1, 105, 'valkey-server', 'valkey-server');
  host.listen(6379, 0);
  host.run(2, 0, 'etcd', 'etcd');
  host.write('/proc/2/net/tcp', '');
  host.listen(2379, 0);
  // Its files are open to the agent, and the port is not among them.
  host.run(3, 0, 'caddy', 'caddy run');
  mkdirSync(`${host.root}/proc/3/fd`);
  symlinkSync('socket:[1]', `${host.root}/proc/3/fd/3`);
  host.listen(2019, 0);
  host.run(4, 9, 'prometheus-mysqld-exporter', '/usr/bin/prometheus-mysqld-exporter --web.listen-address=:9555');
  host.listen(9555, 9);
  host.listen(9100, 9);
  // The second socket is that of PgBouncer.
  host.run(5, ME, 'postgres', '/usr/lib/postgresql/15/bin/postgres -D /data');
  host.write(
    '/proc/net/unix',
    [5433, 6432].map((port) => `0: 2 0 00010000 0001 01 7 /run/.s.PGSQL.${port}\n`).join(''),
  );
  host.write('/run/.s.PGSQL.5433.lock', '');
  await host.pass(60);
  assert.equal(host.states(), ['postgresql 5433 found', 'redis 6380 found', 'mysqld_exporter 9555 found']);
  assert.ok(host.list().every(({ remedy }) => remedy === 'allow it'));
  assert.equal(host.asked, []);
  host.listen(6380, null);
  host.services.leaveOut(['http://localhost:9555/metrics', 'http://other:9187/metrics']);
  await host.pass(10);
  assert.equal(host.states(), ['postgresql 5433 found', 'mysqld_exporter 9555 read', 'redis 6380 found']);
  assert.match(host.list()[2]?.reason ?? '', 'It has stopped');
  host.clock.advance(24 * 3_600_000);
  await host.pass(10);
  assert.equal(host.states(), ['postgresql 5433 found', 'mysqld_exporter 9555 read']);
});

test('PgBouncer on the usual port is not taken for a PostgreSQL that was found by its socket', async () => {
  const host = makeHost({ reads: false });
  host.run(5, ME, 'postgres', '/usr/lib/postgresql/15/bin/postgres -D /data');
  host.write('/proc/net/unix', '0: 2 0 00010000 0001 01 7 /run/.s.PGSQL.5433\n');
  host.write('/run/.s.PGSQL.5433.lock', '');
  for (const port of [5432, 5433]) host.listen(port, ME);
  await host.pass(10);
  assert.equal(host.states(), ['postgresql 5433 found']);
  // This one has no socket.
  host.run(6, ME, 'postgres', '/usr/lib/postgresql/15/bin/postgres -D /other');
  await host.pass(310);
  assert.equal(host.states(), ['postgresql 5432 found', 'postgresql 5433 found']);
});

test('a Redis before 6.2 is asked for its limit of clients, unless it refuses that', async () => {
  const host = makeHost();
  const old = bulk('redis_version:6.0.16\r\nconnected_clients:7\r\n');
  host.redis(7001, (request) => (request.includes('CONFIG') ? `*2\r\n${bulk('maxclients')}${bulk('50')}` : old));
  host.redis(7002, (request) => (request.includes('CONFIG') ? '-ERR unknown command\r\n' : old));
  await host.pass(10);
  assert.match(await host.scrape(7001), 'redis_config_maxclients 50\n');
  const before = host.sent.length;
  assert.match(await host.scrape(7002), 'redis_up 1');
  assert.is(host.sent.length, before + 1);
});

test('a service has its unit or container, also while it is down and after a restart of the agent', async () => {
  const host = makeHost();
  const cgroups = [
    '/system.slice/system-redis\\x2dserver.slice/redis-server@a.service',
    `/system.slice/docker-${CONTAINER_ID}.scope`,
    '/user.slice/user-1000.slice/user@1000.service/app.slice/redis-server.service',
    '/',
  ];
  for (const [index, cgroup] of cgroups.entries()) {
    host.redis(7000 + index, () => INFO);
    host.write(`/proc/${7000 + index}/cgroup`, `0::${cgroup}\n`);
  }
  const places = ({ list }: typeof host) => list().map(({ unit, container }) => `${unit} ${container}`);
  const expected = [
    'redis-server@a.service undefined',
    'undefined shop-cache-1',
    'user@1000.service undefined',
    'undefined undefined',
  ];
  await host.pass(10);
  assert.equal(places(host), expected);
  host.services.stop();
  for (const index of cgroups.keys()) {
    host.listen(7000 + index, null);
    rmSync(`${host.root}/proc/${7000 + index}`, { recursive: true });
  }
  const restarted = makeHost({ root: host.root });
  await restarted.pass(10);
  assert.ok(restarted.list().every(({ down }) => down));
  assert.equal(places(restarted), expected);
});

test("each of Debian's clusters of PostgreSQL has its own unit, although one user has all their sockets", async () => {
  const host = makeHost({ reads: false });
  const ports = [5432, 5433];
  const socketOf = (port: number) => `/run/postgresql/.s.PGSQL.${port}`;
  for (const port of ports) {
    host.run(port, process.getuid?.() ?? 0, 'postgres', `/usr/lib/postgresql/15/bin/postgres -D /srv/p${port}`);
    host.write(`/proc/${port}/cgroup`, `0::/system.slice/system-postgresql.slice/postgresql@15-p${port}.service\n`);
    host.write(`/etc/postgresql/15/p${port}/postgresql.conf`, `#port = 1\nport = ${port}\t# needs a restart\n`);
    host.write(`${socketOf(port)}.lock`, '');
  }
  host.write(
    '/proc/net/unix',
    ports.map((port) => `0: 00000002 00000000 00010000 0001 01 1 ${socketOf(port)}\n`).join(''),
  );
  await host.pass(10);
  assert.equal(
    host.list().map(({ port, unit }) => `${port} ${unit}`),
    ports.map((port) => `${port} postgresql@15-p${port}.service`),
  );
});

test('Valkey has its own version', async () => {
  const host = makeHost();
  host.redis(6379, () =>
    bulk('redis_version:7.2.4\r\nvalkey_version:9.1.0\r\nserver_mode:standalone\r\nmaxclients:9\r\n'),
  );
  await host.pass(10);
  assert.match(await host.scrape(6379), /redis_mode="standalone",redis_version="7.2.4".*valkey_version="9.1.0"/);
});

test('a listener is reached on loopback if it can be, and else at its own address', () => {
  const hosts = ['0500000A', '0'.repeat(32), '0000000000000000FFFF00000200007F', 'B80D0120000000000000000001000000'];
  const lines = hosts.map((hex) => ` 0: ${hex}:0050 0:0000 0A 0:0 0:0 0 1 0 5\n`).join('');
  assert.equal(
    parseListeners(`${lines} 1: 0100007F:0051 0:0000 01 0:0 0:0 0 1 0 5\n`).map(({ host }) => host),
    ['[::1]', '127.0.0.2', '10.0.0.5', '[2001:0db8:0000:0000:0000:0000:0000:0001]'],
  );
});

test('a refused login is tried rarely, but at once after its remedy; a server that loads is tried often', async () => {
  const host = makeHost();
  host.redis(6379, (request) =>
    request.includes('pässword') ? '+OK\r\n' : host.sent.at(-2)?.includes('AUTH') ? INFO : '-NOAUTH\r\n',
  );
  host.redis(6380, () => '-LOADING Redis is loading the dataset in memory\r\n');
  await host.pass(3_600);
  assert.equal(host.states(), ['redis 6379 refused', 'redis 6380 found']);
  assert.equal([await host.scrape(6379), await host.scrape(6380)], ['# TYPE redis_up gauge\nredis_up 1\n', '']);
  const probes = host.sent.filter((request) => request === 'PING\r\n').length;
  const tries = (port: number) => host.asked.filter((address) => address.endsWith(`${port}`)).length;
  assert.equal([tries(6379) - probes, tries(6380)], [4, 121]);
  assert.not.ok(host.sent.some((request) => request.includes('AUTH')));
  host.listen(6380, null);
  await host.pass(10);
  host.write('/data/redis-6379.password', '\ufeffpässword\r\n');
  await host.pass(10);
  assert.equal(host.states(), ['redis 6379 read']);
  assert.match(host.sent.at(-2) ?? '', '$9\r\npässword\r\n');
});

test('a PostgreSQL that starts is asked once each time; a missing role is tried again when the directory is touched', async () => {
  const host = makeHost({ settings: 'postgresql.address=/run/.s.PGSQL.5432' });
  let fields = 'C57P03\0Mthe database system is starting up';
  host.servers.set('/run/.s.PGSQL.5432', () => {
    const message = Buffer.from(`E\0\0\0\0SFATAL\0${fields}\0\0`);
    message.writeUInt32BE(message.length - 1, 1);
    return message;
  });
  await host.pass(0);
  await until('the package is loaded', () => host.asked.length > 0);
  await host.pass(900);
  assert.equal([host.states(), host.asked.length], [['postgresql 5432 found'], 31]);
  fields = 'C28000\0MRolle »me« existiert nicht\0RInitializeSessionUserId';
  await host.pass(600);
  assert.match(
    host.list()[0]?.remedy ?? '',
    `-c 'CREATE ROLE "me" LOGIN IN ROLE pg_monitor' && sudo touch -c ${host.directory}`,
  );
  const before = host.asked.length;
  utimesSync(host.directory, 1, 1);
  await host.pass(20);
  assert.is(host.asked.length, before + 1);
});

test('a PostgreSQL without free connections is full, and is asked once each time', async () => {
  const host = makeHost({ settings: 'postgresql.address=/run/.s.PGSQL.5432' });
  const message = Buffer.from('E\0\0\0\0SFATAL\0C53300\0Mtoo many clients\0RInitProcess\0\0');
  message.writeUInt32BE(message.length - 1, 1);
  host.servers.set('/run/.s.PGSQL.5432', () => message);
  await host.pass(0);
  await until('the server has a target', () => host.services.targets().length > 0);
  await host.pass(60);
  assert.match(await host.scrape(5432), /pg_up 1\n.*\npg_refusing_connections\{.*max_connections"\} 1\n$/);
  assert.is(host.asked.length, 2);
});

test('a server that is full when the agent starts is full, and not down when it then asks for a password', async () => {
  const host = makeHost();
  let answer = '-ERR max number of clients reached\r\n';
  host.redis(6379, () => answer);
  await host.pass(10);
  assert.match(
    await host.scrape(6379),
    /redis_up 1\n.*\nredis_refusing_clients\{cause="it has reached maxclients"\} 1\n$/,
  );
  assert.is(host.list()[0]?.down, undefined);
  answer = '-NOAUTH\r\n';
  assert.match(await host.scrape(6379), /redis_up 1\n$/);
  assert.equal(host.states(), ['redis 6379 refused']);
  answer = '-BUSY Redis is busy running a script\r\n';
  await host.pass(40);
  assert.match(await host.scrape(6379), 'a script keeps it busy');
  answer = INFO;
  assert.not.match(await host.scrape(6379), 'refusing');
  assert.equal(host.states(), ['redis 6379 read']);
});

/** Returns for each reading whether Redis refuses writes. @param readings the fields of INFO that change, 15 seconds apart. */
async function refusals(fixed: string, readings: readonly string[]): Promise<string> {
  const host = makeHost();
  let fields = readings[0];
  host.redis(6379, () => bulk(`maxclients:9 ${fixed} ${fields}`.replaceAll(' ', '\r\n')));
  await host.pass(10);
  let seen = '';
  for (fields of readings) {
    await host.pass(15);
    seen += (await host.scrape(6379)).includes('redis_refusing_writes') ? 'x' : '.';
  }
  return seen;
}

test('writes to a replica count if they go on, even with pauses; those of a failover never show twice in a row', async () => {
  const errors = (...counts: number[]) => counts.map((count) => `errorstat_READONLY:count=${count}`);
  assert.is(await refusals('role:slave', errors(7, 7, 20, 40, 40, 41, 41)), '...x.x.');
  assert.is(await refusals('role:slave', errors(0, 1, 2, 3, 4, 4, 5, 5, 5, 5)), '..xxxxxxx.');
});

test('a Redis that has refused a write stays full just below maxmemory, and a cache is never full', async () => {
  const readings = [
    'used_memory:90000000',
    'used_memory:99000000',
    'used_memory:99000000 errorstat_OOM:count=1',
    'used_memory:98500000 errorstat_OOM:count=1',
    'used_memory:50000000 errorstat_OOM:count=1',
    'used_memory:99990000 errorstat_OOM:count=1',
  ];
  const withPolicy = (policy: string) =>
    refusals(`role:master maxmemory:100000000 maxmemory_policy:${policy}`, readings);
  assert.is(await withPolicy('noeviction'), '..xx.x');
  assert.is(await withPolicy('volatile-lru db0:keys=9,expires=0'), '..xx.x');
  assert.is(await withPolicy('volatile-lru db0:keys=9,expires=4'), '......');
  assert.is(await withPolicy('allkeys-lru'), '......');
});

for (const [flags, target, readers] of [
  ['', 'redis://other:6379', 'agent agent'],
  ['', 'redis://localhost', 'exporter agent'],
  ['', '127.0.0.1:6380', 'agent exporter'],
  ['--redis.addr=redis://other:6379', '', 'agent agent'],
  ['--redis.addr=', '', 'agent agent'],
  ['-redis.addr localhost:6380', '', 'agent exporter'],
] as const)
  test(`an exporter replaces the reader only for the server that it is asked about: ${flags}${target}`, async () => {
    const host = makeHost();
    for (const port of [6379, 6380]) host.redis(port, () => INFO);
    host.run(1, 9, 'redis_exporter', `redis_exporter ${flags}`);
    host.listen(9121, 9);
    host.servers.set('http://127.0.0.1:9121/metrics', () => 'redis_up 1\n');
    if (target !== '') host.services.leaveOut([`http://127.0.0.1:9121/scrape?target=${encodeURIComponent(target)}`]);
    await host.pass(10);
    const readerAt = async (port: number) => ((await host.scrape(port)).includes('redis_up 1') ? 'agent' : 'exporter');
    assert.is(`${await readerAt(6379)} ${await readerAt(6380)}`, readers);
  });

test('a server that hangs or answers endlessly is down, and the others are read meanwhile', async () => {
  const host = makeHost();
  for (const port of [7001, 7002, 7003]) host.redis(port, () => INFO);
  await host.pass(10);
  host.servers.set('127.0.0.1:7001', () => '');
  host.servers.set('127.0.0.1:7002', (_, socket) => {
    socket._read = () => socket.push('x'.repeat(65_536));
    return '$99999999999\r\n';
  });
  const hanging = host.scrape(7001);
  assert.match(await host.scrape(7002), /redis_up 0\n$/);
  assert.match(await host.scrape(7003), /redis_up 1\n[^]*redis_connected_clients 7\n/);
  await host.pass(15);
  assert.match(await hanging, /redis_up 0\n$/);
  assert.equal(
    host.list().map(({ reason }) => reason),
    ['The agent cannot read it: no answer in 10 s.', 'The agent cannot read it: its answer is too long.', undefined],
  );
});

test('a program that takes the port of a stopped service is not asked', async () => {
  const host = makeHost();
  host.redis(6379, () => INFO);
  await host.pass(10);
  host.listen(6379, null);
  await host.pass(10);
  host.listen(6379, 1000);
  await host.pass(60);
  assert.match(await host.scrape(6379), 'redis_up 0');
  assert.is(host.asked.length, 1);
  rmSync(`${host.directory}/redis-6379`);
  await host.pass(10);
  assert.equal([host.list(), host.services.targets()], [[], []]);
});

test("another user's Redis on the same port gets no password, until the admin allows it", async () => {
  const host = makeHost();
  host.write('/data/redis-6379.password', 'hush\n');
  host.redis(6379, (request) => (request.includes('AUTH') ? '+OK\r\n' : INFO));
  await host.pass(10);
  host.listen(6379, null);
  await host.pass(10);
  host.run(6379, 1000, 'redis-server', 'redis-server *:6379');
  host.listen(6379, 1000);
  await host.pass(60);
  assert.match(await host.scrape(6379), 'redis_up 0');
  assert.equal([host.asked.length, host.list()[0]?.remedy], [1, `sudo rm ${host.directory}/redis-6379`]);
  host.sent.length = 0;
  assert.is(host.services.forget?.('redis', 6379), 'forgotten');
  await host.pass(60);
  host.services.forget?.('redis', 6379);
  await host.pass(60);
  assert.not.match(host.sent.join(), 'hush');
  rmSync(`${host.directory}/redis-6379.former`);
  await host.pass(60);
  assert.match(await host.scrape(6379), 'redis_connected_clients 7');
});

for (const [name, port, title, page] of [
  ['nginx', 8080, 'nginx: master process nginx', STATUS],
  ['mysqld_exporter', 9104, 'mysqld_exporter', 'mysql_up 1\n'],
] as const)
  test(`another user's ${name} gets no password, although the agent never saw the port closed`, async () => {
    const host = makeHost();
    host.write('/etc/nginx/nginx.conf', 'http { server { listen 8080; location /metrics { stub_status; } } }');
    host.write(`/data/${name}-${port}.password`, 'hush\n');
    host.servers.set(`http://127.0.0.1:${port}/metrics`, () => page);
    for (const uid of [9, 1000]) {
      host.run(1, uid, name, title);
      host.listen(port, uid);
      await host.pass(10);
    }
    assert.match(await host.scrape(port).catch(String), /nginx_up 0|gets no password/);
    assert.equal([host.sent, host.list()[0]?.remedy], [['hush'], `sudo rm ${host.directory}/${name}-${port}`]);
    rmSync(`${host.directory}/${name}-${port}`);
    await host.pass(60);
    assert.equal(host.states(), [`${name} ${port} read`]);
    assert.match(await host.scrape(port), '_up 1');
  });

for (const settings of ['', 'nginx.address=http://localhost:8080/metrics'])
  test(`a program that takes the port between two rounds gets no password ${settings}`, async () => {
    const host = makeHost({ settings });
    host.write('/etc/nginx/nginx.conf', 'http { server { listen 8080; location /metrics { stub_status; } } }');
    host.write('/data/nginx-8080.password', 'hush\n');
    for (const name of ['127.0.0.1', 'localhost']) host.servers.set(`http://${name}:8080/metrics`, () => STATUS);
    if (settings === '') host.run(1, 0, 'nginx', 'nginx: master process nginx');
    host.listen(8080, 0);
    await host.pass(10);
    host.listen(8080, 1000);
    assert.match(await host.scrape(8080), 'nginx_up 0');
    assert.equal([host.sent, host.list()[0]?.remedy], [['hush'], `sudo rm ${host.directory}/nginx-8080`]);
  });

test("another user's server on the second usual port gets no password", async () => {
  const file = `${tempDirectory('password')}/secret`;
  writeFileSync(file, 'hush\n');
  const host = makeHost({ settings: `etcd.password-file=${file}` });
  for (const port of [2379, 2381]) {
    host.servers.set(`http://127.0.0.1:${port}/metrics`, () => 'etcd_server_has_leader 1\n');
    host.run(port, port, 'etcd', 'etcd');
    host.listen(port, port);
    await host.pass(10);
  }
  assert.equal(
    [host.states(), host.sent.filter((one) => one.includes('hush'))],
    [['etcd 2379 read', 'etcd 2381 refused'], ['hush']],
  );
});

test('the agent still knows the owner of a server after an exporter has read it', async () => {
  const host = makeHost();
  host.write('/data/redis-6379.password', 'hush\n');
  // This file is left from a time when the settings had an address, so it has no owner yet.
  host.write('/data/redis-6379', '\n\n');
  host.redis(6379, (request) => (request.includes('AUTH') ? '+OK\r\n' : INFO));
  host.run(1, 9, 'redis_exporter', 'redis_exporter --redis.addr=localhost');
  host.listen(9121, 9);
  host.servers.set('http://127.0.0.1:9121/metrics', () => 'redis_up 1\n');
  await host.pass(10);
  assert.is(await host.scrape(6379), 'redis_up NaN\n');
  host.sent.length = 0;
  host.listen(9121, null);
  host.run(6379, 1000, 'redis-server', 'redis-server *:6379');
  host.listen(6379, 1000);
  await host.pass(60);
  assert.not.match(host.sent.join(), 'hush');
  assert.is(host.list()[0]?.remedy, `sudo rm ${host.directory}/redis-6379.former`);
  rmSync(`${host.directory}/redis-6379.former`);
  await host.pass(60);
  assert.match(await host.scrape(6379), 'redis_connected_clients 7');
});

test('a reason does not repeat the password that Redis quotes', async () => {
  const host = makeHost();
  host.write('/data/redis-6379.password', 'pässword\n');
  host.redis(6379, () => "-ERR unknown command 'AUTH', with args beginning with: 'pässwo' \r\n");
  await host.pass(10);
  assert.is(host.list()[0]?.reason, 'It answers: ERR unknown command …');
});

for (const first of ['exporter', 'agent'])
  test(`the agent reads a server that its exporter cannot read, if the ${first} was there first`, async () => {
    const host = makeHost();
    host.redis(6379, () => INFO);
    if (first === 'agent') await host.pass(10);
    host.run(1, 9, 'redis_exporter', 'redis_exporter');
    host.listen(9121, 9);
    host.servers.set('http://127.0.0.1:9121/metrics', () => `${'go_threads 5\n'.repeat(50)}redis_up 0\n`);
    await host.pass(60);
    assert.equal(host.states(), ['redis 6379 read', 'redis_exporter 9121 refused']);
    assert.match(await host.scrape(6379), 'redis_up 1');
  });

test('an exporter that has no server of its own replaces no reader', async () => {
  const host = makeHost();
  host.redis(6379, () => INFO);
  host.run(1, 9, 'redis_exporter', 'redis_exporter');
  host.listen(9121, 9);
  host.servers.set('http://127.0.0.1:9121/metrics', () => '# TYPE go_threads gauge\ngo_threads 5\n');
  await host.pass(60);
  assert.match(await host.scrape(6379), 'redis_up 1');
});

test('the list says when a service is down', async () => {
  const host = makeHost();
  host.redis(6379, () => INFO);
  await host.pass(10);
  assert.is(host.list()[0]?.down, undefined);
  host.listen(6379, null);
  await host.pass(20);
  assert.is(host.list()[0]?.down, true);
});

test('the target of an exporter tells when its server is down', async () => {
  const host = makeHost();
  let page = 'redis_up 1\n';
  host.run(1, 9, 'redis_exporter', 'redis_exporter');
  host.listen(9121, 9);
  host.servers.set('http://127.0.0.1:9121/metrics', () => page);
  await host.pass(10);
  const outage = () => host.scrape(9121).then(() => host.services.targets()[0]?.outage?.());
  assert.is(await outage(), '');
  page = 'redis_up 0\n';
  assert.is(await outage(), 'The exporter answers, but cannot read its server: redis_up is 0.');
});

test('a pattern that would be endless, or has half a character, costs only its own page', async () => {
  const host = makeHost();
  const pages = [`"/a${'{9}'.repeat(99)}"`, '/😀?', '/s'].map((path) => `location ~ ${path} { stub_status; }`);
  host.write('/etc/nginx/nginx.conf', `http { server { ${pages.join(' ')} } }`);
  host.run(1, 0, 'nginx', 'nginx: master process nginx');
  host.listen(80, 0);
  host.servers.set('http://127.0.0.1:80/s', () => STATUS);
  await host.pass(10);
  assert.equal(host.states(), ['nginx 80 read']);
});

test('an upstream of nginx is down when all its servers on this host have stopped listening', async () => {
  const host = makeHost();
  const groups =
    'upstream pair { server 127.0.0.1:3001; server localhost:3002; } upstream wide { server 127.0.0.1:3001; server a:80; }';
  const passes = [
    'http://127.0.0.1:3000/api',
    'http://pair',
    'http://wide',
    'http://127.0.0.1:3009',
    'http://unix:/var/run/a.sock:/b',
  ];
  const locations = passes.map((pass, at) => `location /${at} { proxy_pass ${pass}; }`).join(' ');
  host.write('/etc/nginx/nginx.conf', `http { ${groups} server { ${locations} location /s { stub_status; } } }`);
  host.run(1, 0, 'nginx', 'nginx: master process nginx');
  for (const port of [80, 3000, 3001, 3002]) host.listen(port, 0);
  host.write('/proc/net/unix', '0: 2 0 00010000 0001 01 7 /run/a.sock\n');
  host.servers.set('http://127.0.0.1:80/s', () => STATUS);
  await host.pass(10);
  const down = async () => Array.from((await host.scrape(80)).matchAll(/upstream="(.*?)"/g), ([, name]) => name);
  assert.equal(await down(), []);
  for (const port of [3000, 3001]) host.listen(port, null);
  assert.equal(await down(), ['127.0.0.1:3000']);
  host.listen(3000, 0);
  host.listen(3002, null);
  host.write('/proc/net/unix', '');
  assert.equal(await down(), ['pair', 'unix:/var/run/a.sock']);
});

test('the page of nginx is found after Lua, and has a fourth counter in Tengine', async () => {
  const host = makeHost();
  const lua = `content_by_lua_block { if #list > 0 then say("}") end -- it's\n}`;
  host.write('/etc/nginx/nginx.conf', `http { server { location / { ${lua} } location /s { stub_status; } } }`);
  host.run(1, 0, 'nginx', 'nginx: master process nginx');
  host.listen(80, 0);
  host.servers.set('http://127.0.0.1:80/s', () =>
    STATUS.replace('requests\n 5 4 9', 'requests request_time\n 5 4 9 70'),
  );
  await host.pass(10);
  assert.match(await host.scrape(80), 'nginx_http_requests_total 9');
});

test('an exporter replaces the reader only once it has answered, and only while it runs', async () => {
  const host = makeHost();
  host.redis(6379, () => INFO);
  await host.pass(10);
  host.run(1, 9, 'redis_exporter', 'redis_exporter --redis.addr=localhost');
  host.listen(9121, 9);
  await host.pass(60);
  assert.match(await host.scrape(6379), 'redis_up 1');
  host.servers.set('http://127.0.0.1:9121/metrics', () => 'redis_up 1\n');
  await host.pass(60);
  assert.is(await host.scrape(6379), 'redis_up NaN\n');
  host.listen(9121, null);
  await host.pass(60);
  assert.match(await host.scrape(6379), 'redis_up 1');
});

for (const [whose, uid, flags, isFirst] of [
  ["a system user's exporter that names no server", 9, '', false],
  ["an ordinary user's exporter that names the server", 1000, '--redis.addr=localhost:6379', false],
  ["an ordinary user's exporter that was there first", 1000, '', true],
] as const)
  test(`the agent reads a server beside ${whose}, and only it says that the server is down`, async () => {
    const host = makeHost();
    host.redis(6379, (request) => (request === 'PING\r\n' ? '+PONG\r\n' : INFO));
    if (!isFirst) await host.pass(10);
    let page = 'redis_up 1\n';
    host.run(1, uid, 'redis_exporter', `redis_exporter ${flags}`);
    host.listen(9121, uid);
    host.servers.set('http://127.0.0.1:9121/metrics', () => page);
    await host.pass(60);
    assert.match(await host.scrape(6379), 'redis_connected_clients 7');
    page = 'redis_up 0\n';
    assert.is(await host.scrape(9121), page, 'it may read another server');
    host.listen(6379, null);
    await host.pass(10);
    assert.match(await host.scrape(6379), 'redis_up 0');
    assert.not.match(await host.scrape(9121), 'redis_up');
  });

test('settings give an address or a password to one server, and turn others off', async () => {
  const file = `${tempDirectory('password')}/secret`;
  writeFileSync(file, 'hush\n');
  const host = makeHost({ settings: `redis.password-file=${file},redis:7002=off,redis:7003.address=localhost:1` });
  for (const port of [6379, 7001, 7002]) host.redis(port, (request) => (request.includes('AUTH') ? '+OK\r\n' : INFO));
  host.servers.set('localhost:1', () => INFO);
  await host.pass(10);
  assert.equal(host.states(), ['redis 6379 read', 'redis 7001 read', 'redis 7003 read']);
  assert.is(host.sent.filter((request) => request.includes('hush')).length, 1);
});

test('a wrong setting is named', () => {
  for (const [text, message] of Object.entries({
    'postgres=off': 'there is no service "postgres"; did you mean postgresql?',
    'redis.pasword-file=/a': 'redis has no setting "pasword-file"; did you mean password-file?',
    'redis=on': 'redis can only be off',
    'redis:99999=off': 'the highest is 65535',
    'redis.password-file=a': 'must be an absolute path',
    'redis.address=localhost': 'redis.address must be HOST:PORT',
    'redis.address=db.example:6379': 'names db.example; it must be localhost or an IP address of this host',
    'nginx.address=http://a:b@localhost/': 'must be a URL without a password',
    'nginx.database=a': 'only postgresql has this setting',
  }))
    assert.throws(
      () => settingsOf(text),
      (error: Error) => error.message.includes(message),
      text,
    );
});

test('the page of nginx is found in its configuration, and a new port is no second nginx', async () => {
  const host = makeHost();
  host.write(
    '/etc/nginx/nginx.conf',
    'stream { server { listen 25; } }\r\nhttp { # }\r\n include sites/*; include nginx.conf/x; }',
  );
  const site = (port: number) =>
    `server { listen [::]:${port} ssl; server_name *.a "b.example"; add_header a "};"; location = /s { stub_status on; } }`;
  host.write('/etc/nginx/sites/a', site(8443));
  host.run(1, 0, 'nginx', 'nginx: master process /usr/sbin/nginx -g daemon on;');
  for (const port of [22, 25, 8443, 8008]) host.listen(port, 0);
  await host.pass(10);
  assert.equal(
    [host.states(), [...new Set(host.asked)]],
    [['nginx 8443 refused'], ['https://127.0.0.1:8443/s', '127.0.0.1:8443']],
  );
  assert.match(
    host.list()[0]?.remedy ?? '',
    /:8009;.* tee \/etc\/nginx\/sites\/vedette-status.conf && sudo \/usr\/sbin\/nginx -s reload$/,
  );
  for (const port of [8443, 9443])
    host.servers.set(`https://127.0.0.1:${port}/s`, (name) => (name === 'b.example' ? STATUS : ''));
  await host.pass(30);
  assert.match(
    await host.scrape(8443),
    /nginx_up 1\n[^]*handled counter\nnginx_connections_handled 4\n[^]*nginx_http_requests_total 9\n/,
  );
  host.write('/etc/nginx/sites/a', site(9443));
  host.run(2, 33, 'nginx', 'nginx: worker process');
  host.listen(8443, null);
  host.listen(9443, 0);
  await host.pass(10);
  assert.is(await host.scrape(8443), 'nginx_up NaN\n');
  assert.equal([host.states(), host.services.targets().length], [['nginx 9443 read'], 1]);
});

test("root is not told to load another user's nginx, whose includes may be endless", async () => {
  const host = makeHost();
  host.write(
    '/home/a/n.conf',
    `http { include *; include *; include *; include *; include *; server { listen 8081; } }`,
  );
  host.run(1, 1000, 'nginx', 'nginx: master process /home/a/nginx -c /home/a/n.conf');
  host.listen(8081, 1000);
  await host.pass(0);
  assert.match(host.list()[0]?.remedy ?? '', /^# Add this to the block "http".*\nserver \{.*\}$/);
});

test('a program with its own page is scraped, or told how to turn it on', async () => {
  const host = makeHost();
  host.run(1, 0, 'haproxy', '/usr/sbin/haproxy -Ws');
  host.listen(80, 0);
  host.run(2, 7, 'caddy', 'caddy run');
  host.listen(2019, 7);
  host.servers.set('http://127.0.0.1:2019/metrics', () => '<html>');
  host.servers.set('127.0.0.1:2019', () => 'HTTP/1.1 200 OK');
  await host.pass(10);
  assert.equal(host.states(), ['caddy 2019 refused', 'haproxy 80 refused']);
  assert.not.ok(host.asked.includes('127.0.0.1:80'));
  assert.match(host.list()[1]?.remedy ?? '', 'bind 127.0.0.1:8405');
  host.listen(8405, 0);
  host.servers.set('http://127.0.0.1:8405/metrics', () => 'haproxy_process_nbproc 1\n');
  await host.pass(10);
  assert.is(await host.scrape(80), 'haproxy_up NaN\n');
  assert.is(await host.scrape(8405), '# TYPE haproxy_up gauge\nhaproxy_up 1\nhaproxy_process_nbproc 1\n');
});

test("Traefik's page is read at 8080 only if it is its own, and OpenSearch is found", async () => {
  for (const [title, page, state] of [
    ['traefik --metrics.prometheus=true', 'go_threads 5\ntraefik_config_reloads_total 1\n', 'traefik 8080 read'],
    ['traefik --metrics.prometheus=true', 'go_threads 5\nshop_orders_total 1\n', 'traefik 8080 refused'],
    ['traefik', 'traefik_config_reloads_total 1\n', 'traefik 80 refused'],
  ] as const) {
    const host = makeHost();
    host.run(1, 0, 'traefik', title);
    for (const port of [80, 8080]) host.listen(port, 0);
    host.servers.set('http://127.0.0.1:8080/metrics', () => page);
    host.run(2, 7, 'java', 'java -Xmx1g org.opensearch.bootstrap.OpenSearch');
    host.listen(9200, 7);
    await host.pass(10);
    assert.equal(host.states().sort(), ['elasticsearch 9200 found', state]);
  }
});

test('MariaDB is found by its options, and an exporter that an earlier agent has read keeps its series', async () => {
  const host = makeHost();
  host.write('/etc/mysql/my.cnf', '[mysqld]\nport = 3310');
  host.run(1, 106, 'mariadbd', '/usr/sbin/mariadbd');
  host.listen(3310, 106);
  host.listen(4567, 106);
  host.run(2, 9, 'mysqld_exporter', 'mysqld_exporter');
  host.listen(9104, 9);
  host.servers.set('http://127.0.0.1:9104/metrics', () => 'mysql_up 1\n');
  host.write('/data/mysqld_exporter-9104', '\n#9\n');
  await host.pass(30);
  assert.equal(host.states(), ['mysql 3310 read', 'mysqld_exporter 9104 read']);
  assert.is(await host.scrape(9104), 'mysql_up 1\n');
  assert.equal(host.asked, ['http://127.0.0.1:9104/metrics']);
});

const OTHER = ME + 1;
const socketLines = (...paths: string[]) => paths.map((path) => `0: 2 0 00010000 0001 01 7 ${path}\n`).join('');

for (const [name, port, real, title, socket] of [
  ['mysql', 3306, 'mysqld', 'mysqld --skip-networking --socket=/home/a/m.sock', '/home/a/m.sock'],
  ['postgresql', 5432, 'postgres', 'postgres -k /home/a', '/home/a/.s.PGSQL.5432'],
] as const) {
  function withSecondServer() {
    const file = `${tempDirectory('password')}/secret`;
    writeFileSync(file, 'hush\n');
    const host = makeHost({ settings: `${name}.password-file=${file}` });
    host.run(1, ME, real, title);
    for (const path of [socket, `${socket}.lock`]) host.write(path, '');
    host.write('/proc/net/unix', socketLines(socket));
    return host;
  }

  test(`a second ${name} without a port does not take the place of the real one, even while that is down`, async () => {
    const host = withSecondServer();
    host.run(2, OTHER, real, real);
    host.listen(port, OTHER);
    await host.pass(0);
    await until('a server is asked', () => host.asked.length > 0);
    host.write(`/data/${name}-${port}`, `\n#${OTHER}\n`);
    host.listen(port, null);
    await host.pass(60);
    assert.match(host.list()[0]?.reason ?? '', 'It has stopped');
    assert.equal([...new Set(host.asked)], [`127.0.0.1:${port}`]);
  });

  test(`a ${name} with only a socket in a home directory gets no general password`, async () => {
    const host = withSecondServer();
    await host.pass(0);
    assert.equal(host.plans[0]?.found?.address, socket);
    assert.equal(host.plans[0]?.settings, {});
  });
}

test('a Redis with only a socket keeps its place beside a second one, also while it is down', async () => {
  const host = makeHost();
  const start = (pid: number, socket: string) => {
    host.run(pid, 104, 'redis-server', `redis-server unixsocket:${socket}`);
    host.servers.set(socket, () => INFO);
  };
  start(2, '/srv/real.sock');
  await host.pass(10);
  start(1, '/tmp/test.sock');
  await host.pass(310);
  assert.match(await host.scrape(0), 'redis_up 1');
  rmSync(`${host.root}/proc/2`, { recursive: true });
  await host.pass(310);
  assert.match(await host.scrape(0), 'redis_up 0');
  assert.equal(host.asked, ['/srv/real.sock']);
});

test('an upstream that does not return after a reboot is down, until the file of its nginx is deleted', async () => {
  const before = makeHost();
  const locations = 'location / { proxy_pass http://127.0.0.1:3000; } location /s { stub_status; }';
  before.write('/etc/nginx/nginx.conf', `http { server { ${locations} } }`);
  before.run(77, 0, 'nginx', 'nginx: master process nginx');
  for (const port of [80, 3000]) before.listen(port, 0);
  before.servers.set('http://127.0.0.1:80/s', () => STATUS);
  await before.pass(20);
  before.services.stop();
  const host = makeHost({ root: before.root });
  host.listen(80, 0);
  host.servers.set('http://127.0.0.1:80/s', () => STATUS);
  await host.pass(10);
  assert.match(await host.scrape(80), 'nginx_upstream_down{upstream="127.0.0.1:3000",upstream_ports="3000"} 1');
  rmSync(`${host.directory}/nginx-80`);
  await host.pass(20);
  assert.not.match(await host.scrape(80), 'nginx_upstream_down');
});

test('a trouble that has ended while the agent was away gets a last sample without a value', async () => {
  const DOWN = 'nginx_upstream_down{upstream="127.0.0.1:3000",upstream_ports="3000"}';
  const before = makeHost();
  const locations = 'location / { proxy_pass http://127.0.0.1:3000; } location /s { stub_status; }';
  before.write('/etc/nginx/nginx.conf', `http { server { ${locations} } }`);
  before.run(77, 0, 'nginx', 'nginx: master process nginx');
  for (const port of [80, 3000]) before.listen(port, 0);
  before.servers.set('http://127.0.0.1:80/s', () => STATUS);
  await before.pass(20);
  before.services.stop();
  /** Returns the lines about the upstream in the first two pages of a new agent. */
  async function restartWith(...ports: number[]): Promise<string[][]> {
    const host = makeHost({ root: before.root });
    for (const port of ports) host.listen(port, 0);
    host.servers.set('http://127.0.0.1:80/s', () => STATUS);
    await host.pass(10);
    const pages = [await host.scrape(80), await host.scrape(80)];
    await host.pass(10);
    host.services.stop();
    return pages.map((page) => page.split('\n').filter((line) => line.startsWith(DOWN)));
  }
  for (let run = 0; run < 2; run++) assert.equal(await restartWith(80), [[`${DOWN} 1`], [`${DOWN} 1`]]);
  assert.equal(await restartWith(80, 3000), [[`${DOWN} NaN`], []]);
  assert.equal(await restartWith(80, 3000), [[], []]);
});

test('a database that an earlier agent has seen writable refuses writes, whatever its name', () => {
  const directory = tempDirectory('remembered');
  const query = TROUBLE_QUERIES.find(({ sql }) => sql.includes('is_refusing'));
  function newAgentSees(isReadOnly: boolean): number | undefined {
    const worked = new Set(rememberedIn(directory).list()[0]?.worked);
    const rows = query?.follow?.(worked)([{ cause: 'the database größe\n100%', is_refusing: isReadOnly }], 0);
    rememberedIn(directory).add({ name: 'postgresql', port: 5432, home: '', owner: '', worked: [...worked] });
    return rows?.length;
  }
  assert.equal([true, false, true, true].map(newAgentSees), [0, 0, 1, 1]);
});

const NOAUTH = '-NOAUTH Authentication required.\r\n';
type Host = ReturnType<typeof makeHost>;

/** Lets enough time pass for a server that says nothing. */
async function scrapeSlowly(host: Host, port: number): Promise<string> {
  const page = host.scrape(port);
  await host.pass(20);
  return page;
}

/** Returns the series that a failed scrape sets to 0 beside `up`. */
const zerosOf = (host: Host, port: number): Promise<unknown> =>
  host.scrape(port).catch((error: unknown) => (error instanceof ServiceDown ? error.zeros : String(error)));

function memcached(host: Host, port = 11_211): void {
  host.run(port, 111, 'memcached', '/usr/bin/memcached');
  host.listen(port, 111);
  host.servers.set(`127.0.0.1:${port}`, () => 'VERSION 1.6\r\n');
}

test('a server that never let the agent in is down when it hangs or stops, also for the next agent, until it is forgotten', async () => {
  const before = makeHost();
  before.redis(6379, () => NOAUTH);
  await before.pass(10);
  assert.match(await before.scrape(6379), /redis_up 1\n$/);
  assert.equal([before.list()[0]?.downOnly, before.services.targets()[0]?.outage?.()], [true, '']);
  assert.is(before.services.forget?.('redis', 6379), 'running');
  assert.match(JSON.stringify(before.inspector.machines()), 'agent/db/service/redis-6379');
  before.services.stop();
  const host = makeHost({ root: before.root });
  host.hanging.add('127.0.0.1:6379');
  await host.pass(0);
  assert.match(await scrapeSlowly(host, 6379), 'redis_up 0');
  assert.is(host.list()[0]?.reason, 'It serves no clients: no answer in 10 s.');
  host.listen(6379, null);
  await host.pass(10);
  assert.match(await host.scrape(6379), 'redis_up 0');
  assert.is(host.services.forget?.('redis', 6379), 'forgotten');
  assert.equal([host.list(), host.services.targets(), host.services.forget?.('redis', 6379)], [[], [], 'unknown']);
});

test('a server that hangs from the start is probed rarely, and is not watched until it answers', async () => {
  const host = makeHost();
  memcached(host, 4711);
  host.hanging.add('127.0.0.1:4711');
  await host.pass(630);
  assert.equal([host.services.targets(), host.list()[0]?.down, host.list()[0]?.downOnly], [[], true, undefined]);
  assert.is(host.sent.filter((request) => request === 'version\r\n').length, 5);
  host.hanging.clear();
  await host.pass(400);
  assert.match(await host.scrape(4711), 'memcached_up 1');
  host.servers.set('127.0.0.1:4711', () => 'VERS');
  for (let reading = 0; reading < 2; reading++) assert.match(await scrapeSlowly(host, 4711), 'memcached_up 0');
});

test('a server that begins to close connections without an answer turns clients away', async () => {
  const host = makeHost();
  memcached(host);
  await host.pass(10);
  host.servers.set('127.0.0.1:11211', (_, socket) => (socket.push(null), ''));
  assert.match(await host.scrape(11_211), /memcached_up 1\n.*\nvedette_service_refusing_clients\{cause="it closes/);
});

test('two versions of PHP-FPM are watched apart, although the agent may not use their sockets', async () => {
  const host = makeHost();
  await host.pass(30);
  const sockets = ['/run/php/php7.4-fpm.sock', '/run/php/php8.2-fpm.sock'] as const;
  host.run(1, 0, 'php-fpm7.4', 'php-fpm: master process (/etc/php/7.4/fpm/php-fpm.conf)');
  host.run(2, 0, 'php-fpm8.2', 'php-fpm: master process (/etc/php/8.2/fpm/php-fpm.conf)');
  host.write('/proc/net/unix', socketLines(...sockets));
  await host.pass(60);
  host.write('/proc/net/unix', `${socketLines(...sockets)}0: 2 0 00000000 0001 02 0 ${sockets[0]}\n`);
  assert.match(await scrapeSlowly(host, 0), 'new connections wait');
  host.write('/proc/net/unix', socketLines(sockets[1]));
  await host.pass(10);
  assert.match(await host.scrape(0), 'phpfpm_up 0');
  assert.match(await host.scrape(1), /phpfpm_up 1\n$/);
  host.write('/proc/2/status', 'State:\tT (stopped)\n');
  assert.match(await host.scrape(1), 'phpfpm_up 0');
});

test('a temporary server and a moved port are no outage, but the end of one of two servers is', async () => {
  const host = makeHost();
  for (const port of [6379, 6380]) host.redis(port, () => NOAUTH);
  for (const pid of [6379, 7777]) host.write(`/proc/${pid}/cgroup`, '0::/\n');
  for (const pid of [6380, 6381]) host.write(`/proc/${pid}/cgroup`, '0::/system.slice/cache.service\n');
  await host.pass(10);
  host.redis(40_000, () => INFO);
  await host.pass(20);
  host.listen(40_000, null);
  host.listen(6380, null);
  host.redis(6381, () => NOAUTH);
  await host.pass(10);
  assert.is(await host.scrape(6380), 'redis_up NaN\n');
  assert.equal(host.states(), ['redis 6379 refused', 'redis 6381 refused']);
  host.redis(7777, () => NOAUTH);
  host.listen(6379, null);
  await host.pass(10);
  assert.match(await host.scrape(6379), 'redis_up 0');
});

test('a server that comes after the agent is never listed as not watched on its way to being read', async () => {
  const host = makeHost();
  await host.pass(10);
  host.redis(6390, () => INFO);
  await host.pass(20);
  assert.equal(host.states(), []);
  await host.pass(40);
  assert.equal(host.states(), ['redis 6390 read']);
});

test('if the brokers have not heard of a boot or an installation, a server may be away for a while, unless it was down before', async () => {
  const host = makeHost();
  for (const port of [6379, 6380]) host.redis(port, () => INFO);
  await host.pass(10);
  for (const port of [6379, 6380]) host.listen(port, null);
  await host.pass(10);
  await host.scrape(6380);
  await host.pass(10);
  host.services.stop();
  const next = makeHost({ root: host.root, isChangeUnheard: () => true });
  await next.pass(0);
  assert.is(await next.scrape(6379), '');
  assert.match(await next.scrape(6380), 'redis_up 0');
  await next.pass(90);
  assert.match(await next.scrape(6379), 'redis_up 0');
});

test('an exporter that fails together with its server says that the server is down', async () => {
  const host = makeHost();
  memcached(host);
  host.run(1, 9, 'memcached_exporter', 'memcached_exporter');
  host.listen(9150, 9);
  host.servers.set('http://127.0.0.1:9150/metrics', () => 'memcached_up{path="/a b"} 1\n');
  await host.pass(10);
  await host.scrape(9150);
  assert.is(host.services.targets().length, 1);
  host.servers.delete('http://127.0.0.1:9150/metrics');
  assert.match(await host.scrape(9150).catch(String), 'HTTP 404');
  host.hanging.add('127.0.0.1:11211');
  const zeros = zerosOf(host, 9150);
  await host.pass(20);
  assert.equal(await zeros, ['memcached_up{path="/a b"}']);
  host.listen(11_211, null);
  await host.pass(10);
  const next = makeHost({ root: host.root });
  await next.pass(0);
  assert.equal(await zerosOf(next, 9150), await zeros);
  assert.is(host.list().find(({ name }) => name === 'memcached')?.down, true);
  assert.is(host.services.forget?.('memcached', 11_211), 'forgotten');
  await host.pass(10);
  assert.equal([host.states(), host.services.targets()], [['memcached_exporter 9150 refused'], []]);
});

test('a program that was down for an agent of 0.4.0 gets no new series until it has worked', async () => {
  const host = makeHost();
  host.write('/data/caddy-2019', '\n#7\n\n\n');
  await host.pass(30);
  assert.is(await zerosOf(host, 2019), 'Error: it does not listen');
  host.run(2, 7, 'caddy', 'caddy run');
  host.listen(2019, 7);
  host.servers.set('http://127.0.0.1:2019/metrics', () => 'go_threads 5\n');
  await host.pass(10);
  assert.match(await host.scrape(2019), 'caddy_up 1');
  host.listen(2019, null);
  await host.pass(20);
  assert.equal(await zerosOf(host, 2019), ['caddy_up']);
});

test('an nginx without a status page tells that its upstream has stopped', async () => {
  const host = makeHost();
  host.write('/etc/nginx/nginx.conf', 'http { server { location / { proxy_pass http://127.0.0.1:3000; } } }');
  host.run(1, 0, 'nginx', 'nginx: master process nginx');
  for (const port of [80, 3000]) host.listen(port, 0);
  await host.pass(0);
  host.listen(3000, null);
  assert.match(await host.scrape(80), /nginx_up 1\n.*\nnginx_upstream_down/);
  assert.match(rememberedIn(host.directory).list()[0]?.troubles?.join() ?? '', 'nginx_upstream_down');
  assert.equal(host.sent, []);
});

for (const seconds of [0, 10])
  test(`a program that gets its page ${seconds} s before the agent restarts is not down at its old port`, async () => {
    const before = makeHost();
    before.run(1, 0, 'haproxy', '/usr/sbin/haproxy -Ws');
    before.listen(80, 0);
    await before.pass(10);
    before.listen(8405, 0);
    await before.pass(seconds);
    before.services.stop();
    const host = makeHost({ root: before.root });
    await host.pass(10);
    assert.is(await host.scrape(80), 'haproxy_up NaN\n');
  });

test('an exporter replaces only one of two servers on usual ports', async () => {
  const host = makeHost();
  for (const port of [27_017, 27_019]) {
    host.run(port, 112, 'mongod', `mongod --port ${port}`);
    host.listen(port, 112);
    host.servers.set(`127.0.0.1:${port}`, () => '12345678\x01\0\0\0\x01\0\0\0');
  }
  host.run(1, 9, 'mongodb_exporter', 'mongodb_exporter');
  host.listen(9216, 9);
  host.servers.set('http://127.0.0.1:9216/metrics', () => 'mongodb_up 1\n');
  await host.pass(60);
  host.listen(27_019, null);
  rmSync(`${host.root}/proc/27019`, { recursive: true });
  await host.pass(10);
  assert.is(await host.scrape(27_017), '');
  assert.match(await host.scrape(27_019), 'mongodb_up 0');
});

/** Returns the connections that the agent opens at each reading. @param counts the clients of the server at these readings. */
async function probesWith(host: Host, port: number, counts: readonly number[], runs = true): Promise<string> {
  let probes = '';
  for (const count of counts) {
    host.write('/proc/net/tcp6', ` 1: 00:${port.toString(16).toUpperCase()} 00:9999 01 0:0\n`.repeat(count));
    if (runs) host.write('/proc/1/stat', `1 (a) ${'0 '.repeat(11)}${host.clock.now()} 0`);
    host.clock.advance(15_000);
    const before = host.sent.length;
    await host.scrape(port);
    probes += host.sent.slice(before).filter((request) => request.includes('vedette-')).length;
  }
  return probes;
}

test('a probe takes the spare connections only when a server keeps more clients than ever', async () => {
  const host = makeHost({ settings: 'postgresql.address=127.0.0.1:5432,postgresql.password-file=/missing' });
  host.servers.set('127.0.0.1:5432', () => 'R\0\0\0\x0c\0\0\0\x05salt');
  await host.pass(10);
  assert.is(await probesWith(host, 5432, [0, 95, 95, 95, 96, 20, 95, 95, 97, 97]), '4141111114');
});

test('a probe that is logged waits until its server gets crowded or stands still', async () => {
  const host = makeHost();
  host.run(1, 7, 'pgbouncer', 'pgbouncer');
  host.listen(6432, 7);
  host.servers.set('127.0.0.1:6432', () => 'R\0');
  await host.pass(10);
  assert.is(await probesWith(host, 6432, [0, 0, 9, 9, 9, 9, 9, 9, 9, 9]), '1001000000');
  assert.is(await probesWith(host, 6432, [9, 9], false), '10');
});

test('a new agent lists a remembered server only after it has tried it', async () => {
  const host = makeHost();
  host.write('/data/redis-6379', '\n#104\n');
  let answer = () => false;
  host.redis(6379, (_, socket) => ((answer = () => socket.push(NOAUTH)), ''));
  await host.pass(0);
  assert.is(host.services.list(), null);
  answer();
  await host.pass(0);
  assert.equal(host.states(), ['redis 6379 refused']);
});

test('a server is down while its container exists, and is forgotten when an engine has removed that', async () => {
  const host = makeHost();
  async function start(port: number, id: string): Promise<void> {
    host.redis(port, () => INFO);
    host.write(`/proc/${port}/cgroup`, `0::/system.slice/docker-${id}.scope\n`);
    await host.pass(60);
  }
  await start(6379, CONTAINER_ID);
  await start(6380, 'a'.repeat(64));
  for (const port of [6379, 6380]) host.listen(port, null);
  await host.pass(20);
  assert.match(await host.scrape(6379), 'redis_up 0');
  host.containers[0] = { id: 'b'.repeat(64), name: 'shop-cache-2' };
  await start(6379, 'b'.repeat(64));
  assert.match(await host.scrape(6379), 'redis_up 1');
  host.listen(6379, null);
  host.containers.pop();
  await host.pass(10);
  assert.is(await host.scrape(6379), 'redis_up NaN\n');
  assert.equal(host.states(), ['redis 6380 read']);
  assert.match(await host.scrape(6380), 'redis_up 0');
});

test('a server that hangs or stops is down, although its exporter reads another program', async () => {
  const host = makeHost();
  host.run(2, 33, 'apache2', 'apache2');
  host.listen(8081, 33);
  host.run(1, 9, 'apache_exporter', 'apache_exporter');
  host.listen(9117, 9);
  host.servers.set('http://127.0.0.1:9117/metrics', () => 'apache_up 1\n');
  await host.pass(20);
  for (let reading = 0; reading < 2; reading++) assert.is(await host.scrape(9117), 'apache_up 1\n');
  host.hanging.add('127.0.0.1:8081');
  assert.is(await scrapeSlowly(host, 9117), 'apache_up 0\n');
  host.listen(8081, null);
  await host.pass(10);
  assert.is(await host.scrape(9117), 'apache_up 0\n');
  assert.is(host.services.forget?.('apache', 8081), 'forgotten');
  await host.pass(10);
  for (let reading = 0; reading < 2; reading++) assert.is(await host.scrape(9117), 'apache_up 1\n');
});

test.run();
