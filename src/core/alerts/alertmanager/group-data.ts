// The data of a message about a group. A webhook gets it as JSON, and templates as `.`.
import type { Millis } from '../../base/ids.ts';
import type { Struct, Value } from '../../features/templates/values.ts';
import { isFromPrometheus } from '../alert-log.ts';
import { managerAnnotations, pageOf } from '../messages/facts.ts';
import { heldDetail } from '../messages/held.ts';
import { alike, TAG } from '../messages/markup.ts';
import type { NotifiedAlert } from '../messages/notification.ts';
import type { Labels } from '../send/selection.ts';
import { annotationMapOf, labelMapOf } from './dialect.ts';
import { formatTime, RFC_3339, timeOf, ZERO_TIME } from './go-time.ts';
import { mapTexts } from './hidden-settings.ts';
import type { Integration } from './integration.ts';
import { cleaned, commonOf, compareLabels, fingerprintOf, managerLabels } from './labels.ts';
import { groupAt, type GroupName, type GroupReason, routesTo } from './routed.ts';
import type { Receiver } from '../receivers/receiver.ts';
import { escapeRegExp } from '../../base/text/escapes.ts';

type Status = 'firing' | 'resolved';

interface GroupAlert {
  readonly status: Status;
  readonly labels: Labels;
  readonly annotations: Labels;
  readonly startsAt: Millis;
  readonly endsAt: Millis;
  readonly generatorURL: string;
  readonly fingerprint: string;
}

export interface GroupData {
  readonly receiver: string;
  readonly status: Status;
  readonly alerts: readonly GroupAlert[];
  readonly notification_reason: GroupReason;
  readonly groupLabels: Labels;
  readonly commonLabels: Labels;
  readonly commonAnnotations: Labels;
  readonly externalURL: string;
  readonly groupKey: string;
  readonly truncatedAlerts: number;
}

/** Built-in alerts quote plugins and logs, which must call nobody in a chat. The markup in a user's own annotations stays. */
type Escape = ((plain: string) => string) | undefined;

/** Labels also choose channels and make links, so only their tags are broken. */
const shownLabels = (labels: Labels, alert: NotifiedAlert | undefined, escape: Escape): Labels =>
  escape && alert && !isFromPrometheus(alert) ? (mapTexts(labels, '', (text) => alike(text, TAG)) as Labels) : labels;

function groupAlert(receiver: Receiver, alert: NotifiedAlert, escape: Escape): GroupAlert {
  const { firedMs, endedMs } = alert;
  const labels = cleaned(managerLabels({ ...alert, severityLabel: alert.severity }));
  // A template that lists the annotations would show those that vedette adds.
  const isAsWritten = isFromPrometheus(alert) && !alert.logLines;
  const added = isAsWritten ? heldDetail([alert]) : managerAnnotations(alert);
  return {
    status: endedMs === null ? 'firing' : 'resolved',
    labels: shownLabels(labels, alert, escape),
    annotations: { ...(mapTexts(added, '', escape ?? String) as Labels), ...alert.annotations },
    startsAt: firedMs,
    endsAt: endedMs === null ? ZERO_TIME : Math.max(firedMs, endedMs),
    generatorURL: pageOf(receiver, alert),
    fingerprint: fingerprintOf(labels),
  };
}

/** The first `count` alerts. The last of them also names what the rest hold back, which no other message would name. */
function listedAlerts(
  receiver: Receiver,
  notified: readonly NotifiedAlert[],
  count: number,
  escape: Escape,
): GroupAlert[] {
  const all = notified
    .map((alert) => ({ alert, listed: groupAlert(receiver, alert, escape) }))
    .sort((a, b) => compareLabels(a.listed.labels, b.listed.labels));
  const held = all.length > count ? heldDetail(all.slice(count - 1).map(({ alert }) => alert)) : {};
  return all
    .slice(0, count)
    .map(({ listed }, at) =>
      at < count - 1 ? listed : { ...listed, annotations: { ...listed.annotations, ...held } },
    );
}

/** A test, and an alarm that cannot be recorded, come without a group. */
function groupOf({ routed }: Receiver, { receiver }: Integration, alert: NotifiedAlert | undefined): GroupName {
  if (alert?.group !== undefined) return alert.group;
  const alone = { key: '{}', groupBy: ['...'] };
  if (alert === undefined) return groupAt(alone, {});
  const [route = alone] = routed === undefined ? [] : routesTo(routed, receiver, { ...alert, hostLabels: {} });
  // Its end must not resolve the incident of a group with other alerts.
  const { key } = groupAt(alone, cleaned(managerLabels(alert)));
  return { ...groupAt(route, cleaned(managerLabels(alert))), key };
}

export function groupData(
  receiver: Receiver,
  integration: Integration,
  notified: readonly NotifiedAlert[],
  escape?: Escape,
): GroupData {
  const group = groupOf(receiver, integration, notified[0]);
  const alerts = listedAlerts(receiver, notified, Number(integration['max_alerts']) || notified.length, escape);
  const isFiring = alerts.some(({ status }) => status === 'firing');
  return {
    // Alertmanager escapes the name for a regular expression.
    receiver: escapeRegExp(integration.receiver),
    status: isFiring ? 'firing' : 'resolved',
    alerts,
    notification_reason: group.reason ?? (isFiring ? 'first notification' : 'all alerts resolved'),
    groupLabels: shownLabels(group.labels, notified[0], escape),
    commonLabels: commonOf(alerts.map(({ labels }) => labels)),
    commonAnnotations: commonOf(alerts.map(({ annotations }) => annotations)),
    externalURL: receiver.dashboard,
    groupKey: group.key,
    truncatedAlerts: notified.length - alerts.length,
  };
}

export const alertJson = (alert: GroupAlert): object => ({
  ...alert,
  startsAt: formatTime(RFC_3339, alert.startsAt),
  endsAt: formatTime(RFC_3339, alert.endsAt),
});

export function webhookJson({ groupKey, truncatedAlerts, ...data }: GroupData): object {
  return { ...data, alerts: data.alerts.map(alertJson), version: '4', groupKey, truncatedAlerts };
}

const struct = (fields: Readonly<Record<string, Value>>): Struct => ({ fields: new Map(Object.entries(fields)) });

/** @param ownText the message that vedette would write. */
export const templateData = (data: GroupData, ownText: string): Struct =>
  struct({
    Receiver: data.receiver,
    Status: data.status,
    Alerts: data.alerts.map((alert) =>
      struct({
        Status: alert.status,
        Labels: labelMapOf(alert.labels),
        Annotations: annotationMapOf(alert.annotations),
        StartsAt: timeOf(alert.startsAt),
        EndsAt: timeOf(alert.endsAt),
        GeneratorURL: alert.generatorURL,
        Fingerprint: alert.fingerprint,
      }),
    ),
    NotificationReason: data.notification_reason,
    GroupLabels: labelMapOf(data.groupLabels),
    CommonLabels: labelMapOf(data.commonLabels),
    CommonAnnotations: annotationMapOf(data.commonAnnotations),
    ExternalURL: data.externalURL,
    VedetteText: ownText,
  });
