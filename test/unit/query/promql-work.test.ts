// level: slow
// runs: in spare time
// compile: never
// No query holds the event loop (core/base/work.ts). V8 counts the blocks of code that run between two chances to pause, so the test does not
// depend on time, nor on the figures that the work reports about itself.
// watchdog: 180s
import { Session } from 'node:inspector';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { SelectedSeries } from '../../../src/core/data/promql/evaluate.ts';
import type { Work } from '../../../src/core/base/work.ts';

// V8 counts only in code that it compiles afterwards.
const session = new Session();
session.connect();
session.post('Profiler.enable');
session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
const { everyQuery } = await import('../../../bench/support/promql-table.ts');
const { encodeResult } = await import('../../../src/actors/query/promql/encode-result.ts');
const { plan } = await import('../../../src/actors/query/reader/plan.ts');
const { parseFunction } = await import('../../../src/core/data/compute/functions.ts');
const { evaluate } = await import('../../../src/core/data/promql/evaluate.ts');
const { compileMatchers, resolved } = await import('../../../src/core/data/promql/matchers.ts');
const { parseQuery } = await import('../../../src/core/data/promql/parse.ts');
const { selectSteps } = await import('../../../src/core/data/promql/select.ts');
const { schemaOf } = await import('../../../src/actors/cluster/shard/schemas.ts');
const { createHotWindow } = await import('../../../src/actors/cluster/shard/window/hot-window.ts');
const { createWindowBudget } = await import('../../../src/actors/cluster/shard/window/window-budget.ts');
const { series } = await import('../../support/fake-shard.ts');
const { emptyStore, hostRows } = await import('../../support/rows.ts');
const { SLICE } = await import('../../../src/core/base/work.ts');

const test = suite('the work between two pauses of a query');

/** The blocks of code that have run since the last call. */
function blocksRun(): number {
  let blocks = 0;
  session.post('Profiler.takePreciseCoverage', (_, { result }) => {
    for (const { url, functions } of result)
      if (/\/src\/|re2js|lezer/.test(url))
        for (const { ranges } of functions) for (const { count } of ranges) blocks += count;
  });
  return blocks;
}

/** Counting takes a millisecond, so it is done only after this many units. */
const PAUSE_UNITS = 5 * SLICE;
const BLOCKS_MAX = 6 * PAUSE_UNITS;

function busiestStretch(work: Work<unknown>): number {
  let [most, units] = [0, 0];
  blocksRun();
  for (let next = work.next(); next.done !== true; next = work.next()) {
    units += next.value;
    if (units < PAUSE_UNITS) continue;
    most = Math.max(most, blocksRun());
    units = 0;
  }
  return Math.max(most, blocksRun());
}

/** Evaluates a query over series `x` with a sample every second, and encodes the answer. */
function* answer(text: string, seriesCount: number, steps: number): Work<void> {
  const range = { startMs: 1e9, endMs: 1e9 + (steps - 1) * 1000, stepMs: 1000 };
  const times = Float64Array.from({ length: steps }, (_, step) => range.startMs + step * 1000);
  const values = times.map((time) => time % 7);
  const has = new Uint8Array(steps).fill(1);
  const evaluation = evaluate({ ...range, text, expr: yield* parseQuery(text), warn() {} });
  let found: SelectedSeries[] = [];
  for (let next = evaluation.next([]); next.done !== true; next = evaluation.next(found)) {
    if (typeof next.value === 'number') {
      yield next.value;
      continue;
    }
    found = [];
    for (let at = 0; at < seriesCount; at++) {
      const labels = { __name__: 'x', instance: `web-${at >> 2}`, le: String(at % 4) };
      const selected = next.value.fn === 'value' ? { values, has } : yield* selectSteps({ times, values }, next.value);
      if (selected !== null) found.push({ labels, ...selected });
    }
  }
}

function check(name: string, work: Work<unknown>): void {
  const blocks = busiestStretch(work);
  assert.ok(blocks <= BLOCKS_MAX, `${name} runs ${blocks} blocks of code without a pause`);
}

test('every function, aggregation and operator pauses, with many series and with long windows', () => {
  for (const text of everyQuery({ vector: 'x', ranges: [] })) check(text, answer(text, 100, 1_000));
  const overRanges = everyQuery({ vector: 'x', ranges: ['x[200s]'] }).filter((text) => text.includes('['));
  for (const text of [...overRanges, 'max_over_time(x[200s:1s])']) check(text, answer(text, 1, 1_000));
});

test('functions that compare or change labels pause, with very many series', () => {
  const queries = everyQuery({ vector: 'x', ranges: [] }).filter((text) =>
    /^(?:sort_by_label\(|sort\(|topk|label_)| \+ /.test(text),
  );
  for (const text of queries) check(text, answer(text, 2_000, 1));
});

test('a long query pauses while it is parsed', () => {
  const sum = (part: string, count: number) => `(${Array(count).fill(part).join('+')})`;
  check('operators', parseQuery(sum(sum('1', 50), 50)));
  check('matchers', parseQuery(`x{${'a="b",'.repeat(2_000)}}`));
});

test('a regular expression pauses between label values', () => {
  function* matchAll(): Work<void> {
    const matches = yield* compileMatchers([{ label: 'path', op: '=~', value: '(.*a){10}b' }]);
    for (let at = 0; at < 100; at++) yield* resolved(matches({ path: `${'a'.repeat(100)}${at}` }));
  }
  check('matching', matchAll());
});

test('a large answer pauses while it is encoded', () => {
  const [values, has] = [new Float64Array(10_000), new Uint8Array(10_000).fill(1)];
  const series = Array.from({ length: 10 }, (_, at) => ({ labels: { a: `${at}` }, values, has }));
  const range = { startMs: 0, endMs: 9_999, stepMs: 1 };
  check('encoding', encodeResult({ value: { type: 'vector', series }, warnings: [] }, range, series.length));
});

test('an aggregate pauses between the definitions that it finds', () => {
  const budget = createWindowBudget(() => 1e9);
  const window = createHotWindow(budget);
  for (let at = 0; at < 10_000; at++)
    window.add(hostRows('web', schemaOf([series('program', { name: `${at}` })]), [at], [1]));
  const memory = budget.read(0, 10_000);
  const shards = [{ id: 0, window, hosts: new Map(), series: emptyStore() }];
  const request = { fn: parseFunction('avg'), labels: {}, by: [], startMs: 0, endMs: 1, stepMs: null, top: null };
  for (const metric of ['program', 'missing'])
    check(metric, plan({ ...request, metrics: [metric], hosts: [] }, shards, memory, 1));
});

test('the count notices work that does not pause', () => {
  function* atOnce(): Work<void> {
    yield [...answer('stddev(x)', 100, 1_000)].length;
  }
  assert.ok(busiestStretch(atOnce()) > BLOCKS_MAX);
});

test.run();
