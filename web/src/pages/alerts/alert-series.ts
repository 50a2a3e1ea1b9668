// The series behind an alert: for its chart, and for Explore.
import { hostValues } from '../../panels/fleet-queries.ts';
import type { PanelSpec } from '../../panels/panel-spec.ts';
import { equals, like, oneOf, selector } from '../../panels/write-query.ts';
import type { Alert } from '../../store/alerts.ts';
import { hostName } from '../../store/host.ts';

/** For a rule with `metric`. */
export function seriesOf({ hostId, ruleNow, labels }: Alert): {
  readonly selector: string;
  readonly hosts: readonly string[];
} {
  const metric = ruleNow?.metric ?? '';
  // The labels of the alert name its series, such as one of several disks.
  const pairs = Object.entries(labels).flatMap(([name, value]) => (name === 'instance' ? [] : `${name}="${value}"`));
  // The rule for failed units counts them, but its alerts are about single ones.
  const name = metric.split('{')[0]?.replace('systemd.unit.failed', 'systemd.unit.state');
  return {
    selector: pairs.length === 0 ? metric : `${name}{${pairs.join()}}`,
    hosts: hostId === 'cluster' ? (ruleNow?.hosts ?? []) : [hostId],
  };
}

/** @param seconds the step of its chart. */
export function specOf(alert: Alert, seconds: number): PanelSpec {
  const { fn = 'avg', promql } = alert.ruleNow ?? {};
  if (promql === undefined) {
    const { selector: metric, hosts } = seriesOf(alert);
    // An alert about the cluster has the globs of its rule.
    const isCluster = alert.hostId === 'cluster';
    const matcher = (isCluster ? like : oneOf)('instance', hosts.map(hostName));
    return hostValues({ metric, hosts: matcher, fn, seconds, each: isCluster ? 'all' : 'host' });
  }
  const { instance } = alert.labels;
  if (instance === undefined) return { queries: [{ promql }] };
  // The host may not be among the largest series. The query may end with a comment.
  const host = selector('target_info', equals('instance', instance));
  return { queries: [{ promql: `(${promql}${promql.includes('#') ? '\n' : ''}) and on (instance) ${host}` }] };
}
