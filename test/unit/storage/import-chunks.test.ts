// The import reads the chunks of a remote read, and names those that it cannot read.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import protobuf from 'protobufjs/minimal.js';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { uncompressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { copySlice, exitCodeOf, type SliceCopy, type Tally } from '../../../src/cli/prometheus/copy-slice.ts';
import { openPrometheus } from '../../../src/cli/prometheus/systems.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { histogramFromMessage } from '../../../src/core/data/protocols/histogram-message.ts';
import {
  CHUNKS_START_MS as START,
  HISTOGRAM_CHUNKS,
  HISTOGRAM_SERIES,
  OFFSETS_MS,
} from '../../support/histogram-chunks.ts';
import { histogramOf } from '../../support/native-histograms.ts';

const TIMES = [0, 15e3, 30e3, 45e3, 60e3, 75_003, 90e3, 105e3, 420e3, 435e3, 9_435e3, 9_450e3, 9_465e3];
/** Each NaN is a stale marker. */
const VALUES = [1, 1, 1, 2.5, 3.5, 3.5, NaN, 3.5, -1e300, 0.1, Infinity, Infinity, NaN];
/** These samples as Prometheus 3.14 encodes them in XOR2, without and with start times. */
const XOR2 =
  '000d0080a0abfef9623ff00000000000009875284dffec0016001b7febe001b924f8303ebe3be43c8800759fadb08303fc18e7da51199ec07e00000000008919a89012666666666666fbfffffffffddb9961f0';
const XOR2_WITH_STARTS =
  '000d8380a0abfef9623ff0000000000000904e9875284dffede000a38006beffd78e001afc927c181f5f1df21e44003acf1eb6c20c0ff0639f6944667b01dfc00000000011233512024cccccccccccd8fbfffffffffddb99617fc4';

type Chunks = readonly (readonly [type: number, hex: string])[];

function frameOf(chunks: Chunks): Buffer {
  const writer = protobuf.Writer.create().uint32(0x0a).fork();
  writer.uint32(0x0a).fork().uint32(0x0a).string('__name__').uint32(0x12).string('load').ldelim();
  for (const [type, hex] of chunks)
    writer.uint32(0x12).fork().uint32(0x18).uint32(type).uint32(0x22).bytes(Buffer.from(hex, 'hex')).ldelim();
  const message = writer.ldelim().finish();
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32BE(crc32c(message) >>> 0);
  return Buffer.concat([protobuf.Writer.create().uint32(message.length).finish(), checksum, message]);
}

async function imported(chunks: Chunks = [], given: Partial<SliceCopy> = {}) {
  const server = createServer((_, response) => response.setHeader('connection', 'close').end(frameOf(chunks)));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const words = ['import', `127.0.0.1:${(server.address() as AddressInfo).port}`];
  const from = openPrometheus({ words, optional: () => undefined, switch: () => false } as never);
  const tally: Tally = { samples: 0, histograms: 0, scrapedByVedette: 0, leftOut: {} };
  const samples: unknown[] = [];
  async function store(body: Uint8Array) {
    const { timeseries } = prometheus.WriteRequest.decode(uncompressSnappy(body));
    for (const { timestamp, value } of timeseries.flatMap((series) => series.samples ?? []))
      samples.push([(timestamp ?? 0) - START, value]);
    const histograms = timeseries.flatMap((series) => series.histograms ?? []);
    for (const message of histograms)
      samples.push([
        (message.timestamp ?? 0) - START,
        Number.isNaN(message.sum) ? null : histogramFromMessage(message),
      ]);
    return { stored: 0, histograms: histograms.length, rejected: 0 } as never;
  }
  const passes = [{ patterns: {}, removed: {} }];
  const vedette = () => Promise.reject(new Error('no series is that of a host'));
  const copy = { vedette, willMend() {}, from, passes, own: () => undefined, store, tally, requestBytes: 1_000 };
  await copySlice({ skipsHistograms: false, ...copy, ...given }, START, 2 * START).finally(() => server.close());
  const leftOut = Object.entries(tally.leftOut).map(([reason, some]) => `${some.samples}: ${reason}`);
  return { samples, leftOut, code: exitCodeOf(Object.keys(tally.leftOut), false) };
}

