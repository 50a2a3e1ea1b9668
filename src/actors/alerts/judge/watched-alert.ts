// One alert at the broker that evaluates the rules: its statechart, and the facts that are recorded with its state.
import {
  type AgreedAlert,
  type Alert,
  EXACT_NAMES,
  type Hold,
  isFromPrometheus,
} from '../../../core/alerts/alert-log.ts';
import { type Description, describe, needsExactNames } from '../../../core/alerts/judge/describe.ts';
import { createFailingSeries, type FailingSeries } from '../../../core/alerts/judge/failing-series.ts';
import type { Finding, SeriesValue } from '../../../core/alerts/judge/findings.ts';
import { levelOf } from '../../../core/alerts/judge/level.ts';
import { DEFAULT_SEVERITY, type Rule } from '../../../core/alerts/rules/rule.ts';
import { hasReason } from '../../../core/alerts/rules/text.ts';
import type { Standing, Verdict } from '../../../core/alerts/judge/verdict.ts';
import type { WatchedThing } from '../../../core/alerts/judge/watched-thing.ts';
import { mapValues } from '../../../core/base/collections.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { joinLabels, type Labels, SEPARATOR } from '../../../core/data/model/labels.ts';
import { limits } from '../../../core/base/limits.ts';
import { sameLabels, VERBATIM } from '../../../core/data/model/names.ts';
import type { AlertContext } from '../context.ts';
import { newSearch, type SourceSearch } from './evidence.ts';
import {
  type AlertEvent,
  alertMachine,
  type AlertPhase,
  type AlertSnapshot,
  phaseOf,
} from '../../../machines/alert.ts';
import { type EvidenceEvent, evidenceMachine, type EvidenceSnapshot } from '../../../machines/alert-evidence.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { runMachine, type Running } from '../../../streams/charts/run-machine.ts';
import type { Reading } from '../read/reading.ts';
import { INSTANCE_MARK } from '../../../core/data/prometheus/host-label.ts';

type Facts = Description &
  Pick<
    Alert,
    | 'rule'
    | 'subject'
    | 'beganMs'
    | 'onsetMs'
    | 'sinceMs'
    | 'firedMs'
    | 'value'
    | 'seriesLabels'
    | 'textNow'
    | 'hold'
    | 'endNote'
  >;

export interface WatchedAlert {
  readonly machine: Running<AlertSnapshot, AlertEvent>;
  readonly evidence: Running<EvidenceSnapshot, EvidenceEvent>;
  readonly failing: FailingSeries;
  /** The time for which this process stood still between two monotonic times. */
  readonly pausedMs: (since: Millis, at: Millis) => Millis;
  facts: Facts;
  /** Set while its facts follow from this rule and their value alone, as those about an offline host do. */
  plainRule?: Rule | undefined;
  /** Missing until this leader has evaluated its rule. */
  thing?: WatchedThing;
  /** The value for `Alert.unknown`. */
  unknown: string;
  search: SourceSearch;
  /** The monotonic time of its last verdict. */
  judgedAt: Millis;
  /** The monotonic time at which it was last sent to the control group. */
  savedAt: Millis;
  /** Its `beganMs` when it was last seen in the control group's state; 0 if it never was. */
  recordedMs: Millis;
}

export interface WatchPorts extends Pick<AlertContext, 'self' | 'clock' | 'inspector'> {
  /** The time of the last recorded round, of any leader. */
  readonly recordedMs: () => Millis;
}

const { everyMs, rowsLateMs, unobservedMaxMs } = limits.alerts;
/** Most ends wait for their rows. The reason of so short a wait is not worth a log entry. */
const USUAL_WAIT_MS: Millis = 2 * rowsLateMs;

export const phaseOfAlert = ({ machine }: WatchedAlert): AlertPhase => phaseOf(machine.snapshot);

const hasFired = (alert: WatchedAlert): boolean => phaseOfAlert(alert) !== 'inactive' && alert.facts.firedMs !== 0;

