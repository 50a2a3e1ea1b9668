// Limits of the series of other programs in a broker's memory (actors/shard/series).

export const series = {
  /** A series without samples for this time is no longer active. Prometheus looks back five minutes, and a sample may be five ahead. */
  idleMs: 10 * 60_000,
  /** A series that has ended stays in memory for this time, so that queries of the last hour need no files. */
  endedKeptMs: 70 * 60_000,
  /** The interval at which a shard looks for such series. That takes about 10 ms for 200,000. */
  sweepEveryMs: 30_000,
} as const;
