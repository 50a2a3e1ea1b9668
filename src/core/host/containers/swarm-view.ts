// What one host knows about its Swarm. Only a manager with a quorum gets answers.
//
// Invariant: no problem ends during a gap in the answers, or soon after it. Swarm then has old states, and a loop needs time to show again.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { Container } from './container.ts';
import type { LackingService, SwarmState } from './swarm.ts';

/** The reason stays the same once it is told, because it is a label of the alert. */
export interface Lack extends LackingService {
  readonly sinceMs: Millis;
  readonly isTold: boolean;
}

/** The state of a task's service. It is `hidden` from a worker, and `unsettled` while it lacks tasks or a gap has just ended. */
export type ServiceState = 'filled' | 'unsettled' | 'hidden' | 'unknown';
export type SwarmView = ReturnType<typeof createSwarmView>;

const { followedMax, lackMs, startMs } = limits.containers;
const serviceOf = ({ name }: Container): string => name.split('.')[0] ?? '';

/** @param loops returns this host's tasks in a restart loop. The alert about such a container has its log, and is enough. */
export function createSwarmView(saved: readonly Lack[], loops: () => readonly Container[]) {
  let lacks = saved;
  /** Null during a gap. */
  let known: { readonly state: SwarmState | null; readonly sinceMs: Millis; readonly isSettled: boolean } | null = null;
  return {
    /** @param state null if the host is no manager. */
    hear(state: SwarmState | null, nowMs: Millis): void {
      const firstMs = Math.min(known?.sinceMs ?? nowMs, nowMs);
      known = { state, sinceMs: firstMs, isSettled: nowMs - firstMs >= startMs };
      const looping = loops().map(serviceOf);
      const kept = known.isSettled ? [] : lacks.filter(({ isTold }) => isTold);
      const found = (state?.lacking ?? []).slice(0, followedMax).flatMap((service) => {
        const before = lacks.find(({ name }) => name === service.name);
        if (before?.isTold) return before;
        const sinceMs = Math.min(before?.sinceMs ?? nowMs, nowMs);
        return looping.includes(service.name) ? [] : { ...service, sinceMs, isTold: nowMs - sinceMs >= lackMs };
      });
      lacks = [...new Set([...kept, ...found])];
    },
    noteGap: (): void => void (known = null),
    lacks: (): readonly Lack[] => lacks,
    watchedNodes: (): readonly string[] => known?.state?.nodes ?? [],
    stateOf(task: Container): ServiceState {
      if (!known?.state) return known?.isSettled ? 'hidden' : 'unknown';
      const isLacking = known.state.lacking.some(({ name }) => name === serviceOf(task));
      return known.isSettled && !isLacking ? 'filled' : 'unsettled';
    },
  };
}
