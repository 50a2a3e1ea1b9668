// The fields of an alert's record that say where it goes. The evaluator records them with the state of the alert.
import type { AgreedAlert, Alert } from '../../core/alerts/alert-log.ts';
import type { Dispatch } from '../../core/alerts/dispatch.ts';
import type { Labels, Selectable } from '../../core/alerts/selection.ts';
import { sameLabels } from '../../core/names.ts';

type Watched = Omit<Selectable, 'hostLabels'> & Pick<Alert, 'beganMs' | 'firedMs'>;
type RoutingFields = Pick<Alert, 'to' | 'hostLabels' | 'seriesLabels' | 'raisedMs' | 'waitsUntilMs'>;

/** Holds for one round of the evaluator. `before` is the record with the same rule and subject. */
export interface Router {
  isSilenced(alert: Watched, before: AgreedAlert | undefined): boolean;
  fieldsOf(alert: Watched, state: Alert['state'], before: AgreedAlert | undefined): RoutingFields;
}

export interface RouterPorts {
  /** Undefined if the host is not known now, for example because its shard has no leader. */
  readonly labelsOf: (host: string) => Labels | undefined;
  /** True once the cluster has the format `jobs`. */
  readonly hasJobs?: boolean;
}

export function createRouter(dispatch: Dispatch, { labelsOf, hasJobs }: RouterPorts): Router {
  const withHost = (alert: Watched, before: AgreedAlert | undefined) => ({
    ...alert,
    seriesLabels: (hasJobs === true && alert.seriesLabels) || {},
    hostLabels: labelsOf(alert.host) ?? before?.hostLabels ?? {},
  });
  return {
    isSilenced: (alert, before) => dispatch.isSilenced(withHost(alert, before)),
    fieldsOf(watched, state, before) {
      const alert = withHost(watched, before);
      const { hostLabels, seriesLabels } = alert;
      const same = before?.beganMs === watched.beganMs ? before : undefined;
      const { to = [], notified = [], deliveries = [], raisedMs: raisedBefore = 0, acknowledged = null } = same ?? {};
      const waitsUntilMs = hasJobs ? dispatch.waitsUntil({ ...alert, waitsUntilMs: same?.waitsUntilMs ?? 0 }) : 0;
      const fields = { hostLabels, seriesLabels, waitsUntilMs };
      if (state === 'recovering') return { ...fields, to, raisedMs: raisedBefore };
      const isSent = state === 'firing' && dispatch.heldBy(alert) === undefined;
      // Nobody can acknowledge an alert of which nobody was told. So its time for `after` begins anew.
      const raisedMs = isSent ? raisedBefore || dispatch.now : notified.length > 0 ? raisedBefore : 0;
      const receivers =
        state === 'firing'
          ? dispatch.receiversOf({ ...alert, ...fields, raisedMs, acknowledged, notified, deliveries })
          : [];
      const isUnheard = isSent && receivers.length + notified.length === 0 && acknowledged === null;
      const next = isUnheard && dispatch.standIns.of(alert).length === 0 ? dispatch.duty.nextFor(alert) : undefined;
      return { ...fields, to: next?.receivers ?? receivers, raisedMs };
    },
  };
}

export const isRoutedAlike = (one: RoutingFields, other: RoutingFields): boolean =>
  one.raisedMs === other.raisedMs &&
  one.to.join() === other.to.join() &&
  sameLabels(one.hostLabels, other.hostLabels) &&
  sameLabels(one.seriesLabels ?? {}, other.seriesLabels ?? {}) &&
  (one.waitsUntilMs ?? 0) === (other.waitsUntilMs ?? 0);
