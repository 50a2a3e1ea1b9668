// Resolves the incidents that a former key of PagerDuty has opened (core/alerts/receivers/former-keys.ts).
//
// Invariants
//   1. An incident is resolved only after the receiver's new address has answered for its alert.
//   2. A former key that fails keeps no message waiting. Only this process remembers to try it again.
import { targetOf } from '../../../core/alerts/receivers/former-keys.ts';
import type { NotifiedAlert } from '../../../core/alerts/messages/notification.ts';
import { maskedUrl } from '../../../core/alerts/receivers/parse-receiver.ts';
import { cached } from '../../../core/base/cached.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { AlertContext } from '../context.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';

export interface FormerIncidents {
  /** @param alerts those that the receiver has got. Resolves after the first attempt. */
  resolve(name: string, receiver: Receiver, alerts: readonly NotifiedAlert[]): Promise<void>;
  /** Tries again what is due. */
  retry(): void;
}

export type FormerIncidentsPorts = Pick<AlertContext, 'send' | 'clock' | 'warn'>;

/** The open incidents of one key. Times are monotonic. */
interface Open {
  readonly name: string;
  readonly former: Receiver;
  readonly ends: Map<string, NotifiedAlert>;
  readonly since: Millis;
  /** Infinite during an attempt. */
  retryAt: Millis;
}

const { retryBaseMs, deferredMaxMs, deferredRetryMaxMs } = limits.alerts;

export function createFormerIncidents({ send, clock, warn }: FormerIncidentsPorts): FormerIncidents {
  const open = new Map<number, Open>();

  async function attempt(incidents: Open): Promise<void> {
    const { name, former, ends, since } = incidents;
    incidents.retryAt = Number.POSITIVE_INFINITY;
    const tried = [...ends.values()];
    const outcome = tried.length === 0 ? ({ type: 'sent' } as const) : await send(former, tried);
    const ageMs = clock.monotonic() - since;
    const isOver = outcome.type !== 'retry' || ageMs >= deferredMaxMs;
    if (isOver && outcome.type !== 'sent')
      warn(`resolve the incidents of the former key of ${name} (${maskedUrl(former.url)}) yourself: ${outcome.reason}`);
    for (const { id } of isOver ? tried : (outcome.arrived ?? [])) ends.delete(id);
    if (ends.size === 0) open.delete(targetOf(former));
    incidents.retryAt = clock.monotonic() + Math.min(Math.max(ageMs, retryBaseMs), deferredRetryMaxMs);
  }

  return {
    async resolve(name, receiver, alerts) {
      // The receiver may have returned to a key. Then its incidents there are wanted again.
      for (const { id } of alerts) open.get(targetOf(receiver))?.ends.delete(id);
      for (const [target, former] of new Map(receiver.former?.map((each) => [targetOf(each), each]))) {
        const moved = alerts.filter(({ formerTarget }) => formerTarget === target);
        if (moved.length === 0) continue;
        const since = clock.monotonic();
        const incidents = cached(open, target, () => ({ name, former, ends: new Map(), since, retryAt: since }));
        for (const alert of moved) incidents.ends.set(alert.id, { ...alert, endedMs: clock.now(), isUnheard: false });
        if (incidents.retryAt <= since) await attempt(incidents);
      }
    },
    retry() {
      for (const incidents of open.values()) if (incidents.retryAt <= clock.monotonic()) void attempt(incidents);
    },
  };
}
