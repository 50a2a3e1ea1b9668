// The window as a store (core/data/series/store.ts). Its index says which columns are wanted, and the chunks of a host have their values.
import { cached } from '../../../../core/base/cached.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import type { Work } from '../../../../core/base/work.ts';
import type { Schema, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { Indexed } from '../../../../core/data/series/series-index.ts';
import { NO_SAMPLES, type TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import type { MemorySeries, SelectedInMemory, StoreQuery, TimeRange } from '../../../../core/data/series/store.ts';
import { listIndexed, type Texts } from '../../../../core/data/series/texts.ts';
import type { Chunk } from './chunk.ts';
import { columnAt, type Places, type SchemaIndex, schemaNumberOf } from './schema-index.ts';

interface HostChunks {
  /** The chunks that overlap a range, in the order in which they were started. */
  chunksIn(range: TimeRange): readonly Chunk[];
  readonly newest: Millis;
  readonly floor: Millis | null;
}

export interface WindowContents {
  readonly hosts: ReadonlyMap<HostId, HostChunks>;
  readonly index: SchemaIndex;
}

/** A schema that has rows of the query's hosts in its range. */
interface UsedSchema {
  readonly schema: Schema;
  readonly hosts: HostId[];
  readonly wanted: { readonly column: number; readonly indexed: Indexed<Places> }[];
}

class UsedSchemas {
  readonly ofHost = new Map<HostId, UsedSchema[]>();
  readonly #byNumber = new Map<number, UsedSchema>();
  readonly #index: SchemaIndex;

  constructor(index: SchemaIndex) {
    this.#index = index;
  }

  get isEmpty(): boolean {
    return this.#byNumber.size === 0;
  }

  add(host: HostId, { schema, schemaNumber }: Chunk): void {
    let used = this.#byNumber.get(schemaNumber);
    if (used?.schema !== schema) this.#byNumber.set(schemaNumber, (used = { schema, hosts: [], wanted: [] }));
    if (used.hosts.at(-1) === host) return;
    used.hosts.push(host);
    cached(this.ofHost, host, () => []).push(used);
  }

  /** A schema that has left the window during a pause may have passed its number on to another one. */
  at(place: number): UsedSchema | undefined {
    const number = schemaNumberOf(place);
    const used = this.#byNumber.get(number);
    return used !== undefined && used.schema === this.#index.schemaOf(number) ? used : undefined;
  }
}

function* findUsed({ hosts, index }: WindowContents, query: StoreQuery): Work<UsedSchemas> {
  const used = new UsedSchemas(index);
  for (const host of query.hosts) {
    const chunks = hosts.get(host)?.chunksIn(query) ?? [];
    for (const chunk of chunks) used.add(host, chunk);
    yield 50 + 10 * chunks.length;
  }
  return used;
}

/** @param current a snapshot may replace the contents during a query. The series are then found in the old ones, and read from the new ones. */
export function* selectFromWindow(current: () => WindowContents, query: StoreQuery): Work<SelectedInMemory> {
  const contents = current();
  const known = new Set(query.hosts.filter((host) => contents.hosts.has(host)));
  const used = (yield* contents.index.hasAny(query.wanted))
    ? yield* findUsed(contents, query)
    : new UsedSchemas(contents.index);
  if (!used.isEmpty)
    yield* contents.index.visit(query.wanted, ({ places }, indexed) => {
      for (const place of places) used.at(place)?.wanted.push({ column: columnAt(place), indexed });
    });
  return {
    seriesOf(host) {
      const found = new Map<Indexed<Places>, RowSeries>();
      const rows = () => current().hosts.get(host);
      for (const { schema, wanted } of used.ofHost.get(host) ?? [])
        for (const { column, indexed } of wanted) {
          let series = found.get(indexed);
          if (series === undefined)
            found.set(indexed, (series = new RowSeries(schema.series[column] as SeriesDefinition, rows)));
          series.columns.set(schema.hash, column);
        }
      return [...found.values()];
    },
    floorOf(host) {
      const rows = current().hosts.get(host);
      // The shard has moved to another broker.
      return rows === undefined && known.has(host) ? Number.POSITIVE_INFINITY : (rows?.floor ?? null);
    },
  };
}

export function* listFromWindow(contents: WindowContents, query: StoreQuery, texts: Texts): Work<void> {
  if (texts.listed === 'instance' && !(yield* contents.index.hasAny(query.wanted))) return;
  const hasRows = (host: HostId) => (contents.hosts.get(host)?.chunksIn(query).length ?? 0) > 0;
  const unlisted = new Set(query.hosts.filter((host) => texts.lacksHost(host) && hasRows(host)));
  // Most shards add nothing to the list, so their chunks are not looked at.
  let used: UsedSchemas | undefined;
  function* someHost({ series }: Indexed<Places>, visit: (host: HostId) => boolean): Work<void> {
    const schemas = (used ??= yield* findUsed(contents, query));
    const isEnough = (place: number) => schemas.at(place)?.hosts.some(visit) === true;
    if (schemas.isEmpty || series.some(({ places }) => places.some(isEnough))) return;
    yield series.reduce((sum, { places }) => sum + 2 * places.length, 0);
  }
  yield* listIndexed({ index: contents.index.definitions, unlisted, someHost }, query.wanted, texts);
}

class RowSeries implements MemorySeries {
  readonly definition: SeriesDefinition;
  /** Its column in each schema, by the schema's hash. */
  readonly columns = new Map<string, number>();
  readonly #rows: () => HostChunks | undefined;

  constructor(definition: SeriesDefinition, rows: () => HostChunks | undefined) {
    this.definition = definition;
    this.#rows = rows;
  }

  get newestMs(): Millis {
    return this.#rows()?.newest ?? Number.NEGATIVE_INFINITY;
  }

  read(range: TimeRange): TimesAndValues {
    const chunks = this.#rows()
      ?.chunksIn(range)
      .filter((chunk) => this.columns.has(chunk.schema.hash));
    if (chunks === undefined || chunks.length === 0) return NO_SAMPLES;
    const rowCount = chunks.reduce((sum, { rows }) => sum + rows, 0);
    const both = new Float64Array(2 * rowCount);
    let at = 0;
    for (const chunk of chunks) {
      chunk.copyTimes(both, at);
      chunk.copyValues(this.columns.get(chunk.schema.hash) ?? 0, chunk.rows, both, rowCount + at);
      at += chunk.rows;
    }
    return samplesIn(both, range);
  }
}

/** Keeps the rows of the range that have a value. @param both all times, and then all values. It is changed. */
function samplesIn(both: Float64Array, { startMs, endMs }: TimeRange): TimesAndValues {
  const rowCount = both.length / 2;
  let count = 0;
  let lastMs = Number.NEGATIVE_INFINITY;
  let isAscending = true;
  for (let row = 0; row < rowCount; row++) {
    const time = both[row] as number;
    const value = both[rowCount + row] as number;
    if (time < startMs || time > endMs || Number.isNaN(value)) continue;
    if (time <= lastMs) isAscending = false;
    lastMs = time;
    both[rowCount + count] = value;
    both[count++] = time;
  }
  const samples = { times: both.subarray(0, count), values: both.subarray(rowCount, rowCount + count) };
  return isAscending ? samples : inOrder(samples);
}

/** Of two samples of the same time, the one that was applied later counts. */
function inOrder({ times, values }: TimesAndValues): TimesAndValues {
  const latest = new Map(Array.from(times, (time, at) => [time, values[at] ?? 0]));
  const sorted = [...latest].sort(([a], [b]) => a - b);
  return {
    times: Float64Array.from(sorted, ([time]) => time),
    values: Float64Array.from(sorted, ([, value]) => value),
  };
}
