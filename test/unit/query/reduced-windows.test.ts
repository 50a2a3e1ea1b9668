// level: full
// PromQL's usual shapes give the same answer with the reducer of the pool as the plain evaluator gives with all samples. A top k gives the
// same answer with the summaries of chunks as without them.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { nativeReduce } from '../../../src/actors/base/stores/native-functions.ts';
import { createHotWindow } from '../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../src/actors/cluster/shard/window/window-budget.ts';
import { createInlinePool } from '../../../src/actors/query/pool/reduce-pool.ts';
import { evaluateText, type PromqlRange } from '../../../src/actors/query/promql/promql.ts';
import { createReadShards } from '../../../src/actors/query/promql/read-shards.ts';
import { createReader } from '../../../src/actors/query/reader/create-reader.ts';
import type { Reader } from '../../../src/actors/query/reader/reader.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { finish } from '../../../src/core/base/work.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { type Reduce, SERIES } from '../../../src/core/data/compute/job.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import { reduce } from '../../../src/core/data/compute/reduce.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { SelectedSeries } from '../../../src/core/data/promql/evaluate.ts';
import { labelsText, sortedByLabels } from '../../../src/core/data/promql/samples.ts';
import type { Selection } from '../../../src/core/data/promql/select.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { openBroker, type Sent } from '../../support/read-broker.ts';
import { emptyStore, hostRows } from '../../support/rows.ts';

const test = suite('reduced windows');
const SEED = Number(process.env['PROPERTY_SEED'] ?? 1);
const MINUTE = 60_000;
const START = Date.UTC(2026, 11, 10, 6);
const END = START + 24 * MINUTE;
const FLOOR = START + 7.3 * MINUTE;
const fastest = nativeReduce ?? reduce;

// A few hosts then need several jobs.
Object.assign(limits.compute, { windowHostsMin: 1, windowNumbersMax: 1_000 });

const define = (metric: string, labels = {}): SeriesDefinition => ({ metric, labels, unit: '', kind: 'gauge' });
const pick = <T>(random: Random, items: readonly T[]): T => items[random.integer(0, items.length - 1)] as T;

/** Hosts pause, and their series come, go and are reset. One host sends records, and another one changes to them. */
function drawHost(random: Random, n: number): Sent[] {
  const host = `h${n}`;
  const recordsFromMs = [START, START + 17 * MINUTE][n] ?? END;
  const intervalMs = pick(random, [2_000, 3_000, 4_000]);
  const all = [define('load'), ...['a', 'b', 'c'].map((disk) => define('io', { disk }))];
  const states = all.map((series) => ({ series, value: 0, isOn: true }));
  const sent: Sent[] = [];
  for (let time = START + n; time < END - (n === 2 ? 3 * MINUTE : 0); time += intervalMs) {
    if (random.next() < 0.002) time += random.integer(1, 2 * MINUTE);
    if (n % 2 === 1) time += random.integer(0, 40);
    const isRow = time < recordsFromMs;
    for (const state of states) {
      const { series } = state;
      const changes = series.metric === 'io' && random.next() < 0.004;
      if (changes) state.isOn = !state.isOn;
      const grown = random.next() < 0.01 ? 0 : state.value + random.integer(0, 40) / 4;
      state.value = series.metric === 'io' ? grown : random.integer(-30, 90) / 10;
      const odd = random.next();
      const value = odd < 0.01 ? Number.NaN : odd < 0.011 && n === 3 ? Number.POSITIVE_INFINITY : state.value;
      if (state.isOn) sent.push({ host, series, time, value, isRow });
      else if (changes && !isRow) sent.push({ host, series, time, value: STALE, isRow });
    }
  }
  return sent;
}

