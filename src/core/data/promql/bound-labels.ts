// The labels `le` and `quantile` hold numbers, and senders spell them differently: Prometheus 3 stores le="1" as le="1.0". vedette stores
// them as they come, and a matcher finds each spelling.

const NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const INFINITE = /^[+-]?inf(?:inity)?$/i;

export const isBoundLabel = (label: string): boolean => label === 'le' || label === 'quantile';

/** NaN if the text is no number. */
export function boundIn(text: string): number {
  if (INFINITE.test(text)) return text.startsWith('-') ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  return NUMBER.test(text) ? Number(text) : Number.NaN;
}

/** Writes a bound as Prometheus 3 does. */
export function boundText(bound: number): string {
  if (!Number.isFinite(bound)) return bound > 0 ? '+Inf' : '-Inf';
  const size = Math.abs(bound);
  if (size >= 1e6 || (size > 0 && size < 1e-4)) return bound.toExponential().replace(/([+-])(\d)$/, '$10$2');
  return Number.isInteger(bound) ? `${bound}.0` : String(bound);
}

/** The text itself, and its number as Prometheus 3, Go's client, and most other clients write it. */
export function spellingsOf(text: string): string[] {
  const bound = boundIn(text);
  if (Number.isNaN(bound)) return [text];
  const written = boundText(bound);
  return [...new Set([text, written, written.replace(/\.0$/, ''), Number.isFinite(bound) ? String(bound) : written])];
}
