// The condition of a rule in words: `CPU above 90 % for 2 min`.
import { exact, sizeText } from '../../../../src/core/base/text/rounding.ts';
import { labelsText } from '../../parts/form-dialog.tsx';
import { spanText } from '../../parts/format.ts';
import type { Rule } from '../../store/alerts.ts';
import { mainMetrics } from '../../store/metrics.ts';

/** The values that the brokers compute themselves. Those in the first list are 1 while something is so. */
const STATES: Readonly<Record<string, string>> = {
  'vedette.host.offline': 'a host or a target is offline',
  'vedette.machine.offline': 'a host is offline',
  'vedette.target.down': 'a scrape fails',
  'vedette.job.silent': 'a whole scrape job or service has fallen silent',
  'vedette.host.rejected': 'the brokers reject rows of a host',
  'vedette.broker.down': 'a broker does not answer',
  'vedette.broker.clock_in_doubt': 'a broker doubts its clock',
  'vedette.receiver.failing': 'a receiver accepts no messages',
  'vedette.rule.blind': 'a rule has lost a metric',
  'vedette.rule.failing': 'a rule cannot be evaluated',
  'vedette.check.down': 'a check is down',
  'vedette.check.slow': 'a check is slower than usual',
  'vedette.check.not_run': 'no agent runs a check',
  'vedette.cluster.leaderless_shards': 'a shard has no leader',
  'vedette.cluster.overloaded_brokers': 'a broker is overloaded',
  'vedette.cluster.unwatched': 'all brokers were down',
  'vedette.dashboard.down': 'no dashboard answers',
  'vedette.dashboard.certificate_failing': "a dashboard's certificate is not renewed",
  'vedette.backup.failing': 'a backup has failed or is late',
};
const AMOUNTS: Readonly<Record<string, string>> = {
  'vedette.host.clock_skew': 'error of a clock in seconds',
  'vedette.host.agents': 'agents of one host',
  'vedette.check.certificate_days': 'days left on a certificate',
  'vedette.cluster.elections': 'elections in 10 min',
  'vedette.cluster.rows_change': 'rows, compared with the last hour,',
  'vedette.cluster.queries_change': 'queries, compared with the last hour,',
};

function valueText({ promql, metric, fn, window }: Rule): string {
  if (promql !== undefined) return promql;
  const main = mainMetrics.find((each) => each.selector === metric && each.fn === fn && window === '1m');
  return AMOUNTS[metric] ?? main?.label ?? `${fn} of ${metric} over ${spanText(window)}`;
}

function thresholdText({ promql, metric, fn }: Rule, threshold: number): string {
  const [name = ''] = metric.split('{');
  if (promql !== undefined || fn === 'count') return String(threshold);
  if (/(utilization|_ratio|_change)$/.test(name)) return `${exact(threshold * 100)} %`;
  return name.endsWith('_bytes') && threshold >= 1024 ? sizeText(threshold) : String(threshold);
}

export function conditionText(rule: Rule): string {
  const { metric, hosts, labels, when, threshold, ahead, for: span } = rule;
  const state = when === 'above' && (threshold ?? 0) < 1 ? STATES[metric] : undefined;
  const where = hosts.join() === 'vedette/*' ? 'the brokers' : hosts.join(', ');
  return [
    state ?? valueText(rule),
    where && `on ${where}`,
    labelsText(labels) && `with ${labelsText(labels)}`,
    state === undefined &&
      threshold !== undefined &&
      `${ahead ? 'will be ' : ''}${when} ${thresholdText(rule, threshold)}`,
    ahead && `within ${spanText(ahead)}`,
    span !== '0s' && `for ${spanText(span)}`,
  ]
    .filter(Boolean)
    .join(' ');
}
