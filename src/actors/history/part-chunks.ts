// The host entries of a part on their way to the child process. A read of the log often gives one small entry, and a schema can be much larger than
// its samples. So host entries travel in large chunks, and each schema only in the first chunk that needs it.
import { assert } from '../../core/assert.ts';
import { cached } from '../../core/cached.ts';
import type { Schema, SeriesKind } from '../../core/frame.ts';
import { type HostEntry, timesOf, valueCountOf } from '../../core/history/host-entries.ts';
import { labelsText, TextDefinition } from '../../core/history/definitions.ts';
import type { Millis } from '../../core/ids.ts';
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
  readonly entries: readonly HostEntry[];
  /** The times of their oldest and newest sample. */
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

/** The size of a host entry without its values, in a message. */
const ENTRY_BYTES = 100;

const chunkOf = (schemas: readonly SchemaTexts[], entries: readonly HostEntry[]): PartChunk => ({
  schemas,
  entries,
  fromMs: entries.map(timesOf).reduce((least, times) => Math.min(least, times[0] ?? least), Number.POSITIVE_INFINITY),
  toMs: entries.map(timesOf).reduce((most, times) => Math.max(most, times[times.length - 1] ?? most), 0),
});

export async function* chunksOf(rows: RowSource): AsyncIterable<PartChunk> {
  const sent = new Map<string, Schema>();
  let schemas: SchemaTexts[] = [];
  let entries: HostEntry[] = [];
  let bytes = 0;
  for (let next = await rows(); next !== null; next = await rows())
    for (const entry of next) {
      const schema = cached(sent, entry.schema.hash, (hash) => {
        const { series } = entry.schema;
        const metrics = JSON.stringify(series.map(({ metric, unit, kind }) => [metric, unit, kind]));
        const labels = series.map(labelsText).join('\n');
        schemas.push({ hash, metrics, labels });
        bytes += metrics.length + labels.length;
        return { hash, series: [], keys: [] };
      });
      entries.push({ ...entry, schema });
      bytes += ENTRY_BYTES + 8 * valueCountOf(entry);
      if (bytes < limits.history.chunkBytes) continue;
      yield chunkOf(schemas, entries);
      [schemas, entries, bytes] = [[], [], 0];
    }
  if (entries.length > 0) yield chunkOf(schemas, entries);
}

/** @param chunks all chunks of a part, in order. The schemas of the result have no keys. */
export function entriesOf(chunks: readonly PartChunk[]): HostEntry[] {
  const known = new Map<string, Schema>();
  const names = new Map<string, string>();
  const shared = (name: string) => cached(names, name, () => name);
  return chunks.flatMap(({ schemas, entries }) => {
    for (const { hash, metrics, labels } of schemas) {
      const lines = labels.split('\n');
      const series = (JSON.parse(metrics) as readonly [string, string, SeriesKind][]).map(
        ([metric, unit, kind], at) => new TextDefinition(shared(metric), lines[at] ?? '{}', unit, kind),
      );
      known.set(hash, { hash, series, keys: [] });
    }
    return entries.map((entry) => {
      const schema = known.get(entry.schema.hash);
      assert(schema !== undefined, 'a entry has come before its schema');
      return { ...entry, schema };
    });
  });
}
