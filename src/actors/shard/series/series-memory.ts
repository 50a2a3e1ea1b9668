// The samples of all series stores of a broker. A series collects samples in a head, which is then sealed: packed into a chunk.
//
//   sample ─▶ head ─▶ chunk, at the end of the newest slab ─▶ … ─▶ the oldest slab is evicted
//
//   chunk: | distance to the chunk before | the series' highest time so far | samples | times | values |      (core/series/column-codec.ts)
//
// Invariants
//   1. Times ascend within a chunk. A sample that is not newer than the one before it starts a new head.
//   2. Of two samples with the same time, the one that was added later counts.
//   3. A series has all its samples that are newer than the `floor` of its host.
import type { Millis } from '../../../core/ids.ts';
import { ColumnCursor, columnBytesMax } from '../../../core/series/column-codec.ts';

/** With 32 samples, the fixed 30 bytes of a chunk are about one for each, and a head of 384 bytes is smaller than the labels of its series. */
const HEAD_SAMPLES = 32;
const HEAD_BYTES = HEAD_SAMPLES * (4 + 8);
const PAGE_HEADS = 256;
/** Memory is given back in pieces of this size. A slab has about 5,000 chunks. */
const SLAB_BYTES = 256 * 1024;
const CHUNK_BYTES_MAX = 3 * 8 + 2 * columnBytesMax(HEAD_SAMPLES);
/** A head keeps times as 32-bit distances from its first one. */
const HEAD_SPAN_MAX_MS = 2 ** 32 - 1;

/** Samples up to the floor may have left memory. Null if none have. */
export interface HasFloor {
  floor: Millis | null;
}

class HeadPage {
  readonly times = new Uint32Array(PAGE_HEADS * HEAD_SAMPLES);
  readonly values = new Float64Array(PAGE_HEADS * HEAD_SAMPLES);
  readonly free = Array.from({ length: PAGE_HEADS }, (_, head) => (PAGE_HEADS - 1 - head) * HEAD_SAMPLES);
}

/** The place of a series' samples. Only `SeriesMemory` changes it. */
export class SampleChain<Host extends HasFloor = HasFloor> {
  readonly host: Host;
  oldest: Millis = Number.POSITIVE_INFINITY;
  newest: Millis = Number.NEGATIVE_INFINITY;
  /** Like `newest`, but it still counts samples that a wrong clock has put far ahead. */
  highest: Millis = Number.NEGATIVE_INFINITY;
  /** Null while the series has no head. */
  page: HeadPage | null = null;
  headAt = 0;
  headSamples = 0;
  headMs: Millis = Number.NaN;
  /** The address of the newest chunk. Addresses only grow, and one below the oldest slab means that there is none. */
  chunk = -1;

  constructor(host: Host) {
    this.host = host;
  }
}

interface Slab {
  readonly cursor: ColumnCursor;
  /** The floor that each host gets when the slab is evicted. */
  readonly floors: Map<HasFloor, Millis>;
}

export interface TimesAndValues {
  /** Strictly ascending. */
  readonly times: Float64Array;
  readonly values: Float64Array;
}

export const raiseFloor = (host: HasFloor, time: Millis): void => {
  host.floor = Math.max(host.floor ?? time, time);
};

export class SeriesMemory {
  readonly #limit: () => number;
  readonly #pagesWithRoom = new Set<HeadPage>();
  readonly #slabs: Slab[] = [];
  /** The addresses of the oldest slab, and of the next chunk. */
  #first = 0;
  #end = 0;
  #heads = 0;
  readonly #headTimes = new Float64Array(HEAD_SAMPLES);
  #times = new Float64Array(1_024);
  #values = new Float64Array(1_024);
  /** The stores add what they need for series, labels and indexes. */
  otherBytes = 0;
  /** The series of all stores, including those that have ended. */
  series = 0;

  /** @param limit returns the limit in bytes. Only chunks are evicted; the limits on active series bound the rest. */
  constructor(limit: () => number) {
    this.#limit = limit;
  }

  get bytes(): number {
    return this.#slabs.length * SLAB_BYTES + this.#heads * HEAD_BYTES + this.otherBytes;
  }

  /** The number of series that have a head. */
  get heads(): number {
    return this.#heads;
  }

  add(chain: SampleChain, time: Millis, value: number): void {
    const page = chain.page ?? this.giveHead(chain);
    if (chain.headSamples > 0) {
      const distance = time - chain.headMs;
      const last = page.times[chain.headAt + chain.headSamples - 1] ?? 0;
      if (chain.headSamples === HEAD_SAMPLES || distance <= last || distance > HEAD_SPAN_MAX_MS)
        this.#seal(chain, page);
    }
    if (chain.headSamples === 0) chain.headMs = time;
    const at = chain.headAt + chain.headSamples++;
    page.times[at] = time - chain.headMs;
    page.values[at] = value;
    if (time > chain.newest) chain.newest = time;
    if (time > chain.highest) chain.highest = time;
    if (time < chain.oldest) chain.oldest = time;
  }

  /** Seals the head and takes it back. A later sample gets a new one. */
  rest(chain: SampleChain): void {
    if (chain.page !== null && chain.headSamples > 0) this.#seal(chain, chain.page);
    this.#takeHead(chain);
  }

  /** Forgets the samples. Their chunks stay until their slabs are evicted. */
  drop(chain: SampleChain): void {
    this.#takeHead(chain);
    chain.chunk = -1;
  }

