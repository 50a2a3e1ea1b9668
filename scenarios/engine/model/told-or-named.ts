// The expectation `alerts-told`: each firing alert with a receiver is soon sent, silenced, or named in a sent message, unless a user's
// pending or silenced rule replaces it.
//
// It compares the brokers' list of alerts with the messages that have arrived at each receiver, and knows nothing of what holds which alert.
// A message names an alert only for as long as its own alert lasts. So a held alert must also be sent soon after its cause has ended.
// That time counts from the last message that has named it, which may be the one about the end of the cause.
import type { Json } from '../../../src/actors/api/table/json.ts';
import { isFromInhibitRules } from '../../../src/core/alerts/alertmanager/inhibit-rules.ts';
import { isMuted, parseRouteTree, routesFor, TREE_NAME } from '../../../src/core/alerts/alertmanager/route-tree.ts';
import { isDuring } from '../../../src/core/alerts/on-call/hours.ts';
import { membersOf, turnAt } from '../../../src/core/alerts/on-call/rotation.ts';
import { routeOf } from '../../../src/core/alerts/routing.ts';
import type { Millis } from '../../../src/core/ids.ts';
import { createClockView } from '../../../src/streams/clock-view.ts';
import { sleep } from '../../../src/streams/sleep.ts';
import type { Scenario } from '../format/scenario.ts';
import { managerId, type SentAlert } from '../run/alerts.ts';
import { counted, type Facts, type Finding, met, missed } from '../run/facts.ts';
import type { Stage } from '../run/stage.ts';

type Alert = Json<'Alert'>;

/** The brokers are watched for at least this many seconds after the faults. */
const WATCHED_S = 45;
/** A minute until an update, the longest gathering, and some rounds. */
const SOON_S = 100;

/** The alerts from the first broker whose list is up to date; null if there is none. */
export async function askAlerts({ brokers, fetchJson }: Stage): Promise<Json<'AlertList'> | null> {
  for (const { http } of brokers) {
    const answer = await fetchJson(http, '/api/v1/alerts').catch(() => null);
    const list = answer?.status === 200 ? (answer.body as Json<'AlertList'>) : null;
    if (list?.complete === true) return list;
  }
  return null;
}

const hasId = ({ id }: SentAlert, alert: Alert): boolean =>
  id === alert.id || id === managerId(alert.rule, alert.labels['check'], alert.firedMs);

function names({ holds, heldText, text }: SentAlert, alert: Alert): boolean {
  const { rule, hostId, labels } = alert;
  if (heldText !== undefined)
    return [alert.text, hostId === 'cluster' ? rule : hostId].some((word) => heldText.includes(word));
  const places = ['systemd.unit.name', 'container.name'].flatMap((label) => labels[label] ?? []);
  const things = [`${'check' in labels ? 'check' : 'host'} ${hostId}`, `service ${labels['job']}`];
  return (
    holds?.alerts.some((held) => held.rule === rule && held.host === hostId) === true ||
    holds?.things.some((thing) => things.includes(thing) || places.some((name) => thing.endsWith(` ${name}`))) ===
      true ||
    places.some((name) => text.includes(name))
  );
}

/** @param sent the firing alerts in the messages to one receiver. */
function isTold(alert: Alert, active: readonly Alert[], sent: readonly SentAlert[]): boolean {
  const isSent = (one: Alert) => sent.some((each) => hasId(each, one));
  const isNaming = (each: SentAlert) => names(each, alert) && active.some((one) => hasId(each, one));
  const standIns = active.filter(({ rule }) => alert.replacedBy?.includes(rule));
  // A stand-in that is sent tells the same.
  const isReplaced = standIns.some((other) => ['pending', 'silenced'].includes(other.state) || isSent(other));
  return isSent(alert) || alert.silencedBy.length > 0 || sent.some(isNaming) || isReplaced;
}

