// Samples from files that stay packed until a query computes with them. They take one or two bytes each, so the history process keeps many,
// and sends them to its broker as they are.
//
//   a series:  | last time | samples | length in bytes | times | values |  … a chunk for every 256 samples   (series/column-codec.ts)
import { cached } from '../cached.ts';
import type { SeriesDefinition, SeriesKind } from '../frame.ts';
import type { HostId, Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { ColumnCursor } from '../series/column-codec.ts';
import type { TimesAndValues } from '../series/sorted-samples.ts';
import { firstAtLeast, type RunDefinition } from './series-runs.ts';

/** One odd value makes its whole chunk longer, and a short range unpacks whole chunks. */
export const CHUNK_SAMPLES = 256;

/** Whole chunks of one series, in order of time. */
export interface Chunks {
  readonly bytes: Uint8Array;
  readonly from: number;
  readonly to: number;
  readonly samples: number;
}

/** A host has each `identityOf` once. A series may have no sample in the range. */
export interface PackedSamples {
  /** One for each series. */
  readonly hosts: readonly HostId[];
  /** Texts for `definitionFrom`. */
  readonly definitions: readonly string[];
  /** Four for each series: the position of its definition, the end of its chunks in `bytes`, their samples, and the start of its range. */
  readonly numbers: Float64Array;
  readonly bytes: Uint8Array;
  /** The end of the range, inclusive. */
  readonly endMs: Millis;
}

export interface ChunkedSeries extends RunDefinition {
  readonly host: HostId;
  readonly startMs: Millis;
  /** Ascending in time. */
  readonly chunks: readonly Chunks[];
}

export function packedSamples(all: readonly ChunkedSeries[], endMs: Millis): PackedSamples {
  const bytes = new Uint8Array(all.reduce((sum, { chunks }) => sum + bytesOf(chunks), 0));
  const numbers = new Float64Array(4 * all.length);
  const places = new Map<SeriesDefinition, number>();
  const definitions: string[] = [];
  let end = 0;
  all.forEach(({ series, labels, startMs, chunks }, at) => {
    const text = () => JSON.stringify([series.metric, series.unit, series.kind]) + `\n${labels}`;
    for (const some of chunks) {
      bytes.set(some.bytes.subarray(some.from, some.to), end);
      end += some.to - some.from;
    }
    numbers[4 * at] = cached(places, series, () => definitions.push(text()) - 1);
    numbers[4 * at + 1] = end;
    numbers[4 * at + 2] = samplesOf(chunks);
    numbers[4 * at + 3] = startMs;
  });
  return { hosts: all.map(({ host }) => host), definitions, numbers, bytes, endMs };
}

export const bytesOf = (chunks: readonly Chunks[]): number => chunks.reduce((sum, { from, to }) => sum + to - from, 0);
export const samplesOf = (chunks: readonly Chunks[]): number => chunks.reduce((sum, { samples }) => sum + samples, 0);

/** An estimate of the heap for a definition with its labels in PromQL and its identity, without their texts. */
const DEFINITION_BYTES = 600;
let known = { definitions: new Map<string, SeriesDefinition>(), bytes: 0 };

/** Repeated queries get the same object, because its labels in PromQL are kept with it. Making them takes as long as unpacking a day. */
function definitionFrom(text: string): SeriesDefinition {
  if (known.bytes > limits.history.answeredBytes) known = { definitions: new Map(), bytes: 0 };
  return cached(known.definitions, text, () => {
    const [names = '', labels = ''] = text.split('\n');
    const [metric, unit, kind] = JSON.parse(names) as [string, string, SeriesKind];
    known.bytes += DEFINITION_BYTES + 4 * text.length;
    return { metric, labels: JSON.parse(labels) as SeriesDefinition['labels'], unit, kind };
  });
}

export class PackedReader {
  readonly #packed: PackedSamples;
  readonly #cursor: ColumnCursor;
  readonly #definitions: SeriesDefinition[] = [];
  #times = new Float64Array(0);
  #values = new Float64Array(0);

  constructor(packed: PackedSamples) {
    this.#packed = packed;
    this.#cursor = new ColumnCursor(packed.bytes);
  }

  *series(): Iterable<{ readonly host: HostId; readonly definition: SeriesDefinition }> {
    const { hosts, definitions, numbers } = this.#packed;
    for (const [at, host] of hosts.entries()) {
      const place = numbers[4 * at] ?? 0;
      yield { host, definition: (this.#definitions[place] ??= definitionFrom(definitions[place] ?? '')) };
    }
  }

  /** The samples of the series at this position. The arrays are valid only until the next call. */
  read(at: number): TimesAndValues {
    const { numbers, endMs } = this.#packed;
    const samples = numbers[4 * at + 2] ?? 0;
    if (samples > this.#times.length)
      [this.#times, this.#values] = [new Float64Array(samples), new Float64Array(samples)];
    const into = { times: this.#times, values: this.#values };
    this.#cursor.at = at === 0 ? 0 : (numbers[4 * at - 3] ?? 0);
    return unpackChunks(this.#cursor, samples, into, numbers[4 * at + 3] ?? 0, endMs);
  }
}

/** Unpacks the chunks at the cursor that have so many samples. Returns the part of `into` from `startMs` to `endMs`, both inclusive. */
export function unpackChunks(
  cursor: ColumnCursor,
  samples: number,
  { times, values }: TimesAndValues,
  startMs: Millis,
  endMs: Millis,
): TimesAndValues {
  for (let count = 0; count < samples; ) {
    cursor.readInteger();
    const end = count + cursor.readInteger();
    cursor.readInteger();
    cursor.read(times, count, end);
    cursor.read(values, count, end);
    count = end;
  }
  const all = times.subarray(0, samples);
  const [from, to] = [firstAtLeast(all, startMs), firstAtLeast(all, Math.floor(endMs) + 1)];
  return { times: times.subarray(from, to), values: values.subarray(from, to) };
}
