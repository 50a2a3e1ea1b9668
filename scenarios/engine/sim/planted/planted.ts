// A planted bug changes a port of a member, or a decision of its chart.
import type { SnapshotPorts } from '../../../../src/actors/cluster/raft/snapshots/group-snapshots.ts';
import type { RaftGroup } from '../../../../src/actors/cluster/raft/raft-group.ts';
import type { Disk } from '../../../../src/actors/base/stores/disk/disk.ts';
import type { LogStore } from '../../../../src/actors/base/stores/log/log-store.ts';
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import type { raftMachine } from '../../../../src/machines/raft/raft-machine.ts';
import type { Clock } from '../../../../src/streams/time/clock.ts';
import type { RaftEnvelope } from '../../../../src/streams/envelope.ts';

/** All fields are optional. An object is used for one run only, so it may have state. */
export interface Planted {
  /** Replaces the log of a member. */
  readonly log?: (log: LogStore, clock: Clock, self: BrokerId) => LogStore;
  /** Replaces the snapshots of a member. */
  readonly snapshots?: (ports: SnapshotPorts) => SnapshotPorts;
  /** Replaces the disk that holds the snapshots of a process. */
  readonly snapshotDisk?: (disk: Disk, clock: Clock) => Disk;
  /** Replaces the clock of a member. */
  readonly clock?: (clock: Clock) => Clock;
  /** A member trusts its disk although it was lost. */
  readonly trustsStorage?: true;
  /** A member does not compare its log with the marks that the others remember. */
  readonly ignoresMarks?: true;
  /** Replaces the Raft chart. */
  readonly chart?: typeof raftMachine;
  /** Changes messages that a member sends. */
  readonly outgoing?: (envelope: RaftEnvelope) => RaftEnvelope;
  /** Changes messages that a member receives. */
  readonly incoming?: (envelope: RaftEnvelope) => RaftEnvelope;
  /** Replaces the interface for clients. */
  readonly group?: (group: RaftGroup, clock: Clock) => RaftGroup;
}
