// Tests that every RowStore must pass.
import { suite, type Test } from 'uvu';
import * as assert from 'uvu/assert';
import type {
  Done,
  HostWrite,
  ExistingKey,
  RefusedWrite,
  RowPosition,
  RowStore,
  RowOfSecond,
} from '../../src/actors/storage/redis/row-store.ts';
import type { ResultCache } from '../../src/actors/storage/redis/result-cache.ts';
import { until } from '../support/until.ts';
import type { ClusterId, HostId } from '../../src/core/base/ids.ts';

export interface RowStoreUnderTest {
  readonly store: RowStore;
  readonly results: ResultCache;
  /** Loses all data. */
  flush(): Promise<void>;
  /** Removes some rows of a host, as if the server had evicted them. */
  evict(host: HostId, seconds: readonly number[]): Promise<void>;
  stop(): Promise<void>;
}

const promised = <T>(call: (done: Done<T>) => void): Promise<T> =>
  new Promise((resolve, reject) => call((error, result) => (error === null ? resolve(result) : reject(error))));

/** Wraps a store so that it returns promises instead of taking callbacks. */
export const promisified = (store: RowStore, cluster = 'c1' as ClusterId) => ({
  write: (term: number, ...writes: HostWrite[]) =>
    promised<readonly RefusedWrite[]>((done) => store.write({ cluster, term }, writes, done)),
  positions: (...hosts: HostId[]) =>
    promised<readonly (RowPosition | null)[]>((done) => store.positions(cluster, hosts, done)),
  readExisting: (...keys: ExistingKey[]) =>
    promised<readonly (string | null)[]>((done) => store.readExisting(keys, done)),
  readSecond: (host: HostId, second: number) => promised<string | null>((done) => store.readSecond(host, second, done)),
  range: (host: HostId, from: number, to: number, limit = 1_000) =>
    promised<readonly RowOfSecond[]>((done) => store.range(host, from, to, limit, done)),
  seconds: (host: HostId, from: number, to: number, limit: number) =>
    promised<readonly number[]>((done) => store.seconds(host, from, to, limit, done)),
  hosts: () => promised<readonly HostId[]>((done) => store.hosts(done)),
  host: (host: HostId) => promised<Readonly<Record<string, string>> | null>((done) => store.host(host, done)),
});

const currentSecond = (): number => Math.floor(Date.now() / 1000);
let now = currentSecond();
const [A, B] = ['web-1', 'rack:2/db@eu'] as [HostId, HostId];

const dataOf = (second: number): string => `{"t":[${second}000],"m":{"cpu":[0.5],"disk{a=\\"ä\\"}":[null]}}`;

/** Builds a write that moves the host's position from entry `before` to entry `after`, with a row for each of `seconds`. */
export function hostWrite(host: HostId, before: number | null, after: number, ...seconds: number[]): HostWrite {
  const rows = seconds.map((second) => ({ second, data: Buffer.from(dataOf(second)) }));
  return { host, before, after, lastSeen: seconds.at(-1) ?? now, rows, fields: [] };
}

/** The result for a host that was not written. */
export const refusal = (host: HostId, term?: number, index = 0): RefusedWrite => ({
  host,
  position: term === undefined ? null : { term, index, newest: null },
  otherCluster: '',
});

