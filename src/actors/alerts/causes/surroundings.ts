// Gives alerts their ties and prospects (core/alerts/inhibitions), from what only the leader knows: the hosts, and the votes about checks.
import type { AgreedAlert, Ties } from '../../../core/alerts/alert-log.ts';
import type { Dispatch } from '../../../core/alerts/send/dispatch.ts';
import {
  indexProspects,
  type Outlook,
  type Prospects,
  prospectsOf,
} from '../../../core/alerts/inhibitions/prospects.ts';
import { NO_TIES, type Surroundings, tiesOf } from '../../../core/alerts/inhibitions/ties.ts';
import type { Traffic } from '../../../core/alerts/inhibitions/traffic.ts';
import type { Selectable } from '../../../core/alerts/send/selection.ts';
import type { Timed } from '../../../core/alerts/send/stand-ins.ts';
import { cached } from '../../../core/base/cached.ts';
import { type FindHost, hostFinder } from '../../../core/features/checks/owner.ts';
import type { Verdict } from '../../../core/features/checks/vote.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { AlertContext } from '../context.ts';

/** Holds for one dispatch. */
export interface AlertTies {
  tiesOf(alert: Omit<Selectable, 'hostLabels'>, before: AgreedAlert | undefined): Ties;
  /** The value of `awaits` for an alert that is about to be sent. */
  awaitedBy(alert: Timed): string;
  readonly prospectsUnder: Prospects['under'];
}

/** In `awaits`, while the list of hosts lacks some that might be the cause. */
const THE_HOSTS = 'the list of hosts';

export function createSurroundings(ports: AlertContext, traffic: () => Traffic): (dispatch: Dispatch) => AlertTies {
  const { list, clock } = ports;
  const finders = new WeakMap<object, FindHost>();
  const byDispatch = new WeakMap<Dispatch, AlertTies>();
  let led = { term: -1, sinceAt: 0 };

  function ledMs(): Millis {
    const { term } = ports.control.raft.status;
    if (led.term !== term) led = { term, sinceAt: clock.monotonic() };
    return clock.monotonic() - led.sinceAt;
  }

  function alertTiesOf(dispatch: Dispatch): AlertTies {
    const { rules, alerts, now } = dispatch;
    const { table } = dispatch.inhibitor;
    const hosts = list.hosts();
    const forMs = ledMs();
    let verdicts: ReadonlyMap<string, Verdict> | undefined;
    const around: Surroundings & Pick<Outlook, 'hosts'> = {
      hosts,
      traffic: traffic(),
      isComplete: list.isComplete() && [...hosts.values()].every(({ current }) => current),
      findHost: (name) => cached(finders, hosts, () => hostFinder(hosts.values()))(name),
      checkOf: (name) => ports.checks().get(name)?.check,
      verdictOf: (name) => (verdicts ??= ports.verdicts()).get(name),
    };
    let index: Prospects | undefined;

    /** Most rounds have no new alert, and need none. */
    function prospects(): Prospects {
      if (index !== undefined) return index;
      const all = prospectsOf({ ...around, verdicts: ports.verdicts(), active: alerts.active, rules, now });
      const unsilenced = all.filter((prospect) => !dispatch.isSilenced(prospect));
      return (index = indexProspects(table, unsilenced));
    }

    function mayLackParent(alert: Timed): boolean {
      const isYoung = Math.min(forMs, Math.abs(now - alert.firedMs)) < limits.alerts.inhibitions.wait.hostMs;
      const isDependant = table(alert).target.some(({ row }) => !('shown' in row));
      return !around.isComplete && isYoung && isDependant;
    }

    return {
      tiesOf: (alert, before) => tiesOf(alert, rules.get(alert.rule), before?.ties ?? NO_TIES, around),
      awaitedBy: (alert) => prospects().awaitedBy(alert, now, forMs) || (mayLackParent(alert) ? THE_HOSTS : ''),
      prospectsUnder: (causes) => prospects().under(causes),
    };
  }

  return (dispatch) => cached(byDispatch, dispatch, alertTiesOf);
}
