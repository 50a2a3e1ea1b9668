// Evaluates the rules, and runs a statechart for each alert that is not inactive. Only the leader of the control group does this, because it
// alone can record the results. The shards do the heavy work: each reduces its own rows.
//
//   every 3 s:  rules that are due ─▶ readings ─▶ statecharts ─▶ those whose state differs from the recorded one ─▶ control group
//
// The rules of Prometheus are read beside the rounds, so that slow or many queries cannot delay the built-in rules. The end of the next
// round records their results. The same holds for other queries once they are slow (query-turns.ts).
//
// Invariants
//   1. The recorded state decides. Notifications follow from it (notifier.ts), never from a statechart.
//   2. A new leader continues every alert where it was recorded.
//   3. Each evaluation gives each alert of its rule one verdict (core/alerts/judge/verdict.ts).
//   4. Only time that the rounds have seen counts toward `for`. While an alert waits, each round records until when that is, for a new leader.

import { type Alert, alertKey, type AgreedAlert, isFromPrometheus } from '../../../core/alerts/alert-log.ts';
import { isBuiltInMetric, RULE_FAILING_METRIC } from '../../../core/alerts/rules/built-in.ts';
import { hostOf } from '../../../core/alerts/judge/findings.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { createSchedule } from '../../../core/alerts/judge/schedule.ts';
import { whyNoRule } from '../../../core/alerts/judge/watched-thing.ts';
import { cached } from '../../../core/base/cached.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { sameLabels } from '../../../core/data/model/names.ts';
import { createSpareRoom, withSpare } from '../../../core/data/cluster/spare-room.ts';
import { each } from '../../../core/base/work.ts';
import type { AlertPhase } from '../../../machines/alert.ts';
import { during } from '../../../streams/activity.ts';
import { forEachConcurrently } from '../../../streams/concurrency.ts';
import { unlessBusy } from '../../../streams/time/poll.ts';
import { runWork } from '../../../streams/run-work.ts';
import { createRuleRunner, type RuleRuns } from '../../query/promql/rule-runs.ts';
import { ALERT_UNITS, type ApplyPorts, applyRule } from './apply-reading.ts';
import type { AlertContext } from '../context.ts';
import { tellsOfOverload } from './excuses.ts';
import { createOutageCharts } from './outage-charts.ts';
import { createQueryTurns } from './query-turns.ts';
import type { Readings } from '../read/readings.ts';
import { startRounds } from './rounds.ts';
import { isRoutedAlike, type Router } from './routing-fields.ts';
import {
  endAlert,
  isWaiting,
  notesOfEnd,
  phaseOfAlert,
  settleTimes,
  watchAlert,
  type WatchedAlert,
  type WatchPorts,
} from './watched-alert.ts';

export interface EvaluatorPorts
  extends WatchPorts,
    Pick<ApplyPorts, 'excuses' | 'evidence' | 'plannedHold'>,
    Pick<AlertContext, 'isLeading' | 'rules' | 'tokenHosts' | 'recorded' | 'record' | 'warn'> {
  readonly readings: Pick<Readings, 'read' | 'refresh'> & Partial<Pick<Readings, 'neededRules'>>;
  readonly router: () => Router;
  /** True if the work of some broker waits. */
  readonly isStrained?: () => boolean;
}

const { readConcurrency, activeMax, entryLengthMax, prometheus, reasonEveryMs } = limits.alerts;

const needsQueries = ({ metric, prometheus: group }: Rule): boolean =>
  group === null && (!isBuiltInMetric(metric) || /\.rule\.|_change$/.test(metric));

type AlertTest = (alert: WatchedAlert) => boolean;

/** A round tells a new leader that all waiting alerts were observed until then, so it must have their times, too. */
function isRecordedWith({ name }: Rule): AlertTest {
  return (alert) => alert.facts.rule === name || isWaiting(phaseOfAlert(alert));
}

const stateOf = (phase: AlertPhase): Alert['state'] => (phase === 'inactive' ? 'ended' : phase);

const differs = (before: Alert, now: Alert): boolean =>
  before.state !== now.state ||
  before.beganMs !== now.beganMs ||
  (isWaiting(now.state) && before.sinceMs !== now.sinceMs) ||
  !isRoutedAlike(before, now) ||
  before.outageMs !== now.outageMs ||
  before.worseMs !== now.worseMs ||
  before.hold?.text !== now.hold?.text ||
  Math.abs((before.hold?.untilMs ?? 0) - (now.hold?.untilMs ?? 0)) > limits.alerts.everyMs ||
  (now.firedMs > 0 && before.series?.join() !== now.series?.join());

function isOutdated(before: Alert, now: Alert, ageMs: Millis): boolean {
  const hasNewReason = (before.textNow ?? '') !== (now.textNow ?? '') || before.unknown !== now.unknown;
  if (hasNewReason && ageMs >= reasonEveryMs) return true;
  if (ageMs < prometheus.refreshMs || !isFromPrometheus(now)) return false;
  return !(Object.is(before.value, now.value) && sameLabels(before.annotations, now.annotations));
}

