// Decides which group a sample belongs to: by the labels of its series and, where the series lacks one, of its host.
import { cached } from '../../base/cached.ts';
import { valueOf } from './cells.ts';
import type { PartialGroup } from './partial.ts';
import type { ReduceRequest } from './request.ts';
import { encodeSeries } from './series-group.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import { findLabel, type Labels, matchValues } from '../model/labels.ts';
import { each, type Work } from '../../base/work.ts';

/** One value for each name that the request groups by (`by`); undefined if the host or series does not have it. */
export type Key = readonly (string | undefined)[];

/** Assigns numbers to keys. */
export class Groups {
  readonly keys: Key[] = [];
  private readonly numbers = new Map<string, number>();

  numberOf(key: Key): number {
    const text = JSON.stringify(key);
    return cached(this.numbers, text, () => this.keys.push(key) - 1);
  }
}

const NOT_LABELS: readonly string[] = ['host', 'metric', 'series'];

export const usesLabels = ({ by, labels }: ReduceRequest): boolean =>
  Object.keys(labels).length > 0 || by.some((name) => !NOT_LABELS.includes(name));

export const hostKey = (by: readonly string[], host: string, labels: Labels = {}): Key =>
  by.map((name) =>
    name === 'host' ? host : ['metric', 'series'].includes(name) ? undefined : findLabel(labels, name),
  );

export const seriesGroupKey = (by: readonly string[], series: SeriesDefinition): Key =>
  by.map((name) => {
    if (name === 'host') return undefined;
    if (name === 'series') return encodeSeries(series);
    return name === 'metric' ? series.metric : findLabel(series.labels, name);
  });

export const joinedKey = (series: Key = [], host: Key = []): readonly string[] =>
  Array.from({ length: Math.max(series.length, host.length) }, (_, at) => series[at] ?? host[at] ?? '');

export interface LabelSelection {
  /** The request to compute instead, with more groups. */
  readonly request: ReduceRequest;
  /** Keeps the groups whose labels match. */
  select(groups: readonly PartialGroup[]): Work<{
    readonly groups: readonly PartialGroup[];
    readonly groupsWithValue: number;
  }>;
}

/**
 * A label may belong to the host or to the series, so whether it has the right value is only known for each pair of them. To select by
 * labels, samples are also grouped by these labels, and only the matching groups are kept. Null if the request selects no labels.
 */
export function selectLabels(request: ReduceRequest): LabelSelection | null {
  const { labels, by, fn } = request;
  const names = Object.keys(labels);
  if (names.length === 0) return null;
  const grouped = [...new Set([...by, ...names])];
  const filters = names.map((name) => ({ at: grouped.indexOf(name), matches: matchValues(labels[name] ?? '') }));
  return {
    request: { ...request, by: grouped, labels: {}, top: null },
    *select(groups) {
      const kept: PartialGroup[] = [];
      const withValue = new Set<string>();
      yield* each(groups, 100 + 10 * Object.values(labels).join().length, ({ key, cells, sketches, runs }) => {
        if (key === null || !filters.every(({ at, matches }) => matches(key[at] ?? ''))) return;
        const asked = key.slice(0, by.length);
        kept.push({ key: asked, cells, sketches, runs });
        if (!Number.isNaN(valueOf(fn, cells, 0, sketches[0]))) withValue.add(asked.join());
      });
      return { groups: kept, groupsWithValue: withValue.size };
    },
  };
}
