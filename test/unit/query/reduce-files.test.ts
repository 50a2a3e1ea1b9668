// Aggregates over files and memory (reader/reduce-files.ts), when one of the two fails.
import { setImmediate } from 'node:timers/promises';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { BrokerHistory } from '../../../src/actors/storage/history/broker-history.ts';
import { createInlinePool } from '../../../src/actors/query/pool/reduce-pool.ts';
import { createReader } from '../../../src/actors/query/reader/create-reader.ts';
import type { ReadableShard } from '../../../src/actors/query/reader/reader.ts';
import { createHotWindow } from '../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../src/actors/cluster/shard/window/window-budget.ts';
import { reduce as reduceJob } from '../../../src/core/data/compute/reduce.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import type { PartialResult } from '../../../src/core/data/compute/partial.ts';
import { invalidArgument, unavailable } from '../../../src/core/base/errors.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { emptyStore } from '../../support/rows.ts';

const test = suite('reduce-files');

const NOTHING: PartialResult = { groups: [], groupsWithValue: 0, missingThroughMs: null };
const budget = createWindowBudget(() => 0);
const window = createHotWindow(budget);
window.begin('web-1' as HostId, 60_000, 60_000);
const shard = { id: 0, hosts: new Map(), window, series: emptyStore() } as unknown as ReadableShard;

/** A history that waits one turn of the event loop, as if it were reading the log, and then calls `reduce`. */
const historyWith = (reduce: () => Promise<PartialResult>) =>
  ({ reduce: () => setImmediate().then(reduce) }) as unknown as BrokerHistory;

const MINUTE_MS = 60_000;
const request = (fn: string) => ({
  ...{ fn: parseFunction(fn), metrics: ['*'], hosts: [], labels: {}, by: [], top: null },
  ...{ startMs: 0, endMs: 10 * MINUTE_MS, stepMs: null },
});

/** The rejections that nobody handled: each of them would end the broker. */
async function unhandledDuring(act: () => Promise<unknown>): Promise<unknown[]> {
  const unhandled: unknown[] = [];
  const note = (reason: unknown) => unhandled.push(reason);
  process.on('unhandledRejection', note);
  await act();
  await setImmediate();
  process.off('unhandledRejection', note);
  return unhandled;
}

async function refusal(result: Promise<unknown>, pattern: RegExp): Promise<void> {
  await result.then(
    () => assert.unreachable('it must fail'),
    (error: Error) => assert.match(error.message, pattern),
  );
}

test('if the reduction in memory fails while the log is being read, the request fails without an unhandled rejection', async () => {
  const history = historyWith(async () => NOTHING);
  const tooLarge = async () => {
    throw invalidArgument('by', 'too many values');
  };
  const unhandled = await unhandledDuring(() =>
    refusal(
      createReader({ budget, files: history, pool: { ...createInlinePool(reduceJob), run: tooLarge } }).reduce(
        [shard],
        request('avg'),
      ),
      /too many values/,
    ),
  );
  assert.equal(unhandled, []);
});

test('if the files cannot be read, a rate comes from memory and says what is missing, without an unhandled rejection', async () => {
  const history = historyWith(() => Promise.reject(unavailable('the history process has ended')));
  const unhandled = await unhandledDuring(async () => {
    const reader = createReader({ budget, files: history, pool: createInlinePool(reduceJob) });
    assert.is((await reader.reduce([shard], request('rate'))).missingThroughMs, 60_000);
  });
  assert.equal(unhandled, []);
});

test.run();
