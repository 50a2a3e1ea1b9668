// Prometheus ends a series with a stale marker: a NaN with certain bits. JavaScript may change the bits of a NaN, so the marker is
// recognized in the bytes of the request.
export const STALE_LOW = 2;
export const STALE_HIGH = 0x7ff00000;

/** True if the little-endian double at `at` is a stale marker. */
export const isStale = (view: DataView, at: number): boolean =>
  view.getUint32(at, true) === STALE_LOW && view.getUint32(at + 4, true) === STALE_HIGH;
