// The receivers of alerts during a run. One checks that each notification arrives once; the other can be crashed. A scenario
// may add its own receivers and rules.
import type { Json } from '../../../src/actors/api/table/json.ts';
import type { Millis } from '../../../src/core/ids.ts';
import { builtInAlerts } from '../../../src/core/alerts/built-in.ts';
import { membersOf } from '../../../src/core/alerts/on-call/rotation.ts';
import { routeOf } from '../../../src/core/alerts/routing.ts';
import { cached } from '../../../src/core/cached.ts';
import { didYouMean } from '../../../src/core/did-you-mean.ts';
import { describeError, VedetteError } from '../../../src/core/errors.ts';
import { limits } from '../../../src/core/limits.ts';
import { durationOf, MINUTE_MS } from '../../../src/core/units.ts';
import { repeat } from '../../../src/streams/repeat.ts';
import type { ExpectationOf } from '../format/expectations.ts';
import type { Scenario } from '../format/scenario.ts';
import { beginOf, counted, type Facts, type Finding, inWords, met, missed } from './facts.ts';
import type { Effect, Stage } from './stage.ts';

/** An alert in the body of a webhook (docs/receivers.md). */
export interface SentAlert {
  readonly id: string;
  readonly rule: string;
  readonly host: string;
  readonly state: string;
  readonly text: string;
  readonly occasion: string | null;
  readonly holds?: {
    readonly alerts: readonly Pick<SentAlert, 'rule' | 'host' | 'text'>[];
    readonly things: readonly string[];
  };
  /** Takes the place of `holds` in Alertmanager's JSON. */
  readonly heldText?: string | undefined;
}

export interface Arrival extends SentAlert {
  /** By the stage's monotonic clock. */
  readonly at: Millis;
}

/** The brokers' alerts at one moment: `at` by the stage's monotonic clock, and `now` since 1970. */
export interface Look extends Pick<Json<'AlertList'>, 'alerts' | 'past'> {
  readonly at: Millis;
  readonly now: Millis;
}

export const LOOK_MS = 15_000;

/** The alerts from the first broker whose list is up to date; null if there is none. */
export async function lookAtAlerts({ brokers, fetchJson, clock }: Stage): Promise<Look | null> {
  for (const { http } of brokers) {
    const answer = await fetchJson(http, '/api/v1/alerts').catch(() => null);
    const list = answer?.status === 200 ? (answer.body as Json<'AlertList'>) : null;
    if (list?.complete === true) return { ...list, at: clock.monotonic(), now: clock.now() };
  }
  return null;
}

interface ManagerAlert {
  readonly status: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly startsAt: string;
}

/** Alertmanager's JSON has no ids. */
export const managerId = (rule: string, check: string | undefined, firedMs: Millis): string =>
  `${rule}/${check ?? ''}/${firedMs}`;

/** @param known the alerts that the receiver has got. Each message of a group repeats them. */
function fromManager(
  { status, labels, annotations, startsAt }: ManagerAlert,
  known: readonly Notification[],
): SentAlert {
  const { alertname: rule = '', check, instance } = labels;
  const id = managerId(rule, check, Date.parse(startsAt));
  return {
    id,
    rule,
    host: check ?? instance ?? 'cluster',
    state: status,
    text: annotations['summary'] ?? '',
    occasion: known.some(({ alert }) => alert === id) ? 'update' : null,
    heldText: annotations['holds_back'],
  };
}

export interface Notification {
  readonly at: Millis;
  readonly alert: string;
  readonly rule: string;
  readonly host: string;
  readonly text: string;
}

export interface AlertReceivers {
  /** The notifications of firing alerts that the first receiver got. */
  readonly notified: readonly Notification[];
  /** The same for each receiver of the scenario. */
  readonly byReceiver: ReadonlyMap<string, readonly Notification[]>;
  /** The firing alerts in each message, by receiver. The first one is called `scenario`. */
  readonly messages: ReadonlyMap<string, readonly (readonly SentAlert[])[]>;
  /** The alerts of all messages, also those that have ended, by receiver and in the order of their arrival. */
  readonly arrived: ReadonlyMap<string, readonly Arrival[]>;
  /** Empty unless the scenario expects `alerts-told`. */
  readonly looks: readonly Look[];
  /** The second receiver accepts no messages until this is healed. */
  crash(): Effect;
  stop(): void;
}

export const usesAlerts = ({ expect, rules, receivers }: Scenario): boolean =>
  Object.keys({ ...rules, ...receivers }).length > 0 ||
  expect.some((each) => ['alert-once', 'only-alerts', 'alerts-told'].includes(each.expect));

