// Notifies the receivers when alerts fire or end. The recorded state decides which messages are due: a receiver is recorded as notified after
// the message has arrived.
//
//   alerts fire ─▶ wait 2 s for others ─▶ one message for each receiver ─▶ arrived: record who knows ─▶ done
//                                              ▲            └─▶ failed: retry with backoff
//                                              └───────────────────┘
//
// Invariants
//   1. No message is lost when a broker dies. One may be repeated if the broker dies between sending and recording; then it has the same id.
//   2. If an alert ends before a receiver could be reached, the receiver gets one message that says so, unless that takes more than a day.
import { type AgreedAlert, alertId, type AlertLog, awaitingEnd } from '../../core/alerts/alert-log.ts';
import { toNotification } from '../../core/alerts/payloads.ts';
import { maskedUrl, type Receiver } from '../../core/alerts/receiver.ts';
import { isSentTo, type Rule } from '../../core/alerts/rule.ts';
import type { ControlChange } from '../../core/control/control-state.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { backoffDelay } from '../../streams/backoff.ts';
import { type Clock, timeRange } from '../../streams/clock.ts';
import type { Random } from '../../streams/random.ts';
import { repeat } from '../../streams/repeat.ts';
import type { SendAlerts } from './sender.ts';

export interface NotifierPorts {
  readonly isLeading: () => boolean;
  readonly receivers: () => ReadonlyMap<string, Receiver>;
  readonly rules: () => ReadonlyMap<string, Rule>;
  readonly alerts: () => Pick<AlertLog, 'active' | 'past'>;
  /** True if the receivers were told of this alert in another way. */
  readonly isAnnounced: (alert: AgreedAlert) => boolean;
  /** Resolves to false if the change was not made, or may not have been. */
  readonly record: (change: ControlChange) => Promise<boolean>;
  readonly send: SendAlerts;
  readonly clock: Clock;
  readonly random: Random;
  readonly warn: (message: string) => void;
}

export interface Notifier {
  /** For each receiver, why its last message failed, or null. A receiver has no entry while its first message is due but not yet tried. */
  readonly outcomes: ReadonlyMap<string, string | null>;
  stop(): void;
}

interface Notified {
  readonly fired: string[];
  readonly ended: string[];
}

/** The messages for one receiver. */
interface Outbox {
  receiver: Receiver;
  /** The time at which the next message is sent. */
  dueAt: Millis;
  failures: number;
  isBusy: boolean;
  /** Messages that have arrived, but are not recorded yet. */
  unrecorded: Notified | null;
}

const { groupMs, retryBaseMs, retryMaxMs, giveUpAfterMs, resendMs } = limits.alerts;
const CHECK_EVERY_MS = 1_000;

export function createNotifier(ports: NotifierPorts): Notifier {
  const { clock, random } = ports;
  const outboxes = new Map<string, Outbox>();
  const outcomes = new Map<string, string | null>();
  /** Receivers that delivered their last message only to some people. */
  const partlyRefused = new Map<string, Receiver>();
  /** The time at which an Alertmanager gets all firing alerts again. */
  const resendAt = new Map<string, Millis>();

  function dueFor(name: string, { kind }: Receiver): readonly AgreedAlert[] {
    const { active, past } = ports.alerts();
    const rules = ports.rules();
    const isResent = kind === 'alertmanager' && clock.monotonic() >= (resendAt.get(name) ?? 0);
    const fired = [...active.values()].filter(
      ({ rule, state, notified }) =>
        state === 'firing' && (isResent || !notified.includes(name)) && isSentTo(rules.get(rule), name),
    );
    const oldest = timeRange(clock).earliestMs - giveUpAfterMs;
    const ended = past.filter((alert) => alert.sinceMs > oldest && awaitingEnd(alert).includes(name));
    return [...fired, ...ended].filter((alert) => !ports.isAnnounced(alert));
  }

  function noteFailure(name: string, receiver: Receiver, outbox: Outbox, reason: string, afterMs: Millis | null): void {
    const wait = backoffDelay(++outbox.failures, { baseMs: retryBaseMs, maxMs: retryMaxMs }, random);
    outbox.dueAt = clock.monotonic() + (afterMs ?? wait);
    if (outbox.failures === 1)
      ports.warn(`alerts cannot be sent to ${name} (${maskedUrl(receiver.url)}), trying again: ${reason}`);
  }

  async function deliver(name: string, receiver: Receiver, outbox: Outbox, due: readonly AgreedAlert[]): Promise<void> {
    if (outbox.unrecorded === null) {
      const began = clock.monotonic();
      const alerts = due.map((alert) => toNotification(name, alert, ports.rules().get(alert.rule)));
      const outcome = await ports.send(receiver, alerts);
      outcomes.set(name, outcome.type === 'sent' ? null : outcome.reason);
      if (outcome.type === 'retry') return noteFailure(name, receiver, outbox, outcome.reason, outcome.afterMs);
      if (outcome.type === 'sent') partlyRefused.delete(name);
      else {
        if (partlyRefused.get(name) !== receiver)
          ports.warn(`alerts do not reach everybody through ${name} (${maskedUrl(receiver.url)}): ${outcome.reason}`);
        partlyRefused.set(name, receiver);
      }
      const idsOf = (isEnded: boolean) => due.filter(({ state }) => (state === 'ended') === isEnded).map(alertId);
      outbox.failures = 0;
      if (began >= (resendAt.get(name) ?? 0)) resendAt.set(name, began + resendMs);
      outbox.unrecorded = { fired: idsOf(false), ended: idsOf(true) };
    }
    if (await ports.record({ alertsNotified: { receiver: name, ...outbox.unrecorded } })) outboxes.delete(name);
  }

  function runRound(): void {
    if (!ports.isLeading()) {
      outboxes.clear();
      outcomes.clear();
      partlyRefused.clear();
      resendAt.clear();
      return;
    }
    for (const [name, receiver] of ports.receivers()) {
      const outbox = outboxes.get(name);
      if (outbox?.isBusy === true) continue;
      const due = dueFor(name, receiver);
      if (due.length === 0 && !outbox?.unrecorded) {
        outboxes.delete(name);
        // Somebody may have repaired the list of recipients.
        const isChanged = partlyRefused.has(name) && partlyRefused.get(name) !== receiver;
        if (isChanged) partlyRefused.delete(name);
        if (isChanged || !outcomes.has(name)) outcomes.set(name, null);
      } else if (outbox === undefined) {
        const dueAt = clock.monotonic() + groupMs;
        outboxes.set(name, { receiver, dueAt, failures: 0, isBusy: false, unrecorded: null });
      } else if (clock.monotonic() >= outbox.dueAt || outbox.receiver !== receiver) {
        // A changed receiver is tried at once: somebody may have fixed its URL.
        outbox.receiver = receiver;
        outbox.isBusy = true;
        void deliver(name, receiver, outbox, due).finally(() => {
          outbox.isBusy = false;
        });
      }
    }
  }

  const timer = repeat(clock, CHECK_EVERY_MS, runRound);
  return { outcomes, stop: () => timer.cancel() };
}
