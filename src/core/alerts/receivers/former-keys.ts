// PagerDuty drops the end of an incident unless it comes with the key that opened it. So a receiver remembers its former keys, and each
// delivery records where it went. Both need the feature `pagerduty-keys`.
import { hash32 } from '../../base/hash.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { migrateReceiver } from '../../migrations/receivers.ts';
import type { Delivery } from '../alert-log.ts';
import { parseReceiver } from './parse-receiver.ts';
import { kindOf } from './all.ts';
import type { Receiver } from './receiver.ts';

const NO_KEY = 1;

/** Stands for the key. It is never 0, which is a missing field in the log. */
export function targetOf(receiver: Receiver): number {
  const key = kindOf(receiver).keyOf?.(receiver);
  return key === undefined ? NO_KEY : Math.max(hash32(key), NO_KEY + 1);
}

/** Returns where the delivery went, if the receiver no longer leads there. One without a target is older than all former keys. */
export function formerTargetOf({ target }: Delivery, receiver: Receiver): number | undefined {
  const [oldest = receiver] = receiver.former ?? [];
  const former = target ?? targetOf(oldest);
  return former === targetOf(receiver) ? undefined : former;
}

/** Returns the receiver that replaces `before`, with the keys that may still have open incidents. */
export function withFormerKeys(receiver: Receiver, before: Receiver | undefined): Receiver {
  if (before === undefined) return receiver;
  const { kind, url, secret, proxy, ca, former: older = [] } = before;
  const isNew = kindOf(before).opensIncidents && targetOf(before) !== targetOf(receiver);
  const former = isNew ? [...older, parseReceiver({ kind, url, secret, proxy, ca })] : older;
  return former.length === 0 ? receiver : { ...receiver, former: former.slice(-limits.alerts.formerKeysMax) };
}

/** @throws VedetteError INVALID_ARGUMENT */
export function parseStoredReceiver(stored: unknown): Receiver {
  if (!isObject(stored) || !Array.isArray(stored['former'])) return migrateReceiver(parseReceiver(stored));
  const { former, ...written } = stored;
  return { ...migrateReceiver(parseReceiver(written)), former: former.map(parseReceiver) };
}
