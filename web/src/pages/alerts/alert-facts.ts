// The state of an alert as the pages name it, and the addresses that belong to it.
import { linkMark } from '../../../../src/core/alerts/messages/link-mark.ts';
import { hostPath } from '../../frame/address.ts';
import { labelsText } from '../../parts/form-dialog.tsx';
import type { Alert } from '../../store/alerts.ts';
import { hostName } from '../../store/host.ts';
import { ownLabels } from './own-labels.ts';

/** For programs, an alert that is acknowledged or held back is still `firing`. */
export const shownState = ({ state, acknowledged, heldBy }: Alert): string =>
  state !== 'firing' ? state : acknowledged ? 'acknowledged' : heldBy ? 'held' : state;

export const searchText = (alert: Alert): string =>
  [alert.text, alert.rule, alert.hostId, alert.severity, shownState(alert), labelsText(alert.labels)].join(' ');

/** Alerts that share a row. */
export type Similar = readonly [Alert, ...Alert[]];

/** Tells an alert from the others of its row: by its subject, and by the labels in which those of one subject differ. */
export function memberName({ hostId, labels }: Alert, row: Similar, title: string | undefined): string {
  const twins = Object.keys(labels).length === 0 ? [] : row.filter((other) => other.hostId === hostId);
  const others = twins.map((twin) => twin.labels);
  return [title ?? hostName(hostId), ...ownLabels(labels, others)].join(' ');
}

type Timed = Pick<Alert, 'firedMs'> & Partial<Pick<Alert, 'id' | 'beganMs'>>;

/** The query for the time around the start of an alert. */
export function rangeAround({ firedMs, beganMs = 0 }: Timed): string {
  const atMs = firedMs || beganMs;
  return `from=${atMs - 15 * 60_000}&to=${atMs + 5 * 60_000}`;
}

/** The page of a host at that time. The mark lets it open the tab that the alert is about. */
export const aroundPath = (host: string, alert: Timed): string =>
  `${hostPath(host)}?${rangeAround(alert)}${alert.id === undefined ? '' : `&mark=${linkMark(alert.id)}`}`;

export const isAboutCheck = ({ host, hostId, labels, ruleNow }: Alert): boolean =>
  host === '' && (labels['check'] === hostId || ruleNow?.metric.startsWith('vedette.check.') === true);

/** A group of alertmanager.yml records further messages to one receiver as `NAME/2`. */
export const receiversIn = (names: readonly string[]): string[] => names.filter((name) => !name.includes('/'));

export const checkPath = (name: string): string => `/checks?check=${encodeURIComponent(name)}`;

/** The page of the host, check or cluster that an alert is about; '' if there is none. */
export function subjectPath(alert: Alert): string {
  const { hostId, host, ruleNow } = alert;
  if (host !== '') return hostPath(host);
  if (isAboutCheck(alert)) return checkPath(hostId);
  return hostId === 'cluster' || ruleNow?.metric.startsWith('vedette.broker.') ? '/cluster' : '';
}

/** The alert which says that messages do not reach this receiver. */
export const failureOfReceiver = (name: string, alerts: readonly Alert[]): Alert | undefined =>
  alerts.find(
    ({ ruleNow, hostId, state }) =>
      ruleNow?.metric === 'vedette.receiver.failing' && hostId === name && state !== 'recovering',
  );
