// Hands out pieces of typed arrays, all of one length. An array for each would take more memory than its numbers.
const PAGE_BITS = 8;
const PAGE_SLOTS = 2 ** PAGE_BITS;

/** No slot has this number. */
export const NO_SLOT = -1;

interface Page<Numbers> {
  readonly numbers: Numbers;
  free: number[];
}

export class Slots<Numbers extends Float64Array | Uint32Array> {
  readonly #create: (length: number) => Numbers;
  readonly #length: number;
  /** A page goes when all its slots are free. */
  readonly #pages: (Page<Numbers> | undefined)[] = [];
  readonly #pagesWithRoom = new Set<Page<Numbers>>();
  readonly #empty: Numbers;
  /** The memory of the slots that are taken. */
  bytes = 0;

  /** @param length the numbers in a slot. */
  constructor(length: number, create: (length: number) => Numbers) {
    this.#length = length;
    this.#create = create;
    this.#empty = create(0);
  }

  /** The slot may hold the numbers of an earlier owner. */
  take(): number {
    const [page = this.#addPage()] = this.#pagesWithRoom;
    const slot = page.free.pop() ?? NO_SLOT;
    if (page.free.length === 0) {
      this.#pagesWithRoom.delete(page);
      // An emptied array keeps its memory.
      page.free = [];
    }
    this.bytes += this.#length * page.numbers.BYTES_PER_ELEMENT;
    return slot;
  }

  /** Does nothing for `NO_SLOT`. */
  release(slot: number): void {
    const page = slot === NO_SLOT ? undefined : this.#pages[slot >> PAGE_BITS];
    if (page === undefined) return;
    this.bytes -= this.#length * page.numbers.BYTES_PER_ELEMENT;
    if (page.free.push(slot) < PAGE_SLOTS) return void this.#pagesWithRoom.add(page);
    this.#pagesWithRoom.delete(page);
    this.#pages[slot >> PAGE_BITS] = undefined;
  }

  /** The array that has the slot. */
  arrayOf(slot: number): Numbers {
    return this.#pages[slot >> PAGE_BITS]?.numbers ?? this.#empty;
  }

  /** The position of the slot in its array. */
  startOf(slot: number): number {
    return (slot & (PAGE_SLOTS - 1)) * this.#length;
  }

  #addPage(): Page<Numbers> {
    const unused = this.#pages.indexOf(undefined);
    const number = unused < 0 ? this.#pages.length : unused;
    const last = (number + 1) * PAGE_SLOTS - 1;
    const free = Array.from({ length: PAGE_SLOTS }, (_, at) => last - at);
    const page = { numbers: this.#create(PAGE_SLOTS * this.#length), free };
    this.#pages[number] = page;
    this.#pagesWithRoom.add(page);
    return page;
  }
}
