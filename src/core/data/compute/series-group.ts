// Grouping by `series` keeps every series apart. The key of such a group holds the whole definition of its series.
import { cached } from '../../base/cached.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import type { ReduceRequest } from './request.ts';

/** The key of a counter ends with its kind; that of a gauge does not. */
export const encodeSeries = ({ metric, labels, unit, kind }: SeriesDefinition): string =>
  JSON.stringify([
    metric,
    unit,
    ...Object.entries(labels)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .flat(),
    ...(kind === 'counter' ? [kind] : []),
  ]);

export function decodeSeries(key: string): SeriesDefinition {
  const [metric = '', unit = '', ...texts] = JSON.parse(key) as string[];
  const kind = texts.length % 2 === 1 ? 'counter' : 'gauge';
  const labels: Record<string, string> = {};
  for (let at = 0; at + 1 < texts.length; at += 2) labels[texts[at] ?? ''] = texts[at + 1] ?? '';
  return { metric, labels, unit, kind };
}

/** Returns a function that gives equal texts for the keys of one group. Sources may disagree on the unit and kind of a series. */
export function groupIdentity({ by }: ReduceRequest): (key: readonly string[]) => string {
  const at = by.indexOf('series');
  if (at < 0) return (key) => JSON.stringify(key);
  const identities = new Map<string, string>();
  return (key) => {
    const name = key[at] ?? '';
    const identity = cached(identities, name, () => encodeSeries({ ...decodeSeries(name), unit: '', kind: 'gauge' }));
    return JSON.stringify(key.with(at, identity));
  };
}
