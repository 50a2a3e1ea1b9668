// Expectations about the alerts that receivers got (alerts.ts).
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { instanceName } from '../../../src/core/base/instances.ts';
import { membersOf } from '../../../src/core/alerts/on-call/rotation.ts';
import { routeOf } from '../../../src/core/alerts/send/routing.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { durationOf, MINUTE_MS } from '../../../src/core/base/text/units.ts';
import type { ExpectationOf } from '../format/expectations.ts';
import { findReceiver } from '../format/alerts.ts';
import type { Scenario } from '../format/scenario.ts';
import type { Notification } from './alerts.ts';
import { beginOf, counted, type Facts, type Finding, inWords, met, missed } from './facts.ts';
import { isAbout, parseAlertName, whyNotTold } from './why-not-told.ts';

/** The name that a rule has in a file of Prometheus. */
const fileNameOf = ({ scenario }: Facts, rule: string): string =>
  (scenario.rules[rule] as Json<'NewRule'> | undefined)?.prometheus?.name ?? rule;

/** The notifications of `RULE/HOST` or `RULE`. A name that several rules of Prometheus share stands for just one of them. */
function named(facts: Facts, all: readonly Notification[], name: string): Notification[] {
  const wanted = parseAlertName(name);
  const about = all.filter(({ host }) => isAbout(wanted.host, host));
  const first =
    about.find(({ rule }) => rule === wanted.rule) ?? about.find(({ rule }) => fileNameOf(facts, rule) === wanted.rule);
  return about.filter(({ rule }) => rule === first?.rule);
}

/** A list of notifications for each receiver that counts: the run's own, or else all of the user's, without their reminders. */
function listsOf({ alerts }: Facts): (readonly Notification[])[] {
  const own = alerts?.byReceiver.get('scenario');
  return own
    ? [own]
    : [...(alerts?.byReceiver.values() ?? [])].map((list) => list.filter(({ occasion }) => occasion === null));
}

const inOrder = (lists: readonly (readonly Notification[])[]): Notification[] =>
  lists.flat().sort((a, b) => a.at - b.at);

/** The least time between two messages about one alert; 0 if there is only one. A new shift brings one, too. */
function leastRepeatOf(receivers: Scenario['receivers'], name: string): Millis {
  const spans = Object.entries(receivers).flatMap(([other, routing]) => {
    const { rotation } = routing;
    if (other !== name && !(rotation && membersOf(rotation).includes(name))) return [];
    return [routeOf(routing).repeatMs, durationOf(rotation?.shift ?? '') ?? 0, routing.during ? MINUTE_MS : 0];
  });
  return spans.some(Boolean) ? Math.min(...spans.filter(Boolean)) : 0;
}

export async function told(facts: Facts, expected: ExpectationOf<'told'>): Promise<Finding> {
  const { alerts, times, messages, notBeforeMs, after } = expected;
  const receiver = findReceiver(facts.scenario.receivers, expected.receiver) ?? '';
  const count = facts.alerts?.messages.get(receiver)?.length ?? 0;
  const begin = beginOf(facts, after);
  const all = facts.alerts?.byReceiver.get(receiver) ?? [];
  const nameOf = ({ rule, host }: Notification): string => `${rule}/${instanceName(host)}`;
  const repeatMs = leastRepeatOf(facts.scenario.receivers, receiver);
  // A message may take a second longer on its way than the next one.
  const leastGapMs = repeatMs === 0 ? Number.POSITIVE_INFINITY : repeatMs * (1 - limits.alerts.reminderSlack) - 1_000;
  const early = all.find(
    (one, at) =>
      one.occasion !== 'update' &&
      all.slice(0, at).some((other) => other.alert === one.alert && one.at - other.at < leastGapMs),
  );
  if (early !== undefined)
    return missed(`${receiver} got ${nameOf(early)} again, although no reminder was due`, early.at);
  const since = all.filter(({ at }) => at >= begin);
  const timesOf = (name: string) => named(facts, since, name).map(({ at }) => at - begin);
  const wanted = new Set(alerts.flatMap((name) => named(facts, since, name)));
  const lines = [...new Set([...alerts, ...since.filter((each) => !wanted.has(each)).map(nameOf)])].map((name) =>
    timesOf(name).length === 0 ? `never got ${name}` : `got ${name} after ${timesOf(name).map(inWords).join(', ')}`,
  );
  if (messages !== null) lines.push(`that took ${counted(count, 'message')}`);
  const wrong = since.find((each) => !wanted.has(each) || each.at - begin < notBeforeMs);
  const evidence = [`${expected.receiver} ${lines.join('; ') || 'got nothing'}`];
  for (const name of alerts)
    if (timesOf(name).length === 0) evidence.push(...(await whyNotTold(facts, name, receiver)));
  const isMet = (messages ?? count) === count && !wrong && alerts.every((name) => timesOf(name).length >= times);
  return { isMet, evidence: evidence.join('\n'), at: wrong?.at };
}

export async function alertOnce(
  facts: Facts,
  { rule, withinMs, after }: ExpectationOf<'alert-once'>,
): Promise<Finding> {
  const begin = beginOf(facts, after);
  const isMeant = (each: Notification) =>
    each.at >= begin && ['', each.rule, fileNameOf(facts, each.rule)].includes(rule);
  const lists = listsOf(facts).map((list) => list.filter(isMeant));
  const [first] = inOrder(lists);
  const isOwn = facts.alerts?.byReceiver.has('scenario') === true;
  if (first === undefined) {
    const why = rule === '' ? [] : await whyNotTold(facts, rule, isOwn ? 'scenario' : null);
    return missed([`no receiver was notified of ${rule === '' ? 'an alert' : `the alert ${rule}`}`, ...why].join('\n'));
  }
  const notified = lists.find((list) => list.includes(first)) ?? [];
  const repeated = notified.find(
    (one, at) => notified.findIndex(({ text, host }) => text === one.text && host === one.host) !== at,
  );
  if (repeated !== undefined) {
    const times = notified.filter(({ text }) => text === repeated.text).length;
    return missed(`"${repeated.text}" was sent ${times} times`, repeated.at);
  }
  const tookMs = first.at - begin;
  const evidence = `"${first.text}" was sent after ${inWords(tookMs)}${notified.length === 1 ? '' : `, and ${counted(notified.length - 1, 'other alert')}`}`;
  return withinMs === null || tookMs <= withinMs ? met(evidence) : missed(evidence);
}

export function onlyAlerts(facts: Facts, { rules }: ExpectationOf<'only-alerts'>): Finding {
  const notified = inOrder(listsOf(facts));
  const others = notified.filter(({ rule }) => !rules.includes(rule) && !rules.includes(fileNameOf(facts, rule)));
  if (others.length === 0) return met(`${counted(notified.length, 'alert')} fired, and none of another rule`);
  return missed(others.map(({ rule, text }) => `${rule} fired: "${text}"`).join('\n'), others[0]?.at);
}
