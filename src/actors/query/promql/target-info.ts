// The `target_info` that vedette makes up: 1, with the labels of a host or a target, as Prometheus has for OpenTelemetry's resources. Queries
// join it: x * on (instance) group_left (zone) target_info. It has the current labels, even for old samples. A source without an agent has it
// only while no other program reports one for it, and only if it sends the label `instance`.
//
// Invariant: a query gets it only by its name, and only for the times at which its source reported. So `absent({instance="x"})` works.
import { cached } from '../../../core/base/cached.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { labelsOfHost, SEPARATOR } from '../../../core/data/model/labels.ts';
import { NO_HOST } from '../../../core/data/model/own-hosts.ts';
import { promqlLabel } from '../../../core/data/prometheus/names.ts';
import { selectSeries } from '../../../core/data/prometheus/selector.ts';
import type { Labels } from '../../../core/data/promql/samples.ts';
import { isInstant } from '../../../core/data/promql/select.ts';
import type { Matcher } from '../../../core/data/promql/syntax.ts';
import { limits } from '../../../core/base/limits.ts';
import { finish } from '../../../core/base/work.ts';
import { runPaced } from '../../../streams/run-work.ts';
import type { HostSamples } from '../reader/reader.ts';
import { hasAgentLabels } from '../../cluster/shard/hosts/host-kind.ts';
import type { HostSeriesRequest } from './host-series.ts';
import { listsMetrics } from './list-selections.ts';
import type { Results } from './read-shards.ts';
import { rangeOf, samplesFor } from './thinning.ts';
import { MARKED, UNMARKED } from '../../../core/data/prometheus/host-label.ts';
import { instanceName } from '../../../core/base/instances.ts';

const INFO = { __name__: 'target_info' };
/** As far as PromQL looks back for a sample. */
const WITHIN_MS = 5 * 60_000;
/** One series of each scrape, agent and broker shows when it reported. Only for other sources are all series read. */
const SIGNS_OF_LIFE = ['up|system_uptime_seconds|vedette_peers_up', '[^:]+'];

const namesInfo = ({ label, op, value }: Matcher): boolean =>
  label === '__name__' && (op === '=' || op === '=~') && value.includes(INFO.__name__);

const withName = ({ selection }: HostSeriesRequest, op: '=' | '=~', value: string): Matcher[] => [
  { label: '__name__', op, value },
  ...selection.matchers.filter(({ label }) => label === 'instance'),
];

/** @param times those that need a sample. @returns true if rollups have stood in for samples. */
export async function addTargetInfo(
  request: HostSeriesRequest,
  times: Float64Array,
  results: Results,
): Promise<boolean> {
  const { shards, selection, selector, reader, pace, signal } = request;
  const listsLabels = results.listsOnly && selection.parameters.length > 0;
  if (!listsLabels && !selection.matchers.some(namesInfo)) return false;
  if (!(await runPaced(selector.metric(INFO.__name__), pace))) return false;
  const infoOf = await infosFor(request);
  if (results.listsOnly) {
    await listInfos(request, infoOf, results);
    return false;
  }

  const withinMs = isInstant(selection.fn) ? selection.rangeMs : WITHIN_MS;
  const needed = isInstant(selection.fn)
    ? samplesFor({ ...selection, fn: 'last_over_time' })
    : samplesFor({ ...selection, fn: 'samples', rangeMs: selection.rangeMs + withinMs });
  const reported = new Map<HostId, Uint8Array>();
  let isEstimate = false;
  for (const names of SIGNS_OF_LIFE) {
    const known = new Set<string>(reported.keys());
    const ofNames = await runPaced(selectSeries([UNMARKED, ...withName(request, '=~', names)]), pace);
    const hosts = (host: string) => !known.has(host) && ofNames.hosts(host) && infoOf(host as HostId) !== null;
    const read = await reader.samples(shards, { selector: { ...ofNames, hosts }, signal, ...needed }, pace);
    for await (const batch of read.batches)
      for (const series of batch) {
        const marks = cached(reported, series.host, () => new Uint8Array(times.length));
        markReported(marks, times, series, withinMs, offlineFrom(request, series));
      }
    isEstimate ||= read.isEstimate();
  }
  for (const [host, marks] of reported) {
    const sampleTimes = times.filter((_, at) => marks[at] === 1);
    const ends = times.filter((_, at) => marks[at] === 0 && marks[at - 1] === 1);
    const samples = { times: sampleTimes, values: new Float64Array(sampleTimes.length).fill(1), ends };
    if (sampleTimes.length > 0) await runPaced(results.add(host, infoOf(host) ?? INFO, samples), pace);
  }
  return isEstimate;
}

