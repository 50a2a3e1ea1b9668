// A message to browsers, made from a broker's response. It is encoded once for all browsers. Only the head, which has the id of the
// subscription, is different for each.
//
//   binary: | n (1 byte) | subscription id (n bytes, UTF-8) | SubscribeResponse |
//   JSON:   {"op":"data","id":"s1",  "cursor":…,"frames":[…],"events":[…],"conflatedRows":0}
//           └──────── head ────────┘ └─────────────────────── body ────────────────────────┘
import { present } from '../../../core/base/assert.ts';
import { vedette } from '../../../core/data/proto/proto.ts';

type Response = vedette.v1.SubscribeResponse;

export type Format = 'json' | 'binary';

export interface Push {
  /** The cursor covers everything up to and including this message. */
  readonly cursor: string;
  readonly gap: vedette.v1.IGap | null;
  /** The approximate size of its rows in bytes. */
  readonly size: number;
  /** Null if there is nothing to send to the browser: the message only has a newer cursor. */
  body(format: Format): Uint8Array | null;
  /** The fields of the JSON message in the answer to a pull. Its columns also have their `kind`. */
  pulled(): object;
  /** The rows of the message, if it has at most one for each host and schema. Null if it has more, partial ones, or anything else. */
  liveRows(): readonly LiveRow[] | null;
}

export interface LiveRow {
  /** Its host and schema. The next row with the same key replaces it. */
  readonly key: string;
  /** A binary body with this row alone. Several bodies, one after another, are one body with all of their rows. */
  readonly body: Uint8Array;
}

/** A binary body without rows. Its cursor covers everything sent so far. */
export const cursorBody = (cursor: string): Uint8Array => vedette.v1.SubscribeResponse.encode({ cursor }).finish();

export function headOf(id: string, format: Format): string | Uint8Array {
  if (format === 'json') return `{"op":"data","id":${JSON.stringify(id)},`;
  const name = new TextEncoder().encode(id);
  return Uint8Array.of(name.length, ...name);
}

/** Makes the messages of one stream. The stream may continue at another broker. */
export interface PushWriter {
  /** Call this when a new stream from a broker begins: it has new schema ids. */
  streamBegan(): void;
  write(response: Response): Push;
  /** Returns a message for a browser that joins the stream now. It has all schemas that were announced before. */
  firstMessage(cursor: string): Push;
}

/** @param nextSchemaId returns a new id each time, for all streams. So an id never changes its meaning for a browser that changes streams. */
export function createPushWriter(nextSchemaId: () => number): PushWriter {
  /** The schemas by the id that the broker uses. */
  let schemas = new Map<number, vedette.v1.ISchema>();

  const schemaOf = (frame: vedette.v1.IHostFrame): vedette.v1.ISchema =>
    present(schemas.get(frame.schemaId ?? 0), 'a frame comes after its schema');

  return {
    streamBegan() {
      schemas = new Map();
    },
    write({ cursor, gap, schemas: announced, frames, events, conflatedRows, retiredSchemaIds }) {
      const renumbered = announced.map((schema) => ({ ...schema, schemaId: nextSchemaId() }));
      announced.forEach(({ schemaId }, at) => schemas.set(schemaId ?? 0, renumbered[at] ?? {}));
      const rows = frames.map((frame): Row => ({ frame, schema: schemaOf(frame) }));
      const retired = retiredSchemaIds.flatMap((id) => schemas.get(id)?.schemaId ?? []);
      for (const id of retiredSchemaIds) schemas.delete(id);
      return new EncodedPush(cursor, gap ?? null, { schemas: renumbered, rows, events, conflatedRows, retired });
    },
    firstMessage: (cursor) =>
      new EncodedPush(cursor, null, {
        schemas: [...schemas.values()],
        rows: [],
        events: [],
        conflatedRows: 0,
        retired: [],
      }),
  };
}

interface Row {
  readonly frame: vedette.v1.IHostFrame;
  readonly schema: vedette.v1.ISchema;
}

interface Content {
  readonly schemas: readonly vedette.v1.ISchema[];
  readonly rows: readonly Row[];
  readonly events: readonly vedette.v1.IEvent[];
  /** The number of rows that the broker left out because newer ones replaced them (`latest`). */
  readonly conflatedRows: number;
  /** The ids of schemas that no later message uses. */
  readonly retired: readonly number[];
}

