// Finds out what has become of sources whose series are missing (evidence.ts). Each query runs at most once, and only if it is needed.
import type { Alert } from '../../../core/alerts/alert-log.ts';
import type { Track } from '../../../core/alerts/judge/coverage.ts';
import type { RuleInput } from '../../../core/alerts/rules/rule-inputs.ts';
import { cached } from '../../../core/base/cached.ts';
import { groupBy } from '../../../core/base/collections.ts';
import { jobName } from '../../../core/data/model/host-jobs.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { hostIdFrom, instanceName } from '../../../core/base/instances.ts';
import { limits } from '../../../core/base/limits.ts';
import { LOOKBACK_MS } from '../../../core/data/promql/evaluate.ts';
import type { Labels } from '../../../core/data/promql/samples.ts';
import type { HostAnswer } from '../../query/queries/fetch-hosts.ts';
import type { HostList } from './host-list.ts';
import { goingOn, hasAgent, isReporting } from './silent-jobs.ts';
import { failedAt, jobTracksOf, type Scope, type Source, type SourcePorts, upTracksOf } from './source-tracks.ts';

export interface SourceStates {
  /** Long enough to show the rhythm of every source. */
  readonly scope: Scope;
  /** The interval of a job that reports rarely; otherwise 0. */
  intervalOf(source: Source): Millis;
  /** True for an agent, and for a target that has `up`. Any other source may have exited after its work. @throws VedetteError */
  mustReport(source: Labels): Promise<boolean>;
  /** The tracks that show whether the source reports. There are none if it is silent. @throws VedetteError */
  witnessesOf(source: Labels): Promise<readonly Track[] | 'gone'>;
  /**
   * The time after which a source without `up` seems to have stopped on purpose; infinite if nothing suggests that. A failed scrape of a
   * Pushgateway leaves the same stale markers as a deleted group, so it has not stopped while that is down. A single report may be the first of an hourly job.
   * @param own the track of the series that the rule reads. @throws VedetteError
   */
  stoppedAfterMs(source: Source, own: Track | undefined, input: RuleInput): Promise<Millis>;
}

const { instancesMax, rhythmMs, successorMs } = limits.alerts.evidence;
/** A target stays in the list of hosts for at least this time after its last sample. */
const LISTED_MS = 60 * 60_000;
const NEVER = Number.POSITIVE_INFINITY;

const instanceOf = (labels: Labels): string => labels['instance'] ?? '';

function once<T>(load: () => T): () => T {
  let loaded: { readonly value: T } | null = null;
  return () => (loaded ??= { value: load() }).value;
}

function byInstance(tracks: readonly Track[]): Map<string, Track[]> {
  return groupBy(tracks, (track) => instanceOf(track.labels));
}

/** The `up` of an agent's host follows from its heartbeats, not from its rows. */
const isOfAgent = (source: Labels, host: HostAnswer | undefined): boolean =>
  source['job'] === undefined && (host === undefined || hasAgent(host));

/** The figures that are derived for a host without an agent have no job. They may come from any. */
function ofSource(source: Labels, host: HostAnswer | undefined, tracks: readonly Track[] = []): Track[] {
  const isAnyJob = source['job'] === undefined && host !== undefined && !hasAgent(host);
  const isSamePort = (port = source['port']) => port === (source['port'] ?? port);
  return tracks.filter(({ labels }) => (isAnyJob || labels['job'] === source['job']) && isSamePort(labels['port']));
}

/**
 * For an alert whose samples have expired or are lost: its job or its whole host, if the list has that as silent or down.
 * @returns undefined if the list cannot tell yet.
 */
export function guessSources(list: HostList, alert: Pick<Alert, 'host' | 'labels'>): Source[] | undefined {
  const instance = instanceName(alert.host);
  const host = list.hosts().get(hostIdFrom(instance));
  if (host === undefined) return list.isComplete() ? [] : undefined;
  const job = alert.labels['job'];
  const named = host.jobs.filter((each) => jobName(each) === job);
  const isOfJob = job !== undefined && named.length > 0;
  const jobs = (isOfJob ? named : host.jobs).filter(({ state, isDown }) => state !== 'ended' || isDown);
  const areJobsSilent = jobs.length > 0 && jobs.every((each) => each.isDown || !isReporting(each));
  const isSilent = !isOfJob && hasAgent(host) ? host.state !== 'online' : areJobsSilent;
  return isSilent ? [{ labels: { instance, ...(isOfJob && { job }) }, intervalMaxMs: NEVER, isGuessed: true }] : [];
}

