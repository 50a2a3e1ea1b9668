// Lists the recorded alerts with what becomes of them, and acknowledges or ends them.
import {
  activeAlert,
  type AgreedAlert,
  alertId,
  alertLabels,
  alertToProto,
  hostOrSubject,
  PAST_KEPT,
  shownAcknowledgement,
} from '../../../core/alerts/alert-log.ts';
import { findCauses } from '../../../core/alerts/causes/cause.ts';
import type { Dispatch } from '../../../core/alerts/send/dispatch.ts';
import { isServiceDown } from '../../../core/alerts/rules/meaning.ts';
import { fatesOf } from '../../../core/alerts/send/fate.ts';
import { metricsInQuery } from '../../../core/alerts/rules/parsed-query.ts';
import { ruleJson } from '../../../core/alerts/rules/rule.ts';
import { adviceOf } from '../../../core/alerts/rules/text.ts';
import { remembered } from '../../../core/base/cached.ts';
import { failedPrecondition, hasCode, notFound } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { forEachConcurrently } from '../../../streams/concurrency.ts';
import type { AlertJson, Alerts } from '../alerts.ts';
import type { AlertContext } from '../context.ts';

/** Only a few changes may wait in the control group, and the evaluator needs room for its own. */
const CHANGES_AT_ONCE = 25;

const newestFirst = (a: AgreedAlert, b: AgreedAlert): number => b.sinceMs - a.sinceMs;

function describer(dispatch: Dispatch): (alert: AgreedAlert) => AlertJson {
  const jsonOf = remembered(ruleJson);
  return (alert) => {
    const { host, severity, annotations, state, beganMs, sinceMs, firedMs, value, text, labels } = alert;
    const { to, notified, notifiedOfEnd, deliveries, acknowledged, unacknowledged, explanation, textNow } = alert;
    const rule = dispatch.rules.get(alert.rule);
    const isActive = state !== 'ended';
    const holding = isActive ? dispatch.stateAt().inhibitor.holdOf(alert)?.cause : undefined;
    const nextOnDuty = state === 'firing' && acknowledged === null && to.length > 0 && dispatch.duty.nextFor(alert);
    return {
      id: alertId(alert),
      ...{ hostId: hostOrSubject(alert), host, rule: alert.rule, severity, annotations },
      ...{ state, beganMs, sinceMs, firedMs, value, text, labels, to, notified, notifiedOfEnd },
      refusedBy: deliveries.flatMap(({ receiver, refusedVersion }) => (refusedVersion === 0 ? [] : receiver)),
      deliveries: deliveries.map(({ receiver, atMs }) => ({ receiver, atMs })),
      ...(textNow && { textNow }),
      ...(alert.unknown && { unknown: alert.unknown }),
      ...(alert.hold && { hold: alert.hold }),
      ...(!isActive && alert.endNote && { endNote: alert.endNote }),
      ...(alert.ties?.host && { checkHost: alert.ties.host }),
      acknowledged: acknowledged && shownAcknowledgement(acknowledged),
      ...(unacknowledged && { unacknowledged: shownAcknowledgement(unacknowledged) }),
      ...(alert.worseMs && { worseMs: alert.worseMs }),
      changes: explanation?.changes ?? [],
      explanation:
        explanation === undefined || explanation.text === ''
          ? null
          : { text: explanation.text, startMs: explanation.startMs, endMs: explanation.endMs },
      ...(explanation?.waitsFor && { waitsFor: explanation.waitsFor }),
      escalations: dispatch.escalationsOf(alert),
      ...(nextOnDuty && { nextOnDuty }),
      heldBy: holding === undefined ? '' : alertId(holding),
      replacedBy: isActive ? [...new Set(dispatch.inhibitor.replacing(alert).map((other) => other.rule))] : [],
      silencedBy: isActive ? [...dispatch.silencesOf(alert).keys()] : [],
      why: adviceOf(rule, alert) || (annotations['description'] ?? ''),
      ...(rule?.service && { service: rule.service, serviceDown: isServiceDown(rule) }),
      ...(rule?.promql && { metrics: metricsInQuery(rule) }),
      ruleNow: rule === undefined ? null : jsonOf(rule),
    };
  };
}

/** A hold that covers a fleet records only some alerts of each rule (apply-reading.ts). They have the reason and the deadline of the others. */
function unlistedText(active: Iterable<AgreedAlert>, id: string): string | undefined {
  const holds = [...active].flatMap(
    ({ rule, firedMs, hold }) => (id.startsWith(`${rule}/`) && firedMs === 0 && hold) || [],
  );
  const [last] = holds.sort((a, b) => b.untilMs - a.untilMs);
  if (last === undefined || holds.length < limits.alerts.holds.perRuleMax) return undefined;
  return `its rule lists only ${holds.length} held alerts. Others may be held too, until ${new Date(last.untilMs).toISOString()}: ${last.text}`;
}

