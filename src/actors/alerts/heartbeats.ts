// Calls the receivers of kind `heartbeat` every minute, so that an outside service notices when all of vedette is dead.
//
// Invariant: a call means that alerts work. Only the leader of the control group calls, and only after it has recorded a change.
import { maskedUrl, type Receiver } from '../../core/alerts/receiver.ts';
import type { ControlChange } from '../../core/control/control-state.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { Clock } from '../../streams/clock.ts';
import { repeat } from '../../streams/repeat.ts';
import type { SendAlerts } from './sender.ts';

export interface HeartbeatPorts {
  readonly isLeading: () => boolean;
  readonly receivers: () => ReadonlyMap<string, Receiver>;
  /** Resolves to false if the change was not made, or may not have been. */
  readonly record: (change: ControlChange) => Promise<boolean>;
  readonly send: SendAlerts;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

export interface Heartbeats {
  /** For each receiver that was called, why the last call failed, or null. */
  readonly outcomes: ReadonlyMap<string, string | null>;
  stop(): void;
}

const { heartbeatMs, heartbeatRetryMs } = limits.alerts;
const CHECK_EVERY_MS: Millis = 1_000;

export function createHeartbeats({ isLeading, receivers, record, send, clock, warn }: HeartbeatPorts): Heartbeats {
  const outcomes = new Map<string, string | null>();
  /** A new or changed receiver has no entry, so it is called at once. */
  const dueAt = new WeakMap<Receiver, Millis>();
  let stopped = false;

  /** Resolves to the time of the next call. */
  async function call(name: string, receiver: Receiver): Promise<Millis> {
    // Half a round early, or every minute would be a round too long.
    const next = clock.monotonic() + heartbeatMs - CHECK_EVERY_MS / 2;
    if (!(await record({ alertsChanged: { alerts: [] } })) || stopped) return clock.monotonic() + heartbeatRetryMs;
    const outcome = await send(receiver, []);
    if (outcome.type !== 'sent' && !outcomes.get(name))
      warn(`the heartbeat does not reach ${name} (${maskedUrl(receiver.url)}): ${outcome.reason}`);
    outcomes.set(name, outcome.type === 'sent' ? null : outcome.reason);
    return outcome.type === 'retry' ? clock.monotonic() + (outcome.afterMs ?? heartbeatRetryMs) : next;
  }

  const timer = repeat(clock, CHECK_EVERY_MS, () => {
    for (const name of outcomes.keys())
      if (!isLeading() || receivers().get(name)?.kind !== 'heartbeat') outcomes.delete(name);
    if (!isLeading()) return;
    for (const [name, receiver] of receivers()) {
      if (receiver.kind !== 'heartbeat' || clock.monotonic() < (dueAt.get(receiver) ?? Number.NEGATIVE_INFINITY))
        continue;
      dueAt.set(receiver, Number.POSITIVE_INFINITY);
      void call(name, receiver).then((next) => dueAt.set(receiver, next));
    }
  });
  return {
    outcomes,
    stop() {
      stopped = true;
      timer.cancel();
    },
  };
}
