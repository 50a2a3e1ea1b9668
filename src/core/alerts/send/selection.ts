// Selects alerts by their host and labels, for silences and receivers.
import { instanceName } from '../../base/instances.ts';
import { findLabel, type Labels, matchValues, SEPARATOR, splitValues } from '../../data/model/labels.ts';
import { labelOf } from '../../data/model/names.ts';
import { matchHostNames } from '../../data/model/own-hosts.ts';
import { type Alert, hostOrSubject } from '../alert-log.ts';
import { parseMatchers } from './matchers.ts';

export type { Labels };

export type Selectable = Pick<
  Alert,
  'rule' | 'subject' | 'host' | 'severity' | 'labels' | 'hostLabels' | 'seriesLabels' | 'ties'
>;

/** In `seriesLabels`: another rule, whose silences and receivers also get the alert. Stored data depends on it. */
export const ALSO_NAMED = '__also__';

/** An alert about the cluster as a whole. */
export const ofCluster = (rule: string, severity: string): Selectable => ({
  ...{ rule, severity, subject: 'cluster', host: '' },
  ...{ labels: {}, hostLabels: {} },
});

export const rulesOf = ({ rule, seriesLabels }: Selectable): string[] => [
  rule,
  ...splitValues(seriesLabels?.[ALSO_NAMED]),
];

/**
 * Returns the values of a label, for each series of the alert. The labels of the alert come first, and those of its host last.
 * @param needsEach true if each value of the host must match by itself, too.
 */
export function valuesOf(alert: Selectable, name: string, needsEach: boolean): string[] {
  if (name === 'severity') return [alert.severity];
  const own = findLabel(alert.labels, name);
  if (own !== undefined) return [own];
  const [ofSeries, ofHost] = [findLabel(alert.seriesLabels ?? {}, name), findLabel(alert.hostLabels, name)];
  if (ofSeries !== undefined && ofSeries !== ofHost) return ofSeries.split(SEPARATOR);
  if (ofHost !== undefined && needsEach) return ofHost.split(SEPARATOR);
  const implied = {
    alertname: rulesOf(alert).join(SEPARATOR),
    instance: instanceName(alert.host || (alert.ties?.host ?? '')),
  };
  return [ofHost ?? labelOf(implied, name) ?? ''];
}

/**
 * Hosts and the values of labels are names or globs. The alert of a check fits both its name and its host.
 * @param series if an alert stands for several: a receiver gets it for some of them, but a silence must cover every one.
 */
export function selectAlerts(
  hosts: readonly string[],
  labels: Labels,
  matchers: readonly string[],
  series: 'some' | 'every',
): (alert: Selectable) => boolean {
  const isHost = matchHostNames(hosts);
  const tests = [
    ...Object.entries(labels).map(([label, pattern]) => ({ label, test: matchValues(pattern) })),
    ...parseMatchers(matchers).map(({ label, op, matches }) => ({
      label,
      test: (text: string) => text.split(SEPARATOR)[op.startsWith('!') ? 'every' : 'some']((value) => matches(value)),
    })),
  ];
  return (alert) =>
    (isHost(hostOrSubject(alert)) || (Boolean(alert.ties?.host) && isHost(alert.ties?.host ?? ''))) &&
    tests.every(({ label, test }) => valuesOf(alert, label, series === 'every')[series]((text) => test(text)));
}
