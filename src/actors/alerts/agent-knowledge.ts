// Completes the readings of the built-in rules about things with what their agent knows beside the series.
import type { SeriesValue } from '../../core/alerts/findings.ts';
import { serviceOf } from '../../core/alerts/inhibitions/ties.ts';
import { levelOf } from '../../core/alerts/level.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import { asServiceRule, isServiceDown } from '../../core/alerts/service-rules.ts';
import { THING_RULES } from '../../core/alerts/things/all.ts';
import { cached } from '../../core/cached.ts';
import type { HostMetric } from '../../core/host-metrics.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { HostService } from '../../core/services/host-service.ts';
import type { Clock } from '../../streams/clock.ts';
import type { QueryPool } from '../api/query-client.ts';
import type { HostAnswer } from '../queries/fetch-hosts.ts';
import type { Reading } from './readings.ts';
import { type DetailPorts, ruleSamples, seriesSamples } from './rule-samples.ts';
import { lastPoint } from './series-values.ts';

const { newAgentMs } = limits.alerts;
const UPTIME: HostMetric = 'vedette.agent.uptime';

/** Follows the name of the service in its message. */
const conditionOf = ({ state, reason = '' }: HostService): string =>
  `${state === 'refused' ? 'runs, but the agent cannot read it' : 'is down'}. ${reason.replace(/\.$/, '')}`;

export function withReasons(reading: Reading, rule: Rule, hosts: ReadonlyMap<string, HostAnswer>): Reading {
  if (!isServiceDown(rule)) return reading;
  const series = Array.from(reading.series ?? [], ([host, all]) => {
    const explained = all.map((one) => {
      const service = serviceOf(one, rule, hosts.get(host)?.services ?? []);
      // The series of an exporter may be 0 for another reason.
      const isKnown = service?.reason !== undefined && service.name === one.labels['job'];
      return isKnown ? { ...one, reason: conditionOf(service) } : one;
    });
    return [host, explained] as const;
  });
  return { ...reading, series: new Map(series) };
}

/** Adds the texts that the agent reports in series of their own. Their values are times, so the highest is the newest. */
export async function withReportedReasons(
  reading: Reading,
  rule: Rule,
  { pool, clock }: { readonly pool: QueryPool; readonly clock: Clock },
  report: DetailPorts['report'],
): Promise<Reading> {
  const metric = THING_RULES.get(rule.name)?.reasons;
  const hosts = metric
    ? [...reading.values].flatMap(([host, value]) => (levelOf(rule, value) === 'normal' ? [] : host))
    : [];
  if (metric === undefined || hosts.length === 0 || rule.promql !== '') return reading;
  const range = { startMs: clock.now() - rule.windowMs, endMs: clock.now(), stepMs: 0 };
  const found = await seriesSamples({ pool, report }, { ...rule, metric, fn: 'last', labels: {} }, hosts, range);
  const byHost = new Map<string, Readonly<Record<string, string>>[]>();
  for (const { group } of found.toSorted((a, b) => (lastPoint(b) ?? 0) - (lastPoint(a) ?? 0))) {
    const { host = '', metric: _, ...labels } = group ?? {};
    cached(byHost, host, () => []).push(labels);
  }
  const explained = (host: string, one: SeriesValue): SeriesValue => {
    const isOwn = (labels: Readonly<Record<string, string>>) =>
      Object.entries(labels).every(([name, text]) => name === 'reason' || one.labels[name] === text);
    return { ...one, reason: byHost.get(host)?.find(isOwn)?.['reason'] ?? 'the reason cannot be read' };
  };
  const series = new Map(reading.series);
  for (const host of hosts) series.set(host, series.get(host)?.map((one) => explained(host, one)) ?? []);
  return { ...reading, series };
}

/** True if the agent may have to watch for a while before it reports the problem. */
export function needsWatching(rule: Rule): boolean {
  const ofService = asServiceRule(rule);
  return THING_RULES.has(rule.name) || (ofService !== undefined && !ofService.isSeenAtOnce && !isServiceDown(rule));
}

/**
 * A new agent has not yet found the problems that last, so its rows end no alert that has fired before it started. Call this after the
 * reading, so that it knows each agent whose rows were read. @throws VedetteError
 */
export async function withNewAgents(
  reading: Reading,
  rule: Rule,
  alerted: readonly string[],
  pool: QueryPool,
  now: Millis,
): Promise<Reading> {
  const hosts = alerted.length <= limits.queries.patternsMax ? alerted : [];
  const ofUptime: Rule = {
    ...rule,
    metric: UPTIME,
    fn: 'last',
    each: 'host',
    together: false,
    aheadMs: 0,
    labels: {},
    hosts,
  };
  const { series } = await ruleSamples(pool, ofUptime, { startMs: now - newAgentMs, endMs: now, stepMs: 0 });
  const uptimes = new Map(series.map((entry) => [entry.group?.['host'], lastPoint(entry)]));
  return {
    ...reading,
    arrivedUntil(host, firedMs) {
      const upMs = 1_000 * (uptimes.get(host) ?? Number.POSITIVE_INFINITY);
      return upMs < newAgentMs && firedMs < now - upMs ? null : (reading.arrivedUntil?.(host, firedMs) ?? null);
    },
  };
}
