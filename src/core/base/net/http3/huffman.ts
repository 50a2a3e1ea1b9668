// Decodes the Huffman code of HTTP headers (RFC 7541, appendix B). The code is canonical: codes of the same length count up, in the order
// of their bytes. So all codes follow from their lengths.
import { invalidArgument } from '../../errors.ts';

// biome-ignore format: otherwise each number is on a line of its own
const CODE_LENGTHS = [
  13,23,28,28,28,28,28,28,28,24,30,28,28,30,28,28,28,28,28,28,28,28,30,28,28,28,28,28,28,28,28,28,
  6,10,10,12,13,6,8,11,10,10,8,11,8,6,6,6,5,5,5,6,6,6,6,6,6,6,7,8,15,6,12,10,
  13,6,7,7,7,7,7,7,7,7,7,7,7,7,7,7,7,7,7,7,7,7,7,7,8,7,8,13,19,13,14,6,
  15,5,6,5,6,5,6,6,6,5,7,7,6,6,6,5,6,7,6,5,5,6,7,7,7,7,7,15,11,14,13,28,
  20,22,20,20,22,22,22,23,22,23,23,23,23,23,24,23,24,24,22,23,24,23,23,23,23,21,22,23,22,23,23,24,
  22,21,20,22,22,23,23,21,23,22,22,24,21,22,23,23,21,21,22,21,23,22,23,23,20,22,22,22,23,22,22,23,
  26,26,20,19,22,23,22,25,26,26,26,27,27,26,24,25,19,21,26,27,27,26,27,24,21,21,26,26,28,27,27,27,
  20,24,20,21,22,21,21,23,22,22,25,25,24,24,26,23,26,27,26,26,27,27,27,27,27,28,27,27,27,27,27,26,
];
const LONGEST = 30;
const PADDING_MAX = 7;

/** For each length: its first code, and the bytes of its codes in order. */
const LENGTHS: { readonly firstCode: number; readonly bytes: readonly number[] }[] = [];
for (let length = 0, code = 0; length <= LONGEST; length++) {
  const bytes = CODE_LENGTHS.flatMap((codeLength, byte) => (codeLength === length ? [byte] : []));
  LENGTHS.push({ firstCode: code, bytes });
  code = (code + bytes.length) * 2;
}

/** @throws VedetteError INVALID_ARGUMENT */
export function decodeHuffman(encoded: Uint8Array): string {
  let text = '';
  let code = 0;
  let length = 0;
  for (const byte of encoded) {
    for (let bit = 7; bit >= 0; bit--) {
      code = code * 2 + ((byte >> bit) & 1);
      length++;
      const found = LENGTHS[length]?.bytes[code - (LENGTHS[length]?.firstCode ?? 0)];
      if (found !== undefined) {
        text += String.fromCharCode(found);
        code = 0;
        length = 0;
      } else if (length >= LONGEST) throw invalidArgument('headers', 'a header has an invalid Huffman code');
    }
  }
  // The rest of the last byte is filled with ones.
  if (length > PADDING_MAX || code !== 2 ** length - 1)
    throw invalidArgument('headers', 'a header ends within a Huffman code');
  return text;
}