function drawQuery(random: Random): readonly [string, PromqlRange] {
  const selector = pick(random, [
    'load',
    'io',
    'io{disk!="b"}',
    'load{instance=~"h[2-5]"}',
    'io{instance!="h1"}',
    'io{instance!="h1"}',
  ]);
  const shift = pick(random, ['', '', '', ' offset 47s', ` @ ${(END - MINUTE) / 1000}`]);
  const overTime = ['avg', 'sum', 'min', 'max', 'count', 'last', 'stddev'].map((name) => `${name}_over_time`);
  const fn = pick(random, ['', '', '', '', 'rate', 'rate', 'increase', 'irate', ...overTime]);
  const range = pick(random, ['3s', '20s', '1m', '5m']);
  const inner = fn === '' ? selector + shift : `${fn}(${selector}[${range}]${shift})`;
  const outer = pick(random, ['(', 'avg(', 'sum by (instance) (', 'max by (disk) (', 'count(', 'topk(2, ']);
  const stepMs = pick(random, [0, 7_000, 15_000, MINUTE]);
  const startMs = START + random.integer(0, stepMs === 0 ? 26 * MINUTE : 15 * MINUTE);
  const endMs = stepMs === 0 ? startMs : END + random.integer(-5 * MINUTE, 2 * MINUTE);
  // The order of the series decides the ties of a single step.
  return [`${stepMs === 0 && outer.startsWith('topk') ? '(' : outer}${inner})`, { startMs, endMs, stepMs }];
}

type Broker = Pick<Awaited<ReturnType<typeof openBroker>>, 'reader' | 'shards'>;

/** The values by series and step. */
async function answer({ reader, shards }: Broker, text: string, range: PromqlRange): Promise<Map<string, number>> {
  const read = createReadShards({ clock: createVirtualClock(), reader });
  const evaluation = evaluateText(text, range, []);
  let next = evaluation.next([]);
  while (next.done !== true) {
    let series: readonly SelectedSeries[] = [];
    if (typeof next.value !== 'number') {
      const found = await read(shards, next.value);
      assert.equal(found.missingThroughMs, null);
      series = finish(sortedByLabels(found.series));
    }
    next = evaluation.next(series);
  }
  assert.ok(next.value.type === 'vector');
  const points = next.value.series.flatMap(({ labels, values, has }) =>
    [...values].flatMap((value, step) => (has[step] === 1 ? [[`${labelsText(labels)} ${step}`, value] as const] : [])),
  );
  return new Map(points);
}

/** The same broker, which gives the evaluator all samples. */
const plain = ({ reader, shards }: Broker): Broker => ({
  shards,
  reader: { ...reader, windows: reader.samples, reducesAfter: async () => null } satisfies Reader,
});

function assertNear(found: Map<string, number>, expected: Map<string, number>, what: string): void {
  assert.deepEqual([...found.keys()].sort(), [...expected.keys()].sort(), what);
  for (const [key, value] of expected) {
    const own = found.get(key) as number;
    const isNear = Object.is(own, value) || Math.abs(own - value) <= 1e-12 * Math.max(1, Math.abs(value));
    assert.ok(isNear, `${what}: ${key} is ${own}, not ${value}`);
  }
}

const random = createRandom(SEED);
const SENT = [0, 1, 2, 3, 4, 5].flatMap((n) => drawHost(random, n));

for (const [place, floorMs] of Object.entries({ memory: null, 'memory and files': FLOOR }))
  test(`random queries of ${place} equal the plain evaluator`, async () => {
    const counts = [0, 0];
    const broker = await openBroker(SENT, floorMs, (job) => {
      const reduced = fastest(job);
      for (let at = 3; at < reduced.series.length; at += SERIES) (counts[reduced.series[at] ?? 0] as number)++;
      return reduced;
    });
    for (let run = 0; run < 120; run++) {
      const [text, range] = drawQuery(random);
      const what = `${text} ${JSON.stringify(range)} with seed ${SEED}`;
      assertNear(await answer(broker, text, range), await answer(plain(broker), text, range), what);
    }
    const [withSamples = 0, withWindows = 0] = counts;
    assert.ok(withSamples > 50 && (withWindows > 50 || nativeReduce === null), `the pool gave only ${counts} series`);
  });

