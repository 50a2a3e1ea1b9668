// What the inspector remembers of statecharts: the last changes of state of each, also for a while after it has ended.
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import type { Clock } from '../time/clock.ts';
import { STARTED } from './chart-config.ts';
import { statePaths } from './transition.ts';

export interface MachineTransition {
  readonly at: Millis;
  readonly event: string;
  readonly from: string;
  readonly to: string;
  readonly term?: number;
}

export interface RecordedTransition extends MachineTransition {
  readonly id: string;
}

export interface KeptTransitions {
  /** Oldest first for each machine. */
  readonly transitions: RecordedTransition[];
  /** Set if some of the wanted transitions are no longer kept. All later ones are. */
  readonly forgottenUntil?: Millis;
}

/** A transition with xstate's state values. They are converted to paths only on request. */
interface KeptTransition {
  readonly at: Millis;
  readonly event: string;
  readonly from: unknown;
  readonly to: unknown;
  readonly term: unknown;
}

export interface ChartPast {
  readonly id: string;
  /** The time at which it was started, and its first state. */
  readonly start: { readonly at: Millis; readonly value: unknown };
  readonly transitions: KeptTransition[];
  /** The time of the newest transition that is no longer kept. */
  forgottenUntil: Millis;
}

export const TRANSITIONS_KEPT = 32;

export const withTerm = ({ term }: { readonly term?: unknown } = {}) => (typeof term === 'number' ? { term } : {});

export const withPaths = ({ at, event, from, to, term }: KeptTransition): MachineTransition => ({
  at,
  event,
  from: statePaths(from),
  to: statePaths(to),
  ...withTerm({ term }),
});

export function keepTransition(past: ChartPast, transition: KeptTransition): void {
  past.transitions.push(transition);
  if (past.transitions.length > TRANSITIONS_KEPT) past.forgottenUntil = past.transitions.shift()?.at ?? 0;
}

/** @param forgottenAt the end of the newest chart that is forgotten altogether. */
export function transitionsOf(pasts: readonly ChartPast[], moment: Millis, forgottenAt: Millis): KeptTransitions {
  const transitions = pasts.flatMap(({ id, start, transitions }) => [
    ...(start.at < moment ? [] : [{ id, at: start.at, event: STARTED, from: '', to: statePaths(start.value) }]),
    ...transitions.filter(({ at }) => at >= moment).map((transition) => ({ id, ...withPaths(transition) })),
  ]);
  const forgottenUntil = pasts.reduce((latest, past) => Math.max(latest, past.forgottenUntil), forgottenAt);
  return forgottenUntil < moment ? { transitions } : { transitions, forgottenUntil };
}

export interface EndedCharts<Ended> {
  add(ended: Ended): void;
  /** In the order in which they have ended. */
  list(): readonly Ended[];
  /** The end of the newest chart that is no longer kept. */
  forgottenAt(): Millis;
}

export function createEndedCharts<Ended extends { readonly endedAt: Millis }>(clock: Clock): EndedCharts<Ended> {
  const { withinMaxMs, endedKeptMax } = limits.inspector;
  const all: Ended[] = [];
  let forgottenAt = Number.NEGATIVE_INFINITY;

  function forgetOldest(): Ended[] {
    for (let oldest = all[0]; oldest !== undefined; oldest = all[0]) {
      if (all.length <= endedKeptMax && oldest.endedAt >= clock.now() - withinMaxMs) break;
      forgottenAt = oldest.endedAt;
      all.shift();
    }
    return all;
  }

  return {
    add(ended) {
      all.push(ended);
      forgetOldest();
    },
    list: forgetOldest,
    forgottenAt: () => forgottenAt,
  };
}
