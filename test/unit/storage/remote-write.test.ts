// How the series of remote writes are recognized, and become records.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { seriesKey } from '../../../src/core/data/model/names.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { LabelCache } from '../../../src/core/data/protocols/label-cache.ts';
import type { Report } from '../../support/remote-write.ts';
import { SeriesBlocks } from '../../../src/core/data/protocols/series-blocks.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { finish } from '../../../src/core/base/work.ts';
import { reportFromRemoteWrite } from '../../support/remote-write.ts';

/** A field with a length below 128. */
const field = (number: number, ...parts: (string | readonly number[])[]): number[] => {
  const bytes = parts.flatMap((part) => (typeof part === 'string' ? [...new TextEncoder().encode(part)] : part));
  return [number * 8 + 2, bytes.length, ...bytes];
};
const label = (name: string, value: string | number[]) => field(1, field(1, name), field(2, value));
const sample = (timestamp: number, value: number) =>
  field(2, [...prometheus.Sample.encode({ timestamp, value }).finish()]);
const request = (...series: number[][][]) => Uint8Array.from(series.flatMap((parts) => field(1, ...parts)));
const lines = ({ series }: Report): string[] =>
  series.map(
    ({ host, definition, times, values }) => `${host} ${seriesKey(definition)} ${times.join()} = ${values.join()}`,
  );

const [NAME, HOST] = [label('__name__', 'a'), label('instance', 'h')];
const numbered = (from: number, to: number, step = 1) =>
  request(
    ...Array.from({ length: (to - from) / step }, (_, at) => [
      NAME,
      HOST,
      label('n', `${from + at * step}`),
      sample(1, 1),
    ]),
  );
const blockSizes = (blocks: SeriesBlocks, body: Uint8Array): number[] =>
  reportFromRemoteWrite(body, { blocks }).records.map(({ schema }) => schema.series.length);

test('labels in any order, or after samples, are one series; of two values for a time, the later counts', () => {
  const blocks = new SeriesBlocks(1);
  const body = request(
    [NAME, HOST, sample(3, 30)],
    [HOST, NAME, sample(1, 10)],
    [NAME, sample(2, 20), HOST],
    [sample(3, 31), NAME, HOST],
    [NAME, sample(4, 40)],
  );
  for (let round = 0; round < 2; round++)
    assert.deepEqual(lines(reportFromRemoteWrite(body, { blocks })), [
      'h a 1,2,3 = 10,20,31',
      'vedette/no-host a 4 = 40',
    ]);
});

test('labels that are not valid UTF-8, or have two values, cost only their own samples', () => {
  const withValue = (value: string | number[]) => [NAME, HOST, label('x', value), sample(1, 1)];
  const report = reportFromRemoteWrite(
    request(withValue([0xff]), withValue([0xfe]), withValue('\ufffd'), withValue('\ufeffb'), withValue('b'), [
      label('x', 'c'),
      ...withValue('d'),
    ]),
  );
  assert.deepEqual(
    report.series.map(({ definition }) => definition.labels['x']),
    ['\ufffd', '\ufeffb', 'b'],
  );
  assert.deepEqual([report.rejected, report.reason], [3, 'label x of a is not valid UTF-8']);
});

test('a stale marker is told from other NaNs', () => {
  const nan = (time: number, ...bits: number[]) => field(2, [9, ...bits, 0x7f, 16, time]);
  const body = request([NAME, HOST, nan(1, 1, 0, 0, 0, 0, 0, 0xf8), nan(2, 2, 0, 0, 0, 0, 0, 0xf0)]);
  assert.deepEqual(reportFromRemoteWrite(body).series[0]?.values, [Number.NaN, STALE]);
});

