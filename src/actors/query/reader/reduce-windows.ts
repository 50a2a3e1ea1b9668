// The windows of a PromQL selector. A thread of the pool reduces them for the hosts whose selected samples are all in rows in memory
// (core/data/compute/windows.ts). The other hosts come with their samples, from read-series.ts.
import { cached } from '../../../core/base/cached.ts';
import { hasCode } from '../../../core/base/errors.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Work } from '../../../core/base/work.ts';
import { type Job, type Reduced, SERIES } from '../../../core/data/compute/job.ts';
import { windowsLength } from '../../../core/data/compute/windows.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import { hostMetrics } from '../../../core/data/model/host-metrics.ts';
import { isOwnHost } from '../../../core/data/model/own-hosts.ts';
import { identityOf, labelsOf } from '../../../core/data/prometheus/selector.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { WindowMemory } from '../../cluster/shard/window/window-budget.ts';
import { findColumns } from './columns.ts';
import { BATCH_SERIES, missingNow } from './find-series.ts';
import { readSamples } from './read-series.ts';
import type { HostSamples, HostWindows, ReadableShard, SampleSet, SeriesQuery, TimeRange } from './reader.ts';
import type { WindowQuery } from './reader.ts';
import { evictedThrough, type Sources } from './sources.ts';

/** A job goes through the chunks of all hosts, so it is not worth it for a smaller share of them. */
const HOST_SHARE_MIN = 1 / 32;

/** For the same reason, the number of jobs must not grow with the fleet. So they get larger for each this many hosts. */
const FLEET_HOSTS = 1_000;

const withLead = ({ startMs, endMs, leadMs = 0 }: WindowQuery): TimeRange => ({ startMs: startMs - leadMs, endMs });

type HostsOfShards = ReadonlyMap<ReadableShard, readonly HostId[]>;

/** The matching hosts that have rows. Empty if the pool is of no use: they are too few, or no row has a matching series. */
function* hostsWithRows(
  { budget }: Sources,
  shards: readonly ReadableShard[],
  { selector }: SeriesQuery,
): Work<HostsOfShards> {
  const found = new Map<ReadableShard, HostId[]>();
  let count = 0;
  for (const shard of shards) {
    const hosts = (yield* selector.learnHosts([...shard.window.hostIds()])).filter(selector.hosts);
    found.set(shard, hosts);
    count += hosts.length;
  }
  if (count < Math.max(limits.compute.windowHostsMin, HOST_SHARE_MIN * budget.numbers)) return new Map();
  for (const { window } of shards) {
    let hasSeries = false;
    yield* window.places(selector, () => (hasSeries = true));
    if (hasSeries) return found;
  }
  return new Map();
}

/** Leaves out the hosts that have a matching series in the series store. */
function* withOnlyRows(hostsOfShards: HostsOfShards, { selector }: SeriesQuery, range: TimeRange): Work<Set<HostId>> {
  const found = new Set<HostId>();
  for (const [{ series }, hosts] of hostsOfShards) {
    const stored = hosts.filter((host) => series.has(host));
    const records = stored.length === 0 ? null : yield* series.select({ hosts: stored, wanted: selector, ...range });
    for (const host of hosts) if (!records?.seriesOf(host).length) found.add(host);
    yield 10 * hosts.length;
  }
  return found;
}

/** See `Reader.reducesAfter`. */
export function* reducesAfter(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: SeriesQuery,
): Work<Millis | null> {
  const { selector, startMs, endMs } = query;
  // While agents send their queues, a broker's own rows leave memory within seconds. They must not send all hosts to the files.
  const evictedMs = evictedThrough(shards, (host) => !isOwnHost(host) && selector.hosts(host), query);
  const hostsOfShards: HostsOfShards = evictedMs === null ? new Map() : yield* hostsWithRows(sources, shards, query);
  if (hostsOfShards.size === 0) return null;
  // Files do not say whether samples came as rows. For a host that also sends records, read-series.ts learns that from the later samples,
  // unless the metric is one of the agent's.
  const onlyRows = yield* withOnlyRows(hostsOfShards, query, { startMs, endMs });
  for (const [{ window, series, hosts: records }, hosts] of hostsOfShards) {
    let needsLater = hosts.some((host) => !onlyRows.has(host) || records.get(host)?.isForwarded === true);
    if (hosts.some((host) => series.has(host)))
      yield* window.places(
        selector,
        ({ definition }) => (needsLater ||= !Object.hasOwn(hostMetrics, definition.metric)),
      );
    if (needsLater) return null;
  }
  return evictedMs;
}

