// The worst part leads a message. That is what visitors suffer, also if the message is about its cause.
import { rankOf } from '../../base/severity.ts';
import { type AgreedAlert, alertId } from '../alert-log.ts';
import { isHarm } from '../inhibitions/outage.ts';
import type { Lead } from '../messages/notification.ts';
import { resolvedText } from '../rules/text.ts';
import type { SendState } from './at-receiver/state.ts';

/** A site says more than a check of it. */
const worstFirst = (one: AgreedAlert, other: AgreedAlert): number =>
  rankOf(one.severity) - rankOf(other.severity) ||
  Number(one.host === '') - Number(other.host === '') ||
  other.value - one.value;

/** True if every step from the alert to its root is a tie. */
function followsFrom(root: AgreedAlert, alert: AgreedAlert, state: SendState): boolean {
  const hold = state.inhibitor.holdOf(alert);
  return hold !== undefined && !hold.row.onlyAwaits && (hold.cause === root || followsFrom(root, hold.cause, state));
}

/** Undefined if the alert itself leads. @param parts the alerts that the message tells of, or those of them that have got worse. */
export function leadOf(alert: AgreedAlert, parts: readonly AgreedAlert[], state: SendState): Lead | undefined {
  const { rules, inhibitor } = state;
  const isHarmful = (one: AgreedAlert): boolean =>
    isHarm(one, rules.get(one.rule)) && one.state !== 'ended' && one.state !== 'recovering';
  if (inhibitor.outages.of(alert).length === 0) return undefined;
  const [worst] = parts.filter(isHarmful).sort(worstFirst);
  if (worst === undefined || worst === alert) return undefined;
  if (rankOf(worst.severity) > rankOf(alert.severity) && worst.worseMs === undefined) return undefined;
  const isEffect = followsFrom(alert, worst, state);
  return { id: alertId(worst), text: worst.textNow || worst.text, isEffect, endedMs: null };
}

export function leadOfServed(harm: AgreedAlert | undefined, { rules, titleOf }: SendState): Lead | undefined {
  const rule = rules.get(harm?.rule ?? '');
  if (harm === undefined || rule === undefined || harm.endNote) return undefined;
  const text = resolvedText(rule, harm, harm.host === '' ? titleOf?.(harm.subject) : undefined) || harm.text;
  return { id: alertId(harm), text, isEffect: false, endedMs: harm.sinceMs };
}

/** The lead of the message about an end that has waited for the visitors. */
export function leadOfEnd(ended: AgreedAlert, name: string, state: SendState): Lead | undefined {
  const { rules, inhibitor, duty } = state;
  const { lastHarmOf, keeping } = inhibitor.outages;
  const last = keeping(ended).length > 0 || ended.endNote ? undefined : lastHarmOf(ended);
  if (last === undefined || last.notified.includes(name) || !duty.chooses(last, name)) return undefined;
  // A site's own end says all that the end of a check would.
  return last.host === '' && isHarm(ended, rules.get(ended.rule)) ? undefined : leadOfServed(last, state);
}
