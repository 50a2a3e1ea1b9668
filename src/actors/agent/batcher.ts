// Builds the batches of one session from the queued rows. Consecutive rows with the same schema (list of series) share a frame: one message
// with their times and values. A schema is announced in the first batch that uses it. All but the last one are retired with their batch, so
// a session can see any number of them.
import type { vedette } from '../../core/proto.ts';
import { seriesBytes, seriesToProto } from '../../core/series-codec.ts';
import type { SampleQueue } from '../stores/queue.ts';
import { decodeRow, type SchemaTable } from './schema-table.ts';

export interface OutgoingBatch {
  readonly batch: vedette.v1.IBatch;
  /** The sequence of the batch's last row: its position in the queue. */
  readonly throughSequence: number;
  readonly rows: number;
}

export interface Batcher {
  /** The next batch of this session; null if no row is left. */
  next(): OutgoingBatch | null;
  /** True if the queue has rows that are not in a batch of this session yet. */
  readonly backlog: boolean;
}

interface Row {
  readonly timestamp: number;
  readonly packed: Uint8Array;
}

export interface BatcherLimits {
  readonly batchRowsMax: number;
  readonly batchBytesMax: number;
}

/** Starts with the oldest row in the queue. @param lostRow called with the sequence of each row whose schema is no longer known. */
export function createBatcher(
  queue: SampleQueue,
  schemas: SchemaTable,
  { batchRowsMax, batchBytesMax }: BatcherLimits,
  lostRow: (sequence: number) => void,
): Batcher {
  const announced = new Set<number>();
  let nextRow = queue.firstSequence;
  let batchSequence = 0;

  return {
    get backlog() {
      return nextRow < queue.nextSequence;
    },
    next() {
      nextRow = Math.max(nextRow, queue.firstSequence);
      const records = queue.readFrom(nextRow, batchBytesMax).slice(0, batchRowsMax);
      if (records.length === 0) {
        // The newest records may have been dropped with a damaged file.
        nextRow = queue.nextSequence;
        return null;
      }
      const announcements: vedette.v1.ISchema[] = [];
      const frames: vedette.v1.IHostFrame[] = [];
      let rows: Row[] = [];
      let schema = 0;
      let [taken, schemaBytes] = [0, 0];
      const flush = () => {
        if (rows.length > 0) frames.push(frameOf(schema, rows));
        rows = [];
      };
      for (const { record, sequence } of records) {
        if (schemaBytes >= batchBytesMax) break;
        taken++;
        nextRow = sequence + 1;
        const queued = decodeRow(record);
        const previous = rows.at(-1);
        // Times must increase within a frame, but the clock may have been set back between two samples.
        if (queued.schemaId !== schema || (previous !== undefined && queued.timestampMs <= previous.timestamp)) flush();
        schema = queued.schemaId;
        const series = schemas.get(schema);
        if (series === undefined) {
          lostRow(sequence);
          continue;
        }
        rows.push({ timestamp: queued.timestampMs, packed: queued.packed });
        if (announced.has(schema)) continue;
        announced.add(schema);
        announcements.push({ schemaId: schema, series: series.map(seriesToProto) });
        schemaBytes += seriesBytes(series);
      }
      flush();
      const retiredSchemaIds = [...announced].filter((id) => id !== schema);
      for (const id of retiredSchemaIds) announced.delete(id);
      batchSequence++;
      return {
        batch: { sequence: batchSequence, frames, schemas: announcements, retiredSchemaIds },
        throughSequence: nextRow - 1,
        rows: taken,
      };
    },
  };
}

/** Stores the values by series: series s of row r is at s × rows + r. */
function frameOf(schemaId: number, rows: readonly Row[]): vedette.v1.IHostFrame {
  const timestampsMs = rows.map((row) => row.timestamp);
  const [first] = rows;
  if (rows.length === 1 && first !== undefined) return { schemaId, timestampsMs, packed: first.packed };
  const seriesCount = (first?.packed.length ?? 0) / 8;
  const packed = new Uint8Array(seriesCount * rows.length * 8);
  rows.forEach((row, r) => {
    for (let s = 0; s < seriesCount; s++) {
      packed.set(row.packed.subarray(s * 8, s * 8 + 8), (s * rows.length + r) * 8);
    }
  });
  return { schemaId, timestampsMs, packed };
}