export function createSourceStates(
  ports: SourcePorts,
  sources: readonly Source[],
  scopeOf: (instances: readonly string[], rhythmMs: Millis) => Scope,
): SourceStates {
  const { list } = ports;
  const hostOf = (source: Labels) => list.hosts().get(hostIdFrom(instanceOf(source)));
  const jobsOf = (source: Labels) => hostOf(source)?.jobs.filter((job) => jobName(job) === source['job']) ?? [];
  const intervalOf = ({ labels, intervalMaxMs }: Source) =>
    Math.max(0, ...jobsOf(labels).map(({ intervalMs = 0 }) => (intervalMs <= intervalMaxMs ? intervalMs : 0)));
  const slowestMs = sources.reduce((ms, source) => Math.max(ms, intervalOf(source)), 0);
  const instances = [...new Set(sources.map(({ labels }) => instanceOf(labels)))].filter((name) => name !== '');
  const scope = scopeOf(instances, rhythmMs + 2 * slowestMs);
  const deleted = once(() => list.deletedOf(instances.map(hostIdFrom).filter((id) => !list.hosts().has(id))));
  const youngest = once(() => goingOn(list.hosts().values(), ports.clock.now()));
  const ups = once(() => upTracksOf(ports, scope).then(byInstance));
  const parts = new Map<number, Promise<Map<string, Track[]>>>();
  const failures = new Map<Millis, Promise<Labels[]>>();

  async function jobTracks(instance: string): Promise<Track[] | undefined> {
    const part = Math.floor(instances.indexOf(instance) / instancesMax);
    const some = instances.slice(part * instancesMax, (part + 1) * instancesMax);
    const tracks = cached(parts, part, () => jobTracksOf(ports, { ...scope, instances: some }).then(byInstance));
    return part < 0 ? [] : (await tracks).get(instance);
  }

  /** A deployment may send no stale markers. Then a target is silent, and its job has a new one, or goes on without it for hours. */
  function isReplaced(source: Labels, host: HostAnswer | undefined): boolean {
    const youngestMs = youngest().get(source['job'] ?? '');
    if (youngestMs === undefined || host === undefined) return youngestMs !== undefined && list.isComplete();
    const jobs = jobsOf(source);
    const isSucceeded = jobs.every((job) => !isReporting(job) && youngestMs > job.sinceMs - successorMs);
    return host.kind === 'target' && jobs.length > 0 && isSucceeded && youngestMs > host.firstSeen + successorMs / 2;
  }

  return {
    scope,
    intervalOf,
    async mustReport(source) {
      const host = hostOf(source);
      if (host !== undefined && isOfAgent(source, host)) return true;
      return ofSource(source, host, (await ups()).get(instanceOf(source))).length > 0;
    },
    async witnessesOf(source) {
      const instance = instanceOf(source);
      const host = hostOf(source);
      if (isReplaced(source, host) || (await deleted()).has(hostIdFrom(instance))) return 'gone';
      const own = isOfAgent(source, host) ? [] : ofSource(source, host, (await ups()).get(instance));
      if (own.length > 0) return own.every(({ isEnded }) => isEnded) ? 'gone' : own.filter(({ isEnded }) => !isEnded);
      return host?.state === 'offline' ? [] : ofSource(source, host, await jobTracks(instance));
    },
    async stoppedAfterMs(source, own, { lookbackMs, needsAllSamples }) {
      const { labels } = source;
      const host = hostOf(labels);
      if (isOfAgent(labels, host) || ofSource(labels, host, (await ups()).get(instanceOf(labels))).length > 0)
        return NEVER;
      const ended = jobsOf(labels).find(({ state }) => state === 'ended');
      if (ended !== undefined)
        source.failedWith ??= await cached(failures, ended.sinceMs, () => failedAt(ports, ended.sinceMs));
      if (source.failedWith?.some((target) => jobsOf(target).some(({ isDown }) => isDown))) return NEVER;
      if (own?.isEnded === true) return LOOKBACK_MS;
      if (host !== undefined) {
        const jobs = labels['job'] === undefined ? host.jobs : jobsOf(labels);
        source.hasEnded = jobs.length > 0 && jobs.every(({ state, isDown }) => state === 'ended' && !isDown);
      }
      // Such a rule remembers a sample for longer than the list remembers how its job has stopped.
      const isForgotten = host === undefined && lookbackMs >= LISTED_MS && list.isComplete();
      if (source.hasEnded !== true && !isForgotten) return NEVER;
      // A counter of OTLP still has a growth when only its last sample is left in the range.
      const mayHaveMore = needsAllSamples && jobsOf(labels).some(({ mayEnd }) => mayEnd === true);
      const hasReportedOnce = source.intervalMaxMs === NEVER && !mayHaveMore;
      return Math.max(LOOKBACK_MS, hasReportedOnce ? limits.jobs.secondReportMs - lookbackMs : 0);
    },
  };
}
