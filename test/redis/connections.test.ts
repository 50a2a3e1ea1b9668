// level: slow
// Connections to real Redis servers: how they fail and recover.
// needs: redis-server
// watchdog: 120s
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createConnection, createServer } from 'node:net';
import { pipeline, Transform } from 'node:stream';
import { createServer as createTlsServer } from 'node:tls';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { HostId } from '../../src/core/base/ids.ts';
import { parseStorageUrl, type RedisStorage } from '../../src/core/base/net/storage-url.ts';
import { redisCommand, type RedisLink } from '../../src/actors/storage/redis/link.ts';
import { createRedisLinks } from '../../src/actors/transports/redis-link.ts';
import { promisified, hostWrite, refusal } from '../contract/row-store-contract.ts';
import { watchMemory } from '../../src/actors/storage/redis/memory-watch.ts';
import type { RedisPool } from '../../src/actors/storage/redis/pool.ts';
import { createVirtualClock } from '../../src/streams/time/virtual-clock.ts';
import { startCluster } from '../support/redis-cluster.ts';
import { startSentinels } from '../../scenarios/engine/live/redis-sentinel.ts';
import { askRedis, type RedisDeployment, startRedis } from '../../scenarios/engine/live/redis-server.ts';
import { openStore, type StoreOverRedis } from '../support/redis-stores.ts';
import { makeCertificate } from '../support/redis-tls.ts';
import { withDocumentedUser } from '../support/redis-user.ts';
import { until } from '../support/until.ts';

const test = suite('connections to Redis');
const A = 'a' as HostId;
const now = Math.floor(Date.now() / 1000);
const started: RedisDeployment[] = [];
const opened: StoreOverRedis[] = [];
const keep = <T extends RedisDeployment>(deployment: T): T => {
  started.push(deployment);
  return deployment;
};
const connect = async (url: string, isAway?: 'away') => {
  const store = await openStore(url, isAway);
  opened.push(store);
  return { ...store, ...promisified(store.store), pool: store.primary };
};
async function reasonAt(url: string) {
  const { pool } = await connect(url, 'away');
  await until('a refusal', () => pool.reason !== '');
  return pool.reason;
}
/** Returns the error message of a call that must fail. */
const failure = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => assert.unreachable('it did not fail') ?? '',
    (error: Error) => error.message,
  );
test.after.each(async () => {
  for (const store of opened.splice(0)) store.stop();
  await Promise.all(started.splice(0).map(({ stop }) => stop()));
});

test('the connection recovers from a server that is down, killed or frozen', async () => {
  const { server, url } = keep(await startRedis());
  await server.kill();
  const { pool, write, states } = await connect(url, 'away');
  await until('a refusal', () => pool.state === 'backoff');
  assert.match(pool.reason, /ECONNREFUSED/);
  assert.match(await failure(write(1, hostWrite(A, null, 1, now))), /no connection to Redis/);

  await server.restart();
  await until('a connection', () => pool.state === 'ready');
  assert.equal(await write(1, hostWrite(A, null, 1, now)), []);

  await server.restart();
  await until(
    'another connection',
    () => pool.state === 'ready' && states.filter((state) => state === 'ready').length > 1,
  );
  assert.equal(await write(1, hostWrite(A, 1, 2, now)), [refusal(A)], 'it is empty now');

  server.freeze();
  const began = performance.now();
  await failure(write(1, hostWrite(A, null, 1, now)));
  assert.ok(performance.now() - began < 4_000, 'the connection to a silent server is closed');
  await until('the loss', () => pool.state !== 'ready');
  server.thaw();
  await until('an answer again', () => pool.state === 'ready');
});

