// The samples of one series that came after a newer one, as in an import, in a gap that is filled, or as another value for a known time.
//
//   sample ─▶ pending, sorted ─▶ merged into the leaves: packed, sorted, and without overlap
//
// A sample changes only the leaf that it falls into, so its cost does not depend on the order or the number of the others.
//
// Invariant: of two samples with the same time, the pending one counts.
import type { Millis } from '../../../../core/base/ids.ts';
import { ColumnCursor, columnBytesMax } from '../../../../core/data/series/column-codec.ts';
import { clip, NO_SAMPLES, overlaid, type TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';

/** As many as a head of series-memory.ts has. */
const PENDING_SAMPLES = 32;
/** A shuffled sample unpacks a whole leaf, and packs it again. In a smaller one, the objects would take far more memory than the samples. */
const LEAF_SAMPLES = 64;
/** The heap for a leaf without its samples, and for a pending sample with the room that its array reserves. */
const LEAF_BYTES = 300;
const PENDING_BYTES = 24;
/** The heap for a `LateSamples` with its arrays. */
export const LATE_BYTES = 400;

interface Leaf {
  readonly firstMs: Millis;
  readonly lastMs: Millis;
  readonly samples: number;
  readonly packed: Uint8Array;
}

const scratch = new Uint8Array(2 * columnBytesMax(LEAF_SAMPLES));
const packer = new ColumnCursor(scratch);
const unpacked = new Float64Array(2 * LEAF_SAMPLES);

export class LateSamples {
  /** A time, its value, the next time, and so on. */
  #pending: number[] = [];
  readonly #leaves: Leaf[] = [];
  #leafBytes = 0;
  /** The newest time that was evicted. Up to it, a sample that came in order may have been replaced by one that is gone. */
  evictedMs: Millis = Number.NEGATIVE_INFINITY;
  /** The first sample of the series that came in order. Most look-ups of an import are for earlier times. */
  readonly inOrderFromMs: Millis;

  constructor(inOrderFromMs: Millis) {
    this.inOrderFromMs = inOrderFromMs;
  }

  /** The memory that eviction can free. */
  get bytes(): number {
    return this.#leafBytes + (PENDING_BYTES * this.#pending.length) / 2;
  }

  add(time: Millis, value: number): void {
    const pending = this.#pending;
    let at = pending.length;
    while (at > 0 && (pending[at - 2] ?? 0) > time) at -= 2;
    if (at > 0 && pending[at - 2] === time) pending[at - 1] = value;
    else if (at === pending.length) pending.push(time, value);
    else pending.splice(at, 0, time, value);
    if (pending.length === 2 * PENDING_SAMPLES) this.#pack();
  }

  /** Both ends are inclusive. The arrays are valid only until the next call. */
  read(startMs: Millis, endMs: Millis): TimesAndValues {
    const leaves = this.#leaves;
    const from = this.#leafFor(startMs);
    let to = from;
    while (to < leaves.length && (leaves[to]?.firstMs ?? 0) <= endMs) to++;
    return overlaid(clip(unpack(leaves.slice(from, to)), startMs, endMs), this.#pendingIn(startMs, endMs));
  }

  /** Forgets the pending samples up to this time, and the leaves that end by then. */
  evict(throughMs: Millis): void {
    for (const { lastMs, packed } of this.#leaves.splice(0, this.#leafFor(throughMs + 1))) {
      this.#leafBytes -= LEAF_BYTES + packed.length;
      this.evictedMs = Math.max(this.evictedMs, lastMs);
    }
    // A pending sample must not leave before a leaf in which it replaces a value.
    const beforeMs = Math.min(throughMs + 1, this.#leaves[0]?.firstMs ?? Number.POSITIVE_INFINITY);
    let end = 0;
    while (end < this.#pending.length && (this.#pending[end] ?? 0) < beforeMs) end += 2;
    if (end === 0) return;
    this.evictedMs = Math.max(this.evictedMs, this.#pending[end - 2] ?? 0);
    this.#pending = this.#pending.slice(end);
  }

  #pendingIn(startMs: Millis, endMs: Millis): TimesAndValues {
    const pending = this.#pending;
    let [from, to] = [0, pending.length];
    while (to > from && (pending[to - 2] ?? 0) > endMs) to -= 2;
    if (to === 0 || (pending[to - 2] ?? 0) < startMs) return NO_SAMPLES;
    while ((pending[from] ?? 0) < startMs) from += 2;
    const [times, values] = [new Float64Array((to - from) / 2), new Float64Array((to - from) / 2)];
    for (let at = 0; at < times.length; at++) {
      times[at] = pending[from + 2 * at] ?? 0;
      values[at] = pending[from + 2 * at + 1] ?? 0;
    }
    return { times, values };
  }

  /** The first leaf that ends at or after this time; the number of leaves if none does. */
  #leafFor(time: Millis): number {
    let low = 0;
    for (let high = this.#leaves.length; low < high; ) {
      const middle = (low + high) >>> 1;
      if ((this.#leaves[middle]?.lastMs ?? 0) < time) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #pack(): void {
    const leaves = this.#leaves;
    let rest = this.#pendingIn(Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY);
    this.#pending = [];
    while (rest.times.length > 0) {
      const firstMs = rest.times[0] ?? 0;
      let at = this.#leafFor(firstMs);
      // Samples between two leaves join one that has room, or else begin their own. So a leaf that is full is not written again.
      const isBetween = (leaves[at]?.firstMs ?? Number.POSITIVE_INFINITY) > firstMs;
      const hasRoom = (leaf: Leaf | undefined) => leaf !== undefined && leaf.samples < LEAF_SAMPLES;
      if (isBetween && hasRoom(leaves[at - 1])) at--;
      const old = isBetween && !hasRoom(leaves[at]) ? undefined : leaves[at];
      const nextMs = leaves[old === undefined ? at : at + 1]?.firstMs ?? Number.POSITIVE_INFINITY;
      const fresh = pack(overlaid(unpack(old === undefined ? [] : [old]), clip(rest, firstMs, nextMs - 1)));
      leaves.splice(at, old === undefined ? 0 : 1, ...fresh);
      if (old !== undefined) this.#leafBytes -= LEAF_BYTES + old.packed.length;
      for (const { packed } of fresh) this.#leafBytes += LEAF_BYTES + packed.length;
      rest = nextMs === Number.POSITIVE_INFINITY ? NO_SAMPLES : clip(rest, nextMs, Number.POSITIVE_INFINITY);
    }
  }
}

/** Returns leaves of equal size, so that none of several is less than half full. */
function pack({ times, values }: TimesAndValues): Leaf[] {
  const each = Math.ceil(times.length / Math.ceil(times.length / LEAF_SAMPLES));
  const leaves: Leaf[] = [];
  for (let from = 0; from < times.length; from += each) {
    const to = Math.min(times.length, from + each);
    packer.at = 0;
    packer.write(times, from, to);
    packer.write(values, from, to);
    const packed = scratch.slice(0, packer.at);
    leaves.push({ firstMs: times[from] ?? 0, lastMs: times[to - 1] ?? 0, samples: to - from, packed });
  }
  return leaves;
}

/** The arrays are valid only until the next call. */
function unpack(leaves: readonly Leaf[]): TimesAndValues {
  if (leaves.length === 0) return NO_SAMPLES;
  const count = leaves.reduce((sum, { samples }) => sum + samples, 0);
  const both = count <= LEAF_SAMPLES ? unpacked : new Float64Array(2 * count);
  let at = 0;
  for (const { samples, packed } of leaves) {
    // A view of a small array would move its bytes out of the heap.
    scratch.set(packed);
    packer.at = 0;
    packer.read(both, at, at + samples);
    packer.read(both, count + at, count + at + samples);
    at += samples;
  }
  return { times: both.subarray(0, count), values: both.subarray(count, 2 * count) };
}
