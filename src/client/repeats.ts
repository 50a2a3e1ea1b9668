// Detects duplicate rows. Of the rows that were sent in datagrams, the newest of each host is sent again on the stream, in case it was
// lost. Rows may also come again on the next connection, because datagrams have no cursor.

export interface Repeats {
  /** A row has arrived in a datagram. @param key its host and series. */
  arrived(key: string, timestamp: number): void;
  /** True if this row has arrived in a datagram. Forgets it and older ones, because only the newest row is repeated. */
  has(key: string, timestamp: number): boolean;
}

export function createRepeats(): Repeats {
  const arrivals = new Map<string, readonly number[]>();
  return {
    arrived: (key, timestamp) => void arrivals.set(key, [...(arrivals.get(key) ?? []), timestamp]),
    has(key, timestamp) {
      const times = arrivals.get(key);
      if (times === undefined) return false;
      const newer = times.filter((time) => time > timestamp);
      if (newer.length === 0) arrivals.delete(key);
      else arrivals.set(key, newer);
      return times.includes(timestamp);
    },
  };
}
