import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { crc32c as nativeCrc32c, isNative } from '../../../src/actors/base/stores/native-functions.ts';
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
  for (const [bytes, expected] of vectors) {
    assert.is(crc32c(bytes), expected);
    assert.is(nativeCrc32c(bytes), expected);
  }
});

test('the native implementation equals the reference for any bytes, offset and seed', () => {
  process.stdout.write(`# ${isNative ? 'native' : 'TypeScript only: the addon is not built'}\n`);
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), fc.nat(20), fc.nat(0xffffffff), (bytes, skip, seed) => {
      const part = bytes.subarray(Math.min(skip, bytes.length));
      assert.is(nativeCrc32c(part, seed), crc32c(part, seed));
      const half = part.length >> 1;
      assert.is(crc32c(part.subarray(half), crc32c(part.subarray(0, half), seed)), crc32c(part, seed));
    }),
  );
});

test('the native implementation equals the reference for long inputs, which it processes in larger blocks', () => {
  const bytes = Uint8Array.from({ length: 20_000 }, (_, at) => (at * 2_654_435_761) >>> 24);
  for (const length of [1_343, 1_344, 4_031, 4_032, 4_033, 4_096, 8_063, 8_064, 8_071, 20_000]) {
    const part = bytes.subarray(20_000 - length);
    assert.is(nativeCrc32c(part, length), crc32c(part, length), `${length} bytes`);
  }
});

test.run();
