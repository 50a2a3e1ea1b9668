// The journal's lines in the state of the control group. An excerpt has the lines about one failure. It usually arrives before its alert
// begins, and is dropped with that alert.
//
// Invariants
//   1. The record of an alert has no lines, so code that passes alerts on cannot show them by mistake.
//   2. An active alert has the newest excerpt of its unit. An alert that has ended keeps the one that it had.
//   3. A new alert gets only an open excerpt. An excerpt closes when its failure is over, soon after an alert has got it, or after `openMs`.
//      So the lines of one failure are not shown for the next.
import { activeAlert, type Alert, alertId, type AlertLog, PAST_KEPT } from '../alerts/alert-log.ts';
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import type { vedette } from '../proto.ts';
import { KERNEL, type Line, type LogLine, OF_CONTAINER } from './lines.ts';

interface Excerpt {
  readonly hostId: string;
  readonly unit: string;
  readonly lines: Line[];
  alerts: string[];
  openUntilMs: Millis;
}

type Alerts = Pick<AlertLog, 'active' | 'past'>;

export interface Excerpts {
  /** Oldest first; undefined if the alert has no excerpt. */
  linesOf(alert: Alert): LogLine[] | undefined;
  /** The host and the unit of each excerpt that an active alert has, or that waits for one. */
  inUse(now: Millis): readonly Pick<Excerpt, 'hostId' | 'unit'>[];
  /** False if no alert would gain or lose anything by this excerpt. */
  isNews(host: string, sent: vedette.v1.IExcerpt, now: Millis): boolean;
  receive(sent: vedette.v1.IHostExcerpts, now: Millis): void;
  /** Call this after the alerts have changed. */
  follow(changed: readonly Alert[], now: Millis): void;
  encode(): vedette.v1.IKeptExcerpt[];
}

const { openMs, sharedMs } = limits.logLines;

function unitOf({ labels }: Alert): string | undefined {
  // The alerts about a container's use of resources get no lines.
  if (labels['container.problem'] ?? labels['container_problem'])
    return OF_CONTAINER + (labels['container.name'] ?? labels['container_name']);
  return labels['systemd.unit.name'] ?? labels['systemd_unit_name'];
}

/** True for the alerts that may get lines. It goes by names, because replicas of all releases must agree, and have no rules here. */
export const isAboutFailure = (alert: Alert): boolean =>
  unitOf(alert) !== undefined || alert.rule === 'unit-failed' || alert.rule === 'oom-kill';

/** `unit-failed` names no unit if somebody has given it `each: host`. */
function isAbout(alert: Alert, { hostId, unit }: Pick<Excerpt, 'hostId' | 'unit'>): boolean {
  if (alert.host !== hostId) return false;
  if (unit === KERNEL) return alert.rule === 'oom-kill';
  const named = unitOf(alert);
  return named === undefined ? alert.rule === 'unit-failed' && !unit.startsWith(OF_CONTAINER) : named === unit;
}

const linesIn = ({ lines }: vedette.v1.IExcerpt): Line[] =>
  (lines ?? []).map(({ atMs, text }) => ({ atMs: atMs ?? 0, text: text ?? '' }));

export function createExcerpts(log: Alerts, saved: readonly vedette.v1.IKeptExcerpt[] = []): Excerpts {
  let all = saved.map(
    (each): Excerpt => ({
      ...{ hostId: each.hostId ?? '', unit: each.unit ?? '', lines: linesIn(each) },
      ...{ alerts: each.alerts ?? [], openUntilMs: each.openUntilMs ?? 0 },
    }),
  );
  const isActive = (id: string) => activeAlert(log, id) !== undefined;
  const ofUnit = (host: string, unit: string) => all.filter((each) => each.hostId === host && each.unit === unit);
  const alertsAbout = (hostId: string, unit: string) =>
    [...log.active.values()].filter((alert) => isAbout(alert, { hostId, unit }));

  function give(excerpt: Excerpt, alert: Alert, now: Millis): void {
    if (excerpt.alerts.includes(alertId(alert))) return;
    excerpt.alerts.push(alertId(alert));
    excerpt.openUntilMs = Math.min(excerpt.openUntilMs, now + sharedMs);
  }

  function dropUnused(now: Millis): void {
    const past = new Set(all.length === 0 ? [] : log.past.slice(-PAST_KEPT).map(alertId));
    for (const excerpt of all) excerpt.alerts = excerpt.alerts.filter((id) => past.has(id) || isActive(id));
    all = all.filter(({ alerts, openUntilMs }) => alerts.length > 0 || openUntilMs > now);
  }

  return {
    linesOf(alert) {
      if (!isAboutFailure(alert)) return undefined;
      const own = all.filter(({ hostId, alerts }) => hostId === alert.host && alerts.includes(alertId(alert)));
      if (own.length === 0) return undefined;
      return own.flatMap(({ unit, lines }) => lines.map(({ atMs, text }) => ({ atMs, unit, text })));
    },
    inUse: (now) => all.filter(({ alerts, openUntilMs }) => openUntilMs > now || alerts.some(isActive)),
    isNews(host, sent, now) {
      const newest = ofUnit(host, sent.unit ?? '').at(-1);
      const isOpen = newest !== undefined && newest.openUntilMs > now;
      if (sent.isOver) return isOpen;
      if (JSON.stringify(newest?.lines) !== JSON.stringify(linesIn(sent))) return true;
      const ids = alertsAbout(host, sent.unit ?? '').map(alertId);
      return ids.length === 0 ? !isOpen : ids.some((id) => !newest?.alerts.includes(id));
    },
    receive({ hostId, excerpts }, now) {
      for (const sent of excerpts ?? []) {
        const [host, unit] = [hostId ?? '', sent.unit ?? ''];
        for (const before of ofUnit(host, unit)) {
          before.openUntilMs = 0;
          if (!sent.isOver) before.alerts = before.alerts.filter((id) => !isActive(id));
        }
        if (sent.isOver) continue;
        const excerpt: Excerpt = { hostId: host, unit, lines: linesIn(sent), alerts: [], openUntilMs: now + openMs };
        for (const alert of alertsAbout(host, unit)) give(excerpt, alert, now);
        all.push(excerpt);
      }
      dropUnused(now);
    },
    follow(changed, now) {
      const open = all.filter(({ openUntilMs }) => openUntilMs > now);
      for (const alert of changed.filter((each) => each.state !== 'ended' && isAboutFailure(each)))
        for (const excerpt of open) if (isAbout(alert, excerpt)) give(excerpt, alert, now);
      dropUnused(now);
    },
    encode: () => all,
  };
}
