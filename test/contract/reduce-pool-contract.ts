// Tests that every ReducePool must pass.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { ReducePool } from '../../src/actors/query/pool/reduce-pool.ts';
import { createReader } from '../../src/actors/query/reader/create-reader.ts';
import { createHotWindow } from '../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../src/actors/cluster/shard/window/window-budget.ts';
import { parseFunction } from '../../src/core/data/compute/functions.ts';
import type { Job } from '../../src/core/data/compute/job.ts';
import { merge } from '../../src/core/data/compute/partial.ts';
import type { HostId } from '../../src/core/base/ids.ts';
import { finish } from '../../src/core/base/work.ts';
import { series } from '../support/fake-shard.ts';
import { THROWS } from '../support/reduce-worker.ts';
import { emptyStore, hostRows } from '../support/rows.ts';

/** A job without rows. `steps` tells the function in test/support/reduce-worker.ts what to do. */
export const emptyJob = (steps: number, slabs: readonly SharedArrayBuffer[] = []): Job => ({
  fn: parseFunction('avg'),
  startMs: 0,
  endMs: 1,
  stepMs: 0,
  steps,
  slabs,
  headers: new Int32Array(0),
  hosts: new Int32Array(0),
  hostGroups: 0,
  schemas: new Int32Array(0),
  columns: new Int32Array(0),
  groupOfSeries: new Int32Array(0),
  seriesGroups: 0,
  top: null,
});

/** @param failing creates a pool that runs test/support/reduce-worker.ts. */
export function reducePoolContract(name: string, create: () => ReducePool, failing: () => ReducePool) {
  const test = suite(`reduce pool: ${name}`);

  test('a pool computes aggregates of the rows in memory', async () => {
    const pool = create();
    const budget = createWindowBudget(() => 1e9);
    const window = createHotWindow(budget);
    window.add(hostRows('h1', [series('load')], [1_000, 2_000, 3_000], [1, 2, 6]));
    window.add(hostRows('h2', [series('load')], [1_000, 2_000, 3_000], [5, 5, 5]));
    const request = {
      fn: parseFunction('avg'),
      metrics: ['load'],
      hosts: [],
      labels: {},
      by: ['host'],
      startMs: 0,
      endMs: 5_000,
      stepMs: null,
      top: { k: 1, lowest: false, rest: true },
    };
    const run: ReducePool['run'] = (...job) => {
      // Emptying the window must not take the rows away from the running query.
      window.takeOver(createHotWindow(budget));
      return pool.run(...job);
    };
    const { reduce } = createReader({ budget, pool: { ...pool, run } });
    const shard = { id: 0, window, series: emptyStore(), hosts: new Map() };
    const stopped = await reduce([{ ...shard, isStopped: true }], request).then(() => '', String);
    assert.match(stopped, /shard 0 has left this broker/);
    const reducing = reduce([shard], request);
    const { groups, rest } = finish(merge(request, [await reducing]));
    assert.equal([groups[0]?.key, [...(groups[0]?.values ?? [])], [...(rest?.values ?? [])]], [['h2'], [5], [3]]);
    assert.is(window.newest('h1' as HostId), undefined);
    assert.is(pool.figures.done, 1);
    await pool.close();
  });

  test('if a job fails, only that job ends with an INTERNAL error', async () => {
    const pool = failing();
    const outcomes = await Promise.allSettled([1, THROWS, 1].map((steps) => pool.run(emptyJob(steps))));
    assert.equal(
      outcomes.map((outcome) => (outcome.status === 'rejected' ? outcome.reason.code : 'done')),
      ['done', 'INTERNAL', 'done'],
    );
    assert.equal([pool.figures.done, pool.figures.failed], [2, 1]);
    await pool.close();
  });

  test('a closed pool refuses jobs', async () => {
    const pool = create();
    await pool.close();
    const error = await pool.run(emptyJob(1)).catch((reason: unknown) => reason);
    assert.is(Reflect.get(error as object, 'code'), 'UNAVAILABLE');
  });

  return test;
}
