// Evaluates the rules, and runs a statechart for each alert that is not inactive. Only the leader of the control group does this, because it
// alone can record the results. The shards do the heavy work: each reduces its own rows.
//
//   every 3 s:  rules that are due ─▶ readings ─▶ statecharts ─▶ those whose state differs from the recorded one ─▶ control group
//
// Invariants
//   1. The recorded state decides. Notifications follow from it (notifier.ts), never from a statechart.
//   2. A new leader continues every alert where it was recorded.
//   3. Rows that are late or missing never end an alert that has fired. They begin one only if the brokers are not the reason
//      (excuses.ts).

import type { ControlChange } from '../../core/control/control-state.ts';
import { type Alert, alertKey, type AgreedAlert, hostOrSubject } from '../../core/alerts/alert-log.ts';
import { OVERLOAD_METRIC, OVERLOAD_RULE } from '../../core/alerts/built-in.ts';
import { findingsOf } from '../../core/alerts/findings.ts';
import { levelOf } from '../../core/alerts/level.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import type { BrokerId, Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { Clock } from '../../streams/clock.ts';
import type { Inspector } from '../../streams/inspector.ts';
import { repeat } from '../../streams/repeat.ts';
import { createRuleRunner, type RuleRuns } from '../promql/rule-runs.ts';
import type { Excuses } from './excuses.ts';
import type { Reading, Readings } from './readings.ts';
import { isRoutedAlike, type Router } from './routing-fields.ts';
import { hasFired, phaseOfAlert, updateAlert, type WatchedAlert, watchAlert } from './watched-alert.ts';

