// Brokers aggregate native histograms where they are stored, and send them to each other. The answer is the same as from all samples.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { everyQuery } from '../../../bench/support/promql-table.ts';
import { createInlinePool } from '../../../src/actors/query/pool/reduce-pool.ts';
import { evaluateText } from '../../../src/actors/query/promql/promql.ts';
import { createReadShards } from '../../../src/actors/query/promql/read-shards.ts';
import { createReader } from '../../../src/actors/query/reader/create-reader.ts';
import type { Shard } from '../../../src/actors/cluster/shard/shard.ts';
import { createHotWindow } from '../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../src/actors/cluster/shard/window/window-budget.ts';
import { finish } from '../../../src/core/base/work.ts';
import { reduce } from '../../../src/core/data/compute/reduce.ts';
import { CUSTOM_SCHEMA, type NativeHistogram } from '../../../src/core/data/histograms/native-histogram.ts';
import { definitionOfPart, splitHistogram } from '../../../src/core/data/histograms/parts.ts';
import { usedBuckets } from '../../../src/core/data/histograms/used-buckets.ts';
import { decodeFound, decodeSelection, encodeFound, encodeSelection } from '../../../src/core/data/promql/codec.ts';
import type { QueryValue, SelectedSeries } from '../../../src/core/data/promql/evaluate.ts';
import { type Value, valueAt } from '../../../src/core/data/promql/native/values.ts';
import { labelsText, sortedByLabels } from '../../../src/core/data/promql/samples.ts';
import type { Selection } from '../../../src/core/data/promql/select.ts';
import { type Warning, warningTexts } from '../../../src/core/data/promql/warnings.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { histogramOf } from '../../support/native-histograms.ts';
import { createPromqlStore } from '../../support/promql-store.ts';
import { emptyStore, sampleRecord } from '../../support/rows.ts';

const test = suite('native histograms in PromQL');
const START = Date.UTC(2026, 11, 10, 6);
const RANGE = { startMs: START + 70_000, endMs: START + 400_000, stepMs: 55_000 };

const budget = createWindowBudget(() => Number.POSITIVE_INFINITY);
const shards = [0, 1].map((id) => ({ id, window: createHotWindow(budget), series: emptyStore(), hosts: new Map() }));
const reader = createReader({ budget, pool: createInlinePool(reduce), files: null });
const readShards = createReadShards({ clock: createVirtualClock(), reader });
const model = createPromqlStore();

/** Stores a sample every 30 seconds, on the shard with the number of the host. */
function store(metric: string, host: number, valueAtSample: (at: number) => Value): void {
  const instance = `web-${host}`;
  const whole = { metric, labels: {}, unit: '', kind: 'gauge' } as const;
  for (let at = 0; at < 14; at++) {
    const time = START + at * 30_000;
    const value = valueAtSample(at);
    const { names, values } = typeof value === 'number' ? { names: null, values: [value] } : splitHistogram(value);
    const series = names?.map((name) => definitionOfPart(whole, name)) ?? [whole];
    shards[host % 2]?.series.add(
      sampleRecord(
        instance,
        series,
        values.map((one, column) => [column, time, one]),
      ),
    );
    model.add({ __name__: metric, instance }, [{ time, value }]);
  }
}

const custom = (bounds: number[], count: number): NativeHistogram => ({
  ...histogramOf([]),
  schema: CUSTOM_SCHEMA,
  zeroThreshold: 0,
  count,
  bounds,
  positive: { indexes: [1], counts: [count] },
});

const random = createRandom('histograms');
for (const host of [0, 1, 2, 3, 4]) {
  const observed: number[] = [];
  store('wait', host, (at) => {
    if (at === 3 * host) observed.length = 0;
    observed.push(random.integer(-20, 100) / 8, random.integer(0, 9));
    return histogramOf(observed, host % 3);
  });
  store('mixed', host, (at) => (at < 2 + host ? at * (host + 1) : histogramOf(Array(at).fill(host))));
  store('layouts', host, (at) => (host === 2 && at > 9 ? histogramOf([1]) : custom([1, 2 + host], at + 1)));
  store('load', host, (at) => at * (host + 1));
}

async function ask(text: string, range = RANGE) {
  const warnings: Warning[] = [];
  let sent = 0;
  async function select(selection: Selection): Promise<readonly SelectedSeries[]> {
    const { request } = decodeSelection(encodeSelection({ request: selection, shards: [], readFrom: 'any' }));
    const found: SelectedSeries[] = [];
    for (const shard of shards) {
      const partial = await readShards([shard as unknown as Shard], request);
      found.push(...finish(decodeFound(finish(encodeFound({ partial, missing: [] })))).partial.series);
    }
    sent += found.filter(({ has }) => has.includes(1)).length;
    return finish(sortedByLabels(found));
  }
  const evaluation = evaluateText(text, range, warnings);
  let next = evaluation.next([]);
  while (next.done !== true) next = evaluation.next(typeof next.value === 'number' ? [] : await select(next.value));
  return { value: next.value, warnings: warningTexts(warnings), sent };
}

