// The fault `old-copy`: a broker's disk is copied, and later put back, as when a virtual machine is restored.
import type { OneAtATime } from './one-at-a-time.ts';
import { type Effect, type Stage, together } from './stage.ts';

/** At its end, the broker is killed and starts from the copy. If another fault keeps it down, it starts when that one ends. */
export async function oldCopies(stage: Stage, brokers: readonly string[], oneAtATime: OneAtATime) {
  async function begin(broker: string): Promise<Effect> {
    const copy = await stage.applyFault({ type: 'copy', broker });
    async function heal(): Promise<void> {
      const down = await oneAtATime(broker, 'crash', () => stage.applyFault({ type: 'crash', brokers: [broker] }));
      await copy.heal();
      await down.heal();
    }
    return { ...copy, heal };
  }
  return { victims: brokers, effect: together(await Promise.all(brokers.map(begin))) };
}
