// Limits of the journal's lines in alerts. See limits.ts.
import { KIB, MIB } from './units.ts';

export const logLines = {
  /** The log lines that an alert shows, their size together, and the characters of each. The ends of long lines are cut. */
  linesMax: 20,
  bytesMax: 4 * KIB,
  lineLengthMax: 1_000,
  /** A unit's newest lines, among which the cause of its failure is searched. So many that may name it come before the last lines. */
  unitLines: 5_000,
  causesMax: 7,
  /**
   * The failures whose log lines are kept, for one host and for the cluster. Further alerts have no lines. Alerts that
   * have ended do not count.
   */
  perHostMax: 20,
  max: 1_000,
  /** Lines wait this long for their alert to begin. Once it has, the alerts of other rules have `sharedMs` to begin. Replicas must agree on both. */
  openMs: 15 * 60_000,
  sharedMs: 30_000,
  /** A broker takes one call of a host in this time, one of a token at a time, and so many in all. Agents repeat the others. */
  callGapMs: 1_000,
  callsAtOnce: 4,
  /** Backoff between an agent's attempts, and the interval at which it repeats the lines of a unit that stays failed. */
  retry: { baseMs: 1_000, maxMs: 10_000 },
  repeatMs: 5 * 60_000,
  /** The timeout of `journalctl`, the output that is read, and the pause after it has failed. */
  readMs: 10_000,
  outputBytesMax: 4 * MIB,
  readRetryMs: 60_000,
  /** The journal of a host that is short of memory may be late. While a failure has no lines, or only systemd's, it is read for this long, at this interval. Without any, the agent then warns. */
  lateMs: 30_000,
  lateEveryMs: 5_000,
  /** The kernel's newest lines, among which those about OOM kills are searched. While kills go on, they are read at this interval. */
  kernelLines: 1_000,
  kernelEveryMs: 30_000,
  /** A message to a receiver with `logLines` waits this much longer for the lines of an alert that has just begun. */
  waitMs: 5_000,
  /** The characters of a line in a message for people. */
  shownLengthMax: 300,
} as const;