function valuesOf(value: QueryValue): [labels: string, values: (Value | null)[]][] {
  return ('series' in value ? value.series : []).map((one) => [
    labelsText(one.labels),
    Array.from(one.values, (_, at) => ('has' in one && one.has[at] !== 1 ? null : valueAt(one, at))),
  ]);
}

/** The parts of a group have no name, and their sum is rounded twice. */
function summaryOf({ value, warnings }: { value: QueryValue; warnings: readonly string[] }) {
  const rounded = (_: string, one: unknown) => (typeof one === 'number' ? one.toPrecision(11) : one);
  return {
    series: valuesOf(value)
      .map((one) => JSON.stringify(one, rounded))
      .sort(),
    warnings: [...new Set(warnings.map((warning) => warning.replace(/ "\w*"| \(\d+:\d+\)$/g, '')))].sort(),
  };
}

test('two brokers give the same values and warnings as one list of all samples', async () => {
  const aggregations = ['', 'sum', 'avg', 'min', 'count', 'group', 'topk', 'limitk', 'sum by (instance)'];
  for (const metric of ['wait', 'mixed', 'layouts', 'load']) {
    const inner = [
      metric,
      `rate(${metric}[2m])`,
      `increase(${metric}[1m] smoothed)`,
      `histogram_sum(delta(${metric}[2m]))`,
    ];
    for (const op of aggregations)
      for (const text of inner.map((one) => `${op}(${op.endsWith('k') ? '2, ' : ''}${one})`))
        assert.deepEqual(summaryOf(await ask(text)), summaryOf(model.query(text, RANGE)), text);
    const instant = { startMs: RANGE.endMs, endMs: RANGE.endMs, stepMs: 0 };
    assert.deepEqual(summaryOf(await ask(`${metric}[6m]`, instant)), summaryOf(model.query(`${metric}[6m]`, instant)));
  }
});

test('each broker sends one series for a sum or a count', async () => {
  for (const text of [
    'histogram_quantile(0.99, sum(rate(wait[5m])))',
    'count(wait)',
    'sum(histogram_count(rate(wait[5m])))',
  ])
    assert.equal((await ask(text)).sent, 2, text);
});

test('no function, aggregation or operator takes a histogram for NaN', () => {
  const both = createPromqlStore();
  const at = (step: number, value: Value) => ({ time: START + step * 30_000, value });
  const steps = Array.from({ length: 14 }, (_, step) => step);
  both.add(
    { __name__: 'x', instance: 'a-1' },
    steps.map((step) => at(step, histogramOf(Array(step + 1).fill(2)))),
  );
  both.add(
    { __name__: 'x', instance: 'a-2' },
    steps.map((step) => at(step, step % 6 < 3 ? 1 : histogramOf([1]))),
  );
  for (const text of everyQuery({ vector: 'x', ranges: ['x[2m]', 'x[2m:30s]'] }))
    for (const [, values] of valuesOf(both.query(text, RANGE).value)) assert.ok(!values.includes(Number.NaN), text);
});

test('a query whose histograms would fill the memory is refused', () => {
  const wide = createPromqlStore();
  wide.add({ __name__: 'x' }, [{ time: 0, value: histogramOf(Array.from({ length: 1_000 }, (_, at) => 1.1 ** at)) }]);
  const range = { startMs: 0, endMs: 10_000, stepMs: 1 };
  for (const text of ['x', 'last_over_time(x[1m:1m])'])
    assert.throws(() => wide.query(text, range), /native histograms of the query take more than .* longer step/);
  assert.equal(valuesOf(wide.query('histogram_count(x)', range).value)[0]?.[1].at(-1), 1_000);
});

test('the buckets of a histogram are listed from the lowest to the highest', () => {
  const textOf = (histogram: NativeHistogram) =>
    usedBuckets(histogram)
      .map(
        ({ lower, upper, includesLower, includesUpper }) =>
          `${includesLower ? '[' : '('}${lower},${upper}${includesUpper ? ']' : ')'}`,
      )
      .join(' ');
  assert.equal(
    textOf({ ...histogramOf([-3, -1.5, 0, 0.9, 7], 0), zeroThreshold: 0.75 }),
    '[-4,-2) [-2,-1) [-0.75,0.75] (0.75,1] (4,8]',
  );
  assert.equal(
    textOf({ ...custom([5], 2), positive: { indexes: [0, 1], counts: [1, 1] } }),
    '[-Infinity,5] (5,Infinity]',
  );
});

test.run();
