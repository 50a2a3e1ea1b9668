import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Samples, TOO_LARGE } from '../../../src/actors/storage/redis/merge-row.ts';
import { createRowEncoder, parseRow } from '../../../src/actors/storage/redis/row-json.ts';
import { mergeDescriptions, parseSeriesName, seriesName } from '../../../src/actors/storage/redis/series-names.ts';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import { finish } from '../../../src/core/base/work.ts';
import { fc } from '../../support/fast-check.ts';

const series = (metric: string, labels: Record<string, string> = {}): SeriesDefinition => ({
  metric,
  labels,
  unit: 'By',
  kind: 'counter',
});
const MEMORY = series('memory', { state: 'used' });
const CPU = series('cpu');
const ODD = series('disk', { z: 'é', 'a.b': 'C:{x="1",}' });

/** Each of `columns` has the values of one series. */
function samples(definitions: SeriesDefinition[], timestamps: number[], ...columns: number[][]): Samples {
  const values = Float64Array.from(columns.flat());
  return { schema: schemaOf(definitions), timestamps, values, from: 0, to: timestamps.length };
}

const encoder = createRowEncoder();
const encode = (pieces: Samples[], stored: string | null = null): string =>
  Buffer.from(encoder.encode(pieces, stored)).toString();

test('a row is stored as JSON with its timestamps, and its values by series', () => {
  assert.is(
    encode([samples([MEMORY, CPU], [1000], [5], [0.25])]),
    '{"t":[1000],"m":{"cpu":[0.25],"memory{state=used}":[5]}}',
  );
  const odd = encode([samples([ODD], [1000], [1])]);
  assert.equal(JSON.parse(odd), { t: [1000], m: { 'disk{a.b="C:{x=\\"1\\",}",z=é}': [1] } });
  assert.equal(parseSeriesName(seriesName(ODD)), { metric: 'disk', labels: ODD.labels });
  assert.equal(parseSeriesName('cpu'), { metric: 'cpu', labels: {} });
});

test('series without samples are left out, and single missing samples are null', () => {
  const text = encode([samples([CPU, MEMORY], [1000, 1500], [Number.NaN, Number.POSITIVE_INFINITY], [1, Number.NaN])]);
  assert.is(text, '{"t":[1000,1500],"m":{"memory{state=used}":[1,null]}}');
  assert.is(encode([samples([CPU], [1000], [Number.NaN])]), '{"t":[1000],"m":{}}');
});

test('numbers have the same format as in JSON.stringify', () => {
  const rounded = fc
    .tuple(fc.double({ noNaN: true, min: -1e12, max: 1e12 }), fc.nat(6))
    .map(([n, d]) => Number(n.toFixed(d)));
  const any = fc.oneof(fc.double({ noNaN: true, noDefaultInfinity: true }), fc.maxSafeInteger(), rounded);
  fc.assert(
    fc.property(any, (value) => {
      assert.is(encode([samples([CPU], [1000], [value])]), `{"t":[1000],"m":{"cpu":[${JSON.stringify(value)}]}}`);
    }),
    {
      numRuns: 20_000,
      examples: [[-0], [1e9], [999_999_999], [1e15], [9e15], [1e21], [0.0001], [0.00001], [99_999.9999]],
    },
  );
});

test('equal samples give equal bytes, in whatever order they arrived', () => {
  const value = fc.oneof(fc.constant(Number.NaN), fc.integer({ min: 0, max: 9 }));
  const all = fc.array(fc.array(value, { minLength: 4, maxLength: 4 }), { minLength: 3, maxLength: 3 });
  const times = [1000, 1250, 1500, 1750];
  fc.assert(
    fc.property(all, fc.array(fc.nat(3), { minLength: 4, maxLength: 4 }), fc.nat(4), (columns, order, cut) => {
      const whole = samples([MEMORY, ODD, CPU], times, ...columns);
      const rows = [0, 1, 2, 3].sort((a, b) => (order[a] ?? 0) - (order[b] ?? 0));
      const parts = rows.map((row) => ({ ...whole, from: row, to: row + 1 }));
      const stored = cut === 0 ? null : encode(parts.slice(0, cut));
      assert.is(encode(cut === 4 ? [whole] : parts.slice(cut), stored), encode([whole]));
    }),
  );
});

test('if two samples have the same time, the later one counts; unreadable data is ignored', () => {
  const later = samples([CPU], [1000], [2]);
  assert.is(encode([samples([CPU], [1000], [1]), later]), encode([later]));
  for (const stored of ['', 'x', 'null', '{"t":1}', '{"t":[],"m":{"cpu":7}}']) {
    assert.is(parseRow(stored), null, stored);
    assert.is(encode([later], stored), encode([later]));
  }
});

test('the list of series has units and kinds, keeps old series, and is limited by those that the host has', () => {
  const merge = (before: string, added: SeriesDefinition[], current: SeriesDefinition[] = []) =>
    finish(mergeDescriptions(before, added, new Set(current.map((definition) => ({ definition }))))).text;
  const namesIn = (text: string) => Object.keys(JSON.parse(text));
  const [memory, cpu] = [merge('', [MEMORY]), merge('', [CPU])];
  assert.is(memory, '{"memory{state=used}":{"unit":"By","kind":"counter"}}');
  assert.equal(namesIn(merge(memory, [CPU])), ['cpu', 'memory{state=used}']);
  assert.is(merge('x', [CPU]), cpu);
  const many = Array.from({ length: 2_000 }, (_, at) => series(`m${at}`));
  assert.is(merge(merge('', many), [CPU]), cpu);
  assert.is(namesIn(merge(merge('', many), [CPU], many)).length, 2_001);
  assert.equal(namesIn(merge(merge('', many), [CPU], [MEMORY])), ['cpu', 'memory{state=used}']);
});

test('any name of a metric or label can be read back', () => {
  const odd = { metric: 'a{b="c"}', labels: { 'x=1,y': '}', é: '\\' } };
  assert.equal(parseSeriesName(seriesName(odd)), odd);
});

test('a row beyond the limit says so, however its samples arrive', () => {
  const times = Array.from({ length: 1_000 }, (_, at) => 1_000 + at);
  const names = Array.from({ length: 14_000 }, (_, at) => series(`m${at}`));
  const wide = samples(names, [1_000], Array(names.length).fill(1));
  assert.is(encode([samples([CPU], times, times)], encode([wide])), TOO_LARGE);
  assert.is(encode([samples([CPU], [1000], [1])], TOO_LARGE), TOO_LARGE);
});

test.run();