/** Rows have no stale markers. They end soon after the last one if their host is offline. */
function offlineFrom({ shards }: HostSeriesRequest, { host, times, ends }: HostSamples): Millis {
  const isOffline = ends === undefined && shards.some(({ hosts }) => hosts.get(host)?.state === 'offline');
  return isOffline ? (times.at(-1) ?? 0) + limits.shard.staleAfterMs : Number.POSITIVE_INFINITY;
}

/** Marks the times at which the series has a sample that is recent enough, and has not ended. An `up` of 0 is no report of its target. */
function markReported(
  marks: Uint8Array,
  times: Float64Array,
  series: HostSamples,
  withinMs: Millis,
  untilMs: Millis,
): void {
  const { times: own, values, ends = [], labels } = series;
  let [last, end] = [-1, -1];
  times.forEach((time, at) => {
    while ((own[last + 1] ?? Number.POSITIVE_INFINITY) <= time) last++;
    while ((ends[end + 1] ?? Number.POSITIVE_INFINITY) <= time) end++;
    const lastMs = own[last] ?? Number.NEGATIVE_INFINITY;
    const isFailure = labels['__name__'] === 'up' && values[last] === 0;
    if (time - lastMs < withinMs && time < untilMs && !isFailure && !((ends[end] ?? Number.NaN) >= lastMs))
      marks[at] = 1;
  });
}

/** Returns a function that gives the labels of a source's made-up series; null if it has none, or the selector does not match it. */
async function infosFor(request: HostSeriesRequest): Promise<(host: HostId) => Labels | null> {
  const { shards, selector } = request;
  const withStored = await hostsWithInfo(request);
  const infos = new Map<HostId, Labels | null>();
  return (host) =>
    cached(infos, host, () => {
      const record = shards.find(({ hosts }) => hosts.has(host))?.hosts.get(host);
      if (record?.state === 'retired' || host === NO_HOST || (!hasAgentLabels(record) && withStored.has(host)))
        return null;
      // A series has one value for a label, and a join must not depend on the number of jobs.
      const labels = Object.entries(labelsOfHost(record)).filter(
        ([name, text]) => name !== 'job' && !text.includes(SEPARATOR),
      );
      const all = [...labels, ...Object.entries(record?.labels ?? {})];
      const info = { ...INFO, ...Object.fromEntries(all.map(([name, text]) => [promqlLabel(name), text])) };
      return finish(selector.series(info)) ? info : null;
    });
}

/** As in Prometheus, a list may have a series without a sample in its range. */
async function listInfos(
  request: HostSeriesRequest,
  infoOf: (host: HostId) => Labels | null,
  results: Results,
): Promise<void> {
  const { shards, selector, selection, reader, pace } = request;
  const none = { times: new Float64Array(0), values: new Float64Array(0) };
  const unnamed = await withoutInstance(request);
  for (const shard of shards)
    for (const host of await runPaced(selector.learnHosts([...shard.hosts.keys()]), pace)) {
      const info = infoOf(host);
      const hasReported = (reader.newest(shard, host) ?? 0) > rangeOf(selection).startMs - WITHIN_MS;
      if (info === null || !hasReported || unnamed.has(instanceName(host))) continue;
      await runPaced(results.add(host, info, none), pace);
      if (listsMetrics(selection)) return;
    }
}

/** The names of the hosts whose series were all sent without `instance`. A made-up series would bring that label into the lists. */
async function withoutInstance({ shards, selection, reader, pace, signal }: HostSeriesRequest): Promise<Set<string>> {
  async function hostsWith(mark: Matcher): Promise<string[]> {
    const selector = await runPaced(selectSeries([mark]), pace);
    const listed = await reader.labels(shards, { selector, signal, ...rangeOf(selection) }, 'instance', pace);
    const names: string[] = [];
    for await (const batch of listed.batches) for (const name of batch) names.push(name);
    return names;
  }
  const names = new Set(await hostsWith(MARKED));
  if (names.size > 0) for (const name of await hostsWith(UNMARKED)) names.delete(name);
  return names;
}

/** The hosts that have a stored `target_info` at the end of the selection. */
async function hostsWithInfo(request: HostSeriesRequest): Promise<Set<HostId>> {
  const { shards, selection, selector, reader, pace } = request;
  const found = new Set<HostId>();
  if (!(await runPaced(selector.series(INFO), pace))) return found;
  const { startMs, endMs } = rangeOf(selection);
  const range = { startMs: Math.max(startMs, endMs - WITHIN_MS), endMs };
  const stored = await runPaced(selectSeries(withName(request, '=', INFO.__name__)), pace);
  const listed = await reader.series(shards, { selector: stored, ...range }, pace);
  for await (const batch of listed.batches) for (const { host } of batch) found.add(host);
  return found;
}
