// Builds the batches of one session from the queued rows. Consecutive rows with the same schema (list of series) share a frame: one message
// with their times and values. A schema is announced in the first batch that uses it. All but the last one are retired with their batch, so
// a session can see any number of them.
import type { vedette } from '../../../core/data/proto/proto.ts';
import { seriesBytes } from '../../../core/data/model/series-codec.ts';
import type { SampleQueue } from '../../base/stores/queue/queue.ts';
import type { KnownSchema } from '../schema-changes.ts';
import { decodeRow, type SchemaTable } from '../schema-table.ts';
import { createSessionEncoder, type Row, type SessionEncoder } from './session-encoder.ts';

export interface OutgoingBatch {
  readonly batch: vedette.v1.IBatch;
  /** The sequence of the batch's last row: its position in the queue. */
  readonly throughSequence: number;
  readonly rows: number;
}

export interface Batcher extends Partial<Pick<SessionEncoder, 'offer' | 'answered'>> {
  /** The next batch of this session; null if no row is left. */
  next(): OutgoingBatch | null;
  /** True if the queue has rows that are not in a batch of this session yet. */
  readonly backlog: boolean;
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
  const encoder = createSessionEncoder(schemas);
  let nextRow = queue.firstSequence;
  let batchSequence = 0;

  return {
    offer: encoder.offer,
    answered: (response) => encoder.answered(response),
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
      let schema: KnownSchema = { id: 0, series: [] };
      let [taken, schemaBytes] = [0, 0];
      const flush = () => {
        if (rows.length > 0) frames.push(encoder.frame(schema, rows));
        rows = [];
      };
      for (const { record, sequence } of records) {
        if (schemaBytes >= batchBytesMax) break;
        taken++;
        nextRow = sequence + 1;
        const queued = decodeRow(record);
        const previous = rows.at(-1);
        // Times must increase within a frame, but the clock may have been set back between two samples.
        if (queued.schemaId !== schema.id || (previous !== undefined && queued.timestampMs <= previous.timestamp))
          flush();
        const series = schemas.get(queued.schemaId);
        if (series === undefined) {
          lostRow(sequence);
          continue;
        }
        schema = { id: queued.schemaId, series };
        rows.push({ timestamp: queued.timestampMs, packed: queued.packed });
        const announcement = encoder.announce(schema);
        if (announcement === null) continue;
        announcements.push(announcement);
        // The broker's work, and its limit, go by the whole schema.
        schemaBytes += seriesBytes(series);
      }
      flush();
      const retiredSchemaIds = encoder.retire();
      batchSequence++;
      return {
        batch: { sequence: batchSequence, frames, schemas: announcements, retiredSchemaIds },
        throughSequence: nextRow - 1,
        rows: taken,
      };
    },
  };
}
