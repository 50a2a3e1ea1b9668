// New kinds of failure in the logs of units and containers.

export const logFailures = {
  /** The kinds that are counted and remembered, in all and of one unit or container. A further one replaces the one that is silent longest. */
  kindsMax: 400,
  perSourceMax: 40,
  keptMs: 14 * 86_400_000,
  /** A spell is a run of lines of one kind, at most `gapMs` apart. Its length is the number of slots that have a line. */
  gapMs: 70_000,
  slotMs: 10_000,
  /** Lines that are more than a slot apart count only if they are sure signs, or if at most so many other lines lie between them. */
  goodLinesMax: 4,
  /** A spell is a failure if it has `slotsMin` slots, and `usualFactor` times as many as the longest harmless one, and goes on for `proofMs`. */
  slotsMin: 4,
  usualFactor: 3,
  proofMs: 30_000,
  /** A usual kind surges with `surgeSlots` slots in a row, each with `surgeLinesMin` lines, and `surgeFactor` times its usual number. */
  surgeSlots: 3,
  surgeLinesMin: 5,
  surgeFactor: 8,
  /** That number is known after `learningSlots`, and is an average over `usualSlots`. */
  learningSlots: 6,
  usualSlots: 360,
  /** What a container of a new name logs within this time is usual for it. Health checks run every 30 s by default. */
  firstStartMs: 70_000,
  /** The told kinds of a unit are a flood from so many lines in a slot. Its errors are counted until this time after the last one. */
  floodLines: 5,
  errorsKeptMs: 60 * 60_000,
  /** The programs and ports that are remembered behind one web server. */
  backendsMax: 2_000,
  /** A kind has risen if it comes `riseFactor` times as often as in the rest of `riseWindowMs`, and the logarithm of the odds against chance is `riseEvidence`. Without a new wording, it needs `surgeFactor`. */
  riseWindowMs: 10 * 60_000,
  riseFactor: 3,
  riseEvidence: 4.5,
  /** It explains a symptom if it rose at most `earlyMs` before the first bad request, or `lateMs` after it. */
  earlyMs: 20_000,
  lateMs: 60_000,
  /** The lines of so many kinds of so many sources are kept for the alerts that begin within `nearMs` of them. Replicas must agree on that time. */
  shownMax: 5,
  nearMs: 2 * 60_000,
} as const;
