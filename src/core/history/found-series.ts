// Selects series by PromQL matchers, and puts them into the form in which the history answers.
import { cached } from '../cached.ts';
import type { SeriesDefinition } from '../frame.ts';
import type { HostId, Millis } from '../ids.ts';
import { identityOf, labelsOf, labelTexts, selectSeries } from '../prometheus/selector.ts';
import { instanceOf } from '../prometheus/series.ts';
import type { Matcher } from '../promql/syntax.ts';
import { finish } from '../work.ts';
import type { Detail } from './detail.ts';
import type { PackedSamples } from './packed-samples.ts';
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
  /** If set, the answer has no series, but `texts`: their values of this label, or for null the names of their labels. */
  readonly label?: string | null | undefined;
}

export interface SampleSelection extends Selection {
  /** More than `limits.history.samplesMax` are never read at once. */
  readonly samplesMax: number;
  /** Without it, all samples are read, and no rollups. */
  readonly detail?: Detail | undefined;
  /** The query is refused if it would take longer than reading this many samples, even in slices. Estimates do not count. */
  readonly workMax?: number;
  /** True if the answer may have `packed`. Those samples count toward `samplesMax` by the room that they take. */
  readonly mayPack?: boolean;
}

export interface FoundSeries {
  readonly kind: 'found';
  /** In no order. A host has each `identityOf` once. */
  readonly series: readonly { readonly host: HostId; readonly definition: SeriesDefinition }[];
  /** See `SeriesSelection.label`. */
  readonly texts?: readonly string[];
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
  /** Further series and samples. If a series has a time in both, the flat arrays win. The answer then has no `counts`. */
  readonly packed?: PackedSamples;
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

/** Collects the answer to a query for series. Both `add` functions may get the same several times, and return false once there are too many. */
export function createSeriesList({ label, seriesMax }: SeriesSelection) {
  const series: FoundSeries['series'][number][] = [];
  const byHost = new Map<HostId, Set<string>>();
  const texts = new Set<string>();
  const addText = (text: string): boolean => texts.add(text).size <= seriesMax;
  return {
    addText,
    add(host: HostId, definition: SeriesDefinition): boolean {
      if (label !== undefined)
        return labelTexts({ ...labelsOf(definition), ...instanceOf(host) }, label).every(addText);
      const known = cached(byHost, host, () => new Set());
      const { size } = known;
      if (known.add(identityOf(definition)).size > size) series.push({ host, definition });
      return series.length <= seriesMax;
    },
    finish(): FoundSeries | TooMany {
      const count = series.length + texts.size;
      if (count > seriesMax) return tooMany('series', count);
      return { kind: 'found', series, missingThroughMs: null, ...(label === undefined ? {} : { texts: [...texts] }) };
    },
  };
}
