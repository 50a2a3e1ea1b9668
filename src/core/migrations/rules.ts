// Recognizes the rules that earlier releases stored, and brings them up to date.
import { HOST_OFFLINE_METRIC, MACHINE_OFFLINE_METRIC } from '../alerts/rules/built-in.ts';
import type { Rule, RuleJson } from '../alerts/rules/rule.ts';

/** The queries that built-in rules had in release 0.3.0, and the message if that has changed, too. Stored copies still have them. */
const OF_0_3_0: ReadonlyMap<string, { readonly promql: string; readonly message?: string }> = new Map([
  ['nginx-connections-full', { promql: 'rate(nginx_connections_accepted[3m]) - rate(nginx_connections_handled[3m])' }],
  [
    'postgresql-connections-full',
    {
      promql:
        'sum without (datid, datname) (pg_stat_database_numbackends) / (pg_settings_max_connections or min without (server) (pg_settings_max_connections) > 0)',
      message: 'PostgreSQL {labels.port} on {host} uses {value} of its connections',
    },
  ],
  [
    'postgresql-archiving-fails',
    {
      promql:
        'increase(pg_stat_archiver_failed_count[5m]) > 0 unless increase(pg_stat_archiver_archived_count[5m]) > 0',
    },
  ],
]);

/** Gives a copy of a built-in rule the query that `usual` has today. */
export function withCurrentQuery(rule: Rule, usual: Rule): Rule {
  const former = OF_0_3_0.get(rule.name);
  if (rule.promql !== former?.promql) return rule;
  const hasUsualMessage = rule.message === (former.message ?? usual.message);
  return { ...rule, promql: usual.promql, message: hasUsualMessage ? usual.message : rule.message };
}

/** Up to release 0.2.0, `host-offline` had another metric. A copy keeps that, and still counts as the built-in rule. */
export const currentMetricOf = ({ metric }: Rule): string =>
  metric === HOST_OFFLINE_METRIC ? MACHINE_OFFLINE_METRIC : metric;

/** Release 0.1.0 did not store where a rule of Prometheus came from. True if it may have made this stored rule from that one. */
export function isImportOfFirstRelease(
  { kind, prometheus }: { readonly kind: string; readonly prometheus: { readonly name: string } },
  name: string,
  stored: RuleJson,
): boolean {
  const plainName = prometheus.name.trim().replaceAll(/[^\w.-]+/g, '-');
  const start = kind === 'recording' ? prometheus.name : plainName.slice(0, 48);
  return name.startsWith(start) && stored['threshold'] === undefined;
}
