// Gives each subject of a rule one verdict in each evaluation. The statechart of its alert (machines/alert.ts) follows from these.
//
// Invariants
//   1. Late or missing rows look like a recovery. So an alert that has fired takes no step toward its end before the rows have arrived,
//      and its sources have reported.
//   2. They can also breach a rule. So the time in which the brokers may be the reason does not count, and no alert fires on the old samples of a silent source.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { Hold } from '../alert-log.ts';
import { levelOf } from './level.ts';
import { recoveryMs, type Rule } from '../rules/rule.ts';

export type Verdict =
  /** `forMs` is the time for which the verdict must last before the alert fires, or ends. */
  | { readonly type: 'breached' | 'normal'; readonly forMs: Millis }
  | { readonly type: 'near' | 'gone' }
  | { readonly type: 'unknown'; readonly awaits: 'value' | 'rows' | 'brokers'; readonly reason: string }
  /** The sources must have reported throughout `forMs`. */
  | { readonly type: 'unknown'; readonly awaits: 'sources'; readonly reason: string; readonly forMs: Millis };

/** What one evaluation has found out about a subject. */
export interface Observation {
  readonly value: number | undefined;
  /** The time for which its agent has seen the problem. */
  readonly ageMs?: Millis | undefined;
  /** Without a value: true if its host or its series seems to exist no longer. */
  readonly isGone: boolean;
  /** Without a value: true if the trouble of the brokers may be the reason. */
  readonly isExcused?: boolean;
  /** Only for an alert that has not fired: the hold that keeps it pending, and the time that this has left. */
  readonly hold?: (Hold & { readonly leftMs: Millis }) | undefined;
  /** The time up to which its rows have arrived, or the reason why some are missing. Undefined if none are expected. */
  readonly arrivedUntil?: Millis | string | undefined;
  /** The reason why its sources do not confirm the value. Undefined if they do. */
  readonly unconfirmed?: string | undefined;
}

/** The alert of the subject. */
export interface Standing {
  readonly phase: 'inactive' | 'pending' | 'firing' | 'recovering' | 'silenced';
  /** The observed time in `pending` or `recovering`. */
  readonly heldMs: Millis;
  /** The time since which the problem seems to be over; the present if it did not so far. */
  readonly overMs: Millis;
}

const { everyMs, rowsLateMs } = limits.alerts;
/** Queries take varying times. Without this, `for: 1m` with an interval of 1m would often take two minutes. */
const JITTER_MS: Millis = 500;
/** A rule's `for` keeps a short peak quiet. But once nothing of a limit is left, work is refused now, so the alert fires sooner. */
const USED_UP_MS: Millis = 15_000;
/** For a server. Two scrapes must show it, even if they are a minute apart. By then, its refusals have an alert of their own. */
const SCRAPED_USED_UP_MS: Millis = 70_000;
const NO_ALERT: Standing = { phase: 'inactive', heldMs: 0, overMs: 0 };
export const SHARD_MISSING = 'a shard cannot be read';
export const EXCUSE = 'the brokers are in trouble, so rows may be late';

const unknown = (awaits: 'value' | 'rows' | 'brokers', reason: string): Verdict => ({
  type: 'unknown',
  awaits,
  reason,
});

export const usedUpMs = ({ service }: Rule): Millis => (service === '' ? USED_UP_MS : SCRAPED_USED_UP_MS);

/** The time for which this value must last before an alert fires. */
export function pendingMs(rule: Rule, value: number): Millis {
  const { forMs, usedUpAt, when, prometheus } = rule;
  if (usedUpAt !== null && (when === 'above' ? value >= usedUpAt : value <= usedUpAt))
    return Math.min(forMs, usedUpMs(rule));
  return prometheus !== null && forMs > everyMs ? forMs - JITTER_MS : forMs;
}

function ofBreach(forMs: Millis, { hold, unconfirmed }: Observation, { phase, heldMs }: Standing): Verdict {
  if (hold?.kind === 'brokers' && phase === 'pending') return unknown('brokers', hold.text);
  if (hold !== undefined) return { type: 'breached', forMs: Math.max(forMs, heldMs + hold.leftMs) };
  if (unconfirmed && phase === 'pending' && heldMs >= forMs && forMs > rowsLateMs)
    return { type: 'unknown', awaits: 'sources', reason: unconfirmed, forMs };
  return { type: 'breached', forMs };
}

function ofRecovery(rule: Rule, seen: Observation, { phase, heldMs, overMs }: Standing): Verdict {
  const { isGone, arrivedUntil, unconfirmed } = seen;
  const verdict: Verdict = isGone ? { type: 'gone' } : { type: 'normal', forMs: recoveryMs(rule) };
  // A pending alert that waited for evidence would miss short recoveries, and fire.
  if (phase === 'inactive' || (phase === 'pending' && !isGone)) return verdict;
  if (typeof arrivedUntil === 'string') return unknown('value', arrivedUntil);
  if (arrivedUntil !== undefined && arrivedUntil < overMs) return unknown('rows', 'its latest rows have not arrived');
  if (phase === 'pending') return verdict;
  if (isGone && rule.staysIfGone && arrivedUntil !== undefined && phase !== 'recovering')
    return unknown('rows', 'its device has vanished; end the alert if that is on purpose');
  const forMs = phase === 'recovering' && !isGone ? recoveryMs(rule) : 0;
  return unconfirmed && heldMs >= forMs ? { type: 'unknown', awaits: 'sources', reason: unconfirmed, forMs } : verdict;
}

export function verdictOf(rule: Rule, seen: Observation, alert: Standing = NO_ALERT): Verdict {
  if (seen.value !== undefined) {
    const level = levelOf(rule, seen.value);
    const forMs = pendingMs(rule, seen.value);
    if (level === 'breached') return ofBreach((seen.ageMs ?? 0) >= forMs ? 0 : forMs, seen, alert);
    return level === 'near' ? { type: 'near' } : ofRecovery(rule, seen, alert);
  }
  if (seen.isExcused) return unknown('value', EXCUSE);
  // A query leaves out the series that do not meet its condition.
  if (seen.isGone || rule.promql !== '') return ofRecovery(rule, seen, alert);
  return unknown('value', typeof seen.arrivedUntil === 'string' ? seen.arrivedUntil : 'its rule has no value for it');
}
