import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('crc32c');

test('the checksums match the test vectors of RFC 3720, appendix B.4', () => {
  const vectors: [Uint8Array, number][] = [
    [new Uint8Array(32), 0x8a9136aa],
    [new Uint8Array(32).fill(0xff), 0x62a8ab43],
    [Uint8Array.from({ length: 32 }, (_, at) => at), 0x46dd794e],
    [Uint8Array.from({ length: 32 }, (_, at) => 31 - at), 0x113fdb5c],
    [new TextEncoder().encode('123456789'), 0xe3069283],
    [new Uint8Array(0), 0],
  ];
  for (const [bytes, expected] of vectors) assert.is(crc32c(bytes), expected);
});

test('a checksum can be continued over ranges, also from a signed seed and in shared memory', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      const shared = new Uint8Array(new SharedArrayBuffer(bytes.length));
      shared.set(bytes);
      const half = bytes.length >> 1;
      assert.is(crc32c(shared, crc32c(shared, 0, 0, half) | 0, half), crc32c(bytes));
    }),
  );
});

test.run();
