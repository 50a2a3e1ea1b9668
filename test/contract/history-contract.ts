// Tests that every HistoryStore must pass (src/actors/storage/history/history-store.ts).
import { Texts } from '../../src/core/data/series/texts.ts';
import { suite, type Test } from 'uvu';
import * as assert from 'uvu/assert';
import type { HistoryReduce, HistorySamples, HistoryStore } from '../../src/actors/storage/history/history-store.ts';
import { parseFunction } from '../../src/core/data/compute/functions.ts';
import { merge } from '../../src/core/data/compute/partial.ts';
import type { ReduceRequest } from '../../src/core/data/compute/request.ts';
import type { HostRows, SeriesDefinition } from '../../src/core/data/model/frame.ts';
import type { HostEntry } from '../../src/core/data/history/host-entries.ts';
import { type Detail, minutesAt } from '../../src/core/data/history/detail.ts';
import { identityOf, selectSeries } from '../../src/core/data/prometheus/selector.ts';
import type { Matcher } from '../../src/core/data/promql/syntax.ts';
import { overlaid } from '../../src/core/data/series/sorted-samples.ts';
import { STALE } from '../../src/core/data/series/sample-record.ts';
import type { HostId } from '../../src/core/base/ids.ts';
import { finish } from '../../src/core/base/work.ts';
import { createRandom } from '../../src/streams/random.ts';
import { bruteForce, type Sample } from '../support/brute-force.ts';
import { hostRows, sampleRecord, valuesOf } from '../support/rows.ts';

export interface HistoryUnderTest {
  readonly store: HistoryStore;
  /** Stops the store and opens it again. */
  reopen(): Promise<HistoryStore>;
  close(): Promise<void>;
}

const series = (
  metric: string,
  labels: Record<string, string> = {},
  kind: 'gauge' | 'counter' = 'gauge',
): SeriesDefinition => ({ metric, labels, unit: kind === 'counter' ? 'By' : '1', kind });

const SERIES = [
  series('cpu', { mode: 'user' }),
  series('cpu', { mode: 'system' }),
  series('io', { direction: 'in' }, 'counter'),
];
const HOUR = 3_600_000;
/** Deliberately not on a minute boundary. */
const START = Date.UTC(2026, 11, 10, 6, 10, 7);
const HOSTS = ['a', 'b', 'c'];

/** Makes a row every two seconds for each host, with gaps, missing samples, and counters that are reset. */
function makeRows(from: number, to: number, seed: string): HostRows[] {
  const random = createRandom(seed);
  return HOSTS.flatMap((host) => {
    const blocks: HostRows[] = [];
    let total = 0;
    for (let time = from + random.integer(0, 900); time < to; ) {
      const times = Array.from({ length: 20 }, () => (time += 2_000)).filter((each) => each < to);
      if (random.next() < 0.05) time += 300_000;
      if (times.length === 0) break;
      const gauges = () => times.map(() => (random.next() < 0.02 ? Number.NaN : random.next() * 100 - 20));
      const counter = times.map(() => (total = random.next() < 0.01 ? 0 : total + random.integer(0, 1000)));
      blocks.push(hostRows(host, SERIES, times, [...gauges(), ...gauges(), ...counter]));
    }
    return blocks;
  });
}

function samplesOf(blocks: readonly HostRows[], by: readonly string[]): Sample[] {
  return blocks.flatMap((block) => {
    const values = valuesOf(block);
    return block.schema.series.flatMap((each, column) =>
      block.timestamps.flatMap((time, row) => {
        const value = values[column * block.timestamps.length + row] ?? Number.NaN;
        const group = by.map((name) => (name === 'host' ? block.host : (each.labels[name] ?? ''))).join();
        return Number.isNaN(value)
          ? []
          : { host: block.host, series: block.schema.keys[column] ?? '', group, time, value };
      }),
    );
  });
}

const oneChunk = (rows: readonly HostEntry[]) => {
  const chunks = [rows, null];
  return async () => chunks.shift() ?? null;
};

const queryFor = (request: Partial<ReduceRequest> & { fn: ReduceRequest['fn'] }): HistoryReduce => ({
  shards: [0],
  request: {
    metrics: ['io'],
    hosts: [],
    labels: {},
    by: ['host'],
    stepMs: null,
    top: null,
    startMs: START,
    endMs: START + 2 * HOUR,
    ...request,
  },
  beforeMs: Math.ceil((START + 2 * HOUR) / 60_000) * 60_000,
  hosts: HOSTS.map((host) => ({ host: host as HostId, labels: { rack: host === 'a' ? '1' : '2' } })),
  recent: [],
  next: [],
});

