// Decides when the leader of a shard turns its queue into an entry. The first line that applies wins. A full queue has `batchBytes`.
//
//   the queue is not full, and all of it may wait           at the next tick (tick.ts)
//   the leader does not serve yet                           after `batchMs`
//   the queue is not full, and another entry is pending     after `batchMs`, or when that entry has its outcome
//   the queue is full, or has waited for another entry      in the next turn of the event loop
//   otherwise                                               after `gatherMs`, so that more rows can join
import { limits } from '../../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import type { RaftGroup } from '../../raft/raft-group.ts';
import type { Tick } from '../tick.ts';
import type { PendingEntries } from './pending-entries.ts';
import type { ProposalQueue } from './proposal-queue.ts';

interface FlushTimer {
  /** @param isGathered true if the rows waited while another entry was in progress. Then they need no more time to gather. */
  schedule(isGathered?: boolean): void;
  /** A flush that is due already still happens. */
  stop(): void;
}

interface FlushTimerPorts {
  readonly raft: Pick<RaftGroup, 'status'>;
  readonly queue: Pick<ProposalQueue, 'bytes' | 'isUrgent'>;
  readonly pending: Pick<PendingEntries, 'isEmpty'>;
  readonly clock: Clock;
  readonly tick: Tick;
}

const { gatherMs, batchMs, batchBytes } = limits.shard;

export function createFlushTimer(ports: FlushTimerPorts, flush: () => void): FlushTimer {
  const { raft, queue, pending, clock, tick } = ports;
  let batchTimer: Timer | null = null;
  /** True if `flush` follows in the next turn, or after `gatherMs`. */
  let isDue = false;
  let stopped = false;

  function flushAfterBatchMs(): void {
    batchTimer = null;
    flush();
  }

  function flushWhenDue(): void {
    isDue = false;
    flush();
  }

  return {
    schedule(isGathered = false) {
      if (stopped || isDue) return;
      const isFull = queue.bytes() >= batchBytes;
      if (!queue.isUrgent() && !isFull) return tick.wait(flush);
      if (!raft.status.serving || (!pending.isEmpty() && !isFull)) {
        batchTimer ??= clock.after(batchMs, flushAfterBatchMs);
        return;
      }
      batchTimer?.cancel();
      batchTimer = null;
      isDue = true;
      if (isGathered || isFull) clock.defer(flushWhenDue);
      else clock.after(gatherMs, flushWhenDue);
    },
    stop() {
      stopped = true;
      tick.cancel(flush);
      batchTimer?.cancel();
    },
  };
}
