// Sends the values of a rule to the statecharts of its alerts. An event that would fire an alert after its `for`, or lead to its end, is
// only claimed. It is sent when evidence.ts has confirmed it.
import { alertKey, hostOrSubject } from '../../core/alerts/alert-log.ts';
import { builtInRules } from '../../core/alerts/built-in.ts';
import { type Finding, findingsOf } from '../../core/alerts/findings.ts';
import { levelOf } from '../../core/alerts/level.ts';
import { recoveryMs, type Rule } from '../../core/alerts/rule.ts';
import { isUsedUp, USED_UP_MS } from '../../core/alerts/used-up.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { Work } from '../../core/work.ts';
import type { Clock } from '../../streams/clock.ts';
import { runWork } from '../../streams/run-work.ts';
import { type EndClaim, type Evidence, newDoubt } from './evidence.ts';
import type { Excuses } from './excuses.ts';
import type { Reading, Readings } from './readings.ts';
import { hasFired, heldMs, noteObserved, phaseOfAlert, updateAlert, type WatchedAlert } from './watched-alert.ts';

export interface ApplyPorts {
  readonly readings: Pick<Readings, 'read'>;
  readonly excuses: Excuses;
  readonly evidence: Evidence;
  readonly clock: Clock;
  /** False when this broker has stopped evaluating. */
  readonly isActive: () => boolean;
  readonly alertOf: (key: string) => WatchedAlert | undefined;
  readonly alertsOf: (rule: Rule) => Iterable<WatchedAlert>;
  /** Returns undefined if there is no room. */
  readonly begin: (rule: Rule, subject: string, owner: string) => WatchedAlert | undefined;
  /** The time between two evaluations. */
  readonly intervalOf: (rule: Rule) => Millis;
}

interface Claims {
  readonly ends: (EndClaim & { readonly watched: WatchedAlert })[];
  readonly firing: { readonly alert: WatchedAlert['facts']; readonly watched: WatchedAlert }[];
  /** The number of alerts for which there is no room. */
  refused: number;
}

const { everyMs, rowsLateMs } = limits.alerts;
/** Queries take varying times. Without this, `for: 1m` with an interval of 1m would often take two minutes. */
const JITTER_MS: Millis = 500;
/** The units of work (core/work.ts) for the text of an alert and a step of its statechart. */
export const ALERT_UNITS = 3_000;

/** When evidence.ts was last asked whether an alert may fire. One that it keeps back must not cost queries in every round. */
const askedAt = new WeakMap<WatchedAlert, Millis>();

const pendingMs = ({ prometheus, forMs }: Rule): Millis =>
  prometheus !== null && forMs > everyMs ? forMs - JITTER_MS : forMs;

/** One moment, by the wall clock and by the monotonic one. */
interface Moment {
  readonly now: Millis;
  readonly at: Millis;
}

/** The time since which the problem seems to be over, by the wall clock as it is now. That may have jumped in either direction. */
const seemsOverMs = ({ seemsOverAt }: WatchedAlert, { now, at }: Moment): Millis =>
  now - Math.round(at - (seemsOverAt ?? at));

/** Call this when the problem seems to be over. Returns true once all rows up to the first such moment have arrived. */
function confirmOver(alert: WatchedAlert, { arrivedUntil }: Reading, moment: Moment): boolean {
  if (arrivedUntil === undefined) return true;
  const arrived = arrivedUntil(hostOrSubject(alert.facts), alert.facts.firedMs);
  alert.seemsOverAt = arrived === null ? null : (alert.seemsOverAt ?? moment.at);
  return arrived !== null && arrived >= seemsOverMs(alert, moment);
}

