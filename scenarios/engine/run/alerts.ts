// The receivers of alerts during a run. One checks that each notification arrives once; the other can be crashed.
import type { Millis } from '../../../src/core/ids.ts';
import { builtInAlerts } from '../../../src/core/alerts/built-in.ts';
import { didYouMean } from '../../../src/core/did-you-mean.ts';
import { VedetteError } from '../../../src/core/errors.ts';
import type { ExpectationOf } from '../format/expectations.ts';
import { counted, type Facts, type Finding, inWords, met, missed } from './facts.ts';
import type { Effect, Stage } from './stage.ts';

/** The body of a webhook (docs/alerts.md). */
interface Message {
  readonly id: string;
  readonly alerts: readonly {
    readonly id: string;
    readonly rule: string;
    readonly state: string;
    readonly text: string;
  }[];
}

export interface Notification {
  readonly at: Millis;
  readonly alert: string;
  readonly rule: string;
  readonly text: string;
}

export interface AlertReceivers {
  /** The notifications of firing alerts that the first receiver got. */
  readonly notified: readonly Notification[];
  /** The second receiver accepts no messages until this is healed. */
  crash(): Effect;
  stop(): void;
}

/** @throws VedetteError if the cluster does not accept the receivers. */
export async function receiveAlerts(stage: Stage): Promise<AlertReceivers> {
  const notified: Notification[] = [];
  const seen = new Set<string>();
  const { clock, brokers, fetchJson } = stage;
  let isDown = false;
  let refused = 0;

  function take(body: string): boolean {
    const { id, alerts } = JSON.parse(body) as Message;
    // If a broker dies while it sends a message, the message may be repeated. It has the same id, so the receiver recognises it.
    if (seen.has(id)) return true;
    seen.add(id);
    for (const { id: alert, rule, state, text } of alerts)
      if (state === 'firing') notified.push({ at: clock.monotonic(), alert, rule, text });
    return true;
  }

  function takeUnlessDown(): boolean {
    if (isDown) refused++;
    return !isDown;
  }

  async function open(name: string, accept: (body: string) => boolean): Promise<() => void> {
    const { url, close } = await stage.openWebhook(accept);
    const path = `/api/v1/alerts/receivers/${name}`;
    const http = brokers[0]?.http ?? '';
    const { status, body } = await fetchJson(http, path, { method: 'PUT', body: { url } });
    if (status >= 300)
      throw new VedetteError('FAILED_PRECONDITION', `the receiver of alerts is refused: ${JSON.stringify(body)}`);
    return () => {
      close();
      void fetchJson(http, path, { method: 'DELETE', body: undefined }).catch(() => {});
    };
  }

  const closes = [await open('scenario', take), await open('scenario-2', takeUnlessDown)];

  return {
    notified,
    crash() {
      isDown = true;
      return {
        touched: () => Math.min(refused, 1),
        heal() {
          isDown = false;
        },
      };
    },
    stop: () => closes.forEach((close) => close()),
  };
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
