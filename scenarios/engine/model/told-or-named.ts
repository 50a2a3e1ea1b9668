// The expectation `alerts-told`: each firing alert with a receiver is soon sent, silenced, or named in a sent message, unless a user's
// pending or silenced rule replaces it.
//
// It compares the brokers' list of alerts with the messages that have arrived, and knows nothing of inhibitions. A message names an alert
// only for as long as its own alert lasts. So a held alert must also be sent soon after its cause has ended.
import type { Json } from '../../../src/actors/api/table/json.ts';
import { createClockView } from '../../../src/streams/clock-view.ts';
import { sleep } from '../../../src/streams/sleep.ts';
import type { SentAlert } from '../run/alerts.ts';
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

function names({ holds, text }: SentAlert, { rule, hostId, labels }: Alert): boolean {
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
  const isSent = ({ id }: Alert) => sent.some((each) => each.id === id);
  const isNaming = (each: SentAlert) => names(each, alert) && active.some(({ id }) => id === each.id);
  const standIns = active.filter(({ rule }) => alert.replacedBy?.includes(rule));
  // A stand-in that is sent tells the same.
  const isReplaced = standIns.some((other) => ['pending', 'silenced'].includes(other.state) || isSent(other));
  return isSent(alert) || alert.silencedBy.length > 0 || sent.some(isNaming) || isReplaced;
}

/** `RECEIVER ID` for each alert that a receiver lacks. It checks the receiver of all alerts, and those that choose by severity alone. */
function untold({ alerts, scenario }: Facts, active: readonly Alert[]): string[] {
  const plain = Object.entries(scenario.receivers).flatMap(([name, { match, ...others }]) =>
    match?.severity && Object.keys({ ...match, ...others }).length === 1 ? { name, severity: match.severity } : [],
  );
  const isSpared = ({ heldBy, host }: Alert) => heldBy.startsWith(`host-offline/${host}/`);
  return active
    .filter(({ state }) => state === 'firing')
    .flatMap((alert) => {
      const own = plain.filter(({ severity }) => severity.includes(alert.severity) && !isSpared(alert));
      const to = alert.ruleNow?.to ?? [];
      return ['scenario', ...own.map(({ name }) => name)]
        .filter((name) => to.length === 0 || to.includes(name))
        .filter((name) => !isTold(alert, active, alerts?.messages.get(name)?.flat() ?? []))
        .map((name) => `${name} of ${alert.id}`);
    });
}

/** Call it when all faults are healed. */
export async function alertsTold(facts: Facts): Promise<Finding> {
  const clock = createClockView(facts.stage.clock);
  const held = new Set<string>();
  /** The seconds for which each has been lacking. */
  let lacking = new Map<string, number>();
  for (let second = 0; second < WATCHED_S || (lacking.size > 0 && second < 3 * SOON_S); second++) {
    await sleep(clock, 1_000);
    const list = await askAlerts(facts.stage);
    if (list === null) continue;
    for (const { id, heldBy } of list.alerts) if (heldBy !== '') held.add(id);
    const before = lacking;
    // What begins to lack later is not followed, because alerts that come and go would never let the run end.
    const now = untold(facts, list.alerts).filter((key) => second < WATCHED_S || before.has(key));
    lacking = new Map(now.map((key) => [key, (before.get(key) ?? 0) + 1]));
    const [late] = [...lacking].find(([, seconds]) => seconds >= SOON_S) ?? [];
    if (late !== undefined) return missed(`hidden alert: for ${SOON_S} s, no message has told ${late}`);
  }
  return met(`each firing alert was sent, silenced or named; ${counted(held.size, 'alert')} held back`);
}