/** True for the states in which the time counts toward `for`. */
export const isWaiting = (state: string | undefined): boolean => state === 'pending' || state === 'recovering';

/** The time in which the rule was due, but has failed or was not evaluated. A pause counts however long the interval is. */
function missedMs({ judgedAt, pausedMs }: WatchedAlert, at: Millis, intervalMs: Millis): Millis {
  const lateMs = at - judgedAt - intervalMs;
  return Math.max(lateMs > rowsLateMs ? lateMs : 0, pausedMs(judgedAt, at));
}

/** One evaluation of a rule. */
export interface Moment {
  /** By the wall clock, which may have jumped in either direction, and by the monotonic one. */
  readonly now: Millis;
  readonly at: Millis;
  /** The time between two evaluations. */
  readonly intervalMs: Millis;
}

export function standingOf(alert: WatchedAlert, { now, at, intervalMs }: Moment): Standing {
  const { value, context } = alert.evidence.snapshot;
  const seemsOver = value === 'unconfirmed' || value === 'normal';
  return {
    phase: phaseOfAlert(alert),
    heldMs: Math.max(0, at - alert.machine.snapshot.context.since - missedMs(alert, at, intervalMs)),
    overMs: seemsOver ? now - Math.round(at - context.overSince) : now,
  };
}

export function sendVerdict(alert: WatchedAlert, verdict: Verdict, { at, intervalMs }: Moment): void {
  const { machine, evidence } = alert;
  const isUnobserved = verdict.type === 'unknown' && verdict.awaits !== 'sources';
  const ms = isUnobserved ? at - alert.judgedAt : missedMs(alert, at, intervalMs);
  alert.judgedAt = at;
  if (ms > 0) machine.send({ type: 'unobserved', at, ms });
  machine.send({ at, ...verdict });
  evidence.send({ at, ...verdict });
  if (verdict.type !== 'unknown') alert.unknown = '';
  else if (at - evidence.snapshot.context.waitsSince >= USUAL_WAIT_MS) alert.unknown = verdict.reason;
}

/** Ends an alert although nobody has seen its problem end. */
export function endAlert(alert: WatchedAlert, endNote: string, at: Millis): void {
  if (phaseOfAlert(alert) === 'inactive') return;
  alert.facts = { ...alert.facts, endNote };
  alert.machine.send({ type: 'gone', at });
}

/** Notes the longest of these holds in the facts. Only a planned change may put its deadline off, so a new leader keeps the others. */
export function holdAlert(alert: WatchedAlert, holds: readonly Hold[]): Hold | undefined {
  const { hold: last, ...facts } = alert.facts;
  const former = phaseOfAlert(alert) === 'pending' ? last : undefined;
  const kept = (one: Hold): Hold =>
    one.kind !== 'planned' && one.text === former?.text && former.untilMs < one.untilMs ? former : one;
  const [hold] = holds.map(kept).sort((a, b) => b.untilMs - a.untilMs);
  const noted = hold ?? (former?.kind === 'planned' ? { ...former, untilMs: 0 } : undefined);
  alert.facts = { ...facts, ...(noted && { hold: noted }) };
  return hold;
}

/** An alert begins with its problem, so that it waits only once for its causes. Further back, the time would tie it to other outages. */
export function beginEarlier(alert: WatchedAlert, ageMs: Millis): void {
  const beganMs = alert.facts.beganMs - Math.round(Math.min(ageMs, limits.alerts.inhibitions.symptoms.togetherMs / 2));
  alert.facts = { ...alert.facts, beganMs, onsetMs: ageMs && alert.facts.beganMs - Math.round(ageMs) };
}

