// Limits of how an agent watches the units of systemd.

export const systemd = {
  /** The agent asks systemd at this interval. */
  lookMs: 30_000,
  /** After a unit has started or stopped, it asks at the first interval. While changes go on, it does so `quickLooks` times, and then at the second. */
  quickLookMs: 5_000,
  quickLooks: 12,
  busyLookMs: 15_000,
  /** The systemd units whose details an agent reads at a time. Of the others, it knows only whether they have failed. */
  unitsMax: 300,
  /** A unit restarts in a loop if so many runs have ended within `loopWithinMs`, and the first was at least `loopLastsMs` ago. */
  loopEnds: 3,
  loopWithinMs: 10 * 60_000,
  loopLastsMs: 15_000,
  /** An end that comes this long after the one before counts only if it is known to be a failure. */
  plannedRunMs: 60_000,
  /** An enabled service that exits with 0 counts as a daemon if it has run this long, or for `plannedRunMs` if it has `Restart=`. */
  bootJobMs: 60 * 60_000,
  /** The loop is over when a run has lasted this long, and twice as long as the last ones. */
  calmMs: 60_000,
  /** A unit is stuck if it starts or stops for this long. By default, systemd gives up after 90 s. */
  stuckMs: 2 * 60_000,
} as const;
