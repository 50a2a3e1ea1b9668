// The rate of a short run of OTLP is all that it has counted, divided by the whole range.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CELL } from '../../../../src/core/data/compute/cells.ts';
import { parseFunction } from '../../../../src/core/data/compute/functions.ts';
import { Growth } from '../../../../src/core/data/compute/growth.ts';
import { rateOf, type Run } from '../../../../src/core/data/compute/rate.ts';
import { COUNT_START } from '../../../../src/core/data/series/sample-record.ts';

const RANGE = { startMs: 0, endMs: 600_000, stepMs: null, fn: parseFunction('rate') };

function rate(times: readonly number[], values: readonly number[]): number {
  const group = { cells: new Float64Array(CELL), runs: [] as Run[] };
  const growth = new Growth(RANGE, group, undefined, 'totals');
  growth.addSamples(times, values);
  growth.end();
  return rateOf(RANGE, 0, group.cells, group.cells[1] ?? 0, group.runs);
}

test('a minute between two exports is no pause, although the export at the shutdown follows sooner', () => {
  for (const lateMs of [0, 6]) {
    const times = [300_000, 360_000, 420_000 + lateMs, 431_000];
    assert.is(rate(times, [COUNT_START, 180, 357, 390]).toFixed(3), '0.650', `${lateMs} ms late`);
  }
});

test('the time after a run is zero growth, also if the range begins within that run', () => {
  assert.is(rate([0, 10_000, 20_000, 30_000], [40, 80, 120, 160]), 0.2);
});

test('a sender that reports rarely has not ended between two reports', () => {
  assert.is(rate([0, 200_000], [0, 200]), 1);
});

test.run();
