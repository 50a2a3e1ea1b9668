// All kinds of queries over untidy samples of other programs, compared with a plain model: late and repeated samples, stale markers, NaN,
// series that come and go, series with times of their own, and series that began as rows.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createMemoryHistory } from '../../../scenarios/engine/world/memory-history.ts';
import { createInlinePool } from '../../../src/actors/query/pool/reduce-pool.ts';
import { asLabelList } from '../../../src/actors/query/promql/list-selections.ts';
import { evaluateText } from '../../../src/actors/query/promql/promql.ts';
import { createReadShards } from '../../../src/actors/query/promql/read-shards.ts';
import { createReader } from '../../../src/actors/query/reader/create-reader.ts';
import type { Files } from '../../../src/actors/query/reader/sources.ts';
import { raiseFloor } from '../../../src/actors/cluster/shard/series/series-memory.ts';
import type { Shard } from '../../../src/actors/cluster/shard/shard.ts';
import { createHotWindow } from '../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../src/actors/cluster/shard/window/window-budget.ts';
import { cached } from '../../../src/core/base/cached.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import { reduce } from '../../../src/core/data/compute/reduce.ts';
import type { ReduceRequest } from '../../../src/core/data/compute/request.ts';
import { unavailable } from '../../../src/core/base/errors.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { seriesKey } from '../../../src/core/data/model/names.ts';
import { decodeFound, decodeSelection, encodeFound, encodeSelection } from '../../../src/core/data/promql/codec.ts';
import type { QueryValue, SelectedSeries } from '../../../src/core/data/promql/evaluate.ts';
import { labelsText } from '../../../src/core/data/promql/samples.ts';
import type { Selection } from '../../../src/core/data/promql/select.ts';
import { isMeasured, STALE } from '../../../src/core/data/series/sample-record.ts';
import { finish } from '../../../src/core/base/work.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { hostRecord } from '../../support/fake-shard.ts';
import { createPromqlStore } from '../../support/promql-store.ts';
import { emptyStore, hostRows, sampleRecord } from '../../support/rows.ts';

const test = suite('reads of the series store');
const MINUTE = 60_000;
const START = Date.UTC(2026, 11, 10, 6);
const END = START + 30 * MINUTE;
/** Earlier samples of `load` came as rows. */
const SWITCH = START + 14 * MINUTE;
/** With little memory, samples up to this time have left it. */
const FLOOR = START + 10.3 * MINUTE;
const HOSTS = ['a', 'b', 'c', 'd'];
const shardOf = (host: string) => HOSTS.indexOf(host) % 2;
const gauge = (metric: string, labels = {}): SeriesDefinition => ({ metric, labels, unit: '', kind: 'gauge' });

interface Sent {
  readonly host: string;
  readonly series: SeriesDefinition;
  readonly time: number;
  readonly value: number;
  readonly arrivesMs: number;
}

function drawSamples(seed: number): Sent[] {
  const random = createRandom(seed);
  const sent: Sent[] = [];
  for (const host of HOSTS) {
    for (let time = START + 7; time < END; time += 15_000)
      sent.push({ host, series: gauge('load'), time, value: random.integer(0, 400) / 4, arrivesMs: time });
    for (let pod = 0; pod < 6; pod++) {
      const series = gauge('jobs', { pod: `p${pod}-${pod < 4 ? '' : host}`, app: `${pod % 2}` });
      const beginMs = START + (pod === 5 ? 0 : random.integer(1, 20 * MINUTE));
      const endMs = Math.min(END, beginMs + random.integer(MINUTE, pod === 5 ? 5 * MINUTE : 25 * MINUTE));
      let count = 0;
      for (let time = beginMs; time < endMs; time += 15_000 * (random.next() < 0.05 ? 9 : 1)) {
        count = (random.next() < 0.03 ? 0 : count) + random.integer(0, 20);
        const isLast = time + 15_000 >= endMs && pod % 2 === 0;
        const value = isLast || random.next() < 0.04 ? STALE : random.next() < 0.02 ? Number.NaN : count;
        const arrivesMs = time + (random.next() < 0.1 ? random.integer(0, 8 * MINUTE) : 0);
        sent.push({ host, series, time, value, arrivesMs });
        if (isMeasured(value) && random.next() < 0.05)
          sent.push({ host, series, time, value: value + random.integer(0, 1), arrivesMs: arrivesMs + MINUTE });
      }
    }
  }
  return sent.sort((a, b) => a.arrivesMs - b.arrivesMs);
}

