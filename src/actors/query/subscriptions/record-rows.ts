// Turns records of samples into rows, because subscribers know only frames.
//
// A record may have any of its schema's series, each at its own time. Rows of the whole schema could be a million gaps for a thousand samples,
// and a schema for each set of series would never be used twice. So a sparse record is cut into fixed slices of its schema:
//
//   dense:   | 0 1 2 3 4 5 6 7 8 9 …                           1023 |     one frame
//   sparse:  | 0 … 7 | 8 … 15 | …                       | 1016 … 1023 |     a frame for each slice that has a sample
//
// Invariants
//   1. Each measured sample of a wanted series is in one piece, and each row has at least one.
//   2. The pieces have at most `SLICE_SERIES` values for each sample, gaps included.
//   3. The schemas of the pieces depend only on the schema of the record, not on its samples.
import { cached } from '../../../core/base/cached.ts';
import { groupBy } from '../../../core/base/collections.ts';
import type { SampleRecord, Schema, SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { InternSchema } from '../../../core/data/model/frame-check.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { isMeasured, timeAt } from '../../../core/data/series/sample-record.ts';
import { pack } from '../../../core/data/model/series-codec.ts';
import type { Piece } from './feed.ts';

/** A row of this many values is about as large as the rest of a frame, so narrower slices would save little. */
const SLICE_SERIES = 8;

/** The wanted series of a schema. */
interface Wanted {
  readonly series: readonly SeriesDefinition[];
  /** For each column of the schema, its position in `series`, or -1. */
  readonly places: Int32Array;
  /** The schemas are made when they are first needed. */
  whole: Schema | null;
  readonly slices: Map<number, Schema>;
}

export interface RecordRows {
  /** True if the schema has a wanted series. */
  wants(schema: Schema): boolean;
  piecesOf(record: SampleRecord): Piece[];
}

export function createRecordRows(isWanted: (series: SeriesDefinition) => boolean, intern: InternSchema): RecordRows {
  const bySchema = new WeakMap<Schema, Wanted | 'none'>();

  function choose(schema: Schema): Wanted | 'none' {
    const series: SeriesDefinition[] = [];
    const places = Int32Array.from(schema.series, (one) => (isWanted(one) ? series.push(one) - 1 : -1));
    if (series.length === 0) return 'none';
    return { series, places, whole: series.length === places.length ? schema : null, slices: new Map() };
  }

  function piecesOf(record: SampleRecord): Piece[] {
    const wanted = cached(bySchema, record.schema, choose);
    if (wanted === 'none') return [];
    const { series, places } = wanted;
    const { columns, values } = record;
    const placeOf = (at: number): number => places[columns[at] ?? 0] ?? -1;
    const kept: number[] = [];
    for (let at = 0; at < values.length; at++) if (placeOf(at) >= 0 && isMeasured(values[at] ?? 0)) kept.push(at);
    if (kept.length === 0) return [];
    if (timesOf(record, kept).length * series.length <= SLICE_SERIES * kept.length)
      return [pieceOf(record, kept, (wanted.whole ??= intern(series)), placeOf)];

    const bySlice = groupBy(kept, (at) => placeOf(at) - (placeOf(at) % SLICE_SERIES));
    return Array.from(bySlice, ([first, some]) => {
      const schema = cached(wanted.slices, first, () => intern(series.slice(first, first + SLICE_SERIES)));
      return pieceOf(record, some, schema, (at) => placeOf(at) - first);
    });
  }

  return { wants: (schema) => cached(bySchema, schema, choose) !== 'none', piecesOf };
}

/** The times of the samples at these ascending positions, each once. */
function timesOf(record: SampleRecord, samples: readonly number[]): Millis[] {
  const times: Millis[] = [];
  for (const at of samples) if (timeAt(record, at) !== times.at(-1)) times.push(timeAt(record, at));
  return times;
}

function pieceOf(
  record: SampleRecord,
  samples: readonly number[],
  schema: Schema,
  columnOf: (sample: number) => number,
): Piece {
  const timestamps = timesOf(record, samples);
  const values = new Float64Array(timestamps.length * schema.series.length).fill(Number.NaN);
  let row = 0;
  for (const at of samples) {
    if (timeAt(record, at) !== timestamps[row]) row++;
    values[columnOf(at) * timestamps.length + row] = record.values[at] ?? Number.NaN;
  }
  return { host: record.host, schema, timestamps, packed: pack(values), isPartial: true };
}
