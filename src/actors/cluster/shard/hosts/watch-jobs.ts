// Runs on the leader of a shard: keeps the jobs of each host in its record (core/data/model/host-jobs.ts). Alerts and labels follow from them.
//
//   a current sample ─▶ reporting ─┬─ no newer sample for a while ─▶ silent
//                                  └─ a stale marker ──────────────▶ ended
//
// Invariants
//   1. Only a current sample begins a job. It can become silent only after a sample that was taken later, so an import never does.
//   2. A new leader gives every job the full time again.
//   3. A job that reports rarely is silent only when its next sample is overdue (job-rhythm.ts).
//   4. A sender of OTLP that may end never becomes silent, but `ended` (sender-runs.ts).
import { cached } from '../../../../core/base/cached.ts';
import type { HostRecord, SampleRecord } from '../../../../core/data/model/frame.ts';
import { type HostJob, jobBytes, jobName, sameJobs, sentJobName } from '../../../../core/data/model/host-jobs.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { NO_HOST } from '../../../../core/base/instances.ts';
import { limits } from '../../../../core/base/limits.ts';
import { seriesKey } from '../../../../core/data/model/names.ts';
import { STALE } from '../../../../core/data/series/sample-record.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import type { RowProposal } from '../row-proposal.ts';
import type { SeriesStore } from '../series/series-store.ts';
import { hasAgentLabels } from './host-kind.ts';
import type { HostUpdate } from './host-records.ts';
import { lastDistances, nextInterval } from './job-rhythm.ts';
import { type JobSeries, jobSeriesOf, newestOf } from './job-series.ts';
import { type SenderFacts, SenderRuns } from './sender-runs.ts';

export interface JobWatcher {
  /** This broker became the leader, or no longer is. */
  begin(): void;
  end(): void;
  proposed(proposal: Pick<RowProposal, 'samples' | 'deltas'>): void;
  stored(samples: readonly SampleRecord[]): void;
}

export interface JobWatcherPorts {
  readonly series: () => SeriesStore;
  readonly hosts: ReadonlyMap<HostId, HostRecord>;
  readonly announce: (update: HostUpdate) => void;
  readonly clock: Clock;
}

/** Times that end in `At` are monotonic. */
interface Watched {
  jobs: readonly HostJob[];
  /** The newest sample of each job, and when it was found. */
  heard: ReadonlyMap<string, { readonly newest: Millis; readonly at: Millis }>;
  dueAt: Millis;
  /** The time at which the first samples since the last look arrived; null if there are none. */
  arrivedMs: Millis | null;
  plan: { readonly shape: string; readonly at: Millis; readonly jobs: readonly JobSeries[] } | null;
}

/** The samples of a job in memory. */
interface Seen extends JobSeries {
  readonly newest: Millis;
  readonly isMarked: boolean;
  /** The time since which `up` is 0; null if it is not. */
  readonly downMs: Millis | null;
  /** The time of the first sample after a recent 0; otherwise 0. */
  readonly backMs: Millis;
  /** True if `up` is 1 between failures that come in a rhythm. */
  readonly failsAgain: boolean;
  /** Those between its last samples; null if they say nothing. */
  readonly distances: readonly Millis[] | null;
}

const { everyMs, recheckMs, replanMs, quietMs, silentMs, togetherMs, machineWaitMs, bytesMax, seriesAtOnce } =
  limits.jobs;
const { beginsWithinMs, replanSeriesPerSecond } = limits.jobs;
const RANKS = ['reporting', 'silent', 'ended'];

const keyOf = ({ labels }: Pick<HostJob, 'labels'>): string => seriesKey({ metric: '', labels });

/**
 * True if the last two failures were single samples, and a third one is not overdue. That happens when a dead exporter has the labels of
 * --node-metrics, because both write one `up`. Each failure would be another alert.
 */
function isFailingAgain(times: ArrayLike<Millis>, values: Float64Array | readonly number[]): boolean {
  const last = values.lastIndexOf(0);
  const before = last < 2 || values[last - 1] === 0 ? -1 : values.lastIndexOf(0, last - 1);
  if (before < 0 || values[before - 1] === 0) return false;
  const distanceMs = (times[last] ?? 0) - (times[before] ?? 0);
  return distanceMs <= quietMs && (times[values.length - 1] ?? 0) - (times[last] ?? 0) < distanceMs;
}

function look(store: SeriesStore, job: JobSeries): Seen[] {
  const last = newestOf(job.series, ({ isActive }) => isActive) ?? newestOf(job.series);
  if (last === undefined || !Number.isFinite(last.newest)) return [];
  const { newest } = last;
  const distances = lastDistances(store, last);
  const { times, values } = store.samples(last, job.hasUp ? newest - silentMs : newest, newest);
  let downMs: Millis | null = null;
  for (let at = values.length - 1; job.hasUp && values[at] === 0; at--) downMs = times[at] ?? newest;
  const lastZero = job.hasUp ? values.lastIndexOf(0) : -1;
  const backMs = lastZero < 0 ? 0 : (times[lastZero + 1] ?? 0);
  const isMarked = values[values.length - 1] === STALE;
  const failsAgain = job.hasUp && !isMarked && isFailingAgain(times, values);
  return [{ ...job, newest, isMarked, downMs, backMs, failsAgain, distances }];
}

