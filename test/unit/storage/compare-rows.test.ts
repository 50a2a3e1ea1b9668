// `vedette storage verify` and `repair` for one host.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createComparison } from '../../../src/actors/storage/redis/compare.ts';
import type { ClusterId, HostId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { promisified } from '../../contract/row-store-contract.ts';
import { createMemoryRowStore } from '../../../scenarios/engine/world/memory-row-store.ts';

const A = 'a' as HostId;
const CLUSTER = 'c1' as ClusterId;
const NOW = Math.floor(Date.now() / 1000);
const RANGE = { fromSecond: NOW - 600, toSecond: NOW };

const rowOf = (...times: number[]): string => `{"t":[${times.join()}],"m":{"cpu":[${times.map(() => 1).join()}]}}`;

/** The brokers have samples at these times. */
function setUp(times: number[]) {
  const store = createMemoryRowStore(createRealClock(), 900_000);
  const { write, range } = promisified(store, CLUSTER);
  const world = {
    /** Runs during a query, after the brokers have read their rows. */
    beforeAnswer: async () => {},
    /** Writes these rows to the store, as the leader would. */
    async write(before: number | null, after: number, rows: Readonly<Record<number, string>>) {
      const pairs = Object.entries(rows).map(([second, text]) => ({ second: Number(second), data: Buffer.from(text) }));
      assert.deepEqual(await write(1, { host: A, before, after, lastSeen: NOW, rows: pairs, fields: [] }), []);
    },
    stored: async () => Object.fromEntries((await range(A, 0, NOW)).map(({ second, data }) => [second, data])),
    ...createComparison({
      cluster: CLUSTER,
      store,
      async ask({ startTime, endTime }) {
        const [start, end] = [startTime, endTime].map((time) => Number(time?.seconds) * 1000);
        const timestampsMs = times.filter((time) => time >= (start ?? 0) && time < (end ?? 0) + 1000);
        const frame = { timestampsMs, columns: [{ metric: 'cpu', values: timestampsMs.map(() => 1) }] };
        await world.beforeAnswer();
        return vedette.v1.MetricsResponse.create({ frame, complete: true });
      },
    }),
  };
  return world;
}

test('missing, different and extra rows are found and corrected', async () => {
  const seconds = [NOW - 500, NOW - 400, NOW - 10];
  const { write, compare, repair, stored } = setUp(seconds.map((second) => second * 1000));
  const [first = 0, second = 0, third = 0] = seconds;
  await write(null, 7, { [first]: rowOf(first * 1000), [second]: rowOf(5), [NOW - 50]: rowOf(6) });
  const comparison = await compare(A, RANGE);
  const { missing, different, extra } = comparison;
  assert.deepEqual({ missing, different, extra }, { missing: [third], different: [second], extra: [NOW - 50] });
  await repair(comparison);
  assert.deepEqual(await stored(), Object.fromEntries(seconds.map((each) => [each, rowOf(each * 1000)])));
});

test('rows that are older than the cluster stay, because Redis may have the only copy', async () => {
  const { write, compare, repair, stored } = setUp([(NOW - 100) * 1000]);
  const rows = { [NOW - 500]: rowOf(1), [NOW - 100]: rowOf((NOW - 100) * 1000) };
  await write(null, 7, rows);
  const comparison = await compare(A, RANGE);
  assert.deepEqual(comparison.extra, []);
  await repair(comparison);
  assert.deepEqual(await stored(), rows);
});

test('a late sample that the leader writes during a repair is not lost', async () => {
  const second = NOW - 100;
  const time = second * 1000;
  const world = setUp([time]);
  await world.write(null, 7, { [NOW - 99]: rowOf(time + 1000) });
  const comparison = await world.compare(A, RANGE);
  await world.write(7, 8, { [second]: rowOf(time, time + 1) });
  let index = 8;
  world.beforeAnswer = () => world.write(index, ++index, { [second]: rowOf(time, time + 1, time + 2) });
  await world.repair(comparison);
  assert.equal((await world.stored())[second], rowOf(time, time + 1, time + 2));
});

test.run();