/** @throws VedetteError if the cluster does not accept the receivers or rules. */
export async function receiveAlerts(stage: Stage, scenario: Scenario): Promise<AlertReceivers> {
  const notified: Notification[] = [];
  const byReceiver = new Map<string, Notification[]>();
  const messages = new Map<string, SentAlert[][]>();
  const arrived = new Map<string, Arrival[]>();
  const looks: Look[] = [];
  const closes: (() => void)[] = [];
  const { clock, brokers, fetchJson } = stage;
  let isDown = false;
  let refused = 0;

  function takeInto(name: string, list: Notification[]): (body: string) => boolean {
    const seen = new Set<string>();
    return (body) => {
      const { id, alerts } = JSON.parse(body) as { id?: string; alerts: (SentAlert | ManagerAlert)[] };
      // If a broker dies while it sends a message, the message may be repeated. It has the same id, so the receiver recognises it.
      if (id !== undefined && seen.has(id)) return true;
      seen.add(id ?? '');
      const all = alerts.map((alert) => ('id' in alert ? alert : fromManager(alert, list)));
      cached(arrived, name, () => []).push(...all.map((alert) => ({ ...alert, at: clock.monotonic() })));
      const firing = all.filter(({ state }) => state === 'firing');
      if (firing.length > 0) cached(messages, name, () => []).push(firing);
      for (const { id: alert, rule, host, occasion, text } of firing)
        if (occasion !== 'update') list.push({ at: clock.monotonic(), alert, rule, host, text });
      return true;
    };
  }

  function takeUnlessDown(): boolean {
    if (isDown) refused++;
    return !isDown;
  }

  async function put(
    what: 'rule' | 'receiver' | 'route' | 'inhibition' | 'silence',
    name: string,
    document: object,
  ): Promise<void> {
    const path = `/api/v1/${what === 'silence' ? '' : 'alerts/'}${what}s/${name}`;
    const http = brokers[0]?.http ?? '';
    const { status, body } = await fetchJson(http, path, { method: 'PUT', body: document });
    if (status >= 300)
      throw new VedetteError('FAILED_PRECONDITION', `the ${what} ${name} is refused: ${JSON.stringify(body)}`);
    closes.push(() => void fetchJson(http, path, { method: 'DELETE', body: undefined }).catch(() => {}));
  }

  async function open(name: string, accept: (body: string) => boolean, fields: object = {}): Promise<void> {
    const { url, close } = await stage.openWebhook(accept);
    closes.push(close);
    await put('receiver', name, { ...fields, url });
  }

  const stop = () => closes.forEach((close) => close());
  try {
    await open('scenario', takeInto('scenario', notified));
    await open('scenario-2', takeUnlessDown);
    // With version 0, nothing of a cluster that is in use is replaced.
    for (const [name, routing] of Object.entries(scenario.receivers)) {
      const list: Notification[] = [];
      byReceiver.set(name, list);
      if (routing.rotation === undefined) await open(name, takeInto(name, list), { ...routing, version: 0 });
      else await put('receiver', name, { ...routing, version: 0 });
    }
    for (const what of ['route', 'inhibition', 'silence', 'rule'] as const)
      for (const [name, body] of Object.entries(scenario[`${what}s`])) await put(what, name, { ...body, version: 0 });
  } catch (error) {
    stop();
    throw error;
  }
  if (scenario.forMs > LOOK_MS && scenario.expect.some(({ expect }) => expect === 'alerts-told')) {
    const looking = repeat(clock, LOOK_MS, () => void lookAtAlerts(stage).then((look) => look && looks.push(look)));
    closes.push(() => looking.cancel());
  }

  return {
    looks,
    notified,
    byReceiver,
    messages,
    arrived,
    crash() {
      isDown = true;
      return {
        touched: () => Math.min(refused, 1),
        heal() {
          isDown = false;
        },
      };
    },
    stop,
  };
}

/** Acknowledges the alerts of a rule about some hosts, or all without any, at the first broker that does it. @throws Error if none does. */
export async function acknowledge(stage: Stage, rule: string, hosts: readonly string[]): Promise<Effect> {
  let reason = 'no broker answers';
  for (const { http } of stage.brokers) {
    try {
      const { alerts } = (await stage.fetchJson(http, '/api/v1/alerts')).body as Json<'AlertList'>;
      const meant = alerts.filter(
        (alert) => alert.rule === rule && (hosts.length === 0 ? alert.firedMs > 0 : hosts.includes(alert.hostId)),
      );
      if (meant.length === 0) throw new Error(`${rule} has no alert about ${hosts.join(', ') || 'anything'}`);
      for (const { id } of meant) {
        const change = { method: 'POST', body: { id, by: 'the scenario' } } as const;
        const { status, body } = await stage.fetchJson(http, '/api/v1/alerts/acknowledge', change);
        if (status >= 300) throw new Error(JSON.stringify(body));
      }
      return { touched: () => meant.length, heal() {} };
    } catch (error) {
      reason = describeError(error);
    }
  }
  throw new Error(reason);
}

