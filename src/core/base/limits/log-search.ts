// Limits of searches in the logs of hosts, and of counted patterns. See limits.ts.
import { KIB, MIB } from './units.ts';

export const logSearch = {
  /** The hosts that one search asks, and the hosts without an answer that it names. */
  hostsMax: 20,
  missingMax: 100,
  /** The default time range and number of lines of a search, and the most lines that it may ask for. */
  rangeMs: 60 * 60_000,
  lines: 200,
  linesMax: 10_000,
  /**
   * A search shows `lineLengthMax` characters of a line, around the found text. Patterns are matched against
   * `matchLengthMax` characters.
   */
  lineLengthMax: 4_000,
  matchLengthMax: 64_000,
  /** The size of the lines that a search returns from one host, and from all hosts. Earlier lines are left out. */
  hostBytesMax: 512 * KIB,
  answerBytesMax: 2 * MIB,
  /** The names and globs in each of `host`, `unit` and `container`, and the characters of a name or of `text`. */
  namesMax: 200,
  textLengthMax: 256,
  /** An agent stops a search after this time, or when it has read so much. Larger entries are skipped. The answer says so. */
  searchMs: 5_000,
  readBytesMax: 128 * MIB,
  entryBytesMax: MIB,
  /** A broker waits this long for an agent's answer, and for the other brokers to name their agents. */
  answerMs: 7_000,
  findMs: 2_000,
  /** The searches that an agent runs at once, and those that may wait. Each reads so many containers at once. */
  atOnce: 2,
  waitingMax: 20,
  containersAtOnce: 4,
  /** Following asks at this interval, for the lines that are at least `settleMs` old. Podman may give only whole seconds. */
  followMs: 2_000,
  settleMs: 1_500,
  /** A search is not written to the audit log again within this time, if its caller has made one that includes it. */
  auditedMs: 10 * 60_000,
  /**
   * The patterns in the file of `--log-patterns`. Every `countMs`, the agent reads up to `countBytesMax`, and counts up
   * to `countLinesMax` matching lines.
   */
  patternsMax: 50,
  countMs: 10_000,
  countBytesMax: 16 * MIB,
  countLinesMax: 10_000,
} as const;
