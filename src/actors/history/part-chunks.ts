// The blocks of a part on their way to the child process. A read of the log often gives one small entry, and a schema can be much larger than
// its samples. So blocks travel in large chunks, and each schema only in the first chunk that needs it.
import { assert } from '../../core/assert.ts';
import { cached } from '../../core/cached.ts';
import type { Schema } from '../../core/frame.ts';
import { type Block, valueCountOf } from '../../core/history/blocks.ts';
import { limits } from '../../core/limits.ts';
import { seriesBytes } from '../../core/series-codec.ts';
import type { RowSource } from './history-store.ts';

export interface PartChunk {
  /** The series of each new schema as JSON, which takes the broker a fraction of the time that cloning the objects does. */
  readonly schemas: readonly (readonly [hash: string, series: string])[];
  /** Their schemas have only a hash. */
  readonly blocks: readonly Block[];
}

/** The size of a block without its values, in a message. */
const BLOCK_BYTES = 100;

export async function* chunksOf(rows: RowSource): AsyncIterable<PartChunk> {
  const sent = new Map<string, Schema>();
  let schemas: PartChunk['schemas'][number][] = [];
  let blocks: Block[] = [];
  let bytes = 0;
  for (let next = await rows(); next !== null; next = await rows())
    for (const block of next) {
      const schema = cached(sent, block.schema.hash, (hash) => {
        schemas.push([hash, JSON.stringify(block.schema.series)]);
        bytes += seriesBytes(block.schema.series);
        return { hash, series: [], keys: [] };
      });
      blocks.push({ ...block, schema });
      bytes += BLOCK_BYTES + 8 * valueCountOf(block);
      if (bytes < limits.history.chunkBytes) continue;
      yield { schemas, blocks };
      [schemas, blocks, bytes] = [[], [], 0];
    }
  if (blocks.length > 0) yield { schemas, blocks };
}

/** @param chunks all chunks of a part, in order. The schemas of the result have no keys. */
export function blocksOf(chunks: readonly PartChunk[]): Block[] {
  const known = new Map<string, Schema>();
  return chunks.flatMap(({ schemas, blocks }) => {
    for (const [hash, series] of schemas)
      known.set(hash, { hash, series: JSON.parse(series) as Schema['series'], keys: [] });
    return blocks.map((block) => {
      const schema = known.get(block.schema.hash);
      assert(schema !== undefined, 'a block has come before its schema');
      return { ...block, schema };
    });
  });
}