/** The least time between two messages about one alert; 0 if there is only one. A new shift brings one, too. */
function leastRepeatOf(receivers: Scenario['receivers'], name: string): Millis {
  const spans = Object.entries(receivers).flatMap(([other, routing]) => {
    const { rotation } = routing;
    if (other !== name && !(rotation && membersOf(rotation).includes(name))) return [];
    return [routeOf(routing).repeatMs, durationOf(rotation?.shift ?? '') ?? 0, routing.during ? MINUTE_MS : 0];
  });
  return spans.some(Boolean) ? Math.min(...spans.filter(Boolean)) : 0;
}

export function told(facts: Facts, expected: ExpectationOf<'told'>): Finding {
  const { receiver, alerts, times, messages, notBeforeMs, after } = expected;
  const count = facts.alerts?.messages.get(receiver)?.length ?? 0;
  const begin = beginOf(facts, after);
  const all = facts.alerts?.byReceiver.get(receiver) ?? [];
  const nameOf = ({ rule, host }: Notification): string => `${rule}/${host}`;
  const repeatMs = leastRepeatOf(facts.scenario.receivers, receiver);
  // A message may take a second longer on its way than the next one.
  const leastGapMs = repeatMs === 0 ? Number.POSITIVE_INFINITY : repeatMs * (1 - limits.alerts.reminderSlack) - 1_000;
  const early = all.find((one, at) =>
    all.slice(0, at).some((other) => other.alert === one.alert && one.at - other.at < leastGapMs),
  );
  if (early !== undefined) return missed(`${receiver} got ${nameOf(early)} again, although no reminder was due`);
  const since = all.filter(({ at }) => at >= begin);
  const timesOf = (name: string) => since.filter((each) => nameOf(each) === name).map(({ at }) => at - begin);
  const lines = [...new Set([...alerts, ...since.map(nameOf)])].map((name) =>
    timesOf(name).length === 0 ? `never got ${name}` : `got ${name} after ${timesOf(name).map(inWords).join(', ')}`,
  );
  if (messages !== null) lines.push(`that took ${counted(count, 'message')}`);
  const isMet =
    (messages ?? count) === count &&
    since.every((each) => alerts.includes(nameOf(each)) && each.at - begin >= notBeforeMs) &&
    alerts.every((name) => timesOf(name).length >= times);
  return { isMet, evidence: `${receiver} ${lines.join('; ') || 'got nothing'}` };
}

export function alertOnce(
  { alerts, marks, from }: Facts,
  { rule, withinMs, after }: ExpectationOf<'alert-once'>,
): Finding {
  const begin = marks.get(after)?.from ?? from;
  const notified = (alerts?.notified ?? []).filter(
    (notification) => notification.at >= begin && (rule === '' || notification.rule === rule),
  );
  const [first] = notified;
  if (first === undefined) {
    const what = rule === '' ? 'an alert' : `the alert ${rule}`;
    // The cluster of --attach may have rules of its own.
    const hint = rule === '' || builtInAlerts.includes(rule) ? '' : didYouMean(rule, builtInAlerts, '');
    return missed(`no receiver was notified of ${what}${hint}`);
  }
  const repeated = notified.find(
    (notification, at) => notified.findIndex(({ text }) => text === notification.text) !== at,
  );
  if (repeated !== undefined) {
    const times = notified.filter(({ text }) => text === repeated.text).length;
    return missed(`"${repeated.text}" was sent ${times} times`);
  }
  const tookMs = first.at - begin;
  const evidence = `"${first.text}" was sent after ${inWords(tookMs)}${notified.length === 1 ? '' : `, and ${counted(notified.length - 1, 'other alert')}`}`;
  return withinMs === null || tookMs <= withinMs ? met(evidence) : missed(evidence);
}

export function onlyAlerts({ alerts }: Facts, { rules }: ExpectationOf<'only-alerts'>): Finding {
  const notified = alerts?.notified ?? [];
  const others = notified.filter(({ rule }) => !rules.includes(rule));
  if (others.length === 0) return met(`${counted(notified.length, 'alert')} fired, and none of another rule`);
  return missed(others.map(({ rule, text }) => `${rule} fired: "${text}"`).join('\n'));
}
