// Decides which alerts are held back because their host is offline, and which ends (invariants 3 to 6 of dispatch.ts).
import { cached } from '../cached.ts';
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { type AgreedAlert, type Alert, alertKey, type AlertLog } from './alert-log.ts';
import { TARGET_DOWN_METRIC } from './built-in.ts';
import type { Rule } from './rule.ts';
import { rulesOf, type Selectable } from './selection.ts';
import { jobsOf, type StandIns, watchesOffline } from './stand-ins.ts';

export interface Holding {
  /** True if the rule of the alert watches whether hosts are offline. */
  isAboutOffline(alert: Pick<Alert, 'rule'>): boolean;
  /** The alert that says that this host is offline, or was until a moment ago. */
  offlineAlertOf(host: string): AgreedAlert | undefined;
  /** The alert about the offline host, because of which this one is not sent. */
  heldBy(alert: Selectable): AgreedAlert | undefined;
  /** True while the alert may have ended only because its host has stopped reporting, or its scrape fails. */
  isEndHeld(alert: AgreedAlert): boolean;
}

const { backOnlineMs, endsHeld } = limits.alerts;

export function createHolding(
  alerts: Pick<AlertLog, 'active' | 'past'>,
  rules: ReadonlyMap<string, Rule>,
  { isAboutScrape }: StandIns,
  now: Millis,
): Holding {
  const isAboutOffline = ({ rule }: Pick<Alert, 'rule'>): boolean => watchesOffline(rules.get(rule));
  const isAboutTarget = ({ rule }: Pick<Alert, 'rule'>): boolean => rules.get(rule)?.metric === TARGET_DOWN_METRIC;
  // A host that is back needs a moment to send its rows. Then the alerts that only their absence caused are over.
  const justBack = alerts.past.filter(({ sinceMs }) => Math.abs(now - sinceMs) < backOnlineMs.query);
  const offline = new Map<string, AgreedAlert>();
  const down = new Map<string, AgreedAlert[]>();
  for (const alert of [...justBack, ...alerts.active.values()])
    if (isAboutOffline(alert)) offline.set(alert.host, alert);
    else if (isAboutTarget(alert)) cached(down, alert.host, () => []).push(alert);

  function causeOf(alert: Selectable): AgreedAlert | undefined {
    const cause = isAboutOffline(alert) ? undefined : offline.get(alert.host);
    const waitMs = rules.get(alert.rule)?.promql ? backOnlineMs.query : backOnlineMs.metric;
    return cause?.state === 'ended' && now - cause.sinceMs >= waitMs ? undefined : cause;
  }

  /** An offline target has no alert but `target-down` at the receivers that a user's rule about offline hosts does not reach. */
  const isNeverHeld = (alert: Selectable): boolean =>
    isAboutScrape(alert) || (isAboutTarget(alert) && rulesOf(alert).length > 1);

  function isUnscraped(alert: AgreedAlert): boolean {
    const [job] = jobsOf(alert);
    const causes = isAboutScrape(alert) ? [] : (down.get(alert.host) ?? []);
    return causes.some((cause) => job === undefined || jobsOf(cause).includes(job));
  }

  const isCause = (alert: AgreedAlert) => isAboutOffline(alert) || isAboutTarget(alert);
  const backOnlineAt = new Map(alerts.past.filter(isCause).map(({ host, sinceMs }) => [host, sinceMs]));

  return {
    isAboutOffline,
    offlineAlertOf: (host) => offline.get(host),
    heldBy: (alert) => (isNeverHeld(alert) ? undefined : causeOf(alert)),
    isEndHeld(alert) {
      const [rule, ageMs] = [rules.get(alert.rule), Math.abs(now - alert.sinceMs)];
      if (!rule?.prometheus || rule.off || alert.host === '' || ageMs >= endsHeld.maxMs) return false;
      if (causeOf(alert) !== undefined || isUnscraped(alert)) return true;
      const next = alerts.active.get(alertKey(alert));
      // An end must not come after the alert that follows it.
      if (next?.firedMs) return false;
      return ageMs < endsHeld.minMs || (next !== undefined && (backOnlineAt.get(alert.host) ?? 0) > alert.sinceMs);
    },
  };
}
