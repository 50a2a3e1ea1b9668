// Tells whether a receiver gets a message about a cause or an outage in place of an alert (inhibitions/inhibitor.ts).
//
// The inhibitor puts an alert under a root, such as "check shop is down" under "web-1 is offline". The rules below decide what that means
// for one receiver. The first rule that applies gives the verdict.
//
// Invariant: a receiver gets a held alert itself if no message of the root has named it there, and none is going to: the root is
// acknowledged, silenced, refused, or on a route that is muted or slow.
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import { isCritical } from '../../../base/severity.ts';
import type { AgreedAlert } from '../../alert-log.ts';
import { type Hold, isPartOfRoot } from '../../inhibitions/hold.ts';
import { isHarm } from '../../inhibitions/outage.ts';
import { kindOf } from '../../receivers/all.ts';
import { givesWay } from './awaited.ts';
import { isOwed, isRefusedBy, reaches } from './reach.ts';
import { ageOf, type SendState, type Told } from './state.ts';

export interface Held {
  readonly hold: Hold;
  /** True if the next message about the root must name it. */
  readonly isOwed: boolean;
  /** Undefined if it needs no message of its own for as long as it is held. */
  readonly untilMs: Millis | undefined;
}

/** One alert under a root, at the receiver `name`. */
interface Question {
  readonly alert: Told;
  readonly hold: Hold;
  readonly name: string;
  /** True if the receiver has yet to learn of the alert (reach.ts). */
  readonly isOwed: boolean;
}

interface HoldRule {
  /** `send`: the receiver gets the alert itself. `hold`: it gets only the messages about the root. */
  readonly verdict: 'send' | 'hold';
  readonly applies: (question: Question, state: SendState) => boolean;
}

const { outageMs } = limits.alerts.inhibitions;

/** Only a built-in row has `shown`. The others are inhibitions that a user has written. */
const isBuiltIn = ({ row }: Hold): boolean => 'shown' in row;

/** True if the root has ended, but its outage goes on. For example, the database is up again, and the site still fails. */
const outlastsRoot = ({ root }: Hold, { inhibitor }: SendState): boolean =>
  root.state === 'ended' && inhibitor.outages.keeping(root).length > 0;

/** The alerts whose messages stand for the root at this receiver: the root itself, or the user's alerts that replace it there. */
function sendersOf({ hold: { root }, name }: Question, state: SendState): readonly AgreedAlert[] {
  if (!givesWay(root, name, state)) return [root];
  return state.inhibitor.replacing(root).filter((other) => state.duty.chooses(other, name));
}

/** An Alertmanager, for example, gets every alert, and holds them back by its own rules. */
const receiverManagesAlerts: HoldRule = {
  verdict: 'send',
  applies({ name }, { receivers }) {
    const receiver = receivers.get(name);
    return receiver !== undefined && kindOf(receiver).managesAlerts === true;
  },
};

/**
 * A receiver in `root.notifiedOfEnd` was told that the root has ended, and takes the outage to be over. If a critical alert says that a
 * site or a check still fails, the receiver must get that alert.
 */
const stillFailsAfterEnd: HoldRule = {
  verdict: 'send',
  applies: ({ alert, hold, name }, state) =>
    outlastsRoot(hold, state) &&
    hold.root.notifiedOfEnd.includes(name) &&
    isCritical(alert) &&
    isHarm(alert, state.rules.get(alert.rule)),
};

/** A root that has ended sends no reminders. So `repeatMs` after the last message about it, the alert is sent in place of one. */
const reminderIsDue: HoldRule = {
  verdict: 'send',
  applies({ alert, hold, name }, state) {
    const { root } = hold;
    if (!outlastsRoot(hold, state) || root.notifiedOfEnd.includes(name)) return false;
    const { repeatMs } = state.duty.timingOf(alert, name);
    const sentMs = root.deliveries.find(({ receiver }) => receiver === name)?.atMs ?? state.now;
    return repeatMs > 0 && root.acknowledged === null && state.now - sentMs >= repeatMs;
  },
};

