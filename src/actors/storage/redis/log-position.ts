// How far the log of a shard is written to the store, and the reader that continues from there.
//
// Invariants
//   1. All entries up to `through` are written, except for hosts that another cluster writes; `locate` goes back for those. Some hosts may be
//      further ahead.
//   2. The reader is never behind `through`. If it is ahead, a batch is being gathered or written, has failed or was refused.
import type { ClusterId, HostId, LogIndex } from '../../../core/base/ids.ts';
import type { ShardReader } from '../../cluster/shard/shard-reader.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import type { HostPositions } from './host-positions.ts';
import type { RecentHosts } from './recent-hosts.ts';
import type { RowPosition, RowStore } from './row-store.ts';
import type { WriterLag } from './writer-lag.ts';

interface LogPosition {
  through(): LogIndex;
  /** Notes that all entries up to this one are written. */
  advance(index: LogIndex): void;
  /** Null until the store has answered for the first time. */
  reader(): ShardReader | null;
  /** Asks the store up to which entry each host is written, and moves the reader back if necessary. Hosts that are gone are forgotten here. */
  locate(): void;
  close(): void;
}

interface LogPositionPorts {
  readonly cluster: ClusterId;
  readonly shard: Shard;
  readonly readers: ShardReaders;
  readonly store: Pick<RowStore, 'positions'>;
}

interface Owner {
  readonly hosts: HostPositions;
  readonly recent: RecentHosts;
  readonly lag: WriterLag;
  /** Called when `locate` is done. */
  readonly located: () => void;
  /** Called when the reader has read entries from the log. */
  readonly ready: () => void;
  readonly failed: (error: Error) => void;
}

export function createLogPosition({ cluster, shard, readers, store }: LogPositionPorts, owner: Owner): LogPosition {
  const { hosts, recent, lag, ready, failed } = owner;
  let reader: ShardReader | null = null;
  let through: LogIndex = 0;

  function locate(): void {
    const hostIds = [...new Set([...shard.hosts.keys(), ...hosts.ids()])].filter(recent.has);
    // A host that first appears after this point has rows only in later entries.
    const applied = shard.appliedIndex;
    store.positions(cluster, hostIds, (error, positions) => {
      if (error !== null) return failed(error);
      resumeFrom(reader === null ? applied : through, hostIds, positions);
      owner.located();
    });
  }

  /** @param latest all entries up to this one are written, unless the positions show that some are not. */
  function resumeFrom(latest: LogIndex, hostIds: readonly HostId[], positions: readonly (RowPosition | null)[]): void {
    const beforeFirst = Math.max(shard.indexAt(recent.expiredMs()), shard.firstReadable) - 1;
    // If the writer has followed the log until now, it has seen every host, so a new host has no earlier rows.
    const newAfter = reader === null ? beforeFirst : latest;
    const from = Math.min(latest, hosts.adopt(hostIds, positions, { through, newAfter, lostAfter: beforeFirst }));
    if (reader !== null && reader.position === through && from === through) return;
    lag.noteWaiting();
    if (from < through) lag.isKnown = false;
    reader?.close();
    through = from;
    reader = readers.open(shard.id, { from: { after: from, coveredMs: 0 }, ready, failed });
  }

  return {
    through: () => through,
    advance(index) {
      through = index;
    },
    reader: () => reader,
    locate,
    close: () => reader?.close(),
  };
}
