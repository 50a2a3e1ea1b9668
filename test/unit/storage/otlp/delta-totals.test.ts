// level: slow
// What the leader of a shard makes of deltas in any order, and how much work that is.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createSchemaCache } from '../../../../src/actors/cluster/shard/schemas.ts';
import { DeltaTotals } from '../../../../src/actors/cluster/shard/series/delta-totals.ts';
import { seriesLimitsOf } from '../../../../src/actors/cluster/shard/series/series-limits.ts';
import { SeriesMemory } from '../../../../src/actors/cluster/shard/series/series-memory.ts';
import { SeriesStore, type StoredSeries } from '../../../../src/actors/cluster/shard/series/series-store.ts';
import type { BrokerId, HostId } from '../../../../src/core/base/ids.ts';
import { finish } from '../../../../src/core/base/work.ts';
import { addHistograms } from '../../../../src/core/data/histograms/arithmetic.ts';
import { isReset } from '../../../../src/core/data/histograms/compare.ts';
import { joinSamples, wholeSeriesOf } from '../../../../src/core/data/histograms/join-series.ts';
import type { NativeHistogram } from '../../../../src/core/data/histograms/native-histogram.ts';
import type { Delta } from '../../../../src/core/data/protocols/otlp-deltas.ts';
import { STALE } from '../../../../src/core/data/series/sample-record.ts';
import { createRandom } from '../../../../src/streams/random.ts';
import { histogramOf } from '../../../support/native-histograms.ts';

const HOST = 'shop' as HostId;
const START = 1_800_000_000_000;
const KINDS = ['sum', 'explicit', 'exponential'] as const;
type Kind = (typeof KINDS)[number];

const named = (metric: string, labels = {}) => ({ metric, labels, unit: '', kind: 'counter' }) as const;
const SUM = [named('orders_total')];
const EXPLICIT = [named('wait_bucket', { le: '1' }), named('wait_bucket', { le: '+Inf' }), named('wait_count')];

/** The delta of the second `n`. Its growth differs from that of its neighbours. */
function deltaOf(kind: Kind, n: number): Delta {
  const common = { host: HOST, startMs: START + n * 1_000, timeMs: START + (n + 1) * 1_000, fingerprint: n };
  const count = 1 + (n % 3);
  if (kind === 'sum') return { ...common, series: SUM, values: [count / 10] };
  if (kind === 'explicit') return { ...common, series: EXPLICIT, values: [Number(n % 50 === 0), count, count] };
  return { ...common, series: SUM, values: [0], histogram: histogramOf(Array(count).fill(1 + (n % 4))) };
}

function leader() {
  const store = new SeriesStore(new SeriesMemory(() => 2 ** 30));
  const totals = new DeltaTotals({
    self: 'a' as BrokerId,
    series: () => store,
    seriesLimits: () => seriesLimitsOf(1_000, 1_000, 2 ** 30),
    intern: createSchemaCache().intern,
    hasFormat: () => true,
  });
  const cost = { work: 0, samples: 0 };
  function send(deltas: readonly Delta[]) {
    const all = [];
    while (all.length < deltas.length) {
      const { outcomes, record } = totals.add(deltas.slice(all.length));
      if (record !== undefined) store.add(record);
      cost.work += totals.work;
      cost.samples += record?.values.length ?? 0;
      totals.endEntry();
      all.push(...outcomes);
    }
    return [...new Set(all)];
  }
  const stored = () =>
    [...(store.hosts.get(HOST)?.series.values() ?? [])].map((series) => {
      const { times, values } = store.samples(series, 0, Number.POSITIVE_INFINITY);
      const isKept = (_: number, at: number) => values[at] !== STALE;
      return {
        labels: series.indexed.labels,
        times: times.filter(isKept),
        values: values.filter(isKept),
        ends: times.slice(0, 0),
      };
    });
  return { store, totals, cost, send, stored };
}

/** The growth of each series at each time at which it grows, as `increase` finds it. */
function growthOf(stored: ReturnType<ReturnType<typeof leader>['stored']>, kind: Kind) {
  if (kind !== 'exponential')
    return stored.map(({ times, values }) =>
      [...values].flatMap((value, at) => {
        const before = values[at - 1] ?? value;
        const growth = Number((value < before ? value : value - before).toFixed(6));
        return growth === 0 ? [] : [`${times[at]} ${growth}`];
      }),
    );
  const [joined] = finish(wholeSeriesOf(stored)).map((whole) => finish(joinSamples(whole)));
  const histograms = joined?.histograms as NativeHistogram[];
  return histograms.flatMap((total, at) => {
    const before = histograms[at - 1] ?? total;
    const growth = isReset(before, total) ? total : addHistograms(total, before, -1);
    return growth?.count === 0 ? [] : [`${joined?.times[at]} ${JSON.stringify(growth)}`];
  });
}

