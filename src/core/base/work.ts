// Work that grows with a user's input, written so that it can pause and be cancelled.
//
// A `Work` is a generator. Now and then it yields how many units it has done since its last yield. A unit is about what it costs to add one
// sample to a sum: 10 ns. The figure may be rough, because it only decides when `streams/run-work.ts` looks at the clock.
//
// Invariant: the work between two yields has a bound that does not grow with the number of series, steps or hosts.
//
// On a frequent path, declare a generator outside of functions. For each new generator function, V8 makes a hidden class in the old
// generation of the heap. That slows its callers, and keeps all that the function refers to until the next full collection.

export type Work<T> = Generator<number, T, unknown>;

/** Tight loops yield after this many units, so that yielding costs about 1 % of their time. */
export const SLICE = 10_000;

/** Does all the work at once. Only for input that is known to be small, and for programs that serve nobody else. */
export function finish<T>(work: Work<T>): T {
  for (;;) {
    const next = work.next();
    if (next.done === true) return next.value;
  }
}

/** The units for one item. */
type Cost<Item> = number | ((item: Item) => number);

export function* each<Item>(items: Iterable<Item>, cost: Cost<Item>, visit: (item: Item) => unknown): Work<void> {
  let units = 0;
  for (const item of items) {
    visit(item);
    units += typeof cost === 'number' ? cost : cost(item);
    if (units < SLICE) continue;
    yield units;
    units = 0;
  }
  yield units;
}

export function* mapped<Item, Result>(
  items: Iterable<Item>,
  cost: Cost<Item>,
  convert: (item: Item) => Result,
): Work<Result[]> {
  const results: Result[] = [];
  yield* each(items, cost, (item) => results.push(convert(item)));
  return results;
}

/** A stable merge sort. @param cost the units for one comparison. */
export function* sorted<Item>(
  items: readonly Item[],
  cost: number,
  compare: (a: Item, b: Item) => number,
): Work<Item[]> {
  const units = items.length * Math.log2(items.length + 1) * cost;
  if (items.length < 2 || units <= 10 * SLICE) {
    const all = [...items].sort(compare);
    yield units;
    return all;
  }
  const middle = items.length >> 1;
  const left = yield* sorted(items.slice(0, middle), cost, compare);
  const right = yield* sorted(items.slice(middle), cost, compare);
  let [l, r] = [0, 0];
  return yield* mapped(items, cost, () => {
    const isLeft = r === right.length || (l < left.length && compare(left[l] as Item, right[r] as Item) <= 0);
    return (isLeft ? left[l++] : right[r++]) as Item;
  });
}

export const sortedTexts = (texts: Iterable<string>): Work<string[]> =>
  sorted([...texts], 10, (a, b) => (a < b ? -1 : 1));

/** Joins pieces into one array of bytes. */
export function* joinBytes(pieces: readonly Uint8Array[]): Work<Uint8Array> {
  const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  yield* each(
    pieces,
    ({ length }) => 5 + length / 16,
    (piece) => {
      bytes.set(piece, at);
      at += piece.length;
    },
  );
  return bytes;
}
