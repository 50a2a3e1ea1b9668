// Prometheus's remote write protocol: a WriteRequest in protobuf, compressed with snappy. To save processor time for the server, the request is built
// once for each group of hosts, and later only values and timestamps are replaced. The data is not really compressed: it is one literal of snappy's
// block format.
//
//   WriteRequest { 1: TimeSeries { 1: Label { 1: name, 2: value } …, 2: Sample { 1: double, 2: ms since 1970 } … } … }
import { cached } from '../../src/core/base/cached.ts';
import { varintBytes, writeVarint } from '../../src/core/base/varint.ts';
import type { Batch } from '../support/fleet.ts';

/** The size of a Sample: tag, length; tag, double; tag, time. */
const SAMPLE_BYTES = 18;
const SAMPLE_HEAD = Buffer.from([0x12, SAMPLE_BYTES - 2, 0x09]);
const TIME_TAG = 0x10;
const VALUE_AT = 3;
const TIME_AT = 12;
/** The size of a timestamp as a varint, from 2004 to 2109. */
const TIME_BYTES = 6;
/** The tag that starts a snappy literal. It is followed by the length minus one, in four bytes. */
const LITERAL = 63 << 2;

export interface Request {
  readonly body: Buffer<ArrayBuffer>;
  /** For each series, the offset of its first sample in the body. */
  readonly samplesAt: readonly number[];
}

/** Encodes batches. The next batch with the same first host overwrites the returned bytes. */
export function createRemoteWriteEncoder(metrics: readonly string[]): (batch: Batch) => Buffer<ArrayBuffer> {
  const requests = new Map<string, Request>();

  return (batch) => {
    const rows = batch.timestamps.length;
    const key = `${rows} ${batch.hosts[0]?.host}`;
    const labelSets = () =>
      batch.hosts.flatMap(({ host }) => metrics.map((metric) => Object.entries({ __name__: metric, host })));
    const request = requests.get(key) ?? createRequest(labelSets(), rows);
    requests.set(key, request);
    return fillRequest(request, batch.timestamps, batch.hosts);
  };
}

/** @param hosts have the values of the request's series in order, with one for each time. */
export function fillRequest(
  { body, samplesAt }: Request,
  timestamps: readonly number[],
  hosts: readonly { readonly values: Float64Array }[],
): Buffer<ArrayBuffer> {
  const view = new DataView(body.buffer, body.byteOffset, body.length);
  const times = timestamps.map(varint);
  const [low, high] = [times.map((time) => time.readUInt32LE(0)), times.map((time) => time.readUInt16LE(4))];
  let series = 0;
  for (const { values } of hosts) {
    for (let at = 0; at < values.length; series++) {
      let sample = samplesAt[series] ?? 0;
      for (let row = 0; row < timestamps.length; row++, at++, sample += SAMPLE_BYTES) {
        view.setFloat64(sample + VALUE_AT, values[at] ?? Number.NaN, true);
        view.setUint32(sample + TIME_AT, low[row] ?? 0, true);
        view.setUint16(sample + TIME_AT + 4, high[row] ?? 0, true);
      }
    }
  }
  return body;
}

/** A request with room for `rows` samples of each series. */
export function createRequest(labelSets: readonly (readonly (readonly [string, string])[])[], rows: number): Request {
  const sample = Buffer.concat([SAMPLE_HEAD, Buffer.alloc(8), Buffer.from([TIME_TAG]), Buffer.alloc(TIME_BYTES)]);
  const samples = Buffer.alloc(rows * SAMPLE_BYTES, sample);
  const series = labelSets.map((labels) =>
    field(0x0a, Buffer.concat([...labels.map(([name, value]) => label(name, value)), samples])),
  );
  const length = series.reduce((sum, each) => sum + each.length, 0);
  const literal = Buffer.alloc(5, LITERAL);
  literal.writeUInt32LE(length - 1, 1);
  const head = Buffer.concat([varint(length), literal]);
  let end = head.length;
  const samplesAt = series.map((each) => (end += each.length) - samples.length);
  return { body: Buffer.concat([head, ...series]), samplesAt };
}

const encodedLabels = new Map<string, Buffer>();

const label = (name: string, value: string): Buffer =>
  cached(encodedLabels, `${name}=${value}`, () =>
    field(0x0a, Buffer.concat([field(0x0a, Buffer.from(name)), field(0x12, Buffer.from(value))])),
  );

const field = (tag: number, content: Buffer): Buffer =>
  Buffer.concat([Buffer.from([tag]), varint(content.length), content]);

function varint(value: number): Buffer {
  const bytes = Buffer.alloc(varintBytes(value));
  writeVarint(bytes, 0, value);
  return bytes;
}
