// A shortcut for the requests of remote write 2.0 that carry one scrape. Such a request mostly differs from the last one of its target only
// in its values and its time. The rest is its shape (request-shape.ts). A known shape gives all its series with one look-up, so no label is read.
import type { SampleBatch } from './sample-batch.ts';
import { TIME_AT, TIME_END, valuePlaces } from './request-shape.ts';
import type { KnownSeries } from './series-blocks.ts';
import { isStale } from './stale-marker.ts';
import { WireReader } from './wire-reader.ts';

/** A larger request takes no shortcut, because a shape is read without a pause. */
const SHAPE_BYTES_MAX = 256 * 1024;

/** A request with one sample for each series. */
interface ScrapeRequest {
  readonly message: Uint8Array;
  readonly view: DataView;
  /** Where its values begin. */
  readonly places: readonly number[];
  readonly time: number;
}

/** Returns null unless the request is small, all its samples have the same time, and none is a stale marker. */
export function readScrape(message: Uint8Array): ScrapeRequest | null {
  if (message.length > SHAPE_BYTES_MAX) return null;
  const places = valuePlaces(message);
  if (places?.[0] === undefined) return null;
  const reader = new WireReader(message);
  const { view } = reader;
  const first = (reader.at = places[0] + TIME_AT);
  const time = reader.varint(message.length);
  const isUsual = (place: number): boolean =>
    view.getInt32(place + TIME_AT) === view.getInt32(first) &&
    view.getInt16(place + TIME_AT + 4) === view.getInt16(first + 4) &&
    !isStale(view, place);
  if (reader.at !== places[0] + TIME_END || !places.every(isUsual)) return null;
  return { message, view, places, time };
}

/** All requests share this buffer, because an allocation costs more than the look-up. */
const shapeBytes = new Uint8Array(SHAPE_BYTES_MAX);

/** The request without its values and times. The next call overwrites it. */
export function shapeOf({ message, places }: ScrapeRequest): DataView {
  const shape = new DataView(shapeBytes.buffer, 0, message.length);
  shapeBytes.set(message);
  for (const place of places) {
    shape.setFloat64(place, 0);
    shape.setFloat64(place + TIME_END - 8, 0);
  }
  return shape;
}

/** Adds the samples to the batch. @param known the series of the shape, in the order of the request. */
export function addScrape(
  { view, places, time }: ScrapeRequest,
  known: readonly KnownSeries[],
  batch: SampleBatch,
): void {
  for (let at = 0; at < known.length; at++) {
    const value = view.getFloat64(places[at] ?? 0, true);
    batch.add(known[at] as KnownSeries, time, Number.isNaN(value) ? Number.NaN : value);
  }
}