test('version 2.0 has kinds and units, and finds a series again although its symbols have other numbers', () => {
  const blocks = new SeriesBlocks(1);
  const read = (symbols: string[]) => {
    const labelsRefs = ['__name__', 'waited', 'instance', 'h'].map((text) => symbols.indexOf(text));
    const metadata = { type: prometheus.v2.MetricType.COUNTER, unitRef: symbols.indexOf('seconds') };
    const timeseries = [{ labelsRefs, metadata, samples: [{ timestamp: 5, value: 7 }], histograms: [{ schema: 99 }] }];
    return reportFromRemoteWrite(prometheus.v2.Request.encode({ symbols, timeseries }).finish(), {
      version: 2,
      blocks,
    });
  };
  const first = read(['', '__name__', 'waited', 'instance', 'h', 'seconds']);
  assert.deepEqual(lines(first), ['h waited 5 = 7']);
  assert.deepEqual(
    [first.series[0]?.definition.kind, first.series[0]?.definition.unit, first.rejected],
    ['counter', 's', 1],
  );
  const { bytes } = blocks;
  assert.equal(
    read(['', 'seconds', 'h', 'instance', 'waited', '__name__']).records[0]?.schema,
    first.records[0]?.schema,
  );
  assert.equal(blocks.bytes, bytes);
  assert.throws(() => read(['', '__name__']), /refers to symbol/);
});

test('a host that reports its series in different parts keeps the same schemas', () => {
  const blocks = new SeriesBlocks(1);
  assert.deepEqual(blockSizes(blocks, numbered(0, 1_500)), [1_024, 476]);
  assert.deepEqual(blockSizes(blocks, numbered(1_000, 1_100)), [1_024, 476]);
  assert.deepEqual(blockSizes(blocks, numbered(1_499, 1_502)), [476, 2]);
});

test('small and mostly ended blocks are formed anew, and idle series leave the memory', () => {
  const blocks = new SeriesBlocks(1);
  for (let at = 0; at < 100; at += 10) blockSizes(blocks, numbered(at, at + 10));
  finish(blocks.sweep());
  assert.deepEqual(blockSizes(blocks, numbered(0, 100)), [100]);
  for (let minute = 0; minute < 6; minute++) {
    assert.deepEqual(blockSizes(blocks, numbered(0, 100, 10)), [100]);
    finish(blocks.sweep());
  }
  assert.deepEqual(blockSizes(blocks, numbered(0, 100, 10)), [10]);
  for (let minute = 0; minute < 6; minute++) finish(blocks.sweep());
  assert.equal(blocks.bytes, 0);
});

test('the labels of series that have ended leave the memory, while other series go on', () => {
  const blocks = new SeriesBlocks(1);
  const bytes: number[] = [];
  for (let minute = 1; minute <= 60; minute++) {
    blockSizes(blocks, Buffer.concat([numbered(0, 100), numbered(1_000 + 50 * minute, 1_050 + 50 * minute)]));
    finish(blocks.sweep());
    bytes.push(blocks.bytes);
  }
  assert.ok(Math.max(...bytes.slice(40)) < 1.05 * Math.max(...bytes.slice(0, 20)), String(bytes));
});

test('a full cache does not grow, and loses no sample', () => {
  const blocks = new SeriesBlocks(1, 5_000);
  for (let round = 0; round < 2; round++)
    assert.equal(reportFromRemoteWrite(numbered(0, 100), { blocks }).series.length, 100);
  assert.ok(blocks.bytes < 6_000);
});

test('keys with the same hash stay apart, also after they have moved to another table', () => {
  // Among this many keys, some pairs share their 32 bits.
  const count = 200_000;
  const words = Int32Array.from({ length: 2 * count }, (_, at) => Math.imul(at, at + 7));
  const view = new DataView(words.buffer);
  const cache = new LabelCache<number>(1);
  for (let at = 0; at < count; at++) cache.add(view, 8 * at, 8 * at + 8, at % 4 === 0 ? 1 : 0, at);
  const wrong = (isKept: (at: number) => boolean, round: (at: number) => number): number[] =>
    Array.from({ length: count }, (_, at) => at).filter(
      (at) => cache.find(view, 8 * at, 8 * at + 8, round(at)) !== (isKept(at) ? at : undefined),
    );
  assert.deepEqual(
    wrong(
      () => true,
      (at) => (at % 4 === 0 ? 1 : 0),
    ),
    [],
  );
  for (let sweep = 0; sweep < 2; sweep++) finish(cache.forgetBefore(1));
  assert.deepEqual(
    wrong(
      (at) => at % 4 === 0,
      () => 1,
    ),
    [],
  );
});

test.run();