const SENT = drawSamples(Number(process.env['PROPERTY_SEED'] ?? 1));
/** The samples that count, by time. */
const MODEL = [...new Map(SENT.map((one) => [`${one.host} ${seriesKey(one.series)} ${one.time}`, one])).values()].sort(
  (a, b) => a.time - b.time,
);
const MEASURED = MODEL.filter(({ value }) => isMeasured(value));

const isRow = ({ series, time }: Sent) => series.metric === 'load' && time < SWITCH;
const rowOf = ({ host, series, time, value }: Sent) => hostRows(host, [series], [time], [value]);
const recordOf = ({ host, series, time, value }: Sent) => sampleRecord(host, [series], [[0, time, value]]);

/** Files and memory overlap. Only samples in files have rollups. */
const FILED_MS = FLOOR + 3 * MINUTE;
const blocksOf = (shards: readonly number[], isFiled: boolean) =>
  SENT.filter(({ host, arrivesMs }) => shards.includes(shardOf(host)) && arrivesMs < FILED_MS === isFiled).map((one) =>
    isRow(one) ? rowOf(one) : recordOf(one),
  );
const history = createMemoryHistory(createVirtualClock());
for (const shard of [0, 1]) {
  const chunks = [blocksOf([shard], true)];
  await history.store(shard, { first: 1, last: 1 }, async () => chunks.shift() ?? null);
}
const RECENT = blocksOf([0, 1], false);
const recentOf = (shards: readonly number[]) => RECENT.filter(({ host }) => shards.includes(shardOf(host)));
const AT_ONCE = () => null;
const FILES: Files = {
  reduce: (query) => history.reduce({ ...query, recent: recentOf(query.shards) }, AT_ONCE),
  read: (query) => history.read({ ...query, recent: recentOf([query.shard]) }, AT_ONCE),
  samples: (query) => history.samples({ ...query, recent: recentOf([query.shard]) }, AT_ONCE),
  series: (query) => history.series({ ...query, recent: recentOf(query.shards) }, AT_ONCE),
  storedThroughMs: () => 0,
  hasAll: () => true,
  hosts: async () => ({ hosts: [], missingThroughMs: null }),
};

function open(floorMs: number | null, files: Files | null = FILES) {
  const budget = createWindowBudget(() => Number.POSITIVE_INFINITY);
  const shards = [0, 1].map((id) => {
    const [window, series] = [createHotWindow(budget), emptyStore()];
    const hosts = HOSTS.filter((host) => shardOf(host) === id) as HostId[];
    if (floorMs !== null)
      for (const host of hosts) {
        window.begin(host, floorMs, floorMs);
        raiseFloor(series.hostOf(host), floorMs);
      }
    // Samples that arrived late stay in memory although they are below the floor.
    for (const one of SENT.filter(({ host, arrivesMs }) => shardOf(host) === id && arrivesMs > (floorMs ?? 0)))
      if (isRow(one)) window.add(rowOf(one));
      else series.add(recordOf(one));
    return { id, window, series, hosts: new Map(hosts.map((host) => [host, hostRecord(host, 'online', START)])) };
  }) as unknown as [Shard, Shard];
  const reader = createReader({ budget, pool: createInlinePool(reduce), files });
  return { shards, reader, readShards: createReadShards({ clock: createVirtualClock(), reader }) };
}

