// The index of a window, while the programs of its hosts change and rows leave memory.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { schemaOf } from '../../../../src/actors/cluster/shard/schemas.ts';
import { SchemaIndex } from '../../../../src/actors/cluster/shard/window/schema-index.ts';
import { createHotWindow, type WritableWindow } from '../../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../../src/actors/cluster/shard/window/window-budget.ts';
import type { HostId } from '../../../../src/core/base/ids.ts';
import { finish, type Work } from '../../../../src/core/base/work.ts';
import { nativeReduce } from '../../../../src/actors/base/stores/native-functions.ts';
import { plan } from '../../../../src/actors/query/reader/plan.ts';
import { parseFunction } from '../../../../src/core/data/compute/functions.ts';
import { reduce } from '../../../../src/core/data/compute/reduce.ts';
import { matchSeries, seriesKey } from '../../../../src/core/data/model/names.ts';
import { predicateOf, type SeriesPredicate } from '../../../../src/core/data/series/predicate.ts';
import { Texts } from '../../../../src/core/data/series/texts.ts';
import { series } from '../../../support/fake-shard.ts';
import { fc } from '../../../support/fast-check.ts';
import { emptyStore, hostRows } from '../../../support/rows.ts';

const test = suite('schema index');
const ALWAYS = { startMs: 0, endMs: Number.MAX_SAFE_INTEGER };
const HOSTS = ['a', 'b', 'c'] as HostId[];
const withPrograms = (names: readonly string[]) =>
  schemaOf([series('cpu'), ...names.map((name) => series('program', { name }))]);

/** Each value says which series it belongs to. */
function addRow(window: WritableWindow, host: string, programs: readonly string[], time: number) {
  const schema = withPrograms(programs);
  const values = schema.series.map(({ labels }) => 1_000 * time + Number(labels['name'] ?? 999));
  window.add(hostRows(host, schema, [time], values));
}

function selected(window: WritableWindow, host: HostId, selector: string) {
  const found = finish(window.select({ hosts: HOSTS, wanted: predicateOf([selector]), ...ALWAYS }));
  return Object.fromEntries(
    found.seriesOf(host).map((one) => [seriesKey(one.definition), [...one.read(ALWAYS).values]]),
  );
}

function inRows(window: WritableWindow, host: HostId, selector: string) {
  const { columns } = window.read(host, ALWAYS.startMs, ALWAYS.endMs, matchSeries([selector]), 1e6);
  return Object.fromEntries(columns.map((one) => [seriesKey(one.series), [...one.values].filter(Number.isFinite)]));
}

test('the index finds what the rows have, while schemas come and go', () => {
  const host = fc.constantFrom(...HOSTS);
  const step = fc.oneof(
    { weight: 20, arbitrary: fc.record({ host, programs: fc.shuffledSubarray(['1', '2', '3', '4', '5', '6']) }) },
    { weight: 1, arbitrary: fc.record({ host, programs: fc.constant(null) }) },
  );
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const window = createHotWindow(createWindowBudget(() => 24_000, 8_192));
      for (const [time, { host, programs }] of steps.entries())
        if (programs === null) window.forget(host);
        else addRow(window, host, programs, time + 1);
      for (const selector of ['*', 'cpu', 'program{name=3}'])
        for (const one of HOSTS) assert.equal(selected(window, one, selector), inRows(window, one, selector));
      const names = new Texts('name');
      finish(window.list({ hosts: HOSTS.slice(1), wanted: predicateOf([]), ...ALWAYS }, names));
      const keys = HOSTS.slice(1).flatMap((one) => Object.keys(inRows(window, one, 'program')));
      assert.equal([...names.found].map((name) => `program{name=${name}}`).sort(), [...new Set(keys)].sort());
    }),
    { numRuns: 100 },
  );
});

test('a query tests only the definitions of its metric, and a list of metrics only one of each', () => {
  const window = createHotWindow(createWindowBudget(() => 1e9));
  for (let time = 1; time <= 500; time++) addRow(window, 'a', [`${time}`], time);
  let tests = 0;
  const counting = (wanted: SeriesPredicate) => ({ ...wanted, hasSeries: () => ++tests > 0 });
  finish(window.select({ hosts: HOSTS, wanted: counting(predicateOf(['cpu', 'absent'])), ...ALWAYS }));
  // Once to see that there is any, and once to find it.
  assert.is(tests, 2);
  const metrics = new Texts({ by: 'metric' });
  finish(window.list({ hosts: HOSTS, wanted: counting(predicateOf(['*'])), ...ALWAYS }, metrics));
  assert.equal([[...metrics.found], tests], [['cpu', 'program'], 4]);
});