export interface EvaluatorPorts {
  readonly self: BrokerId;
  readonly isLeading: () => boolean;
  readonly readings: Readings;
  readonly excuses: Excuses;
  readonly rules: () => ReadonlyMap<string, Rule>;
  readonly router: () => Router;
  /** The alerts in the state of the control group. */
  readonly recorded: () => ReadonlyMap<string, AgreedAlert>;
  /** Resolves to false if the change was not made, or may not have been. */
  readonly record: (change: ControlChange) => Promise<boolean>;
  readonly clock: Clock;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

const { readConcurrency, everyMs, everyMaxMs, perWindow, activeMax, perEntryMax } = limits.alerts;

const differs = (before: Alert, now: Alert): boolean =>
  before.state !== now.state ||
  before.beganMs !== now.beganMs ||
  !isRoutedAlike(before, now) ||
  (now.firedMs > 0 && before.series?.join() !== now.series?.join());

export function createEvaluator(ports: EvaluatorPorts): { readonly runs: RuleRuns; stop(): void } {
  const { isLeading, readings, clock, recorded } = ports;
  const watched = new Map<string, WatchedAlert>();
  /** The time at which each rule is evaluated next. */
  const dueAt = new Map<string, Millis>();
  const runner = createRuleRunner({ ...ports, kind: 'alert rule' });
  let isBusy = false;
  let wasLeading = false;
  let isFull = false;

  function watch(rule: string, subject: string, before: AgreedAlert | null): WatchedAlert {
    const alert = watchAlert(ports, { rule, subject }, before);
    watched.set(alertKey(alert.facts), alert);
    return alert;
  }

  function forget(alert: WatchedAlert): void {
    alert.machine.stop();
    watched.delete(alertKey(alert.facts));
  }

  /** Call this when the problem seems to be over. Returns true once all rows up to the first such moment have arrived. */
  function confirmOver(alert: WatchedAlert, { arrivedUntil }: Reading): boolean {
    if (arrivedUntil === undefined) return true;
    const arrived = arrivedUntil(hostOrSubject(alert.facts), alert.facts.firedMs);
    if (arrived === null) {
      alert.seemsOverMs = null;
      return false;
    }
    // The clock may have been set back. Rows up to a time in the future would not arrive.
    alert.seemsOverMs = Math.min(alert.seemsOverMs ?? Number.POSITIVE_INFINITY, clock.now());
    return arrived >= alert.seemsOverMs;
  }

  /** The recovery of a pending alert needs no confirmation. Otherwise short recoveries would be missed, and the alert would fire. */
  const isRecoveryConfirmed = (alert: WatchedAlert, reading: Reading): boolean =>
    !hasFired(alert) || confirmOver(alert, reading);

  /** Sends the values of a rule to the statecharts of its alerts. */
  function applyReading(rule: Rule, reading: Reading, ruleAlerts: readonly WatchedAlert[]): void {
    const { values, reasons, series, isGone } = reading;
    const isExcused = ports.excuses.isExcused(rule, reading.isPartial === true);
    const at = clock.monotonic();
    const alertOf = (subject: string) => watched.get(alertKey({ rule: rule.name, subject }));
    const found = new Set<string>();
    for (const finding of findingsOf(rule, values, series, (subject) => alertOf(subject)?.failing.marks())) {
      const { subject } = finding;
      found.add(subject);
      const level = levelOf(rule, finding.value);
      let alert = alertOf(subject);
      if (alert === undefined && level !== 'breached') continue;
      if (isExcused && level === 'breached' && !hasFired(alert)) continue;
      if (alert === undefined && watched.size >= activeMax) {
        if (!isFull) ports.warn(`there are ${activeMax} alerts already, so no more are started`);
        isFull = true;
        continue;
      }
      alert ??= watch(rule.name, subject, null);
      if (level !== 'normal') alert.seemsOverMs = null;
      else if (!isRecoveryConfirmed(alert, reading)) continue;
      updateAlert(alert, rule, finding, reasons?.get(subject) ?? '', at);
      alert.machine.send({ type: level, at, forMs: rule.forMs });
    }
    for (const alert of ruleAlerts) {
      if (found.has(alert.facts.subject)) continue;
      const owner = hostOrSubject(alert.facts);
      // If the host has a value, only this series of it is gone.
      if (isGone(owner) || (rule.promql === '' && values.has(owner))) {
        if (confirmOver(alert, reading)) alert.machine.send({ type: 'gone', at });
      } else if (rule.promql !== '' && isRecoveryConfirmed(alert, reading))
        // A query leaves out the series that do not meet its condition.
        alert.machine.send({ type: 'normal', at, forMs: rule.forMs });
    }
  }

  /** If the rule is due, this also schedules its next evaluation. */
  function isDue({ name, windowMs, off }: Rule): boolean {
    const now = clock.monotonic();
    if (off || now < (dueAt.get(name) ?? 0)) return false;
    dueAt.set(name, now + Math.min(everyMaxMs, Math.max(everyMs, windowMs / perWindow)) - everyMs / 2);
    return true;
  }

  const evaluateRule = (rule: Rule): Promise<void> =>
    runner.run(rule.name, clock.now(), async () => {
      const reading = await readings.read(rule);
      const ruleAlerts = [...watched.values()].filter(({ facts }) => facts.rule === rule.name);
      if (isLeading()) applyReading(rule, reading, ruleAlerts);
    });

  async function evaluate(): Promise<void> {
    const rules = ports.rules();
    ports.excuses.refresh();
    // This rule needs no query. It is recorded first, because an overloaded leader may not last until the queries are answered.
    const overloadRule = rules.get(OVERLOAD_RULE);
    if (overloadRule?.metric === OVERLOAD_METRIC && isDue(overloadRule)) {
      await evaluateRule(overloadRule);
      if (isLeading()) await finishRound(rules, ({ facts }) => facts.rule === OVERLOAD_RULE);
    }
    await readings.refresh();
    const due = [...rules.values()].filter(isDue);
    for (let from = 0; from < due.length; from += readConcurrency) {
      // In parallel, so that the timeouts of a dead broker do not add up.
      await Promise.all(due.slice(from, from + readConcurrency).map(evaluateRule));
      if (!isLeading()) return;
    }
    await finishRound(rules, () => true);
  }

  async function finishRound(
    rules: ReadonlyMap<string, Rule>,
    isMeant: (alert: WatchedAlert) => boolean,
  ): Promise<void> {
    const router = ports.router();
    const alerts = [...watched.values()].filter(isMeant);
    for (const { facts, machine } of alerts) {
      const at = clock.monotonic();
      if (rules.get(facts.rule)?.off !== false) machine.send({ type: 'gone', at });
      const before = recorded().get(alertKey(facts));
      machine.send({ type: router.isSilenced(facts, before) ? 'silenced' : 'unsilenced', at });
      if (before?.acknowledged && before.beganMs === facts.beganMs) machine.send({ type: 'acknowledged', at });
    }
    await save(alerts, router);
  }

  /** Records the differences. If that fails, the next round tries again. */
  async function save(alerts: readonly WatchedAlert[], router: Router): Promise<void> {
    const changes: Alert[] = [];
    for (const alert of alerts) {
      const { facts } = alert;
      const before = recorded().get(alertKey(facts));
      const phase = phaseOfAlert(alert);
      const state = phase === 'inactive' ? 'ended' : phase;
      const change: Alert = {
        ...facts,
        ...router.fieldsOf(facts, state, before),
        state,
        series: alert.failing.marks(),
      };
      if (state === 'ended' && before === undefined) forget(alert);
      else if (before === undefined || differs(before, change)) changes.push(change);
    }
    for (let from = 0; from < changes.length; from += perEntryMax)
      if (!(await ports.record({ alertsChanged: { alerts: changes.slice(from, from + perEntryMax) } }))) return;
    isFull &&= watched.size >= activeMax;
  }

  function runRound(): void {
    if (!isLeading()) {
      if (wasLeading) stopAll();
      wasLeading = false;
      return;
    }
    if (!wasLeading) for (const alert of recorded().values()) watch(alert.rule, alert.subject, alert);
    wasLeading = true;
    if (isBusy) return;
    isBusy = true;
    void evaluate().finally(() => {
      isBusy = false;
    });
  }

  function stopAll(): void {
    for (const alert of [...watched.values()]) forget(alert);
    dueAt.clear();
    runner.clear();
  }

  const timer = repeat(clock, everyMs, runRound);
  return {
    runs: runner.runs,
    stop() {
      timer.cancel();
      stopAll();
    },
  };
}