type Cluster = ReturnType<typeof open>;
const [WHOLE, SHORT] = [open(null), open(FLOOR)];

/** Each shard is on a broker of its own. @param isMixed the second broker is of release 0.1.0, and does not aggregate. */
async function select({ shards, readShards }: Cluster, selection: Selection, isMixed = false) {
  const found: SelectedSeries[] = [];
  for (const shard of shards) {
    const { request } = decodeSelection(encodeSelection({ request: selection, shards: [], readFrom: 'any' }));
    const partial = await readShards(
      [shard],
      isMixed && shard.id === 1 ? { ...request, grouping: undefined } : request,
    );
    assert.deepEqual([partial.missingThroughMs, partial.isThinned], [null, false]);
    found.push(...finish(decodeFound(finish(encodeFound({ partial, missing: [] })))).partial.series);
  }
  return found;
}

type Times = Parameters<typeof evaluateText>[1];

async function ask(cluster: Cluster, text: string, times: Times, isMixed = false): Promise<QueryValue> {
  const evaluation = evaluateText(text, times, []);
  let next = evaluation.next([]);
  while (next.done !== true)
    next = evaluation.next(typeof next.value === 'number' ? [] : await select(cluster, next.value, isMixed));
  return next.value;
}

const rounded = (value: number) => value.toPrecision(11);

function linesOf(value: QueryValue): string[] {
  const lineOf = (one: Extract<QueryValue, { series: unknown }>['series'][number]) =>
    Array.from(one.values, (number, at) =>
      'times' in one ? `${one.times[at]}=${number}` : one.has[at] === 1 ? rounded(number) : '_',
    ).join();
  return 'series' in value ? value.series.map((one) => `${labelsText(one.labels)} ${lineOf(one)}`).sort() : [];
}

test('PromQL sees every sample once, and series end at a marker or after five minutes', async () => {
  const model = createPromqlStore();
  for (const { host, series, time, value } of MODEL)
    model.add({ __name__: series.metric, ...series.labels, instance: host }, [
      { time, value: value === STALE ? null : value },
    ]);
  const range = { startMs: START, endMs: END + 7 * MINUTE, stepMs: 20_000 };
  const at = (minutes: number) => ({ startMs: START + minutes * MINUTE, endMs: START + minutes * MINUTE, stepMs: 0 });
  for (const [text, times] of [
    ['{__name__=~"jobs|load"}', range],
    ['jobs{instance="b",pod!~"p1.*"}[15m]', at(18)],
    ['jobs', at(7)],
    ['load', at(14.1)],
    ['increase(jobs[3m]) + changes(jobs[3m])', range],
    ['count_over_time(load[10m])', range],
    ['avg_over_time(jobs[21m]) + max_over_time(jobs[21m]) + count_over_time(jobs[21m])', at(22.5)],
    ['sum_over_time(load[20m]) + last_over_time(load[20m] offset 12m)', at(21.1)],
    ['rate(jobs[40s]) or load', { ...range, stepMs: 7 * MINUTE }],
    ['count({app=~".+"})', range],
    ['avg by (app) (rate(jobs[2m]))', range],
    ['sum without (pod) ((jobs))', range],
    ['max by (instance) (jobs) - min by (instance) (jobs)', range],
  ] as const) {
    const expected = linesOf(model.query(text, times).value);
    assert.ok(expected.length > 0, text);
    assert.deepEqual(linesOf(await ask(WHOLE, text, times)), expected, text);
    assert.deepEqual(linesOf(await ask(SHORT, text, times, true)), expected, `${text}, with files`);
    const { samplesMax, minutesFromMs } = limits.history;
    Object.assign(limits.history, { samplesMax: 120, minutesFromMs: 0 });
    const sliced = await ask(SHORT, text, times).finally(() =>
      Object.assign(limits.history, { samplesMax, minutesFromMs }),
    );
    assert.deepEqual(linesOf(sliced), expected, `${text}, in slices and with rollups`);
  }
});