/** Call this before the alert is recorded. A new leader reads the observed time from `sinceMs`, so that moves in a gap, or with the clock. */
export function settleTimes(alert: WatchedAlert, clock: Clock, intervalMs: Millis): void {
  if (!isWaiting(phaseOfAlert(alert))) return;
  const at = clock.monotonic();
  const { value, context } = alert.evidence.snapshot;
  const gapMs = value === 'unobserved' ? at - context.waitsSince : missedMs(alert, at, intervalMs);
  // Otherwise it would be recorded again and again for as long as its host is away.
  if (gapMs > unobservedMaxMs) return alert.machine.send({ type: 'near', at });
  const now = clock.now();
  const sinceMs = Math.round(now - standingOf(alert, { now, at, intervalMs }).heldMs);
  if (Math.abs(sinceMs - alert.facts.sinceMs) > everyMs) alert.facts = { ...alert.facts, sinceMs };
}

/**
 * An end without a value is no recovery, and its text must say so. An end keeps the recorded text, so this change goes before it.
 * `endText` does the same for a rule with `metric`.
 */
export function notesOfEnd(
  { search }: WatchedAlert,
  end: Alert,
  before: AgreedAlert | undefined,
  rule: Rule | undefined,
): Alert[] {
  if (end.state !== 'ended' || before === undefined || search.lost.size === 0) return [];
  if (!rule?.promql || rule.isBuiltIn) return [];
  const text = `${end.text} (no data: ${[...search.lost].join(', ')} is no longer reported)`;
  return [{ ...end, state: before.state, sinceMs: before.sinceMs, text }];
}

const NEW = { firedMs: 0, value: 0, text: '', labels: {}, host: '', severity: DEFAULT_SEVERITY, annotations: {} };

/** @param before the record to continue from; null for a new alert. */
export function watchAlert(
  { self, clock, inspector, recordedMs }: WatchPorts,
  { rule, subject }: Pick<Alert, 'rule' | 'subject'>,
  before: AgreedAlert | null,
  pausedMs: WatchedAlert['pausedMs'],
): WatchedAlert {
  const now = clock.now();
  const { beganMs, sinceMs: enteredMs } = before ?? { beganMs: now, sinceMs: now };
  const lostMs = isWaiting(before?.state) ? Math.max(0, now - Math.max(enteredMs, recordedMs())) : 0;
  const sinceMs = enteredMs + lostMs;
  const { firedMs, value, text, labels, host, severity, annotations } = before ?? NEW;
  let phase: AlertPhase = before === null || before.state === 'ended' ? 'inactive' : before.state;
  const alert: WatchedAlert = {
    machine: runMachine(alertMachine, {
      id: `${self}/alert/${rule}/${subject}`,
      kind: 'alert',
      input: { state: phase, heldMs: Math.max(0, now - sinceMs), at: clock.monotonic() },
      clock,
      inspector,
      onEffect() {},
      onStep(snapshot, event) {
        if (event === null || phaseOf(snapshot) === phase) return;
        const at = clock.now();
        const facts = phase === 'inactive' ? { ...alert.facts, beganMs: at, firedMs: 0 } : alert.facts;
        phase = phaseOf(snapshot);
        alert.facts = { ...facts, sinceMs: at, firedMs: facts.firedMs || (phase === 'firing' ? at : 0) };
      },
    }),
    evidence: runMachine(evidenceMachine, {
      id: `${self}/evidence/${rule}/${subject}`,
      kind: 'evidence',
      input: undefined,
      clock,
      inspector,
      onEffect() {},
    }),
    failing: createFailingSeries(before?.series ?? []),
    pausedMs,
    facts: {
      rule,
      subject,
      beganMs,
      sinceMs,
      firedMs,
      value,
      text,
      labels,
      host,
      severity,
      annotations,
      onsetMs: before?.onsetMs ?? 0,
      textNow: before?.textNow ?? '',
      seriesLabels: before?.seriesLabels ?? {},
      ...(before?.hold && { hold: { ...before.hold, untilMs: before.hold.untilMs + lostMs } }),
      ...(before?.endNote && { endNote: before.endNote }),
    },
    recordedMs: before?.beganMs ?? 0,
    unknown: before?.unknown ?? '',
    search: newSearch(null),
    judgedAt: clock.monotonic(),
    savedAt: clock.monotonic(),
  };
  return alert;
}

