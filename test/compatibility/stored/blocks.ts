// The dense rows in the fixtures since release 0.4.0, which are only in blocks (docs/reference/blocks.md). The tests compare what they read
// with these functions, so never change a time or a value.
import { strict as assert } from 'node:assert';
import { type Program, run } from '../program.ts';
import type { Frame } from '../report.ts';
import { type Broker, DAY, HOUR, MINUTE, nameOf, NOW, samplesOf } from './stage.ts';

export const DENSE = 'dense';
/** Its chunks fill more than one page. */
const WIDE = 'dense-wide';
const WIDE_SERIES = 1_100;

/** The times of the broker's runs. The samples of the first have expired, and only their rollups are left. */
export const EXPIRED = NOW - 10 * DAY;
/** The blocks of eight hours are merged. */
export const MERGED = Array.from({ length: 8 }, (_, hour) => NOW - 3 * DAY + hour * HOUR);
export const SINGLE = NOW - 3 * HOUR;

/** A number below `end` that looks random. */
const noise = (row: number, end: number) => (Math.imul(row * row + 1, 0x9e3779b1) >>> 8) % end;

/** Each needs another form of column. */
const VALUES: Record<string, (row: number) => number> = {
  constant: () => 42,
  steady: (row) => 1_000 + 60 * row,
  'mostly.zero': (row) => (row % 37 === 5 ? 3 + row : 0),
  stairs: (row) => Math.floor(row / 41) * 4_096,
  hundredths: (row) => (noise(row, 2_000) - 1_000) / 100,
  nanoseconds: (row) => (1_000 + noise(row, 16)) / 1e9,
  large: (row) => 2 ** 47 + (row % 50 === 7 ? 2 ** 40 : noise(row, 4)),
  'nearly.tenths': (row) => 0.1 * (row % 9),
  thirds: (row) => (1 + (row % 5)) / 3,
  extremes: (row) => [1e100, -1e-100, 2 ** 60, 1][row % 4] ?? 0,
  gaps: (row) => (row % 11 === 3 ? Number.NaN : row % 13),
  restarting: (row) => (row % 100) * 25 + noise(row, 20),
};

/** Returns the rows that the broker gets in its run at this time. */
export function denseFrames(runMs: number): Frame[] {
  if (![EXPIRED, ...MERGED, SINGLE].includes(runMs)) return [];
  const hour = (runMs - EXPIRED) / HOUR;
  const rows = Array.from({ length: 140 }, (_, row) => row);
  // Evenly spaced times have no timeline.
  const timestampsMs = rows.map((row) => runMs - 10 * MINUTE + row * 1_000 + (hour % 2 === 0 ? noise(row, 9) : 0));
  const columns = Object.entries(VALUES).map(([name, valueAt]) => ({
    metric: `form.${name}`,
    kind: name === 'restarting' ? ('COUNTER' as const) : ('GAUGE' as const),
    values: rows.map((row) => valueAt(row + hour)),
  }));
  const dense = { hostId: DENSE, timestampsMs, columns };
  if (runMs !== SINGLE) return [dense];
  const many = Array.from({ length: WIDE_SERIES }, (_, n) => ({
    metric: `wide.m${n % 3}`,
    labels: { n: `${n}` },
    values: [0, 0, 0, 0, 0, n % 7],
  }));
  return [dense, { hostId: WIDE, timestampsMs: timestampsMs.slice(0, 6), columns: many }];
}

/** Returns the `[time, value]` pairs of a column. */
const samplesIn = ({ timestampsMs }: Frame, { values }: Frame['columns'][number]) =>
  timestampsMs.flatMap((ms, row) => (Number.isNaN(values[row]) ? [] : [[ms, values[row] ?? 0] as const]));

/** Compares every sample of the level `raw`. */
export async function assertSamples(broker: Broker): Promise<void> {
  for (const runMs of [...MERGED, SINGLE])
    for (const frame of denseFrames(runMs)) {
      const found = await samplesOf(broker, frame.hostId, `start=${runMs - 20 * MINUTE}&end=${runMs}`);
      assert.equal(Object.keys(found).length, frame.columns.length, `the series of ${frame.hostId} at ${runMs}`);
      for (const column of frame.columns) {
        const sent = samplesIn(frame, column).map(([ms, value]) => `${ms - NOW} ${value}`);
        assert.deepEqual([nameOf(column), found[nameOf(column)]], [nameOf(column), sent.join()]);
      }
    }
}

const sumOf = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0);

function rollupOf(samples: readonly (readonly [number, number])[]): Record<string, number | undefined> {
  const values = samples.map(([, value]) => value);
  const average = sumOf(values) / values.length;
  const steps = values.slice(1).map((value, at) => (value < (values[at] ?? 0) ? value : value - (values[at] ?? 0)));
  return {
    count: values.length,
    sum: sumOf(values),
    squares: sumOf(values.map((value) => (value - average) ** 2)),
    min: Math.min(...values),
    max: Math.max(...values),
    first: values[0],
    last: values.at(-1),
    first_ms: samples[0]?.[0],
    last_ms: samples.at(-1)?.[0],
    increase: sumOf(steps),
  };
}

/** These may be added in another order. */
const SUMS = ['sum', 'squares', 'increase'];

/** Compares every field of the rollups in the level `minute`. Only SQL shows them all. */
export async function assertRollups(program: Program, data: string): Promise<void> {
  const query = `select *, epoch_ms(first_time) as first_ms, epoch_ms(last_time) as last_ms from minutes where host = '${DENSE}'`;
  const lines = (await run(program, 'sql', query, '--data', data, '--json')).trim().split('\n');
  const rows = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
  const minuteOf = (ms: number) => Math.floor(ms / MINUTE);
  const frames = [EXPIRED, ...MERGED, SINGLE].flatMap(denseFrames).filter(({ hostId }) => hostId === DENSE);
  let compared = 0;
  for (const frame of frames)
    for (const column of frame.columns)
      for (const minute of new Set(frame.timestampsMs.map(minuteOf))) {
        const row = rows.find((one) => one['metric'] === column.metric && minuteOf(Number(one['first_ms'])) === minute);
        const samples = samplesIn(frame, column).filter(([ms]) => minuteOf(ms) === minute);
        for (const [field, expected = 0] of Object.entries(rollupOf(samples))) {
          const found = Number(row?.[field]);
          const tolerance = SUMS.includes(field) ? 1e-9 * Math.abs(expected) + 1e-12 : 0;
          const message = `${field} of ${column.metric} in minute ${minute} is ${found}, and not ${expected}`;
          assert.ok(Math.abs(found - expected) <= tolerance, message);
        }
        compared++;
      }
  assert.equal(rows.length, compared);
}
