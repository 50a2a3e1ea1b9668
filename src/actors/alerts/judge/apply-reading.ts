// Evaluates a rule once: collects what core/alerts/judge/verdict.ts needs to know, and sends the verdicts to the statecharts of the alerts.
// The reading, excuses.ts and planned-holds.ts may put an alert off only by a hold, which has a reason and a deadline.
import { alertKey, type Hold, hostOrSubject } from '../../../core/alerts/alert-log.ts';
import { type Finding, findingsOf } from '../../../core/alerts/judge/findings.ts';
import { levelOf } from '../../../core/alerts/judge/level.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { type Observation, verdictOf } from '../../../core/alerts/judge/verdict.ts';
import { whyGone, whyReplaced } from '../../../core/alerts/judge/watched-thing.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Work } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { runWork } from '../../../streams/run-work.ts';
import { type Claim, type Evidence, newSearch } from './evidence.ts';
import type { Excuses } from './excuses.ts';
import type { PlannedHold } from './planned-holds.ts';
import type { Readings } from '../read/readings.ts';
import {
  beginEarlier,
  endAlert,
  holdAlert,
  sendVerdict,
  standingOf,
  updateAlert,
  type WatchedAlert,
} from './watched-alert.ts';
import type { Reading } from '../read/reading.ts';