test('the reason is reported if the server is full, read-only, or has another type of value under a key', async () => {
  const { server, url } = keep(await startRedis());
  const { pool, write, positions, warnings } = await connect(url);
  await server.cli('config', 'set', 'maxmemory', 1_000);
  assert.match(await failure(write(1, hostWrite(A, null, 1, now))), /OOM/);
  assert.equal([pool.state, await positions(A)], ['degraded', [null]]);
  await server.cli('config', 'set', 'maxmemory', 0);
  assert.equal(await write(1, hostWrite(A, null, 1, now)), []);

  await server.cli('replicaof', '127.0.0.1', 1);
  assert.match(await failure(write(1, hostWrite(A, 1, 2, now))), /READONLY/);
  await until('the reason', () => pool.reason === 'the server is a read-only replica');
  await server.cli('replicaof', 'no', 'one');
  await until('a connection', () => pool.state === 'ready');

  for (const key of ['hosts:a', 'index:metrics:a', `metrics:a:${now}`]) {
    await server.cli('del', `monitor:${key}`);
    await server.cli('lpush', `monitor:${key}`, 'x');
    const [position] = await positions(A);
    const refused = await write(1, hostWrite(A, position?.index ?? null, 3, now));
    assert.equal(refused, [refusal(A)], key);
    assert.match(warnings.at(-1) ?? '', new RegExp(`deleted monitor:${key}, because`));
    assert.equal(await write(1, hostWrite(A, null, 3, now)), [], key);
  }
  await server.cli('del', 'monitor:index:hosts');
  await server.cli('lpush', 'monitor:index:hosts', 'x');
  assert.equal(await write(1, hostWrite(A, 3, 4, now)), []);
  assert.is(await server.cli('zcard', 'monitor:index:hosts'), '1');
});

test('the reason is reported if the password is missing or wrong', async () => {
  const { server, url } = keep(await startRedis('--requirepass', 'hunter2'));
  const withPassword = (password: string) => url.replace('//', `//:${password}@`);
  const none = await connect(url, 'away');
  await until('a refusal', () => /NOAUTH/.test(none.pool.reason));
  const wrong = await connect(withPassword('hunter3'), 'away');
  await until('a refusal', () => /WRONGPASS/.test(wrong.pool.reason));
  assert.not.match(wrong.pool.reason, /hunter/);
  await server.cli('config', 'set', 'requirepass', 'hunter3');
  await until('a connection', () => wrong.pool.state === 'ready');
});

test('with Sentinels the new primary is found, and lost writes are detected', async () => {
  const all = keep(await startSentinels());
  const { pool, write, states } = await connect(all.url);
  assert.equal(await write(1, hostWrite(A, null, 1, now)), []);
  await until('a replica that has it', async () => (await all.servers[1]?.cli('exists', 'monitor:hosts:a')) === '1');
  await all.cutReplicas();
  assert.equal(await write(1, hostWrite(A, 1, 2, now)), [], 'confirmed');
  await all.failOver();
  await until('a connection', () => pool.state === 'ready' && states.includes('failingOver.seeking'));
  assert.equal(await write(1, hostWrite(A, 2, 3, now)), [refusal(A, 1, 1)]);

  const unknown = await connect(all.url.replace(/vedette$/, 'vedete'), 'away');
  await until('the reason', () => unknown.pool.reason === 'the Sentinels do not know a primary named vedete');
});

test('in a Redis Cluster writes continue while a slot moves, and after its primary was killed', async () => {
  const all = keep(await startCluster());
  const { write, pool } = await connect(all.url);
  const slot = Number(await all.servers[0]?.cli('cluster', 'keyslot', '{a}'));
  let index = 0;
  const writeNext = async () => {
    assert.equal(await write(1, hostWrite(A, index === 0 ? null : index, index + 1, now - 1, now)), []);
    index++;
  };
  await writeNext();
  const from = await all.primary(slot);
  const to = all.servers.slice(0, 3).find((server) => server !== from);
  if (to === undefined) throw new Error('no other primary');
  await all.moveSlot(slot, to);
  await writeNext();
  await all.failOver(slot);
  await until('a write', () =>
    writeNext().then(
      () => true,
      () => false,
    ),
  );
  await until('peace', () => pool.state === 'ready');

  const primaries = await Promise.all([0, 6_000, 12_000].map(all.primary));
  await Promise.all(primaries.map((server) => server.kill()));
  const late = await connect(all.url, 'away');
  await until('the reason', () => /ECONNREFUSED/.test(late.pool.reason));
});

