// Selects series by PromQL matchers, and puts them into the form in which the history answers.
import { cached } from '../cached.ts';
import type { SeriesDefinition } from '../frame.ts';
import type { HostId, Millis } from '../ids.ts';
import { identityOf, labelsOf, labelTexts, lacksText, selectSeries } from '../prometheus/selector.ts';
import { instanceOf } from '../prometheus/series.ts';
import type { Matcher } from '../promql/syntax.ts';
import { finish } from '../work.ts';
import type { Detail } from './detail.ts';
import { clipRun, type SeriesRun } from './series-runs.ts';

export interface SelectedHost {
  readonly host: HostId;
  /** Earlier samples are left out. */
  readonly sinceMs: Millis;
  /** Selects only the series whose `identityOf` is at least `from`, and less than `before`. */
  readonly from?: string | undefined;
  readonly before?: string | undefined;
}

export interface Selection {
  /** Only the series of these hosts are selected. */
  readonly hosts: readonly SelectedHost[];
  /** Matchers for `instance` are ignored, because `hosts` decides. */
  readonly matchers: readonly Matcher[];
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly seriesMax: number;
}

export interface SeriesSelection extends Selection {
  /** If set, a series may be left out unless it adds a value of this label to the others, or for null the name of a label. */
  readonly label?: string | null | undefined;
}

export interface SampleSelection extends Selection {
  /** More than `limits.history.samplesMax` are never read at once. */
  readonly samplesMax: number;
  /** Without it, all samples are read, and no rollups. */
  readonly detail?: Detail | undefined;
  /** The query is refused if it would take longer than reading this many samples, even in slices. Estimates do not count. */
  readonly workMax?: number;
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
  /** If some values are sums of rollups, the number of samples in each value. */
  readonly counts: Float64Array | null;
  /** The values up to this time are estimates from rollups. Null if none are. */
  readonly estimatedThroughMs: Millis | null;
}

export interface TooMany {
  readonly kind: 'tooMany';
  /** The limit that is exceeded. */
  readonly of: 'series' | 'samples' | 'work';
  /** About how many there are, or at least. */
  readonly count: number;
  /** With too many samples: about how many each series has, so that the caller can ask for them in slices. */
  readonly sizes?: readonly { readonly host: HostId; readonly identity: string; readonly samples: number }[];
}

export const tooMany = (of: TooMany['of'], count: number): TooMany => ({ kind: 'tooMany', of, count });

/** The test cannot pause, so it is not for brokers. */
export function matchDefinitions(matchers: readonly Matcher[]): (series: SeriesDefinition) => boolean {
  const selector = finish(selectSeries(matchers));
  const name = matchers.find(({ label, op }) => label === '__name__' && op === '=')?.value;
  const known = new Map<SeriesDefinition, boolean>();
  const test = (series: SeriesDefinition) => finish(selector.series(labelsOf(series)));
  return (series) => (name === undefined || labelsOf(series)['__name__'] === name) && cached(known, series, test);
}

export function isInSlice({ from, before }: SelectedHost, series: SeriesDefinition): boolean {
  return (from === undefined || identityOf(series) >= from) && (before === undefined || identityOf(series) < before);
}

/** Keeps the samples that a query selects, and the runs that have any. */
export function selectRuns(runs: readonly SeriesRun[], { hosts, matchers, startMs, endMs }: Selection): SeriesRun[] {
  const selected = new Map(hosts.map((one) => [one.host, one]));
  const matches = matchDefinitions(matchers);
  return runs.flatMap((run) => {
    const host = selected.get(run.host);
    if (host === undefined || !matches(run.series) || !isInSlice(host, run.series)) return [];
    const clipped = clipRun(run, Math.max(startMs, host.sinceMs), endMs);
    return clipped.times.length === 0 ? [] : clipped;
  });
}

/** Collects the answer to a query for series. `add` may get a series several times, and returns false once there are too many. */
export function createSeriesList({ label, seriesMax }: SeriesSelection) {
  const series: FoundSeries['series'][number][] = [];
  const byHost = new Map<HostId, Set<string>>();
  const texts = new Set<string>();
  const seenHosts = new Set<HostId>();
  const ofHosts = label === null || label === 'instance';

  function isNew(host: HostId, definition: SeriesDefinition): boolean {
    const known = label === undefined ? cached(byHost, host, () => new Set()) : texts;
    const { size } = known;
    if (label === undefined) return known.add(identityOf(definition)).size > size;
    if (ofHosts && !seenHosts.has(host)) for (const text of labelTexts(instanceOf(host), label)) texts.add(text);
    for (const text of labelTexts(labelsOf(definition), label)) texts.add(text);
    seenHosts.add(host);
    return texts.size > size;
  }

  // Lists have the hosts of a definition side by side.
  let complete: SeriesDefinition | null = null;

  return {
    /** False if `add` would change nothing. It is much quicker. */
    mayLack(host: HostId, definition: SeriesDefinition): boolean {
      if (label === undefined || (ofHosts && !seenHosts.has(host))) return true;
      if (definition === complete || label === 'instance') return false;
      if (lacksText(texts, labelsOf(definition), label)) return true;
      complete = definition;
      return false;
    },
    add(host: HostId, definition: SeriesDefinition): boolean {
      if (isNew(host, definition)) series.push({ host, definition });
      return series.length <= seriesMax;
    },
    finish: (): FoundSeries | TooMany =>
      series.length > seriesMax ? tooMany('series', series.length) : { kind: 'found', series, missingThroughMs: null },
  };
}
