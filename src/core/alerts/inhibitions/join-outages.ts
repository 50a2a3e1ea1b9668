// Makes one tree of the trees of an outage (outage.ts). One alert speaks for it, and its messages name the others.
//
// Only the time ties them, so each receiver has its own speaker, which is an alert that it would get anyway. A receiver that
// gets none of the harms knows of no outage.
//
// Invariants
//   1. The speaker is at least as urgent as all that join it. Among equals, one that was sent keeps its place.
//   2. A speaker that has ended still speaks while its end waits for the visitors. It sends no more messages, so it holds no critical alert
//      that it has not named, and none that has got worse.
//   3. An alert that a message has named stays with that message while its sender lasts, also without an outage.
//   4. An outage has a beginning. An earlier message that says nothing of visitors does not stand for it.
import { cached } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import { isCritical, rankOf } from '../../base/severity.ts';
import type { AgreedAlert } from '../alert-log.ts';
import type { Rule } from '../rules/rule.ts';
import { OUTAGE_ROW, settlingMs } from './built-in.ts';
import type { Hold } from './hold.ts';
import { hostOfAlert, isCalledOff, isHarm, type Outage, type Outages } from './outage.ts';

export interface Joining {
  /** The trees that ties and users have made. */
  readonly holds: ReadonlyMap<AgreedAlert, Hold>;
  readonly under: ReadonlyMap<AgreedAlert, readonly AgreedAlert[]>;
  readonly outages: Outages;
  /** The active alerts that have fired, and may join. */
  readonly joinable: readonly AgreedAlert[];
  readonly rules: ReadonlyMap<string, Rule>;
  readonly now: Millis;
  hasNamed(speaker: AgreedAlert, alert: AgreedAlert): boolean;
  /** False if the root can send no more messages, and has not named the alert. */
  mayHide(root: AgreedAlert, alert: AgreedAlert): boolean;
}

export interface Listener {
  /** Undefined for one that stands for all receivers. */
  readonly name: string | undefined;
  chooses(alert: AgreedAlert): boolean;
}

/** @param name by default, any receiver counts. */
export const wasSent = ({ deliveries }: Partial<Pick<AgreedAlert, 'deliveries'>>, name?: string): boolean =>
  deliveries?.some(({ receiver, refusedVersion }) => refusedVersion === 0 && receiver === (name ?? receiver)) === true;

/**
 * The order of speakers: sent here, acknowledged, sent elsewhere, a site, a check, any other. An acknowledged speaker stops the escalation
 * of all. A site lasts as long as its outage, so its reminders do, too.
 */
function placeOf(alert: AgreedAlert, name: string | undefined, rules: Joining['rules']): number {
  if (wasSent(alert, name)) return 0;
  if (wasSent(alert)) return alert.acknowledged === null ? 2 : 1;
  if (!isHarm(alert, rules.get(alert.rule))) return 5;
  return alert.host === '' ? 4 : 3;
}

/** True if the alert has said that visitors suffer, or can still do so in its first message. */
function tellsOfVisitors(speaker: AgreedAlert, { outages, hasNamed }: Joining): boolean {
  const isTold = (harm: AgreedAlert): boolean => harm === speaker || hasNamed(speaker, harm);
  return !wasSent(speaker) || outages.of(speaker).some(({ harms }) => harms.some(isTold));
}

/** @param tree the alerts under the head, and the head itself. */
function maySpeak(speaker: AgreedAlert, head: AgreedAlert, tree: AgreedAlert[], joining: Joining): boolean {
  const { outages, rules, now, hasNamed, mayHide } = joining;
  const fired = tree.filter(({ state, firedMs }) => state !== 'ended' && firedMs > 0);
  if (speaker.state !== 'ended')
    return fired.every((alert) => mayHide(speaker, alert) || (speaker.state === 'recovering' && !isCritical(alert)));
  if (isCalledOff(speaker)) return false;
  const graceMs = settlingMs(rules.get(head.rule)) + (head.ties?.lagMs ?? 0);
  const isInGrace = Math.abs(now - (outages.lastHarmOf(speaker) ?? speaker).sinceMs) < graceMs;
  const sentMs = Math.max(...speaker.deliveries.map(({ atMs }) => atMs));
  return (
    (isInGrace || outages.keeping(speaker).length > 0) &&
    fired.every((alert) => (alert.worseMs ?? 0) <= sentMs && (!isCritical(alert) || hasNamed(speaker, alert)))
  );
}

/** Returns the holds that differ from those of `joining`. */
export function joinOutages(joining: Joining, { name, chooses }: Listener): Map<AgreedAlert, Hold> {
  const { holds, under, outages, joinable, rules, hasNamed } = joining;
  const changed = new Map<AgreedAlert, Hold>();
  const gained = new Map<AgreedAlert, AgreedAlert[]>();
  const holdOf = (alert: AgreedAlert): Hold | undefined => changed.get(alert) ?? holds.get(alert);
  const treeOf = (head: AgreedAlert): AgreedAlert[] => [head, ...(under.get(head) ?? []), ...(gained.get(head) ?? [])];

  function join(head: AgreedAlert, speaker: AgreedAlert): void {
    for (const alert of treeOf(head).filter(({ state }) => state !== 'ended')) {
      changed.set(alert, { cause: speaker, row: OUTAGE_ROW, ...holdOf(alert), root: speaker });
      cached(gained, speaker, () => []).push(alert);
    }
  }

  const known = new Set(outages.all.filter(({ harms }) => harms.some(chooses)));
  const heads = [...new Set([...known].flatMap(({ members }) => members))].filter((alert) => !holds.has(alert));
  heads.sort(
    (one, other) =>
      rankOf(one.severity) - rankOf(other.severity) ||
      placeOf(one, name, rules) - placeOf(other, name, rules) ||
      one.firedMs - other.firedMs,
  );
  const speakers = new Map<Outage, AgreedAlert[]>();
  for (const head of heads) {
    const tree = treeOf(head);
    // The end of an alert that was sent is the last word about what it has named.
    const isOver = head.state === 'ended' && wasSent(head);
    const before = isOver ? [] : outages.of(head).flatMap((outage) => speakers.get(outage) ?? []);
    const harms = tree.filter((alert) => alert.state !== 'ended' && isHarm(alert, rules.get(alert.rule)));
    const speaker = before.find(
      (one) => (harms.length === 0 || tellsOfVisitors(one, joining)) && maySpeak(one, head, tree, joining),
    );
    const hasVoice = isOver || (head.state !== 'ended' && head.firedMs > 0);
    if (speaker !== undefined) join(head, speaker);
    else if (hasVoice && (wasSent(head, name) || tree.some(chooses)))
      for (const outage of outages.of(head).filter((one) => known.has(one)))
        cached(speakers, outage, () => []).push(head);
  }

  const untold = joinable.filter((alert) => holdOf(alert) === undefined && !wasSent(alert, name));
  const senders = new Map<string, AgreedAlert[]>();
  for (const alert of untold.length === 0 ? [] : joinable)
    if (wasSent(alert, name)) cached(senders, hostOfAlert(alert), () => []).push(alert);
  for (const alert of untold) {
    // The sender may be held itself, such as by a host that has just come back.
    const isSender = (one: AgreedAlert): boolean =>
      rankOf(one.severity) <= rankOf(alert.severity) && holdOf(one)?.root !== alert && hasNamed(one, alert);
    const sender = senders.get(hostOfAlert(alert))?.find(isSender);
    if (sender !== undefined) join(alert, sender);
  }
  return changed;
}
