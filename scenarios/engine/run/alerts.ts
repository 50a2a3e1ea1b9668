// The receivers of alerts during a run. One checks that each notification arrives once; the other can be crashed. A scenario
// may add its own receivers and rules.
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { cached } from '../../../src/core/base/cached.ts';
import { describeError, VedetteError } from '../../../src/core/base/errors.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import { findReceiver } from '../format/alerts.ts';
import type { Scenario } from '../format/scenario.ts';
import { targetsOf } from '../format/steps.ts';
import type { Effect, Stage, WebhookStatus } from './stage.ts';

/** An alert in the body of a webhook (docs/receivers.md). */
export interface SentAlert {
  readonly id: string;
  readonly rule: string;
  readonly host: string;
  readonly state: string;
  /** A rule of Prometheus may give Alertmanager's JSON none. */
  readonly severity: string | undefined;
  readonly text: string;
  readonly occasion: string | null;
  readonly holds?: {
    readonly alerts: readonly Pick<SentAlert, 'rule' | 'host' | 'text' | 'severity'>[];
    readonly things: readonly string[];
  };
  /** Takes the place of `holds` in Alertmanager's JSON. */
  readonly heldText?: string | undefined;
  /** Only in Alertmanager's JSON, where alerts that fire at once differ in nothing else. */
  readonly managerLabels?: ManagerAlert['labels'];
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
  /** An Alertmanager gets no status, but an end in the future. */
  readonly status?: string;
  readonly endsAt: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly startsAt: string;
}

interface Body {
  readonly id?: string;
  readonly groupKey?: string;
  readonly alerts: readonly (SentAlert | ManagerAlert)[];
}

/** Alertmanager's JSON has no ids. */
export const managerId = (rule: string, check: string | undefined, firedMs: Millis): string =>
  `${rule}/${check ?? ''}/${firedMs}`;

const keyOf = ({ id, managerLabels }: Pick<SentAlert, 'id' | 'managerLabels'>): string =>
  id + JSON.stringify(managerLabels ?? '');

/** Rules of Prometheus may share a name. Their labels tell them apart. */
function storedName({ rule, managerLabels }: SentAlert, { rules }: Scenario): string {
  const fits = ([, { prometheus }]: [string, Json<'NewRule'>]): boolean =>
    prometheus?.name === rule &&
    Object.entries(prometheus.labels ?? {}).every(
      ([name, text]) => String(text).includes('{{') || managerLabels?.[name] === text,
    );
  return (managerLabels && Object.entries(rules).find(fits)?.[0]) ?? rule;
}

/** @param known the alerts that the receiver has got. Each message of a group repeats them. */
function fromManager(
  { status, labels, annotations, startsAt, endsAt }: ManagerAlert,
  known: readonly Notification[],
  now: Millis,
): SentAlert {
  const { alertname: rule = '', check, instance } = labels;
  const id = managerId(rule, check, Date.parse(startsAt));
  return {
    id,
    rule,
    host: check ?? instance ?? 'cluster',
    state: status ?? (Date.parse(endsAt) > now ? 'firing' : 'resolved'),
    severity: labels['severity'],
    managerLabels: labels,
    text: annotations['summary'] ?? '',
    occasion: known.some(({ alert }) => alert === keyOf({ id, managerLabels: labels })) ? 'update' : null,
    heldText: annotations['holds_back'],
  };
}

export interface Notification {
  readonly at: Millis;
  readonly alert: string;
  readonly rule: string;
  readonly host: string;
  readonly text: string;
  readonly occasion: string | null;
}

export interface AlertReceivers {
  /** The notifications of firing alerts, by receiver. */
  readonly byReceiver: ReadonlyMap<string, readonly Notification[]>;
  /** The firing alerts in each message, by receiver. The first one is called `scenario`. */
  readonly messages: ReadonlyMap<string, readonly (readonly SentAlert[])[]>;
  /** The alerts of all messages, also those that have ended, by receiver and in the order of their arrival. */
  readonly arrived: ReadonlyMap<string, readonly Arrival[]>;
  /** The alerts of the messages that got a 400, in the same way. */
  readonly refused: ReadonlyMap<string, readonly Arrival[]>;
  /** Empty unless the scenario expects `alerts-told`. */
  readonly looks: readonly Look[];
  /** The second receiver accepts no messages until this is healed. */
  crash(): Effect;
  /** The receiver answers so many requests with 400, unless this is healed first. */
  refuse(receiver: string, times: number): Effect;
  stop(): void;
}

export const usesAlerts = ({ expect, rules, recording, receivers }: Scenario): boolean =>
  Object.keys({ ...rules, ...recording, ...receivers }).length > 0 ||
  expect.some((each) => ['alert-once', 'only-alerts', 'alerts-told'].includes(each.expect));

/** The run's own two receivers take every alert, so a fallback in a user's files would get none. */
const hasOwnReceivers = ({ apply, receivers, expect, steps }: Scenario): boolean =>
  apply.length === 0 ||
  Object.keys(receivers).length === 0 ||
  expect.some((each) => each.expect === 'alerts-told') ||
  steps.flatMap(targetsOf).some(({ type }) => type === 'receiver');