/** @param setUp creates an empty store that keeps rows for 15 minutes. */
export function rowStoreContract(name: string, setUp: () => Promise<RowStoreUnderTest>) {
  const test = suite<{ world: RowStoreUnderTest }>(`row store: ${name}`);
  test.before(async (context) => {
    context.world = await setUp();
  });
  test.before.each(async ({ world }) => {
    await world.flush();
    now = currentSecond();
  });
  test.after(({ world }) => world.stop());

  test('rows can be read by time and by range, and hosts with their details', async ({ world }) => {
    const store = promisified(world.store);
    const fields = ['state', 'online', 'labels', '{"zone":"é"}'];
    const writes = [{ ...hostWrite(A, null, 7, now - 3, now - 1), fields }, hostWrite(B, null, 8, now - 2)];
    assert.equal(await store.write(3, ...writes), []);
    assert.equal(await store.write(3, hostWrite(A, 7, 9, now)), []);

    assert.is(await store.readSecond(A, now - 1), dataOf(now - 1));
    assert.is(await store.readSecond(A, now - 2), null);
    const seconds = async (from: number, to: number, limit = 100) =>
      (await store.range(A, from, to, limit)).map(({ second }) => second - now);
    assert.equal(await seconds(0, now + 10), [-3, -1, 0]);
    assert.equal(await seconds(now - 3, now - 1), [-3, -1]);
    assert.equal(await seconds(now - 2, now - 2), []);
    assert.equal(await seconds(0, now, 2), [-3, -1]);
    assert.equal(await store.seconds(A, now - 2, now, 9), [now - 1, now]);
    assert.equal(await store.seconds(A, 0, now, 1), [now - 3]);
    assert.equal(await store.range(B, 0, now, 9), [{ second: now - 2, data: dataOf(now - 2) }]);
    assert.equal(await store.hosts(), [B, A]);
    assert.equal(
      { ...(await store.host(A)) },
      { state: 'online', labels: '{"zone":"é"}', cluster: 'c1', term: '3', index: '9', last_seen: `${now}` },
    );
    assert.is(await store.host('nobody' as HostId), null);
  });

  test('writing a second again replaces its samples; without samples the second is deleted', async ({ world }) => {
    const store = promisified(world.store);
    await store.write(1, hostWrite(A, null, 1, now));
    const rows = [{ second: now, data: Buffer.from('{}') }];
    await store.write(1, { ...hostWrite(A, 1, 2, now), rows });
    assert.equal(await store.range(A, 0, now, 9), [{ second: now, data: '{}' }]);
    const gone = [{ second: now, data: Buffer.alloc(0) }];
    assert.equal(await store.write(1, { ...hostWrite(A, 2, 2, now - 1), rows: gone }), []);
    assert.equal(await store.range(A, 0, now, 9), []);
    assert.is(await store.readSecond(A, now), null);
  });

  test('a cached result has the same bytes, until it is removed', async ({ world: { results } }) => {
    const bytes = Uint8Array.from({ length: 256 }, (_, at) => at);
    const get = () => promised<Uint8Array | null>((done) => results.get('b1:1', done));
    assert.is(await get(), null);
    results.put('b1:1', bytes);
    await until('the result is there', async () => (await get()) !== null);
    assert.equal([...((await get()) ?? [])], [...bytes]);
    results.remove('b1:1');
    await until('the result is gone', async () => (await get()) === null);
  });

  test('a former leader cannot write', async ({ world }) => {
    const store = promisified(world.store);
    await store.write(5, hostWrite(A, null, 10, now - 1));
    const late = hostWrite(A, 10, 11, now);
    assert.equal(await store.write(4, late), [refusal(A, 5, 10)]);
    assert.is(await store.readSecond(A, now), null);
    assert.equal(await store.positions(B, A), [null, refusal(A, 5, 10).position]);
  });

  test('if the writer has the wrong position for one host, it gets the right one, and the other hosts are written', async ({
    world,
  }) => {
    const store = promisified(world.store);
    await store.write(1, hostWrite(A, null, 10, now - 1));
    const writes = [hostWrite(A, 12, 13, now), hostWrite(B, null, 13, now)];
    assert.equal(await store.write(1, ...writes), [refusal(A, 1, 10)]);
    assert.equal(await store.positions(A, B), [refusal(A, 1, 10).position, refusal(B, 1, 13).position]);
    // This write succeeded, but its writer never got the response.
    assert.equal(await store.write(1, hostWrite(B, null, 13, now)), [refusal(B, 1, 13)]);
  });

  test('the next write detects lost rows', async ({ world }) => {
    const store = promisified(world.store);
    await store.write(1, hostWrite(A, null, 10, now - 1));
    await world.flush();
    assert.equal(await store.write(1, hostWrite(A, 10, 11, now)), [refusal(A)]);
    assert.equal(await store.positions(A), [null]);
    assert.equal(await store.positions(), []);
  });

  test('rows expire', async ({ world }) => {
    const store = promisified(world.store);
    const [old, young] = [now - 901, now - 880];
    await store.write(1, hostWrite(A, null, 1, old, young));
    assert.equal(
      (await store.range(A, 0, now, 9)).map(({ second }) => second),
      [young],
    );
  });

  test('a range ends early only at the limit, even if Redis has evicted rows in it', async ({ world }) => {
    const store = promisified(world.store);
    const seconds = Array.from({ length: 10 }, (_, at) => now - 10 + at);
    await store.write(1, hostWrite(A, null, 1, ...seconds));
    await world.evict(A, [...seconds.slice(0, 4), ...seconds.slice(5, 6)]);
    const read = async (limit: number) => (await store.range(A, 0, now, limit)).map(({ second }) => second - now);
    assert.equal(await read(3), [-6, -4, -3]);
    assert.equal(await read(5), [-6, -4, -3, -2, -1]);
    assert.equal(await read(9), [-6, -4, -3, -2, -1]);
  });

  test('a write can add samples to an existing row', async ({ world }) => {
    const store = promisified(world.store);
    const fields = ['series', '{"cpu":{}}', 'newest', `${now}`];
    await store.write(1, { ...hostWrite(A, null, 1, now), fields });
    const keys = [now, now - 1, 'series'] as const;
    assert.equal(await store.readExisting(...keys.map((what) => ({ host: A, what }))), [
      dataOf(now),
      null,
      '{"cpu":{}}',
    ]);
    assert.equal(await store.readExisting({ host: B, what: 'series' }), [null]);
    assert.equal(await store.positions(A), [{ term: 1, index: 1, newest: now }]);
  });

  test('if two clusters have the same host, the first one writes it until it has been silent for a while', async ({
    world,
  }) => {
    const [ours, theirs] = [promisified(world.store), promisified(world.store, 'c2' as ClusterId)];
    await ours.write(7, hostWrite(A, null, 70, now));
    assert.equal(await theirs.positions(A), [null]);
    assert.equal(await theirs.write(1, hostWrite(A, null, 1, now)), [{ ...refusal(A), otherCluster: 'c1' }]);
    await ours.write(7, hostWrite(B, null, 70, now - 60));
    assert.equal(await theirs.write(1, hostWrite(B, null, 1, now)), []);
    assert.equal(await ours.write(7, hostWrite(B, 70, 71, now)), [{ ...refusal(B), otherCluster: 'c2' }]);
  });

  test('a host may have thousands of rows in one write', async ({ world }) => {
    const store = promisified(world.store);
    const seconds = Array.from({ length: 9_000 }, (_, at) => now - 800 + at);
    assert.equal(await store.write(1, hostWrite(A, null, 1, ...seconds)), []);
    assert.is((await store.range(A, 0, now * 2, 10_000)).length, 9_000);
  });

  test('hundreds of hosts are written at once', async ({ world }) => {
    const store = promisified(world.store);
    const hosts = Array.from({ length: 300 }, (_, at) => `host-${1000 + at}` as HostId);
    const writes = hosts.map((host, at) => hostWrite(host, null, at + 1, now - 1, now));
    assert.equal(await store.write(1, ...writes), []);
    assert.equal(await store.hosts(), hosts);
    const positions = await store.positions(...hosts);
    assert.equal(
      positions.map((position) => position?.index),
      hosts.map((_, at) => at + 1),
    );
  });

  return withDeletions(test);
}

function withDeletions(test: Test<{ world: RowStoreUnderTest }>) {
  test('a write can first remove all rows and fields of a host, and leaves other hosts alone', async ({ world }) => {
    const store = promisified(world.store);
    await store.write(1, { ...hostWrite(A, null, 1, now - 2, now - 1), fields: ['series', '{}'] });
    await store.write(1, hostWrite(B, null, 1, now - 1));
    assert.equal(await store.write(1, { ...hostWrite(A, 1, 2, now), isAnew: true }, hostWrite(B, 1, 2, now)), []);
    assert.equal([await store.seconds(A, 0, now, 9), await store.seconds(B, 0, now, 9)], [[now], [now - 1, now]]);
    assert.equal([await store.readSecond(A, now - 1), (await store.host(A))?.['series']], [null, undefined]);
  });
  return test;
}
