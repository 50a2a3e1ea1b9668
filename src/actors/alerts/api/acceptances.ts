// "This is normal": accepts what an alert is about, and lists and undoes acceptances. read/parts.ts applies them.
import { activeAlert, type AgreedAlert, alertToProto, hostOrSubject } from '../../../core/alerts/alert-log.ts';
import {
  type Acceptance,
  acceptanceKey,
  OTHER_PART,
  ownerOfParts,
  type Part,
  unaccepted,
  withParts,
} from '../../../core/alerts/judge/acceptance.ts';
import { linkMark } from '../../../core/alerts/messages/link-mark.ts';
import { isCritical } from '../../../core/base/severity.ts';
import { watchesOffline } from '../../../core/alerts/send/stand-ins.ts';
import { isBuiltInMetric } from '../../../core/alerts/rules/built-in.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { SHARD_MISSING } from '../../../core/alerts/judge/verdict.ts';
import { failedPrecondition, hasCode, unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { Alerts } from '../alerts.ts';
import type { AlertContext } from '../context.ts';
import { slowPart } from '../read/check-readings.ts';
import { sampledParts } from '../read/parts.ts';
import { seriesAt } from '../read/promql-values.ts';
import { lastRange } from '../read/rule-samples.ts';
import { findAlert } from './active-alerts.ts';

const { rowsLateMs } = limits.alerts;
const { levelMs } = limits.alerts.acceptances;

const SILENCE = 'For a time, use "vedette alerts silence"';
const CHANGE_RULE = 'For good, change its rule or switch that off';

function refusal(problem: string): VedetteError {
  return failedPrecondition('id', `this alert cannot be accepted as normal: ${problem}`);
}

function whyNever({ rule: name, host }: AgreedAlert, rule: Rule | undefined): string {
  if (rule === undefined) return `its rule ${name} was deleted`;
  if (watchesOffline(rule))
    return `nothing of an offline host is watched. ${SILENCE}. If it is gone, use "vedette hosts delete ${host}"`;
  return `${name} cannot tell this problem from the next one. ${SILENCE}. ${CHANGE_RULE}. If what it watches is gone on purpose, use "vedette alerts end"`;
}

function whyNoParts({ state }: AgreedAlert, { about }: Rule): string {
  const reasons = [
    ...(about === 'unit' ? ['Only a job can be normal when it fails: a oneshot unit, or one that a timer starts'] : []),
    ...(state === 'ended' ? ['If its samples are gone, accept the next such alert'] : []),
  ];
  return `no samples say what exactly is wrong. ${reasons.join('. ')}. ${SILENCE}`;
}

/** The parts of an active alert are those that are wrong now. Each has its highest level of the last minutes. */
async function partsOfSeries({ pool, clock }: AlertContext, alert: AgreedAlert, rule: Rule, endMs: Millis) {
  const owner = ownerOfParts(alert.subject);
  const startMs = Math.max(alert.beganMs - rowsLateMs, endMs - levelMs);
  const highest = await sampledParts(pool, rule, [alert.host], 'max', { startMs, endMs, stepMs: 0 });
  const lately = highest.get(owner) ?? [];
  if (alert.state === 'ended') return lately;
  const last = await sampledParts(pool, rule, [alert.host], 'last', lastRange(clock, rule.windowMs));
  const present = lately.filter(({ part }) => last.get(owner)?.some((one) => one.part === part));
  return present.length > 0 ? present : lately;
}

/** The level is that of the longest run that has worked. A failed run may have waited for its timeout. */
async function partsOfCheck(
  { promql, checks }: AlertContext,
  { subject }: AgreedAlert,
  endMs: Millis,
): Promise<Part[]> {
  const check = checks().get(subject)?.check;
  if (check?.kind !== 'service') throw refusal(`the check ${subject} was deleted`);
  const label = `{check=${JSON.stringify(subject)}}`;
  // Three quick runs end the alert.
  const spanMs = levelMs + 4 * check.everyMs;
  const stepMs = Math.min(check.everyMs, 60_000);
  const query = `max(max_over_time((check_duration_seconds${label} and check_up${label} == 1)[${spanMs}ms:${stepMs}ms]))`;
  const { series, complete } = await seriesAt(promql, query, Math.floor(endMs));
  if (!complete) throw unavailable(SHARD_MISSING);
  return series.map(({ values }) => slowPart(values[0] ?? 0));
}

const answerOf = (id: string, one: Acceptance): Json<'Acceptance'> => ({
  id,
  rule: one.rule,
  hostId: hostOrSubject(one),
  what: one.what,
  labels: one.labels,
  parts: [...one.parts],
  alert: one.alert,
  by: one.by,
  atMs: one.atMs,
});

/** Shares of a site's requests. One path that a program polls may have most of them. */
const MOST = 0.5;
const NEARLY_ALL = 0.9;

export function createAcceptances(ports: AlertContext): Alerts['acceptances'] {
  const { clock, state } = ports;
  const store = ports.stores.acceptances;
  const list = () => Array.from(store.all(), ([id, one]) => answerOf(id, one)).sort((a, b) => b.atMs - a.atMs);

  /** Returns only parts that no other acceptance covers, so that each can be undone by itself. @throws VedetteError */
  async function whatToAccept(alert: AgreedAlert): Promise<Pick<Acceptance, 'parts' | 'what'>> {
    const rule = ports.rules().get(alert.rule);
    if (!rule?.parts) throw refusal(whyNever(alert, rule));
    const isOfCheck = isBuiltInMetric(rule.metric);
    if (!isOfCheck && alert.subject === alert.host)
      throw refusal(`it stands for all of ${alert.host}. That needs a current agent, and "each: series" in its rule`);
    const endMs = alert.state === 'ended' ? alert.sinceMs : clock.now();
    const all = await (isOfCheck ? partsOfCheck(ports, alert, endMs) : partsOfSeries(ports, alert, rule, endMs));
    if (all.length === 0) throw refusal(whyNoParts(alert, rule));
    // A small site has so few paths that all of them can be parts.
    const isWholeSite =
      rule.about === 'site' && isCritical(alert) && alert.value >= (all.length > 1 ? MOST : NEARLY_ALL);
    if (isWholeSite || all.some(({ part }) => part === OTHER_PART))
      throw refusal(`many things are wrong at once, so the next outage would pass for normal. ${SILENCE}`);
    const earlier = [...store.all().values()].filter((one) => acceptanceKey(one) === acceptanceKey(alert));
    const parts = unaccepted(all, earlier);
    if (parts.length === 0)
      throw refusal('all that is wrong now is accepted already; "vedette alerts accepted" lists it');
    return { parts, what: withParts(alert.textNow ?? alert.text, parts) };
  }

  async function save(alert: AgreedAlert, id: string, by: string): Promise<Json<'Acceptance'>> {
    const { rule, subject, host, labels } = alert;
    const acceptance = {
      rule,
      subject,
      host,
      labels,
      alert: id,
      by,
      atMs: clock.now(),
      ...(await whatToAccept(alert)),
    };
    // The name follows from the alert, so two requests at once cannot store it twice.
    let name = linkMark(id);
    while ((store.all().get(name)?.alert ?? id) !== id) name = linkMark(name);
    await store.write(name, acceptance);
    return answerOf(name, acceptance);
  }

  return {
    list,
    remove: store.remove,
    async acceptable(id) {
      const alert = findAlert(state, id);
      try {
        return { id, acceptable: true, what: (await whatToAccept(alert)).what };
      } catch (error) {
        if (!hasCode(error, 'FAILED_PRECONDITION')) throw error;
        return { id, acceptable: false, why: error.message };
      }
    },
    async accept(id, by) {
      await ports.caughtUp();
      // A request is repeated if its answer was lost.
      const answer = list().find(({ alert }) => alert === id) ?? (await save(findAlert(state, id), id, by));
      await ports.caughtUp();
      const active = activeAlert(state.alerts, id);
      if (active === undefined) return answer;
      const endNote = `${answer.by} has accepted this as normal`;
      const ended = alertToProto({ ...active, state: 'ended', sinceMs: clock.now(), endNote });
      await ports.change({ alertsChanged: { alerts: [ended] } });
      return answer;
    },
  };
}
