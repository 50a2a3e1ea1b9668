// Chooses the next broker to try, from the seed addresses and the known members of the cluster.

export interface Candidates {
  /** The next address to try, in turn. */
  next(): string;
  /** Makes `next` return this address once, out of turn. */
  prefer(address: string): void;
  /** Sets the members of the cluster. The other seeds stay in the list, after the members. */
  learn(addresses: readonly string[]): void;
  readonly count: number;
}

/** @param seeds at least one. @param start the index of the first address, so that agents start with different brokers. */
export function createCandidates(seeds: readonly string[], start: number): Candidates {
  let addresses = [...seeds];
  let nextIndex = start % addresses.length;
  let preferred: string | null = null;
  return {
    next() {
      if (preferred !== null) {
        const address = preferred;
        preferred = null;
        return address;
      }
      const address = addresses[nextIndex % addresses.length] ?? '';
      nextIndex = (nextIndex + 1) % addresses.length;
      return address;
    },
    prefer(address) {
      preferred = address;
    },
    learn(members) {
      const current = addresses[(nextIndex + addresses.length - 1) % addresses.length];
      addresses = [...new Set([...members, ...seeds])];
      // Continue after the broker that was tried last.
      const currentIndex = current === undefined ? -1 : addresses.indexOf(current);
      nextIndex = (currentIndex + 1) % addresses.length;
    },
    get count() {
      return addresses.length;
    },
  };
}
