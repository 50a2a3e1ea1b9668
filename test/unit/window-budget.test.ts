// Reads the rows in memory while others are added and evicted.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { plan } from '../../src/actors/reader/plan.ts';
import { createHotWindow, type WritableWindow } from '../../src/actors/shard/window/hot-window.ts';
import { schemaOf } from '../../src/actors/shard/schemas.ts';
import { createWindowBudget } from '../../src/actors/shard/window/window-budget.ts';
import { parseFunction } from '../../src/core/compute/functions.ts';
import { merge } from '../../src/core/compute/partial.ts';
import { reduce } from '../../src/core/compute/reduce.ts';
import type { ReduceRequest } from '../../src/core/compute/request.ts';
import { finish } from '../../src/core/work.ts';
import { series } from '../support/fake-shard.ts';
import { emptyStore, hostRows } from '../support/rows.ts';
import { fc } from '../support/fast-check.ts';

const test = suite('window budget');
const SLAB = 8_192;
const [ONE, THREE] = [schemaOf([series('a')]), schemaOf([series('a'), series('b'), series('c')])];
const sumUntil = (endMs: number): ReduceRequest => ({
  fn: parseFunction('sum'),
  metrics: [],
  hosts: [],
  labels: {},
  by: ['host'],
  startMs: 0,
  endMs,
  stepMs: null,
  top: null,
});

/** The sum of all samples by host, computed from the windows' rows. */
function sumsOf(windows: readonly WritableWindow[], endMs: number): Record<string, number> {
  const sums = windows.flatMap((window) =>
    [...window.hosts.keys()].map((host) => {
      const { columns } = window.read(host, 0, endMs, () => true, 1e6);
      return [
        host,
        columns
          .flatMap(({ values }) => [...values].filter((value) => !Number.isNaN(value)))
          .reduce((sum, value) => sum + value, 0),
      ] as const;
    }),
  );
  return Object.fromEntries(sums.filter(([, sum]) => sum > 0));
}

test('a query sees the same rows until it ends, whatever is added, evicted or dropped meanwhile', () => {
  const operation = fc.oneof(
    {
      weight: 8,
      arbitrary: fc.record({
        kind: fc.constant('add' as const),
        window: fc.nat(1),
        host: fc.constantFrom('h1', 'h2', 'h3'),
        schema: fc.constantFrom(ONE, THREE),
        rows: fc.integer({ min: 1, max: 60 }),
      }),
    },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('drop' as const), window: fc.nat(1) }) },
    { weight: 2, arbitrary: fc.constant({ kind: 'begin' as const }) },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('end' as const), reader: fc.nat(10) }) },
  );
  fc.assert(
    fc.property(fc.array(operation, { maxLength: 120, size: 'max' }), (operations) => {
      const budget = createWindowBudget(() => SLAB, SLAB);
      const windows = [createHotWindow(budget), createHotWindow(budget)];
      const readers: { readonly check: () => void; readonly end: () => void }[] = [];
      let time = 0;
      for (const step of operations) {
        if (step.kind === 'add') {
          const times = Array.from({ length: step.rows }, () => ++time);
          const values = Array.from({ length: step.rows * step.schema.series.length }, () => time);
          windows[step.window]?.add(hostRows(`${step.host}-${step.window}`, step.schema, times, values));
        } else if (step.kind === 'drop') {
          windows[step.window]?.takeOver(createHotWindow(budget));
        } else if (step.kind === 'begin') {
          const request = sumUntil(time);
          const memory = budget.read(request.startMs, request.endMs);
          const shards = windows.map((window) => ({ id: 0, window, series: emptyStore(), hosts: new Map() }));
          const { job, nameGroups: name } = finish(plan(request, shards, memory, budget.numbers));
          const expected = sumsOf(windows, time);
          const check = () => {
            const { groups } = finish(merge(request, [finish(name(reduce(job)))]));
            assert.equal(Object.fromEntries(groups.map(({ key, values }) => [key[0], values[0]])), expected);
          };
          readers.push({ check, end: memory.release });
        } else {
          const [reader] = readers.splice(step.reader % Math.max(1, readers.length), 1);
          reader?.check();
          reader?.end();
        }
      }
      for (const { check, end } of readers) {
        check();
        end();
      }
    }),
    { numRuns: 100 },
  );
});

test('memory stays within the limit plus a few slabs when windows are replaced again and again', () => {
  const limit = 20 * SLAB;
  const budget = createWindowBudget(() => limit, SLAB);
  const windows = Array.from({ length: 8 }, () => createHotWindow(budget));
  const slabs = new Set<SharedArrayBuffer>();
  for (let time = 0; time < 20_000; time++) {
    const window = windows[time % windows.length];
    if (time % 1_000 === 0) window?.takeOver(createHotWindow(budget));
    window?.add(
      hostRows(`h${time % 16}`, time % 5 === 0 ? THREE : ONE, [time], [1, 2, 3].slice(0, time % 5 === 0 ? 3 : 1)),
    );
    const memory = budget.read(0, time);
    memory.release();
    assert.ok(memory.slabs.length * SLAB <= limit + 5 * SLAB, `${memory.slabs.length} slabs after ${time} rows`);
    for (const slab of memory.slabs) slabs.add(slab);
  }
  assert.ok(budget.used > limit / 2 && budget.used <= limit);
  assert.is(budget.numbers, 16, 'host numbers are reused');
  assert.ok(slabs.size < 40, `${slabs.size} slabs were allocated; they should be reused`);
});

test.run();
