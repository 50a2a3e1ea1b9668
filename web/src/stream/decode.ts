// Binary data messages: | n | subscription id (n bytes) | SubscribeResponse |. Rows refer by id to a schema, the list of their series,
// which may have come in an earlier message.
import './proto-numbers.ts';

import { vedette } from 'virtual:monitor-proto';
import type { Repeats } from './repeats.ts';
import type { Rows, Series } from './rows.ts';

/** MetricKind of monitor.proto. */
const COUNTER = 1;

export interface StreamEvent {
  readonly kind: string;
  readonly subject: string;
  readonly state: string;
  readonly message: string;
  readonly atMs: number;
}

export interface Data {
  readonly cursor: string;
  readonly rows: readonly Rows[];
  readonly events: readonly StreamEvent[];
  /** Rows skipped since the last message, because this page or its connection was too slow. */
  readonly rowsLeftOut: number;
}

export function splitMessage(bytes: Uint8Array): { id: string; body: Uint8Array } {
  const length = bytes[0] ?? 0;
  return { id: new TextDecoder().decode(bytes.subarray(1, 1 + length)), body: bytes.subarray(1 + length) };
}

export type Decode = (body: Uint8Array, isDatagram: boolean) => Data;

/** One decoder per subscription and connection: it remembers the schemas. */
export function createDecoder(repeats: Repeats): Decode {
  const schemas = new Map<number, { hostId: string; series: Series[]; name: string }>();
  return (body, isDatagram) => {
    const response = vedette.v1.SubscribeResponse.decode(body);
    for (const { schemaId, hostId, series } of response.schemas) {
      const decoded = series.map(({ metric, labels, unit, kind }) => ({
        metric,
        labels,
        unit,
        isCounter: kind === COUNTER,
      }));
      // Schema ids change with the connection, so a schema is named after its first series, which no other schema of the host has.
      schemas.set(schemaId, { hostId, series: decoded, name: JSON.stringify(series[0]) });
    }
    const rows: Rows[] = [];
    for (const frame of response.frames) {
      const schema = schemas.get(frame.schemaId);
      if (schema === undefined) continue;
      const { packed, timestampsMs } = frame;
      const key = `${frame.hostId} ${schema.name}`;
      if (isDatagram) repeats.arrived(key, timestampsMs[0] ?? 0);
      else if (timestampsMs.length === 1 && repeats.has(key, timestampsMs[0] ?? 0)) continue;
      const view = new DataView(packed.buffer, packed.byteOffset, packed.byteLength);
      rows.push({
        hostId: frame.hostId || schema.hostId,
        timestamps: timestampsMs,
        series: schema.series,
        value: (s, r) => view.getFloat64((s * timestampsMs.length + r) * 8, true),
      });
    }
    for (const id of response.retiredSchemaIds) schemas.delete(id);
    return { cursor: response.cursor, rows, events: response.events, rowsLeftOut: response.conflatedRows };
  };
}
