// The log storage of a simulated process. It survives the process, which opens it at every start.
import type { GroupId, Millis } from '../../../../src/core/base/ids.ts';
import type { Clock } from '../../../../src/streams/time/clock.ts';
import type { BrokerLog, LogStore } from '../../../../src/actors/base/stores/log/log-store.ts';
import type { Latency, Slowness } from './latency.ts';
import type { DiskAwait } from '../schedule.ts';
import type { SimDisk } from './sim-disk.ts';

/** An active fault. The memory store supports only `slow` and `hang`. */
export type DiskTrouble =
  | (Slowness & { readonly kind: 'slow' | 'hang' })
  | { readonly kind: 'full' | 'fsync-error'; touched: number };

/** The memory store has no runs. */
export type SimLog = LogStore & Partial<Pick<BrokerLog, 'runs'>>;

export interface SimStore {
  /** @param failed called if the process must end. @param warn called with messages about problems in the log. */
  open(clock: Clock, failed: (error: Error) => void, warn: (message: string) => void): SimLog;
  /** Sets the function that is called at each point of a disk operation where the process can crash (awaits.ts). The memory store has none. */
  watch(reached: (kind: DiskAwait) => boolean): void;
  /** The process has crashed. Unsynced writes are lost, completely or in part. */
  crash(): void;
  /** Replaces the disk by an empty one. The process must be down. */
  wipe(): void;
  /** @returns a function that puts the files back to what they are now; null if this store has no files. */
  copy(): (() => void) | null;
  inject(trouble: DiskTrouble): void;
  lift(trouble: DiskTrouble): void;
  /** Flips a bit in the log, or only in the entries of one group. @returns false if there is nothing to damage. */
  corrupt(group: GroupId | null): boolean;
  /** Calls `kill`, which must crash the process, and then takes the end off the log. @returns false if this store has no files. */
  loseEnd(kill: () => void): boolean;
  /** Calls `die` during the next write, of which a crash then keeps only a part. */
  tear(die: () => void): void;
  /** Removes all faults, and limits the duration of later syncs. */
  stabilize(syncMaxMs: Millis): void;
}

/** The active faults of one disk. They may overlap: each lasts until it is lifted, and counts the operations that it affects. */
export interface DiskTroubles {
  readonly inject: SimStore['inject'];
  readonly lift: SimStore['lift'];
  readonly stabilize: SimStore['stabilize'];
  /** The process has crashed. The kernel reports a failed sync only once, and then treats the lost pages as clean. */
  crashed(): void;
}

export function createDiskTroubles({ faults }: SimDisk, latency: Latency): DiskTroubles {
  const active = new Set<DiskTrouble>();
  const ofKind = (kind: DiskTrouble['kind']) => [...active].filter((trouble) => trouble.kind === kind);

  function update(): void {
    faults.failSyncs = ofKind('fsync-error').length > 0;
    faults.freeBytes = ofKind('full').length > 0 ? 0 : Number.MAX_SAFE_INTEGER;
  }

  faults.touched = (kind) => {
    for (const trouble of ofKind(kind)) trouble.touched++;
  };
  return {
    inject(trouble) {
      if ('factor' in trouble) return latency.inject(trouble);
      active.add(trouble);
      update();
    },
    lift(trouble) {
      if ('factor' in trouble) return latency.lift(trouble);
      active.delete(trouble);
      update();
    },
    crashed() {
      latency.forget();
      for (const trouble of ofKind('fsync-error')) active.delete(trouble);
      faults.failSyncs = false;
    },
    stabilize(maxMs) {
      latency.stabilize(maxMs);
      active.clear();
      update();
      faults.tearing = null;
    },
  };
}