const UP = series('up', { job: 'node' });
const named = (value: string) => ({ label: '__name__', op: '=', value }) as const;
const recordOf = (host: string, one: SeriesDefinition, ...samples: (readonly [second: number, value: number])[]) =>
  sampleRecord(
    host,
    [one],
    samples.map(([second, value]) => [0, START + second * 1_000, value]),
  );

const AT_ONCE = () => null;
type Asked = Partial<HistorySamples> & { matchers?: readonly Matcher[] };

const selecting = ({ matchers = [], ...query }: Asked = {}) => ({
  shard: 0,
  shards: [0],
  selector: finish(selectSeries(matchers)),
  startMs: START,
  endMs: START + HOUR,
  recent: [],
  seriesMax: 1_000,
  hosts: HOSTS.map((host) => ({ host: host as HostId })),
  ...query,
});

async function samplesIn(store: HistoryStore, query: Asked) {
  const found = await store.samples(selecting(query), AT_ONCE);
  if (found.kind === 'tooMany') return found.of;
  const all = [];
  for await (const batch of found.batches)
    for (const { host, definition, read } of batch) {
      const samples = finish(read());
      const markers = { times: samples.ends, values: samples.ends.map(() => STALE) };
      const { times, values } = overlaid(samples, markers);
      if (times.length > 0) all.push({ ...samples, host, definition, times, values: values.slice() });
    }
  found.close();
  return all;
}

/** A line for each series, with the second and the value of each sample. */
async function selected(store: HistoryStore, query: Asked = {}): Promise<string[]> {
  const found = await samplesIn(store, query);
  if (typeof found === 'string') return [`too many ${found}`];
  return found
    .map(({ host, definition, times, values }) => {
      const sample = (time: number, at: number) =>
        `${(time - START) / 1_000}=${values[at] === STALE ? 'stale' : values[at]}`;
      return [host, definition.metric, ...Array.from(times, sample)].join(' ');
    })
    .sort();
}

async function listed(store: HistoryStore, query: Asked = {}): Promise<string[]> {
  const found = await store.series(selecting(query), AT_ONCE);
  if (found.kind === 'tooMany') return [`too many ${found.of}`];
  return found.series.map(({ host, definition }) => `${host} ${definition.metric}`).sort();
}

function checkRollups(check: (what: string, run: (tested: HistoryUnderTest) => Promise<void>) => void): void {
  check(
    'rollups stand in for the samples of a dense series: exactly between cuts, or as an estimate',
    async ({ store }) => {
      // A sample every two seconds, in parts of ten minutes. The counter is reset at 2,000 s, and one sample comes late.
      const all = Array.from({ length: 1_800 }, (_, at) => [2 * at, at < 1_000 ? 10 + at : at - 999] as const);
      for (let part = 0; part < 6; part++) {
        const own = all.slice(300 * part, 300 * part + 300).filter(([second]) => second !== 80);
        await store.store(0, { first: part + 1, last: part + 1 }, oneChunk([recordOf('a', UP, ...own)]));
      }
      await store.store(0, { first: 7, last: 7 }, oneChunk([recordOf('a', UP, [80, 50], [251, Number.NaN])]));
      const read = async (rollups: Detail['rollups'], keep: Detail['keep'], workMax: number) => {
        const cuts = Float64Array.of(START + 130_000);
        const detail = {
          rollups,
          keep,
          cuts,
          needed: minutesAt([START], HOUR),
          intervalMs: keep === 'counter' ? 60_000 : Infinity,
        };
        const [one] = await samplesIn(store, { detail, workMax, startMs: START - 7_000, endMs: START + HOUR + 52_999 });
        assert.ok(typeof one === 'object' && one.times.length < 200);
        return one;
      };
      const sumOf = (numbers: Iterable<number> = []) => [...numbers].reduce((sum, one) => sum + (one || 0), 0);

      const sums = await read('uncut', 'sum', Infinity);
      assert.equal(
        [sumOf(sums.values), sumOf(sums.counts), sums.estimatedThroughMs],
        [sumOf(all.map(([, value]) => value)), 1_801, undefined],
      );
      assert.is(
        sumOf(sums.values.filter((_, at) => (sums.times[at] ?? 0) <= START + 130_000)),
        sumOf(all.slice(0, 66).map(([, value]) => value)),
      );
      assert.ok(sums.values.includes(Number.NaN));
      assert.is(Math.max(...(await read('uncut', 'max', Infinity)).values.filter((value) => value >= 0)), 1_009);

      const { values, estimatedThroughMs } = await read('expired', 'counter', 10);
      assert.ok(
        values.every((value, at) => at === 0 || value >= (values[at - 1] ?? 0)),
        'the reset is taken out',
      );
      assert.equal([values.length, values.at(-1), estimatedThroughMs], [61, 800, START + HOUR + 52_999]);
    },
  );
}