test('an aggregation may select more series than the limit', async () => {
  const { seriesMax } = limits.promql;
  const times = { startMs: END, endMs: END, stepMs: 0 };
  Object.assign(limits.promql, { seriesMax: 1 });
  try {
    assert.deepEqual(linesOf(await ask(WHOLE, 'count(load)', times)), [`{} ${rounded(4)}`]);
    await assert.rejects(ask(WHOLE, 'load', times), /selects more than 1 series/);
  } finally {
    Object.assign(limits.promql, { seriesMax });
  }
});

test('lists have the series that have left memory', async () => {
  const steps = { startMs: END, stepMs: 1, count: 1 };
  const matchers = [{ label: 'app', op: '=', value: '1' }] as const;
  const all: Selection = {
    matchers,
    fn: 'series',
    parameters: [],
    rangeMs: 60 * MINUTE,
    offsetMs: 0,
    atMs: null,
    steps,
  };
  const wanted = MODEL.filter(({ series }) => series.labels['app'] === '1');
  const distinct = (texts: readonly string[]) => [...new Set(texts)].sort();
  for (const cluster of [WHOLE, SHORT]) {
    const listed = await select(cluster, all);
    assert.deepEqual(
      listed.map(({ labels }) => `${labels['instance']} ${labels['pod']}`).sort(),
      distinct(wanted.map(({ host, series }) => `${host} ${series.labels['pod']}`)),
    );
    const list = async (name: string | null) =>
      distinct(
        (await select(cluster, asLabelList(all, name))).flatMap(({ labels }) =>
          name === null ? Object.keys(labels) : Object.values(labels),
        ),
      );
    assert.deepEqual(await list('pod'), distinct(wanted.map(({ series }) => series.labels['pod'] ?? '')));
    assert.deepEqual(await list('instance'), HOSTS);
    assert.deepEqual(await list(null), ['__name__', 'app', 'instance', 'pod']);
  }
});

test('rows have the measured samples, page by page', async () => {
  const host = 'a' as HostId;
  const own = MEASURED.filter((one) => one.host === host);
  for (const { reader, shards } of [WHOLE, SHORT]) {
    const found: string[] = [];
    for (let [startMs, more] = [START, true]; more; ) {
      const page = await reader.rows(shards[0], { host, startMs, endMs: END, metrics: [], maxRows: 70, ownRows: true });
      assert.equal(page.missingThroughMs, null);
      for (const { series, values } of page.columns)
        for (const [row, value] of values.entries())
          if (!Number.isNaN(value)) found.push(`${seriesKey(series)} ${page.timestamps[row]} ${value}`);
      [startMs, more] = [(page.timestamps.at(-1) ?? END) + 1, page.more];
    }
    assert.deepEqual(
      found.sort(),
      own.map(({ series, time, value }) => `${seriesKey(series)} ${time} ${value}`).sort(),
    );
  }
  const newest = await WHOLE.reader.newestRow(WHOLE.shards[0], host, ['jobs{app=0}'], () => null);
  assert.equal(newest, own.findLast(({ series }) => series.labels['app'] === '0')?.time);
});

test('a page of rows fits into a response, even if each series has a time of its own', async () => {
  const { reader, shards } = open(null);
  const many = Array.from({ length: 2_000 }, (_, n) => gauge('many', { n: `${n}` }));
  shards[0].series.add(
    sampleRecord(
      'a',
      many,
      many.map((_, n) => [n, START + n, n] as const),
    ),
  );
  const query = { host: 'a' as HostId, startMs: START, endMs: END, metrics: ['many'], maxRows: 10_000, ownRows: true };
  const { timestamps, columns, more } = await reader.rows(shards[0], query);
  assert.deepEqual([timestamps.length * columns.length, more], [limits.queries.valuesMax, true]);
});