test('a list has only the names of the asked time', () => {
  const window = createHotWindow(createWindowBudget(() => 1e9));
  for (const time of [1, 2, 3]) addRow(window, 'a', [`${time}`], time);
  const names = new Texts('name');
  finish(window.list({ hosts: HOSTS, wanted: predicateOf([]), startMs: 2, endMs: 2 }, names));
  assert.equal([...names.found], ['2']);
});

test('a range has its rows, also if they came late or went into an earlier chunk', () => {
  const row = fc.record({ programs: fc.subarray(['1', '2', '3', '4']), lateMs: fc.constantFrom(0, 0, 0, 7, 60) });
  fc.assert(
    fc.property(fc.array(row, { maxLength: 150, size: 'max' }), fc.nat(150), (rows, startMs) => {
      const window = createHotWindow(createWindowBudget(() => 1e9));
      const times = rows.map(({ lateMs }, at) => at - lateMs);
      rows.forEach(({ programs }, at) => addRow(window, 'a', programs, times[at] ?? 0));
      const { timestamps } = window.read('a' as HostId, startMs, ALWAYS.endMs, () => true, 1e6);
      assert.equal(
        [...timestamps],
        [...new Set(times)].filter((time) => time >= startMs).sort((a, b) => a - b),
      );
    }),
    { numRuns: 100 },
  );
});

const MANY = Array.from({ length: 400 }, (_, at) => `${at}`);

/** Runs work to its end, and `meanwhile` at one of its pauses. @returns null if it has no such pause. */
function interrupted<Result>(work: Work<Result>, pause: number, meanwhile: () => void): Result | null {
  for (let count = 0; count <= pause; count++) if (work.next().done) return null;
  meanwhile();
  return finish(work);
}

test('an aggregate has all series of a schema that leaves the index of another shard during a pause', () => {
  const request = { fn: parseFunction('count'), metrics: ['program'], hosts: [], labels: {}, by: [], top: null };
  const recent = { ...request, startMs: 50, endMs: 150, stepMs: null };
  for (const live of [MANY, ['1']])
    for (let pause = 0; ; pause++) {
      const budget = createWindowBudget(() => 1e9);
      const first = createHotWindow(budget);
      const second = createHotWindow(budget);
      addRow(first, 'a', MANY, 1);
      addRow(second, 'b', live, 100);
      const earlier = budget.read(0, 100);
      finish(budget.evictBefore(2));
      const shards = [first, second].map((window, id) => ({ id, window, series: emptyStore(), hosts: new Map() }));
      const planned = interrupted(plan(recent, shards, budget.read(50, 150), budget.numbers), pause, () => {
        earlier.release();
        // This schema may get the number of the one that has left.
        addRow(first, 'a', [], 101);
      });
      if (planned === null) break;
      assert.is((nativeReduce ?? reduce)(planned.job).cells[0], live.length);
    }
});

test('a schema that takes over the number of another one during a pause does not lend it its columns', () => {
  for (let pause = 0; ; pause++) {
    const budget = createWindowBudget(() => 1e9);
    const window = createHotWindow(budget);
    addRow(window, 'a', ['1', '2'], 1);
    const found = interrupted(
      window.select({ hosts: HOSTS, wanted: predicateOf(['program{name=1}']), ...ALWAYS }),
      pause,
      () => {
        finish(budget.evictBefore(2));
        addRow(window, 'b', ['2', '1'], 2);
        addRow(window, 'a', ['1', '2'], 3);
      },
    );
    if (found === null) break;
    for (const one of found.seriesOf('a' as HostId)) assert.equal(one.definition.labels, { name: '1' });
  }
});

test('the index gives all its memory back', () => {
  let bytes = 0;
  const index = new SchemaIndex((change) => (bytes += change));
  for (let number = 0; number < 100; number++) index.hold(withPrograms([`${number}`]), number);
  assert.ok(bytes > 100 * 500, `${bytes} bytes`);
  for (let number = 0; number < 100; number++) index.release(number);
  assert.is(bytes, 0);
  index.hold(withPrograms(['1']), 0);
  index.close();
  index.release(0);
  assert.is(bytes, 0);
});

test.run();