async function listsEachValueOnce({ store }: { store: HistoryStore }) {
  const records = HOSTS.flatMap((host) => ['x', 'y'].map((job) => recordOf(host, series('up', { job }), [0, 1])));
  await store.store(0, { first: 1, last: 1 }, oneChunk(records));
  const texts = new Texts('job');
  const found = await store.series({ ...selecting({ seriesMax: 2 }), texts }, AT_ONCE);
  assert.equal(found.kind === 'found' && [...texts.found].sort(), ['x', 'y']);
}

async function listsOnlyItsRange({ store }: { store: HistoryStore }) {
  const parts = [
    [recordOf('a', series('up', { job: 'early' }), [10, 1]), recordOf('a', UP, [100, 1])],
    [recordOf('a', UP, [200, 1]), recordOf('b', series('up', { job: 'of-b' }), [200, 1])],
    [recordOf('a', series('up', { job: 'late' }), [300, 1]), recordOf('a', UP, [400, 1])],
  ];
  for (const [at, part] of parts.entries()) await store.store(0, { first: at + 1, last: at + 1 }, oneChunk(part));
  async function jobs(query: Asked) {
    const texts = new Texts('job');
    const found = await store.series({ ...selecting(query), texts }, AT_ONCE);
    return found.kind === 'found' && [...texts.found].sort().join();
  }
  for (let round = 0; round < 2; round++) {
    assert.is(await jobs({}), 'early,late,node,of-b');
    assert.is(await jobs({ startMs: START + 50_000, endMs: START + 350_000 }), 'late,node,of-b');
    assert.is(await jobs({ hosts: [{ host: 'a' as HostId }] }), 'early,late,node');
  }
}

async function matches(store: HistoryStore, query: HistoryReduce, rows: readonly HostRows[]): Promise<void> {
  const { request } = query;
  const { groups } = finish(merge(request, [await store.reduce(query, AT_ONCE)]));
  const metric = request.metrics[0] ?? '';
  const selected = samplesOf(rows, request.by).filter(({ series: own }) => own.split('{')[0] === metric);
  const expected = bruteForce(request, selected);
  let found = 0;
  for (const { key, values, samples } of groups) {
    for (const [step, count] of samples.entries()) {
      if (count === 0) continue;
      found++;
      const cell = expected.get(`${key.join()}/${step}`);
      const where = `${request.fn.name} of ${metric}, ${key.join()}/${step}`;
      assert.is(count, cell?.samples, `${where}: samples`);
      const [value = 0, right = 0] = [values[step], cell?.value];
      const allowed = request.fn.kind === 'quantile' ? 0.004 * Math.abs(right) : 1e-9 * Math.abs(right) + 1e-9;
      const isSame = Number.isNaN(right) ? Number.isNaN(value) : Math.abs(value - right) <= allowed;
      assert.ok(isSame, `${where}: ${value}, not ${right}`);
    }
  }
  assert.is(found, expected.size, `${request.fn.name}: steps with samples`);
}

async function takesCorrections({ store }: HistoryUnderTest): Promise<void> {
  const derived = series('io', { 'vedette.derived_from': 'node_exporter' }, 'counter');
  const both = (second: number, value: number) => [
    recordOf('a', derived, [second, value], [60, value]),
    recordOf('b', series('io', {}, 'counter'), [60, value]),
  ];
  async function seen(recent: readonly HostEntry[]) {
    const query = { ...queryFor({ fn: parseFunction('last') }), recent };
    const { groups } = await store.reduce(query, AT_ONCE);
    const range = { startMs: START, endMs: START + HOUR, maxRows: 9 };
    const rows = await store.read({ shard: 0, host: 'a' as HostId, metrics: [], recent, ...range }, AT_ONCE);
    return [...groups.map(({ key, cells }) => `${key?.join()} ${cells[1]}`).sort(), rows.columns[0]?.values.at(-1)];
  }
  await store.store(0, { first: 1, last: 1 }, oneChunk(both(0, 7)));
  assert.equal(await seen(both(30, 8)), ['a 8', 'b 8', 8]);
  await store.store(0, { first: 2, last: 2 }, oneChunk(both(30, 8)));
  await store.store(0, { first: 3, last: 3 }, oneChunk(both(0, 9)));
  assert.equal(await seen([]), ['a 9', 'b 9', 9]);
  await store.tidy(START + 30 * HOUR);
  assert.equal(await seen([]), ['a 9', 'b 9', 9]);
}