/** @param readMs the time at which the query began. @param confirmed the alerts that may end. */
function* apply(
  ports: ApplyPorts,
  rule: Rule,
  reading: Reading,
  readMs: Millis,
  confirmed: ReadonlySet<WatchedAlert>,
): Work<Claims> {
  const { values, series, isGone } = reading;
  const isPartial = reading.isPartial === true;
  const isExcused = ports.excuses.isExcused(rule, isPartial);
  const at = ports.clock.monotonic();
  const now = ports.clock.now();
  const alertOf = (subject: string) => ports.alertOf(alertKey({ rule: rule.name, subject }));
  const claims: Claims = { ends: [], firing: [], refused: 0 };
  const found = new Set<string>();
  const observe = (alert: WatchedAlert) => noteObserved(alert, at, ports.intervalOf(rule));

  function sendOver(watched: WatchedAlert, type: 'normal' | 'gone', finding?: Finding): void {
    observe(watched);
    const isRecovering = type === 'normal' && phaseOfAlert(watched) === 'recovering';
    const forMs = isRecovering ? recoveryMs(rule) : 0;
    const isStep = hasFired(watched) && (!isRecovering || heldMs(watched, at) >= forMs);
    if (isStep && !confirmed.has(watched) && ports.evidence.appliesTo(rule)) {
      const overMs = Math.min(now, seemsOverMs(watched, { now, at }) + forMs);
      claims.ends.push({ watched, alert: watched.facts, doubt: watched.doubt, overMs, forMs });
      return;
    }
    if (finding !== undefined) updateAlert(watched, rule, finding, reading, at);
    watched.machine.send(type === 'gone' ? { type, at } : { type, at, forMs: recoveryMs(rule) });
  }

  function sendProblem(watched: WatchedAlert, type: 'breached' | 'near', finding: Finding): void {
    updateAlert(watched, rule, finding, reading, at);
    observe(watched);
    watched.seemsOverAt = null;
    watched.doubt = newDoubt(readMs);
    const forMs = isUsedUp(rule, builtInRules.get(rule.name), finding.value) ? USED_UP_MS : pendingMs(rule);
    const isFiring = type === 'breached' && phaseOfAlert(watched) === 'pending' && heldMs(watched, at) >= forMs;
    if (!isFiring || forMs <= rowsLateMs || !ports.evidence.appliesTo(rule)) watched.machine.send({ type, at, forMs });
    else if (at - (askedAt.get(watched) ?? Number.NEGATIVE_INFINITY) >= rowsLateMs) {
      askedAt.set(watched, at);
      claims.firing.push({ watched, alert: watched.facts });
    }
  }

  /** The recovery of a pending alert needs no confirmation. Otherwise short recoveries would be missed, and the alert would fire. */
  const isRecovery = (alert: WatchedAlert) => !hasFired(alert) || confirmOver(alert, reading, { now, at });

  for (const finding of findingsOf(rule, values, series, (subject) => alertOf(subject)?.failing.marks())) {
    const { subject, owner } = finding;
    found.add(subject);
    const level = levelOf(rule, finding.value);
    yield level === 'normal' ? 100 : ALERT_UNITS;
    if (!ports.isActive()) return claims;
    const known = alertOf(subject);
    if (known === undefined && level !== 'breached') continue;
    if (isExcused && level === 'breached' && !hasFired(known)) {
      if (known !== undefined) observe(known);
      continue;
    }
    const alert = known ?? ports.begin(rule, subject, owner);
    if (alert === undefined) claims.refused++;
    if (alert === undefined || (level === 'normal' && !isRecovery(alert))) continue;
    if (level === 'normal') sendOver(alert, level, finding);
    else sendProblem(alert, level, finding);
  }
  const mayLackRows = rule.prometheus !== null && ports.excuses.mayLackRows(rule, isPartial);
  for (const alert of ports.alertsOf(rule)) {
    const owner = hostOrSubject(alert.facts);
    if (!mayLackRows && !found.has(alert.facts.subject)) {
      // If the host has a value, only this series of it is gone.
      const isSeriesGone = isGone(owner) || (rule.promql === '' && values.has(owner));
      if (isSeriesGone && confirmOver(alert, reading, { now, at })) sendOver(alert, 'gone');
      // A query leaves out the series that do not meet its condition.
      if (!isSeriesGone && rule.promql !== '' && isRecovery(alert)) sendOver(alert, 'normal');
    }
    alert.isMissed = alert.observedAt < at;
  }
  return claims;
}

/** Evaluates a rule once. Returns the reason why it fails, although its values count. @throws VedetteError */
export async function applyRule(ports: ApplyPorts, rule: Rule): Promise<string | undefined> {
  const { evidence, clock } = ports;
  const leadMs = clock.now() - clock.monotonic();
  // After a jump of the clock, an answer is about another time. An alert would get a time at which evidence.ts finds none of its sources.
  const isActive = () => ports.isActive() && Math.abs(clock.now() - clock.monotonic() - leadMs) < rowsLateMs;

  async function read(confirmed: readonly WatchedAlert[]) {
    const alerted = Array.from(ports.alertsOf(rule), ({ facts }) => hostOrSubject(facts));
    const readMs = clock.now();
    const reading = await ports.readings.read(rule, new Set(alerted));
    const work = apply({ ...ports, isActive }, rule, reading, readMs, new Set(confirmed));
    const claims = isActive() ? await runWork(work, clock) : null;
    const isFull = claims !== null && claims.refused > 0;
    return {
      ends: claims?.ends ?? [],
      firing: claims?.firing ?? [],
      problem: isFull ? 'some of its alerts are not started, because too many are active' : reading.problem,
    };
  }

  const { ends, firing, problem } = await read([]);
  const forMs = pendingMs(rule);
  for (const { watched } of firing.length === 0 ? [] : await evidence.ofFiring(rule, firing, forMs))
    if (isActive()) watched.machine.send({ type: 'breached', at: clock.monotonic(), forMs });
  const confirmed = ends.length === 0 ? [] : await evidence.ofEnds(rule, ends);
  if (confirmed.length > 0) await read(confirmed.map(({ watched }) => watched));
  return problem;
}