/** Returns who must get the alert now because of this receiver. Those that choose by more than the severity are not judged. */
function owedBy(name: string, alert: Alert, { receivers, routes, inhibitions }: Scenario, now: Millis): string[] {
  const { match, during, after, rotation, alertmanager, fallback } = receivers[name] ?? {};
  const { severity = [alert.severity], ...others } = match ?? {};
  const isMember = Object.values(receivers).some((other) => other.rotation && membersOf(other.rotation).includes(name));
  if (fallback || isMember || Object.keys(others).length > 0) return [];
  if (!severity.includes(alert.severity) || !isDuring(during, now)) return [];
  if ((during ?? after ?? rotation) && alert.acknowledged !== null) return [];
  // An offline host spares the receivers of its less urgent alerts.
  if (alert.heldBy.startsWith(`host-offline/${alert.host}/`)) return [];
  if (rotation !== undefined) {
    const { receiver = '' } = turnAt(rotation, now, (member) => member in receivers);
    return receiver in receivers && Object.keys(receivers[receiver] ?? {}).length === 0 ? [receiver] : [];
  }
  if (alertmanager === undefined) return [name];
  // The source of `inhibit_rules` goes only where the routes send it.
  if (!routes[TREE_NAME] || (alert.heldBy !== '' && Object.keys(inhibitions).some(isFromInhibitRules))) return [];
  // The alert of a rule of Prometheus has only its own labels, and so may have no severity.
  const labels =
    'alertname' in alert.labels ? alert.labels : { ...alert.labels, alertname: alert.rule, severity: alert.severity };
  const own = routesFor(parseRouteTree(routes[TREE_NAME]).root, labels);
  return own.some((route) => route.receiver === alertmanager.receiver && !isMuted(route, now)) ? [name] : [];
}

/** An alert that a receiver lacks. */
interface Lack {
  /** `RECEIVER of ID` */
  readonly key: string;
  /** The seconds for which the receiver may lack it. */
  readonly most: number;
  /** The number of alerts that have named it to the receiver. */
  readonly namings: number;
}

function untold({ alerts, scenario, stage }: Facts, active: readonly Alert[]): Lack[] {
  const now = stage.clock.now();
  return active
    .filter(({ state }) => state === 'firing')
    .flatMap((alert) =>
      ['scenario', ...Object.keys(scenario.receivers)]
        .filter((name) => !alert.ruleNow?.to?.length || alert.ruleNow.to.includes(name))
        .flatMap((name) =>
          (name === 'scenario' ? [name] : owedBy(name, alert, scenario, now))
            .filter((told) => !isTold(alert, active, alerts?.messages.get(told)?.flat() ?? []))
            .map((told) => ({
              key: `${told} of ${alert.id}`,
              most: SOON_S + routeOf(scenario.receivers[name] ?? {}).afterMs / 1_000,
              namings: alerts?.arrived.get(told)?.filter((each) => names(each, alert)).length ?? 0,
            })),
        ),
    );
}

/** Call it when all faults are healed. */
export async function alertsTold(facts: Facts): Promise<Finding> {
  const clock = createClockView(facts.stage.clock);
  const held = new Set<string>();
  /** The seconds for which each has been lacking. */
  let lacking = new Map<string, { readonly seconds: number; readonly namings: number }>();
  for (let second = 0; second < WATCHED_S || (lacking.size > 0 && second < 3 * SOON_S); second++) {
    await sleep(clock, 1_000);
    const list = await askAlerts(facts.stage);
    if (list === null) continue;
    for (const { id, heldBy } of list.alerts) if (heldBy !== '') held.add(id);
    const before = lacking;
    // What begins to lack later is not followed, because alerts that come and go would never let the run end.
    const now = untold(facts, list.alerts).filter(({ key }) => second < WATCHED_S || before.has(key));
    lacking = new Map();
    for (const { key, most, namings } of now) {
      const last = before.get(key);
      const seconds = last?.namings === namings ? last.seconds + 1 : 1;
      if (seconds >= most) return missed(`hidden alert: for ${most} s, no message has told ${key}`);
      lacking.set(key, { seconds, namings });
    }
  }
  return met(`each firing alert was sent, silenced or named; ${counted(held.size, 'alert')} held back`);
}
