// http://alertmanager:9093/api/v2/alerts
import { limits } from '../../base/limits.ts';
import { MINUTE_MS } from '../../base/text/units.ts';
import { managerLabels } from '../alertmanager/labels.ts';
import { managerAnnotations, pageOf } from '../messages/facts.ts';
import { type NotifiedAlert, oldestFirst } from '../messages/notification.ts';
import type { Kind, Message } from './kind.ts';

function alertJson({ receiver, now }: Message, alert: NotifiedAlert): object {
  // Alertmanager ends an alert by itself unless it is sent again. No message says that a test has ended.
  const endsMs = alert.endedMs ?? now + (alert.isTest ? MINUTE_MS : limits.alerts.validMs);
  return {
    labels: managerLabels(alert),
    annotations: managerAnnotations(alert),
    startsAt: new Date(alert.firedMs).toISOString(),
    endsAt: new Date(Math.max(alert.firedMs, endsMs)).toISOString(),
    generatorURL: pageOf(receiver, alert) || undefined,
  };
}

export const alertmanager: Kind = {
  recognizes: ({ pathname }) => pathname.endsWith('/api/v2/alerts'),
  secret: 'token',
  warnings: ({ repeat }) => [repeat !== undefined && 'repeat is not used: Alertmanager has its own repeat_interval'],
  alertsPerRequest: limits.alerts.perRequestMax,
  payload: (message) => ({ body: oldestFirst(message.alerts).map((alert) => alertJson(message, alert)) }),
  managesAlerts: true,
};