const ALL = TIMES.map((time, at) => [time, VALUES[at]]);

test('chunks in XOR2 are imported, also with start times', async () => {
  for (const hex of [XOR2, XOR2_WITH_STARTS])
    assert.equal(await imported([[4, hex]]), { samples: ALL, leftOut: [], code: 0 });
});

test('a chunk that is not understood costs only itself, and fails the command', async () => {
  const leftOut = ['1: their chunks have an encoding that is newer than this vedette', '13: their chunks are damaged'];
  assert.equal(
    await imported([
      [7, '0000'],
      [4, XOR2.slice(0, 50)],
      [4, XOR2],
    ]),
    { samples: ALL, leftOut, code: 1 },
  );
});

test('native histograms of each kind are imported exactly, with their stale markers', async () => {
  for (const { name, histograms } of HISTOGRAM_SERIES) {
    const samples = histograms.map((histogram, at) => [OFFSETS_MS[at], histogram]);
    assert.equal(await imported(HISTOGRAM_CHUNKS[name]), { samples, leftOut: [], code: 0 }, name);
  }
});

test('the start times in a chunk of histograms are skipped', async () => {
  const bits = [
    '11 00000000000010 1 0000001', // a gauge with two samples, and each has a start time
    '00000000 0 0 0', // the zero threshold 0, the schema 0, and no spans
    `11111110 ${START.toString(2).padStart(56, '0')} 10001 10001 ${'0'.repeat(64)} 00000010`, // one observation of 0
    '10011 10001 10001 0 110000101', // another one, 3 ms later
  ];
  const bytes =
    bits
      .join('')
      .replaceAll(' ', '')
      .match(/.{1,8}/g) ?? [];
  const hex = Buffer.from(bytes.map((byte) => Number.parseInt(byte.padEnd(8, '0'), 2))).toString('hex');
  const gaugeOf = (zeros: number[]) => ({ ...histogramOf(zeros, 0), zeroThreshold: 0, resetHint: 'gauge' });
  assert.equal((await imported([[5, hex]])).samples, [
    [0, gaugeOf([0])],
    [3, gaugeOf([0, 0])],
  ]);
});

test('a damaged chunk of histograms is left out whole', async () => {
  const [[type, hex] = [0, '']] = HISTOGRAM_CHUNKS['integers'] ?? [];
  const leftOut = ['4: their chunks are damaged'];
  assert.equal(await imported([[type, hex.slice(0, -20)]]), { samples: [], leftOut, code: 1 });
});

test('where vedette has scraped the target, a histogram is imported only if these scrapes lack it', async () => {
  const scraped = (result: object[]): Partial<SliceCopy> => ({
    own: () => [[START + 1, 2 * START]],
    vedette: async () => ({ data: { result } }) as never,
  });
  const withIt = scraped([{ metric: {}, values: [[START / 1000, '1']] }]);
  assert.is((await imported(HISTOGRAM_CHUNKS['integers'], withIt)).samples.length, 1);
  assert.is((await imported(HISTOGRAM_CHUNKS['integers'], scraped([]))).samples.length, 4);
});

test('--skip-native-histograms leaves them out and counts them, but does not fail the command', async () => {
  const { samples, leftOut } = await imported(
    [
      [5, '8002'],
      [6, '4003'],
      [4, XOR2],
    ],
    { skipsHistograms: true },
  );
  assert.equal([samples, leftOut], [ALL, ['5: they are native histograms']]);
  assert.is(exitCodeOf(['they are native histograms'], true), 0);
  assert.is(exitCodeOf(['they are native histograms', 'their chunks are damaged'], true), 1);
});

test.run();
