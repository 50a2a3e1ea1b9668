// Reads the rows in memory while others are added, packed and evicted.
import { isDeepStrictEqual } from 'node:util';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { plan } from '../../../../src/actors/query/reader/plan.ts';
import { nativeReduce } from '../../../../src/actors/base/stores/native-functions.ts';
import { createHotWindow, type WritableWindow } from '../../../../src/actors/cluster/shard/window/hot-window.ts';
import { schemaOf } from '../../../../src/actors/cluster/shard/schemas.ts';
import { createWindowBudget } from '../../../../src/actors/cluster/shard/window/window-budget.ts';
import { KINDS, parseFunction } from '../../../../src/core/data/compute/functions.ts';
import { merge } from '../../../../src/core/data/compute/partial.ts';
import { reduce } from '../../../../src/core/data/compute/reduce.ts';
import type { ReduceRequest } from '../../../../src/core/data/compute/request.ts';
import type { HostId } from '../../../../src/core/base/ids.ts';
import { predicateOf } from '../../../../src/core/data/series/predicate.ts';
import { finish } from '../../../../src/core/base/work.ts';
import { series } from '../../../support/fake-shard.ts';
import { emptyStore, hostRows } from '../../../support/rows.ts';
import { fc } from '../../../support/fast-check.ts';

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
    [...window.hostIds()].map((host) => {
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

test('a query sees the same rows until it ends, whatever is added, packed, evicted or dropped meanwhile', () => {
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
    fc.property(fc.array(operation, { maxLength: 120, size: 'max' }), fc.boolean(), (operations, packs) => {
      const budget = createWindowBudget(() => SLAB, packs ? SLAB / 8 : SLAB);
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

const MEMORY = 100 * SLAB;
const T0 = 1_798_000_000_000;
const H0 = 'h0' as HostId;
const H1 = 'h1' as HostId;
const RANGE = { startMs: T0 + 5_500, endMs: T0 + 400_000 };
/** One series for each way to pack a column. */
const SHAPES: readonly ((second: number) => number)[] = [
  (second) => ((second * 7_919) % 1_000) / 100,
  (second) => -second * 123_456,
  (second) => (second % 2) * 2 ** 47 + second,
  (second) => (second % 50 === 0 ? Number.NaN : second),
  (second) => (second % 200 < 100 ? Number.NaN : 1 / (second + 3)),
  () => -0,
  () => Number.POSITIVE_INFINITY,
  ...Array.from({ length: 13 }, (_, at) => (second: number) => 50 + ((second * at) % 7)),
];
const AGENT = schemaOf(SHAPES.map((_, at) => series(`s${at}`)));

function brokerWith(limit: () => number) {
  const budget = createWindowBudget(limit, 8 * SLAB);
  const window = createHotWindow(budget);
  let second = 0;
  /** Every second host has a clock that jitters. */
  function report(hosts: number, rows: number, everyMs = 1_000): void {
    for (const end = second + rows; second < end; second++)
      for (let host = 0; host < hosts; host++) {
        const time = T0 + second * everyMs + (host % 2) * (second % 3);
        window.add(
          hostRows(
            `h${host}`,
            AGENT,
            [time],
            SHAPES.map((shape) => shape(second + host)),
          ),
        );
      }
  }
  function jobOf(request: ReduceRequest) {
    const memory = budget.read(request.startMs, request.endMs);
    memory.release();
    return finish(plan(request, [{ id: 0, window, series: emptyStore(), hosts: new Map() }], memory, budget.numbers))
      .job;
  }
  const rowsOf = (host: HostId) => window.read(host, 0, Number.MAX_SAFE_INTEGER, () => true, 1e6);
  return { budget, window, report, jobOf, rowsOf };
}

test('the schemas of a host whose series change with each row, and their index, count against the limit', () => {
  const { budget, window } = brokerWith(() => MEMORY);
  for (let second = 0; second < 4_000; second++) {
    const schema = schemaOf([...AGENT.series, series(`program${second}`)]);
    const values = schema.series.map(() => 1);
    window.add(hostRows(H0, schema, [T0 + 1_000 * second], values));
  }
  const kept = window.schemas(H0, 0, Number.MAX_SAFE_INTEGER).size;
  assert.ok(kept > 200 && budget.used + kept * (38 * AGENT.series.length + 500) <= MEMORY, `${kept} schemas`);
});

test('a host that returns to a schema keeps one copy of it in memory', () => {
  const { window } = brokerWith(() => MEMORY);
  for (let second = 0; second < 100; second++) {
    const values = AGENT.series.map(() => 1);
    window.add(hostRows(H0, schemaOf(AGENT.series), [T0 + 1_000 * second], values));
  }
  const schemas = window.capture().flatMap(({ blocks }) => blocks.map((block) => block().schema));
  assert.equal([schemas.length, new Set(schemas).size], [4, 1]);
});

test('when memory is short, packed rows give the same answers as plain ones', () => {
  const [short, ample] = [brokerWith(() => MEMORY), brokerWith(() => 1e9)];
  for (const { report, window } of [short, ample]) {
    report(20, 500);
    // A correction of a row that is packed by now.
    window.add(
      hostRows(
        'h1',
        AGENT,
        [T0 + 9_000],
        SHAPES.map(() => 42),
      ),
    );
  }
  assert.ok(ample.budget.used > 2 * MEMORY && short.budget.used <= MEMORY);
  assert.is(short.window.bytes, short.budget.used);
  const answers = ({ window, rowsOf, jobOf }: typeof short) => ({
    rows: [...window.hostIds()].map(rowsOf),
    series: finish(window.select({ hosts: [H1], wanted: predicateOf(['s0', 's3', 's4']), ...RANGE }))
      .seriesOf(H1)
      .map((one) => one.read(RANGE)),
    values: [T0 + 9_000, T0 + 10_001, T0 + 10_000].map((time) =>
      AGENT.keys.map((key) => window.valuesAt('h1' as HostId, time)?.(key)),
    ),
    snapshot: window.capture().map(({ blocks }) => blocks.map((block) => block())),
    reduced: KINDS.flatMap((kind) =>
      [reduce, nativeReduce ?? reduce].flatMap((run) => {
        const request = {
          ...sumUntil(T0 + 200_500),
          startMs: T0 + 5_500,
          by: ['metric'],
          fn: parseFunction(kind === 'quantile' ? 'p90' : kind),
        };
        const top = { ...request, metrics: ['s0'], by: ['host'], top: { k: 3, lowest: false, rest: true } };
        return [run(jobOf({ ...request, stepMs: 60_000 })), run(jobOf(request)), run(jobOf(top))];
      }),
    ),
  });
  const expected = new Map(Object.entries(answers(ample)));
  // A list of the differences would take minutes.
  for (const [name, answer] of Object.entries(answers(short)))
    assert.ok(isDeepStrictEqual(answer, expected.get(name)), name);
});

test('a snapshot keeps rows that are packed and evicted while it is written, and leaves out packed rows that are stored', () => {
  const [short, ample] = [brokerWith(() => MEMORY), brokerWith(() => 1e9)];
  const [early, expected] = [short, ample].map(({ report, window }) => {
    report(20, 100);
    return window.capture();
  });
  short.report(20, 1_200);
  assert.ok((short.rowsOf(H0).missingThroughMs ?? 0) > T0 + 100_000, 'they have left memory');
  const rowsIn = (hosts: typeof early) => hosts?.map(({ blocks }) => blocks.map((block) => block()));
  assert.ok(isDeepStrictEqual(rowsIn(early), rowsIn(expected)));
  const [stored] = short.window.capture(0, T0 + 1_000_000);
  assert.is(stored?.floor, T0 + 991_000);
  assert.is(stored?.blocks[0]?.().timestamps[0], T0 + 992_000);
});

test('a small fleet, whose rows stay in memory for hours anyway, packs nothing', () => {
  const { report, rowsOf } = brokerWith(() => MEMORY);
  report(1, 7_000, 2_000);
  const { timestamps } = rowsOf(H0);
  assert.ok(timestamps.length > 4_500 && timestamps.length <= MEMORY / 8 / 21, `${timestamps.length} rows`);
});

test('a chunk that a waiting agent has hardly begun is packed, and makes no rows leave memory', () => {
  const { window, report, rowsOf } = brokerWith(() => MEMORY);
  window.add(
    hostRows(
      'waiting',
      AGENT,
      [T0],
      SHAPES.map((shape) => shape(0)),
    ),
  );
  report(20, 320, 100);
  assert.is(rowsOf('waiting' as HostId).timestamps.length, 1);
  assert.is(rowsOf(H0).missingThroughMs, null);
});

test('hosts whose busiest programs keep changing fill the memory within a minute, and no rows leave it', () => {
  const { window, rowsOf } = brokerWith(() => MEMORY);
  for (let second = 0; second < 120; second++) {
    const schema = schemaOf([...AGENT.series, series(`program${Math.floor(second / 4)}`)]);
    const values = schema.series.map(() => second);
    // One agent has to wait after its first minute.
    const hosts = second <= 60 ? 20 : 19;
    for (let host = 0; host < hosts; host++) window.add(hostRows(`h${host}`, schema, [T0 + 1_000 * second], values));
  }
  assert.is(rowsOf(H0).missingThroughMs, null);
  assert.is(rowsOf(H0).timestamps.length, 120);
});

test.run();
