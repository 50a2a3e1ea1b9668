// The snapshots of a simulated process: the real store on a simulated disk, and the real transfers over the simulated network. The state in
// them is a hash over all applied entries, which the checker can recompute.
import { Observable } from 'rxjs';
import { createSnapshotReceiver } from '../../../../src/actors/cluster/raft/snapshots/snapshot-receiver.ts';
import { createSnapshotSender } from '../../../../src/actors/cluster/raft/snapshots/snapshot-sender.ts';
import type { SnapshotPorts } from '../../../../src/actors/cluster/raft/snapshots/group-snapshots.ts';
import type { RaftGroup, StateMachine } from '../../../../src/actors/cluster/raft/raft-group.ts';
import type { LogEntry } from '../../../../src/actors/base/stores/log/log-store.ts';
import { openSnapshots, type SnapshotStore } from '../../../../src/actors/base/stores/snapshots/snapshots.ts';
import { crc32c } from '../../../../src/core/base/crc32c.ts';
import type { BrokerId, GroupId, LogIndex, Millis } from '../../../../src/core/base/ids.ts';
import type { SnapshotLimits } from '../../../../src/core/base/limits.ts';
import type { ClockView } from '../../../../src/streams/time/clock-view.ts';
import type { Random } from '../../../../src/streams/random.ts';
import type { SnapshotMessage } from '../../../../src/streams/snapshot-message.ts';
import type { Wire } from '../../../../src/streams/wire.ts';
import type { GroupChecker } from '../checks/checker.ts';
import { createLatency } from './latency.ts';
import { fingerprint, foldEntry } from '../checks/log-shadow.ts';
import type { DiskOptions } from '../options.ts';
import type { Planted } from '../planted.ts';
import { createSimDisk, type DiskImage } from './sim-disk.ts';
import type { DiskAwait } from '../schedule.ts';
import { createDiskTroubles, type DiskTrouble } from './store.ts';
import { rule } from '../checks/violation.ts';

/** The disk, which survives the process. */
export interface SnapshotDisk {
  open(life: ClockView, self: BrokerId, groups: readonly GroupId[], ports: LifePorts): ProcessSnapshots;
  watch(reached: (kind: DiskAwait) => boolean): void;
  crash(): void;
  /** Removes everything. */
  wipe(): void;
  /** @returns a function that puts the files back to what they are now. None of them may be damaged. */
  copy(): () => void;
  inject(trouble: DiskTrouble): void;
  lift(trouble: DiskTrouble): void;
  /** Flips a bit in a snapshot. @returns false if there is none. */
  corrupt(): boolean;
  /** Calls `die` during the next write, of which a crash then keeps only a part. */
  tear(die: () => void): void;
  stabilize(maxMs: Millis): void;
}

export interface LifePorts {
  readonly planted: Planted;
  readonly dial: Dial;
  /** Called when a message arrives. @returns true if the process is dead and must not get it. */
  readonly heard: () => boolean;
  readonly warn: (message: string) => void;
  /** The process must end. */
  readonly failed: (error: Error) => void;
}

/** The snapshots as one life of the process, from a start to its end, sees them. */
export interface ProcessSnapshots extends SnapshotPorts {
  accept(wire: Wire<SnapshotMessage>): void;
  /** Stops cleanly, like a broker that shuts down. */
  stop(): void;
}

/** Connects to a broker by its name. */
type Dial = (to: BrokerId) => Wire<SnapshotMessage>;

