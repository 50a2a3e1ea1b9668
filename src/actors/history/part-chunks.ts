// The blocks of a part on their way to the child process. A read of the log often gives one small entry, and a schema can be much larger than
// its samples. So blocks travel in large chunks, and each schema only in the first chunk that needs it.
import { assert } from '../../core/assert.ts';
import { cached } from '../../core/cached.ts';
import type { Schema, SeriesKind } from '../../core/frame.ts';
import { type Block, valueCountOf } from '../../core/history/blocks.ts';
import { labelsText, TextDefinition } from '../../core/history/definitions.ts';
import { limits } from '../../core/limits.ts';
import type { RowSource } from './history-store.ts';

/** A schema as two texts. They take a fraction of the time and memory that its objects do. */
interface SchemaTexts {
  readonly hash: string;
  /** JSON: the metric, unit and kind of each series. */
  readonly metrics: string;
  /** A line for each series, as it is stored. */
  readonly labels: string;
}

export interface PartChunk {
  readonly schemas: readonly SchemaTexts[];
  /** Their schemas have only a hash. */
  readonly blocks: readonly Block[];
}

/** The size of a block without its values, in a message. */
const BLOCK_BYTES = 100;

export async function* chunksOf(rows: RowSource): AsyncIterable<PartChunk> {
  const sent = new Map<string, Schema>();
  let schemas: SchemaTexts[] = [];
  let blocks: Block[] = [];
  let bytes = 0;
  for (let next = await rows(); next !== null; next = await rows())
    for (const block of next) {
      const schema = cached(sent, block.schema.hash, (hash) => {
        const { series } = block.schema;
        const metrics = JSON.stringify(series.map(({ metric, unit, kind }) => [metric, unit, kind]));
        const labels = series.map(labelsText).join('\n');
        schemas.push({ hash, metrics, labels });
        bytes += metrics.length + labels.length;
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
  const names = new Map<string, string>();
  const shared = (name: string) => cached(names, name, () => name);
  return chunks.flatMap(({ schemas, blocks }) => {
    for (const { hash, metrics, labels } of schemas) {
      const lines = labels.split('\n');
      const series = (JSON.parse(metrics) as readonly [string, string, SeriesKind][]).map(
        ([metric, unit, kind], at) => new TextDefinition(shared(metric), lines[at] ?? '{}', unit, kind),
      );
      known.set(hash, { hash, series, keys: [] });
    }
    return blocks.map((block) => {
      const schema = known.get(block.schema.hash);
      assert(schema !== undefined, 'a block has come before its schema');
      return { ...block, schema };
    });
  });
}
