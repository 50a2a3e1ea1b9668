// Rounds values to the decimals that are worth keeping. The kernel counts CPU time in hundredths of a second, so a ratio of two such counts
// over one second does not have sixteen significant digits. The rest would only cost bytes.

const POWERS = [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6] as const;

/** Digits after the decimal point. */
export type Decimals = 0 | 1 | 2 | 3 | 4 | 5 | 6;

/** Rounds to `decimals` digits, halves up. NaN and infinities are returned unchanged. */
export function roundTo(value: number, decimals: Decimals): number {
  const power = POWERS[decimals];
  const scaled = value * power;
  // From 2^53 on every double is an integer.
  return Math.abs(scaled) < 9007199254740992 ? Math.round(scaled) / power : value;
}

/** With more digits, the rounding errors of doubles become visible. */
const DIGITS_MAX = 2 ** 40;

/** The fewest decimals that represent all values exactly. Returns null if that is more than 6, or if a value is NaN or has too many digits. */
export function decimalsOf(values: Float64Array): Decimals | null {
  let decimals: Decimals = 0;
  let largest = 0;
  for (let at = 0; at < values.length; at++) {
    const value = values[at] ?? 0;
    largest = Math.max(largest, Math.abs(value));
    while (roundTo(value, decimals) !== value) {
      if (decimals === 6) return null;
      decimals = (decimals + 1) as Decimals;
    }
  }
  return largest * POWERS[decimals] < DIGITS_MAX ? decimals : null;
}