/** @throws VedetteError NOT_FOUND */
export function findAlert({ alerts }: Pick<Dispatch, 'alerts'>, id: string): AgreedAlert {
  const alert = activeAlert(alerts, id) ?? alerts.past.findLast((each) => alertId(each) === id);
  if (alert !== undefined) return alert;
  const advice = unlistedText(alerts.active.values(), id) ?? '"vedette alerts list" shows the ids';
  throw notFound('id', `there is no alert ${JSON.stringify(id)}; ${advice}`);
}

/** @throws VedetteError NOT_FOUND, or FAILED_PRECONDITION if the alert has ended or has not fired. */
function firedAlert(dispatch: Dispatch, id: string): AgreedAlert {
  const alert = findAlert(dispatch, id);
  if (alert.state !== 'ended' && alert.firedMs > 0) return alert;
  const problem = alert.state === 'ended' ? 'has ended' : 'has not fired yet; a silence keeps it from being sent';
  throw failedPrecondition('id', `the alert ${JSON.stringify(id)} ${problem}`);
}

export function createActiveAlerts(
  ports: AlertContext,
): Pick<Alerts, 'list' | 'promqlLabels' | 'explain' | 'acknowledge' | 'unacknowledge' | 'end'> {
  /** @param isNeeded false if the change would do nothing to this alert. */
  async function record(
    change: vedette.v1.IAlertAcknowledged & { id: string },
    isNeeded: (alert: AgreedAlert) => boolean,
    also: readonly string[] = [],
  ) {
    const { id } = change;
    await ports.caughtUp();
    const before = firedAlert(ports.dispatch(), id);
    const others = also.flatMap((other) => activeAlert(ports.state.alerts, other) ?? []);
    const ids = [before, ...others].filter((alert) => alert.firedMs > 0 && isNeeded(alert)).map(alertId);
    if (ids.length > 0) {
      const apply = (one: string) => ports.change({ alertAcknowledged: { ...change, id: one } });
      // A refusal must mean that nothing has changed. So the named alert comes first, and the others may have ended.
      const [first = '', ...rest] = ids;
      await apply(first);
      await forEachConcurrently(rest, CHANGES_AT_ONCE, async (one) => {
        await apply(one).catch((error: unknown) => hasCode(error, 'FAILED_PRECONDITION') || Promise.reject(error));
      });
      await ports.caughtUp();
    }
    const dispatch = ports.dispatch();
    // The alert may have ended just now.
    const after = activeAlert(dispatch.alerts, id) ?? dispatch.alerts.past.findLast((each) => alertId(each) === id);
    return describer(dispatch)(after ?? before);
  }

  return {
    promqlLabels(id) {
      const alert = activeAlert(ports.state.alerts, id);
      return alert && alertLabels(alert);
    },
    list({ id, withLogLines } = { id: null, withLogLines: false }) {
      const dispatch = ports.dispatch();
      const describe = describer(dispatch);
      const find = findCauses(dispatch, (alert) => ports.state.excerpts.linesOf(alert));
      function withLines(alert: AgreedAlert): AlertJson {
        const logLines = ports.state.excerpts.linesOf(alert) ?? [];
        const described = { ...describe(alert), cause: alert.firedMs > 0 ? find(alert, withLogLines).cause : null };
        if (logLines.length === 0) return described;
        return { ...described, logLineCount: logLines.length, ...(withLogLines && { logLines }) };
      }
      const listed = (alerts: readonly AgreedAlert[]) =>
        alerts
          .filter((alert) => !id || alertId(alert) === id)
          .sort(newestFirst)
          .map(withLines);
      return {
        alerts: listed([...dispatch.alerts.active.values()]),
        past: listed(dispatch.alerts.past.slice(-PAST_KEPT)),
      };
    },
    explain(id) {
      const dispatch = ports.dispatch();
      const alert = findAlert(dispatch, id);
      return { id, text: alert.text, receivers: fatesOf(dispatch, alert) };
    },
    async end(id) {
      await ports.caughtUp();
      const dispatch = ports.dispatch();
      const ended: AgreedAlert = { ...firedAlert(dispatch, id), state: 'ended', sinceMs: dispatch.now };
      await ports.change({ alertsChanged: { alerts: [alertToProto(ended)] } });
      return describer(dispatch)(ended);
    },
    acknowledge: (id, by, note, also) =>
      note === undefined
        ? record({ id, by }, ({ acknowledged }) => acknowledged === null, also)
        : record({ id, by, note, setsNote: true }, ({ acknowledged }) => acknowledged?.note !== note, also),
    unacknowledge: (id, by) => record({ id, by, undoes: true }, ({ acknowledged }) => acknowledged !== null),
  };
}
