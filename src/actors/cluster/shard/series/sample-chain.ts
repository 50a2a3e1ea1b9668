// The place of a series' samples in series-memory.ts, and its newest samples, the head.
//
// Most series are scraped at regular times, and many never change. So a head keeps only its first time, its step and its first value, until
// a sample differs from them. Only then does it take a slot for all its times, or for all its values.
import type { Millis } from '../../../../core/base/ids.ts';
import { NO_SLOT, Slots } from '../../../../core/data/series/slots.ts';
import type { LateSamples } from './late-samples.ts';

/** With 32 samples, the fixed 30 bytes of a chunk are about one for each. */
export const HEAD_SAMPLES = 32;
/** A head keeps times as 32-bit distances from its first one. */
const HEAD_SPAN_MAX_MS = 2 ** 32 - 1;

/** The positions of a chain's numbers in its slot. As fields, each would be an object of its own in the heap. */
const OLDEST = 0;
const NEWEST = 1;
const HIGHEST = 2;
const PROPOSED = 3;
const CHUNK = 4;
const HEAD_TIME = 5;
const HEAD_STEP = 6;
const HEAD_VALUE = 7;
const NEVER = Number.NEGATIVE_INFINITY;
const AT_FIRST = Float64Array.of(Number.POSITIVE_INFINITY, NEVER, NEVER, NEVER, -1, Number.NaN, 0, 0);

/** Samples up to the floor may have left memory. Null if none have. */
export interface HasFloor {
  floor: Millis | null;
}

/** The typed arrays of all chains of a broker. */
export class ChainSlots {
  readonly numbers = new Slots(AT_FIRST.length, (length) => new Float64Array(length));
  readonly times = new Slots(HEAD_SAMPLES, (length) => new Uint32Array(length));
  readonly values = new Slots(HEAD_SAMPLES, (length) => new Float64Array(length));

  get headBytes(): number {
    return this.times.bytes + this.values.bytes;
  }
}

/** Only `SeriesMemory` changes it, except for `proposedMs`. */
export class SampleChain<Host extends HasFloor = HasFloor> {
  readonly host: Host;
  /** True while it has a head, which may be empty. */
  isActive = false;
  headSamples = 0;
  /** The number of the newest chunk. */
  chunks = 0;
  late: LateSamples | null = null;
  #slot: number;
  #numbers: Float64Array;
  #at: number;
  #timesSlot = NO_SLOT;
  #valuesSlot = NO_SLOT;

  constructor(host: Host, { numbers }: ChainSlots) {
    this.host = host;
    this.#slot = numbers.take();
    this.#numbers = numbers.arrayOf(this.#slot);
    this.#at = numbers.startOf(this.#slot);
    this.#numbers.set(AT_FIRST, this.#at);
  }

  get oldest(): Millis {
    return this.#numbers[this.#at + OLDEST] as number;
  }

  set oldest(time: Millis) {
    this.#numbers[this.#at + OLDEST] = time;
  }

  get newest(): Millis {
    return this.#numbers[this.#at + NEWEST] as number;
  }

  set newest(time: Millis) {
    this.#numbers[this.#at + NEWEST] = time;
  }

  /** Like `newest`, but it still counts samples that a wrong clock has put far ahead. */
  get highest(): Millis {
    return this.#numbers[this.#at + HIGHEST] as number;
  }

  /** The newest time that this replica has proposed as the leader. */
  get proposedMs(): Millis {
    return this.#numbers[this.#at + PROPOSED] as number;
  }

  set proposedMs(time: Millis) {
    this.#numbers[this.#at + PROPOSED] = time;
  }

  /** The address of the newest chunk. Addresses only grow, and one below the oldest slab means that there is none. */
  get chunk(): number {
    return this.#numbers[this.#at + CHUNK] as number;
  }

  set chunk(address: number) {
    this.#numbers[this.#at + CHUNK] = address;
  }

  /** The time of the head's first sample. */
  get headMs(): Millis {
    return this.#numbers[this.#at + HEAD_TIME] as number;
  }

  hasRoomFor(time: Millis): boolean {
    return this.headSamples === 0 || (this.headSamples < HEAD_SAMPLES && time - this.headMs <= HEAD_SPAN_MAX_MS);
  }

