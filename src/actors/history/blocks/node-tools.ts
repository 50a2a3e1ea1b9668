// The tools for blocks in Node.js.
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { BlockTools } from '../../../core/blocks/format.ts';
import { unpackColumn } from '../../../core/blocks/unpack-column.ts';
import { crc32c } from '../../stores/native-functions.ts';

export const blockTools: BlockTools = {
  crc32c,
  unpack: unpackColumn,
  deflate: (bytes) => deflateRawSync(bytes),
  inflate: (bytes, maxOutputLength) => inflateRawSync(bytes, { maxOutputLength }),
};
