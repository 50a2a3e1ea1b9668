// Waits until all writes so far are durable. Writes become durable in the order in which they were added, so counting them is enough.

export interface WriteOrder {
  /** A write was added. */
  added(): void;
  /** The oldest write that was not durable is durable now. */
  settled(): void;
  /** Calls `done` when all writes added so far are durable; synchronously if they are already. */
  whenDurable(done: () => void): void;
}

export function createWriteOrder(): WriteOrder {
  let added = 0;
  let durable = 0;
  const waiting: { readonly through: number; readonly done: () => void }[] = [];
  return {
    added() {
      added++;
    },
    settled() {
      durable++;
      while ((waiting[0]?.through ?? Number.POSITIVE_INFINITY) <= durable) waiting.shift()?.done();
    },
    whenDurable(done) {
      if (durable === added) done();
      else waiting.push({ through: added, done });
    },
  };
}
