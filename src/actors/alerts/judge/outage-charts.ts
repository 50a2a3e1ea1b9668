// Runs a statechart for each outage (machines/outage.ts), in the rounds of the evaluator. A new leader continues from the recorded harms.
import { type AgreedAlert, type Alert, alertId, alertKey } from '../../../core/alerts/alert-log.ts';
import { hostOfAlert, isHarm, mayBeHarm } from '../../../core/alerts/inhibitions/outage.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { cached } from '../../../core/base/cached.ts';
import { groupBy } from '../../../core/base/collections.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { rankOf } from '../../../core/base/severity.ts';
import { type Harm, type OutageEvent, outageMachine, type OutageSnapshot } from '../../../machines/outage.ts';
import { type Running, runMachine } from '../../../streams/charts/run-machine.ts';
import type { AlertContext } from '../context.ts';
import type { Router } from './routing-fields.ts';
import { phaseOfAlert, type WatchedAlert } from './watched-alert.ts';

type Harmful = Pick<
  Alert,
  'rule' | 'subject' | 'host' | 'ties' | 'severity' | 'state' | 'beganMs' | 'firedMs' | 'value' | 'text' | 'textNow'
>;

type OutageFields = Pick<Alert, 'outageMs' | 'worseMs' | 'toldShare'>;

export interface OutageCharts {
  /** Takes all alerts of a round. Returns a function that gives the fields for their records. */
  judge(
    alerts: Iterable<WatchedAlert>,
    rules: ReadonlyMap<string, Rule>,
    router: Router,
  ): (facts: WatchedAlert['facts'], before: AgreedAlert | undefined) => OutageFields;
  /** Forgets all outages. */
  stop(): void;
}

interface Watched {
  readonly beganMs: Millis;
  readonly chart: Running<OutageSnapshot, OutageEvent>;
  /** The ids of its harms in the last round. */
  ids: ReadonlySet<string>;
}

const { joinMs, beginningMs } = limits.alerts.inhibitions.outages;

/** The words that the reasons of checks and of sites share. */
const FAILURE = /(?<=\b(?:status|fail with) )\d{3}\b|no answer/;

function harmOf(alert: Harmful, outage: Watched): Harm {
  const isCheck = alert.host === '';
  return {
    key: alertId(alert),
    subject: alertKey(alert),
    isCheck,
    failure: FAILURE.exec(alert.textNow || alert.text)?.[0] ?? '',
    rank: rankOf(alert.severity),
    share: isCheck ? 1 : alert.value,
    firedMs: alert.state === 'silenced' ? 0 : alert.firedMs,
    isLate: alert.beganMs - (isCheck ? (alert.ties?.lagMs ?? 0) : beginningMs) <= outage.beganMs,
  };
}

export function createOutageCharts(
  ports: Pick<AlertContext, 'self' | 'clock' | 'inspector' | 'recorded'>,
): OutageCharts {
  const { self, clock, inspector, recorded } = ports;
  const byHost = new Map<string, Set<Watched>>();

  function recordOf(alert: Harmful): AgreedAlert | undefined {
    const record = recorded().get(alertKey(alert));
    return record?.beganMs === alert.beganMs ? record : undefined;
  }

  /** The oldest first, because it begins the outage. */
  function harmsAmong(alerts: Iterable<WatchedAlert>, rules: ReadonlyMap<string, Rule>, router: Router): Harmful[] {
    const harms: Harmful[] = [];
    for (const alert of alerts) {
      const { facts } = alert;
      const rule = rules.get(facts.rule);
      const state = mayBeHarm(rule) ? phaseOfAlert(alert) : 'inactive';
      if (state === 'inactive') continue;
      const harm = { ...facts, state, ties: router.tiesOf(facts, recorded().get(alertKey(facts))) };
      if (isHarm(harm, rule)) harms.push(harm);
    }
    return harms.sort((one, other) => one.beganMs - other.beganMs);
  }

  function outageOf(alert: Harmful): Watched {
    const host = hostOfAlert(alert);
    const outages = cached(byHost, host, () => new Set());
    const outageMs = recordOf(alert)?.outageMs;
    // A check that is down for weeks must not take in all that happens on its host.
    const isOpen = ({ beganMs }: Watched): boolean =>
      outageMs === undefined ? Math.abs(alert.beganMs - beganMs) < joinMs : outageMs === beganMs;
    const found = [...outages].find(({ ids }) => ids.has(alertId(alert))) ?? [...outages].find(isOpen);
    if (found !== undefined) return found;
    const beganMs = outageMs ?? alert.beganMs;
    const id = `${self}/outage/${host}/${beganMs}`;
    const chart = runMachine(outageMachine, { id, kind: 'outage', input: undefined, clock, inspector, onEffect() {} });
    const outage = { beganMs, chart, ids: new Set<string>() };
    outages.add(outage);
    return outage;
  }

  function see(outage: Watched, alerts: readonly Harmful[]): void {
    const harms = alerts.map((alert) => harmOf(alert, outage));
    const event: OutageEvent = { type: 'seen', at: clock.monotonic(), nowMs: clock.now(), harms };
    // Most rounds change nothing, and would only fill the inspector.
    if (outage.chart.snapshot.can(event)) outage.chart.send(event);
  }

  function advance(outage: Watched, harms: readonly Harmful[], fields: Map<string, OutageFields>): void {
    const records = outage.ids.size === 0 ? harms.flatMap((alert) => recordOf(alert) ?? []) : [];
    const told = records.map((record) => ({ ...record, value: record.toldShare ?? record.value }));
    if (told.length > 0) see(outage, told);
    see(outage, harms);
    outage.ids = new Set(harms.map(alertId));
    const { known, worse } = outage.chart.snapshot.context;
    for (const id of outage.ids) {
      const toldShare = known.get(id)?.share;
      fields.set(id, { outageMs: outage.beganMs, worseMs: worse.get(id) ?? 0, ...(toldShare && { toldShare }) });
    }
  }

  return {
    judge(alerts, rules, router) {
      const byOutage = groupBy(harmsAmong(alerts, rules, router), outageOf);
      const fields = new Map<string, OutageFields>();
      for (const [host, outages] of byHost) {
        for (const outage of outages) {
          advance(outage, byOutage.get(outage) ?? [], fields);
          if (outage.chart.snapshot.matches('served') && outages.delete(outage)) outage.chart.stop();
        }
        if (outages.size === 0) byHost.delete(host);
      }
      return (facts, before) => {
        const { worseMs: ownMs = 0, ...own } = fields.get(alertId(facts)) ?? {};
        const same = before?.beganMs === facts.beganMs && before.firedMs > 0 ? before : undefined;
        const hasRisen = same !== undefined && rankOf(facts.severity) < rankOf(same.severity);
        const worseMs = hasRisen ? Math.floor(clock.now()) : Math.max(ownMs, same?.worseMs ?? 0);
        return { ...own, ...(worseMs > 0 && { worseMs }) };
      };
    },
    stop() {
      for (const outages of byHost.values()) for (const { chart } of outages) chart.stop();
      byHost.clear();
    },
  };
}
