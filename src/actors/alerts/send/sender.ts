// Sends alerts to a receiver, in as many requests as it takes, and says what came of it.
//
// Invariants
//   1. An alert that a service refuses costs only itself. A refused message is split in halves, until the others have arrived.
//      A group of alertmanager.yml stays whole, because a part of it could pass for its end.
//   2. When the caller tries again, the requests and the recipients that succeeded are not repeated. Only this process remembers them.
//   3. No request is made while the service has asked to wait.
//   4. Log lines never cost an alert its message, and never get into a reason, which viewers can read.
import { hasExactNames } from '../../../core/alerts/alert-log.ts';
import { takesTemplates } from '../../../core/alerts/alertmanager/integration.ts';
import type { Failure } from '../../../core/alerts/messages/answers.ts';
import { payloadOf } from '../../../core/alerts/messages/payloads.ts';
import { type NotifiedAlert, oldestFirst } from '../../../core/alerts/messages/notification.ts';
import { kindOf } from '../../../core/alerts/receivers/all.ts';
import { cached } from '../../../core/base/cached.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { paced } from './pace.ts';
import { NotSent, type SendMessage } from './send-message.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';

/** A reason never contains a secret of the receiver. */
export type Outcome =
  | { readonly type: 'sent' }
  /** Send the alerts again later, except for those that have `arrived`. `afterMs` is the time to wait instead of the backoff, or null. */
  | {
      readonly type: 'retry';
      readonly reason: string;
      readonly afterMs: Millis | null;
      readonly arrived?: readonly NotifiedAlert[];
    }
  /** Some alerts or recipients were refused for good, and the rest has arrived. `isPartial` says that a mail has reached its other recipients. */
  | {
      readonly type: 'refused';
      readonly reason: string;
      readonly arrived?: readonly NotifiedAlert[];
      readonly isPartial?: true;
    };

/** Takes any number of alerts, and never rejects. It makes as many requests as the service needs. */
export type SendAlerts = (receiver: Receiver, alerts: readonly NotifiedAlert[]) => Promise<Outcome>;

/** What became of an alert in an attempt whose outcome was `retry`. */
interface Progress {
  /** The recipients of an e-mail that do not have it yet. Empty if nothing is left to do. */
  readonly owed: readonly string[];
  /** The reason, if it was refused for good, at least for some recipients. */
  readonly refusal: string | null;
  /** True if the mail server has answered for each recipient. */
  readonly isPartial: boolean;
  usedAt: Millis;
}

/** What is known about one version of a receiver. */
interface Memory {
  readonly progress: Map<string, Progress>;
  pause: { readonly until: Millis; readonly reason: string } | null;
  /** The time since which the mail server has put off some recipient. */
  deferredSince: Millis | null;
  /** The alert that was last sent alone, to tell a fault of the receiver from one of a message. */
  probed: string;
}

interface Part {
  readonly alerts: readonly NotifiedAlert[];
  /** Empty for all. */
  readonly recipients: readonly string[];
  /** True to leave out the templates of alertmanager.yml. */
  readonly isPlain?: boolean;
}

const { retryBaseMs, retryAfterMaxMs, refusalsMax, deferredMaxMs, deferredRetryMaxMs } = limits.alerts;

const keyOf = ({ id, endedMs, lastSentMs, acknowledged, series, group }: NotifiedAlert): string =>
  `${id} ${endedMs} ${lastSentMs} ${acknowledged?.atMs} ${series?.join()} ${group?.key}`;

const hasArrived = (known: Progress | undefined): boolean => known?.owed.length === 0 && known.refusal === null;

