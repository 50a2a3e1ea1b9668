// Frames and headers of HTTP/3, with the examples of the RFCs.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { VedetteError } from '../../../src/core/base/errors.ts';
import { encodeFrame, type Frame, FrameReader } from '../../../src/core/base/net/http3/frames.ts';
import { decodeHuffman } from '../../../src/core/base/net/http3/huffman.ts';
import { decodeHeaders, encodeHeaders } from '../../../src/core/base/net/http3/qpack.ts';
import { readVarint, varint } from '../../../src/core/base/net/http3/varint.ts';
import { createMessageReader, writeMessage } from '../../../web/src/stream/message-frames.ts';
import { fc } from '../../support/fast-check.ts';

const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');

test('integers of variable length are those of RFC 9000', () => {
  const examples = { '25': 37, '7bbd': 15_293, '9d7f3e7d': 494_878_333 };
  for (const [bytes, value] of Object.entries(examples))
    assert.deepEqual(readVarint(hex(bytes)), { value, end: bytes.length / 2 });
  for (const value of [0, 63, 64, 16_383, 16_384, 2 ** 30 - 1, 2 ** 30, Number.MAX_SAFE_INTEGER])
    assert.equal(readVarint(varint(value))?.value, value);
  assert.equal(readVarint(hex('9d7f')), null);
});

test('Huffman codes are those of RFC 7541', () => {
  assert.equal(decodeHuffman(hex('f1e3 c2e5 f23a 6ba0 ab90 f4ff')), 'www.example.com');
  assert.equal(decodeHuffman(hex('9d29 ad17 1863 c78f 0b97 c8e9 ae82 ae43 d3')), 'https://www.example.com');
  assert.equal(
    decodeHuffman(
      hex(
        '94e7 821d d7f2 e6c7 b335 dfdf cd5b 3960 d5af 2708 7f36 72c1 ab27 0fb5 291f 9587 3160 65c0 03ed 4ee5 b106 3d50 07',
      ),
    ),
    'foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1',
  );
  for (const invalid of ['00ff ffff ff', 'ffff ffff', 'f1e3 c2e5 f23a 6ba0 ab90 f400'])
    assert.throws(() => decodeHuffman(hex(invalid)), VedetteError);
});

test('headers are read as in RFC 9204, and those that need the dynamic table are refused', () => {
  assert.deepEqual(Object.fromEntries(decodeHeaders(hex('0000 510b 2f69 6e64 6578 2e68 746d 6c'))), {
    ':path': '/index.html',
  });
  const headers = { ':method': 'CONNECT', ':path': `/${'x'.repeat(300)}`, origin: 'https://a.example' };
  assert.deepEqual(Object.fromEntries(decodeHeaders(encodeHeaders(headers))), headers);
  for (const invalid of [
    '',
    '00',
    '0381 10 11',
    '0000 80',
    '0000 10',
    '0000 00',
    '0000 51ff ffff ffff ffff',
    '0000 5105 2f',
    `0000 517f ${'80'.repeat(150)} 00`,
  ])
    assert.throws(() => decodeHeaders(hex(invalid)), VedetteError);
});

test('frames and messages arrive complete, wherever the network cuts them', () => {
  const sizes = fc.array(fc.tuple(fc.nat(1), fc.constantFrom(0, 1, 63, 64, 300, 20_000)), { maxLength: 5 });
  fc.assert(
    fc.property(sizes, fc.array(fc.integer({ min: 1, max: 5_000 }), { minLength: 1 }), (all, cuts) => {
      const sent = all.map(([type, size]) => ({ type, payload: Buffer.alloc(size, 'é') }));
      const bytes = Buffer.concat(sent.map(({ type, payload }) => encodeFrame(type, payload)));
      const reader = new FrameReader(20_000);
      const pageReader = createMessageReader();
      const received: Frame[] = [];
      const messages: (string | Uint8Array)[] = [];
      for (let at = 0, cut = 0; at < bytes.length; cut++) {
        const end = at + (cuts[cut % cuts.length] ?? 1);
        received.push(...reader.read(bytes.subarray(at, end)));
        messages.push(...pageReader(bytes.subarray(at, end)));
        at = end;
      }
      assert.deepEqual(
        received.map(({ type, payload }) => ({ type, payload: Buffer.from(payload) })),
        sent,
      );
      assert.deepEqual(
        messages.map((message) => (typeof message === 'string' ? message : Buffer.from(message))),
        sent.map(({ type, payload }) => (type === 0 ? new TextDecoder().decode(payload) : payload)),
      );
    }),
    { numRuns: 100 },
  );
  assert.deepEqual(createMessageReader()(writeMessage('{"é":1}')), ['{"é":1}']);
  assert.throws(() => new FrameReader(100).read(encodeFrame(0, new Uint8Array(101))), VedetteError);
});

test.run();
