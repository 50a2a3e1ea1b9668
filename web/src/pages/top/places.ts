// Keeps the order of the bars steady. Two bars change places only if the difference is clear.

export interface Scored {
  readonly hostId: string;
  /** Null if it is not finite. */
  readonly value: number | null;
}

/** A bar moves up if its value is higher than that of the bar above it by this fraction. */
const CLEAR_MARGIN = 0.03;

/**
 * @param before the order that is shown
 * @param ranked the hosts to show, sorted by value
 */
export function nextPlaces(before: readonly string[], ranked: readonly Scored[]): string[] {
  const ranks = new Map(ranked.map(({ hostId }, rank) => [hostId, rank]));
  const values = new Map(ranked.map(({ hostId, value }) => [hostId, value ?? 0]));
  const places = before.filter((hostId) => ranks.has(hostId));
  ranked.forEach(({ hostId }, rank) => {
    if (!places.includes(hostId)) places.splice(rank, 0, hostId);
  });
  const leads = (host: string, other: string) => {
    const [a = 0, b = 0] = [values.get(host), values.get(other)];
    return (ranks.get(host) ?? 0) < (ranks.get(other) ?? 0) && Math.abs(a - b) > CLEAR_MARGIN * Math.abs(b);
  };
  // Each bar moves up past all that it clearly exceeds.
  for (let at = 1; at < places.length; at++) {
    for (let above = at - 1; above >= 0; above--) {
      const [upper = '', lower = ''] = places.slice(above, above + 2);
      if (!leads(lower, upper)) break;
      places.splice(above, 2, lower, upper);
    }
  }
  return places;
}
