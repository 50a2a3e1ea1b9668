// Finds the times in which the faults left no broker that runs and reaches a majority of the brokers.
import type { Millis } from '../../../src/core/base/ids.ts';
import type { ResolvedFault, Stage, StageBroker } from './stage.ts';

const STOPPING: readonly string[] = ['crash', 'stop', 'pause', 'wipe', 'corrupt', 'hang'];

function separates(fault: ResolvedFault, from: StageBroker, to: StageBroker): boolean {
  if (fault.type !== 'links')
    return (
      'brokers' in fault &&
      fault.brokers.includes(to.id) &&
      STOPPING.includes(fault.type === 'disk' ? fault.fault.kind : fault.type)
    );
  const isCut = from !== to && (fault.fault.cut === true || fault.fault.loss === 1);
  return isCut && fault.links.some(([one, other]) => [from.grpc, '*'].includes(one) && [to.grpc, '*'].includes(other));
}

/** Faults must be applied to the returned stage. `gaps` are by its monotonic clock. */
export function watchMajority(given: Stage) {
  const active = new Set<ResolvedFault>();
  const gaps: { readonly from: Millis; to: Millis | null }[] = [];
  const reaches = (one: StageBroker, other: StageBroker): boolean =>
    ![...active].some((fault) => separates(fault, one, other) || separates(fault, other, one));

  function look(): void {
    const { brokers, clock } = given;
    const hasMajority = brokers.some(
      (one) => brokers.filter((other) => reaches(one, other)).length > brokers.length / 2,
    );
    const open = gaps.find(({ to }) => to === null);
    if (open === undefined && !hasMajority) gaps.push({ from: clock.monotonic(), to: null });
    if (open !== undefined && hasMajority) open.to = clock.monotonic();
  }

  const stage: Stage = {
    ...given,
    get brokers() {
      return given.brokers;
    },
    async applyFault(fault) {
      const effect = await given.applyFault(fault);
      active.add(fault);
      look();
      async function heal(): Promise<void> {
        await effect.heal();
        active.delete(fault);
        look();
      }
      return { ...effect, heal };
    },
  };
  return { stage, gaps };
}