async function keepsFewSamples({ store }: HistoryUnderTest): Promise<void> {
  await store.store(0, { first: 1, last: 1 }, oneChunk([recordOf('a', UP, [0, 1], [15, 2], [30, 3], [45, 4])]));
  const detail = {
    rollups: 'expired',
    keep: 'last',
    cuts: new Float64Array(0),
    needed: minutesAt([START], HOUR),
    intervalMs: 60_000,
  } as const;
  // In a converted block, every series has rollups.
  const isConverted = store.files(0, 'minute')[0]?.format === 'converted.block';
  assert.equal(await selected(store, { detail, workMax: 1 }), [isConverted ? 'a up 45=4' : 'a up 0=1 15=2 30=3 45=4']);
}

/** Creates the suite; call `.run()` on it. */
export function historyContract(name: string, open: () => Promise<HistoryUnderTest>): Test {
  const test = suite(`HistoryStore: ${name}`);

  function check(what: string, run: (tested: HistoryUnderTest) => Promise<void>): void {
    test(what, async () => {
      const tested = await open();
      try {
        await run(tested);
      } finally {
        await tested.close();
      }
    });
  }

  check('aggregates equal a direct computation over all samples', async ({ store }) => {
    const rows = makeRows(START, START + 2 * HOUR, 'all');
    const firstHour = rows.filter(({ timestamps }) => (timestamps[0] ?? 0) < START + HOUR);
    await store.store(0, { first: 1, last: 10 }, oneChunk(firstHour));
    await store.store(0, { first: 11, last: 20 }, oneChunk(rows.filter((row) => !firstHour.includes(row))));
    assert.is(store.storedThrough(0), 20);
    for (const fn of ['avg', 'min', 'max', 'sum', 'count', 'first', 'last', 'stddev', 'rate', 'increase', 'p95'])
      for (const stepMs of [null, 1_200_000]) await matches(store, queryFor({ fn: parseFunction(fn), stepMs }), rows);
    const range = { startMs: START + HOUR - 100_000, endMs: START + HOUR + 100_000 };
    const within = rows.map((row) => cutTo(row, range));
    for (const fn of ['avg', 'rate', 'p50']) {
      const short = { fn: parseFunction(fn), metrics: ['cpu'], by: ['mode', 'host'], stepMs: 10_000, ...range };
      await matches(store, queryFor(short), within);
    }
  });

  check('a query selects by the labels of hosts and series', async ({ store }) => {
    const rows = makeRows(START, START + HOUR, 'labels');
    await store.store(0, { first: 1, last: 10 }, oneChunk(rows));
    const query = queryFor({
      fn: parseFunction('count'),
      metrics: ['c*'],
      by: ['host'],
      labels: { rack: '2', mode: 'user' },
    });
    const { groups } = finish(merge(query.request, [await store.reduce(query, AT_ONCE)]));
    const selected = samplesOf(rows, ['host', 'mode']).filter(({ group }) => /^[bc],user$/.test(group));
    assert.equal(
      groups.map(({ key, values }) => [key[0], values[0]]),
      ['b', 'c'].map((host) => [host, selected.filter((sample) => sample.host === host).length]),
    );
  });

  check('the rows of a host can be read page by page', async ({ store }) => {
    const rows = makeRows(START, START + 2 * HOUR, 'rows');
    await store.store(0, { first: 1, last: 10 }, oneChunk(rows));
    const own = rows.filter(({ host }) => host === 'b');
    const times = own.flatMap(({ timestamps }) => timestamps);
    const read = { shard: 0, host: 'b' as HostId, endMs: START + 2 * HOUR, metrics: [], maxRows: 500, recent: [] };
    const seen: number[] = [];
    const values: number[] = [];
    for (let startMs = Number.NEGATIVE_INFINITY, more = true; more; ) {
      const page = await store.read({ ...read, startMs }, AT_ONCE);
      seen.push(...page.timestamps);
      values.push(...(page.columns.find(({ series: each }) => each.metric === 'io')?.values ?? []));
      startMs = (page.timestamps.at(-1) ?? 0) + 1;
      ({ more } = page);
    }
    assert.equal(seen, times);
    assert.equal(
      values,
      own.flatMap((row) => valuesOf(row).slice(-row.timestamps.length)),
    );
  });

  check('a read returns rows that are not stored yet, even if they are older than all files', async ({ store }) => {
    const rowAt = (time: number) => hostRows('a', [series('cpu')], [time], [1]);
    const read = { shard: 0, host: 'a' as HostId, startMs: 0, endMs: START + HOUR, metrics: [], maxRows: 10 };
    const times = async () => [...(await store.read({ ...read, recent: [rowAt(START - HOUR)] }, AT_ONCE)).timestamps];
    assert.equal(await times(), [START - HOUR]);
    await store.store(0, { first: 1, last: 1 }, oneChunk([rowAt(START)]));
    assert.equal(await times(), [START - HOUR, START]);
  });

  check('values come back bit for bit, also from merged files', async ({ store }) => {
    const random = createRandom('digits');
    const columns = [
      ...[0, 1, 2, 3, 4, 5, 6].map((decimals) =>
        Array.from({ length: 200 }, () => random.integer(-1e9, 1e9) / 10 ** (decimals + random.integer(0, 2))),
      ),
      [0.1 + 0.2, 1 / 3, Math.PI * 1e9, Number.MIN_VALUE, Number.MAX_VALUE, 2 ** -20],
      [0.5, 2 ** 40 + 0.01, 2 ** 53, -(2 ** 60)],
      [-0, 0.5, -0.001, 0],
      [Number.POSITIVE_INFINITY, 0.1, Number.NEGATIVE_INFINITY],
    ];
    const all = columns.map((_, at) => series(`m${String(at).padStart(2, '0')}`));
    const rows = 25;
    for (let part = 0; part < 8; part++) {
      const times = Array.from({ length: rows }, (_, row) => START + part * 60_000 + row * 1_000);
      const values = columns.flatMap((column) => times.map((_, row) => column[part * rows + row] ?? 0.25));
      await store.store(0, { first: part + 1, last: part + 1 }, oneChunk([hostRows('a', all, times, values)]));
    }
    const read = { shard: 0, host: 'a' as HostId, startMs: START, endMs: START + 2 * HOUR, metrics: [], recent: [] };
    const checkAll = async () => {
      const { columns: found } = await store.read({ ...read, maxRows: 1_000 }, AT_ONCE);
      assert.is(found.length, columns.length);
      for (const [at, column] of columns.entries()) {
        const values = found.find(({ series: { metric } }) => Number(metric.slice(1)) === at)?.values ?? [];
        // Zeros may change their sign, because a dictionary in a file has only one.
        const wrong = Array.from(values, (value, row) => [value, column[row] ?? 0.25]).filter(([a, b]) => a !== b);
        assert.equal(wrong, [], `column ${at}`);
      }
    };
    await checkAll();
    await store.tidy(START + 3 * HOUR);
    await checkAll();
  });

  check('an infinite sample makes sums and averages infinite', async ({ store }) => {
    const times = [0, 1, 2, 120, 121].map((second) => START + second * 1_000);
    const rows = [hostRows('a', [series('cpu')], times, [1, Number.POSITIVE_INFINITY, 2, 3, 4])];
    await store.store(0, { first: 1, last: 1 }, oneChunk(rows));
    // The first range is read from samples, the second from the rollups of minutes.
    for (const range of [{ endMs: START + 600_000 }, { startMs: START - HOUR }]) {
      for (const [fn, expected] of [
        ['sum', Number.POSITIVE_INFINITY],
        ['avg', Number.POSITIVE_INFINITY],
        ['stddev', Number.NaN],
      ] as const) {
        const query = queryFor({ fn: parseFunction(fn), metrics: ['cpu'], ...range });
        const [group] = finish(merge(query.request, [await store.reduce(query, AT_ONCE)])).groups;
        assert.is(String(group?.values[0]), String(expected), fn);
      }
    }
  });

  check("one host's huge sample does not spoil the standard deviations of others", async ({ store }) => {
    const times = [0, 1, 2].map((second) => START + second * 1_000);
    const rows = [
      hostRows('a', [series('cpu')], times, [1, 1e200, 2]),
      hostRows('b', [series('cpu')], times, [2, 2, 2]),
    ];
    await store.store(0, { first: 1, last: 1 }, oneChunk(rows));
    const query = queryFor({ fn: parseFunction('stddev'), metrics: ['cpu'], endMs: START + 600_000 });
    const [huge, usual] = finish(merge(query.request, [await store.reduce(query, AT_ONCE)])).groups.map(
      ({ values }) => values[0],
    );
    assert.equal([Number.isFinite(huge), usual], [false, 0]);
  });

  check('standard deviations of values with few decimals are exact', async ({ store }) => {
    const random = createRandom('squares');
    const times = Array.from({ length: 600 }, (_, row) => START + row * 1_000).filter(() => random.next() < 0.9);
    const rows = HOSTS.map((host, at) => {
      const values = times.map(() => random.integer(0, 3) / 100 ** at);
      return hostRows(host, [series('cpu')], times, values);
    });
    await store.store(0, { first: 1, last: 1 }, oneChunk(rows));
    await matches(store, queryFor({ fn: parseFunction('stddev'), metrics: ['cpu'], stepMs: 60_000 }), rows);
  });

  check('a part that is stored again, and rows that were sent again, count once', async (tested) => {
    const { store } = tested;
    const rows = makeRows(START, START + HOUR, 'again');
    await store.store(0, { first: 1, last: 10 }, oneChunk(rows));
    await store.store(0, { first: 1, last: 10 }, oneChunk(rows));
    const later = makeRows(START + HOUR, START + HOUR + 600_000, 'later');
    await store.store(0, { first: 11, last: 12 }, oneChunk([...rows.slice(0, 40), ...later]));
    const all = [...rows, ...later];
    for (const fn of ['count', 'sum']) await matches(store, queryFor({ fn: parseFunction(fn) }), all);
    const again = await tested.reopen();
    assert.is(again.storedThrough(0), 12);
    for (const fn of ['count', 'sum']) await matches(again, queryFor({ fn: parseFunction(fn) }), all);
  });

  check('aggregates and rows take the later value, also that of a derived series', takesCorrections);

  check('merging files changes no answer', async (tested) => {
    const { store } = tested;
    const rows = makeRows(START, START + 2 * HOUR, 'merge');
    for (let part = 0; part < 10; part++) {
      const [from, to] = [START + (part * HOUR) / 5, START + ((part + 1) * HOUR) / 5];
      const own = rows
        .map((row) => cutTo(row, { startMs: from, endMs: to - 1 }))
        .filter((row) => row.timestamps.length > 0);
      await store.store(0, { first: part + 1, last: part + 1 }, oneChunk(own));
    }
    await store.tidy(START + 3 * HOUR);
    for (const fn of ['count', 'stddev', 'increase', 'p50'])
      await matches(store, queryFor({ fn: parseFunction(fn) }), rows);
    const again = await tested.reopen();
    assert.is(again.storedThrough(0), 10);
    await matches(again, queryFor({ fn: parseFunction('count'), stepMs: 1_200_000 }), rows);
  });

  check('aggregates include rows that are not stored yet', async ({ store }) => {
    const rows = makeRows(START, START + 2 * HOUR, 'recent');
    const stored = rows.filter(({ timestamps }) => (timestamps[0] ?? 0) < START + HOUR);
    await store.store(0, { first: 1, last: 10 }, oneChunk(stored));
    const recent = [...stored.slice(0, 5), ...rows.filter((row) => !stored.includes(row))];
    for (const fn of ['count', 'avg', 'increase', 'p50'])
      await matches(store, { ...queryFor({ fn: parseFunction(fn) }), recent }, rows);
  });

  check('matchers select the samples of agents and of other programs, in files or not', async ({ store }) => {
    const idle = series('system.cpu.time', { 'cpu.mode': 'idle' }, 'counter');
    const odd = series('up', { 'a.b': '1', a_b: '2', job: `it's "a" \\ \0 é ${'x'.repeat(4_000)}` });
    await store.store(
      0,
      { first: 1, last: 1 },
      oneChunk([
        hostRows('a', [idle, series('cpu')], [START, START + 1_000], [0.25, Number.NaN, 1, 2]),
        recordOf('a', UP, [0, 1], [15, 0]),
        recordOf('b', UP, [0, 3], [130, 4]),
        recordOf('c', odd, [5, 5]),
      ]),
    );
    const recent = [recordOf('a', UP, [30, 1]), recordOf('c', series('new'), [30, 7]), recordOf('d', UP, [30, 1])];
    const cases: [Asked, string[]][] = [
      [{ matchers: [named('up')] }, ['a up 0=1 15=0 30=1', 'b up 0=3 130=4', 'c up 5=5']],
      [{ matchers: [{ label: 'job', op: '=', value: odd.labels['job'] ?? '' }] }, ['c up 5=5']],
      [
        { matchers: [{ label: 'job', op: '!~', value: 'no.*|it.*' }] },
        ['a cpu 0=1 1=2', 'a system.cpu.time 0=0.25', 'c new 30=7'],
      ],
      [
        { matchers: [named(identityOf(idle).split(' ')[0] ?? ''), { label: 'cpu_mode', op: '=', value: 'idle' }] },
        ['a system.cpu.time 0=0.25'],
      ],
      [{ startMs: START + 15_000, endMs: START + 30_000 }, ['a up 15=0 30=1', 'c new 30=7']],
      [{ hosts: [{ host: 'a' as HostId }], startMs: START + 15_000 }, ['a up 15=0 30=1']],
      [{ matchers: [{ label: 'a_b', op: '=', value: '1;2' }] }, ['c up 5=5']],
      [{ matchers: [named('none')] }, []],
      [{ seriesMax: 5 }, ['too many series']],
    ];
    for (const [query, expected] of cases) {
      assert.equal(await selected(store, { ...query, recent }), expected);
      assert.equal(
        // This series has samples on both sides of the short range, so a list may have it.
        (await listed(store, { ...query, recent })).filter((line) => line !== 'b up' || query.endMs === undefined),
        expected.map((line) => line.replace(/ \d+=.*/, '')),
      );
    }
  });

  check('PromQL finds a metric whose name has other separators, or its words in another order', async ({ store }) => {
    const names = [
      [series('db.total.queries', {}, 'counter'), 'db_queries_bytes_total'],
      [series('cache.ratio.hits'), 'cache_hits_ratio'],
      [series('indices._all.docs'), 'indices_all_docs_ratio'],
      [series('_private.size.'), 'private_size_ratio'],
      [series('a-b/c'), 'a_b_c'],
    ] as const;
    const records = names.map(([one]) => recordOf('a', one, [0, 1], [1, STALE]));
    await store.store(0, { first: 1, last: 1 }, oneChunk(records));
    for (const [{ metric }, name] of names)
      assert.equal(await selected(store, { matchers: [named(name)] }), [`a ${metric} 0=1 1=stale`]);
  });

  check('only PromQL sees stale markers and NaN, also in merged files', async (tested) => {
    const never = series('never');
    await tested.store.store(0, { first: 1, last: 1 }, oneChunk([recordOf('a', UP, [0, 1], [1, Number.NaN], [2, 3])]));
    // These parts have no other samples.
    for (let part = 2; part <= 16; part++) {
      const marker = part === 2 ? recordOf('a', UP, [3, STALE]) : recordOf('b', never, [part, Number.NaN]);
      await tested.store.store(0, { first: part, last: part }, oneChunk([marker]));
    }
    const recent = [recordOf('a', UP, [20, Number.NaN], [21, STALE])];
    const checkAll = async (store: HistoryStore) => {
      const nans = Array.from({ length: 14 }, (_, at) => `${at + 3}=NaN`).join(' ');
      assert.equal(await selected(store, { recent }), [
        'a up 0=1 1=NaN 2=3 3=stale 20=NaN 21=stale',
        `b never ${nans}`,
      ]);
      assert.equal(await listed(store), ['a up', 'b never']);
      for (const [fn, value] of [
        ['count', 2],
        ['min', 1],
        ['last', 3],
      ] as const)
        for (const endMs of [START + 30_000, START + 2 * HOUR]) {
          const query = {
            ...queryFor({ fn: parseFunction(fn), metrics: ['*'], startMs: START - 7_000, endMs }),
            recent,
          };
          const { groups } = finish(merge(query.request, [await store.reduce(query, AT_ONCE)]));
          assert.equal(
            groups.map(({ values }) => values[0]),
            [value],
            fn,
          );
        }
      const read = { shard: 0, host: 'a' as HostId, startMs: 0, endMs: START + HOUR, metrics: [], maxRows: 10, recent };
      assert.equal([...(await store.read(read, AT_ONCE)).timestamps], [START, START + 2_000]);
    };
    await checkAll(tested.store);
    await tested.store.tidy(START + HOUR);
    await checkAll(await tested.reopen());
  });

  check(
    'of two values for one time, PromQL gets the later one, and aggregates count it unless it is NaN',
    async ({ store }) => {
      const parts = [
        recordOf('a', UP, [0, 1], [1, 1], [2, STALE], [3, 1], [9, 1]),
        // The same series, although its kind has changed.
        recordOf('a', { ...UP, kind: 'counter' }, [0, 2.5], [1, Number.NaN], [2, 2], [3, 2], [5, 2]),
        ...Array.from({ length: 6 }, (_, at) => recordOf('a', UP, [3, 6 - at])),
      ];
      for (const [at, record] of parts.entries())
        await store.store(0, { first: at + 1, last: at + 1 }, oneChunk([record]));
      for (const _ of ['apart', 'merged']) {
        const recent = [recordOf('a', UP, [9, 8]), recordOf('a', UP, [9, 9])];
        assert.equal(await selected(store, { recent }), ['a up 0=2.5 1=NaN 2=2 3=1 5=2 9=9']);
        const query = { ...queryFor({ fn: parseFunction('count'), metrics: ['up'] }), recent };
        assert.is(finish(merge(query.request, [await store.reduce(query, AT_ONCE)])).groups[0]?.values[0], 5);
        await store.tidy(START + HOUR);
      }
    },
  );

  checkRollups(check);

  check('a series with few samples has no rollups, and is always exact', keepsFewSamples);

  check('a late sample of a counter is no reset', async ({ store }) => {
    const at = (...seconds: number[]) =>
      recordOf('a', UP, ...seconds.map((second) => [second, 1_000 + second] as const));
    await store.store(0, { first: 1, last: 1 }, oneChunk([at(0, 60, 80, 100, 120)]));
    await store.store(0, { first: 2, last: 2 }, oneChunk([at(70, 180)]));
    for (const endMs of [START + 600_000, START + 2 * HOUR]) {
      const query = { ...queryFor({ fn: parseFunction('increase'), metrics: ['up'], endMs }), recent: [at(90, 240)] };
      assert.is(finish(merge(query.request, [await store.reduce(query, AT_ONCE)])).groups[0]?.values[0], 240);
    }
  });

  check('a list of label values counts each value once, however many series have it', listsEachValueOnce);
  check('a list has only the values of its range and its hosts, whatever was listed before', listsOnlyItsRange);

  check("the series of other hosts do not count toward the size of a host's result", async ({ store }) => {
    const jobs = Array.from({ length: 300 }, (_, at) => series('cpu', { job: `${at}` }));
    const own = hostRows('a', [series('cpu', { job: 'own' })], [START], [1]);
    const other = hostRows('b', jobs, [START], new Array<number>(jobs.length).fill(2));
    await store.store(0, { first: 1, last: 1 }, oneChunk([own, other]));
    const query = queryFor({ fn: parseFunction('sum'), metrics: ['cpu'], hosts: ['a'], by: ['job'], stepMs: 1_000 });
    await matches(store, { ...query, hosts: query.hosts.slice(0, 1) }, [own]);
  });

  check('it names the hosts of each shard in a range, also those that have only NaN', async ({ store }) => {
    const of = (host: string, time: number, value: number) => sampleRecord(host, SERIES, [[0, time, value]]);
    await store.store(0, { first: 1, last: 1 }, oneChunk([of('a', START, 1), of('nan', START, Number.NaN)]));
    await store.store(0, { first: 2, last: 2 }, oneChunk([of('later', START + 5 * HOUR, 1)]));
    await store.store(1, { first: 1, last: 1 }, oneChunk([of('b', START, 1)]));
    const { hosts, missingThroughMs } = await store.hosts([0, 1, 2], START - HOUR, START + HOUR);
    assert.equal([hosts.map((some) => some.toSorted()), missingThroughMs], [[['a', 'nan'], ['b'], []], null]);
  });

  check('a query that is cancelled fails with the reason', async ({ store }) => {
    await store.store(0, { first: 1, last: 1 }, oneChunk([recordOf('a', UP, [0, 1])]));
    const reason = new Error('nobody waits');
    const cancelled = () => Promise.reject(reason);
    assert.is(await store.samples(selecting(), cancelled).catch((error: unknown) => error), reason);
    assert.is(await store.series(selecting(), cancelled).catch((error: unknown) => error), reason);
  });

  return test;
}

function cutTo(row: HostRows, { startMs, endMs }: { startMs: number; endMs: number }): HostRows {
  const values = valuesOf(row);
  const kept = row.timestamps.flatMap((time, at) => (time >= startMs && time <= endMs ? at : []));
  const columns = row.schema.series.flatMap((_, column) =>
    kept.map((at) => values[column * row.timestamps.length + at] ?? Number.NaN),
  );
  return hostRows(
    row.host,
    row.schema,
    kept.map((at) => row.timestamps[at] ?? 0),
    columns,
  );
}
