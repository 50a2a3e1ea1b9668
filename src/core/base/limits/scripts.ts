// Limits of an agent's scripts, and of the reading of disks. See limits.ts.
import { KIB, MIB } from './units.ts';

export const scripts = {
  /** The scripts of one file. With more, the file is refused. */
  max: 500,
  /** The range of `every` and `timeout`. */
  everyMinMs: 1_000,
  timeoutMinMs: 100,
  durationMaxMs: 7 * 24 * 60 * 60_000,
  /** The scripts begin this far apart, so that they do not all run at once. */
  startGapMs: 200,
  /** A changed result is checked again after this time, unless `every` is shorter. */
  confirmMs: 20_000,
  /** A problem stays for this time after its last failed run, which is longer than the `for` of its rule. */
  shownMs: 30_000,
  /** The output of a run. The rest is left out, with a line in the log. */
  outputBytesMax: 64 * KIB,
  /** The characters of a script's text, or of a disk's problem, that an alert shows. */
  reasonMax: 300,
  /** The different labels of a script's figures since the agent's start, and their characters. Other figures are left out, with a line in the log. */
  labelsMax: 1_000,
  labelLengthMax: 200,
  /** The results become samples at this interval, or at that of the most frequent script. */
  pageEveryMs: 10_000,
} as const;

export const disks = {
  /** The interval of the timer. Its file counts as old after `staleMs`. */
  everyMs: 5 * 60_000,
  staleMs: 20 * 60_000,
  /** A hard disk without I/O is asked only at this interval, because a question may keep it from falling asleep. */
  idleEveryMs: 6 * 60 * 60_000,
  /** A count of errors that has grown is a problem for this time. */
  growthMs: 3 * 24 * 60 * 60_000,
  /** A failing disk that was replaced is reported as well for this time, which ends its alert. A healthy one that is gone is missed for as long. */
  replacedMs: 24 * 60 * 60_000,
  /** An SSD is worn out at this percentage of its life. Many SATA disks never count to 100. */
  wornPercent: 99,
  /** An agent reads the health of `max` disks, `atOnce` at a time. Further disks raise `disks-not-read`. */
  max: 500,
  atOnce: 4,
  /** The time for one answer of smartctl or dmsetup, and its size. */
  answerMs: 60_000,
  answerBytesMax: 4 * MIB,
  /** The agent reads the timer's file at this interval. */
  pageEveryMs: 15_000,
} as const;