test('the memory of the fullest node of a Redis Cluster counts', async () => {
  const all = keep(await startCluster());
  const { pool } = await connect(all.url);
  const clock = createVirtualClock();
  const memory = watchMemory(pool as RedisPool, true, clock, assert.unreachable);
  for (const server of all.servers.slice(0, 3)) {
    await server.cli('config', 'set', 'maxmemory', 8_000_000);
    clock.advance(10_000);
    await until('the share of its memory', () => memory.share > 0.1);
    await server.cli('config', 'set', 'maxmemory', 0);
    clock.advance(10_000);
    await until('the share of the machine', () => memory.share < 0.1);
  }
  memory.stop();
});

test('Redis refuses nothing to the documented user, with Sentinels and in a Cluster', async () => {
  const sentinels = keep(await startSentinels());
  const behindSentinels = await connect(await withDocumentedUser(sentinels.servers, sentinels.url));
  assert.equal(await behindSentinels.write(1, hostWrite(A, null, 1, now)), []);

  const cluster = keep(await startCluster());
  const more = /On a Redis Cluster, add `(.+?)`/.exec(readFileSync('docs/redis.md', 'utf8'))?.[1] ?? '';
  const { write, pool } = await connect(await withDocumentedUser(cluster.servers, cluster.url, ...more.split(' ')));
  assert.equal(await write(1, hostWrite(A, null, 1, now)), []);
  await cluster.failOver(Number(await cluster.servers[0]?.cli('cluster', 'keyslot', '{a}')));
  await until('a write', () => write(1, hostWrite(A, null, 2, now)).then(Boolean, () => false));
  await until('peace', () => pool.state === 'ready');
  for (const server of [...sentinels.servers, ...cluster.servers])
    assert.is(await server.cli('acl', 'log').catch(() => ''), '');
});

test('a URL with the scheme of another kind of server names the right one', async () => {
  const { url } = keep(await startRedis());
  assert.match(await reasonAt(`${url.replace('redis:', 'redis+sentinel:')}/main`), 'not a Sentinel; write redis://');
  assert.match(
    await reasonAt(url.replace('redis:', 'redis+cluster:')),
    'not a node of a Redis Cluster; write redis://',
  );
  const sentinel = /\/\/([^,/]+)/.exec(keep(await startSentinels()).url)?.[1];
  assert.match(await reasonAt(`redis://${sentinel}`), 'is a Sentinel; write redis+sentinel://');
  const replica = keep(await startCluster()).servers[3];
  assert.match(await reasonAt(`redis://127.0.0.1:${replica?.port}`), 'write redis+cluster://');
});

test('the documented user of the Sentinels finds the primary and a replica, and hears of a failover', async () => {
  const all = keep(await startSentinels());
  const rights =
    /-p 26379 acl setuser (.+)/.exec(readFileSync('docs/redis.md', 'utf8'))?.[1]?.replaceAll("'", '') ?? '';
  const ports = [...all.url.matchAll(/:(\d+)/g)].map(([, port]) => Number(port));
  for (const port of ports) await askRedis(port, [], ['acl', 'setuser', ...rights.split(' ')]);
  const url = `${all.url}?sentinel_username=vedette&sentinel_password=PASSWORD`;
  const links = createRedisLinks(parseStorageUrl(url) as RedisStorage);
  for (const role of ['primary', 'replica'] as const) {
    let link: RedisLink | undefined;
    await new Promise<void>((opened, ended) => (link = links(role, 'test', { opened, ended })));
    if (role === 'primary')
      await until('a subscription', async () => / sub=1 /.test(await askRedis(ports[0] ?? 0, [], ['client', 'list'])));
    link?.close();
  }
  for (const port of ports) assert.is(await askRedis(port, [], ['acl', 'log']), '');
});

