// Converts recorded alerts to and from the messages in which the control group stores them.
import type { vedette } from '../data/proto/proto.ts';
import { changeFromProto } from '../features/explain/change.ts';
import { waitedFromProto } from '../host/waits/waited.ts';
import { migrateAlert } from '../migrations/alerts.ts';
import type { Acknowledgement, AgreedAlert, AlertState, Delivery, Explanation, Hold, Ties } from './recorded-alert.ts';
import { DEFAULT_SEVERITY } from './rules/rule.ts';

export const namedFromProto = (named: vedette.v1.IAlertsNamed | null | undefined): Pick<Delivery, 'named'> =>
  named ? { named: named.marks ?? [] } : {};

export const explanationToProto = (explanation: Explanation): vedette.v1.IAlertExplanation => ({
  ...explanation,
  changes: [...explanation.changes],
  waitsFor: [...(explanation.waitsFor ?? [])],
});

export const explanationFromProto = (saved: vedette.v1.IAlertExplanation): Explanation => ({
  text: saved.text ?? '',
  changes: (saved.changes ?? []).map(changeFromProto),
  startMs: saved.startMs ?? 0,
  endMs: saved.endMs ?? 0,
  ...(saved.cause && { cause: saved.cause as NonNullable<Explanation['cause']> }),
  ...(saved.waitsFor?.length ? { waitsFor: saved.waitsFor.map(waitedFromProto) } : {}),
});

export const alertToProto = (alert: AgreedAlert): vedette.v1.IAlert => ({
  ...alert,
  labels: { ...alert.labels },
  annotations: { ...alert.annotations },
  notified: [...alert.notified],
  notifiedOfEnd: [...alert.notifiedOfEnd],
  deliveries: alert.deliveries.map(({ named, ...delivery }) => ({
    ...delivery,
    ...(named && { named: { marks: [...named] } }),
  })),
  explanation: alert.explanation === undefined ? null : explanationToProto(alert.explanation),
});

export const deliveryFromProto = ({
  receiver,
  atMs,
  refusedVersion,
  target,
}: Omit<vedette.v1.IAlertDelivery, 'named'>): Delivery => ({
  receiver: receiver ?? '',
  atMs: atMs ?? 0,
  refusedVersion: refusedVersion ?? 0,
  ...(target ? { target } : {}),
});

const tiesFromProto = ({ host, things, needs, lagMs, awaits }: vedette.v1.IAlertTies): Ties => ({
  host: host ?? '',
  things: things ?? [],
  needs: needs ?? [],
  lagMs: lagMs ?? 0,
  awaits: awaits ?? '',
});

const acknowledgementFromProto = ({
  by,
  atMs,
  index,
  note,
  noteBy,
}: vedette.v1.IAlertAcknowledgement): Acknowledgement => ({
  by: by ?? '',
  atMs: atMs ?? 0,
  index: index ?? 0,
  ...(note && { note, noteBy: noteBy ?? '' }),
});

export function alertFromProto(stored: vedette.v1.IAlert): AgreedAlert {
  const saved = migrateAlert(stored);
  return {
    rule: saved.rule ?? '',
    subject: saved.subject ?? '',
    host: saved.host ?? '',
    severity: saved.severity || DEFAULT_SEVERITY,
    ...(saved.firedSeverity ? { firedSeverity: saved.firedSeverity } : {}),
    annotations: saved.annotations ?? {},
    state: (saved.state ?? 'ended') as AlertState,
    beganMs: saved.beganMs ?? 0,
    ...(saved.onsetMs ? { onsetMs: saved.onsetMs } : {}),
    sinceMs: saved.sinceMs ?? 0,
    firedMs: saved.firedMs ?? 0,
    value: saved.value ?? 0,
    text: saved.text ?? '',
    ...(saved.textNow ? { textNow: saved.textNow } : {}),
    ...(saved.unknown ? { unknown: saved.unknown } : {}),
    ...(saved.hold && { hold: { kind: 'planned', text: '', untilMs: 0, ...saved.hold } as Hold }),
    ...(saved.endNote ? { endNote: saved.endNote } : {}),
    labels: saved.labels ?? {},
    series: saved.series ?? [],
    to: saved.to ?? [],
    firedIndex: saved.firedIndex ?? 0,
    endedIndex: saved.endedIndex ?? 0,
    notified: saved.notified ?? [],
    notifiedOfEnd: saved.notifiedOfEnd ?? [],
    hostLabels: saved.hostLabels ?? {},
    ...(Object.keys(saved.seriesLabels ?? {}).length > 0 && { seriesLabels: saved.seriesLabels ?? {} }),
    ...(saved.waitsUntilMs ? { waitsUntilMs: saved.waitsUntilMs } : {}),
    ...(saved.ties ? { ties: tiesFromProto(saved.ties) } : {}),
    ...(saved.outageMs ? { outageMs: saved.outageMs } : {}),
    ...(saved.toldShare ? { toldShare: saved.toldShare } : {}),
    ...(saved.worseMs ? { worseMs: saved.worseMs } : {}),
    raisedMs: saved.raisedMs ?? 0,
    deliveries: (saved.deliveries ?? []).map((each) => ({ ...deliveryFromProto(each), ...namedFromProto(each.named) })),
    acknowledged: saved.acknowledged ? acknowledgementFromProto(saved.acknowledged) : null,
    ...(saved.unacknowledged ? { unacknowledged: acknowledgementFromProto(saved.unacknowledged) } : {}),
    ...(saved.explanation ? { explanation: explanationFromProto(saved.explanation) } : {}),
  };
}
