// The state of an alert as the pages name it, and the addresses that belong to it.
import { hostPath } from '../../frame/address.ts';
import { labelsText } from '../../parts/form-dialog.tsx';
import type { Alert } from '../../store/alerts.ts';

/** For programs, an alert that is acknowledged or held back is still `firing`. */
export const shownState = ({ state, acknowledged, heldBy }: Alert): string =>
  state !== 'firing' ? state : acknowledged ? 'acknowledged' : heldBy ? 'held' : state;

export const searchText = (alert: Alert): string =>
  [alert.text, alert.rule, alert.hostId, alert.severity, shownState(alert), labelsText(alert.labels)].join(' ');

export const alertPath = ({ id }: Alert): string => `/alerts?alert=${encodeURIComponent(id)}`;

export const checkPath = (name: string): string => `/checks?check=${encodeURIComponent(name)}`;

/** The page of the host, check or cluster that an alert is about; '' if there is none. */
export function subjectPath({ hostId, host, labels, ruleNow }: Alert): string {
  const isAbout = (what: string) => ruleNow?.metric.startsWith(`vedette.${what}.`) === true;
  if (host !== '') return hostPath(host);
  if (isAbout('check') || labels['check'] === hostId) return checkPath(hostId);
  return hostId === 'cluster' || isAbout('broker') ? '/cluster' : '';
}
