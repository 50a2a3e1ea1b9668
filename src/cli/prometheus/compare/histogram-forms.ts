// A histogram x is native, classic (x_bucket, x_count and x_sum), or both. If the systems have other forms, that is one finding, and not
// one for each series.
import type { Labels, Value } from '../systems.ts';
import { type Difference, keyOf } from './comparison.ts';

/** Returns a value of the series with this key; undefined if the system does not have it. */
type Lookup = (key: string) => Value | undefined;

const FORMS = ['', 'a native histogram', 'a classic histogram', 'both a native and a classic histogram'];
const NATIVE = 1;
const CLASSIC = 2;
const ADVICE =
  "A query of one form does not find the other. In the agent's file, scrape_native_histograms and always_scrape_classic_histograms choose the forms";

function formsOf(labels: Labels, valueOf: Lookup): number {
  const buckets = keyOf({ ...labels, __name__: `${labels['__name__']}_bucket`, le: '+Inf' });
  return (typeof valueOf(keyOf(labels)) === 'object' ? NATIVE : 0) | (valueOf(buckets) === undefined ? 0 : CLASSIC);
}

/**
 * Explains why only one system has a series.
 * @returns `extra` if it is of a form that vedette has besides those of Prometheus, and null if the forms are not the reason.
 */
export function otherForm(labels: Labels, theirs: Lookup, ours: Lookup): Difference | 'extra' | null {
  const name = (labels['__name__'] ?? '').replace(/_(?:bucket|count|sum)$/, '');
  const candidates = [
    [labels, NATIVE],
    [{ ...labels, __name__: name, le: '' }, CLASSIC],
  ] as const;
  for (const [histogram, form] of candidates) {
    const expected = formsOf(histogram, theirs);
    const found = formsOf(histogram, ours);
    if (expected === 0 || found === 0 || ((expected ^ found) & form) === 0) continue;
    if ((expected & found) === expected) return 'extra';
    return {
      subject: keyOf(histogram),
      text: `it is ${FORMS[expected]} in Prometheus, and ${FORMS[found]} in vedette. ${ADVICE}`,
    };
  }
  return null;
}