const PATHS = {
  receivers: 'alerts/receivers',
  routes: 'alerts/routes',
  inhibitions: 'alerts/inhibitions',
  silences: 'silences',
  recording: 'recording-rules',
  rules: 'alerts/rules',
};

/** Carries out the fault `refuse`. */
function createRefusals({ receivers }: Scenario) {
  const active = new Set<{ readonly name: string | undefined; left: number }>();
  const refused = new Map<string, Arrival[]>();
  return {
    refused,
    refuse(receiver: string, times: number): Effect {
      const fault = { name: findReceiver(receivers, receiver), left: times };
      active.add(fault);
      return { touched: () => times - fault.left, heal: () => void active.delete(fault) };
    },
    refuses(name: string, alerts: readonly Arrival[]): boolean {
      const fault = [...active].find((one) => one.name === name && one.left > 0);
      if (fault === undefined) return false;
      fault.left--;
      cached(refused, name, () => []).push(...alerts);
      return true;
    },
  };
}

/** @throws VedetteError if the cluster does not accept the receivers or rules. */
export async function receiveAlerts(stage: Stage, scenario: Scenario): Promise<AlertReceivers> {
  const byReceiver = new Map<string, Notification[]>();
  const messages = new Map<string, SentAlert[][]>();
  const arrived = new Map<string, Arrival[]>();
  const refusals = createRefusals(scenario);
  const looks: Look[] = [];
  const closes: (() => void)[] = [];
  const { clock, brokers, fetchJson } = stage;
  let isDown = false;
  let missed = 0;

  function takeInto(name: string): (body: string) => WebhookStatus {
    const list = cached(byReceiver, name, () => []);
    const seen = new Set<string>();
    return (body) => {
      const json: unknown = JSON.parse(body);
      const { id, groupKey, alerts } = (Array.isArray(json) ? { alerts: json } : json) as Body;
      const all = alerts.map((alert) => ('id' in alert ? alert : fromManager(alert, list, clock.now())));
      const arrivals = all.map((alert) => ({ ...alert, at: clock.monotonic() }));
      if (refusals.refuses(name, arrivals)) return 400;
      // If a broker dies while it sends a message, the message may be repeated. It has the same id, so the receiver recognises it.
      if (id !== undefined && seen.has(id)) return 200;
      cached(arrived, name, () => []).push(...arrivals);
      const firing = all.filter(({ state }) => state === 'firing');
      if (firing.length > 0) cached(messages, name, () => []).push(firing);
      // A route reminds by sending the same group again.
      const mark = id ?? `${groupKey}${all.map(keyOf).join()}`;
      const isSameGroup = groupKey !== undefined && seen.has(mark) && firing.length === all.length;
      seen.add(mark);
      for (const alert of firing.filter(({ occasion }) => occasion !== 'update' || isSameGroup))
        list.push({ ...alert, at: clock.monotonic(), alert: keyOf(alert), rule: storedName(alert, scenario) });
      return 200;
    };
  }

  function takeUnlessDown(): WebhookStatus {
    if (isDown) missed++;
    return isDown ? 503 : 200;
  }

  async function put(what: keyof typeof PATHS, name: string, document: object): Promise<void> {
    const path = `/api/v1/${PATHS[what]}/${encodeURIComponent(name)}`;
    const http = brokers[0]?.http ?? '';
    const { status, body } = await fetchJson(http, path, { method: 'PUT', body: document });
    if (status >= 300)
      throw new VedetteError('FAILED_PRECONDITION', `${what}: ${name} is refused: ${JSON.stringify(body)}`);
    closes.push(() => void fetchJson(http, path, { method: 'DELETE', body: undefined }).catch(() => {}));
  }

  async function open(name: string, accept: (body: string) => WebhookStatus, fields: object = {}): Promise<void> {
    const { url, close } = await stage.openWebhook(accept);
    closes.push(close);
    await put('receivers', name, { ...fields, url });
  }

  const stop = () => closes.forEach((close) => close());
  try {
    if (hasOwnReceivers(scenario)) {
      await open('scenario', takeInto('scenario'));
      await open('scenario-2', takeUnlessDown);
    }
    // With version 0, nothing of a cluster that is in use is replaced.
    for (const [name, routing] of Object.entries(scenario.receivers)) {
      if (routing.rotation === undefined) await open(name, takeInto(name), { ...routing, version: 0 });
      else await put('receivers', name, { ...routing, version: 0 });
    }
    for (const what of ['routes', 'inhibitions', 'silences', 'recording', 'rules'] as const)
      for (const [name, body] of Object.entries(scenario[what] ?? {})) await put(what, name, { ...body, version: 0 });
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
    byReceiver,
    messages,
    arrived,
    refused: refusals.refused,
    refuse: refusals.refuse,
    crash() {
      isDown = true;
      return {
        touched: () => Math.min(missed, 1),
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
