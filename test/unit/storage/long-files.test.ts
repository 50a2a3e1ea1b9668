// Files with many series grow beyond the usual size, and a merge leaves one rollup for each minute.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ROLLUP_COLUMNS, type Rollups } from '../../../src/core/data/blocks/rollup-chunk.ts';
import { joinMinutes } from '../../../src/core/data/history/join-minutes.ts';
import { PartCutter } from '../../../src/core/data/history/part-cutter.ts';
import { rollUp } from '../../../src/core/data/history/rollup.ts';
import { joined } from '../../../src/core/data/history/series-runs.ts';
import { MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { fc } from '../../support/fast-check.ts';
import { hostRows } from '../../support/rows.ts';

const SERIES = Array.from(
  { length: 2048 },
  (_, at) => ({ metric: `m${at}`, labels: {}, unit: '1', kind: 'gauge' }) as const,
);
const ROW = hostRows('a', SERIES, [0], new Float64Array(SERIES.length));

function secondsInFile(hosts: number, { isMarked = true, hasNewSchemas = false } = {}): number {
  const cutter = new PartCutter(0, 2 ** 20);
  for (let index = 1; ; index++) {
    const rows = Array.from({ length: hosts }, (_, host) => ({
      ...hostRows(`h${host}`, hasNewSchemas ? { ...ROW.schema, hash: `${host} ${index}` } : ROW.schema, [index], []),
      packed: ROW.packed,
    }));
    const live = isMarked ? rows : undefined;
    const part = cutter.take({ index, stampMs: 1000 * index, values: hosts * SERIES.length, isMove: false, live });
    if (part !== null) return part.last;
  }
}

test('a file has 256 values of each series, within the limits of size and memory', () => {
  assert.equal(
    [1, 4, 32, 64].map((hosts) => secondsInFile(hosts)),
    [512, 256, 256, 128],
  );
  assert.is(secondsInFile(64, { hasNewSchemas: true }), 24);
  assert.is(secondsInFile(64, { isMarked: false }), 8);
});

/** The rollups of parts that have these seconds. */
function rollupsOf(values: readonly number[], ...parts: (readonly [from: number, to: number])[]): Rollups {
  const times = Float64Array.from(values, (_, second) => 1000 * second);
  const all = parts.map((part) =>
    rollUp({ times: times.slice(...part), values: Float64Array.from(values.slice(...part)) }, MINUTE_MS),
  );
  return Object.fromEntries(ROLLUP_COLUMNS.map((field) => [field, joined(all.map((one) => one[field]))])) as Rollups;
}

test('joined rollups are those of all samples, wherever the parts have ended', () => {
  const integers = fc.array(fc.integer({ min: -1000, max: 100_000 }), { minLength: 180, maxLength: 180 });
  const length = fc.integer({ min: 2, max: 80 });
  fc.assert(
    fc.property(integers, fc.constantFrom(1, 100, 7, 1e9), length, length, (numbers, divisor, one, two) => {
      const values = numbers.map((number) => number / divisor);
      const whole = rollupsOf(values, [0, 180]);
      const merged = joinMinutes(rollupsOf(values, [0, one], [one, one + two], [one + two, 180]));
      assert.equal(merged.counts, whole.counts);
      for (const field of ROLLUP_COLUMNS)
        whole[field].forEach((value, row) =>
          assert.ok(Math.abs(value - (merged[field][row] ?? 0)) <= 1e-9 * Math.abs(value), field),
        );
    }),
  );
});

test('rollups stay apart if they overlap, or if a sample between them may be elsewhere', () => {
  const values = Array.from({ length: 60 }, (_, second) => second);
  assert.equal([...joinMinutes(rollupsOf(values, [0, 20], [21, 40], [30, 60])).counts], [20, 19, 30]);
});

test.run();