export interface ApplyPorts {
  readonly readings: Pick<Readings, 'read'>;
  readonly excuses: Excuses;
  readonly evidence: Evidence;
  readonly plannedHold?: PlannedHold;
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

/** The units of work (core/base/work.ts) for the text of an alert and a step of its statechart. */
export const ALERT_UNITS = 3_000;

interface Pass {
  readonly reading: Reading;
  /** The time at which the query began. */
  readonly readMs: Millis;
  readonly excuse: Hold | undefined;
  readonly mayLackRows: boolean;
  readonly confirmed: ReadonlySet<Claim['search']>;
}

/** Returns the claims of the alerts that wait for their sources. */
function* apply(ports: ApplyPorts, rule: Rule, pass: Pass): Work<{ claims: Claim[]; problem: string | undefined }> {
  const { reading, readMs, excuse, mayLackRows, confirmed } = pass;
  const { values, series } = reading;
  const moment = { at: ports.clock.monotonic(), now: ports.clock.now(), intervalMs: ports.intervalOf(rule) };
  const alertOf = (subject: string) => ports.alertOf(alertKey({ rule: rule.name, subject }));
  const outcome = { claims: [] as Claim[], problem: reading.problem };
  const withoutValue = new Set(ports.alertsOf(rule));
  // These holds may cover a whole fleet, so only some of their alerts begin.
  let room: number = limits.alerts.holds.perRuleMax;
  for (const { facts } of withoutValue) if (facts.hold !== undefined && facts.firedMs === 0) room--;

  /** The reading holds a finding only if it holds all its failing series. */
  function holdsOf({ owner, series: all }: Finding): Hold[] {
    const failing = all.filter(({ value }) => levelOf(rule, value) !== 'normal');
    const own = failing.map(({ key }) => reading.holds?.get(owner + key));
    return [excuse, own.includes(undefined) ? undefined : own[0]].filter((hold) => hold !== undefined);
  }

  function holdOf(alert: WatchedAlert, finding: Finding): Observation['hold'] {
    const { phase, heldMs } = standingOf(alert, moment);
    if (phase !== 'inactive' && phase !== 'pending') return undefined;
    const { host, subject } = alert.facts;
    const facts = phase === 'inactive' ? { host, subject, beganMs: moment.now } : alert.facts;
    const planned = ports.plannedHold?.(rule, facts, phase === 'inactive' ? 0 : heldMs, finding.series[0]?.calmMs);
    const hold = holdAlert(alert, holdsOf(finding).concat(planned ?? []));
    return hold !== undefined && hold.untilMs > moment.now ? { ...hold, leftMs: hold.untilMs - moment.now } : undefined;
  }

  function judge(alert: WatchedAlert, finding?: Finding): void {
    withoutValue.delete(alert);
    const isFailing = finding !== undefined && levelOf(rule, finding.value) !== 'normal';
    const check = reading.checkOf?.(finding?.owner ?? alert.facts.subject);
    // It keeps its former thing until its end is recorded. Only then can an alert about the new one begin.
    const replaced = alert.thing && whyReplaced(alert.thing, rule, check);
    if (replaced) return endAlert(alert, replaced, moment.at);
    if (alert.thing === undefined || (isFailing && alert.thing.rule !== rule))
      alert.thing = { rule, checkMs: check?.createdMs };
    if (isFailing) updateAlert(alert, rule, finding, reading, moment.at);
    const { facts, search } = alert;
    const owner = hostOrSubject(facts);
    const seen = {
      value: finding?.value,
      ageMs: finding?.series[0]?.ageMs,
      // If the host has a value, only this series of it is gone.
      isGone: finding === undefined && (reading.isGone(owner) || (rule.promql === '' && values.has(owner))),
      isExcused: mayLackRows,
      hold: isFailing ? holdOf(alert, finding) : undefined,
      arrivedUntil: isFailing ? undefined : reading.arrivedUntil?.(owner),
      unconfirmed: confirmed.has(search) || !ports.evidence.appliesTo(rule) ? undefined : search.reason,
    };
    const standing = standingOf(alert, moment);
    const verdict = verdictOf(rule, seen, standing);
    if (verdict.type === 'normal' && finding !== undefined) updateAlert(alert, rule, finding, reading, moment.at);
    if (verdict.type === 'breached' || verdict.type === 'near') alert.search = newSearch(readMs);
    const gone = verdict.type === 'gone' && whyGone(alert.thing, rule, check);
    if (gone) endAlert(alert, gone, moment.at);
    sendVerdict(alert, verdict, moment);
    if (standing.phase === 'inactive' && verdict.type === 'breached') beginEarlier(alert, seen.ageMs ?? 0);
    if (verdict.type !== 'unknown' || verdict.awaits !== 'sources') return;
    const overMs = Math.min(moment.now, standing.overMs + verdict.forMs);
    outcome.claims.push({ alert: facts, search, overMs, forMs: verdict.forMs, isGone: seen.isGone });
  }

  for (const finding of findingsOf(rule, values, series, (subject) => alertOf(subject)?.failing.marks())) {
    const { subject, owner, value } = finding;
    const type = levelOf(rule, value);
    yield type === 'normal' ? 100 : ALERT_UNITS;
    if (!ports.isActive()) return outcome;
    const isHeld = type === 'breached' && holdsOf(finding).some(({ untilMs }) => untilMs > moment.now);
    if (isHeld && alertOf(subject) === undefined && room-- <= 0) continue;
    const alert = alertOf(subject) ?? (type === 'breached' ? ports.begin(rule, subject, owner) : undefined);
    if (alert !== undefined) judge(alert, finding);
    else if (type === 'breached') outcome.problem = 'some of its alerts are not started, because too many are active';
  }
  for (const alert of withoutValue) {
    if (ports.isActive()) judge(alert);
    yield ALERT_UNITS;
  }
  return outcome;
}

/** Returns the reason why the rule fails, although its values count. @throws VedetteError */
export async function applyRule(ports: ApplyPorts, rule: Rule): Promise<string | undefined> {
  const { evidence, excuses, clock } = ports;
  const leadMs = clock.now() - clock.monotonic();
  // After a jump of the clock, an answer is about another time. An alert would get a time at which evidence.ts finds none of its sources.
  const isActive = () =>
    ports.isActive() && Math.abs(clock.now() - clock.monotonic() - leadMs) < limits.alerts.rowsLateMs;

  async function read(held: readonly Claim[]) {
    const alerted = Array.from(ports.alertsOf(rule), ({ facts }) => hostOrSubject(facts));
    const readMs = clock.now();
    const reading = await ports.readings.read(rule, new Set(alerted));
    const excuse = excuses.excuseOf(rule, reading.isPartial === true);
    const mayLackRows = rule.prometheus !== null && excuses.mayLackRows(rule, reading.isPartial === true);
    // Most evaluations end here.
    if (alerted.length === 0 && [...reading.values.values()].every((value) => levelOf(rule, value) === 'normal'))
      return { claims: [], problem: reading.problem };
    const confirmed = new Set(held.map(({ search }) => search));
    return runWork(apply({ ...ports, isActive }, rule, { reading, readMs, excuse, mayLackRows, confirmed }), clock);
  }

  const { claims, problem } = await read([]);
  // Samples may arrive during the search, so the rule is read again.
  if (claims.length > 0) for await (const confirmed of evidence.confirm(rule, claims)) await read(confirmed);
  return problem;
}