class EncodedPush implements Push {
  readonly cursor: string;
  readonly gap: vedette.v1.IGap | null;
  readonly size: number;
  readonly #content: Content;
  #json: Uint8Array | null = null;
  #binary: Uint8Array | null = null;
  #liveRows: readonly LiveRow[] | null | undefined;

  constructor(cursor: string, gap: vedette.v1.IGap | null, content: Content) {
    this.cursor = cursor;
    this.gap = gap;
    this.size = content.rows.reduce((sum, { frame }) => sum + (frame.packed?.length ?? 0), 0);
    this.#content = content;
  }

  body(format: Format): Uint8Array | null {
    const { schemas, rows, events, conflatedRows, retired } = this.#content;
    const isEmpty = rows.length + events.length + conflatedRows === 0;
    if (format === 'json') return isEmpty ? null : (this.#json ??= toJson(this.cursor, this.#content));
    return isEmpty && schemas.length + retired.length === 0
      ? null
      : (this.#binary ??= toBinary(this.cursor, this.#content));
  }

  pulled(): object {
    return jsonFields(this.cursor, this.#content, true);
  }

  liveRows(): readonly LiveRow[] | null {
    if (this.#liveRows === undefined) this.#liveRows = toLiveRows(this.#content);
    return this.#liveRows;
  }
}

function toLiveRows({ schemas, rows, events, conflatedRows, retired }: Content): readonly LiveRow[] | null {
  if (schemas.length + events.length + conflatedRows + retired.length > 0) return null;
  const live = new Map<string, LiveRow>();
  for (const row of rows) {
    const key = `${row.schema.schemaId} ${row.frame.hostId}`;
    if (row.frame.timestampsMs?.length !== 1 || row.frame.partial === true || live.has(key)) return null;
    live.set(key, { key, body: vedette.v1.SubscribeResponse.encode({ frames: [frameOf(row)] }).finish() });
  }
  return [...live.values()];
}

const frameOf = ({ frame, schema }: Row): vedette.v1.IHostFrame => ({ ...frame, schemaId: schema.schemaId ?? 0 });

function toBinary(cursor: string, { schemas, rows, events, conflatedRows, retired }: Content): Uint8Array {
  const response = { cursor, events: [...events], conflatedRows, schemas: [...schemas], frames: rows.map(frameOf) };
  return vedette.v1.SubscribeResponse.encode({ ...response, retiredSchemaIds: [...retired] }).finish();
}

function jsonFields(cursor: string, { rows, events, conflatedRows }: Content, hasKinds: boolean): object {
  return {
    cursor,
    frames: rows.map((row) => jsonFrame(row, hasKinds)),
    events: events.map(({ kind, subject, state, message, atMs }) => ({ kind, subject, state, message, atMs })),
    conflatedRows,
  };
}

function toJson(cursor: string, content: Content): Uint8Array {
  // Drop the opening brace, which is part of the head.
  return Buffer.from(JSON.stringify(jsonFields(cursor, content, false)).slice(1));
}

/** NaN (no sample) becomes null, as JSON.stringify does by itself. */
function jsonFrame({ frame, schema }: Row, hasKinds: boolean): object {
  const timestamps = frame.timestampsMs ?? [];
  const packed = frame.packed ?? new Uint8Array(0);
  const view = new DataView(packed.buffer, packed.byteOffset, packed.byteLength);
  const columns = (schema.series ?? []).map(({ metric, labels, unit, kind }, s) => ({
    metric,
    labels: labels ?? {},
    unit,
    kind: hasKinds ? (kind === vedette.v1.MetricKind.COUNTER ? 'counter' : 'gauge') : undefined,
    values: timestamps.map((_, r) => view.getFloat64((s * timestamps.length + r) * 8, true)),
  }));
  const hostId = frame.hostId || schema.hostId;
  if (frame.partial !== true) return { hostId, timestamps, columns };
  // In JSON, a series without a sample would cost all its labels.
  const sampled = columns.filter(({ values }) => !values.every(Number.isNaN));
  return { hostId, timestamps, columns: sampled, partial: true };
}