/** Resolves to null if the message has arrived. */
async function attempt(send: SendMessage, clock: Clock, receiver: Receiver, part: Part): Promise<NotSent | null> {
  const { alerts, recipients, isPlain } = part;
  const [alert] = alerts;
  try {
    // PagerDuty drops any other event for an alert that it does not know.
    if (kindOf(receiver).opensIncidents && alert?.isUnheard && (alert.endedMs !== null || alert.acknowledged)) {
      const trigger = { ...alert, endedMs: null, acknowledged: null };
      await send(receiver, payloadOf(receiver, [trigger], clock.now())).catch((error: unknown) => {
        // An earlier trigger may have opened an incident, which must end.
        if (alert.endedMs === null || !(error instanceof NotSent) || error.failure.fault !== 'message') throw error;
      });
    }
    if (alert?.isReopened) await send(receiver, payloadOf(receiver, [{ ...alert, endedMs: clock.now() }], clock.now()));
    const payload = payloadOf(receiver, alerts, clock.now(), isPlain);
    await send(receiver, { ...payload, ...(recipients.length > 0 && { recipients }) });
    return null;
  } catch (error) {
    if (error instanceof NotSent) return error;
    return new NotSent({ fault: 'passing', reason: describeError(error), afterMs: null });
  }
}

/** Like `attempt`. A filter or a firewall may stop a message for its log lines, with any error. So it is then sent without them. */
async function request(send: SendMessage, clock: Clock, receiver: Receiver, part: Part): Promise<NotSent | null> {
  const error = await attempt(send, clock, receiver, part);
  // A template can give markup that the service refuses.
  const hasTemplates = receiver.alertmanager !== undefined && takesTemplates(receiver.alertmanager);
  if (hasTemplates && !part.isPlain && error?.failure.fault === 'message')
    return request(send, clock, receiver, { ...part, isPlain: true });
  // Alertmanager before 0.27, or in its classic mode, refuses UTF-8 names. Without their mark, alerts get underscores.
  const refusesNames = kindOf(receiver).managesAlerts && error?.failure.reason.includes('invalid name');
  if (refusesNames && part.alerts.some(hasExactNames)) {
    const unmarked = part.alerts.map(({ seriesLabels: _, ...alert }) => alert);
    return request(send, clock, receiver, { ...part, alerts: unmarked });
  }
  if (error === null || !part.alerts.some(({ logLines }) => logLines)) return error;
  const { failure, deferred } = error;
  if (failure.afterMs === null && deferred === null)
    return attempt(send, clock, receiver, { ...part, alerts: part.alerts.map(({ logLines: _, ...alert }) => alert) });
  // The words of the service follow the colon, and may quote the message.
  return new NotSent({ ...failure, reason: failure.reason.replace(/: .*/s, '') }, deferred);
}

function partsOf(receiver: Receiver, alerts: readonly NotifiedAlert[], { progress }: Memory, clock: Clock): Part[] {
  // A heartbeat has no alerts.
  if (alerts.length === 0) return [{ alerts, recipients: [] }];
  const most = (!receiver.alertmanager && kindOf(receiver).alertsPerRequest) || alerts.length;
  const parts: Part[] = [];
  /** For each group and list of recipients, the alerts of its last part. */
  const open = new Map<string, NotifiedAlert[]>();
  for (const alert of oldestFirst(alerts)) {
    const known = progress.get(keyOf(alert));
    if (known !== undefined) known.usedAt = clock.monotonic();
    if (known?.owed.length === 0) continue;
    const recipients = known?.owed ?? [];
    const key = `${alert.group?.key} ${recipients.join()}`;
    const others = open.get(key);
    if (others !== undefined && others.length < most) others.push(alert);
    else {
      const part = { alerts: [alert], recipients };
      parts.push(part);
      open.set(key, part.alerts);
    }
  }
  return parts;
}

function retry(memory: Memory, alerts: readonly NotifiedAlert[], { reason, afterMs }: Failure, clock: Clock): Outcome {
  const arrived = alerts.filter((alert) => hasArrived(memory.progress.get(keyOf(alert))));
  const outcome = { type: 'retry', reason, afterMs, ...(arrived.length > 0 && { arrived }) } as const;
  if (afterMs === null) return outcome;
  const waitMs = Math.min(Math.max(afterMs, retryBaseMs), retryAfterMaxMs);
  memory.pause = { until: clock.monotonic() + waitMs, reason };
  return { ...outcome, afterMs: waitMs };
}

