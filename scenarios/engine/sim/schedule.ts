// The faults of a run as data: when each one begins, which members it hits, and how long it lasts. A schedule is drawn from the seed before the
// run begins, or read from a file. The run depends only on its options and its schedule, so it can be repeated, shortened and saved.
//
// A target may depend on the state, such as "the leader". It is resolved when the fault begins.
import type { Millis } from '../../../src/core/base/ids.ts';

/** Members and groups are numbered from 0. Group 0 is the control group. */
export type Target =
  | { readonly type: 'member'; readonly member: number }
  | { readonly type: 'leader'; readonly group: number }
  /** `follower`: a member that does not lead the group. `outsider`: one that is not in it. `minority` and `majority`: that many random ones. */
  | { readonly type: 'follower' | 'outsider' | 'random' | 'minority' | 'majority' };

/** The direction that is cut, seen from the first group or the target. */
export type Direction = 'both' | 'in' | 'out';

/** `write`: at its next write. `synced`: right after its next sync. */
export type CrashMoment = 'now' | 'write' | 'synced';

/**
 * Points at which a process can crash (awaits.ts): before a disk operation, after an asynchronous one, and when a message arrives or a
 * timer fires. `directory` is the sync of a directory.
 */
const diskAwaits = ['open', 'read', 'write', 'sync', 'rename', 'directory', 'unlink'] as const;
export const awaitKinds = [...diskAwaits, 'message', 'timer'] as const;
export type DiskAwait = (typeof diskAwaits)[number];
export type AwaitKind = (typeof awaitKinds)[number];

/** The files that a disk fault affects. */
export const diskFiles = ['log', 'snapshots', 'all'] as const;
export type DiskFiles = (typeof diskFiles)[number];

/** How a fault changes a link, in addition to the options of the whole network. */
export interface LinkChange {
  /** The probabilities for each message. */
  readonly loss: number;
  readonly duplicate: number;
  /** The probability that a message is reordered, also on an ordered link. */
  readonly reorder: number;
  readonly delayMs: Millis;
  readonly jitterMs: Millis;
  /** Bytes per second; 0 for no limit. */
  readonly bandwidth: number;
  /** Holds back all messages while the fault lasts, and then delivers them. */
  readonly hold: boolean;
}

interface Lasting {
  readonly forMs: Millis;
}

export interface CrashFault extends Lasting {
  readonly fault: 'crash';
  readonly targets: readonly Target[];
  readonly moment: CrashMoment;
}

/** Crashes the process when it reaches the `nth` point of this kind, whatever it is doing: recovering, writing a snapshot, cleaning its log. */
export interface CrashAtFault extends Lasting {
  readonly fault: 'crash-at';
  readonly targets: readonly Target[];
  readonly of: AwaitKind | 'any';
  readonly nth: number;
  /** The number of times that it crashes. After each of these crashes, the count of points begins again. */
  readonly times: number;
  /** Restarts the process first, so that the points during its start count. */
  readonly restart: boolean;
}

/** Shuts the process down cleanly, and starts it again. */
export interface StopFault extends Lasting {
  readonly fault: 'stop';
  readonly targets: readonly Target[];
}

export interface PauseFault extends Lasting {
  readonly fault: 'pause';
  readonly targets: readonly Target[];
}

/** `groups` are the sides of the partition, not Raft groups. The links between them are cut. Members on no side can reach all. */
export interface PartitionFault extends Lasting {
  readonly fault: 'partition';
  readonly groups: readonly (readonly number[])[];
  readonly direction: Direction;
}

export interface IsolateFault extends Lasting {
  readonly fault: 'isolate';
  readonly targets: readonly Target[];
  readonly direction: Direction;
}

export interface LinkTarget {
  readonly from: number;
  readonly to: number;
  /** Both directions. */
  readonly both: boolean;
}

