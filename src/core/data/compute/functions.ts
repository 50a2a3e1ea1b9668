// The functions that reduce samples to one value.
import { nearest } from '../../base/text/did-you-mean.ts';
import { invalidArgument } from '../../base/errors.ts';

/** Keep the order: `Kind` in native/cells.h has the same one. */
export const KINDS = [
  'avg',
  'min',
  'max',
  'sum',
  'count',
  'first',
  'last',
  'stddev',
  'rate',
  'increase',
  'quantile',
] as const;

export interface ReduceFunction {
  readonly name: string;
  readonly kind: (typeof KINDS)[number];
  /** 0.95 for p95; 0 for functions that are not quantiles. */
  readonly quantile: number;
}

const QUANTILES = { p50: 0.5, p75: 0.75, p90: 0.9, p95: 0.95, p99: 0.99, p999: 0.999 };

const functions = new Map<string, ReduceFunction>([
  ...KINDS.filter((kind) => kind !== 'quantile').map((name) => [name, { name, kind: name, quantile: 0 }] as const),
  ...Object.entries(QUANTILES).map(([name, quantile]) => [name, { name, kind: 'quantile', quantile }] as const),
]);

export const FUNCTION_NAMES = [...functions.keys()];

/** Names that other programs use for these functions. */
const OTHER_NAMES: Readonly<Record<string, string>> = { mean: 'avg', average: 'avg', median: 'p50' };

function similarFunction(name: string): string | undefined {
  const word = name.toLowerCase();
  if (Object.hasOwn(OTHER_NAMES, word)) return OTHER_NAMES[word];
  const percent = /^p(\d\d?(?:\.\d+)?)$/.exec(word)?.[1];
  if (percent === undefined) return nearest(word, FUNCTION_NAMES);
  const distance = ([, quantile]: readonly [string, number]) => Math.abs(quantile - Number(percent) / 100);
  return Object.entries(QUANTILES).reduce((best, entry) => (distance(entry) < distance(best) ? entry : best))[0];
}

/** @throws VedetteError INVALID_ARGUMENT naming `field`. */
export function parseFunction(name: string, field = 'fn'): ReduceFunction {
  const found = functions.get(name);
  if (found !== undefined) return found;
  const near = similarFunction(name);
  const hint = near === undefined ? '.' : `; did you mean ${near}?`;
  throw invalidArgument(
    field,
    `unknown function ${JSON.stringify(name)}${hint} The functions are ${FUNCTION_NAMES.join(', ')}`,
  );
}