interface WindowPlan {
  readonly job: Job;
  /** By their numbers in the job. */
  readonly ids: readonly (HostId | undefined)[];
  readonly definitions: readonly SeriesDefinition[];
}

/** Reads the shards before its first pause, so that their hosts fit `memory`. */
function* planWindows(
  { budget }: Sources,
  shards: readonly ReadableShard[],
  query: WindowQuery,
  candidates: ReadonlySet<HostId>,
  memory: WindowMemory,
): Work<WindowPlan> {
  const range = withLead(query);
  const hosts = new Int32Array(budget.numbers).fill(-1);
  const ids = new Array<HostId | undefined>(budget.numbers);
  for (const shard of shards)
    shard.window.eachNumber((host, number) => {
      if (!candidates.has(host) || missingNow(shard, host, range) !== null) return;
      hosts[number] = 0;
      ids[number] = host;
    });
  const definitions: SeriesDefinition[] = [];
  const numbers = new Map<string, number>();
  const columns = yield* findColumns(memory, {
    windows: hosts.includes(0) ? shards.map(({ window }) => window) : [],
    wanted: query.selector,
    only: null,
    numberOf: (definition) => cached(numbers, identityOf(definition), () => definitions.push(definition) - 1),
  });
  const job: Job = {
    ...query.reduced,
    ...range,
    ...columns,
    windows: {
      numbersMax: limits.compute.windowNumbersMax * Math.ceil(hosts.length / FLEET_HOSTS),
      ...query.reduced.windows,
    },
    slabs: memory.slabs,
    headers: memory.headers,
    hosts,
    hostGroups: 1,
    groupOfSeries: new Int32Array(definitions.length),
    seriesGroups: 1,
    top: null,
  };
  return { job, ids, definitions };
}

type Batch = readonly (HostSamples | HostWindows)[];

function* batchesOf(
  { figures }: Sources,
  { ids, definitions }: WindowPlan,
  length: number,
  reduced: Reduced,
): Iterable<Batch> {
  const { series, numbers } = reduced;
  let batch: (HostSamples | HostWindows)[] = [];
  let next = 0;
  const take = (count: number) => numbers.subarray(next, (next += count));
  for (let at = 0; at < series.length; at += SERIES) {
    const host = ids[series[at] ?? 0] as HostId;
    const definition = definitions[series[at + 1] ?? 0] as SeriesDefinition;
    const labels = labelsOf(definition);
    const samples = series[at + 2] ?? 0;
    figures.memorySamples += samples;
    if (series[at + 3] === 1) batch.push({ host, labels, samples, windows: take(length) });
    else batch.push({ host, labels, definition, times: take(samples), values: take(samples) });
    if (batch.length < BATCH_SERIES) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

/** A busy pool must not keep a rule from being evaluated. */
function unlessBusy(error: unknown): null {
  if (hasCode(error, 'RESOURCE_EXHAUSTED')) return null;
  throw error;
}

/** @param done gets the hosts that the batches are complete for. */
async function* fromPool(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: WindowQuery,
  pace: Pace,
  done: Set<string>,
): AsyncIterable<Batch> {
  const withRows = await runPaced(hostsWithRows(sources, shards, query), pace);
  const candidates = await runPaced(withOnlyRows(withRows, query, withLead(query)), pace);
  if (candidates.size === 0) return;
  const memory = sources.budget.read(withLead(query).startMs, query.endMs);
  try {
    const plan = await runPaced(planWindows(sources, shards, query, candidates, memory), pace);
    const { job, ids } = plan;
    while (job.hosts.includes(0)) {
      const reduced = await sources.pool.run(job).catch(unlessBusy);
      if (reduced === null) return;
      for (const host of ids.slice(0, reduced.hostsDone)) if (host !== undefined) done.add(host);
      job.hosts.fill(-1, 0, reduced.hostsDone);
      yield* batchesOf(sources, plan, windowsLength(query.reduced), reduced);
    }
  } finally {
    memory.release();
  }
}

export function readWindows(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: WindowQuery,
  pace: Pace,
): SampleSet<HostSamples | HostWindows> {
  let others: SampleSet | undefined;
  async function* batches(): AsyncIterable<Batch> {
    const done = new Set<string>();
    yield* fromPool(sources, shards, query, pace, done);
    const { selector } = query;
    const rest =
      done.size === 0 ? selector : { ...selector, hosts: (host: string) => !done.has(host) && selector.hosts(host) };
    others = await readSamples(sources, shards, { ...query, selector: rest }, pace);
    yield* others.batches;
  }
  return {
    batches: batches(),
    missingThroughMs: () => others?.missingThroughMs() ?? null,
    isEstimate: () => others?.isEstimate() === true,
  };
}
