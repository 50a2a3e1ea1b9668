// Puts the samples that the history process has kept (pieces.ts) into an answer.
import type { CollectedSeries, SampleCollector } from '../../../core/history/collect-samples.ts';
import { type Minutes, touches } from '../../../core/history/detail.ts';
import type { SampleSelection } from '../../../core/history/found-series.ts';
import { bytesOf, type ChunkedSeries, type Chunks, type PackedSamples } from '../../../core/history/packed-samples.ts';
import { packedSamples, samplesOf, unpackChunks } from '../../../core/history/packed-samples.ts';
import type { Millis } from '../../../core/ids.ts';
import { chunksIn, type PackedSeries } from './packed-series.ts';

/** The places that have a series: a piece, and the position in it. */
export type Places = (readonly [piece: PackedSeries, at: number])[];

/** The bytes of a sample that is not packed. */
const SAMPLE_BYTES = 16;

const oldestAt = ([{ extents }, at]: Places[number]): Millis => extents[3 * at + 1] ?? 0;
const newestAt = ([{ extents }, at]: Places[number]): Millis => extents[3 * at + 2] ?? 0;

function startsOf({ hosts, startMs }: SampleSelection) {
  const since = new Map(hosts.map(({ host, sinceMs }) => [host, Math.max(startMs, sinceMs)]));
  return ({ host }: CollectedSeries): Millis => since.get(host) ?? startMs;
}

/**
 * Takes the series out of `wanted` whose chunks follow each other in time, as they do unless samples came late. Returns null, and takes
 * none, if one series has too many samples, or if all take more room than `samplesMax` unpacked ones.
 */
export function takePacked(wanted: Map<CollectedSeries, Places>, query: SampleSelection): PackedSamples | null {
  const { endMs, samplesMax } = query;
  const startOf = startsOf(query);
  const taken = new Map<CollectedSeries, ChunkedSeries>();
  let bytes = 0;
  for (const [collected, places] of wanted) {
    places.sort((a, b) => oldestAt(a) - oldestAt(b));
    const { host, series, labels } = collected;
    const startMs = startOf(collected);
    const chunks: Chunks[] = places.map(([piece, at]) => chunksIn(piece, at, startMs, endMs));
    const isInOrder = places.every((place, at) => at === 0 || newestAt(places[at - 1] ?? place) < oldestAt(place));
    bytes += isInOrder ? bytesOf(chunks) : SAMPLE_BYTES * samplesOf(chunks);
    if (samplesOf(chunks) > samplesMax || bytes > SAMPLE_BYTES * samplesMax) return null;
    if (isInOrder) taken.set(collected, { host, series, labels, startMs, chunks });
  }
  for (const collected of taken.keys()) wanted.delete(collected);
  return packedSamples([...taken.values()], endMs);
}

/** Samples are collected in buffers of this size, because a short range needs only a small part of a chunk. */
const BUFFER_SAMPLES = 16_384;

const buffers = (samples: number) => ({ times: new Float64Array(samples), values: new Float64Array(samples) });

/** @param minutes only their samples are needed; null for all. */
export function addUnpacked(
  collector: SampleCollector,
  wanted: ReadonlyMap<CollectedSeries, Places>,
  query: SampleSelection,
  minutes: Minutes | null,
): void {
  const startOf = startsOf(query);
  let [scratch, { times, values }, count] = [buffers(0), buffers(0), 0];
  for (const [series, places] of wanted)
    for (const [piece, place] of places) {
      const { from, samples } = chunksIn(piece, place, startOf(series), query.endMs);
      if (samples > scratch.times.length) scratch = buffers(samples);
      if (count + samples > times.length) [{ times, values }, count] = [buffers(Math.max(BUFFER_SAMPLES, samples)), 0];
      piece.cursor.at = from;
      const found = unpackChunks(piece.cursor, samples, scratch, startOf(series), query.endMs);
      const first = count;
      for (let at = 0; at < found.times.length; at++) {
        if (minutes !== null && !touches(minutes, found.times[at] ?? 0)) continue;
        times[count] = found.times[at] ?? 0;
        values[count++] = found.values[at] ?? 0;
      }
      collector.addRows(series, times.subarray(first, count), values.subarray(first, count));
      if (collector.isFull) return;
    }
}
