// Series that exist for every host:
//
//   target_info   1, with the labels of the host, as Prometheus has for OpenTelemetry's resources. Queries join it:
//                 x * on (instance) group_left (zone) target_info. It has the current labels, even for old samples.
//                 A host without labels has it only while no other program reports one for it.
//   up            0 while the host is offline, and otherwise 1. Hosts without labels do not have it: their samples come from other
//                 programs, and Prometheus sends an `up` of its own.
//
// A host's record says when its current state began. Earlier states follow from the times of the host's rows. Like a stored series, these
// have no samples in the future.
import type { HostRecord } from '../../core/frame.ts';
import type { HostId, Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { NO_HOST } from '../../core/own-hosts.ts';
import { promqlLabel } from '../../core/prometheus/names.ts';
import { type SeriesSelector, selectSeries } from '../../core/prometheus/selector.ts';
import { type Samples, timeOf } from '../../core/promql/samples.ts';
import { isInstant, type Selection, spanOf } from '../../core/promql/select.ts';
import { endsOf } from '../../core/promql/staleness.ts';
import type { Work } from '../../core/work.ts';
import { type Pace, runPaced } from '../../streams/run-work.ts';
import type { ReadableShard, Reader, SampleSet } from '../reader/reader.ts';
import type { Results } from './read-shards.ts';
import { rangeOf, samplesFor } from './thinning.ts';

export interface HostSeriesRequest {
  readonly shards: readonly ReadableShard[];
  readonly selection: Selection;
  readonly selector: SeriesSelector;
  readonly reader: Reader;
  readonly pace: Pace;
  readonly now: Millis;
  readonly signal?: AbortSignal | undefined;
}

const { staleAfterMs } = limits.shard;
/** For functions over a range, samples are this far apart; or a multiple of it, to stay within SAMPLES_MAX. */
const EVERY_MS = 15_000;
const SAMPLES_MAX = 20_000;
/** As far as PromQL looks back for a sample. */
const INFO_WITHIN_MS = 5 * 60_000;
const UP = { __name__: 'up' };
const INFO = { __name__: 'target_info' };
/** Matches a metric that every agent reports in every row. */
const IN_EVERY_ROW = { label: '__name__', op: '=', value: 'system_uptime_seconds' } as const;

export async function addHostSeries(request: HostSeriesRequest, results: Results): Promise<{ isEstimate: boolean }> {
  const { selection, selector, pace, now } = request;
  if (spanOf(selection).fromMs >= now || !(await runPaced(matchesEither(selector), pace))) return { isEstimate: false };
  const times = timesOf(selection, now);
  const records = await runPaced(addTargetInfo(request, times, await hostsWithInfo(request), results), pace);
  if (!(await runPaced(selector.series(UP), pace))) return { isEstimate: false };
  const agents = records.filter(({ labels }) => Object.keys(labels).length > 0);
  const left = new Map(agents.map((record) => [record.host, record]));
  const changed = results.listsOnly ? [] : agents.filter(({ stateSinceMs = 0 }) => stateSinceMs > (times[0] ?? 0));
  const rows = changed.length === 0 ? null : await rowsOf(request, changed);
  async function add(host: HostId, rowTimes: Float64Array): Promise<void> {
    const record = left.get(host);
    left.delete(host);
    if (record !== undefined) await runPaced(results.add(host, UP, upAt(times, record, rowTimes)), pace);
  }
  for await (const batch of rows?.batches ?? []) for (const series of batch) await add(series.host, series.times);
  for (const host of left.keys()) await add(host, new Float64Array(0));
  return { isEstimate: rows?.isEstimate() ?? false };
}

export function* matchesEither({ metric }: SeriesSelector): Work<boolean> {
  return (yield* metric('target_info')) || (yield* metric('up'));
}

/** The hosts that have a stored `target_info` at the end of the selection. */
async function hostsWithInfo({ shards, selection, selector, reader, pace }: HostSeriesRequest): Promise<Set<HostId>> {
  const found = new Set<HostId>();
  if (!(await runPaced(selector.series(INFO), pace))) return found;
  const named = { label: '__name__', op: '=', value: INFO.__name__ } as const;
  const matchers = [named, ...selection.matchers.filter(({ label }) => label === 'instance')];
  const { startMs, endMs } = rangeOf(selection);
  const range = { startMs: Math.max(startMs, endMs - INFO_WITHIN_MS), endMs };
  const listed = await reader.series(
    shards,
    { selector: await runPaced(selectSeries(matchers), pace), ...range },
    pace,
  );
  for await (const batch of listed.batches) for (const { host } of batch) found.add(host);
  return found;
}

/** @returns the records of all hosts that match. */
function* addTargetInfo(
  { shards, selector, reader }: HostSeriesRequest,
  times: Float64Array,
  withInfo: ReadonlySet<HostId>,
  results: Results,
): Work<HostRecord[]> {
  const records: HostRecord[] = [];
  const mayMatch = yield* selector.metric('target_info');
  for (const shard of shards)
    for (const host of yield* selector.learnHosts([...shard.hosts.keys()])) {
      const record = shard.hosts.get(host);
      if (record === undefined || record.state === 'retired' || host === NO_HOST) continue;
      const { labels, state, lastSeenMs } = record;
      records.push(record);
      if (!mayMatch || (withInfo.has(host) && Object.keys(labels).length === 0)) continue;
      const info: Record<string, string> = { ...INFO };
      for (const [name, value] of Object.entries(labels)) info[promqlLabel(name)] = value;
      if (!(yield* selector.series(info))) continue;
      const lastMs =
        state === 'offline' || state === 'removed'
          ? Math.max(lastSeenMs, reader.newest(shard, host) ?? 0)
          : Number.POSITIVE_INFINITY;
      const sampleTimes = times.filter((time) => time < lastMs + staleAfterMs);
      const values = new Float64Array(sampleTimes.length).fill(1);
      yield* results.add(host, info, { times: sampleTimes, values, ends: Float64Array.of(lastMs + staleAfterMs) });
    }
  return records;
}

/** The times that need a sample: each step, or often enough for functions over a range. */
function timesOf(selection: Selection, now: Millis): Float64Array {
  const { fn, steps, atMs, offsetMs } = selection;
  if (isInstant(fn)) {
    const length = atMs === null ? steps.count : 1;
    const times = Float64Array.from({ length }, (_, step) => Math.min(now, (atMs ?? timeOf(steps, step)) - offsetMs));
    // Later steps look back to the sample of this moment.
    return times.includes(now) ? times.subarray(0, times.indexOf(now) + 1) : times;
  }
  const { fromMs, toMs: lastMs } = spanOf(selection);
  const toMs = Math.min(lastMs, now);
  const every = EVERY_MS * Math.ceil((toMs - fromMs) / SAMPLES_MAX / EVERY_MS);
  const first = Math.floor(fromMs / every) + 1;
  return Float64Array.from({ length: Math.floor(toMs / every) - first + 1 }, (_, at) => (first + at) * every);
}

/** @param rows the times of the host's rows. Before its current state began, the host counts as up while rows kept coming. */
function upAt(times: Float64Array, record: HostRecord, rows: Float64Array): Samples {
  const { state, stateSinceMs = 0, firstSeenMs } = record;
  const sampleTimes = times.filter((time) => time >= firstSeenMs);
  const ends = endsOf(rows, stateSinceMs);
  let [row, end] = [-1, -1];
  const values = sampleTimes.map((time) => {
    if (time >= stateSinceMs) return state === 'offline' ? 0 : 1;
    while ((rows[row + 1] ?? Number.POSITIVE_INFINITY) <= time) row++;
    while ((ends[end + 1] ?? Number.POSITIVE_INFINITY) <= time) end++;
    return row >= 0 && (end < 0 || (ends[end] ?? 0) <= (rows[row] ?? 0)) ? 1 : 0;
  });
  return { times: sampleTimes, values, ends: new Float64Array(0) };
}

/** A sample for each row of these hosts. If some are missing, the read of the selection itself reports it. */
async function rowsOf(
  { shards, selection, reader, pace, signal }: HostSeriesRequest,
  hosts: readonly HostRecord[],
): Promise<SampleSet> {
  const names = new Set<string>(hosts.map(({ host }) => host));
  const matchers = [IN_EVERY_ROW, ...selection.matchers.filter(({ label }) => label === 'instance')];
  const selector = { ...(await runPaced(selectSeries(matchers), pace)), hosts: (host: string) => names.has(host) };
  const needed = samplesFor(isInstant(selection.fn) ? selection : { ...selection, fn: 'samples' }, true);
  return reader.samples(shards, { selector, signal, ...needed }, pace);
}