test('without the addon, and while the pool is busy, the answer is the same', async () => {
  const range = { startMs: START, endMs: END, stepMs: 15_000 };
  const text = 'sum by (instance) (rate(io[1m]))';
  const broker = await openBroker(SENT, null, reduce);
  const expected = await answer(plain(broker), text, range);
  assertNear(await answer(broker, text, range), expected, 'TypeScript');
  const { run } = broker.pool;
  let jobs = 0;
  broker.pool.run = (job) => (++jobs > 1 ? Promise.reject(new VedetteError('RESOURCE_EXHAUSTED', 'busy')) : run(job));
  assertNear(await answer(broker, text, range), expected, 'busy');
  assert.equal(jobs, 2);
});

test('while the files cannot be read, a range has all that memory has, and says what is missing', async () => {
  const { files, ...broker } = await openBroker(SENT, FLOOR);
  assert.ok(files !== null);
  files.samples = () => Promise.reject(new VedetteError('UNAVAILABLE', 'the files are being copied'));
  const selection: Selection = {
    matchers: [
      { label: '__name__', op: '=', value: 'load' },
      { label: 'instance', op: '=~', value: 'h[45]' },
    ],
    fn: 'max_over_time',
    parameters: [],
    rangeMs: 5 * MINUTE,
    offsetMs: 0,
    atMs: null,
    steps: { startMs: START, stepMs: MINUTE, count: 24 },
  };
  const read = ({ reader, shards }: Broker) =>
    createReadShards({ clock: createVirtualClock(), reader })(shards, selection);
  const found = await read(broker);
  assert.deepEqual(found, await read(plain(broker)));
  assert.ok(found.missingThroughMs !== null && found.missingThroughMs <= FLOOR);
});

test('a top k that slides stays exact while rows arrive, are corrected and packed, and slabs are reused', async () => {
  const budget = createWindowBudget(() => 5 * 8_192, 8_192);
  const window = createHotWindow(budget);
  const shards = [{ id: 0, window, series: emptyStore(), hosts: new Map() }] as unknown as Broker['shards'];
  const readerWith = (implementation: Reduce) => createReader({ budget, pool: createInlinePool(implementation) });
  const readers = [readerWith(fastest), readerWith((job) => fastest({ ...job, summaryKey: 0 }))];
  const schemas = [
    [define('load'), define('other')],
    [define('other'), define('load')],
  ];
  const slabs = new Map<SharedArrayBuffer, Set<number | undefined>>();
  for (let second = 0; second < 3_000; second++) {
    for (const host of ['a', 'b', 'c']) {
      const time = START + 1_000 * (second - (random.next() < 0.001 ? 20 : 0));
      const schema = schemas[Math.floor(second / 100) % 2] ?? [];
      window.add(hostRows(host, schema, [time], [random.integer(0, 99), random.integer(0, 99)]));
    }
    // During the breaks, reused slabs fill with chunks that have as many rows as the old ones.
    if (second % 5 !== 0 || second % 500 > 150) continue;
    const request = {
      fn: parseFunction(pick(random, ['avg', 'avg', 'max', 'last'])),
      metrics: ['load'],
      hosts: [],
      labels: {},
      by: ['host'],
      top: { k: 2, lowest: false, rest: true },
      stepMs: null,
      inThread: true,
      startMs: START + 1_000 * (second - 300),
      endMs: START + 1_000 * second,
    };
    const [kept, fresh] = await Promise.all(readers.map((reader) => reader.reduce(shards, request)));
    assert.ok(kept !== undefined && fresh !== undefined);
    assert.deepEqual(finish(merge(request, [kept])), finish(merge(request, [fresh])));
    const memory = budget.read(request.startMs, request.endMs);
    for (const slab of memory.slabs) slabs.set(slab, (slabs.get(slab) ?? new Set()).add(new Float64Array(slab).at(-1)));
    memory.release();
  }
  assert.ok(
    [...slabs.values()].some(({ size }) => size > 1),
    'a slab was reused',
  );
});

test.run();
