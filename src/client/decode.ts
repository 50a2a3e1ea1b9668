// Decodes data messages. A binary one is | n | subscription id (n bytes) | SubscribeResponse |, and its rows refer by id to a schema, the list
// of their series, which may have come in an earlier message. The numbers of the fields are those of monitor.proto. Generated code for it
// would be a tenth of the first page's script.
import type { Json } from '../actors/base/api/table/json.ts';
import { DELIMITED, MalformedMessage, VARINT, WireReader } from '../core/data/protocols/wire-reader.ts';
import type { Repeats } from './repeats.ts';
import type { Rows, Series, StreamEvent, Update } from './rows.ts';

/** MetricKind of monitor.proto. */
const COUNTER = 1;
const EMPTY = new Uint8Array(0);
// By default, a decoder drops a byte order mark at the start of a label's value.
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/** The fields of a protobuf message, by their numbers. */
class Message {
  readonly #fields: (number | Uint8Array)[][] = [];

  constructor(bytes: Uint8Array) {
    const reader = new WireReader(bytes);
    const end = bytes.length;
    while (reader.at < end) {
      const tag = reader.varint(end);
      if (tag % 8 === VARINT) this.#add(tag, reader.varint(end));
      else if (tag % 8 === DELIMITED) this.#add(tag, bytes.subarray(reader.take(reader.varint(end), end), reader.at));
      else reader.skip(tag, end);
    }
  }

  number(field: number): number {
    return this.numbers(field).at(-1) ?? 0;
  }

  numbers(field: number): number[] {
    const numbers: number[] = [];
    for (const value of this.#fields[field] ?? []) {
      if (typeof value === 'number') numbers.push(value);
      else
        for (const reader = new WireReader(value); reader.at < value.length; )
          numbers.push(reader.varint(value.length));
    }
    return numbers;
  }

  bytes(field: number): Uint8Array {
    const value = this.#fields[field]?.at(-1);
    return typeof value === 'object' ? value : EMPTY;
  }

  text(field: number): string {
    return utf8.decode(this.bytes(field));
  }

  messages(field: number): Message[] {
    return (this.#fields[field] ?? []).map((value) => new Message(typeof value === 'object' ? value : EMPTY));
  }

  #add(tag: number, value: number | Uint8Array): void {
    (this.#fields[Math.floor(tag / 8)] ??= []).push(value);
  }
}

const seriesOf = (series: Message): Series => ({
  metric: series.text(1),
  labels: Object.fromEntries(series.messages(2).map((label) => [label.text(1), label.text(2)])),
  unit: series.text(3),
  isCounter: series.number(4) === COUNTER,
});

const eventOf = (event: Message): StreamEvent => ({
  kind: event.text(1),
  subject: event.text(2),
  state: event.text(3),
  message: event.text(4),
  atMs: event.number(5),
});

export function splitMessage(bytes: Uint8Array): { id: string; body: Uint8Array } {
  const length = bytes[0] ?? 0;
  return { id: utf8.decode(bytes.subarray(1, 1 + length)), body: bytes.subarray(1 + length) };
}

/** @throws MalformedMessage */
export type Decode = (body: Uint8Array, isDatagram: boolean) => Update;

/** One decoder per subscription and connection: it remembers the schemas. */
export function createDecoder(repeats: Repeats): Decode {
  const schemas = new Map<number, { hostId: string; series: Series[]; name: string }>();
  return (body, isDatagram) => {
    const response = new Message(body);
    for (const schema of response.messages(6)) {
      const series = schema.messages(3).map(seriesOf);
      // Schema ids change with the connection, so a schema is named after its first series, which no other schema of the host has.
      schemas.set(schema.number(1), { hostId: schema.text(2), series, name: JSON.stringify(series[0]) });
    }
    const rows: Rows[] = [];
    for (const frame of response.messages(2)) {
      const schema = schemas.get(frame.number(4));
      if (schema === undefined) continue;
      const [hostId, timestamps, packed] = [frame.text(1) || schema.hostId, frame.numbers(2), frame.bytes(5)];
      if (packed.length !== 8 * timestamps.length * schema.series.length)
        throw new MalformedMessage('the values of a frame do not fit its schema');
      const key = `${hostId} ${schema.name}`;
      if (isDatagram) repeats.arrived(key, timestamps[0] ?? 0);
      else if (timestamps.length === 1 && repeats.has(key, timestamps[0] ?? 0)) continue;
      const view = new DataView(packed.buffer, packed.byteOffset, packed.byteLength);
      const value = (s: number, r: number) => view.getFloat64((s * timestamps.length + r) * 8, true);
      rows.push({ hostId, timestamps, series: schema.series, value });
    }
    for (const id of response.numbers(7)) schemas.delete(id);
    const events = response.messages(3).map(eventOf);
    return { cursor: response.text(1), rows, events, rowsLeftOut: response.number(4) };
  };
}

/** A data message in the answer to a pull. */
export interface JsonData {
  readonly cursor: string;
  readonly frames: readonly Pick<Json<'HostMetrics'>, 'hostId' | 'timestamps' | 'columns'>[];
  readonly events: readonly StreamEvent[];
  readonly conflatedRows: number;
}

export function decodeJson({ cursor, frames, events, conflatedRows }: JsonData): Update {
  const rows = frames.map(
    ({ hostId, timestamps, columns }): Rows => ({
      hostId,
      timestamps,
      series: columns.map(({ metric, labels, unit, kind }) => ({
        metric,
        labels,
        unit,
        isCounter: kind === 'counter',
      })),
      value: (s, r) => columns[s]?.values[r] ?? Number.NaN,
    }),
  );
  return { cursor, rows, events, rowsLeftOut: conflatedRows };
}