export function createSender(sendAtOnce: SendMessage, clock: Clock): SendAlerts {
  const send = paced(sendAtOnce, clock);
  const memories = new WeakMap<Receiver, Memory>();

  function memoryOf(receiver: Receiver): Memory {
    const memory = cached(memories, receiver, () => ({
      progress: new Map(),
      pause: null,
      deferredSince: null,
      probed: '',
    }));
    for (const [key, { usedAt }] of memory.progress)
      if (clock.monotonic() - usedAt > 2 * retryAfterMaxMs) memory.progress.delete(key);
    return memory;
  }

  return async (receiver, alerts) => {
    const memory = memoryOf(receiver);
    const { progress, pause } = memory;
    if (pause !== null && clock.monotonic() < pause.until)
      return { type: 'retry', reason: pause.reason, afterMs: pause.until - clock.monotonic() };

    function note(part: Part, refusal: string | null, owed?: readonly string[]): void {
      const isPartial = owed !== undefined || part.recipients.length > 0;
      const done = { owed: owed ?? [], isPartial, usedAt: clock.monotonic() };
      for (const key of part.alerts.map(keyOf))
        progress.set(key, { ...done, refusal: progress.get(key)?.refusal ?? refusal });
    }

    const queue = partsOf(receiver, alerts, memory, clock);
    const newest = queue.at(-1)?.alerts.at(-1);
    /** True once a probe has shown that the receiver is in order. */
    let works = false;
    /** The splits since the last request that arrived. */
    let refusals = 0;
    let later: Outcome | null = null;
    let lastRefusal: string | null = null;

    /** A firewall or a filter for words may refuse one text in the same way as a wrong key. Then another alert still passes. */
    async function takesOthers(failed: Part): Promise<boolean> {
      const isAlone = receiver.alertmanager !== undefined || (failed.alerts.length === 1 && queue.length === 0);
      if (newest === undefined || isAlone || memory.probed === keyOf(newest)) return false;
      memory.probed = keyOf(newest);
      const probe = { alerts: [newest], recipients: (queue.at(-1) ?? failed).recipients };
      const error = await request(send, clock, receiver, probe);
      if (error !== null) return false;
      note(probe, null);
      return true;
    }

    for (let part = queue.shift(); part !== undefined; part = queue.shift()) {
      const error = await request(send, clock, receiver, part);
      if (error === null) {
        note(part, null);
        refusals = 0;
        continue;
      }
      const { failure, deferred } = error;
      if (deferred !== null) {
        const forMs = clock.monotonic() - (memory.deferredSince ?? clock.monotonic());
        if (deferred.length > 0) memory.deferredSince ??= clock.monotonic();
        const isOver = deferred.length === 0 || forMs >= deferredMaxMs;
        note(part, isOver || failure.fault !== 'passing' ? failure.reason : null, isOver ? [] : deferred);
        // The wait stays short, because new alerts for the other recipients wait, too.
        const afterMs = Math.min(Math.max(forMs, retryBaseMs), deferredRetryMaxMs);
        if (!isOver) later = { type: 'retry', reason: failure.reason, afterMs };
        continue;
      }
      if (failure.fault === 'passing' || (failure.fault === 'receiver' && failure.afterMs !== null))
        return retry(memory, alerts, failure, clock);
      if (failure.fault === 'receiver' && !works) {
        works = await takesOthers(part);
        if (!works) return retry(memory, alerts, failure, clock);
        queue.splice(0, queue.length, ...partsOf(receiver, alerts, memory, clock));
        continue;
      }
      lastRefusal = failure.reason;
      const half = receiver.alertmanager ? 0 : Math.floor(part.alerts.length / 2);
      if (half === 0 || ++refusals > refusalsMax) note(part, failure.reason);
      else queue.unshift({ ...part, alerts: part.alerts.slice(0, half) }, { ...part, alerts: part.alerts.slice(half) });
    }
    if (later !== null) return later;

    const reasons = alerts.length === 0 ? [lastRefusal] : alerts.map((alert) => progress.get(keyOf(alert))?.refusal);
    const isPartial = alerts.some((alert) => progress.get(keyOf(alert))?.isPartial);
    for (const alert of alerts) progress.delete(keyOf(alert));
    const reason = reasons.find((one) => typeof one === 'string');
    const arrived = alerts.filter((_, at) => reasons[at] === null);
    if (reason !== undefined)
      return { type: 'refused', reason, ...(arrived.length > 0 && { arrived }), ...(isPartial && { isPartial }) };
    memory.deferredSince = null;
    return { type: 'sent' };
  };
}
