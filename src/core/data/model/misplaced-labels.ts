// The braces of a selector test only the labels of series. A label of hosts in them selects nothing of those hosts, so it gets a warning.
import type { Labels } from './labels.ts';
import { parseSelector } from './names.ts';
import { promqlLabel } from '../prometheus/names.ts';

export interface MisplacedLabels {
  readonly problem: string;
  /** The selector without these labels. */
  readonly metric: string;
  readonly labels: Labels;
  /** The same labels as `role=db,zone=a`. */
  readonly text: string;
}

/** Either spelling of the name counts. */
export const hasName = (names: Iterable<string>, name: string): boolean =>
  [...names].map(promqlLabel).includes(promqlLabel(name));

const textOf = (pairs: readonly (readonly [string, string])[]): string =>
  pairs.map(([name, value]) => `${name}=${value.includes(',') ? `"${value}"` : value}`).join();

/** Returns null if the selector has no label of hosts. */
export function misplacedLabels(
  selector: string,
  isOfHosts: (name: string, pattern: string) => boolean,
): MisplacedLabels | null {
  const { name, labels } = parseSelector(selector);
  const moved = labels.filter(([label, pattern]) => isOfHosts(label, pattern));
  if (moved.length === 0) return null;
  const kept = labels.filter((pair) => !moved.includes(pair));
  return {
    problem: `the braces of a metric see only the labels of its series, and miss hosts that have ${textOf(moved)}`,
    metric: kept.length === 0 ? name : `${name}{${textOf(kept)}}`,
    labels: Object.fromEntries(moved),
    text: textOf(moved),
  };
}
