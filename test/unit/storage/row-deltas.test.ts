// Rows as differences, and schemas as changes: nothing is rounded, and wrong ones cost little.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { defaultConfig } from '../../../src/actors/cluster/control/cluster-config.ts';
import { createBatchCheck } from '../../../src/actors/storage/ingest/batch-check.ts';
import { createSchemaOffer } from '../../../src/actors/storage/ingest/schema-offer.ts';
import { createSchemaTable } from '../../../src/actors/cluster/shard/schema-table.ts';
import { createSchemaCache, schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import type { Schema } from '../../../src/core/data/model/frame.ts';
import type { ShardId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import type { vedette } from '../../../src/core/data/proto/proto.ts';
import { DeltaReader, DeltaWriter } from '../../../src/core/data/model/row-deltas.ts';
import { applyRuns, changeBetween } from '../../../src/core/data/model/schema-change.ts';
import { seriesToProto, unpack } from '../../../src/core/data/model/series-codec.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { series } from '../../support/fake-shard.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('row deltas');
const NOW = 1_700_000_000_000;
const named = (count: number, metric = 'a') => Array.from({ length: count }, (_, at) => series(metric, { n: `${at}` }));

test('every value comes back exactly, also when the number of series changes', () => {
  const decimal = fc.tuple(fc.maxSafeInteger(), fc.integer({ min: 0, max: 18 })).map(([n, at]) => n / 10 ** at);
  const small = fc.tuple(fc.integer(), fc.constantFrom(1 / 4096, 1, 100, 1e6)).map(([n, scale]) => n / scale);
  const value = fc.oneof(fc.double(), decimal, small, fc.constantFrom(0, -0, Number.NaN, Infinity, 2 ** 53, 2 ** 64));
  const frame = fc
    .integer({ min: 1, max: 18 })
    .chain((length) => fc.array(fc.array(value, { minLength: length, maxLength: length }), { minLength: 1 }));
  fc.assert(
    fc.property(fc.array(frame), (frames) => {
      const [writer, reader] = [new DeltaWriter(), new DeltaReader()];
      for (const rows of frames) {
        const read = reader.read(writer.write(rows.map((row) => Float64Array.from(row))), rows.length, () => {});
        rows.forEach((row, r) => row.forEach((sent, s) => assert.ok(Object.is(read[s * rows.length + r], sent))));
      }
    }),
  );
});

test('the example of the protocol has these bytes', () => {
  const bytes = new DeltaWriter().write([Float64Array.of(0.5, 8192, 7), Float64Array.of(0.3, 8192, 8)]);
  assert.is(Buffer.from(bytes).toString('hex'), '03' + '07522071' + '051a11');
});

function session() {
  const { check } = createBatchCheck({
    ...{ shardOf: () => 0 as ShardId, schemas: createSchemaCache(), clock: createVirtualClock({ startMs: NOW }) },
    ...{ config: () => defaultConfig, checkHost() {} },
  });
  const send = (batch: vedette.v1.IBatch) => {
    const { parts, rejections } = check({ sequence: 1, ...batch }, { hostId: 'h' });
    const rows = parts.flatMap(({ proposal }) => proposal.rows);
    return { values: rows.map(({ packed }) => [...unpack(packed)]), codes: rejections.map(({ code }) => code) };
  };
  return { send };
}

test('a rejected frame does not spoil the rows after it', () => {
  const writer = new DeltaWriter();
  const frame = (schemaId: number, ms: number, value: number) => ({
    ...{ schemaId, timestampsMs: [ms] },
    deltas: writer.write([Float64Array.of(value)]),
  });
  const frames = [frame(1, 5, 10), frame(9, NOW, 20), frame(1, NOW, 21)];
  assert.equal(session().send({ schemas: [{ schemaId: 1, series: named(1).map(seriesToProto) }], frames }), {
    values: [[21]],
    codes: ['too_old', 'unknown_schema'],
  });
});

test('wrong deltas end the session with a reason', () => {
  for (const [hex, problem] of [
    ['00', 'has 0 series'],
    ['ff7f', 'has 16383 series'],
    ['0900', 'ends before its last row'],
    ['010180', 'ends within a number'],
    ['01010700', 'ends within a number'],
    ['0101ffffffffffffffff01', 'more than 8 bytes'],
    ['010000', 'must have 1 rows'],
  ] as const) {
    const frames = [{ schemaId: 1, timestampsMs: [NOW], deltas: Buffer.from(hex, 'hex') }];
    assert.throws(() => session().send({ frames }), new RegExp(problem), hex);
  }
});

test('a small batch of changes cannot stand for very many values or series', () => {
  const whole = { schemaId: 1, series: named(2_000).map(seriesToProto) };
  const deltas = new DeltaWriter().write([new Float64Array(2_000)]);
  const frames = Array.from({ length: 200 }, () => ({ schemaId: 1, timestampsMs: [NOW], deltas }));
  assert.throws(() => session().send({ schemas: [whole], frames }), /stand for more than 2 MiB/);
  const changes = Array.from({ length: 200 }, () => ({ schemaId: 2, baseSchemaId: 1, runs: [0, 2_000] }));
  assert.throws(() => session().send({ schemas: [whole, ...changes] }), /stand for more than 2 MiB/);
});

test('a change is checked like a whole schema', () => {
  const { send } = session();
  send({ schemas: [{ schemaId: 1, series: named(1_500).map(seriesToProto) }] });
  const codeOf = (change: vedette.v1.ISchema) => send({ schemas: [{ schemaId: 2, baseSchemaId: 1, ...change }] }).codes;
  assert.equal(codeOf({ baseSchemaId: 7, runs: [0, 1] }), ['unknown_schema']);
  for (const runs of [[], [0], [2, 1], [0, 1_501]]) assert.equal(codeOf({ runs }), ['length_mismatch'], `${runs}`);
  assert.equal(codeOf({ runs: [0, 2, 1, 2] }), ['bad_metric_name']);
  assert.equal(codeOf({ runs: [0, 1_501], series: [{ metric: 'no name' }] }), ['bad_metric_name']);
  assert.equal(codeOf({ runs: [0, 2_001], series: named(501, 'b').map(seriesToProto) }), ['over_limit']);
  assert.equal(codeOf({ runs: [1_500, 1_501, 0, 9], series: [{ metric: 'b' }] }), []);
});

test('a Hello can name a schema that the broker knows, unless it is too large for a frame', () => {
  const cache = createSchemaCache();
  const ignore = () => {};
  const offer = createSchemaOffer({ schemas: cache, clock: createVirtualClock() }, ignore, ignore);
  const knows = ({ hash }: Schema) => offer.open({ schemaId: 1, schemaHash: Buffer.from(hash, 'latin1') }).knowsSchema;
  assert.equal([cache.intern(named(3)), schemaOf(named(4)), cache.intern(named(2_001))].map(knows), [
    true,
    false,
    false,
  ]);
});

test('a shard keeps only the changes of unused schemas, and still finds them when the first ones have left', () => {
  const [cache, table] = [createSchemaCache(), createSchemaTable()];
  const listOf = (n: number) => [...named(40), series('job', { n: `${n}` })];
  const all = [cache.intern(listOf(0))];
  for (let n = 1; n < 6; n++) {
    const base = all[n - 1] as Schema;
    const { added, runs } = changeBetween(base.series, listOf(n));
    const list = applyRuns(base.series, added, runs);
    all.push(cache.intern(list, { change: { baseHash: base.hash, added, runs } }));
  }
  assert.equal(
    all.map(({ hash }) => cache.find(hash) !== undefined),
    [false, false, false, false, true, true],
    'the cache has only the last two',
  );
  all.forEach((schema, n) => table.noteUse(schema, n + 1));
  for (const now of [0, limits.series.idleMs]) table.packIdle(now);
  table.forgetUnused(1e6, 3);
  assert.equal(
    table.all().map(({ changed }) => changed !== undefined),
    [false, true, true, true],
  );
  assert.is.not(table.find(all[5]?.hash ?? ''), all[5]);
  assert.equal(
    all.map(({ hash }) => table.find(hash)),
    [undefined, undefined, ...all.slice(2)],
  );
});

test.run();