export interface NetworkFault extends Lasting, LinkChange {
  readonly fault: 'network';
  readonly link: LinkTarget;
  /** Breaks the connection at the beginning. It is restored shortly after. */
  readonly reset: boolean;
}

export interface DiskFault extends Lasting {
  readonly fault: 'disk';
  readonly targets: readonly Target[];
  /**
   * `slow`, `hang` and `full` last for the whole duration. `fsync-error`: syncs fail, but not after a restart. `torn-write`: the process
   * crashes during its next write, of which a part survives; the duration counts from there.
   * `corrupt`: a bit on the disk flips, if the groups can survive that. `lost-end`: likewise, but the process is killed, and its log
   * loses synced bytes at its end; the process is down for the duration. `old-copy`: the disk is copied, and after the duration the
   * process restarts from that copy, if the groups can survive that and all other processes have heard of its later writes.
   */
  readonly kind: 'slow' | 'hang' | 'full' | 'fsync-error' | 'torn-write' | 'corrupt' | 'lost-end' | 'old-copy';
  /** For `slow` and `hang`, `log` affects the snapshots, too. */
  readonly files: DiskFiles;
  /** For `corrupt`: only entries of this group; null for any. */
  readonly group: number | null;
  /** For `slow`: the factor by which operations take longer. */
  readonly factor: number;
}

export interface ClockFault extends Lasting {
  readonly fault: 'clock';
  readonly targets: readonly Target[];
  /** The deviation of its clocks' speed, in parts per million. */
  readonly driftPpm: number;
  /** The time by which its wall clock is ahead while the fault lasts. */
  readonly skewMs: Millis;
  /** Moves its wall clock permanently. */
  readonly jumpMs: Millis;
  /** Moves both its clocks forward, like those of a virtual machine that was suspended. */
  readonly leapMs: Millis;
}

/** The process crashes and restarts with an empty disk. Skipped if a group would not survive that. */
export interface WipeFault extends Lasting {
  readonly fault: 'wipe';
  readonly targets: readonly Target[];
}

/** A request to the leader of a group. For `set`, the targets are all new voters. */
export interface MembershipFault extends Lasting {
  readonly fault: 'membership';
  readonly kind: 'add' | 'remove' | 'set' | 'transfer';
  readonly group: number;
  readonly targets: readonly Target[];
}

export type Fault =
  | ClockFault
  | MembershipFault
  | WipeFault
  | CrashFault
  | CrashAtFault
  | StopFault
  | PauseFault
  | PartitionFault
  | IsolateFault
  | NetworkFault
  | DiskFault;

export type Step = { readonly atMs: Millis } & Fault;

/** The faults of members outside the core (see Ending). `deaf`: hears nothing from the core. `mute`: is not heard by it. `well`: no fault. */
export const permanentFaults = ['down', 'cut', 'deaf', 'mute', 'paused', 'well'] as const;
export type PermanentFault = (typeof permanentFaults)[number];

/** The second phase (checks/liveness.ts): a quorum, the core, has no faults and must recover. The faults of the others are permanent. */
export interface Ending {
  /** The order in which members are added to the core, until it is a quorum of every group. */
  readonly core: readonly number[];
  /** For each member, its fault if it is not in the core. */
  readonly others: readonly PermanentFault[];
}

export interface Schedule {
  readonly steps: readonly Step[];
  readonly ending: Ending;
}

export const plainLink: LinkChange = {
  loss: 0,
  duplicate: 0,
  reorder: 0,
  delayMs: 0,
  jitterMs: 0,
  bandwidth: 0,
  hold: false,
};

/** The target as in a scenario file. */
export function targetText(target: Target): string {
  switch (target.type) {
    case 'member':
      return memberName(target.member);
    case 'leader':
      return target.group === 0 ? 'leader' : `shard:${target.group - 1}/leader`;
    default:
      return target.type;
  }
}

export const groupName = (group: number): string => (group === 0 ? 'control' : `shard-${group - 1}`);

export const memberName = (member: number): string => `broker-${member + 1}`;
