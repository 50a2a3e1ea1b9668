// The requests of an agent's scrapes mostly differ from the last ones only in their values and their time. The rest is their shape.
//
//   a series of remote write 2.0:  | labels | 0x12 16 | 0x09 value, 8 bytes | 0x10 time, 6 bytes | 0x2a 2 | 0x08 type |
import { DELIMITED, tagOf, WireReader } from './wire-reader.ts';

/** From a value to its time, and to the end of that. Six bytes hold the years from 1971 to 2109. */
export const TIME_AT = 9;
export const TIME_END = 15;

const SERIES = tagOf(5, DELIMITED);
const LABELS = tagOf(1, DELIMITED);

/** Returns where the values begin; null unless each series is as in the picture. @throws MalformedMessage */
export function valuePlaces(request: Uint8Array): number[] | null {
  const reader = new WireReader(request);
  const { view } = reader;
  const places: number[] = [];
  while (reader.at < request.length) {
    const tag = reader.varint(request.length);
    if (tag !== SERIES) {
      reader.skip(tag, request.length);
      continue;
    }
    const end = reader.endOfField(request.length);
    if (reader.at === end || reader.varint(end) !== LABELS) return null;
    const sample = reader.endOfField(end);
    if (end !== sample + 22 || view.getInt32(sample) >> 8 !== 0x121009 || request[sample + 11] !== 0x10) return null;
    if (view.getInt32(end - 4) >> 8 !== 0x2a0208) return null;
    places.push(sample + 3);
    reader.at = end;
  }
  return places;
}
