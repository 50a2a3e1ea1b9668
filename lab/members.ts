// The current state of each simulated broker, and the speed at which to play the simulation.
import { endings, type Lab, type LabFault } from '../scenarios/engine/sim/lab.ts';
import type { Inspector } from '../src/streams/charts/inspector.ts';
import { type Member as StoryMember, roleOf } from '../web/src/break-it/story.ts';

export interface Member extends StoryMember {
  /** The fraction of its election timeout that is left. */
  readonly patience: number;
}

/** The parts of the Raft chart's context that are shown. */
interface Context {
  readonly term: number;
  readonly timer: { readonly timeout: number };
}

export const FAULTS = Object.keys(endings) as LabFault[];

/** @param heardAt when each member last heard the leader, or voted, in ms since 1970. */
export function membersOf(lab: Lab, inspector: Inspector, heardAt: (id: string) => number): Member[] {
  const now = lab.epoch + lab.now();
  return lab.names.map((id, number) => {
    const faults = FAULTS.filter((fault) => lab.has(fault, number));
    const machine = inspector.machine(`${id}/raft/control`);
    const context = machine?.context as Context | undefined;
    const since = Math.max(heardAt(id), machine?.since ?? now);
    return {
      id,
      faults,
      role: faults.includes('crash') ? 'follower' : roleOf(machine?.state ?? ''),
      term: context?.term ?? 0,
      isWell: !faults.includes('crash') && !faults.includes('pause'),
      patience: Math.max(0, 1 - (now - since) / (context?.timer.timeout ?? 1)),
    };
  });
}

/** A pace is the number of simulated milliseconds per real millisecond. */
export const NORMAL_PACE = 1 / 24;
const WAITING = 1 / 18;
const VOTING = 1 / 75;

/** The closer the brokers come to a decision, the slower the simulation runs. */
export function paceOf(members: readonly Member[], isVoting: boolean): number {
  const hasCandidate = members.some(({ role, isWell }) => isWell && (role === 'candidate' || role === 'preCandidate'));
  if (hasCandidate && isVoting) return VOTING;
  return members.some(({ role, isWell }) => isWell && role === 'leader') ? NORMAL_PACE : WAITING;
}
