// This member's copy of the replicated state, such as the rows of a shard. Committed entries advance it (applier.ts), and snapshots save
// or replace it (snapshots/group-snapshots.ts). The snapshots send the chart `compact` and `snapshot.sent`.
import { unavailable } from '../../../core/base/errors.ts';
import type { RaftEvent } from '../../../machines/raft/events.ts';
import type { Channel } from '../../../streams/channel.ts';
import type { LogEntry } from '../../base/stores/log/log-store.ts';
import { type Applier, createApplier } from './applier.ts';
import type { ChartView } from './chart-view.ts';
import type { RaftGroup, RaftGroupPorts } from './raft-group.ts';
import { createGroupSnapshots, type GroupSnapshots } from './snapshots/group-snapshots.ts';
import type { StartPosition } from './start.ts';

export interface Replica extends Pick<RaftGroup, 'snapshot' | 'compact'> {
  readonly applier: Applier;
  /** Null if the broker has no store for snapshots, or the state cannot be saved. */
  readonly snapshots: GroupSnapshots | null;
  stop(): void;
}

interface ReplicaOptions {
  readonly start: StartPosition;
  /** Called with each chunk of entries when the state has it. */
  readonly applied: (entries: readonly LogEntry[]) => void;
  /** Called after `applied`, and also when a snapshot has replaced the state. */
  readonly advanced: () => void;
}

export function createReplica(
  ports: Pick<RaftGroupPorts, 'group' | 'clock' | 'log' | 'machine' | 'snapshots' | 'failed'>,
  view: ChartView,
  inbox: Channel<RaftEvent>,
  { start, applied, advanced }: ReplicaOptions,
): Replica {
  const { group, clock, log, machine, failed } = ports;
  const applier = createApplier({
    group,
    from: start.position,
    state: start.stateIndex,
    log,
    clock,
    machine,
    onApplied(entries) {
      applied(entries);
      advanced();
      snapshots?.applied(entries);
    },
    onError: failed,
  });
  const { saved } = machine;
  const snapshots: GroupSnapshots | null =
    ports.snapshots === undefined || saved === undefined
      ? null
      : createGroupSnapshots({
          ...ports.snapshots,
          group,
          clock,
          state: saved,
          applier,
          context: view.context,
          send: (event) => inbox.next(event),
          restored: advanced,
          failed,
        });

  return {
    applier,
    snapshots,
    snapshot(done) {
      if (snapshots === null) clock.defer(() => done(unavailable(`this broker takes no snapshots of ${group}`), 0));
      else snapshots.create(done);
    },
    compact() {
      if (!view.isStopped()) snapshots?.compact();
    },
    stop() {
      snapshots?.stop();
      applier.stop();
    },
  };
}