export function createSnapshotDisk(
  random: Random,
  diskOptions: DiskOptions,
  options: Partial<SnapshotLimits>,
): SnapshotDisk {
  const latency = createLatency(random.fork('latency'), diskOptions);
  const disk = createSimDisk(random.fork('crashes'), latency);
  const troubles = createDiskTroubles(disk, latency);
  /** The index of each group's newest snapshot when the process died. It must still be there at the next start. */
  const newestBeforeCrash = new Map<GroupId, LogIndex>();
  let opened: SnapshotStore | null = null;
  /** One of the snapshots may be damaged. */
  let corrupted = false;

  function replaceBy(image: DiskImage): void {
    newestBeforeCrash.clear();
    corrupted = false;
    disk.restore(image);
  }

  return {
    open(life, self, groups, { planted, dial, heard, warn, failed }) {
      const mounted = disk.mount(life);
      const store = openSnapshots({
        disk: planted.snapshotDisk?.(mounted, life) ?? mounted,
        directory: '/snapshots',
        clock: life,
        crc32c,
        cluster: '',
        warn,
        failed,
      });
      opened = store;
      for (const [group, index] of newestBeforeCrash) {
        const found = store.newest(group)?.meta.index ?? 0;
        rule(
          'complete snapshots survive',
          found >= index,
          () => `${self} had a snapshot of ${group} up to ${index}; now the newest one only covers ${found}`,
        );
      }
      const common = { self, clock: life, store, warn() {}, options };
      const transfers = createSnapshotSender({
        ...common,
        dial: (address) => within(life, heard, dial(address as BrokerId)),
        addressOf: (broker) => broker,
      });
      const receiver = createSnapshotReceiver({
        ...common,
        crc32c,
        cluster: () => '',
        isMember: () => true,
        hasGroup: (group) => groups.includes(group),
      });
      return {
        store,
        transfers,
        cluster: () => '',
        options,
        accept: (wire) => receiver.accept(within(life, heard, wire)),
        stop() {
          transfers.stop();
          receiver.stop();
          store.close();
        },
      };
    },
    watch(reached) {
      disk.faults.reached = reached;
    },
    crash() {
      if (!corrupted)
        for (const group of opened?.groups() ?? [])
          newestBeforeCrash.set(group, opened?.newest(group)?.meta.index ?? 0);
      opened = null;
      troubles.crashed();
      disk.crash();
    },
    wipe: () => replaceBy(new Map()),
    copy() {
      const image = disk.image();
      return () => replaceBy(image);
    },
    inject: troubles.inject,
    lift: troubles.lift,
    corrupt() {
      if (!disk.corrupt('/snapshots/')) return false;
      newestBeforeCrash.clear();
      corrupted = true;
      return true;
    },
    tear(die) {
      disk.faults.tearing = die;
    },
    stabilize: troubles.stabilize,
  };
}

/** Delivers messages only in this life of the process, each in its own turn (process.ts). */
function within(
  life: ClockView,
  heard: () => boolean,
  { inbox, outbox }: Wire<SnapshotMessage>,
): Wire<SnapshotMessage> {
  return {
    outbox,
    inbox: new Observable((subscriber) =>
      inbox.subscribe({
        next: (message) => life.enter(() => heard() || subscriber.next(message)),
        error: (error) => life.enter(() => subscriber.error(error)),
        complete: () => life.enter(() => subscriber.complete()),
      }),
    ),
  };
}

const STATE_BYTES = 12;

/** A state machine whose state is a hash over all applied entries. It reports every change to the checker. */
export function createFold(number: number, checker: GroupChecker, status: () => RaftGroup['status']): StateMachine {
  let fold = 0;
  let index: LogIndex = 0;
  const reportApplied = (entries: readonly LogEntry[]) => checker.applied(number, entries, status());
  return {
    apply(entries) {
      for (const entry of entries) fold = foldEntry(fold, entry.term, fingerprint(entry));
      index = entries.at(-1)?.index ?? index;
      reportApplied(entries);
    },
    saved: {
      replay: reportApplied,
      snapshot() {
        const state = new Uint8Array(STATE_BYTES);
        const view = new DataView(state.buffer);
        view.setFloat64(0, index, true);
        view.setInt32(8, fold, true);
        // Several chunks, so that faults can occur between them.
        return Array.from({ length: STATE_BYTES / 2 }, (_, at) => state.subarray(2 * at, 2 * at + 2));
      },
      restore() {
        const chunks: Uint8Array[] = [];
        return {
          take: (chunk) => void chunks.push(chunk.slice()),
          finish(position) {
            const view = new DataView(Uint8Array.from(chunks.flatMap((chunk) => [...chunk])).buffer);
            index = view.getFloat64(0, true);
            fold = view.getInt32(8, true);
            checker.restored(number, index, fold, position);
          },
          abandon() {},
        };
      },
    },
  };
}
