// Encodes the rows of one subscription. Each schema (the list of series in a row) gets a short id, which is announced before its first use.
// Ids that are no longer used are retired, so that neither end keeps the series of all pods that ever ran.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { seriesToProto } from '../../../core/data/model/series-codec.ts';
import type { Piece } from './feed.ts';

export interface RowEncoder {
  /** @param newSchemas a list to which the schema is added if it is new to this stream. */
  frame(rows: Piece, newSchemas: vedette.v1.ISchema[]): vedette.v1.IHostFrame;
  /** Forgets idle schemas, or all if there are too many. @param now a monotonic time. @returns their ids, which are never used again. */
  retire(now: Millis): number[];
}

const { schemaIdleMs, announcedSeriesMax } = limits.subscriptions;

export function createRowEncoder(): RowEncoder {
  const announced = new Map<string, { readonly id: number; readonly series: number; isUsed: boolean }>();
  let lastId = 0;
  let seriesCount = 0;
  let checkedAt: Millis | null = null;
  return {
    frame({ host, schema: { hash, series }, timestamps, packed, isPartial }, newSchemas) {
      let known = announced.get(hash);
      if (known === undefined) {
        known = { id: ++lastId, series: series.length, isUsed: true };
        announced.set(hash, known);
        seriesCount += series.length;
        newSchemas.push({ schemaId: known.id, series: series.map(seriesToProto) });
      }
      known.isUsed = true;
      const frame = { hostId: host, schemaId: known.id, timestampsMs: timestamps as number[], packed };
      return isPartial === true ? { ...frame, partial: true } : frame;
    },
    retire(now) {
      const isFull = seriesCount > announcedSeriesMax;
      if (now - (checkedAt ??= now) < schemaIdleMs && !isFull) return [];
      checkedAt = now;
      const retired: number[] = [];
      for (const [hash, known] of announced) {
        if (!known.isUsed || isFull) {
          announced.delete(hash);
          seriesCount -= known.series;
          retired.push(known.id);
        }
        known.isUsed = false;
      }
      return retired;
    },
  };
}
