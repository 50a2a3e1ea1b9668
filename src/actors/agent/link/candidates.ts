// Chooses the next broker to try, from the seed addresses and the known members of the cluster.

export interface Candidates {
  /** The next address to try, in turn. */
  next(): string;
  /** Makes `next` return this address once, out of turn. If it fails, the agent returns to the broker that it has now. */
  prefer(address: string): void;
  /**
   * The broker has fallen silent, and perhaps its whole zone. If the agent knows it only by a seed address, the next seed may be in that
   * zone, too. So the member that the broker has named first is tried once, out of turn.
   */
  fellSilent(): void;
  /** Sets the members of the cluster, in the order in which to try them. The other seeds stay in the list, after the members. */
  learn(addresses: readonly string[]): void;
  readonly count: number;
}

/** @param seeds at least one. @param start the index of the first address, so that agents start with different brokers. */
export function createCandidates(seeds: readonly string[], start: number): Candidates {
  let members: readonly string[] = [];
  let addresses = [...seeds];
  let nextIndex = start % addresses.length;
  let preferred: string | null = null;
  /** The address that was tried last. */
  let current = '';
  return {
    next() {
      current = preferred ?? addresses[nextIndex] ?? '';
      if (preferred === null) nextIndex = (nextIndex + 1) % addresses.length;
      preferred = null;
      return current;
    },
    prefer(address) {
      preferred = address;
      nextIndex = Math.max(0, addresses.indexOf(current));
    },
    fellSilent() {
      if (!members.includes(current)) preferred ??= members[0] ?? null;
    },
    learn(named) {
      members = named;
      addresses = [...new Set([...members, ...seeds])];
      nextIndex = (addresses.indexOf(current) + 1) % addresses.length;
    },
    get count() {
      return addresses.length;
    },
  };
}
