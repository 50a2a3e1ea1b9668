// The samples of all series stores of a broker. A series collects samples in a head (sample-chain.ts), which is then sealed: packed into a chunk.
//
//   sample ─▶ head ─▶ chunk, at the end of the newest slab ─▶ … ─▶ the oldest slab is evicted
//     └─ not newer than all others of its series ─▶ late-samples.ts ─▶ evicted before a slab with newer samples
//
//   chunk: | distance to the chunk before | distance of its jump | last time | samples | times | values |      (core/data/series/column-codec.ts)
//
// The chunks of a series are numbered from 1. A jump leads to the chunk whose number lacks the lowest bit: from 12 to 8, and from 8 to none.
// So a read finds an old time in a few steps.
//
// Invariants
//   1. Times ascend through the chunks of a series, and on through its head.
//   2. Of two samples with the same time, the one that was added later counts.
//   3. A series has all its samples that are newer than the `floor` of its host.
import type { Millis } from '../../../../core/base/ids.ts';
import { ColumnCursor, columnBytesMax } from '../../../../core/data/series/column-codec.ts';
import { NO_SAMPLES, overlaid, type TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import type { Work } from '../../../../core/base/work.ts';
import { LATE_BYTES, LateSamples } from './late-samples.ts';
import { ChainSlots, type HasFloor, HEAD_SAMPLES, type SampleChain } from './sample-chain.ts';

export type { TimesAndValues };

/** New series make room at this interval. */
const HEADS_AT_ONCE = 256;
/** Memory is given back in pieces of this size. A slab has about 5,000 chunks. */
const SLAB_BYTES = 256 * 1024;
const CHUNK_BYTES_MAX = 4 * 8 + 2 * columnBytesMax(HEAD_SAMPLES);

export interface KnownBytes {
  readonly bytes: number;
  readonly definitionBytes: number;
}

interface Slab {
  readonly cursor: ColumnCursor;
  /** The floor that each host gets when the slab is evicted. */
  readonly floors: Map<HasFloor, Millis>;
  /** The highest of these floors. */
  newestMs: Millis;
}

export const raiseFloor = (host: HasFloor, time: Millis): void => {
  host.floor = Math.max(host.floor ?? time, time);
};

export class SeriesMemory {
  readonly slots = new ChainSlots();
  readonly #limit: () => number;
  readonly #slabs: Slab[] = [];
  /** The addresses of the oldest slab, and of the next chunk. */
  #first = 0;
  #end = 0;
  #heads = 0;
  /** The memory of the heads at the last `makeRoom`. */
  #headBytes = 0;
  /** The series that have late samples in memory. */
  readonly #withLate = new Set<SampleChain>();
  #lateBytes = 0;
  readonly #headTimes = new Float64Array(HEAD_SAMPLES);
  readonly #headValues = new Float64Array(HEAD_SAMPLES);
  #times = new Float64Array(1_024);
  #values = new Float64Array(1_024);
  /** The stores add what they need for series, labels and indexes. */
  otherBytes = 0;
  /** The definitions of the stores, as the intake would count them. */
  definitionBytes = 0;
  /** The schemas that only the logs still need. */
  schemaBytes = 0;
  /** The series that the intake of this broker knows. */
  intake: KnownBytes = { bytes: 0, definitionBytes: 0 };
  /** The series of all stores, including those that have ended. */
  series = 0;

  /** @param limit returns the limit in bytes. Only chunks and late samples are evicted; the limits on active series bound the rest. */
  constructor(limit: () => number) {
    this.#limit = limit;
  }

  get bytes(): number {
    return this.#slabs.length * SLAB_BYTES + this.#lateBytes + this.fixedBytes;
  }

  /** The memory that eviction cannot free. The intake and the stores mostly have the same definitions, so these count once. */
  get fixedBytes(): number {
    const shared = Math.min(this.definitionBytes, this.intake.definitionBytes);
    return this.slots.headBytes + this.otherBytes + this.schemaBytes + this.intake.bytes - shared;
  }

  /** The number of series that have a head. */
  get heads(): number {
    return this.#heads;
  }

  add(chain: SampleChain, time: Millis, value: number): void {
    if (!chain.isActive) this.giveHead(chain);
    if (time > chain.newest) chain.newest = time;
    if (time <= chain.highest) return this.#addLate(chain, time, value);
    if (time < chain.oldest) chain.oldest = time;
    if (!chain.hasRoomFor(time)) this.#seal(chain);
    chain.append(this.slots, time, value);
    if (this.slots.headBytes >= this.#headBytes + SLAB_BYTES) this.makeRoom();
  }

  #addLate(chain: SampleChain, time: Millis, value: number): void {
    if (chain.late === null) {
      // After a restart, the log repeats samples of the snapshot.
      if (Object.is(this.#readInOrder(chain, time, time).values[0], value)) return;
      chain.late = new LateSamples(chain.oldest);
      this.#lateBytes += LATE_BYTES;
    }
    if (time < chain.oldest) chain.oldest = time;
    const before = chain.late.bytes;
    if (before === 0) this.#withLate.add(chain);
    chain.late.add(time, value);
    const slabs = Math.floor(this.#lateBytes / SLAB_BYTES);
    this.#lateBytes += chain.late.bytes - before;
    if (this.#lateBytes >= (slabs + 1) * SLAB_BYTES) this.makeRoom();
  }

  /** Seals the head and takes it back. A later sample gets a new one. */
  rest(chain: SampleChain): void {
    if (chain.headSamples > 0) this.#seal(chain);
    this.#takeHead(chain);
  }

  /** Forgets the samples. Their chunks stay until their slabs are evicted. */
  drop(chain: SampleChain): void {
    this.#takeHead(chain);
    chain.chunk = -1;
    chain.detach(this.slots);
    if (chain.late === null) return;
    this.#lateBytes -= LATE_BYTES + chain.late.bytes;
    this.#withLate.delete(chain);
    chain.late = null;
  }

  /** For hosts whose series were all dropped. A slab may stay for weeks, and would keep them. The oldest slabs go if no other host is in them. */
  dropHosts(hosts: ReadonlySet<HasFloor>): void {
    for (const { floors } of this.#slabs)
      for (const host of hosts.size < floors.size ? hosts : floors.keys()) if (hosts.has(host)) floors.delete(host);
    for (; this.#slabs.length > 1 && this.#slabs[0]?.floors.size === 0; this.#first += SLAB_BYTES) this.#slabs.shift();
  }

  /** Makes the newest sample up to `latestMs` count as the newest one. Later samples stay. */
  forgetAfter(chain: SampleChain, latestMs: Millis): void {
    chain.newest = this.read(chain, Number.NEGATIVE_INFINITY, latestMs).times.at(-1) ?? Number.NEGATIVE_INFINITY;
  }

  /** Evicts the oldest samples down to the limit. The newest slab always stays. @returns false if that was not enough. */
  makeRoom(): boolean {
    const limit = this.#limit();
    this.#headBytes = this.slots.headBytes;
    if (this.bytes > limit) this.#evictLate(this.#slabs[0]?.newestMs ?? Number.POSITIVE_INFINITY);
    while (this.bytes > limit && this.#slabs.length > 1) this.#evictSlab();
    if (this.bytes > limit) this.#evictLate(Number.POSITIVE_INFINITY);
    return this.bytes <= limit;
  }

  /** Evicts the oldest slabs, up to the first one that has a sample at or after this time, and the late samples before it. */
  *evictBefore(time: Millis): Work<void> {
    while (this.#slabs.length > 1 && (this.#slabs[0]?.newestMs ?? time) < time) {
      const hosts = this.#slabs[0]?.floors.size ?? 0;
      this.#evictSlab();
      yield 10 * hosts;
    }
    for (const chain of this.#withLate) {
      this.#evictLateOf(chain, time - 1);
      yield 50;
    }
  }

  #evictSlab(): void {
    for (const [host, time] of this.#slabs.shift()?.floors ?? []) raiseFloor(host, time);
    this.#first += SLAB_BYTES;
  }

  #evictLate(throughMs: Millis): void {
    for (const chain of this.#withLate) this.#evictLateOf(chain, throughMs);
  }

  #evictLateOf(chain: SampleChain, throughMs: Millis): void {
    const { late, host } = chain;
    if (late === null) return;
    const before = late.bytes;
    late.evict(throughMs);
    if (late.bytes < before) raiseFloor(host, late.evictedMs);
    if (late.bytes === 0) this.#withLate.delete(chain);
    this.#lateBytes -= before - late.bytes;
  }

  /** The samples from `startMs` to `endMs`, both inclusive. The arrays are valid only until the next call. */
  read(chain: SampleChain, startMs: Millis, endMs: Millis): TimesAndValues {
    const { late } = chain;
    if (late === null) return this.#readInOrder(chain, startMs, endMs);
    const fromMs = Math.max(startMs, late.inOrderFromMs, late.evictedMs + 1);
    return overlaid(fromMs > endMs ? NO_SAMPLES : this.#readInOrder(chain, fromMs, endMs), late.read(startMs, endMs));
  }

  #readInOrder(chain: SampleChain, startMs: Millis, endMs: Millis): TimesAndValues {
    // The newest chunk comes first, so the arrays are filled from their end.
    let count = chain.headMs <= endMs ? chain.headSamples : 0;
    if (count > 0) chain.readHead(this.slots, this.#times, this.#values, this.#times.length - count);
    const isInHead = count > 0 && chain.headMs <= startMs;
    let address = isInHead ? -1 : count > 0 ? chain.chunk : this.#seek(chain.chunk, endMs);
    for (let cursor = this.#open(address); cursor !== undefined; cursor = this.#open(address)) {
      address -= cursor.readInteger();
      cursor.readInteger();
      if (cursor.readInteger() < startMs) break;
      const samples = cursor.readInteger();
      if (count + samples > this.#times.length) this.#grow();
      const to = this.#times.length - count;
      cursor.read(this.#times, to - samples, to);
      if ((this.#times[to - samples] ?? 0) > endMs) continue;
      cursor.read(this.#values, to - samples, to);
      count += samples;
    }
    const times = this.#times;
    let [from, to] = [times.length - count, times.length];
    while (from < to && (times[from] ?? 0) < startMs) from++;
    while (from < to && (times[to - 1] ?? 0) > endMs) to--;
    return from === to ? NO_SAMPLES : { times: times.subarray(from, to), values: this.#values.subarray(from, to) };
  }

  /** The oldest chunk that ends at or after `time`, or else the newest one. */
  #seek(newest: number, time: Millis): number {
    let found = newest;
    // A jump that goes too far is followed by a single step. If that goes too far, the search ends.
    for (let next = newest, step = -1; ; ) {
      const cursor = this.#open(next);
      const before = next - (cursor?.readInteger() ?? 0);
      const jump = next - (cursor?.readInteger() ?? 0);
      if (cursor !== undefined && cursor.readInteger() >= time) [found, next, step] = [next, jump, before];
      else if (step >= 0 && step !== next) next = step;
      else return found;
    }
  }

  /** Returns a cursor at the start of a chunk, unless that was evicted. */
  #open(address: number): ColumnCursor | undefined {
    if (address < this.#first) return undefined;
    const cursor = this.#slabs[Math.floor((address - this.#first) / SLAB_BYTES)]?.cursor;
    if (cursor !== undefined) cursor.at = address % SLAB_BYTES;
    return cursor;
  }

  /** The target of the jump of a series' next chunk. The jumps of the chunks between them lead there. */
  #nextJump({ chunk, chunks }: SampleChain): number {
    let address = chunk;
    for (let number = chunks; number % 2 === 1; number >>= 1) {
      const cursor = this.#open(address);
      if (cursor === undefined) return -1;
      cursor.readInteger();
      address -= cursor.readInteger();
    }
    return address;
  }

  /** For a series that has none. */
  giveHead(chain: SampleChain): void {
    chain.isActive = true;
    if (++this.#heads % HEADS_AT_ONCE === 0) this.makeRoom();
  }

  #takeHead(chain: SampleChain): void {
    if (!chain.isActive) return;
    chain.isActive = false;
    chain.clearHead(this.slots);
    this.#heads--;
  }

  #seal(chain: SampleChain): void {
    const { headSamples, host } = chain;
    const slab = this.#slabWithRoom();
    const { cursor, floors } = slab;
    const jump = this.#nextJump(chain);
    const start = this.#end % SLAB_BYTES;
    cursor.at = start;
    cursor.writeInteger(this.#end - chain.chunk);
    cursor.writeInteger(this.#end - jump);
    cursor.writeInteger(chain.highest);
    cursor.writeInteger(headSamples);
    chain.readHead(this.slots, this.#headTimes, this.#headValues, 0);
    cursor.write(this.#headTimes, 0, headSamples);
    cursor.write(this.#headValues, 0, headSamples);
    const last = this.#headTimes[headSamples - 1] ?? 0;
    floors.set(host, Math.max(floors.get(host) ?? last, last));
    slab.newestMs = Math.max(slab.newestMs, last);
    chain.chunk = this.#end;
    chain.chunks++;
    chain.restartHead(this.slots, this.#headTimes, this.#headValues);
    this.#end += cursor.at - start;
  }

  #slabWithRoom(): Slab {
    const slabsEnd = this.#first + this.#slabs.length * SLAB_BYTES;
    const newest = this.#slabs.at(-1);
    if (newest !== undefined && this.#end + CHUNK_BYTES_MAX < slabsEnd) return newest;
    const slab: Slab = { cursor: new ColumnCursor(new Uint8Array(SLAB_BYTES)), floors: new Map(), newestMs: 0 };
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