  /** Makes the newest sample up to `latestMs` count as the newest one. Later samples stay. */
  forgetAfter(chain: SampleChain, latestMs: Millis): void {
    chain.newest = this.read(chain, Number.NEGATIVE_INFINITY, latestMs).times.at(-1) ?? Number.NEGATIVE_INFINITY;
  }

  /** Evicts slabs down to the limit. The newest one always stays. @returns false if that was not enough. */
  makeRoom(): boolean {
    const limit = this.#limit();
    for (; this.bytes > limit && this.#slabs.length > 1; this.#first += SLAB_BYTES)
      for (const [host, time] of this.#slabs.shift()?.floors ?? []) raiseFloor(host, time);
    return this.bytes <= limit;
  }

  /** The samples from `startMs` to `endMs`, both inclusive. The arrays are valid only until the next call. */
  read(chain: SampleChain, startMs: Millis, endMs: Millis): TimesAndValues {
    // The newest chunk comes first, so the arrays are filled from their end.
    let count = chain.headSamples;
    for (let sample = 0, at = this.#times.length - count; sample < count; sample++, at++) {
      this.#times[at] = chain.headMs + (chain.page?.times[chain.headAt + sample] ?? 0);
      this.#values[at] = chain.page?.values[chain.headAt + sample] ?? 0;
    }
    let isAscending = true;
    for (let address = chain.chunk; address >= this.#first; ) {
      const cursor = this.#slabs[Math.floor((address - this.#first) / SLAB_BYTES)]?.cursor;
      if (cursor === undefined) break;
      cursor.at = address % SLAB_BYTES;
      address -= cursor.readInteger();
      if (cursor.readInteger() < startMs) break;
      const samples = cursor.readInteger();
      if (count + samples > this.#times.length) this.#grow();
      const to = this.#times.length - count;
      cursor.read(this.#times, to - samples, to);
      if ((this.#times[to - samples] ?? 0) > endMs) continue;
      cursor.read(this.#values, to - samples, to);
      if (count > 0 && (this.#times[to - 1] ?? 0) >= (this.#times[to] ?? 0)) isAscending = false;
      count += samples;
    }
    const found = {
      times: this.#times.subarray(this.#times.length - count),
      values: this.#values.subarray(this.#times.length - count),
    };
    return clip(isAscending ? found : sorted(found), startMs, endMs);
  }

  /** For a series that has none. */
  giveHead(chain: SampleChain): HeadPage {
    const [page = new HeadPage()] = this.#pagesWithRoom;
    chain.page = page;
    chain.headAt = page.free.pop() ?? 0;
    this.#heads++;
    if (page.free.length > 0) this.#pagesWithRoom.add(page);
    else this.#pagesWithRoom.delete(page);
    return page;
  }

  #takeHead(chain: SampleChain): void {
    const { page } = chain;
    if (page === null) return;
    chain.page = null;
    chain.headSamples = 0;
    this.#heads--;
    if (page.free.push(chain.headAt) < PAGE_HEADS) this.#pagesWithRoom.add(page);
    else this.#pagesWithRoom.delete(page);
  }

  #seal(chain: SampleChain, page: HeadPage): void {
    const { headAt, headSamples, headMs, host } = chain;
    const { cursor, floors } = this.#slabWithRoom();
    const start = this.#end % SLAB_BYTES;
    cursor.at = start;
    cursor.writeInteger(this.#end - chain.chunk);
    cursor.writeInteger(chain.highest);
    cursor.writeInteger(headSamples);
    for (let at = 0; at < headSamples; at++) this.#headTimes[at] = headMs + (page.times[headAt + at] ?? 0);
    cursor.write(this.#headTimes, 0, headSamples);
    cursor.write(page.values, headAt, headAt + headSamples);
    const last = this.#headTimes[headSamples - 1] ?? 0;
    floors.set(host, Math.max(floors.get(host) ?? last, last));
    chain.chunk = this.#end;
    chain.headSamples = 0;
    this.#end += cursor.at - start;
  }

  #slabWithRoom(): Slab {
    const slabsEnd = this.#first + this.#slabs.length * SLAB_BYTES;
    const newest = this.#slabs.at(-1);
    if (newest !== undefined && this.#end + CHUNK_BYTES_MAX < slabsEnd) return newest;
    const slab: Slab = { cursor: new ColumnCursor(new Uint8Array(SLAB_BYTES)), floors: new Map() };
    this.#slabs.push(slab);
    this.#end = slabsEnd;
    this.makeRoom();
    return slab;
  }

  #grow(): void {
    const doubled = (numbers: Float64Array) => {
      const larger = new Float64Array(2 * numbers.length);
      larger.set(numbers, numbers.length);
      return larger;
    };
    this.#times = doubled(this.#times);
    this.#values = doubled(this.#values);
  }
}

/** Sorts samples that are in the order in which they were added. Of those with one time, the last one stays. */
function sorted({ times, values }: TimesAndValues): TimesAndValues {
  const order = Array.from(times.keys())
    .sort((a, b) => (times[a] ?? 0) - (times[b] ?? 0))
    .filter((sample, at, all) => times[sample] !== times[all[at + 1] ?? -1]);
  const pick = (numbers: Float64Array) => Float64Array.from(order, (sample) => numbers[sample] ?? 0);
  return { times: pick(times), values: pick(values) };
}

function clip({ times, values }: TimesAndValues, startMs: Millis, endMs: Millis): TimesAndValues {
  let [from, to] = [0, times.length];
  while (from < to && (times[from] ?? 0) < startMs) from++;
  while (from < to && (times[to - 1] ?? 0) > endMs) to--;
  return { times: times.subarray(from, to), values: values.subarray(from, to) };
}
