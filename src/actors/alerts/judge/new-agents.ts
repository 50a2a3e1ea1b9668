// Finds the agents that have just started, and the rules whose problems such an agent may not have found again (evidence.ts).
import { builtInRules } from '../../../core/alerts/rules/built-in.ts';
import { metricsInQuery } from '../../../core/alerts/rules/parsed-query.ts';
import { parseRule, type Rule } from '../../../core/alerts/rules/rule.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { parseSelector, splitSelectors } from '../../../core/data/model/names.ts';
import { lastRange, narrowed, ruleSamples } from '../read/rule-samples.ts';
import { lastPoint } from '../read/series-values.ts';
import type { SourcePorts } from '../read/source-tracks.ts';

const { newAgentMs } = limits.alerts;
const UPTIME = parseRule('uptime', { metric: 'vedette.agent.uptime', fn: 'last', threshold: 0 });

const metricsOf = (rule: Rule): string[] =>
  rule.promql === ''
    ? splitSelectors(rule.metric).map((text) => parseSelector(text).name.replaceAll('.', '_'))
    : metricsInQuery(rule).filter((name) => name !== rule.upMetric);

let watchedMetrics: ReadonlySet<string> | undefined;

/** @param isMissing true if series of the alert are missing. An agent remembers its services, so these are not missing because it is new. */
export function needsWatching(rule: Rule, isMissing: boolean): boolean {
  if (rule.isBuiltIn) return rule.needsWatching || (isMissing && rule.upMetric === '');
  watchedMetrics ??= new Set([...builtInRules.values()].filter((one) => one.needsWatching).flatMap(metricsOf));
  return isMissing || metricsOf(rule).some((name) => watchedMetrics?.has(name));
}

/** The times at which the new agents of these hosts have started. @throws VedetteError */
export async function newAgentsOf(
  { pool, clock, list }: SourcePorts,
  hosts: readonly string[],
): Promise<ReadonlyMap<string | undefined, Millis>> {
  const listed = [...new Set(hosts)].filter((id) => list.hosts().get(id)?.kind === 'host');
  if (listed.length === 0) return new Map();
  const range = lastRange(clock, newAgentMs);
  const { series } = await ruleSamples(pool, narrowed(UPTIME, listed), range);
  const uptimes = series.map((entry) => ({ host: entry.group?.['host'], ms: 1_000 * (lastPoint(entry) ?? 0) }));
  return new Map(uptimes.filter(({ ms }) => ms < newAgentMs).map(({ host, ms }) => [host, range.endMs - ms]));
}
