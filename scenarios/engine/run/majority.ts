// Finds the times in which the faults left a Raft group no member that runs and reaches a majority of its members.
import { unavailable } from '../../../src/core/base/errors.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { askStatus, type ResolvedFault, type Stage, type StageBroker } from './stage.ts';
import { eventually } from './waiting.ts';

/** By the stage's monotonic clock. */
export interface Gap {
  /** `control`, or `shard-0`. */
  readonly group: string;
  readonly from: Millis;
  to: Millis | null;
}

const STOPPING: readonly string[] = ['crash', 'power-off', 'stop', 'pause', 'wipe', 'corrupt', 'hang'];
/** Replicas may move while a fault lasts. */
const LAYOUT_EVERY_MS: Millis = 1_000;
const FIRST_LAYOUT_MS: Millis = 60_000;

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

/** Faults must be applied to the returned stage. */
export function watchMajority(given: Stage) {
  const { clock } = given;
  const active = new Set<ResolvedFault>();
  const gaps: Gap[] = [];
  let shards: readonly { readonly id: number; readonly replicas: readonly string[] }[] = [];
  let isFollowing = false;
  const reaches = (one: StageBroker, other: StageBroker): boolean =>
    ![...active].some((fault) => separates(fault, one, other) || separates(fault, other, one));

  function lookAt(group: string, members: readonly StageBroker[]): void {
    const hasMajority =
      members.length === 0 ||
      members.some((one) => members.filter((other) => reaches(one, other)).length > members.length / 2);
    const open = gaps.find((gap) => gap.group === group && gap.to === null);
    if (open === undefined && !hasMajority) gaps.push({ group, from: clock.monotonic(), to: null });
    if (open !== undefined && hasMajority) open.to = clock.monotonic();
  }

  function look(): void {
    lookAt('control', given.brokers);
    for (const { id, replicas } of shards) {
      const members = given.brokers.filter((broker) => replicas.includes(broker.id));
      lookAt(`shard-${id}`, members);
    }
  }

  /** Asks the brokers that reach the most others first, because one that is cut off does not learn of moves. */
  async function askLayout(): Promise<boolean> {
    const reach = (one: StageBroker) => given.brokers.filter((other) => reaches(one, other)).length;
    const brokers = given.brokers.toSorted((one, other) => reach(other) - reach(one));
    const status = await askStatus({ brokers, fetchJson: given.fetchJson }).catch(() => null);
    if (status !== null && status.shards.length > 0) shards = status.shards;
    look();
    return shards.length > 0;
  }

  async function followLayout(): Promise<void> {
    if (isFollowing) return;
    isFollowing = true;
    while (active.size > 0) {
      await askLayout();
      await sleep(clock, LAYOUT_EVERY_MS);
    }
    isFollowing = false;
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
      void followLayout();
      async function heal(): Promise<void> {
        await effect.heal();
        active.delete(fault);
        look();
      }
      return { ...effect, heal };
    },
  };
  return {
    stage,
    /** Call this when the cluster is ready. @returns the number of its shards. */
    async begin(): Promise<number> {
      if (!(await eventually(clock, FIRST_LAYOUT_MS, askLayout))) throw unavailable('no broker tells its shards');
      return shards.length;
    },
    /** A gap without length comes from a layout that was out of date. */
    gaps: () => gaps.filter(({ from, to }) => from !== to),
    stop: () => active.clear(),
  };
}
