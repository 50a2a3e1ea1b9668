// An import, or the removal of a broker, begins only if retention will keep all samples.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { checkRoom } from '../../../src/cli/manage/cluster/cluster-remove.ts';
import { checkCluster } from '../../../src/cli/prometheus/import-checks.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import { DAY_MS, HOUR_MS } from '../../../src/core/base/text/units.ts';

const MB = 1024 ** 2;
const NOON = Date.UTC(2026, 0, 1, 12);

/** An hour of a series with a sample a minute, which takes 8 bytes in Prometheus. */
const NOISY = { chunks: [{ encoding: 'xor', samples: 60, data: new Uint8Array(19 + 8 * 60) }] };

/** Returns the refusal and the warnings of an import that takes about 12 MB. */
async function check(retention: object, flags: readonly string[] = [], cluster: object = {}): Promise<string> {
  const status = {
    brokers: [],
    shards: [{}],
    retention: { samplesMs: 30 * DAY_MS, minutesMs: 400 * DAY_MS, ...retention },
    ...cluster,
  };
  const from = { read: () => Array.from({ length: 6_400 }, () => NOISY) };
  const values = { switch: (name: string) => flags.includes(name), optional: () => undefined };
  const { write } = process.stderr;
  let said = '';
  process.stderr.write = (text) => Boolean((said += text));
  try {
    await checkCluster(values as never, status as never, from as never, { fromMs: NOON - HOUR_MS, toMs: NOON });
    return said;
  } catch (error) {
    return `refused: ${describeError(error)}`;
  } finally {
    process.stderr.write = write;
  }
}

test('it is refused if it fits into --retention-bytes alone, but not beside the present history', async () => {
  assert.not.match(await check({ bytesMax: 25 * MB, bytesUsed: 5 * MB }), 'refused');
  assert.match(await check({ bytesMax: 25 * MB, bytesUsed: 15 * MB }), /refused.* has 15 M.* --retention-bytes/);
});

test('it warns if live samples of the same rate will reach the limit before the imported ones expire', async () => {
  assert.match(await check({ bytesMax: 1_000 * MB }), /^warning: .* reaches its --retention-bytes in about 3 d/);
  assert.is(await check({ bytesMax: 10_000 * MB }), '');
});

test('it is refused if retention has already removed the samples of its time, unless estimates will do', async () => {
  assert.is(await check({ removedBeforeMs: NOON - DAY_MS }), '');
  assert.match(await check({ removedBeforeMs: NOON }), /^refused: .* already removed .* --since 2026-01-01T12:00/);
  assert.match(await check({ removedBeforeMs: NOON }, ['accept-estimates']), /^warning: .* only estimates/);
});

test('it is refused while a broker with replicas is down', async () => {
  const brokers = [{ id: 'b3', state: 'down', grpc: `127.0.0.1:${(await freePortBase(1)) + 1}` }];
  assert.match(await check({}, [], { brokers, shards: [{ replicas: ['b3'] }] }), /^refused: b3 does not answer/);
});

test('a broker is not removed if the others lack the room for its shards', async () => {
  function remove(shards: readonly (readonly number[])[], bytesUsed: number): Promise<string> {
    const nodes = shards.map((replicas, at) => ({ id: `b${at}`, replicas, state: 'up', membership: 'member' }));
    const retention = { bytesUsed, bytesMax: 100 * MB };
    const checked = checkRoom('b0', nodes as never, async (brokers) => brokers.map(({ id }) => ({ id, retention })));
    return checked.then(() => '', describeError);
  }
  const four = [0, 1, 2, 3].map((broker) => [0, 1, 2, 3].filter((shard) => shard !== broker));
  assert.match(await remove(four, 90 * MB), /b1 takes about 120 M.* --retention-bytes/);
  assert.is(await remove(four, 70 * MB), '');
  const three = [0, 1, 2].map(() => [0, 1, 2, 3]);
  assert.is(await remove(three, 101 * MB), '', 'each has all shards already');
});

test.run();
