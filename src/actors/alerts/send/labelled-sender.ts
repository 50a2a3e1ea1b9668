// Gives alerts their external labels (external-labels.ts) on the way to an Alertmanager, or to an integration of its file.
import { isFromPrometheus } from '../../../core/alerts/alert-log.ts';
import { kindOf } from '../../../core/alerts/receivers/all.ts';
import type { Labels } from '../../../core/alerts/send/selection.ts';
import type { SendAlerts } from './sender.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';

export const wantsExternalLabels = (receiver: Receiver): boolean =>
  kindOf(receiver).managesAlerts === true || receiver.alertmanager !== undefined;

/** A built-in alert may say that queries fail. So it waits at most for the first reading, and one that cannot be recorded for none. */
export const withExternalLabels =
  (send: SendAlerts, known: () => Labels | null, read?: () => Promise<Labels>): SendAlerts =>
  async (receiver, alerts) => {
    if (!wantsExternalLabels(receiver)) return send(receiver, alerts);
    const waits = alerts.some((alert) => isFromPrometheus(alert) || (known() === null && !alert.isUnrecorded));
    const externalLabels = (waits ? await read?.() : known()) ?? {};
    const sent = alerts.map((alert) => ({ externalLabels, ...alert }));
    const outcome = await send(receiver, sent);
    if (outcome.type === 'sent' || outcome.arrived === undefined) return outcome;
    const arrived = new Set(outcome.arrived);
    return { ...outcome, arrived: alerts.filter((alert, at) => arrived.has(sent[at] ?? alert)) };
  };
