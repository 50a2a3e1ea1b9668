// The tools for blocks in Node.js.
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { Unpack } from '../../../../core/data/blocks/column.ts';
import type { BlockTools } from '../../../../core/data/blocks/format.ts';
import { unpackColumn } from '../../../../core/data/blocks/unpack-column.ts';
import { crc32c, nativeUnpack } from '../../../base/stores/native-functions.ts';

/** The addon is used for at least this many values. For fewer, the call costs more than it saves. */
const NATIVE_VALUES_MIN = 12;

const unpack: Unpack = (bytes, at, end, into, from, to) =>
  nativeUnpack === null || to - from < NATIVE_VALUES_MIN
    ? unpackColumn(bytes, at, end, into, from, to)
    : nativeUnpack(bytes, at, end, into, from, to);

export const blockTools: BlockTools = {
  crc32c,
  unpack,
  deflate: (bytes) => deflateRawSync(bytes),
  inflate: (bytes, maxOutputLength) => inflateRawSync(bytes, { maxOutputLength }),
};