/** An alert for a whole host has no labels of its own, but silences and receivers see those of its series. */
function seriesLabelsOf(series: readonly SeriesValue[]): Labels {
  const joined = joinLabels(series.map(({ labels }) => labels));
  const { [VERBATIM]: _, [INSTANCE_MARK]: __, alertname: ___, ...all } = joined;
  const { labelLengthMax } = limits.jobs;
  // The last value stands for those that are cut, so that no silence of the first ones covers the alert.
  const cut = (text: string) =>
    `${text.slice(0, Math.max(0, text.lastIndexOf(SEPARATOR, labelLengthMax)))}${SEPARATOR}…`;
  return mapValues(all, (text) => (text.length > labelLengthMax ? cut(text) : text));
}

/** Brings the facts of an alert up to date. Call it before the statechart gets the value. @param at monotonic. */
export function updateAlert(alert: WatchedAlert, rule: Rule, finding: Finding, reading: Reading, at: Millis): void {
  const hasDetails =
    finding.series.length > 0 || reading.reasons || reading.checkOf || reading.labels?.has(finding.owner);
  const isPlain = !hasDetails && hasFired(alert) && alert.failing.marks().length === 0;
  if (isPlain && alert.plainRule === rule && alert.facts.value === finding.value) return;
  alert.plainRule = isPlain ? rule : undefined;
  // Prometheus knows an alert by its labels. If those of the rule have changed, this is another alert.
  const [{ labels } = alert.facts] = finding.series;
  if (rule.prometheus !== null && isFromPrometheus(alert.facts) && !sameLabels(labels, alert.facts.labels))
    alert.machine.send({ type: 'gone', at });
  const mode = !hasFired(alert) ? 'quiet' : phaseOfAlert(alert) === 'silenced' ? 'held' : 'told';
  const isWhole = finding.subject === finding.owner;
  const toldOf = hasFired(alert) && hasReason(rule) ? alert.failing.marks().join() : null;
  const failing = isWhole ? alert.failing.update(rule, finding.series, at, mode) : finding.series;
  const reason = reading.reasons?.get(finding.subject) ?? '';
  const check = reading.checkOf?.(finding.owner)?.check;
  const described =
    levelOf(rule, finding.value) === 'breached' ? describe(rule, finding, failing, reason, check) : null;
  const series = Object.keys(described?.labels ?? {}).length > 0 ? [] : failing.length > 0 ? failing : finding.series;
  // The series of a host cannot always be read. Then the alert keeps their labels.
  const seriesLabels = reading.labels?.get(finding.owner) ?? (series.length > 0 ? seriesLabelsOf(series) : undefined);
  const description = described && { ...described, textNow: '', ...(seriesLabels && { seriesLabels }) };
  // All messages about an alert give the reason for which it fired, unless other series fail now.
  const keepsText =
    toldOf !== null &&
    toldOf === alert.failing.marks().join() &&
    (seriesLabels === undefined || sameLabels(seriesLabels, alert.facts.seriesLabels ?? {}));
  // Alertmanager recognises an alert by its labels, so they stay the same once it has fired.
  const kept = hasFired(alert) ? { labels: alert.facts.labels } : {};
  const isExact = !hasFired(alert) && described !== null && needsExactNames(rule, finding, described.labels);
  const marked = isExact ? { seriesLabels: EXACT_NAMES } : null;
  const { text } = alert.facts;
  const texts = keepsText && described && { text, textNow: described.text === text ? '' : described.text };
  const endNote = reading.accepted?.has(finding.subject) ? 'what is left is accepted as normal' : '';
  const noted = endNote === (alert.facts.endNote ?? '') ? null : { endNote };
  alert.facts = { ...alert.facts, ...description, ...marked, ...kept, ...texts, ...noted, value: finding.value };
}
