// Selects series by PromQL matchers, and puts them into the form in which the history answers.
import { cached } from '../cached.ts';
import type { SeriesDefinition } from '../frame.ts';
import type { HostId, Millis } from '../ids.ts';
import { labelsOf, selectSeries } from '../prometheus/selector.ts';
import type { Matcher } from '../promql/syntax.ts';
import { finish } from '../work.ts';
import { bySeries, clipRun, concatenated, joinRuns, type RunDefinition, type SeriesRun } from './series-runs.ts';

export interface Selection {
  /** Only the series of these hosts are selected, from `sinceMs` on. */
  readonly hosts: readonly { readonly host: HostId; readonly sinceMs: Millis }[];
  /** Matchers for `instance` are ignored, because `hosts` decides. */
  readonly matchers: readonly Matcher[];
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
}

export interface FoundSeries {
  readonly kind: 'found';
  /** In no order. A host has each `identityOf` once. */
  readonly series: readonly { readonly host: HostId; readonly definition: SeriesDefinition }[];
  /** Samples up to this time may be missing, because their files have expired or are damaged. Null if none are. */
  readonly missingThroughMs: Millis | null;
}

/** The arrays are flat, so that they pass between processes as two copies. */
export interface FoundSamples extends FoundSeries {
  /** The samples of `series[n]` are from `ends[n - 1]`, or 0, to before `ends[n]`. Each series has at least one. */
  readonly ends: Uint32Array;
  /** Strictly ascending within a series. */
  readonly times: Float64Array;
  /** Includes NaN and `STALE`. */
  readonly values: Float64Array;
}

export interface TooMany {
  readonly kind: 'tooMany';
  /** The limit that is exceeded. */
  readonly of: 'series' | 'samples';
  /** About how many there are, or at least. */
  readonly count: number;
}

export const tooMany = (of: TooMany['of'], count: number): TooMany => ({ kind: 'tooMany', of, count });

/** The test cannot pause, so it is not for brokers. */
export function matchDefinitions(matchers: readonly Matcher[]): (series: SeriesDefinition) => boolean {
  const selector = finish(selectSeries(matchers));
  const known = new WeakMap<SeriesDefinition, boolean>();
  return (series) => cached(known, series, () => finish(selector.series(labelsOf(series))));
}

/** Keeps the samples that a query selects, and the runs that have any. */
export function selectRuns(runs: readonly SeriesRun[], { hosts, matchers, startMs, endMs }: Selection): SeriesRun[] {
  const since = new Map(hosts.map(({ host, sinceMs }) => [host, sinceMs]));
  const matches = matchDefinitions(matchers);
  return runs
    .filter(({ host, series }) => since.has(host) && matches(series))
    .map((run) => clipRun(run, Math.max(startMs, since.get(run.host) ?? 0), endMs))
    .filter(({ times }) => times.length > 0);
}

/** @param found may have a series several times. */
export function foundSeries(found: readonly (RunDefinition & { host: HostId })[], seriesMax: number) {
  const series = bySeries(found).flatMap(([one]) => (one ? { host: one.host, definition: one.series } : []));
  if (series.length > seriesMax) return tooMany('series', series.length);
  return { kind: 'found', series, missingThroughMs: null } satisfies FoundSeries;
}

/** @param runs may have a series several times. Of samples with the same time, the one in the later run wins. */
export function foundSamples(
  runs: readonly SeriesRun[],
  { seriesMax, samplesMax }: { readonly seriesMax: number; readonly samplesMax: number },
): FoundSamples | TooMany {
  const joined = joinRuns(runs);
  if (joined.length > seriesMax) return tooMany('series', joined.length);
  let count = 0;
  const ends = Uint32Array.from(joined, ({ times }) => (count += times.length));
  if (count > samplesMax) return tooMany('samples', count);
  return {
    kind: 'found',
    series: joined.map(({ host, series }) => ({ host, definition: series })),
    ends,
    times: concatenated(joined, 'times'),
    values: concatenated(joined, 'values'),
    missingThroughMs: null,
  };
}
