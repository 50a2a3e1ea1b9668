// level: full
// Aggregates and top k of random fleets, compared with brute force, for both implementations. Rows have gaps, arrive late, repeat, and correct
// earlier rows. The shards are spread over two brokers, and one of them has packed its older rows.
import type { Arbitrary } from 'fast-check';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { plan } from '../../../src/actors/query/reader/plan.ts';
import { nativeReduce } from '../../../src/actors/base/stores/native-functions.ts';
import { createHotWindow, type WritableWindow } from '../../../src/actors/cluster/shard/window/hot-window.ts';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import { createWindowBudget } from '../../../src/actors/cluster/shard/window/window-budget.ts';
import { decodePart, decodeRequest, encodePart, encodeRequest } from '../../../src/core/data/compute/codec.ts';
import { KINDS, parseFunction } from '../../../src/core/data/compute/functions.ts';
import type { Reduce } from '../../../src/core/data/compute/job.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import { reduce } from '../../../src/core/data/compute/reduce.ts';
import type { ReduceRequest } from '../../../src/core/data/compute/request.ts';
import type { HostRecord, SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { finish } from '../../../src/core/base/work.ts';
import { bruteForce, type Sample } from '../../support/brute-force.ts';
import { hostRecord } from '../../support/fake-shard.ts';
import { emptyStore, hostRows } from '../../support/rows.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('reduce');
const IMPLEMENTATIONS: readonly (readonly [string, Reduce])[] =
  nativeReduce === null
    ? [['TypeScript', reduce]]
    : [
        ['TypeScript', reduce],
        ['C++', nativeReduce],
      ];
process.stdout.write(`# implementations: ${IMPLEMENTATIONS.map(([name]) => name).join(', ')}\n`);

const define = (metric: string, labels: Record<string, string> = {}): SeriesDefinition => ({
  metric,
  labels,
  unit: '',
  kind: 'gauge',
});
const [A1, A2, B, C] = [define('a', { disk: '1' }), define('a', { disk: '2' }), define('b'), define('c')];
const SCHEMAS = [schemaOf([A1, A2, B]), schemaOf([C, A2]), schemaOf([B, A1, C])];
/** Small, so that the rows of a host are in several slabs. */
const SLAB = 16_384;
const HOSTS = ['h1', 'h10', 'h2', 'h3', 'h4'];
const REGIONS: Readonly<Record<string, string>> = { h1: 'eu', h10: 'us', h2: 'eu', h3: 'us' };

const block = fc.record({
  host: fc.constantFrom(...HOSTS),
  schema: fc.constantFrom(...SCHEMAS),
  times: fc.oneof(
    fc.uniqueArray(fc.integer({ min: 0, max: 100 }), { minLength: 1, maxLength: 40 }),
    // Regular intervals, as agents report.
    fc
      .tuple(fc.integer({ min: 0, max: 50 }), fc.integer({ min: 1, max: 40 }))
      .map(([first, count]) => Array.from({ length: count }, (_, at) => first + at)),
    fc.uniqueArray(fc.integer({ min: 0, max: 9 }), { minLength: 1, maxLength: 3 }),
  ),
  values: fc.array(
    fc.oneof(
      { weight: 6, arbitrary: fc.integer({ min: 0, max: 20 }) },
      { weight: 3, arbitrary: fc.integer({ min: -9_999_999, max: 9_999_999 }).map((value) => value / 1000) },
      { weight: 1, arbitrary: fc.constant(Number.NaN) },
    ),
    { minLength: 120, maxLength: 120 },
  ),
});
type Block = typeof block extends Arbitrary<infer T> ? T : never;

/** More than the blocks of a test need. */
const MEMORY = 5 * SLAB;
const WIDE = schemaOf(Array.from({ length: 40 }, (_, at) => define(`wide${at}`)));

/** Fills the memory for a moment, with rows that pack to nearly nothing. */
function packAll(window: WritableWindow): void {
  const times = Array.from({ length: 9 * 32 }, (_, at) => 100_000 + at);
  window.add(hostRows('wide', WIDE, times, new Array<number>(40 * times.length).fill(0)));
  window.forget('wide' as HostId);
}

/** Stores the rows at two brokers, and also returns their samples as a plain list. */
function fleetOf(blocks: readonly Block[]) {
  const budgets = [createWindowBudget(() => MEMORY, SLAB), createWindowBudget(() => 1e9, SLAB)] as const;
  const shards = budgets.map((budget) => ({
    id: 0,
    series: emptyStore(),
    budget,
    window: createHotWindow(budget),
    hosts: new Map<HostId, HostRecord>(),
  }));
  const samples: Omit<Sample, 'group'>[] = [];
  for (const [n, { host, schema, times, values }] of blocks.entries()) {
    if (n === Math.floor(0.7 * blocks.length) && shards[0] !== undefined) packAll(shards[0].window);
    const shard = shards[HOSTS.indexOf(host) % 2];
    const region = REGIONS[host];
    shard?.hosts.set(host as HostId, hostRecord(host, 'online', 0, { labels: region === undefined ? {} : { region } }));
    const timestamps = times.map((time) => time * 100).sort((a, b) => a - b);
    const packed = values.slice(0, schema.series.length * timestamps.length);
    shard?.window.add(hostRows(host, schema, timestamps, packed));
    packed.forEach((value, at) => {
      const series = schema.keys[Math.floor(at / timestamps.length)] ?? '';
      const time = timestamps[at % timestamps.length] ?? 0;
      if (!Number.isNaN(value)) samples.push({ host, series, time, value });
    });
  }
  const planned = (request: ReduceRequest) =>
    shards.map((shard) => {
      const memory = shard.budget.read(request.startMs, request.endMs);
      // It is safe to release the memory already, because no more rows are added.
      memory.release();
      return finish(plan(request, [shard], memory, shard.budget.numbers));
    });
  const answer = (implementation: Reduce, request: ReduceRequest) =>
    finish(
      merge(
        request,
        planned(request).map(
          ({ job, nameGroups: name }) =>
            finish(decodePart(request, finish(encodePart({ partial: finish(name(implementation(job))), missing: [] }))))
              .partial,
        ),
      ),
    );
  const jobs = (request: ReduceRequest) => planned(request).map(({ job }) => job);
  return { samples, answer, jobs };
}

const GROUPINGS: Readonly<Record<string, (sample: Omit<Sample, 'group'>) => string>> = {
  '': () => '',
  host: ({ host }) => host,
  metric: ({ series }) => series[0] ?? '',
  region: ({ host }) => REGIONS[host] ?? '',
  disk: ({ series }) => /disk=(\d)/.exec(series)?.[1] ?? '',
  'metric,host': ({ series, host }) => `${series[0]},${host}`,
};
const functions = fc
  .constantFrom(...KINDS.filter((kind) => kind !== 'quantile'), 'p50', 'p90', 'p99')
  .map((name) => parseFunction(name));
const selected = fc.constantFrom(
  { metrics: [], wanted: () => true },
  { metrics: ['a'], wanted: (series: string) => series.startsWith('a') },
  { metrics: ['a{disk=2}', 'c'], wanted: (series: string) => series === 'a{disk=2}' || series === 'c' },
);
const labelled = fc.constantFrom(
  { labels: {}, hasLabels: () => true },
  { labels: { region: 'e*' }, hasLabels: ({ host }: Labelled) => REGIONS[host] === 'eu' },
  { labels: { region: '' }, hasLabels: ({ host }: Labelled) => REGIONS[host] === undefined },
  {
    labels: { disk: '2', region: 'us' },
    hasLabels: ({ host, series }: Labelled) => REGIONS[host] === 'us' && series.includes('disk=2'),
  },
);
type Labelled = Pick<Sample, 'host' | 'series'>;
const range = fc.tuple(fc.integer({ min: -500, max: 10_500 }), fc.integer({ min: 0, max: 11_000 }));

/** Allows an error of 0.4 % for quantiles, and only rounding errors for the other functions. */
function assertNear(request: ReduceRequest, actual: number, expected: number, where: string): void {
  const tolerance =
    request.fn.kind === 'quantile' ? 0.004 * Math.abs(expected) : 1e-9 * Math.max(1e4, Math.abs(expected));
  const isNear = Object.is(actual, expected) || Math.abs(actual - expected) <= tolerance;
  assert.ok(isNear || (Number.isNaN(actual) && Number.isNaN(expected)), `${where}: ${actual}, not ${expected}`);
}

for (const [name, implementation] of IMPLEMENTATIONS) {
  test(`${name}: aggregates of random fleets equal brute force`, () => {
    fc.assert(
      fc.property(
        fc.array(block, { maxLength: 25 }),
        functions,
        selected,
        fc.constantFrom(...Object.keys(GROUPINGS)),
        range,
        fc.option(fc.integer({ min: 100, max: 5_000 })),
        labelled,
        (blocks, fn, { metrics, wanted }, by, [startMs, length], stepMs, { labels, hasLabels }) => {
          const { samples, answer } = fleetOf(blocks);
          const request = { fn, metrics, hosts: ['h*'], labels, startMs, endMs: startMs + length, stepMs, top: null };
          const grouped = { ...request, by: by === '' ? [] : by.split(',') };
          const expected = bruteForce(
            grouped,
            samples
              .filter((sample) => wanted(sample.series) && hasLabels(sample))
              .map((sample) => ({ ...sample, group: GROUPINGS[by]?.(sample) ?? '' })),
          );
          const part = { request: grouped, shards: [3, 5], readFrom: 'current' } as const;
          assert.equal(decodeRequest(encodeRequest(part)), part);
          const { groups, timestamps } = answer(implementation, grouped);
          let found = 0;
          for (const { key, values, samples: counts } of groups) {
            assert.is(values.length, timestamps.length);
            values.forEach((value, step) => {
              const where = `${key.join()}/${step}`;
              const { value: expectedValue, samples: expectedSamples } = expected.get(where) ?? {
                value: Number.NaN,
                samples: 0,
              };
              assert.is(counts[step], expectedSamples, `samples of ${where}`);
              assertNear(grouped, value, expectedValue, where);
              if (expectedSamples > 0) found++;
            });
          }
          assert.is(found, expected.size);
        },
      ),
      { numRuns: 200 },
    );
  });

  test(`${name}: top k of random fleets is exact, ties are ordered by name, and the rest covers all other hosts`, () => {
    fc.assert(
      fc.property(
        fc.array(block, { maxLength: 25 }),
        functions,
        fc.integer({ min: 1, max: 6 }),
        fc.boolean(),
        range,
        labelled,
        (blocks, fn, k, lowest, [startMs, length], { labels, hasLabels }) => {
          const { samples, answer } = fleetOf(blocks);
          const request: ReduceRequest = {
            fn,
            metrics: ['a'],
            hosts: [],
            labels,
            by: ['host'],
            startMs,
            endMs: startMs + length,
            stepMs: null,
            top: { k, lowest, rest: true },
          };
          const own = samples.filter((sample) => sample.series.startsWith('a') && hasLabels(sample));
          const byHost = bruteForce(
            request,
            own.map((sample) => ({ ...sample, group: sample.host })),
          );
          const hosts = HOSTS.filter((host) => !Number.isNaN(byHost.get(`${host}/0`)?.value ?? Number.NaN));
          const { groups, rest, groupsWithValue } = answer(implementation, request);
          assert.is(groupsWithValue, hosts.length);
          assert.is(groups.length, Math.min(k, hosts.length));
          const chosen = groups.map(({ key }) => key[0] ?? '');
          for (const { key, values } of groups)
            assertNear(request, values[0] ?? Number.NaN, byHost.get(`${key[0]}/0`)?.value ?? Number.NaN, key.join());
          for (let at = 1; at < groups.length; at++) {
            const [previous, current] = [groups[at - 1], groups[at]].map((group) => group?.values[0] ?? Number.NaN);
            assert.ok(lowest ? Number(previous) <= Number(current) : Number(previous) >= Number(current), 'in order');
            if (previous === current) assert.ok((chosen[at - 1] ?? '') < (chosen[at] ?? ''), 'ties go by name');
          }
          if (fn.kind !== 'quantile') {
            const valueOf = (host: string) => byHost.get(`${host}/0`)?.value ?? Number.NaN;
            const [last = Number.NaN] = groups.at(-1)?.values ?? [];
            for (const host of hosts.filter((name) => !chosen.includes(name))) {
              const ahead = lowest ? last - valueOf(host) : valueOf(host) - last;
              assert.ok(ahead <= 1e-9 * Math.max(1, Math.abs(last)), `${host} belongs to the top ${k}`);
            }
          }
          const others = own.filter(({ host }) => !chosen.includes(host)).map((sample) => ({ ...sample, group: '' }));
          const remaining = bruteForce(request, others).get('/0');
          assert.is(rest?.samples[0], remaining?.samples);
          if (rest !== null) assertNear(request, rest.values[0] ?? Number.NaN, remaining?.value ?? Number.NaN, 'rest');
        },
      ),
      { numRuns: 200 },
    );
  });
}

for (const [name, implementation] of IMPLEMENTATIONS) {
  test(`${name}: hosts with the same samples tie, whatever the order of arrival`, () => {
    const shuffled = fc.uniqueArray(fc.integer({ min: 0, max: 79 }), { minLength: 80, maxLength: 80 });
    fc.assert(
      fc.property(fc.array(shuffled, { minLength: 5, maxLength: 5 }), functions, (orders, fn) => {
        const valueAt = (time: number) => ((time * 7_919) % 1_000) / 10;
        const blocks = orders.flatMap((order, host) => {
          const half = order.length >> 1;
          return [order.slice(0, half), order.slice(half)].map((times) => ({
            host: HOSTS[host] ?? '',
            schema: SCHEMAS[1] ?? schemaOf([]),
            times,
            values: times.toSorted((a, b) => a - b).flatMap(valueAt),
          }));
        });
        const { answer } = fleetOf(blocks.map((part) => ({ ...part, values: [...part.values, ...part.values] })));
        const { groups, rest } = answer(implementation, {
          fn,
          metrics: ['c'],
          hosts: [],
          labels: {},
          by: ['host'],
          startMs: 0,
          endMs: 10_000,
          stepMs: null,
          top: { k: 3, lowest: false, rest: true },
        });
        assert.equal(
          groups.map(({ key }) => key),
          [['h1'], ['h10'], ['h2']],
        );
        assert.is(rest?.samples[0], 160);
      }),
      { numRuns: 100 },
    );
  });
}

test('an unknown function suggests the one that is meant', () => {
  const meant = { mean: 'avg', average: 'avg', median: 'p50', p98: 'p99', maxx: 'max' };
  for (const [name, right] of Object.entries(meant))
    assert.throws(() => parseFunction(name), new RegExp(`did you mean ${right}\\?`));
});

test('corrupt input does not crash the native function', () => {
  const implementation = nativeReduce;
  if (implementation === null) return;
  const random = fc.oneof(fc.integer({ min: -70, max: 70 }), fc.integer());
  const changes = fc.array(fc.tuple(fc.nat(9), fc.nat(), random), { maxLength: 4 });
  fc.assert(
    fc.property(fc.array(block, { minLength: 1, maxLength: 6 }), changes, functions, (blocks, wrong, fn) => {
      const { jobs } = fleetOf(blocks);
      const request = {
        fn,
        metrics: [],
        hosts: [],
        labels: {},
        by: ['host'],
        startMs: 0,
        endMs: 9_000,
        stepMs: 1_000,
        top: null,
      };
      const [job] = jobs(request);
      if (job === undefined) return;
      for (const [table, at, value] of wrong) {
        const slab = job.slabs[at % Math.max(1, job.slabs.length)];
        const headers = slab === undefined ? new Int32Array(0) : new Int32Array(slab).subarray(-30);
        const tables = [job.headers, job.hosts, job.schemas, job.columns, job.groupOfSeries];
        const firstChunk = slab === undefined ? headers : new Int32Array(slab, 0, 30);
        const chosen = tables[table] ?? (table < 8 ? headers : firstChunk);
        if (chosen.length > 0) chosen[at % chosen.length] = value;
      }
      try {
        implementation(job);
      } catch (error) {
        assert.instance(error, RangeError);
      }
    }),
    { numRuns: 500 },
  );
});

test.run();