  /** Adds a sample after `highest` to a head that has room for it. */
  append({ times, values }: ChainSlots, time: Millis, value: number): void {
    const numbers = this.#numbers;
    const at = this.#at;
    const count = this.headSamples++;
    numbers[at + HIGHEST] = time;
    if (count === 0) {
      numbers[at + HEAD_TIME] = time;
      numbers[at + HEAD_VALUE] = value;
    }
    const distance = time - this.headMs;
    if (count === 1) numbers[at + HEAD_STEP] = distance;
    const step = numbers[at + HEAD_STEP] as number;
    const first = numbers[at + HEAD_VALUE] as number;
    if (this.#timesSlot === NO_SLOT && distance !== count * step) this.#timesSlot = filledSlot(times, 0, step);
    if (this.#valuesSlot === NO_SLOT && !Object.is(value, first)) this.#valuesSlot = filledSlot(values, first);
    if (this.#timesSlot !== NO_SLOT) times.arrayOf(this.#timesSlot)[times.startOf(this.#timesSlot) + count] = distance;
    if (this.#valuesSlot !== NO_SLOT)
      values.arrayOf(this.#valuesSlot)[values.startOf(this.#valuesSlot) + count] = value;
  }

  /** Copies the samples of the head into these arrays, from the position `from` on. */
  readHead(slots: ChainSlots, times: Float64Array, values: Float64Array, from: number): void {
    const { headMs, headSamples } = this;
    if (this.#timesSlot === NO_SLOT) {
      const step = this.#numbers[this.#at + HEAD_STEP] as number;
      for (let at = 0; at < headSamples; at++) times[from + at] = headMs + at * step;
    } else {
      const distances = slots.times.arrayOf(this.#timesSlot);
      const start = slots.times.startOf(this.#timesSlot);
      for (let at = 0; at < headSamples; at++) times[from + at] = headMs + (distances[start + at] as number);
    }
    const isConstant = this.#valuesSlot === NO_SLOT;
    const own = isConstant ? this.#numbers : slots.values.arrayOf(this.#valuesSlot);
    const start = isConstant ? this.#at + HEAD_VALUE : slots.values.startOf(this.#valuesSlot);
    for (let at = 0; at < headSamples; at++) values[from + at] = own[isConstant ? start : start + at] as number;
  }

  /** Empties the head. A slot that its samples have needed stays, because the next ones will most likely need it, too. */
  restartHead(slots: ChainSlots, times: Float64Array, values: Float64Array): void {
    const step = this.#numbers[this.#at + HEAD_STEP] as number;
    let isRegular = true;
    let isConstant = true;
    for (let at = 1; at < this.headSamples; at++) {
      isRegular &&= times[at] === this.headMs + at * step;
      isConstant &&= Object.is(values[at], values[0]);
    }
    this.clearHead(slots, isRegular, isConstant);
  }

  /** Empties the head, and gives its slots back. */
  clearHead(slots: ChainSlots, freesTimes = true, freesValues = true): void {
    this.headSamples = 0;
    if (freesTimes) {
      slots.times.release(this.#timesSlot);
      this.#timesSlot = NO_SLOT;
    }
    if (freesValues) {
      slots.values.release(this.#valuesSlot);
      this.#valuesSlot = NO_SLOT;
    }
  }

  /** Gives the slot of its numbers back. It keeps a copy, because a query that has paused may still ask for them. */
  detach({ numbers }: ChainSlots): void {
    numbers.release(this.#slot);
    this.#slot = NO_SLOT;
    this.#numbers = this.#numbers.slice(this.#at, this.#at + AT_FIRST.length);
    this.#at = 0;
  }
}

/** Without a step, all numbers have the bits of the first, which may be −0. */
function filledSlot(slots: Slots<Float64Array> | Slots<Uint32Array>, first: number, step = 0): number {
  const slot = slots.take();
  const numbers = slots.arrayOf(slot);
  const start = slots.startOf(slot);
  for (let at = 0; at < HEAD_SAMPLES; at++) numbers[start + at] = step === 0 ? first : first + at * step;
  return slot;
}
