// The series behind the values of a rule with `metric`: which disk it is, how much is free on it, and whether it is exempt.
import { keyOf, type SeriesValue } from '../../../core/alerts/judge/findings.ts';
import { serviceOf } from '../../../core/alerts/inhibitions/ties.ts';
import { levelOf, worseOf } from '../../../core/alerts/judge/level.ts';
import { isServiceDown } from '../../../core/alerts/rules/meaning.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { cached } from '../../../core/base/cached.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import type { Labels } from '../../../core/data/model/labels.ts';
import { limits } from '../../../core/base/limits.ts';
import { labelOf } from '../../../core/data/model/names.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { HostService } from '../../../core/data/model/host-service.ts';
import { each, type Work } from '../../../core/base/work.ts';
import { runWork } from '../../../streams/run-work.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import type { HostAnswer } from '../../query/queries/fetch-hosts.ts';
import type { HostList } from './host-list.ts';
import { isReadBySeries, lastRange, narrowed, samplesBySeries } from './rule-samples.ts';
import type { TrackPorts } from './source-tracks.ts';

export type SeriesByHost = Map<string, readonly SeriesValue[]>;
type Entry = vedette.v1.IAggregateSeries;

const { recentMs, lookBackMs } = limits.alerts.wasUp;

export const lastPoint = ({ values }: Entry): number | null => values?.at(-1) ?? null;

/** @param valueOf returns null for a series that has no value yet. */
export function* seriesByHost(series: readonly Entry[], valueOf = lastPoint): Work<SeriesByHost> {
  const byHost = new Map<string, SeriesValue[]>();
  yield* each(series, 600, (entry) => {
    const { host = '', metric: _, ...labels } = entry.group ?? {};
    const value = valueOf(entry);
    if (value !== null) cached(byHost, host, () => []).push({ key: keyOf(labels), labels, value });
  });
  return byHost;
}

/** Finds the series of another metric that is about the same thing: the labels that both have are equal. */
export const relatedTo = <T extends { readonly labels: Labels }>(own: Labels, others: readonly T[] = []) =>
  others.find(({ labels }) => Object.entries(labels).every(([name, text]) => (labelOf(own, name) ?? text) === text));

/** Tells a server that shuts the agent out from one that is down. The text follows the name of the service in its message. */
function withCondition(one: SeriesValue, rule: Rule, services: readonly HostService[] = []): SeriesValue {
  const service = serviceOf(one, rule, services);
  // The series of an exporter may be 0 for another reason.
  if (service?.reason === undefined || service.name !== one.labels['job']) return one;
  if (service.state !== 'refused' || service.downOnly) return { ...one, reason: 'is down' };
  return { ...one, reason: `runs, but the agent cannot read it. ${service.reason.replace(/\.$/, '')}` };
}

/** The last sample of a forgotten service stays in the window of a rule for minutes. But its job has ended, and its agent does not watch it. */
function isForgotten({ labels: { job, port } }: SeriesValue, rule: Rule, host: HostAnswer | undefined): boolean {
  const isOfService = job === rule.service || (isServiceDown(rule) && job?.endsWith('_exporter'));
  if (host === undefined || port === undefined || !isOfService) return false;
  const ofJob = host.services.filter(({ name }) => name === job);
  const listed = ofJob.map((one) => `${one.port}`);
  // An exporter still runs after its server is forgotten.
  const isWatched = ofJob.some((one) => `${one.port}` === port && (job === rule.service || one.state === 'read'));
  const jobs = host.jobs.filter(({ labels }) => labels['job'] === job);
  if (isWatched || jobs.length === 0) return false;
  // A job that has ended leaves the list if another of its name reports. Any job may be its source, except those of the agent's other servers.
  return jobs.every(({ state, labels }) =>
    labels['port'] === port ? state === 'ended' : listed.includes(labels['port'] ?? ''),
  );
}

/** Adds a text that the agent reports in series of its own. Their values are times, so the highest is the newest. */
function withReason(one: SeriesValue, rule: Rule, reasons: readonly SeriesValue[] = []): SeriesValue {
  const newestFirst = reasons.filter(({ value }) => value > 0).sort((a, b) => b.value - a.value);
  const unknown = rule.messageWithReason === '' ? 'the reason cannot be read' : '';
  const { reason = unknown, value } = relatedTo(one.labels, newestFirst)?.labels ?? {};
  return { ...one, reason, ...(value === 'unknown' && { isValueUnknown: true }) };
}

