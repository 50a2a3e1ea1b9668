// Selects alerts by their host and labels, for silences and receivers.
import { instanceName } from '../instances.ts';
import { labelOf, matchLabels } from '../names.ts';
import { matchHostNames } from '../own-hosts.ts';
import { promqlLabel } from '../prometheus/names.ts';
import { type Alert, hostOrSubject } from './alert-log.ts';
import { parseMatchers } from './matchers.ts';

export type Labels = Readonly<Record<string, string>>;

export type Selectable = Pick<Alert, 'rule' | 'subject' | 'host' | 'severity' | 'labels' | 'hostLabels'>;

/** An alert about the cluster as a whole. */
export const ofCluster = (rule: string, severity: string): Selectable => ({
  ...{ rule, severity, subject: 'cluster', host: '' },
  ...{ labels: {}, hostLabels: {} },
});

/** The labels of the alert come before those of its host. */
function selectableLabel(alert: Selectable, name: string): string {
  if (name === 'severity') return alert.severity;
  const implied = { alertname: alert.rule, instance: instanceName(alert.host) };
  return labelOf(alert.labels, name) ?? labelOf(alert.hostLabels, name) ?? labelOf(implied, name) ?? '';
}

/** Alertmanager knows the label `os.type` as `os_type`, so a matcher may use either name. */
function matchedLabel(alert: Selectable, name: string): string {
  const value = selectableLabel(alert, name);
  if (value !== '' || !name.includes('_')) return value;
  const others = [...Object.entries(alert.labels), ...Object.entries(alert.hostLabels)];
  return others.find(([other]) => promqlLabel(other) === name)?.[1] ?? '';
}

/** Hosts and the values of labels are names or globs. A missing label matches only '', and not `*`. */
export function selectAlerts(
  hosts: readonly string[],
  labels: Labels,
  matchers: readonly string[],
): (alert: Selectable) => boolean {
  const isHost = matchHostNames(hosts);
  const hasLabels = matchLabels(labels, selectableLabel);
  const tests = parseMatchers(matchers);
  return (alert) =>
    isHost(hostOrSubject(alert)) &&
    hasLabels(alert) &&
    tests.every(({ label, matches }) => matches(matchedLabel(alert, label)));
}