const REQUEST: ReduceRequest = {
  ...{ fn: parseFunction('count'), metrics: [], hosts: [], labels: {}, by: ['host'] },
  ...{ startMs: START, endMs: END, stepMs: null, top: null },
};

async function aggregated({ reader, shards }: Cluster, fn: string, change: Partial<ReduceRequest> = {}) {
  const request = { ...REQUEST, fn: parseFunction(fn), ...change };
  const result = finish(merge(request, await Promise.all(shards.map((shard) => reader.reduce([shard], request)))));
  return { ...result, pairs: result.groups.map(({ key, values }) => [key.join(), values[0] ?? 0] as const) };
}

test('aggregates and top k see neither NaN nor markers', async () => {
  const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);
  const byHost = (samples: readonly Sent[], compute: (values: number[]) => number) =>
    HOSTS.map((host) => [host, compute(samples.flatMap((one) => (one.host === host ? one.value : [])))] as const);
  const odd = MEASURED.filter(({ series }) => series.labels['app'] === '1');
  for (const cluster of [WHOLE, SHORT]) {
    assert.deepEqual(
      (await aggregated(cluster, 'min')).pairs,
      byHost(MEASURED, (values) => Math.min(...values)),
    );
    assert.deepEqual((await aggregated(cluster, 'sum', { labels: { app: '1' } })).pairs, byHost(odd, sum));
    const ranked = byHost(MEASURED, sum).sort((a, b) => b[1] - a[1]);
    const top = await aggregated(cluster, 'sum', { top: { k: 1, lowest: false, rest: true } });
    assert.deepEqual(
      [top.pairs, top.rest?.values[0], top.groupsWithValue, top.missingThroughMs],
      [ranked.slice(0, 1), sum(ranked.slice(1).map(([, value]) => value)), 4, null],
    );
  }
  const [last, growth] = [new Map<string, number>(), new Map<string, number>()];
  for (const { host, series, value } of MEASURED) {
    const before = cached(last, `${host} ${seriesKey(series)}`, () => value);
    growth.set(host, (growth.get(host) ?? 0) + (value < before ? value : value - before));
    last.set(`${host} ${seriesKey(series)}`, value);
  }
  assert.deepEqual(new Map((await aggregated(WHOLE, 'increase')).pairs), growth);
});

test('without files, every kind of query says what is missing', async () => {
  const cluster = open(null, null);
  const { reader, shards, readShards } = cluster;
  const host = 'a' as HostId;
  raiseFloor(shards[0].series.hostOf(host), FLOOR);
  const steps = { startMs: END, stepMs: 1, count: 1 };
  const matchers = [{ label: '__name__', op: '=', value: 'gone' }] as const;
  const all: Selection = {
    matchers,
    fn: 'series',
    parameters: [],
    rangeMs: 60 * MINUTE,
    offsetMs: 0,
    atMs: null,
    steps,
  };
  const answers = [
    await readShards(shards, all),
    await readShards(shards, asLabelList(all, 'pod')),
    await readShards(shards, { ...all, fn: 'rate' }),
    await aggregated(cluster, 'sum', { metrics: ['gone'] }),
    await reader.rows(shards[0], { host, startMs: START, endMs: END, metrics: [], maxRows: 10, ownRows: true }),
  ];
  assert.deepEqual(new Set(answers.map(({ missingThroughMs }) => missingThroughMs)), new Set([FLOOR]));
});

test('a query fails, and is not empty, if its broker stops while it waits for the files', async () => {
  const stopping = async () => {
    for (const shard of cluster.shards) {
      shard.series.clear();
      Object.assign(shard, { isStopped: true, window: createHotWindow(createWindowBudget(() => 0)) });
    }
    throw unavailable('the history has stopped');
  };
  const cluster: Cluster = open(FLOOR, { ...FILES, reduce: stopping });
  await assert.rejects(aggregated(cluster, 'count'), /has left this broker/);
});

test.run();