export function createSeriesDetails(ports: TrackPorts & { readonly warn: (message: string) => void }, list: HostList) {
  const { pool, clock } = ports;
  /** Each rule and metric has its own log, so that a read that works does not hide one that fails. */
  const logs = new Map<string, (problem: string) => void>();
  /** Whether each series that is 0 has ever been more. The history is costly, so it is asked only once for each. */
  const seenUp = new WeakMap<Rule, ReadonlyMap<string, boolean>>();

  /** A failure gives no series: the alert matters more than its details. */
  async function lookUp(rule: Rule, hosts: readonly string[], spanMs = rule.windowMs) {
    const subject = `reading ${rule.metric} for the texts of the rule ${rule.name}`;
    try {
      const { series, complete } = await samplesBySeries(pool, narrowed(rule, hosts), lastRange(clock, spanMs));
      logs.get(subject)?.('');
      logs.delete(subject);
      return { byHost: await runWork(seriesByHost(series), clock), complete };
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      cached(logs, subject, () => createProblemLog(subject, ports, LASTING_MS))(error.message);
      return { byHost: new Map() as SeriesByHost, complete: false };
    }
  }

  /** Returns the series that have always been 0. Some exporters could never log in, and a new rule about them must page nobody. */
  async function neverUp(rule: Rule, series: SeriesByHost, alerted: ReadonlySet<string>): Promise<Set<SeriesValue>> {
    const down = [...series].flatMap(([host, all]) =>
      all.flatMap((one) => (one.value === 0 ? { host, one, id: host + one.key } : [])),
    );
    const before = seenUp.get(rule);
    const wasUp = new Map<string, boolean>();
    // An alert may be older than this leader, and than the history.
    for (const { id, host } of down) if (before?.has(id) || alerted.has(host)) wasUp.set(id, before?.get(id) ?? true);
    for (const spanMs of [recentMs, lookBackMs]) {
      const open = down.filter(({ id }) => (spanMs === recentMs ? !wasUp.get(id) : !wasUp.has(id)));
      if (open.length === 0) break;
      const hosts = [...new Set(open.map(({ host }) => host))];
      const { byHost, complete } = await lookUp({ ...rule, fn: 'max' }, hosts, spanMs);
      if (spanMs === lookBackMs && complete) for (const { id } of open) wasUp.set(id, false);
      for (const [host, all] of byHost) for (const { key, value } of all) if (value > 0) wasUp.set(host + key, true);
    }
    seenUp.set(rule, wasUp);
    // A history that cannot be read exempts nothing.
    return new Set(down.flatMap(({ id, one }) => (wasUp.get(id) === false ? one : [])));
  }

  /** Completes the series of the failing hosts. An exempt series is left out, and no longer counts in `values`. */
  return async (rule: Rule, values: Map<string, number>, read: SeriesByHost, alerted: ReadonlySet<string>) => {
    const hosts = [...values].flatMap(([host, value]) => (levelOf(rule, value) === 'normal' ? [] : host));
    const series = isReadBySeries(rule) || hosts.length === 0 ? read : (await lookUp(rule, hosts)).byHost;
    const change = (changed: (one: SeriesValue, host: string) => SeriesValue): void => {
      for (const host of hosts) series.set(host, series.get(host)?.map((one) => changed(one, host)) ?? []);
    };
    const lastOf = async (metric: string) =>
      hosts.length === 0 ? undefined : (await lookUp({ ...rule, metric, fn: 'last', labels: {} }, hosts)).byHost;
    for (const [name, metric] of Object.entries(rule.related)) {
      const others = await lastOf(metric);
      change((one, host) => {
        const other = relatedTo(one.labels, others?.get(host));
        return other === undefined ? one : { ...one, related: { ...one.related, [name]: other.value } };
      });
    }
    const reasons = rule.reasons === '' ? undefined : await lastOf(rule.reasons);
    if (reasons !== undefined) change((one, host) => withReason(one, rule, reasons.get(host)));
    const ages = rule.ages === '' ? undefined : await lastOf(rule.ages);
    if (ages !== undefined)
      change((one, host) => ({ ...one, ageMs: 1_000 * (relatedTo(one.labels, ages.get(host))?.value ?? 0) }));
    const calms = rule.calms === '' ? undefined : await lastOf(rule.calms);
    if (calms !== undefined)
      change((one, host) => ({ ...one, calmMs: 1_000 * (relatedTo(one.labels, calms.get(host))?.value ?? Infinity) }));
    if (isServiceDown(rule)) change((one, host) => withCondition(one, rule, list.hosts().get(host)?.services));
    const quiet = rule.needsSeenUp ? await neverUp(rule, series, alerted) : undefined;
    const recovered = rule.when === 'above' ? Math.min(0, rule.recover) : rule.recover;
    for (const host of hosts) {
      const all = series.get(host) ?? [];
      const kept = all.filter(
        (one) => !one.related?.['unless'] && !quiet?.has(one) && !isForgotten(one, rule, list.hosts().get(host)),
      );
      if (kept.length === all.length) continue;
      const worst = kept.reduce((other, { value }) => worseOf(rule, value, other), recovered);
      series.set(host, kept);
      values.set(host, worst);
    }
    return series;
  };
}
