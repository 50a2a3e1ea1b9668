// Sends the groups that are due (core/alerts/alertmanager/groups.ts) to one integration of alertmanager.yml.
//
// Invariant: a group whose message fails keeps no other group waiting. It may have an address of its own, such as a channel.
import type { Flush, Member } from '../../core/alerts/alertmanager/groups.ts';
import type { Due } from '../../core/alerts/dispatch.ts';
import type { NotifiedAlert } from '../../core/alerts/notification.ts';
import { cached } from '../../core/cached.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { backoffDelay } from '../../streams/backoff.ts';
import type { Clock } from '../../streams/clock.ts';
import type { Random } from '../../streams/random.ts';
import type { Outcome } from './sender.ts';

/** The failed groups by key. Times are monotonic. */
export type GroupRetries = Map<string, { readonly failures: number; readonly retryAt: Millis }>;

export interface GroupPorts {
  readonly notificationOf: (due: Due) => NotifiedAlert;
  readonly send: (alerts: readonly NotifiedAlert[]) => Promise<Outcome>;
  readonly clock: Clock;
  readonly random: Random;
}

/** Alerts that can be recorded together. */
export interface Settled {
  readonly lane: string;
  readonly atMs: Millis;
  readonly isRefused: boolean;
  readonly due: Due[];
}

const { retryBaseMs, retryMaxMs, routes } = limits.alerts;

function dueOf({ alert, state }: Member): Due {
  if (state === 'end is held') return { alert: { ...alert, state: 'firing' }, occasion: 'reminder' };
  return { alert, occasion: state === 'new' ? 'fired' : state === 'known' ? 'reminder' : 'ended' };
}

/** Leaves out the groups that wait for their backoff, and puts those that have failed last. */
export function readyFlushes(flushes: readonly Flush[], retries: GroupRetries, at: Millis): Flush[] {
  const keys = new Set(flushes.map(({ key }) => key));
  for (const key of retries.keys()) if (!keys.has(key)) retries.delete(key);
  const retryAt = ({ key }: Flush): Millis => retries.get(key)?.retryAt ?? 0;
  return flushes.filter((flush) => retryAt(flush) <= at).sort((a, b) => retryAt(a) - retryAt(b));
}

/** Stops at the first failure, or when it is time to record. The next round has the rest. */
export async function sendGroups(
  flushes: readonly Flush[],
  retries: GroupRetries,
  ports: GroupPorts,
): Promise<Settled[]> {
  const { clock, random } = ports;
  const began = clock.monotonic();
  const all = new Map<string, Settled>();
  for (const { key, labels, shown, settled, atMs } of flushes) {
    const group = { key, labels };
    const alerts = shown.map((member) => ({ ...ports.notificationOf(dueOf(member)), group, isUnheard: false }));
    const outcome: Outcome = alerts.length === 0 ? { type: 'sent' } : await ports.send(alerts);
    if (outcome.type === 'retry') {
      const failures = (retries.get(key)?.failures ?? 0) + 1;
      const waitMs = outcome.afterMs ?? backoffDelay(failures, { baseMs: retryBaseMs, maxMs: retryMaxMs }, random);
      retries.set(key, { failures, retryAt: clock.monotonic() + waitMs });
      break;
    }
    retries.delete(key);
    const isRefused = outcome.type === 'refused';
    for (const member of settled) {
      const { lane } = member;
      cached(all, `${lane} ${atMs} ${isRefused}`, () => ({ lane, atMs, isRefused, due: [] })).due.push(dueOf(member));
    }
    if (clock.monotonic() - began >= routes.unrecordedMs) break;
  }
  return [...all.values()];
}