test('a proxy that chooses by name gets the name of the host, or that of the option', async () => {
  const { query } = makeCertificate();
  const [cert, key] = ['cert', 'key'].map((name) => readFileSync(new URLSearchParams(query).get(name) ?? ''));
  const names: string[] = [];
  const proxy = createTlsServer({ cert, key, SNICallback: (name, done) => done(new Error(`${names.push(name)}`)) });
  await once(proxy.listen(0, 'localhost'), 'listening');
  proxy.unref();
  const address = `localhost:${(proxy.address() as AddressInfo).port}`;
  for (const [url, name] of [
    [`rediss://${address}?${query}`, 'localhost'],
    [`rediss+cluster://${address}?${query}&servername=cluster.example`, 'cluster.example'],
    [`rediss+sentinel://${address}/main?${query}&servername=sentinel.example`, 'sentinel.example'],
  ] as const) {
    await reasonAt(url);
    assert.ok(names.includes(name), name);
  }
});

test('a command may take longer than the timeout to arrive', async () => {
  const { server } = keep(await startRedis());
  const slow = createServer((socket) => {
    const behind = createConnection(server.port, '127.0.0.1');
    // About 2 MB a second.
    const throttle = new Transform({
      transform: (bytes, _, done) => void setTimeout(done, bytes.length / 2_000, null, bytes),
    });
    pipeline(socket, throttle, behind, socket, () => {});
  });
  await once(slow.listen(0, '127.0.0.1'), 'listening');
  slow.unref();
  const { pool } = await connect(`redis://127.0.0.1:${(slow.address() as AddressInfo).port}`);
  const long = redisCommand('set', 'long', 'long', new Uint8Array(6_000_000));
  assert.is(await new Promise((resolve) => (pool as RedisPool).send(long, resolve)), null);
});

test('TLS works, also with a client certificate', async () => {
  const { args, query } = makeCertificate();
  const { url } = keep(await startRedis(...args));
  const secure = url.replace('redis:', 'rediss:');
  const { write } = await connect(`${secure}?${query}`);
  assert.equal(await write(1, hostWrite(A, null, 1, now)), []);
  const unsigned = await connect(secure, 'away');
  await until('a refusal', () => /self-signed certificate/.test(unsigned.pool.reason));
  const plain = await connect(url, 'away');
  await until('another refusal', () => plain.pool.reason !== '');
});

test('with Sentinels that have TLS and their own password, the new primary is found', async () => {
  const { args, query } = makeCertificate();
  const all = keep(await startSentinels(args, { servers: 'hunter2', sentinels: 'hunter3' }));
  const url = `${all.url.replace('redis+sentinel://', 'rediss+sentinel://:hunter2@')}?${query}`;
  const { write, pool, states } = await connect(`${url}&sentinel_password=hunter3`);
  assert.equal(await write(1, hostWrite(A, null, 1, now)), []);
  await all.failOver();
  await until('a connection', () => pool.state === 'ready' && states.includes('failingOver.seeking'));
  assert.is(pool.reason, '');
  const wrong = await connect(`${url}&sentinel_password=hunter4`, 'away');
  await until('a refusal', () => wrong.pool.reason !== '');
  assert.match(wrong.pool.reason, /^the Sentinels refuse the login.*sentinel_password/);
  assert.not.match(wrong.pool.reason, /hunter/);
  assert.match(await reasonAt(url), /^the Sentinels refuse the login.*sentinel_password/);
  const forSentinelsOnly = `${url.replace(':hunter2@', '')}&sentinel_password=hunter3`;
  assert.match(await reasonAt(forSentinelsOnly), /^the server refuses the login/);
});

test('a Redis Cluster works over TLS', async () => {
  const { args, query } = makeCertificate();
  const all = keep(await startCluster(...args, '--tls-cluster', 'yes'));
  const { write } = await connect(`${all.url.replace('redis+', 'rediss+')}?${query}`);
  assert.equal(await write(1, hostWrite(A, null, 1, now)), []);
});

test.run();
