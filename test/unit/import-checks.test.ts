// An import begins only if retention will keep both its samples and those that the cluster has.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { checkCluster } from '../../src/cli/prometheus/import-checks.ts';
import { describeError } from '../../src/core/errors.ts';
import { DAY_MS, HOUR_MS } from '../../src/core/units.ts';

const MB = 1024 ** 2;
const NOON = Date.UTC(2026, 0, 1, 12);

/** Returns the refusal and the warnings of an import that takes about 12 MB. */
async function check(retention: object): Promise<string> {
  const status = {
    ...{ brokers: [], shards: [{}], formats: { enabled: ['imports'] } },
    retention: { samplesMs: 30 * DAY_MS, minutesMs: 400 * DAY_MS, ...retention },
  };
  const from = { read: () => [{ chunks: [{ samples: 10_000_000 }] }] };
  const { write } = process.stderr;
  let said = '';
  process.stderr.write = (text) => Boolean((said += text));
  try {
    await checkCluster({} as never, status as never, from as never, { fromMs: NOON - HOUR_MS, toMs: NOON });
    return said;
  } catch (error) {
    return describeError(error);
  } finally {
    process.stderr.write = write;
  }
}

test('it is refused if it fits into --retention-bytes alone, but not beside the present history', async () => {
  assert.is(await check({ bytesMax: 20 * MB, bytesUsed: 5 * MB }), '');
  assert.match(await check({ bytesMax: 20 * MB, bytesUsed: 15 * MB }), /whose history has 15 M.* --retention-bytes/);
});

test('it warns if retention has already removed the samples of its time', async () => {
  assert.is(await check({ removedBeforeMs: NOON - DAY_MS }), '');
  assert.match(await check({ removedBeforeMs: NOON }), /already removed the samples before 2026-01-01T12:00/);
});

test.run();
