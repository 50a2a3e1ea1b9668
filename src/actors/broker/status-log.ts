// Logs the events of the cluster, and the reasons why this broker cannot take requests.
import type { Observable } from 'rxjs';
import type { AgreedEvent } from '../../core/features/control/agreed-events.ts';
import type { BrokerId, Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { durationText } from '../../core/base/text/units.ts';
import { consume } from '../../streams/channel.ts';
import type { Clock } from '../../streams/time/clock.ts';

export interface StatusLogPorts {
  readonly self: BrokerId;
  readonly events: { readonly all: () => readonly AgreedEvent[]; readonly changes: Observable<unknown> };
  readonly clock: Clock;
  readonly say: (message: string) => void;
  readonly warn: (message: string) => void;
}

export interface StatusLog {
  /** Call this after every check of the broker's health. @param reasons why it cannot take requests; empty if it can. */
  noteHealth(reasons: readonly string[]): void;
  stop(): void;
}

const { unreadyLogMs, unreadyLogAgainMs } = limits.health;

export function createStatusLog({ self, events, clock, say, warn }: StatusLogPorts): StatusLog {
  const startedMs = clock.now();
  let lastIndex = 0;
  /** The time at which the broker became unready; null if it is ready. */
  let unreadyAt: Millis | null = null;
  let warnedAt: Millis | null = null;
  let wasReady = false;

  const subscription = consume(events.changes, () => {
    const newEvents = events.all().filter(({ index }) => index > lastIndex);
    for (const { index, atMs, kind, state, message } of newEvents) {
      lastIndex = Math.max(lastIndex, index);
      // After a start, the events of the past are applied again.
      if (atMs < startedMs) continue;
      // Each broker logs the state of its own storage.
      if (kind === 'storage') continue;
      const isBad = state === 'down' || state === 'firing';
      (isBad ? warn : say)(kind === 'alert' ? `alert: ${message}` : message);
    }
  });

  return {
    noteHealth(reasons) {
      const now = clock.monotonic();
      if (reasons.length === 0) {
        if (warnedAt !== null && unreadyAt !== null)
          say(`${self} takes requests again, after ${durationText(Math.round((now - unreadyAt) / 1000) * 1000)}`);
        else if (!wasReady) say(`${self} takes requests`);
        wasReady = true;
        unreadyAt = warnedAt = null;
        return;
      }
      unreadyAt ??= now;
      // Wait before logging, so that a normal election is not reported.
      if (now - unreadyAt < unreadyLogMs || (warnedAt !== null && now - warnedAt < unreadyLogAgainMs)) return;
      warnedAt = now;
      warn(`${self} cannot take requests: ${reasons.join(', ')}`);
    },
    stop: () => subscription.unsubscribe(),
  };
}
