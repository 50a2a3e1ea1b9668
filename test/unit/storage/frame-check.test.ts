// All reasons to reject a frame, and their codes.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import { type AnnouncedSchema, checkFrame, checkSchema } from '../../../src/core/data/model/frame-check.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { valuesOf } from '../../support/rows.ts';

const test = suite('frame check');
const NOW = 1_700_000_000_000;
const column = (metric: string, values: number[], labels = {}): vedette.v1.IColumn => ({
  metric,
  values,
  labels,
  unit: '1',
});
const packed = (values: number[]) => new Uint8Array(Float64Array.from(values).buffer);
const SCHEMA: AnnouncedSchema = {
  host: '',
  schema: schemaOf([
    { metric: 'a', labels: {}, unit: '', kind: 'gauge' },
    { metric: 'b', labels: {}, unit: '', kind: 'gauge' },
  ]),
};

function check(frame: vedette.v1.IHostFrame, sessionHost = 'host-1') {
  return checkFrame(frame, {
    sessionHost,
    schema: (id) => (id === 1 ? SCHEMA : id === 2 ? { ...SCHEMA, host: 'other' } : undefined),
    intern: schemaOf,
    now: NOW,
    futureMaxMs: limits.frames.futureMaxMs,
    pastMaxMs: limits.frames.pastMaxMs,
  });
}

const good: vedette.v1.IHostFrame = { timestampsMs: [NOW - 1000, NOW], columns: [column('a', [1, 2])] };

test('columns and packed values lead to the same rows', () => {
  const columns = check({ timestampsMs: [NOW - 1, NOW], columns: [column('a', [1, 2]), column('b', [3, Number.NaN])] });
  const rows = check({ timestampsMs: [NOW - 1, NOW], schemaId: 1, packed: packed([1, 2, 3, Number.NaN]) });
  assert.ok(columns.verdict === 'taken' && rows.verdict === 'taken');
  if (columns.verdict !== 'taken' || rows.verdict !== 'taken') return;
  assert.equal(valuesOf(columns.rows), [1, 2, 3, Number.NaN]);
  assert.equal(valuesOf(rows.rows), valuesOf(columns.rows));
  assert.is(columns.rows.host, 'host-1');
  assert.equal(rows.rows.schema.keys, ['a', 'b']);
});

test('packed values need no alignment', () => {
  const bytes = new Uint8Array(3 + 32);
  bytes.set(packed([1, 2, 3, 4]), 3);
  const taken = check({ timestampsMs: [NOW - 1, NOW], schemaId: 1, packed: Buffer.from(bytes.buffer, 3, 32) });
  assert.ok(taken.verdict === 'taken' && valuesOf(taken.rows).join() === '1,2,3,4');
});

const wrong: [what: string, code: string, frame: vedette.v1.IHostFrame, host?: string][] = [
  ['no host', 'bad_host_id', good, ''],
  ['a host with a space', 'bad_host_id', { ...good, hostId: 'a b' }, ''],
  ['a host with 129 characters', 'bad_host_id', { ...good, hostId: 'x'.repeat(129) }, ''],
  ["another host than the session's", 'bad_host_id', { ...good, hostId: 'host-2' }],
  ['no timestamps', 'length_mismatch', { ...good, timestampsMs: [] }],
  ['no columns', 'length_mismatch', { ...good, columns: [] }],
  ['a column that is too short', 'length_mismatch', { ...good, columns: [column('a', [1])] }],
  ['too many packed bytes', 'length_mismatch', { timestampsMs: [NOW], schemaId: 1, packed: packed([1, 2, 3]) }],
  [
    'packed bytes that are not whole numbers',
    'length_mismatch',
    { timestampsMs: [NOW], schemaId: 1, packed: new Uint8Array(13) },
  ],
  ['equal timestamps', 'not_ascending', { ...good, timestampsMs: [NOW, NOW] }],
  ['falling timestamps', 'not_ascending', { ...good, timestampsMs: [NOW, NOW - 1] }],
  ['six minutes ahead', 'too_far_in_future', { ...good, timestampsMs: [NOW + 360_000, NOW + 360_001] }],
  ['25 hours old', 'too_old', { ...good, timestampsMs: [NOW - 90_000_001, NOW - 90_000_000] }],
  ['a metric with a space', 'bad_metric_name', { ...good, columns: [column('a b', [1, 2])] }],
  ['a label with a space', 'bad_metric_name', { ...good, columns: [column('a', [1, 2], { 'x y': '1' })] }],
  ['a series twice', 'bad_metric_name', { ...good, columns: [column('a', [1, 2]), column('a', [1, 2])] }],
  [
    '2,001 series',
    'over_limit',
    { ...good, columns: Array.from({ length: 2_001 }, (_, at) => column(`m${at}`, [1, 2])) },
  ],
  [
    '10,001 rows',
    'over_limit',
    { ...good, timestampsMs: Array.from({ length: 10_001 }, (_, at) => NOW - 20_000 + at) },
  ],
  [
    '81 labels',
    'over_limit',
    {
      ...good,
      columns: [column('a', [1, 2], Object.fromEntries(Array.from({ length: 81 }, (_, at) => [`l${at}`, '1'])))],
    },
  ],
  ['a schema never announced', 'unknown_schema', { timestampsMs: [NOW], schemaId: 9, packed: packed([1, 2]) }],
  ["another host's schema", 'unknown_schema', { timestampsMs: [NOW], schemaId: 2, packed: packed([1, 2]) }],
];

for (const [what, code, frame, host] of wrong) {
  test(`${what}: ${code}`, () => {
    const rejected = check(frame, host ?? 'host-1');
    assert.is(rejected.verdict, 'rejected');
    if (rejected.verdict !== 'rejected') return;
    assert.is(rejected.code, code);
    assert.ok(rejected.reason.length > 10, 'there is a readable reason');
  });
}

test('rows that are too old or too far in the future are left out, and the others are taken', () => {
  const timestampsMs = [NOW - 90_000_000, NOW - 1000, NOW, NOW + 360_000];
  const taken = check({ timestampsMs, columns: [column('a', [1, 2, 3, 4]), column('b', [5, 6, 7, 8])] });
  assert.ok(taken.verdict === 'taken');
  if (taken.verdict !== 'taken') return;
  assert.equal(
    [taken.rows.timestamps, valuesOf(taken.rows)],
    [
      [NOW - 1000, NOW],
      [2, 3, 6, 7],
    ],
  );
  assert.is(taken.leftOut?.code, 'too_far_in_future');
});

test('a schema is checked when it is announced', () => {
  const bad = checkSchema({ schemaId: 1, series: [{ metric: 'not good', labels: {} }] }, schemaOf);
  assert.ok('verdict' in bad && bad.code === 'bad_metric_name');
  const fine = checkSchema(
    { schemaId: 1, hostId: 'h', series: [{ metric: 'a', labels: { z: '1', b: '2' } }] },
    schemaOf,
  );
  assert.ok(
    !('verdict' in fine) && Object.keys(fine.schema.series[0]?.labels ?? {}).join() === 'b,z',
    'labels are sorted',
  );
});

test.run();