/** No update of the root names an alert that was sent itself. So if the receiver has refused that message, it must be tried again. */
const ownMessageWasRefused: HoldRule = {
  verdict: 'send',
  applies: ({ alert, hold, name, isOwed }) => isRefusedBy(alert, name) && isOwed && isBuiltIn(hold),
};

/** An offline host sends no samples, so a reminder of one of its alerts would have no news. */
const knownAndHostOffline: HoldRule = {
  verdict: 'hold',
  applies: ({ alert, hold, name }) => hold.row.isOwnHost === true && alert.notified.includes(name),
};

/** The two are one outage. If a message has named the alert, an acknowledgement of the root after the alert began covers both. */
const acknowledgedWithRoot: HoldRule = {
  verdict: 'hold',
  applies({ alert, hold, name }, { duty, inhibitor }) {
    const { root } = hold;
    return (
      isPartOfRoot(alert, hold) &&
      alert.beganMs <= (root.acknowledged?.atMs ?? 0) &&
      duty.chooses(root, name) &&
      root.deliveries.some((delivery) => inhibitor.isNamed(alert, root, delivery))
    );
  },
};

/** A message about the root has named it, or the receiver need not learn of it. */
const nothingIsOwed: HoldRule = {
  verdict: 'hold',
  applies: ({ isOwed }) => !isOwed,
};

/** The invariant. For example, the root is silenced, or its route is muted. */
const rootCannotNameIt: HoldRule = {
  verdict: 'send',
  applies(question, state) {
    const { alert, hold, name } = question;
    const { root } = hold;
    if (root.state === 'pending' || root.state === 'ended') return false;
    // A root that recovers may send nothing before its end. That message is soon enough for an alert that is not critical.
    const isNamedAtEnd = root.state === 'recovering' && !isCritical(alert);
    if (state.inhibitor.isMute(root) && !isNamedAtEnd) return true;
    const senders = sendersOf(question, state);
    return senders.length > 0 && !senders.some((sender) => reaches(sender, alert, name, state));
  },
};

/** The receiver knows the alert, or it is not critical. */
const canWait: HoldRule = {
  verdict: 'hold',
  applies: ({ alert, name }) => alert.notified.includes(name) || !isCritical(alert),
};

/** A critical alert waits for `outageMs` at most, unless a message that names it is on its way. The root may stay pending, for example. */
const waitedTooLong: HoldRule = {
  verdict: 'send',
  applies(question, state) {
    const { alert, name } = question;
    const isComing = (sender: AgreedAlert): boolean =>
      reaches(sender, alert, name, state) && sender.state === 'firing' && state.inhibitor.holdOf(sender) === undefined;
    return ageOf(alert, state) >= outageMs && !sendersOf(question, state).some(isComing);
  },
};

/** An alert that ends while it is only delayed is still told (../stages.ts). A user who has written an inhibition does not want that. */
const inhibitedByUser: HoldRule = {
  verdict: 'hold',
  applies: ({ hold }) => !isBuiltIn(hold),
};

const RULES: readonly HoldRule[] = [
  receiverManagesAlerts,
  stillFailsAfterEnd,
  reminderIsDue,
  ownMessageWasRefused,
  knownAndHostOffline,
  acknowledgedWithRoot,
  nothingIsOwed,
  rootCannotNameIt,
  canWait,
  waitedTooLong,
  inhibitedByUser,
];

/** @returns undefined if no root keeps the alert from this receiver. */
export function heldAt(alert: Told, name: string, state: SendState): Held | undefined {
  const hold = state.inhibitor.holdOf(alert);
  if (hold === undefined) return undefined;
  const question: Question = { alert, hold, name, isOwed: isOwed(alert, name, state) };
  const rule = RULES.find(({ applies }) => applies(question, state));
  if (rule?.verdict === 'send') return undefined;
  // If no rule applies, the alert is critical and news to the receiver. It is only delayed, so that the message about the root can name it.
  const untilMs = rule === undefined ? alert.firedMs + outageMs : undefined;
  return { hold, isOwed: question.isOwed, untilMs };
}