const range = (from: number, to: number, step = 1) =>
  Array.from({ length: (to - from) / step }, (_, n) => from + n * step);
const inRequestsOf = (size: number, seconds: number[]) =>
  range(0, seconds.length, size).map((at) => seconds.slice(at, at + size));

/** Each gives the requests that come in time, and then the others. */
const STORIES: Record<string, (n: number) => [number[], number[][]]> = {
  'a repeated request': (n) => [range(0, n), [range(0, n)]],
  'repeated requests': (n) => [range(0, n), inRequestsOf(1, range(0, n))],
  'a backlog in one request': (n) => [range(n, 2 * n), [range(0, n)]],
  'a backlog in many': (n) => [range(n, 2 * n), inRequestsOf(2, range(0, n))],
  'a backlog from its end': (n) => [[0, ...range(n, 2 * n)], inRequestsOf(2, range(2, n)).reverse()],
  'a backlog between the others': (n) => [range(0, 2 * n, 2), inRequestsOf(2, range(1, 2 * n + 1, 2))],
};

for (const [name, story] of Object.entries(STORIES))
  test(`${name}: the growth is exact, and the cost does not grow with the square of the deltas`, () => {
    for (const kind of KINDS) {
      const costs = [200, 2_000].map((size) => {
        const [timely, others] = story(size);
        const { send, cost, stored, totals } = leader();
        const sendAll = (seconds: number[]) => send(seconds.map((n) => deltaOf(kind, n)));
        sendAll(timely);
        Object.assign(cost, { work: 0, samples: 0 });
        others.forEach(sendAll);
        const spent = { ...cost };
        const all = [...new Set([timely, others].flat(2))].sort((a, b) => a - b);
        const inOrder = leader();
        inOrder.send(all.map((n) => deltaOf(kind, n)));
        assert.equal(growthOf(stored(), kind), growthOf(inOrder.stored(), kind), kind);
        totals.leadershipChanged();
        assert.equal(sendAll(all), ['repeat'], kind);
        return spent;
      });
      for (const cost of ['work', 'samples'] as const) {
        const [small = 0, large = 0] = costs.map((spent) => spent[cost]);
        assert.ok(large <= 25 * small, `${kind}: ${small} and ${large} of ${cost}`);
      }
    }
  });

test('a backlog in one request, or a short one in many, raises the total', () => {
  for (const [size, each] of [
    [3_000, 3_000],
    [99, 1],
  ] as const) {
    const { send, stored } = leader();
    for (const seconds of [range(size, 2 * size), ...inRequestsOf(each, range(0, size))])
      send(seconds.map((n) => deltaOf('explicit', n)));
    assert.is(stored().at(-1)?.values.at(-1), 4 * size);
  }
});

test('a delta with more later totals than fit into a record is not refused', () => {
  const { send, stored } = leader();
  const wide = { ...deltaOf('exponential', 0), histogram: histogramOf(range(0, 160).map((n) => 2 ** (n / 8))) };
  send([wide, ...range(2, 400).map((n) => deltaOf('exponential', n))]);
  const before = growthOf(stored(), 'exponential');
  assert.equal(send([deltaOf('exponential', 1)]), ['added']);
  assert.equal(growthOf(stored(), 'exponential').toSpliced(1, 1), before);
});

test('requests of random times count once each, whenever they are repeated', () => {
  const random = createRandom('any order');
  for (const kind of KINDS) {
    const shuffled = leader();
    const inOrder = leader();
    const sent = new Set([0]);
    shuffled.send([deltaOf(kind, 0)]);
    for (let request = 0; request < 150; request++) {
      const seconds = range(0, random.integer(1, 5)).map(() => random.integer(0, 800));
      for (const n of seconds) sent.add(n);
      shuffled.send(seconds.sort((a, b) => a - b).map((n) => deltaOf(kind, n)));
    }
    inOrder.send([...sent].sort((a, b) => a - b).map((n) => deltaOf(kind, n)));
    assert.equal(growthOf(shuffled.stored(), kind), growthOf(inOrder.stored(), kind), kind);
  }
});

test('a late delta is refused if a part of the total before it has left memory', () => {
  const { send, store } = leader();
  send([0, 2].map((n) => deltaOf('exponential', n)));
  store.addSample(store.partsOf(HOST, named('orders_total')).get('sum') as StoredSeries, START + 1_000, STALE);
  const [late, timely] = send([1, 3].map((n) => deltaOf('exponential', n)));
  assert.match(JSON.stringify(late), 'comes too late');
  assert.is(timely, 'added');
});

test.run();