/** The jobs of a machine without an agent fail one by one when it dies, and return one by one. Then none of them is down by itself. */
function isJobDown(seen: Seen, wasDown: boolean, all: readonly Seen[], record: HostRecord, now: Millis): boolean {
  const { downMs, newest } = seen;
  if (downMs === null) return wasDown && seen.failsAgain && hasAgentLabels(record);
  if (record.kind === 'target' || hasAgentLabels(record)) return true;
  const isOffline = record.state === 'offline' || record.state === 'unseen';
  if (wasDown && !isOffline) return true;
  const working = all.filter((other) => other.hasUp && other.downMs === null && !other.isMarked);
  if (working.some(({ backMs }) => backMs > newest)) return false;
  return isOffline || now - downMs >= machineWaitMs || working.some((other) => other.newest >= downMs + everyMs);
}

/** @param quietForMs the time since the newest sample of the job was found. */
function nextState(
  before: HostJob | undefined,
  { newest, isMarked }: Pick<Seen, 'newest' | 'isMarked'>,
  { now, arrivedMs, quietForMs, intervalMs }: Record<'now' | 'arrivedMs' | 'quietForMs' | 'intervalMs', Millis>,
): Pick<HostJob, 'state' | 'sinceMs'> | undefined {
  if (before?.state === 'reporting') {
    const isSteady = newest > before.sinceMs;
    if (!isMarked && quietForMs < (isSteady ? quietMs + intervalMs : silentMs)) return before;
    // After an outage of the brokers, the time for an alert must not be over already.
    const sinceMs = Math.round(Math.min(now, Math.max(newest, now - silentMs)));
    return { state: isSteady && !isMarked ? 'silent' : 'ended', sinceMs };
  }
  const isNew = newest >= now - silentMs && newest > (before?.sinceMs ?? 0) && quietForMs < quietMs;
  if (!isNew) return before;
  if (isMarked) return before && { state: 'ended', sinceMs: Math.round(newest) };
  // A job with a long interval goes on. So does one that was silent: it must be missed again, even after a single sample.
  const goesOn =
    before !== undefined && (intervalMs > 0 || before.state === 'silent' || now - before.sinceMs < 2 * silentMs);
  return { state: 'reporting', sinceMs: goesOn ? before.sinceMs : Math.round(Math.max(arrivedMs, newest)) };
}

/** A job that has stopped gives way to one of its name that reports. That of a silent sender stays, if the other has reported beside it. */
function isReplaced(job: HostJob, reporting: readonly HostJob[] = []): boolean {
  const isNoTwin = (other: HostJob) =>
    job.state === 'ended' || other.sinceMs > job.sinceMs - togetherMs || sentJobName(other) === sentJobName(job);
  return job.state !== 'reporting' && reporting.some(isNoTwin);
}

/** The series of a job that reports rarely may leave memory before its next sample is due. */
function leftMemory({ jobs, heard }: Watched, all: readonly Seen[], now: Millis): Seen[] {
  const isAwaited = (job: HostJob) =>
    job.intervalMs !== undefined &&
    (job.state === 'reporting' || now - job.sinceMs < beginsWithinMs) &&
    !all.some((seen) => jobName(seen) === jobName(job));
  return jobs.filter(isAwaited).map((job) => {
    const { labels, error, isDown, sinceMs } = job;
    const newest = heard.get(keyOf(job))?.newest ?? sinceMs + Number(job.state === 'reporting');
    const downMs = isDown ? newest : null;
    return {
      labels,
      error,
      hasUp: true,
      series: [],
      newest,
      isMarked: false,
      downMs,
      backMs: 0,
      failsAgain: false,
      distances: null,
    };
  });
}

/** A job with `up` is scraped, and one without a name is a machine's. Both must go on. */
function factsOf(seen: Seen, old: HostJob | undefined, host: HostId, runs: SenderRuns): SenderFacts {
  const isScraped = seen.hasUp && seen.series.length > 0;
  return isScraped || jobName(seen) === '' ? {} : runs.factsOf(host, jobName(seen), old);
}

