// Lets only one fault at a time stop a process. Otherwise the first one to end would heal the other one, too.
import { type Effect, NO_EFFECT } from './stage.ts';

/** Begins a fault of a process, unless another one has stopped it. The only exception is that a paused process can be killed. */
export type OneAtATime = (process: string, fault: string, begin: Begin) => Promise<Effect>;
/** A pause that a kill has replaced is never healed. So a fault that repeats itself must ask whether it still has the process. */
type Begin = (hasProcess: () => boolean) => Effect | Promise<Effect>;

const KILLS: readonly string[] = ['crash', 'power-off', 'wipe', 'corrupt', 'down'];

export function createOneAtATime(): OneAtATime {
  const active = new Map<string, { readonly fault: string }>();
  return async (process, fault, begin) => {
    const other = active.get(process)?.fault;
    if (other !== undefined && !(other === 'pause' && KILLS.includes(fault))) return NO_EFFECT;
    const own = { fault };
    active.set(process, own);
    const hasProcess = () => active.get(process) === own;
    const effect = await begin(hasProcess);
    return {
      ...effect,
      async heal() {
        if (!hasProcess()) return;
        active.delete(process);
        await effect.heal();
      },
    };
  };
}
