// Limits of `vedette count-logs`.

export const logCounts = {
  /** New lines are read in rounds, this far apart. New logs are searched less often. */
  roundMs: 2_000,
  searchEveryMs: 10_000,
  /**
   * Each time an agent counts new lines, it reads this many bytes of all log files and of the journal, and this many
   * lines of each file or container. If there are more, it counts only a sample of them, and says so.
   */
  roundBytesMax: 512 * 1024,
  journalBytesMax: 1024 * 1024,
  roundLinesMax: 2_000,
  /** A longer line loses its end. */
  lineLengthMax: 16_384,
  /** The log files whose lines an agent counts. Further ones are listed as not watched. */
  filesMax: 2_000,
  /** A file is followed for this time after its program has closed it. */
  closedKeptMs: 60_000,
  /** One search looks at so many open files. Further processes wait for the next one. */
  descriptorsMax: 5_000,
  /** A process that is old, or has many open files, is searched only this often. */
  searchPauseMaxMs: 5 * 60_000,
  /** Without new totals for this time, the agent lists the logs as not watched. */
  staleMs: 20_000,
} as const;