function nextJobs(
  watched: Watched,
  all: readonly Seen[],
  record: HostRecord,
  clock: Clock,
  runs: SenderRuns,
): HostJob[] {
  const [now, at] = [clock.now(), clock.monotonic()];
  const before = new Map(watched.jobs.map((job) => [keyOf(job), job]));
  const heard = new Map<string, { newest: Millis; at: Millis }>();
  const jobs = new Map<string, HostJob>();
  for (const seen of [...all, ...leftMemory(watched, all, now)]) {
    const { labels, newest, hasUp, distances } = seen;
    const key = keyOf(seen);
    // The labels of a job without `up` change in place.
    const old = before.get(key) ?? (hasUp ? undefined : watched.jobs.find((job) => jobName(job) === jobName(seen)));
    const known = watched.heard.get(key);
    const last = known?.newest === newest ? known : { newest, at };
    heard.set(key, last);
    const intervalMs =
      last !== known && distances !== null ? nextInterval(old, newest, distances) : (old?.intervalMs ?? 0);
    const arrivedMs = watched.arrivedMs ?? now;
    const next = nextState(old, seen, { now, arrivedMs, quietForMs: at - last.at, intervalMs });
    if (next === undefined) continue;
    const isDown = isJobDown(seen, old?.isDown === true, all, record, now);
    const facts = factsOf(seen, old, record.host, runs);
    const state = next.state === 'silent' && facts.mayEnd === true ? 'ended' : next.state;
    const job = { ...facts, labels, state, sinceMs: next.sinceMs, isDown, error: isDown ? seen.error : '' };
    jobs.set(key, intervalMs > 0 ? { ...job, intervalMs } : job);
  }
  watched.heard = heard;
  const reporting = new Map<string, HostJob[]>();
  for (const job of jobs.values()) if (job.state === 'reporting') cached(reporting, jobName(job), () => []).push(job);
  // A host keeps its last labels when its series leave memory.
  if (jobs.size === 0)
    for (const [key, job] of before) jobs.set(key, job.state === 'reporting' ? { ...job, state: 'ended' } : job);
  const rankOf = ({ state, isDown }: HostJob) => 2 * RANKS.indexOf(state) + Number(!isDown);
  let bytes = 0;
  return [...jobs]
    .filter(([, job]) => !isReplaced(job, reporting.get(jobName(job))))
    .sort(([keyA, a], [keyB, b]) => rankOf(a) - rankOf(b) || (keyA < keyB ? -1 : 1))
    .map(([, job]) => job)
    .filter((job) => (bytes += jobBytes(job)) <= bytesMax);
}

export function createJobWatcher(ports: JobWatcherPorts): JobWatcher {
  const { clock, hosts } = ports;
  /** The hosts that have a job that reports, or new samples. */
  const all = new Map<HostId, Watched>();
  const runs = new SenderRuns();
  let isLeading = false;
  let timer: Timer | null = null;

  function watch(id: HostId): Watched {
    timer ??= clock.after(everyMs, pass);
    const jobs = hosts.get(id)?.jobs ?? [];
    return cached(all, id, () => ({ jobs, heard: new Map(), dueAt: 0, arrivedMs: null, plan: null }));
  }

  function pass(): void {
    const at = clock.monotonic();
    let read = 0;
    for (const [id, watched] of all) {
      if (read >= seriesAtOnce) break;
      if (watched.dueAt <= at) read += check(id, watched, at);
    }
    timer = all.size === 0 ? null : clock.after(read >= seriesAtOnce ? 1 : everyMs, pass);
  }

  /** @returns the work, in series. */
  function check(id: HostId, watched: Watched, at: Millis): number {
    const [store, record] = [ports.series(), hosts.get(id)];
    const host = store.hosts.get(id);
    if (record === undefined || record.state === 'retired') return Number(all.delete(id));
    const shape = `${host?.series.size} ${host?.activeSeries}`;
    const keptMs =
      watched.plan?.shape === shape ? replanMs : (1_000 * (host?.series.size ?? 0)) / replanSeriesPerSecond;
    const kept = watched.plan !== null && at - watched.plan.at < keptMs ? watched.plan : null;
    const plan = kept ?? { shape, at, jobs: host === undefined ? [] : jobSeriesOf(host) };
    const seen = plan.jobs.flatMap((job) => look(store, job));
    const jobs = nextJobs(watched, seen, record, clock, runs);
    const isLogged = sameJobs(jobs, record.jobs);
    const isOpen = seen.some(({ downMs }) => downMs !== null) && !jobs.some(({ isDown }) => isDown);
    Object.assign(watched, { jobs, plan, arrivedMs: null, dueAt: at + (isOpen ? everyMs : recheckMs) });
    if (!isLogged) ports.announce({ host: id, jobs });
    else if (!jobs.some(({ state }) => state === 'reporting')) all.delete(id);
    return plan.jobs.reduce((sum, { series }) => sum + 50 + series.length, kept ? 0 : 4 * (host?.series.size ?? 0));
  }

  return {
    begin() {
      isLeading = true;
      for (const { host, jobs } of hosts.values()) if (jobs?.some(({ state }) => state === 'reporting')) watch(host);
    },
    end() {
      isLeading = false;
      timer?.cancel();
      timer = null;
      all.clear();
      runs.clear();
    },
    proposed(proposal) {
      if (isLeading) runs.note(proposal);
    },
    stored(samples) {
      if (!isLeading) return;
      for (const { host } of samples) {
        if (host === NO_HOST) continue;
        const watched = all.get(host) ?? watch(host);
        watched.dueAt = 0;
        watched.arrivedMs ??= clock.now();
      }
    },
  };
}
