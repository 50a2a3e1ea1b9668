// Completes the readings of the built-in rules about things with what their agent knows beside the series.
import { serviceOf } from '../../core/alerts/inhibitions/ties.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import { asServiceRule, isServiceDown } from '../../core/alerts/service-rules.ts';
import { THING_RULES } from '../../core/alerts/things/all.ts';
import type { HostMetric } from '../../core/host-metrics.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { HostService } from '../../core/services/host-service.ts';
import type { QueryPool } from '../api/query-client.ts';
import type { HostAnswer } from '../queries/fetch-hosts.ts';
import type { Reading } from './readings.ts';
import { ruleSamples } from './rule-samples.ts';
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

/** True if the agent may have to watch for a while before it reports the problem. */
export const needsWatching = (rule: Rule): boolean =>
  THING_RULES.has(rule.name) || (asServiceRule(rule) !== undefined && !isServiceDown(rule));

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
