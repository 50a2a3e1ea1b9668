// The record of one alert at one receiver, which the stages read (../stages.ts).
//
// Invariant: a cause goes to everybody who would have got one of the alerts that it holds back, unless they are spared (reach.ts).
import type { AgreedAlert } from '../../alert-log.ts';
import { isWorseSince } from '../../inhibitions/naming.ts';
import type { Timed } from '../stand-ins.ts';
import { type Awaited, awaitedAt, givesWay } from './awaited.ts';
import { type Held, heldAt } from './held.ts';
import { isDue, isSpared, reaches } from './reach.ts';
import { type Replaced, replacedAt } from './replaced.ts';
import { isLoud, type Routable, type SendState } from './state.ts';

export interface AtReceiver {
  readonly name: string;
  /** True if the receiver chooses the alert, or one that it holds back. Otherwise, and unless the alert fires, the rest is not worked out. */
  readonly isRouted: boolean;
  readonly replaced?: Replaced | undefined;
  readonly held?: Held | undefined;
  readonly awaited?: Awaited | undefined;
  /** True if the receiver's `after` and its shift let it get one of these alerts now. */
  readonly isDue?: boolean;
}

/** True if only its hold keeps the alert from the receiver. */
export function wouldGet(alert: AgreedAlert, name: string, state: SendState): boolean {
  const sentMs = alert.deliveries.find(({ receiver }) => receiver === name)?.atMs ?? 0;
  const isKnown = alert.notified.includes(name) && !isWorseSince(alert, sentMs, state.now);
  const isNews = state.duty.isOpen(alert, name) && !isKnown && isLoud(alert, state);
  return (
    isNews &&
    !givesWay(alert, name, state) &&
    (heldAt(alert, name, state) ?? awaitedAt(alert, name, state)) !== undefined
  );
}

function speaksFor(cause: Timed, name: string, state: SendState, test: (held: AgreedAlert) => boolean): boolean {
  const { heldUnder, holdOf } = state.inhibitor;
  return heldUnder(cause).some(
    (alert) =>
      wouldGet(alert, name, state) &&
      !isSpared(alert, name, state) &&
      test(alert) &&
      reaches(holdOf(alert)?.root ?? alert, alert, name, state),
  );
}

export function atReceiver(alert: Routable, name: string, state: SendState): AtReceiver {
  const isChosen = state.duty.chooses(alert, name);
  const isRouted = isChosen || speaksFor(alert, name, state, () => true);
  if (!isRouted || alert.state !== 'firing') return { name, isRouted };
  return {
    name,
    isRouted,
    replaced: replacedAt(alert, name, state),
    held: heldAt(alert, name, state),
    awaited: awaitedAt(alert, name, state),
    isDue: (isChosen && isDue(alert, name, state)) || speaksFor(alert, name, state, (held) => isDue(held, name, state)),
  };
}
