// Decides how long the end of an alert of Prometheus's rules waits for its host (invariant 5 of dispatch.ts).
import { cached } from '../cached.ts';
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { type AgreedAlert, type Alert, alertKey, type AlertLog } from './alert-log.ts';
import { TARGET_DOWN_METRIC } from './built-in.ts';
import type { Rule } from './rule.ts';
import { isAboutScrape, jobsOf, watchesOffline } from './stand-ins.ts';

export interface HeldEnds {
  /** True if the rule of the alert watches whether hosts are offline. */
  isAboutOffline(alert: Pick<Alert, 'rule'>): boolean;
  /** The alert that says that this host is offline, or was until a moment ago. */
  offlineAlertOf(host: string): AgreedAlert | undefined;
  /** True while the alert may have ended only because its host has stopped reporting, or its scrape fails. */
  isEndHeld(alert: AgreedAlert): boolean;
}

const { backOnlineMs, endsHeld } = limits.alerts;

export function createHeldEnds(
  alerts: Pick<AlertLog, 'active' | 'past'>,
  rules: ReadonlyMap<string, Rule>,
  now: Millis,
): HeldEnds {
  const isAboutOffline = ({ rule }: Pick<Alert, 'rule'>): boolean => watchesOffline(rules.get(rule));
  const isAboutTarget = ({ rule }: Pick<Alert, 'rule'>): boolean => rules.get(rule)?.metric === TARGET_DOWN_METRIC;
  // A host that is back needs a moment to send its rows. Then the alerts that only their absence caused are over.
  const justBack = alerts.past.filter(({ sinceMs }) => Math.abs(now - sinceMs) < backOnlineMs.query);
  const offline = new Map<string, AgreedAlert>();
  const down = new Map<string, AgreedAlert[]>();
  for (const alert of [...justBack, ...alerts.active.values()])
    if (isAboutOffline(alert)) offline.set(alert.host, alert);
    else if (isAboutTarget(alert)) cached(down, alert.host, () => []).push(alert);

  function isUnwatched(alert: AgreedAlert): boolean {
    const [job] = jobsOf(alert);
    const causes = isAboutScrape(rules.get(alert.rule)) ? [] : (down.get(alert.host) ?? []);
    return offline.has(alert.host) || causes.some((cause) => job === undefined || jobsOf(cause).includes(job));
  }

  const isCause = (alert: AgreedAlert) => isAboutOffline(alert) || isAboutTarget(alert);
  const backOnlineAt = new Map(alerts.past.filter(isCause).map(({ host, sinceMs }) => [host, sinceMs]));

  return {
    isAboutOffline,
    offlineAlertOf: (host) => offline.get(host),
    isEndHeld(alert) {
      const rule = rules.get(alert.rule);
      const ageMs = Math.abs(now - alert.sinceMs);
      if (!rule?.prometheus || rule.off || alert.host === '' || ageMs >= endsHeld.maxMs) return false;
      if (isUnwatched(alert)) return true;
      const next = alerts.active.get(alertKey(alert));
      // An end must not come after the alert that follows it.
      if (next?.firedMs) return false;
      return ageMs < endsHeld.minMs || (next !== undefined && (backOnlineAt.get(alert.host) ?? 0) > alert.sinceMs);
    },
  };
}
