// A page without its values, and the requests that it becomes. While a target serves the same series, a scrape only compares text, and writes
// the numbers into these requests. A shape takes a quarter of the memory of the known series, and replaces them.
import type { Millis } from '../../../base/ids.ts';
import { writeVarint } from '../../../base/varint.ts';
import { each, joinBytes, SLICE, type Work } from '../../../base/work.ts';
import { TIME_AT, TIME_END, valuePlaces } from '../request-shape.ts';
import { ScrapeEncoder } from './encode-scrape.ts';
import { readNumber } from './exposition.ts';
import type { KnownSeries, Series } from './known-series.ts';
import { readShortNumber } from './short-number.ts';

/** The places of lines whose value goes nowhere. */
const COMMENT = -1;
const DROPPED = -2;
/** Any time of six bytes. */
const SOME_TIME = 2 ** 40;
/** Units of work for a line or a series. */
const UNITS = 500;
/** Units for a line that fits. */
const TAKE_UNITS = 30;

const isIgnored = (text: string, from = 0, to = text.length): boolean => from === to || text.startsWith('# HELP', from);

export class PageShape {
  /** The scrapes that it has served. */
  uses = 0;
  /** The lines up to their values, without those that are ignored. */
  #text = '';
  /** For each line: where it ends in `#text`, and the place of its value in `#bytes`. */
  #ends = new Uint32Array(0);
  #places = new Int32Array(0);
  #ownPlaces: number[] = [];
  /** All requests, and where each ends. */
  #bytes: Uint8Array = new Uint8Array(0);
  #view = new DataView(this.#bytes.buffer);
  readonly #requestEnds: number[] = [];
  /** The next line, and the two parts of the time of this scrape. */
  #line = 0;
  #timeHigh = 0;
  #timeLow = 0;

  /**
   * Returns false if a line has more than a series and a value, or if a series is on the page twice.
   * @param series those of the requests, in their order. @param own how many of the first are not on the page.
   */
  *learn(lines: Iterable<string>, series: readonly Series[], own: number, known: KnownSeries): Work<boolean> {
    const placeOf = yield* this.#encode(series);
    this.#ownPlaces = [...placeOf.values()].slice(0, own);
    const heads: string[] = [];
    const places: number[] = [];
    for (const line of lines) {
      if (isIgnored(line)) continue;
      const head = line[0] === '#' ? line : line.slice(0, line.lastIndexOf(' ') + 1);
      const text = head.slice(0, -1);
      const one = known.known(text);
      const place = line[0] === '#' ? COMMENT : known.drops(text) ? DROPPED : one && placeOf.get(one);
      if (place === undefined || (place !== COMMENT && readNumber(line.slice(head.length)) === null)) return false;
      if (one !== undefined) placeOf.delete(one);
      heads.push(head);
      places.push(place);
      yield UNITS;
    }
    let end = 0;
    this.#text = heads.join('');
    this.#ends = Uint32Array.from(heads, ({ length }) => (end += length));
    this.#places = Int32Array.from(places);
    return placeOf.size === own;
  }

  *#encode(series: readonly Series[]): Work<Map<Series, number>> {
    const placeOf = new Map<Series, number>();
    const requests: Uint8Array[] = [];
    const encoder = new ScrapeEncoder((request) => {
      const start = this.#requestEnds.at(-1) ?? 0;
      for (const place of valuePlaces(request) ?? []) placeOf.set(series[placeOf.size] as Series, start + place);
      this.#requestEnds.push(start + request.length);
      requests.push(request.slice());
    });
    yield* each(series, UNITS, (one) => encoder.add(one, SOME_TIME, 0));
    encoder.flush();
    this.#bytes = yield* joinBytes(requests);
    this.#view = new DataView(this.#bytes.buffer);
    return placeOf;
  }

  /** The lines of a page with this shape. */
  *lines(): Generator<string> {
    for (const [line, end] of this.#ends.entries())
      yield this.#text.slice(this.#ends[line - 1] ?? 0, end) + (this.#places[line] === COMMENT ? '' : '0');
  }

  /** Begins a scrape. Returns false if its time does not fit. */
  begin(at: Millis): boolean {
    const time = new Uint8Array(TIME_END - TIME_AT);
    const end = writeVarint(time, 0, at, time.length);
    const view = new DataView(time.buffer);
    this.#timeHigh = view.getInt32(0);
    this.#timeLow = view.getUint16(4);
    this.#line = 0;
    return end === time.length;
  }

  /**
   * Takes the next lines of the page. Returns false if they do not fit. It does not split them, which would take twice as long.
   * @param lines each ends with a line feed.
   */
  *take(lines: string, lineSizeMax: number): Work<boolean> {
    let units = 0;
    for (let from = 0; from < lines.length; ) {
      const to = lines.indexOf('\n', from);
      if (to - from > lineSizeMax || !this.#takeLine(lines, from, to)) return false;
      from = to + 1;
      units += TAKE_UNITS;
      if (units < SLICE) continue;
      yield units;
      units = 0;
    }
    yield units;
    return true;
  }

  #takeLine(lines: string, from: number, to: number): boolean {
    if (isIgnored(lines, from, to)) return true;
    const place = this.#places[this.#line];
    if (place === undefined) return false;
    const head = this.#text.slice(this.#line === 0 ? 0 : this.#ends[this.#line - 1], this.#ends[this.#line]);
    const valueFrom = from + head.length;
    this.#line++;
    if (lines.slice(from, valueFrom) !== head) return false;
    if (place === COMMENT) return valueFrom === to;
    const value = readShortNumber(lines, valueFrom, to) ?? readNumber(lines.slice(valueFrom, to));
    if (value !== null && place !== DROPPED) this.#put(place, value);
    return value !== null;
  }

  get isComplete(): boolean {
    return this.#line === this.#places.length;
  }

  /** @param own the values of the series that are not on the page. */
  send(own: readonly number[], send: (request: Uint8Array) => void): Work<void> {
    this.uses++;
    this.#ownPlaces.forEach((place, at) => this.#put(place, own[at] ?? 0));
    const ends = this.#requestEnds;
    return each(ends.keys(), SLICE, (at) => send(this.#bytes.subarray(ends[at - 1] ?? 0, ends[at])));
  }

  #put(place: number, value: number): void {
    this.#view.setFloat64(place, value, true);
    this.#view.setInt32(place + TIME_AT, this.#timeHigh);
    this.#view.setUint16(place + TIME_AT + 4, this.#timeLow);
  }
}
