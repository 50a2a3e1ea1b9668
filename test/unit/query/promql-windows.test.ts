// A query over a long range reads the samples in its windows, and hardly any between them.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { firstAfter } from '../../../src/core/data/promql/windows/first-after.ts';
import { type Selection, selectSteps } from '../../../src/core/data/promql/select.ts';
import { finish } from '../../../src/core/base/work.ts';
import { createRandom } from '../../../src/streams/random.ts';

const test = suite('windows of PromQL');
const SCRAPE_MS = 15_000;

const rateOver = (rangeMs: number, stepMs: number, count: number): Selection => ({
  matchers: [],
  fn: 'rate',
  parameters: [],
  rangeMs,
  offsetMs: 0,
  atMs: null,
  steps: { startMs: rangeMs, stepMs, count },
});

test('the edge of a window is found from any guess', () => {
  for (let length = 0; length < 20; length++) {
    const times = Float64Array.from({ length }, (_, at) => 2 * at);
    for (let time = -1; time <= 2 * length; time++)
      for (let guess = 0; guess < length + 3; guess++)
        assert.is(firstAfter(times, time, guess), times.filter((one) => one <= time).length);
  }
});

test('rate over a month with short windows reads a small part of the samples', () => {
  const times = Float64Array.from({ length: 172_800 }, (_, at) => at * SCRAPE_MS);
  const read = new Set<string | symbol>();
  const watched = new Proxy(times, {
    get(target, key) {
      read.add(key);
      return Reflect.get(target, key) as unknown;
    },
  });
  const found = finish(selectSteps({ times: watched, values: watched }, rateOver(300_000, 5_400_000, 480)));
  assert.ok(found?.values.every((value) => Math.abs(value - 1000) < 1e-6));
  assert.ok(read.size < 480 * 25, `it has read ${read.size} samples`);
});

test('a window has the same rate whether or not it overlaps with others', () => {
  const times = Float64Array.from({ length: 2000 }, (_, at) => at * SCRAPE_MS);
  const values = times.map((_, at) => (at % 23) / 7);
  const apart = finish(selectSteps({ times, values }, rateOver(300_000, 600_000, 40)));
  const overlapping = finish(selectSteps({ times, values }, rateOver(300_000, 60_000, 400)));
  assert.is(apart?.values.length, 40);
  assert.equal(
    apart?.values,
    overlapping?.values.filter((_, step) => step % 10 === 0),
  );
});

test('a window has the same extremes alone and among others, also with NaN, both zeros and pauses', () => {
  const random = createRandom('extremes');
  const times = Float64Array.from({ length: 500 }, (_, at) => (at + 9 * Math.floor(at / 50)) * SCRAPE_MS);
  const values = times.map(() => [0, -0, 1, -1, Number.NEGATIVE_INFINITY][random.integer(0, 8)] ?? Number.NaN);
  for (const fn of ['min_over_time', 'max_over_time']) {
    const selection = { ...rateOver(70_000, 10_000, 900), fn };
    const all = finish(selectSteps({ times, values }, selection));
    for (let step = 0; step < 900; step++) {
      const steps = { startMs: 70_000 + 10_000 * step, stepMs: 1, count: 1 };
      const alone = finish(selectSteps({ times, values }, { ...selection, steps }));
      assert.ok(Object.is(all?.values[step], alone?.values[0] ?? 0), `${fn} at step ${step}`);
    }
  }
});

test.run();
