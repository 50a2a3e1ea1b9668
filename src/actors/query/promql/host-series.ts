// The series that are computed for hosts: `target_info` (target-info.ts), and `up`. That is 0 while the host is offline, and otherwise 1. Hosts
// without labels do not have it: their samples come from other programs, and Prometheus sends an `up` of its own.
//
// A host's record says when its current state began. Earlier states follow from the times of the host's rows. Like a stored series, these
// have no samples in the future.
import type { HostRecord } from '../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { type SeriesSelector, selectSeries } from '../../../core/data/prometheus/selector.ts';
import { type Samples, timeOf } from '../../../core/data/promql/samples.ts';
import { isInstant, type Selection, spanOf } from '../../../core/data/promql/select.ts';
import { endsOf } from '../../../core/data/promql/staleness.ts';
import type { HostNames } from '../../../core/features/names/host-names.ts';
import { renamingOf } from '../../../core/features/names/renames.ts';
import type { Work } from '../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { ReadableShard, Reader, SampleSet } from '../reader/reader.ts';
import { hasAgentLabels } from '../../cluster/shard/hosts/host-kind.ts';
import { listsMetrics } from './list-selections.ts';
import type { Results } from './read-shards.ts';
import { addTargetInfo } from './target-info.ts';
import { samplesFor } from './thinning.ts';

export interface HostSeriesRequest {
  readonly shards: readonly ReadableShard[];
  readonly selection: Selection;
  readonly selector: SeriesSelector;
  readonly reader: Reader;
  readonly names?: HostNames | undefined;
  readonly pace: Pace;
  readonly now: Millis;
  readonly signal?: AbortSignal | undefined;
}

/** For functions over a range, samples are this far apart; or a multiple of it, to stay within SAMPLES_MAX. */
const EVERY_MS = 15_000;
const SAMPLES_MAX = 20_000;
const UP = { __name__: 'up' };
/** Matches a metric that every agent reports in every row. */
const IN_EVERY_ROW = { label: '__name__', op: '=', value: 'system_uptime_seconds' } as const;

export async function addHostSeries(request: HostSeriesRequest, results: Results): Promise<{ isEstimate: boolean }> {
  const { selection, selector, pace, now } = request;
  if (spanOf(selection).fromMs >= now || !(await runPaced(matchesEither(selector), pace))) return { isEstimate: false };
  const times = timesOf(selection, now);
  const isEstimate = await addTargetInfo(request, times, results);
  if (!(await runPaced(selector.series(UP), pace))) return { isEstimate };
  const agents = await runPaced(agentsOf(request), pace);
  const left = new Map(agents.map((record) => [record.host, record]));
  const changed = results.listsOnly ? [] : agents.filter(({ stateSinceMs = 0 }) => stateSinceMs > (times[0] ?? 0));
  const rows = changed.length === 0 ? null : await rowsOf(request, changed);
  async function add(host: HostId, rowTimes: Float64Array): Promise<void> {
    const record = left.get(host);
    left.delete(host);
    if (record === undefined) return;
    const endMs = request.names && renamingOf(request.names, record)?.atMs;
    await runPaced(results.add(host, UP, upAt(times, record, rowTimes, endMs)), pace);
  }
  for await (const batch of rows?.batches ?? []) for (const series of batch) await add(series.host, series.times);
  for (const host of left.keys()) await add(host, new Float64Array(0));
  return { isEstimate: isEstimate || rows?.isEstimate() === true };
}

export function* matchesEither({ metric }: SeriesSelector): Work<boolean> {
  return (yield* metric('target_info')) || (yield* metric('up'));
}

/** The records of the agents' hosts that match. */
function* agentsOf({ shards, selection, selector }: HostSeriesRequest): Work<HostRecord[]> {
  const records: HostRecord[] = [];
  for (const { hosts } of shards)
    for (const host of yield* selector.learnHosts([...hosts.keys()])) {
      const record = hosts.get(host);
      if (record === undefined || record.state === 'retired' || !hasAgentLabels(record)) continue;
      if (listsMetrics(selection)) return [record];
      records.push(record);
    }
  return records;
}

/** The times that need a sample: each step, or often enough for functions over a range. */
function timesOf(selection: Selection, now: Millis): Float64Array {
  const { fn, steps, atMs, offsetMs } = selection;
  // A list needs no samples.
  if (fn === 'series') return new Float64Array(0);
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

/**
 * @param rows the times of the host's rows. Before its current state began, the host counts as up while rows kept coming.
 * @param endMs the time at which it got another name.
 */
function upAt(times: Float64Array, record: HostRecord, rows: Float64Array, endMs = Number.POSITIVE_INFINITY): Samples {
  const { state, stateSinceMs = 0, firstSeenMs } = record;
  const sampleTimes = times.filter((time) => time >= firstSeenMs && time < endMs);
  const ends = endsOf(rows, stateSinceMs);
  let [row, end] = [-1, -1];
  const values = sampleTimes.map((time) => {
    if (time >= stateSinceMs) return state === 'offline' ? 0 : 1;
    while ((rows[row + 1] ?? Number.POSITIVE_INFINITY) <= time) row++;
    while ((ends[end + 1] ?? Number.POSITIVE_INFINITY) <= time) end++;
    return row >= 0 && (end < 0 || (ends[end] ?? 0) <= (rows[row] ?? 0)) ? 1 : 0;
  });
  return { times: sampleTimes, values, ends: Number.isFinite(endMs) ? Float64Array.of(endMs) : new Float64Array(0) };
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
