// The newest sample of each series of one host, for conflation.ts. The host reports in partial rows, so a newer row replaces only the samples
// of the series that it has.
import { cached } from '../../../core/base/cached.ts';
import type { Schema } from '../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { pack, unpack } from '../../../core/data/model/series-codec.ts';
import type { Piece } from './feed.ts';

/** The size of a row without its values. */
export const ROW_BYTES = 96;

interface Row {
  readonly time: Millis;
  readonly values: Float64Array;
  samples: number;
  /** True once it has lost a sample, and was counted as skipped. */
  isCut: boolean;
}

interface SchemaRows {
  readonly schema: Schema;
  readonly byTime: Map<Millis, Row>;
  /** For each column, the row that has its sample. */
  readonly holders: (Row | undefined)[];
}

export class NewestSamples {
  bytes = 0;
  readonly #host: HostId;
  readonly #bySchema = new Map<string, SchemaRows>();

  constructor(host: HostId) {
    this.#host = host;
  }

  /** Adds one row of a piece. @returns the number of rows that have lost their first sample by that. */
  put({ schema, timestamps, packed }: Piece, at: number): number {
    const { length } = schema.series;
    const { byTime, holders } = cached(this.#bySchema, schema.hash, () => ({
      schema,
      byTime: new Map(),
      holders: new Array<Row | undefined>(length).fill(undefined),
    }));
    const [time, values, rowBytes] = [timestamps[at] ?? 0, unpack(packed), ROW_BYTES + 8 * length];
    let row = byTime.get(time);
    let cut = 0;
    let isLate = false;
    for (let column = 0; column < length; column++) {
      const value = values[column * timestamps.length + at] ?? Number.NaN;
      if (Number.isNaN(value)) continue;
      const holder = holders[column];
      if (holder !== undefined && holder.time > time) {
        isLate = true;
        continue;
      }
      if (row === undefined) {
        row = { time, values: new Float64Array(length).fill(Number.NaN), samples: 0, isCut: false };
        byTime.set(time, row);
        this.bytes += rowBytes;
      }
      row.values[column] = value;
      if (holder === row) continue;
      holders[column] = row;
      row.samples++;
      if (holder === undefined) continue;
      holder.values[column] = Number.NaN;
      if (!holder.isCut) cut++;
      holder.isCut = true;
      if (--holder.samples > 0) continue;
      byTime.delete(holder.time);
      this.bytes -= rowBytes;
    }
    return cut + Number(isLate);
  }

  /** Single rows, oldest first. A series may be in several schemas, and its newest sample must come last. */
  rows(): Piece[] {
    const host = this.#host;
    return [...this.#bySchema.values()]
      .flatMap(({ schema, byTime }) => Array.from(byTime.values(), (row) => ({ schema, row })))
      .sort((a, b) => a.row.time - b.row.time)
      .map(({ schema, row }) => ({ host, schema, timestamps: [row.time], packed: pack(row.values), isPartial: true }));
  }
}
