// Sorts the series of a host into jobs (core/data/model/host-jobs.ts), and finds the labels of each.
import { cached } from '../../../../core/base/cached.ts';
import { jobName, SCRAPE_ERROR } from '../../../../core/data/model/host-jobs.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { sourceOf } from '../../../../core/data/host-figures/sources.ts';
import type { Labels } from '../../../../core/data/model/labels.ts';
import { limits } from '../../../../core/base/limits.ts';
import { labelOf } from '../../../../core/data/model/names.ts';
import type { SeriesHost, StoredSeries } from '../series/series-store.ts';
import { isComputed } from './removed-targets.ts';
import { INSTANCE_MARK, isMarked } from '../../../../core/data/prometheus/host-label.ts';

export interface JobSeries {
  readonly labels: Labels;
  /** If it is true, `series` has only the job's `up`. */
  readonly hasUp: boolean;
  readonly series: readonly StoredSeries[];
  readonly error: string;
}

const { quietMs, labelsMax, valueLengthMax } = limits.jobs;
/** The metrics that describe a job. */
const TELLING: ReadonlySet<string> = new Set(['up', 'target_info', SCRAPE_ERROR]);

/** It makes no list, because a job may have 200,000 series, and is looked at every second. */
export function newestOf(
  all: readonly StoredSeries[],
  counts: (series: StoredSeries) => boolean = () => true,
): StoredSeries | undefined {
  let best: StoredSeries | undefined;
  for (const one of all) if ((best === undefined || one.newest > best.newest) && counts(one)) best = one;
  return best;
}

const nameOf = ({ indexed }: StoredSeries): string => indexed.name;

/** The labels that the recent series share. Only those of a machine surely describe their source: a program may have just one queue or route today. */
function sharedLabels(all: readonly StoredSeries[], newest: Millis): Labels {
  const recent = all.filter((one) => one.newest >= newest - quietMs);
  const [first] = recent;
  if (first === undefined) return {};
  const metrics = new Map<string, Labels>();
  for (const one of all) metrics.set(nameOf(one), one.indexed.labels);
  const isOfMachine = [...metrics].some(([metric, own]) => sourceOf(metric, own) !== null);
  // The label `host` of anything but a machine may be that of a web site, whose silence is no outage.
  if (!isOfMachine && [...metrics.values()].every(isMarked)) return {};
  const { [INSTANCE_MARK]: _, ...labels } = first.indexed.labels;
  let names = isOfMachine && recent.some((one) => nameOf(one) !== nameOf(first)) ? Object.keys(labels) : ['job'];
  for (const { indexed } of recent)
    for (const name of names)
      if (indexed.labels[name] !== labels[name]) names = names.filter((other) => other !== name);
  return Object.fromEntries(names.map((name) => [name, labels[name] ?? '']));
}

/** Earlier sets win, and are the last to be left out. */
function limited(...sets: readonly Labels[]): Labels {
  const kept = new Map<string, string>();
  for (const [name, value] of sets.flatMap((labels) => Object.entries(labels))) {
    const fits = name === 'job' || (value.length <= valueLengthMax && kept.size < labelsMax);
    if (fits && value !== '' && !kept.has(name)) kept.set(name, value);
  }
  return Object.fromEntries(kept);
}

export function jobSeriesOf(host: SeriesHost): JobSeries[] {
  const byJob = new Map<string, StoredSeries[]>();
  for (const series of host.series.values())
    if (!isComputed(series)) cached(byJob, jobName(series.indexed), () => []).push(series);
  return [...byJob.values()].flatMap((all): JobSeries[] => {
    const telling = all.filter((one) => TELLING.has(nameOf(one)));
    const named = (name: string) => telling.filter((one) => nameOf(one) === name);
    const current = (name: string) => newestOf(named(name), ({ isActive }) => isActive)?.indexed.labels;
    const info = current('target_info') ?? newestOf(named('target_info'))?.indexed.labels ?? {};
    const error = (labelOf(current(SCRAPE_ERROR) ?? {}, 'error') ?? '').slice(0, valueLengthMax);
    const ups = named('up');
    if (ups.length > 0)
      return ups.map((up) => ({ labels: limited(up.indexed.labels, info), hasUp: true, series: [up], error }));
    const own = all.filter((one) => nameOf(one) !== 'target_info');
    const labels = limited(sharedLabels(own, newestOf(own)?.newest ?? 0), info);
    return Object.keys(labels).length === 0 ? [] : [{ labels, hasUp: false, series: all, error: '' }];
  });
}
