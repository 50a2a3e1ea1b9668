// The import reads the chunks of a remote read, and names those that it cannot read.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import protobuf from 'protobufjs/minimal.js';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { uncompressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { copySlice, exitCodeOf, type Tally } from '../../../src/cli/prometheus/copy-slice.ts';
import { openPrometheus } from '../../../src/cli/prometheus/systems.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';

const START = 1_700_000_000_000;
const TIMES = [0, 15e3, 30e3, 45e3, 60e3, 75_003, 90e3, 105e3, 420e3, 435e3, 9_435e3, 9_450e3, 9_465e3];
/** Each NaN is a stale marker. */
const VALUES = [1, 1, 1, 2.5, 3.5, 3.5, NaN, 3.5, -1e300, 0.1, Infinity, Infinity, NaN];
/** These samples as Prometheus 3.14 encodes them in XOR2, without and with start times. */
const XOR2 =
  '000d0080a0abfef9623ff00000000000009875284dffec0016001b7febe001b924f8303ebe3be43c8800759fadb08303fc18e7da51199ec07e00000000008919a89012666666666666fbfffffffffddb9961f0';
const XOR2_WITH_STARTS =
  '000d8380a0abfef9623ff0000000000000904e9875284dffede000a38006beffd78e001afc927c181f5f1df21e44003acf1eb6c20c0ff0639f6944667b01dfc00000000011233512024cccccccccccd8fbfffffffffddb99617fc4';

function frameOf(chunks: readonly (readonly [type: number, hex: string])[]): Buffer {
  const writer = protobuf.Writer.create().uint32(0x0a).fork();
  writer.uint32(0x0a).fork().uint32(0x0a).string('__name__').uint32(0x12).string('load').ldelim();
  for (const [type, hex] of chunks)
    writer.uint32(0x12).fork().uint32(0x18).uint32(type).uint32(0x22).bytes(Buffer.from(hex, 'hex')).ldelim();
  const message = writer.ldelim().finish();
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32BE(crc32c(message) >>> 0);
  return Buffer.concat([protobuf.Writer.create().uint32(message.length).finish(), checksum, message]);
}

async function imported(...chunks: (readonly [type: number, hex: string])[]) {
  const server = createServer((_, response) => response.setHeader('connection', 'close').end(frameOf(chunks)));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const words = ['import', `127.0.0.1:${(server.address() as AddressInfo).port}`];
  const from = openPrometheus({ words, optional: () => undefined, switch: () => false } as never);
  const tally: Tally = { samples: 0, scrapedByVedette: 0, leftOut: {} };
  const samples: unknown[] = [];
  async function store(body: Uint8Array) {
    const { timeseries } = prometheus.WriteRequest.decode(uncompressSnappy(body));
    for (const { timestamp, value } of timeseries.flatMap((series) => series.samples ?? []))
      samples.push([(timestamp ?? 0) - START, value]);
    return { stored: 0, rejected: 0 } as never;
  }
  const passes = [{ patterns: {}, removed: {} }];
  const vedette = () => Promise.reject(new Error('no series is that of a host'));
  const copy = { vedette, willMend() {}, from, passes, own: () => [], store, tally, requestBytes: 1_000 };
  await copySlice(copy, START, 2 * START).finally(() => server.close());
  const leftOut = Object.entries(tally.leftOut).map(([reason, some]) => `${some.samples}: ${reason}`);
  return { samples, leftOut, code: exitCodeOf(Object.keys(tally.leftOut), false) };
}

const ALL = TIMES.map((time, at) => [time, VALUES[at]]);

test('chunks in XOR2 are imported, also with start times', async () => {
  for (const hex of [XOR2, XOR2_WITH_STARTS])
    assert.equal(await imported([4, hex]), { samples: ALL, leftOut: [], code: 0 });
});

test('a chunk that is not understood costs only itself, and fails the command', async () => {
  const leftOut = ['1: their chunks have an encoding that is newer than this vedette', '13: their chunks are damaged'];
  assert.equal(await imported([7, '0000'], [4, XOR2.slice(0, 50)], [4, XOR2]), { samples: ALL, leftOut, code: 1 });
});

test('native histograms with start times are counted as histograms, and fail the command unless it may skip them', async () => {
  const leftOut = ['5: they are native histograms'];
  assert.equal(await imported([5, '8002'], [6, '4003']), { samples: [], leftOut, code: 1 });
  assert.is(exitCodeOf(['they are native histograms'], true), 0);
  assert.is(exitCodeOf(['they are native histograms', 'their chunks are damaged'], true), 1);
});

test.run();
