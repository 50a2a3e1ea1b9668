// Limits of how the requests in access logs are counted and judged.

export const sites = {
  /**
   * The web sites that an agent tells apart in access logs. From `byHeaderMax` sites on, a new name in a Host header
   * adds no site. Further sites are judged together, and listed as not watched.
   */
  max: 560,
  byHeaderMax: 520,
  /** Near that limit, a site is forgotten after this time without a request. */
  idleMs: 60 * 60_000,
  /** The routes, the paths and the clients that are remembered for a site. The least recent ones are forgotten. */
  rememberedMax: 500,
  clientsMax: 200,
  /** A Host header names a site after so many answers, if a regular client or `nameAddresses` addresses have sent it. */
  nameAnswers: 10,
  nameAddresses: 3,
  /** Requests are judged in slots of this length. One with fewer than `slotRequests` lasts up to `slotMaxMs`. */
  slotMs: 10_000,
  slotRequests: 5,
  slotMaxMs: 60_000,
  /** The counter reports a closed slot for this time, and at most so many of a site. A server that buffers its log brings many at once. */
  slotKeptMs: 12_000,
  slotsMax: 100,
  /** The routes that a slot tells apart for one status, and those that an alert does. More cannot be accepted as normal. */
  slotRoutesMax: 20,
  partsMax: 10,
  /** A line whose own time is older than this counts at the time of its reading. */
  lateMaxMs: 60 * 60_000,
  /** Failures are told once one status has come over this span. It forgives a deploy of 20 s, and leaves time for a message within 35 s. */
  failingMs: 24_000,
  /** The same for refusals, and for slowness, which must forgive a cold cache. */
  refusedMs: 60_000,
  slowMs: 80_000,
  /** The same for a path that fails its visitors while others work. A longer pause between its failures begins the wait anew. */
  brokenMs: 3 * 60_000,
  /** Refusals are over after this time without one, or after ten of their usual pauses. */
  silenceMs: 2 * 60_000,
  /** A site without any request for this long is forgotten, and its alerts end. */
  keptMs: 24 * 60 * 60_000,
} as const;