function noteAcknowledgement({ machine, facts }: WatchedAlert, record: AgreedAlert | undefined, at: Millis): void {
  if (record?.beganMs !== facts.beganMs) return;
  if (record.acknowledged) machine.send({ type: 'acknowledged', at });
  else if (record.unacknowledged) machine.send({ type: 'unacknowledged', at });
}

/** The first text of an alert that has got worse would understate it. */
function renewText(alert: WatchedAlert): void {
  const { facts } = alert;
  if (facts.textNow) alert.facts = { ...facts, text: facts.textNow, textNow: '' };
}

/** Notes whether the alert is recorded. If its record has gone while it is active, somebody has ended it (active-alerts.ts). */
function isEndedByPerson(alert: WatchedAlert, record: AgreedAlert | undefined): boolean {
  if (record !== undefined) alert.recordedMs = record.beganMs;
  return record === undefined && alert.recordedMs === alert.facts.beganMs;
}

/** Splits changes into log entries. An alert that is too large for one comes last, so that it holds up no other. */
function entriesOf(changes: readonly Alert[]): Alert[][] {
  const entries: Alert[][] = [];
  const large: Alert[][] = [];
  let room = 0;
  for (const change of changes) {
    const { length } = JSON.stringify(change);
    if (length > entryLengthMax) large.push([change]);
    else if (length <= room) {
      entries.at(-1)?.push(change);
      room -= length;
    } else {
      entries.push([change]);
      room = entryLengthMax - length;
    }
  }
  return [...entries, ...large];
}

const ownFieldsOf = ({ facts, failing, unknown }: WatchedAlert, state: Alert['state']) => ({
  state,
  series: failing.marks(),
  ...facts,
  ...(unknown !== '' && { unknown }),
});

/** If this fails, the next round finds the same differences. */
async function recordRound(
  entries: Alert[][],
  observedMs: Millis,
  leads: () => boolean,
  ports: EvaluatorPorts,
): Promise<void> {
  const changeOf = (alerts: Alert[]) => (alerts === entries.at(-1) ? { alerts, observedMs } : { alerts });
  for (const alerts of entries) if (!leads() || !(await ports.record({ alertsChanged: changeOf(alerts) }))) return;
}

/** Returns a function that tells whether one more alert may begin. */
function createRoomCheck(watched: ReadonlyMap<string, WatchedAlert>, { tokenHosts, clock }: EvaluatorPorts) {
  const hasSpare = createSpareRoom(tokenHosts, () =>
    Array.from(watched.values(), ({ facts }) => [facts.host, 1 / activeMax]),
  );
  return (rule: Rule, owner: string): boolean => {
    const most = rule.prometheus === null ? activeMax : prometheus.activeMax;
    if (watched.size < most) return true;
    // This rule tells people that there is no room.
    return (
      watched.size < withSpare(most) &&
      (rule.metric === RULE_FAILING_METRIC || hasSpare(hostOf(rule, owner), clock.monotonic()))
    );
  };
}

/** A rule with alerts is evaluated even if its service is gone, because only that ends them. */
function rulesInUse({ rules, readings }: EvaluatorPorts, alerted: Iterable<string>): ReadonlyMap<string, Rule> {
  const needed = readings.neededRules?.() ?? rules();
  const others = [...alerted].flatMap((name) => (needed.has(name) ? [] : (rules().get(name) ?? [])));
  return others.length === 0 ? needed : new Map([...needed, ...others.map((rule) => [rule.name, rule] as const)]);
}

