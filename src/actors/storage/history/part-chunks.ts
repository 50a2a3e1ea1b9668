// The host entries of a part on their way to the child process. A read of the log often gives one small entry, and a schema can be much larger than
// its samples. So host entries travel in large chunks, and each schema only in the first chunk that needs it.
import { assert } from '../../../core/base/assert.ts';
import { cached } from '../../../core/base/cached.ts';
import type { Schema, SeriesKind } from '../../../core/data/model/frame.ts';
import { type HostEntry, isRecord, timesOf, valueCountOf } from '../../../core/data/history/host-entries.ts';
import { labelsText, TextDefinition } from '../../../core/data/history/definitions.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { pack } from '../../../core/data/model/series-codec.ts';
import { doing } from '../../../streams/activity.ts';
import type { RowSource } from './history-store.ts';

/** A schema as two texts. They take a fraction of the time and memory that its objects do. */
interface SchemaTexts {
  readonly hash: string;
  /** JSON: the metric, unit and kind of each series. */
  readonly metrics: string;
  /** A line for each series, as it is stored. */
  readonly labels: string;
}

/** Host entries as a few arrays. Copying those to another process is many times quicker than copying thousands of objects. */
export interface PartChunk {
  readonly schemas: readonly SchemaTexts[];
  /** For each entry. */
  readonly hosts: readonly HostId[];
  /** `HEAD` numbers for each entry: the place of its schema among those of the part, 1 for a record, and its counts of times and values. */
  readonly heads: Uint32Array;
  /** The times and then the values of each entry. */
  readonly numbers: Float64Array;
  /** The columns of each record. */
  readonly columns: Uint16Array;
  /** The times of the oldest and the newest sample. */
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

const HEAD = 4;
/** The size of a host entry without its values, in a message. */
const ENTRY_BYTES = 100;

export const valuesIn = ({ heads }: PartChunk): number =>
  heads.reduce((sum, count, at) => (at % HEAD === HEAD - 1 ? sum + count : sum), 0);

function chunkOf(
  schemas: readonly SchemaTexts[],
  entries: readonly HostEntry[],
  places: ReadonlyMap<string, number>,
): PartChunk {
  const heads = new Uint32Array(HEAD * entries.length);
  const numbers = new Float64Array(entries.reduce((sum, one) => sum + timesOf(one).length + valueCountOf(one), 0));
  const bytes = new Uint8Array(numbers.buffer);
  const columns = new Uint16Array(entries.reduce((sum, one) => sum + (isRecord(one) ? one.columns.length : 0), 0));
  let fromMs = Number.POSITIVE_INFINITY;
  let toMs = 0;
  let numberAt = 0;
  let columnAt = 0;
  for (const [at, entry] of entries.entries()) {
    const times = timesOf(entry);
    const count = valueCountOf(entry);
    heads.set([places.get(entry.schema.hash) ?? 0, Number(isRecord(entry)), times.length, count], HEAD * at);
    fromMs = Math.min(fromMs, times[0] ?? fromMs);
    toMs = Math.max(toMs, times[times.length - 1] ?? toMs);
    numbers.set(times, numberAt);
    numberAt += times.length;
    if (isRecord(entry)) {
      numbers.set(entry.values, numberAt);
      columns.set(entry.columns, columnAt);
      columnAt += count;
    } else bytes.set(entry.packed, 8 * numberAt);
    numberAt += count;
  }
  return { schemas, hosts: entries.map(({ host }) => host), heads, numbers, columns, fromMs, toMs };
}

export async function* chunksOf(rows: RowSource): AsyncIterable<PartChunk> {
  const places = new Map<string, number>();
  const schemas: SchemaTexts[] = [];
  const entries: HostEntry[] = [];
  let bytes = 0;
  for (let next = await rows(); next !== null; next = await rows())
    for (const entry of next) {
      doing('history');
      const { hash, series } = entry.schema;
      if (!places.has(hash)) {
        const metrics = JSON.stringify(series.map(({ metric, unit, kind }) => [metric, unit, kind]));
        const labels = series.map(labelsText).join('\n');
        schemas.push({ hash, metrics, labels });
        places.set(hash, places.size);
        bytes += metrics.length + labels.length;
      }
      entries.push(entry);
      bytes += ENTRY_BYTES + 8 * valueCountOf(entry);
      if (bytes < limits.history.chunkBytes) continue;
      yield chunkOf(schemas.splice(0), entries.splice(0), places);
      bytes = 0;
    }
  if (entries.length > 0) yield chunkOf(schemas, entries, places);
}

/** @param chunks all chunks of a part, in order. The schemas of the result have no keys. */
export function entriesOf(chunks: readonly PartChunk[]): HostEntry[] {
  const known: Schema[] = [];
  const names = new Map<string, string>();
  const shared = (name: string) => cached(names, name, () => name);
  return chunks.flatMap(({ schemas, hosts, heads, numbers, columns }) => {
    for (const { hash, metrics, labels } of schemas) {
      const lines = labels.split('\n');
      const series = (JSON.parse(metrics) as readonly [string, string, SeriesKind][]).map(
        ([metric, unit, kind], at) => new TextDefinition(shared(metric), lines[at] ?? '{}', unit, kind),
      );
      known.push({ hash, series, keys: [] });
    }
    let numberAt = 0;
    let columnAt = 0;
    const take = (count = 0) => numbers.subarray(numberAt, (numberAt += count));
    return hosts.map((host, at): HostEntry => {
      const schema = known[heads[HEAD * at] ?? 0];
      assert(schema !== undefined, 'an entry has come before its schema');
      const times = take(heads[HEAD * at + 2]);
      const values = take(heads[HEAD * at + 3]);
      if (heads[HEAD * at + 1] === 0) return { host, schema, timestamps: Array.from(times), packed: pack(values) };
      return { host, schema, times, columns: columns.subarray(columnAt, (columnAt += values.length)), values };
    });
  });
}
