// Limits of how the requests in access logs are counted and judged.

export const sites = {
  /** The sites of a host. A further one replaces the one that has been idle longest. Names from Host headers get only half of the room. */
  max: 60,
  /** The routes and the paths that are remembered for a site, and the Host headers that wait to become sites. The least recent ones are forgotten. */
  rememberedMax: 500,
  /** A Host header names a site after so many answers, if a regular client or `nameAddresses` addresses have sent it. */
  nameAnswers: 10,
  nameAddresses: 3,
  /** Requests are judged in slots of this length. One with fewer than `slotRequests` lasts up to `slotMaxMs`. */
  slotMs: 10_000,
  slotRequests: 5,
  slotMaxMs: 60_000,
  /** A site without any request for this long is forgotten, and its alerts end. */
  keptMs: 24 * 60 * 60_000,
} as const;
