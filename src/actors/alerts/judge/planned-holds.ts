// Decides whether a built-in alert stays pending, because its host has announced a change (host-plans.ts).
//
// Invariants
//   1. No alert waits for longer than `alerts.plannedMs`, however many changes follow each other. The exception is a site whose requests have stopped failing.
//   2. Only an alert that has not fired can wait.
//   3. When the change has ended, an alert fires before the limit only on evidence that the failure has outlasted the change.
import { type Alert, type Hold, hostOrSubject } from '../../../core/alerts/alert-log.ts';
import { checkLagMs, meansDown } from '../../../core/alerts/inhibitions/ties.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { watchesOffline } from '../../../core/alerts/send/stand-ins.ts';
import { cached } from '../../../core/base/cached.ts';
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { splitAddress } from '../../../core/base/text/units.ts';
import { isOwnHost, shownName } from '../../../core/data/model/own-hosts.ts';
import { type FindHost, hostFinder, ownerOf } from '../../../core/features/checks/owner.ts';
import type { PlannedChange } from '../../../machines/host-plan.ts';
import type { AlertContext } from '../context.ts';
import type { HostPlans } from './host-plans.ts';

/**
 * @param heldMs the observed time for which the alert has been pending.
 * @param calmMs the time since its last bad request, if it is about a site.
 */
export type PlannedHold = (
  rule: Rule,
  alert: Pick<Alert, 'host' | 'subject' | 'beganMs' | 'hold'>,
  heldMs: Millis,
  calmMs?: Millis,
) => Hold | undefined;

const { lagMs: usualLagMs } = limits.alerts.inhibitions;

const isAboutCheck = ({ metric }: Rule): boolean => metric.startsWith('vedette.check.');

export function createPlannedHolds(ports: AlertContext, plans: HostPlans): PlannedHold {
  const { list, clock } = ports;
  const startedAt = clock.monotonic();
  const finders = new WeakMap<object, FindHost>();
  const findHost: FindHost = (name) => cached(finders, list.hosts(), () => hostFinder(list.hosts().values()))(name);

  /** A check may also fail because the agents that run it lose their network, or ask their own host by another name. */
  function changesOfCheck(name: string): PlannedChange[] {
    const check = ports.checks().get(name)?.check;
    const owner = check === undefined ? '' : ownerOf(check, findHost);
    const witnesses = ports.verdicts().get(name)?.agents ?? [];
    const ofWitnesses = witnesses
      .filter(({ state, slow }) => state === 'down' || slow !== undefined)
      .map(({ hostId }) => plans.changesOf(hostId).filter(({ kind }) => kind === 'reboot' || owner === ''))
      .map((changes) => changes.filter(({ limitMs }) => limitMs > clock.now()));
    return [...plans.changesOf(owner), ...(ofWitnesses.every(({ length }) => length > 0) ? ofWitnesses.flat() : [])];
  }

  function hostOfBroker(id: string): string {
    const address = ports.state.brokers.get(id as BrokerId)?.grpcAddress;
    return (address && findHost(splitAddress(address).host)) || findHost(id);
  }

  function changesOf(rule: Rule, subject: string): PlannedChange[] {
    if (isAboutCheck(rule)) return changesOfCheck(subject);
    if (rule.about === 'broker' || isOwnHost(subject)) return plans.changesOf(hostOfBroker(shownName(subject)));
    if (plans.hosts().has(subject)) return plans.changesOf(subject);
    // A target has the name of its machine, and a port.
    const machine = /^(.+):\d+$/.exec(shownName(subject))?.[1];
    return machine === undefined ? [] : plans.changesOf(findHost(machine));
  }

  /** A broker that boots together with the host may evaluate before it hears of that boot. */
  function whileStarting({ hold }: Pick<Alert, 'hold'>): Hold[] {
    const leftMs = startedAt + limits.hostChanges.brokerStartMs - clock.monotonic();
    return hold?.kind !== 'planned' || leftMs <= 0 ? [] : [{ ...hold, untilMs: clock.now() + leftMs }];
  }

  /** A quiet site takes minutes to prove that it works again. If it is broken, its next request fails, and ends this wait. */
  function whileCalm(
    { hold, beganMs }: Parameters<PlannedHold>[1],
    calmMs = Number.POSITIVE_INFINITY,
  ): Hold | undefined {
    const { afterEndMs, calmSiteMs } = limits.hostChanges;
    if (hold?.kind !== 'planned' || calmMs < afterEndMs || !Number.isFinite(calmMs)) return undefined;
    return { ...hold, untilMs: Math.round(beganMs + calmSiteMs) };
  }

  function explains(change: PlannedChange, rule: Rule, { subject, beganMs }: Parameters<PlannedHold>[1]): boolean {
    if (watchesOffline(rule)) return beganMs <= change.silentUntilMs;
    const check = isAboutCheck(rule) ? ports.checks().get(subject)?.check : undefined;
    const lagMs = Math.max(usualLagMs, check === undefined ? 0 : checkLagMs(check));
    // While something that the installation has stopped is still away, further alerts may follow from that.
    const isHeld = ({ state, hold, beganMs: otherMs }: Alert): boolean =>
      state === 'pending' && hold?.text === change.text && otherMs <= change.failsUntilMs + usualLagMs;
    return beganMs <= change.failsUntilMs + lagMs || [...ports.recorded().values()].some(isHeld);
  }

  function endOfWait(change: PlannedChange, rule: Rule, subject: string, calmMs = Number.POSITIVE_INFINITY): Millis {
    const { untilMs, limitMs, endedMs } = change;
    // Only good requests end the alert of a site, and a quiet one has few.
    if (rule.about === 'site') return clock.now() - calmMs >= untilMs ? untilMs : limitMs;
    if (!meansDown(rule) && rule.severity !== 'critical') return limitMs;
    const check = isAboutCheck(rule) ? ports.checks().get(subject)?.check : undefined;
    if (check === undefined) return rule.fn === 'last' ? untilMs : Math.min(limitMs, untilMs + rule.windowMs);
    // Its last result may be from before the end.
    return Math.min(limitMs, Math.max(untilMs, endedMs + checkLagMs(check)));
  }

  return (rule, alert, heldMs, calmMs) => {
    const limitMs = plans.limitMs();
    if (!rule.isBuiltIn || rule.forMs >= limitMs) return undefined;
    const calm = whileCalm(alert, calmMs);
    if (calm !== undefined) return calm;
    const all = plans.hosts().size === 0 ? [] : changesOf(rule, hostOrSubject(alert));
    const holds = all
      .filter((one) => explains(one, rule, alert))
      .map((one) => ({ text: one.text, untilMs: endOfWait(one, rule, alert.subject, calmMs) }));
    const changes = [...holds, ...whileStarting(alert)];
    const [change] = changes.sort((a, b) => b.untilMs - a.untilMs);
    if (change === undefined) return undefined;
    const untilMs = Math.round(Math.min(change.untilMs, clock.now() + limitMs - heldMs));
    return { kind: 'planned', text: change.text, untilMs };
  };
}
