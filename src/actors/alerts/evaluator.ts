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
import { type Alert, alertKey, type AgreedAlert } from '../../core/alerts/alert-log.ts';
import { OVERLOAD_METRIC, OVERLOAD_RULE } from '../../core/alerts/built-in.ts';
import { levelOf } from '../../core/alerts/level.ts';
import { DEFAULT_SEVERITY, type Rule } from '../../core/alerts/rule.ts';
import { alertText } from '../../core/alerts/text.ts';
import type { BrokerId, Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { type AlertEvent, alertMachine, type AlertPhase, phaseOf } from '../../machines/alert.ts';
import type { Clock } from '../../streams/clock.ts';
import type { Inspector } from '../../streams/inspector.ts';
import { repeat } from '../../streams/repeat.ts';
import { runMachine, type Running } from '../../streams/run-machine.ts';
import { createRuleRunner, type RuleRuns } from '../promql/rule-runs.ts';
import type { Excuses } from './excuses.ts';
import type { Reading, Readings } from './readings.ts';
import { isRoutedAlike, type Router } from './routing-fields.ts';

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

interface WatchedAlert {
  readonly rule: string;
  /** The subject of the alert, such as a host (readings.ts). */
  readonly subject: string;
  readonly machine: Running<{ readonly value: unknown }, AlertEvent>;
  /** The times at which it left `inactive`, entered its current state, and first fired (0 if it has not). */
  beganMs: Millis;
  sinceMs: Millis;
  firedMs: Millis;
  value: number;
  text: string;
  host: string;
  severity: string;
  annotations: Readonly<Record<string, string>>;
  labels: Readonly<Record<string, string>>;
  /** The time at which the problem first seemed to be over; null while it persists. */
  seemsOverMs: Millis | null;
}

const { readConcurrency, everyMs, everyMaxMs, perWindow, activeMax, perEntryMax } = limits.alerts;

const hasFired = (alert: WatchedAlert | undefined): boolean =>
  alert !== undefined && alert.machine.snapshot.value !== 'inactive' && alert.firedMs !== 0;

export function createEvaluator(ports: EvaluatorPorts): { readonly runs: RuleRuns; stop(): void } {
  const { self, isLeading, readings, clock, inspector, recorded } = ports;
  const watched = new Map<string, WatchedAlert>();
  /** The time at which each rule is evaluated next. */
  const dueAt = new Map<string, Millis>();
  const runner = createRuleRunner({ ...ports, kind: 'alert rule' });
  let isBusy = false;
  let wasLeading = false;
  let isFull = false;

  function watch(rule: string, subject: string, before: AgreedAlert | null): WatchedAlert {
    const now = clock.now();
    const { beganMs, sinceMs, firedMs, value, text, labels, host, severity, annotations } = before ?? {
      beganMs: now,
      sinceMs: now,
      firedMs: 0,
      value: 0,
      text: '',
      labels: {},
      host: '',
      severity: DEFAULT_SEVERITY,
      annotations: {},
    };
    let phase: AlertPhase = before === null || before.state === 'ended' ? 'inactive' : before.state;
    const machine = runMachine(alertMachine, {
      id: `${self}/alert/${rule}/${subject}`,
      kind: 'alert',
      input: { state: phase, heldMs: Math.max(0, now - sinceMs), at: clock.monotonic() },
      clock,
      inspector,
      onEffect() {},
      onStep(snapshot, event) {
        if (event === null || phaseOf(snapshot.value) === phase) return;
        const at = clock.now();
        if (phase === 'inactive') Object.assign(alert, { beganMs: at, firedMs: 0 });
        phase = phaseOf(snapshot.value);
        alert.sinceMs = at;
        if (phase === 'firing' && alert.firedMs === 0) alert.firedMs = at;
      },
    });
    const alert: WatchedAlert = {
      rule,
      subject,
      machine,
      beganMs,
      sinceMs,
      firedMs,
      value,
      text,
      labels,
      host,
      severity,
      annotations,
      seemsOverMs: null,
    };
    watched.set(alertKey(alert), alert);
    return alert;
  }

  function forget(alert: WatchedAlert): void {
    alert.machine.stop();
    watched.delete(alertKey(alert));
  }

  /** Call this when the problem seems to be over. Returns true once all rows up to the first such moment have arrived. */
  function confirmOver(alert: WatchedAlert, { arrivedUntil }: Reading): boolean {
    if (arrivedUntil === undefined) return true;
    const arrived = arrivedUntil(alert.subject, alert.firedMs);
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
    alert.firedMs === 0 || confirmOver(alert, reading);

  /** Sends the values of a rule to the statecharts of its alerts. */
  function applyReading(rule: Rule, reading: Reading, ruleAlerts: readonly WatchedAlert[]): void {
    const { values, reasons, labels, isGone } = reading;
    const isExcused = ports.excuses.isExcused(rule, reading.isPartial === true);
    for (const [subject, value] of values) {
      const level = levelOf(rule, value);
      let alert = watched.get(alertKey({ rule: rule.name, subject }));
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
      alert.value = value;
      if (level === 'breached') {
        const facts = { reason: reasons?.get(subject) ?? '', labels: labels?.get(subject) ?? {} };
        alert.text = alertText(rule, subject, value, facts);
        alert.severity = rule.severity;
        const isHost =
          subject !== 'cluster' && !subject.includes('=') && !/^vedette\.(broker|receiver)\./.test(rule.metric);
        alert.host = isHost ? subject : '';
        // Alertmanager recognises an alert by its labels, so they stay the same once it has fired.
        if (alert.firedMs === 0 || alert.machine.snapshot.value === 'inactive') alert.labels = facts.labels;
      }
      alert.machine.send({ type: level, at: clock.monotonic(), forMs: rule.forMs });
    }
    for (const alert of ruleAlerts) {
      if (values.has(alert.subject)) continue;
      const at = clock.monotonic();
      if (isGone(alert.subject)) {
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
      const ruleAlerts = [...watched.values()].filter((alert) => alert.rule === rule.name);
      if (isLeading()) applyReading(rule, reading, ruleAlerts);
    });

  async function evaluate(): Promise<void> {
    const rules = ports.rules();
    ports.excuses.refresh();
    // This rule needs no query. It is recorded first, because an overloaded leader may not last until the queries are answered.
    const overloadRule = rules.get(OVERLOAD_RULE);
    if (overloadRule?.metric === OVERLOAD_METRIC && isDue(overloadRule)) {
      await evaluateRule(overloadRule);
      if (isLeading()) await finishRound(rules, (alert) => alert.rule === OVERLOAD_RULE);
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
    for (const alert of alerts) {
      const { rule, machine } = alert;
      const at = clock.monotonic();
      if (rules.get(rule)?.off !== false) machine.send({ type: 'gone', at });
      const before = recorded().get(alertKey(alert));
      machine.send({ type: router.isSilenced(alert, before) ? 'silenced' : 'unsilenced', at });
      if (before?.acknowledged && before.beganMs === alert.beganMs) machine.send({ type: 'acknowledged', at });
    }
    await save(alerts, router);
  }

  /** Records the differences. If that fails, the next round tries again. */
  async function save(alerts: readonly WatchedAlert[], router: Router): Promise<void> {
    const changes: Alert[] = [];
    for (const alert of alerts) {
      const { machine, seemsOverMs: _, ...facts } = alert;
      const before = recorded().get(alertKey(alert));
      const phase = phaseOf(machine.snapshot.value as AlertPhase);
      const state = phase === 'inactive' ? 'ended' : phase;
      const routing = router.fieldsOf(alert, state, before);
      if (state === 'ended' && before === undefined) forget(alert);
      else if (before?.state !== state || before.beganMs !== alert.beganMs || !isRoutedAlike(before, routing))
        changes.push({ ...facts, ...routing, state });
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
