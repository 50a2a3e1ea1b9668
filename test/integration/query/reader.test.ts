// level: full
// A reader whose rows have partly moved to real files, and whose newest samples are in the series store, must answer like one that has all of
// them in the window.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createInlinePool } from '../../../src/actors/query/pool/reduce-pool.ts';
import { createReader } from '../../../src/actors/query/reader/create-reader.ts';
import type { Reader, SeriesSet } from '../../../src/actors/query/reader/reader.ts';
import type { Files } from '../../../src/actors/query/reader/sources.ts';
import type { Shard } from '../../../src/actors/cluster/shard/shard.ts';
import { createHotWindow } from '../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../src/actors/cluster/shard/window/window-budget.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import { reduce } from '../../../src/core/data/compute/reduce.ts';
import type { ReduceRequest } from '../../../src/core/data/compute/request.ts';
import { decodeSeries } from '../../../src/core/data/compute/series-group.ts';
import { unavailable } from '../../../src/core/base/errors.ts';
import type { HostRows, SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { seriesKey } from '../../../src/core/data/model/names.ts';
import { selectSeries } from '../../../src/core/data/prometheus/selector.ts';
import { finish } from '../../../src/core/base/work.ts';
import type { Pace } from '../../../src/streams/run-work.ts';
import { emptyStore, hostRows, sampleRecord, valuesOf } from '../../support/rows.ts';
import { engineHere, noPause, openStore } from '../../support/open-store.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('reader');
const MINUTE = 60_000;
const START = Date.UTC(2026, 11, 10, 6);
const RANGE = { startMs: START + 1_500, endMs: START + 60 * MINUTE };
/** Earlier rows are in a file, and later ones in the log. */
const STORED = START + 20 * MINUTE;
/** Earlier rows have left memory. */
const EVICTED = START + 32.5 * MINUTE;
/** The times from which hosts send records instead of rows. */
const RECORDS_FROM: Readonly<Record<string, number>> = { a: START + 45 * MINUTE, b: EVICTED };
const HOSTS = ['a', 'b', 'c'];

const series = (
  metric: string,
  unit = '',
  kind: SeriesDefinition['kind'] = 'gauge',
  labels = {},
): SeriesDefinition => ({ metric, labels, unit, kind });

/** Series begin, pause and end, change their columns, and get another kind or unit. Host c has a unit of its own. */
function schemaAt(host: string, time: number): SeriesDefinition[] {
  const isNew = time >= STORED;
  const all = [
    series('jobs_count', '', isNew ? 'counter' : 'gauge', { queue: 'x' }),
    series('job.time', isNew || host === 'c' ? 's' : 'ms'),
    ...(time < START + 10 * MINUTE ? [series('early')] : []),
    ...(time > START + 50 * MINUTE ? [series('late')] : []),
    ...(time < START + 12 * MINUTE || time > START + (host === 'b' ? 47 : 36) * MINUTE ? [series('paused')] : []),
  ];
  return isNew ? all.reverse() : all;
}

/** Each host has its own interval. The values grow unevenly, and are reset every 70 rows. */
const ROWS: readonly HostRows[] = HOSTS.flatMap((host, n) =>
  Array.from({ length: 240 / (n + 1) }, (_, row) => {
    const time = START + 7_000 + row * 15_000 * (n + 1);
    const columns = schemaAt(host, time);
    return hostRows(
      host,
      columns,
      [time],
      columns.map(({ metric }) => (row % 70) ** 2 + metric.length + n),
    );
  }),
);
const timeOf = ({ timestamps: [time = 0] }: HostRows) => time;

function open(fromMs: number, files: Files | null) {
  const budget = createWindowBudget(() => Number.POSITIVE_INFINITY);
  const window = createHotWindow(budget);
  if (fromMs > 0) for (const host of HOSTS) window.begin(host as HostId, 0, fromMs - 1);
  const stored = emptyStore();
  for (const rows of ROWS.filter((one) => timeOf(one) >= fromMs)) {
    const samples = valuesOf(rows).map((value, column) => [column, timeOf(rows), value] as const);
    if (fromMs === 0 || timeOf(rows) < (RECORDS_FROM[rows.host] ?? Number.POSITIVE_INFINITY)) window.add(rows);
    else stored.add(sampleRecord(rows.host, rows.schema, samples));
  }
  const hosts = new Map(
    HOSTS.map((host) => [host, { host, state: 'online', labels: { zone: host === 'a' ? 'eu' : 'us' } }]),
  );
  const shard = { id: 0, window, series: stored, hosts } as unknown as Shard;
  return { reader: createReader({ budget, pool: createInlinePool(reduce), files }), shard, window };
}

const store = openStore({ directory: tempDirectory('reader'), engine: engineHere() });
const recent = ROWS.filter((rows) => timeOf(rows) >= STORED);
const files: Files = {
  reduce: (query) => store.reduce({ ...query, recent }, noPause),
  read: (query) => store.read({ ...query, recent: recent.filter(({ host }) => host === query.host) }, noPause),
  samples: (query) => store.samples({ ...query, recent }, noPause),
  series: (query) => store.series({ ...query, recent }, noPause),
  storedThroughMs: () => STORED,
  hasAll: () => true,
  hosts: async () => ({ hosts: [], missingThroughMs: null }),
};
const [whole, split] = [open(0, null), open(EVICTED, files)];
const GO_ON: Pace = () => null;

test.before(async () => {
  const parts = [ROWS.filter((rows) => timeOf(rows) < STORED), null];
  await store.store(0, { first: 1, last: 1 }, async () => parts.shift() ?? null);
});
test.after(() => store.stop());

async function assertSame<Answer>(
  what: string,
  ask: (reader: Reader, shard: Shard) => Promise<Answer>,
): Promise<Answer> {
  const expected = await ask(whole.reader, whole.shard);
  assert.deepEqual({ [what]: await ask(split.reader, split.shard) }, { [what]: expected });
  return expected;
}

async function linesOf<Series>(set: SeriesSet<Series>, lineOf: (series: Series) => string): Promise<string[]> {
  const lines: string[] = [];
  for await (const batch of set.batches) lines.push(...batch.map(lineOf));
  assert.equal(set.missingThroughMs(), null);
  return lines.sort();
}

const EVERYTHING = { selector: finish(selectSeries([{ label: '__name__', op: '!=', value: '' }])), ...RANGE };

test('aggregates and top k are the same, and have each group once', async () => {
  const top = { k: 2, lowest: false, rest: true };
  const cases: readonly (readonly [fn: string, Partial<ReduceRequest>])[] = [
    ['avg', { by: ['series'], stepMs: 10 * MINUTE }],
    ['count', { by: ['host', 'series'] }],
    ['last', { by: ['zone'], stepMs: 7_000 * 60 }],
    ['p90', { by: ['metric'] }],
    ['max', { by: ['host'], top }],
    ['increase', { by: ['series'], stepMs: 10_000 }],
    ['increase', { labels: { zone: '*' }, stepMs: MINUTE }],
    ['rate', { by: ['host'], top }],
    ['rate', { by: ['series'] }],
    ...[10_000, 50_000, 3 * MINUTE, 10 * MINUTE, 11 * MINUTE].map((stepMs) => ['rate', { stepMs }] as const),
  ];
  for (const [fn, change] of cases) {
    const request: ReduceRequest = {
      fn: parseFunction(fn),
      metrics: [],
      hosts: [],
      labels: {},
      by: [],
      stepMs: null,
      top: null,
      ...RANGE,
      ...change,
    };
    const nameOf = (key: string, at: number) => (request.by[at] === 'series' ? seriesKey(decodeSeries(key)) : key);
    const { groups } = await assertSame(`${fn} ${JSON.stringify(change)}`, async (reader, shard) => {
      const result = finish(merge(request, [await reader.reduce([shard], request)]));
      return {
        groups: [...result.groups, ...(result.rest === null ? [] : [{ ...result.rest, key: [] }])].map(
          ({ key, values, samples }) => ({
            key: key.map(nameOf),
            steps: Array.from(values, (value, step) => `${value.toPrecision(10)} of ${samples[step]}`),
          }),
        ),
        hosts: request.top === null ? 0 : result.groupsWithValue,
        missing: result.missingThroughMs,
      };
    });
    assert.ok(groups.length > 0);
  }
});

test('PromQL gets each series once, under the name that it had at the time', async () => {
  const lines = await assertSame('samples', async (reader, shard) =>
    linesOf(
      await reader.samples([shard], EVERYTHING, GO_ON),
      ({ host, labels, times, values }) => `${host} ${labels['__name__']} ${times.join()} ${values.join()}`,
    ),
  );
  assert.deepEqual(
    lines.flatMap((line) => /^a (\w+)/.exec(line)?.[1] ?? []),
    ['early', 'job_time_milliseconds', 'job_time_seconds', 'jobs_count', 'late', 'paused'],
  );
});

test('a list has the series of files and of memory, each once', async () => {
  const lines = await assertSame('series', async (reader, shard) =>
    linesOf(await reader.series([shard], EVERYTHING, GO_ON), (one) => JSON.stringify(one)),
  );
  assert.equal(lines.length, 17);
  const labels = (name: string | null) =>
    assertSame('labels', async (reader, shard) =>
      linesOf(await reader.labels([shard], EVERYTHING, name, GO_ON), String),
    );
  assert.deepEqual(await labels(null), ['__name__', 'instance', 'queue']);
  assert.deepEqual(await labels('instance'), HOSTS);
  assert.deepEqual(await labels('__name__'), [
    'early',
    'job_time_milliseconds',
    'job_time_seconds',
    'jobs_count',
    'late',
    'paused',
  ]);
});

test('rows are the same, with one column for each series', async () => {
  for (const maxRows of [1_000, 150])
    await assertSame('rows', async (reader, shard) => {
      const query = { host: 'a' as HostId, ...RANGE, metrics: [], maxRows, ownRows: false };
      const { columns, ...rest } = await reader.rows(shard, query);
      const withValues = columns.filter(({ values }) => !values.every(Number.isNaN));
      return {
        ...rest,
        columns: withValues.map((column) => `${seriesKey(column.series)} ${column.values.join()}`).sort(),
      };
    });
});

test('a host with many series is read in batches, and the caller can cancel the read', async () => {
  const { reader, shard, window } = open(0, null);
  const many = Array.from({ length: 1_000 }, (_, n) => series('many', '', 'gauge', { n: `${n}` }));
  window.add(hostRows('a', many, [START + MINUTE], many.keys()));
  window.add(hostRows('a', many.toReversed(), [START + 2 * MINUTE], many.keys()));
  const query = {
    selector: finish(selectSeries([{ label: '__name__', op: '=', value: 'many' }])),
    ...RANGE,
  };
  const sizes: number[] = [];
  for await (const batch of (await reader.samples([shard], query, GO_ON)).batches) {
    sizes.push(batch.length);
    for (const { labels, values } of batch)
      assert.deepEqual([...values], [Number(labels['n']), 999 - Number(labels['n'])]);
  }
  assert.deepEqual(sizes, [256, 256, 256, 232]);
  let isCancelled = false;
  const set = await reader.samples([shard], query, () => (isCancelled ? assert.fail('cancelled') : null));
  isCancelled = true;
  await assert.rejects(linesOf(set, String), /cancelled/);
});

test('rows that leave memory while a read pauses are reported as missing', async () => {
  const { reader, shard, window } = open(0, null);
  const set = await reader.samples([shard], EVERYTHING, GO_ON);
  window.begin('c' as HostId, RANGE.endMs, EVICTED);
  for await (const batch of set.batches) assert.ok(batch.length > 0);
  assert.equal(set.missingThroughMs(), EVICTED);
});

test('while the files cannot be read, the samples of a target that has left memory are reported as missing', async () => {
  const { reader, shard } = open(0, {
    ...files,
    hosts: async () => ({ hosts: [['gone' as HostId]], missingThroughMs: null }),
    samples: () => Promise.reject(unavailable('this broker is stopping')),
  });
  Object.defineProperty(shard.series, 'floor', { value: STORED });
  const set = await reader.samples([shard], EVERYTHING, GO_ON);
  for await (const batch of set.batches) assert.ok(batch.length > 0);
  assert.equal(set.missingThroughMs(), STORED);
});

test.run();
