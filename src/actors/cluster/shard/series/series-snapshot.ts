// The series store in the snapshot of a shard. Each chunk is | format 3 (1 byte) | SeriesState |
//
//   samples of a host:   | number of the definition | samples | times | values | …        (core/data/series/column-codec.ts)
//
// Definitions are numbered through the whole snapshot, and each is in the first chunk that uses it.
//
// The store goes on changing while the chunks are written, so they may have samples of later entries. These are committed, and applying them
// again changes nothing. Samples may also leave memory meanwhile, so the floor of a host is written after its samples, and `left` at the end.
import { assert } from '../../../../core/base/assert.ts';
import type { SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { vedette } from '../../../../core/data/proto/proto.ts';
import { ColumnCursor, columnBytesMax } from '../../../../core/data/series/column-codec.ts';
import { definitionBytes, seriesFromProto, seriesToProto } from '../../../../core/data/model/series-codec.ts';
import { raiseFloor } from './series-memory.ts';
import type { SeriesHost, SeriesStore } from './series-store.ts';

export const SERIES_FORMAT = 3;
/** Samples that are packed together. One odd value makes all of them longer. */
const RUN_SAMPLES = 128;
const RUN_BYTES_MAX = 2 * 8 + 2 * columnBytesMax(RUN_SAMPLES);
/** The approximate size of a host's fields. */
const HOST_BYTES = 64;
/** The size of an entry of `left`. */
const LEFT_BYTES = 16;
/** Looking at a series takes as long as packing about this many samples. */
const SERIES_SAMPLES = 8;

/**
 * @param fromMs older samples are left out. @param chunkBytes the approximate size of a chunk.
 * @param written called after the last chunk, with the number of samples in all of them.
 */
export function encodeSeries(
  store: SeriesStore,
  fromMs: Millis,
  chunkBytes: number,
  written: (samples: number) => void = () => {},
): Iterable<Uint8Array> {
  const hosts = [...store.hosts.values()];
  return hosts.length === 0 && !hasLastFields(store) ? [] : chunksOf(store, hosts, fromMs, chunkBytes, written);
}

const hasLastFields = ({ floor, otlpCounters, left }: SeriesStore): boolean =>
  floor !== null || otlpCounters.size + left.size > 0;

function* chunksOf(
  store: SeriesStore,
  hosts: readonly SeriesHost[],
  fromMs: Millis,
  chunkBytes: number,
  written: (samples: number) => void,
) {
  const numbers = new Map<SeriesDefinition, number>();
  const packed = new Uint8Array(chunkBytes + RUN_BYTES_MAX);
  const cursor = new ColumnCursor(packed);
  let state = vedette.v1.SeriesState.create({ definitions: [], hosts: [], left: [] });
  let otherBytes = 0;
  let hostFrom = 0;
  let allSamples = 0;
  /** The work for this chunk, in samples. Constant series are packed into almost nothing, so its size does not limit that. */
  let work = 0;
  const isFull = () => cursor.at + otherBytes >= chunkBytes || work >= limits.series.chunkSamplesMax;

  function numberOf(definition: SeriesDefinition): number {
    if (!numbers.has(definition)) {
      numbers.set(definition, numbers.size);
      state.definitions.push(seriesToProto(definition));
      otherBytes += definitionBytes(definition);
    }
    return numbers.get(definition) ?? 0;
  }

  function endHost({ id, newest }: SeriesHost, floor: Millis | null): void {
    const samples = packed.subarray(hostFrom, cursor.at);
    state.hosts.push({
      hostId: id,
      samples,
      newestMs: Math.max(0, newest),
      hasLeft: floor !== null,
      floorMs: floor ?? 0,
    });
    hostFrom = cursor.at;
    otherBytes += HOST_BYTES + id.length;
  }

  function addLeft(key: number | null, lastMs: Millis): void {
    if (key === null) return;
    state.left.push(key, lastMs);
    otherBytes += LEFT_BYTES;
  }

  function takeChunk(): Uint8Array {
    const chunk = Buffer.concat([Uint8Array.of(SERIES_FORMAT), vedette.v1.SeriesState.encode(state).finish()]);
    state = vedette.v1.SeriesState.create({ definitions: [], hosts: [], left: [] });
    cursor.at = hostFrom = otherBytes = work = 0;
    return chunk;
  }

  for (const host of hosts) {
    const leftOut = { floor: null as Millis | null };
    for (const series of host.series.values()) {
      if (isFull()) {
        endHost(host, null);
        yield takeChunk();
      }
      work += SERIES_SAMPLES;
      if (series.oldest < fromMs) raiseFloor(leftOut, Math.min(series.highest, fromMs - 1));
      let { times, values } = store.samples(series, fromMs, Number.POSITIVE_INFINITY);
      if (times.length === 0) addLeft(store.leftKeyOf(series), series.newest);
      for (let from = 0; from < times.length; from += RUN_SAMPLES) {
        if (isFull()) {
          // Other reads use the same arrays while this one waits.
          [times, values] = [times.slice(), values.slice()];
          endHost(host, null);
          yield takeChunk();
        }
        const to = Math.min(times.length, from + RUN_SAMPLES);
        cursor.writeInteger(numberOf(series.indexed.definition));
        cursor.writeInteger(to - from);
        cursor.write(times, from, to);
        cursor.write(values, from, to);
        work += to - from;
      }
      allSamples += times.length;
    }
    if (host.floor !== null) raiseFloor(leftOut, host.floor);
    endHost(host, leftOut.floor);
    if (isFull()) yield takeChunk();
  }
  for (const [key, lastMs] of Array.from(store.left)) {
    if (isFull()) yield takeChunk();
    addLeft(key, lastMs);
  }
  if (store.floor !== null) state.leftThroughMs = store.floor;
  state.otlpCounters = [...store.otlpCounters.keys()];
  if (state.hosts.length > 0 || hasLastFields(store)) yield takeChunk();
  written(allSamples);
}

/** Returns a function that adds the chunks of one snapshot to the store, in their order. */
export function createSeriesDecoder(store: SeriesStore): (chunk: Uint8Array) => void {
  const definitions: SeriesDefinition[] = [];
  const [times, values] = [new Float64Array(RUN_SAMPLES), new Float64Array(RUN_SAMPLES)];
  return (chunk) => {
    const state = vedette.v1.SeriesState.decode(chunk.subarray(1));
    for (const definition of state.definitions) definitions.push(seriesFromProto(definition));
    for (const { hostId, samples, newestMs, hasLeft, floorMs } of state.hosts) {
      const host = store.hostOf((hostId ?? '') as HostId);
      const packed = samples?.length ? samples : new Uint8Array(0);
      for (const cursor = new ColumnCursor(packed); cursor.at < packed.length; ) {
        const definition = definitions[cursor.readInteger()];
        const count = cursor.readInteger();
        assert(definition !== undefined && count > 0 && count <= RUN_SAMPLES, 'the series of the snapshot are damaged');
        cursor.read(times, 0, count);
        cursor.read(values, 0, count);
        assert(times.subarray(0, count).every(Number.isSafeInteger), 'the times of the snapshot are damaged');
        const series = store.seriesOf(host, definition);
        for (let at = 0; at < count; at++) store.addSample(series, times[at] ?? 0, values[at] ?? 0);
      }
      if (newestMs) host.newest = Math.max(host.newest, newestMs);
      if (hasLeft === true) raiseFloor(host, floorMs ?? 0);
    }
    for (let at = 0; at < state.left.length; at += 2) {
      const key = state.left[at] ?? 0;
      store.left.set(key, Math.max(state.left[at + 1] ?? 0, store.left.get(key) ?? 0));
    }
    for (const metric of state.otlpCounters) store.otlpCounters.set(metric, true);
    if (state.leftThroughMs > 0) store.floor = state.leftThroughMs;
  };
}
