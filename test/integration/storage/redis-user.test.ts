// level: slow
// The user and the database of a real Redis.
// needs: redis-server
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type RedisDeployment, startRedis } from '../../../scenarios/engine/live/redis-server.ts';
import { watchMemory } from '../../../src/actors/storage/redis/memory-watch.ts';
import type { RedisPool } from '../../../src/actors/storage/redis/pool.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { hostWrite, promisified } from '../../contract/row-store-contract.ts';
import { openStore } from '../../support/redis-stores.ts';
import { withDocumentedUser } from '../../support/redis-user.ts';
import { until } from '../../support/until.ts';

const test = suite('the user and the database of Redis');
let redis: RedisDeployment;
const stops: (() => void)[] = [];
test.before.each(async () => void (redis = await startRedis()));
test.after.each(async () => {
  for (const stop of stops.splice(0)) stop();
  await redis.stop();
});

async function connect(url: string, isAway?: 'away') {
  const opened = await openStore(url, isAway);
  const clock = createVirtualClock();
  const warnings: string[] = [];
  const memory = watchMemory(opened.primary as RedisPool, false, clock, (message) => warnings.push(message));
  stops.push(opened.stop, memory.stop);
  const write = () =>
    promisified(opened.store).write(1, hostWrite('a' as HostId, null, 1, Math.floor(Date.now() / 1000)));
  return { ...opened, memory, warnings, write, askForMemory: () => clock.advance(10_000) };
}

test('the documented user writes to the chosen database, and sees how full Redis is', async () => {
  const { write, askForMemory, memory, states } = await connect(
    await withDocumentedUser(redis.servers, `${redis.url}/3`),
  );
  assert.equal(await write(), []);
  assert.match((await redis.servers[0]?.cli('info', 'keyspace')) ?? '', /^# Keyspace\s+db3:\S+$/);
  askForMemory();
  await until('the share of the memory', () => memory.share > 0);
  assert.not.ok(states.includes('degraded'));
  assert.is(await redis.servers[0]?.cli('acl', 'log'), '', 'Redis has refused nothing');
});

test('a user without INFO gets one warning, and no alarm', async () => {
  const { write, askForMemory, warnings, states } = await connect(
    await withDocumentedUser(redis.servers, redis.url, '-info'),
  );
  askForMemory();
  askForMemory();
  await until('a warning', () => warnings.length > 0);
  assert.equal(await write(), []);
  assert.is(warnings.length, 1);
  assert.match(warnings[0] ?? '', /\+info/);
  assert.not.ok(states.includes('degraded'));
});

test('rows reach a server that withholds the commands for administrators', async () => {
  for (const withheld of ['-@dangerous', '-@admin']) {
    await redis.servers[0]?.cli('flushall');
    await redis.servers[0]?.cli('acl', 'setuser', 'app', 'reset', 'on', '>hunter2', '~*', '+@all', withheld);
    assert.equal(await (await connect(redis.url.replace('//', '//app:hunter2@'))).write(), []);
  }
  const managed = await startRedis(...['role', 'info', 'client'].flatMap((name) => ['--rename-command', name, '']));
  stops.push(() => void managed.stop());
  assert.equal(await (await connect(managed.url)).write(), []);
  assert.not.match(await managed.server.cli('keys', '*'), 'probe');
});

test('a server that is too old is refused with the version that is needed', async () => {
  // Redis 6.0 answers like this.
  const old = createServer((socket) =>
    socket.on('data', (bytes) => {
      for (const [, name] of `${bytes}`.matchAll(/\*\d+\r\n\$\d+\r\n(\w+)/g))
        socket.write(name === 'zadd' ? '-ERR syntax error\r\n' : '+OK\r\n');
    }),
  );
  await once(old.listen(0, '127.0.0.1'), 'listening');
  stops.push(() => old.close());
  const { primary, states } = await connect(`redis://127.0.0.1:${(old.address() as AddressInfo).port}`, 'away');
  await until('the first attempt', () => primary.state !== 'connecting');
  assert.match(primary.reason, /too old.* 6\.2 or newer/);
  assert.not.ok(states.includes('ready'));
});

test('a database that cannot be selected is an error, and nothing is written to another one', async () => {
  const forbidden = await withDocumentedUser(redis.servers, `${redis.url}/3`, '-select');
  for (const [url, reason] of [
    [forbidden, /cannot select database 3: NOPERM/],
    [`${redis.url}/20`, /cannot select database 20: ERR DB index is out of range/],
  ] as const) {
    const { primary, states } = await connect(url, 'away');
    await until('the first attempt', () => primary.state !== 'connecting');
    assert.match(primary.reason, reason);
    assert.not.ok(states.includes('ready'));
  }
});

test.run();