export function createEvaluator(ports: EvaluatorPorts): { readonly runs: RuleRuns; stop(): void } {
  const { isLeading, readings, clock, recorded } = ports;
  const watched = new Map<string, WatchedAlert>();
  const byRule = new Map<string, Set<WatchedAlert>>();
  const schedule = createSchedule();
  const turns = createQueryTurns(clock, () => ports.isStrained?.() === true);
  const hasRoom = createRoomCheck(watched, ports);
  const outages = createOutageCharts(ports);
  const runner = createRuleRunner({
    ...ports,
    kind: 'alert rule',
    inUse: () => rulesInUse(ports, byRule.keys()),
    onFailure: (rule) => schedule.retry(rule, clock.monotonic()),
  });
  const isDue = (rule: Rule): boolean => rule.prometheus === null && schedule.take(rule, clock.monotonic());
  const beginEvaluation = unlessBusy(evaluate);
  let wasLeading = false;

  function watch(rule: string, subject: string, before: AgreedAlert | null): WatchedAlert {
    const alert = watchAlert(ports, { rule, subject }, before, rounds.pausedMs);
    watched.set(alertKey(alert.facts), alert);
    cached(byRule, rule, () => new Set()).add(alert);
    return alert;
  }

  function forget(alert: WatchedAlert): void {
    alert.machine.stop();
    alert.evidence.stop();
    watched.delete(alertKey(alert.facts));
    const others = byRule.get(alert.facts.rule);
    if (others?.delete(alert) === true && others.size === 0) byRule.delete(alert.facts.rule);
  }

  const applying: ApplyPorts = {
    ...ports,
    isActive: () => wasLeading && isLeading(),
    alertOf: (key) => watched.get(key),
    alertsOf: ({ name }) => byRule.get(name) ?? [],
    begin: (rule, subject, owner) => (hasRoom(rule, owner) ? watch(rule.name, subject, null) : undefined),
    intervalOf: (rule) => schedule.intervalOf(rule) + (needsQueries(rule) ? turns.delayMs() : 0),
  };

  async function evaluateRule(rule: Rule): Promise<void> {
    if (!applying.isActive()) return;
    await runner.run(rule, clock.now(), async () => {
      const problem = await applyRule(applying, rule);
      if (problem !== undefined) throw new VedetteError('RESOURCE_EXHAUSTED', problem);
    });
  }

  const readPrometheusRules = unlessBusy((rules: ReadonlyMap<string, Rule>) => {
    const due = schedule.takeFromPrometheus(rules.values(), clock.monotonic());
    return forEachConcurrently(due, prometheus.atOnce, evaluateRule);
  });

  async function evaluate(): Promise<void> {
    const rules = ports.rules();
    const inUse = rulesInUse(ports, byRule.keys());
    // This rule needs no query. It is recorded first, because an overloaded leader may not last until the queries are answered.
    const overloadRule = [...inUse.values()].find(tellsOfOverload);
    if (overloadRule !== undefined && isDue(overloadRule)) {
      await evaluateRule(overloadRule);
      if (isLeading() && byRule.has(overloadRule.name)) await finishRound(rules, isRecordedWith(overloadRule));
    }
    readPrometheusRules(inUse);
    const mayQuery = turns.isFree();
    await readings.refresh(mayQuery);
    const due = [...inUse.values()].filter((rule) => (mayQuery || !needsQueries(rule)) && isDue(rule));
    const others = due.filter((rule) => !needsQueries(rule));
    await Promise.all([
      forEachConcurrently(others, readConcurrency, evaluateRule),
      mayQuery ? turns.run(due.filter(needsQueries), evaluateRule) : undefined,
    ]);
    if (isLeading()) await finishRound(rules, () => true);
  }

  async function finishRound(rules: ReadonlyMap<string, Rule>, isMeant: AlertTest): Promise<void> {
    const observedMs = clock.now();
    const router = ports.router();
    const outageFieldsOf = outages.judge(watched.values(), rules, router);
    const changes: Alert[] = [];
    let refreshes = 0;
    let isAnyWaiting = false;
    function finish(alert: WatchedAlert): void {
      const at = clock.monotonic();
      const key = alertKey(alert.facts);
      if (watched.get(key) !== alert) return;
      const before = recorded().get(key);
      const rule = rules.get(alert.facts.rule);
      if (rule?.off !== false) endAlert(alert, whyNoRule(rule), at);
      else if (isEndedByPerson(alert, before)) alert.machine.send({ type: 'gone', at });
      else settleTimes(alert, clock, applying.intervalOf(rule));
      alert.machine.send({ type: router.isSilenced(alert.facts, before) ? 'silenced' : 'unsilenced', at });
      noteAcknowledgement(alert, before, at);
      const state = stateOf(phaseOfAlert(alert));
      if (state === 'ended' && before === undefined) return forget(alert);
      isAnyWaiting ||= isWaiting(state);
      const ofOutage = outageFieldsOf(alert.facts, before);
      if (ofOutage.worseMs !== before?.worseMs) renewText(alert);
      const routing = router.fieldsOf(alert.facts, state, before);
      const change: Alert = { ...ownFieldsOf(alert, state), ...routing, ...ofOutage };
      if (before !== undefined && !differs(before, change)) {
        const isRefreshed = isOutdated(before, change, at - alert.savedAt);
        if (!isRefreshed || ++refreshes > prometheus.refreshesMax) return;
      }
      alert.savedAt = at;
      changes.push(...notesOfEnd(alert, change, before, rule), change);
    }
    await during('rules', () => runWork(each([...watched.values()].filter(isMeant), ALERT_UNITS, finish), clock));
    const entries = changes.length === 0 && isAnyWaiting ? [[]] : entriesOf(changes);
    await recordRound(entries, observedMs, () => wasLeading, ports);
  }

  function runRound(): void {
    if (!isLeading()) return wasLeading ? stopAll() : undefined;
    if (!wasLeading) for (const alert of recorded().values()) watch(alert.rule, alert.subject, alert);
    wasLeading = true;
    ports.excuses.refresh();
    beginEvaluation();
  }

  function stopAll(): void {
    for (const alert of [...watched.values()]) forget(alert);
    wasLeading = false;
    outages.stop();
    schedule.clear();
    runner.clear();
  }

  const rounds = startRounds(clock, () => during('rules', runRound));
  return {
    runs: runner.runs,
    stop() {
      rounds.cancel();
      stopAll();
    },
  };
}
