// Keeps track of the reads of shared memory that are in progress, so that the memory is not reused too early.

export interface ActiveReads {
  /** @returns a function that ends the read. */
  begin(): () => void;
  /** Runs `act` once every read that is in progress now has ended. */
  afterCurrentReads(act: () => void): void;
}

export function createActiveReads(): ActiveReads {
  /** The numbers of the reads in progress, oldest first. */
  const reading = new Set<number>();
  const waiting: { readonly before: number; readonly act: () => void }[] = [];
  let nextNumber = 0;
  return {
    begin() {
      const number = nextNumber++;
      reading.add(number);
      return () => {
        reading.delete(number);
        const [oldest = Number.POSITIVE_INFINITY] = reading;
        while (waiting[0] !== undefined && waiting[0].before <= oldest) waiting.shift()?.act();
      };
    },
    afterCurrentReads(act) {
      if (reading.size === 0) act();
      else waiting.push({ before: nextNumber, act });
    },
  };
}
