// The readers of blocks. Checksums would refuse nearly every input, so here they are always right.
import { blockTools } from '../../src/actors/storage/history/blocks/node-tools.ts';
import { ByteWriter, Malformed, uint32At } from '../../src/core/data/blocks/bytes.ts';
import { type BlockTools, PieceReader } from '../../src/core/data/blocks/format.ts';
import { packColumn } from '../../src/core/data/blocks/pack-column.ts';
import { packRollups, TIMELINE_FIELDS, unpackRollups } from '../../src/core/data/blocks/rollup-chunk.ts';
import { VedetteError } from '../../src/core/base/errors.ts';
import { rollUp } from '../../src/core/data/history/rollup.ts';
import { MINUTE_MS } from '../../src/core/base/text/units.ts';
import { bitsOf, blockOf, columnOf, READERS, readBlocks, readColumn, SMALL_BLOCK } from '../support/blocks.ts';
import type { Draws } from './draws.ts';
import { ofBytes, ofValues, type Parser } from './fuzz.ts';
import { mutateBytes } from './mutate.ts';

const COUNT = 40;
const valuesOf = (valueAt: (at: number) => number) => Float64Array.from({ length: COUNT }, (_, at) => valueAt(at));
const COLUMNS = [
  valuesOf((at) => 15_000 * at),
  valuesOf((at) => 1000 * at + ((at * at) % 17)),
  valuesOf((at) => ((at * at) % 101) / 100),
  valuesOf((at) => (at % 13 === 5 ? 2 ** 48 - at : 0)),
  valuesOf((at) => (at === 7 ? Number.NaN : at >> 4)),
  valuesOf(Math.sqrt),
];

/** @param results of each reader; null if it has refused the input. */
function compare(results: readonly (string | null)[]): void {
  if (results.some((result) => result !== results[0])) throw new Error('the readers in C++ and in TypeScript differ');
  if (results[0] === null) throw new VedetteError('DATA_LOSS', 'the input is malformed');
}

const times = valuesOf((at) => 7_000 * at);
const rollups = rollUp({ times, values: times }, MINUTE_MS);

/** The timeline, and after it the chunk. */
function rollupChunkOf(values: Float64Array): Uint8Array {
  const out = new ByteWriter();
  for (const field of TIMELINE_FIELDS) packColumn(out, rollups[field]);
  packRollups(out, rollUp({ times, values }, MINUTE_MS), 0, rollups.counts.length);
  out.uint32(0);
  return out.written();
}

function readRollups(bytes: Uint8Array): void {
  const results = READERS.map((unpack) => {
    const input = new PieceReader(bytes, 0, bytes.length, unpack);
    try {
      const into = rollUp({ times, values: times }, MINUTE_MS);
      unpackRollups(input, input, into, 0, into.counts.length);
      return Object.values(into).map(bitsOf).join();
    } catch (error) {
      if (error instanceof Malformed) return null;
      throw error;
    }
  });
  compare(results);
}

/** Texts are not compressed, so that changes reach their parsers. */
const LENIENT: BlockTools = {
  ...blockTools,
  crc32c: (bytes, _seed, _from, to = bytes.length) => uint32At(bytes, to),
  deflate: (bytes) => bytes,
  inflate: (bytes) => bytes,
};
const plain = Buffer.from(blockOf(SMALL_BLOCK, LENIENT));
const directoryAt = plain.indexOf('{"timelines"');

/** Most changes keep the length, because otherwise all offsets are wrong. */
function changedBlock(draws: Draws): Uint8Array {
  if (draws.below(10) === 0) return mutateBytes(draws, [plain]);
  const block = Uint8Array.from(plain);
  for (let left = draws.below(4); left > 0; left--) {
    const at = draws.below(directoryAt);
    block[at] = draws.pick([0, 255, draws.below(256), (block[at] ?? 0) ^ (1 << draws.below(8))]);
  }
  return block;
}

function withDirectory(directory: unknown): Uint8Array {
  const text = Buffer.from(JSON.stringify(directory));
  const end = Buffer.from(plain.subarray(-12));
  end.writeUInt32LE(text.length + 4, 4);
  return Buffer.concat([plain.subarray(0, directoryAt), text, end]);
}

async function readBlock(bytes: Uint8Array, tools: Partial<BlockTools>): Promise<void> {
  const refused = (error: unknown) => {
    if (error instanceof VedetteError && error.code === 'DATA_LOSS') return null;
    throw error instanceof VedetteError ? new Error(`${error.code}: ${error.message}`) : error;
  };
  const results: (string | null)[] = [];
  for (const unpack of READERS) results.push(await readBlocks([bytes], { ...tools, unpack }).then(String, refused));
  compare(results);
}

export const blockParsers: readonly Parser[] = [
  ofBytes('columns of blocks', COLUMNS.map(columnOf), (bytes) =>
    compare(READERS.map((unpack) => readColumn(unpack, bytes, COUNT))),
  ),
  ofBytes('rollups of blocks', COLUMNS.map(rollupChunkOf), readRollups),
  ofValues('directories of blocks', [JSON.parse(plain.subarray(directoryAt, -12).toString())], (directory) =>
    readBlock(withDirectory(directory), LENIENT),
  ),
  {
    name: 'pages and chunks of blocks',
    input: changedBlock,
    parse: (bytes) => readBlock(bytes as Uint8Array, LENIENT),
  },
  ofBytes('compressed blocks', [blockOf(SMALL_BLOCK)], (bytes) => readBlock(bytes, { crc32c: LENIENT.crc32c })),
];
