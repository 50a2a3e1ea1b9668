// The requests of this broker to its Raft member: proposals, reads, changes of the members, and transfers of leadership. Each becomes an
// event of the chart (`propose`, `read`, `changeMembership`, `transfer`), and waits in the list of its kind until it has exactly one answer.
import { cached } from '../../../core/base/cached.ts';
import { unavailable, type VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, GroupId, LogIndex } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { replySlackMs } from '../../../machines/raft/conditions.ts';
import type { RaftEvent } from '../../../machines/raft/events.ts';
import type { Channel } from '../../../streams/channel.ts';
import type { LogEntry } from '../../base/stores/log/log-store.ts';
import { type Changes, createChanges } from './changes.ts';
import type { ChartView } from './chart-view.ts';
import { createPendingReads, type PendingReads } from './pending-reads.ts';
import { createProposals, type Proposals } from './proposals.ts';
import type { RaftGroup, RaftGroupPorts } from './raft-group.ts';
import type { Refusal } from './refusal.ts';
import { createTransfers, type Transfers } from './transfers.ts';

export interface Requests extends Pick<RaftGroup, 'propose' | 'changeMembership' | 'transfer'> {
  readonly proposals: Proposals;
  readonly changes: Changes;
  readonly transfers: Transfers;
  readonly reads: PendingReads;
  /** Answers the proposals and changes that waited for the indexes of these entries. An entry of another term has overwritten theirs. */
  readonly applied: (entries: readonly LogEntry[]) => void;
  /** Returns the error for a request that needs the leader. */
  notLeading(): VedetteError;
  /** Answers all open requests. */
  stop(): void;
}

interface Lookups {
  /** The last applied entry. */
  readonly applied: () => LogIndex;
  /** True if the disk of this peer is full. */
  readonly isFull: (peer: BrokerId) => boolean;
}

export function createRequests(
  ports: Pick<RaftGroupPorts, 'self' | 'group' | 'clock' | 'random' | 'log' | 'options'>,
  view: ChartView,
  inbox: Channel<RaftEvent>,
  lookups: Lookups,
): Requests {
  const { self, group, clock, log, options } = ports;
  const answerTimeoutMs = () =>
    limits.raft.answerTimeouts * (options.electionMaxMs + replySlackMs(view.context().conditions));
  const proposals = createProposals(clock, ({ ticket, payloads, bytes }) =>
    inbox.next({ type: 'propose', ticket, count: payloads.length, bytes, at: clock.monotonic() }),
  );
  const changes = createChanges(clock);
  const transfers = createTransfers(group, clock, answerTimeoutMs);
  const reads = createPendingReads(
    clock,
    ports.random.integer(1, 0xffff_ffff),
    lookups.applied,
    (read) => inbox.next({ type: 'read', read, at: clock.monotonic() }),
    () => (view.leads() ? null : answerTimeoutMs()),
  );

  /**
   * Checks the reasons to refuse a proposal that the statechart cannot see. A member that does not lead skips the checks of the disk,
   * so that the caller learns which broker leads.
   */
  function refusalFor(payload: Uint8Array): Refusal | null {
    if (view.isStopped()) return 'stopped';
    if (payload.length > limits.raft.entryBytesMax) return 'tooLarge';
    if (!view.leads()) return null;
    if (log.full) return 'logFull';
    return log.pendingBytes > limits.raft.pendingWriteBytesMax ? 'uncommittedLimit' : null;
  }

  return {
    proposals,
    changes,
    transfers,
    reads,
    propose(payload, timeoutMs, done) {
      const refusal = refusalFor(payload);
      if (refusal === null) proposals.open(payload, timeoutMs, done);
      else proposals.refuse(done, refusal, view.otherLeader());
    },
    changeMembership(seen, target, timeoutMs, done) {
      const refusal = log.full && view.leads() ? 'logFull' : null;
      const begin = (ticket: number): void => {
        if (refusal !== null) changes.refused(ticket, refusal, '', view.otherLeader());
        else inbox.next({ type: 'changeMembership', ticket, seen, target, at: clock.monotonic() });
      };
      changes.open(timeoutMs, begin, done);
    },
    transfer(to, done) {
      const begin = (): void => {
        if (view.isStopped()) return;
        if (view.leads() && lookups.isFull(to)) return transfers.ended(to, 'diskFull');
        inbox.next({ type: 'transfer', to, at: clock.monotonic() });
        if (to === self) transfers.ended(to, 'cancelled');
      };
      transfers.open(to, begin, (error) => done(to === self && view.leads() ? null : error));
    },
    applied(entries) {
      const leader = view.otherLeader();
      for (const { index, term } of entries) {
        proposals.applied(index, term, leader);
        changes.applied(index, term, leader);
      }
    },
    notLeading: createNotLeading(group, view),
    stop() {
      proposals.stop();
      changes.stop();
      transfers.stop();
      reads.stop();
    },
  };
}

/** During an election, every read is refused. Creating an error takes longer than the read, so they share one. */
function createNotLeading(group: GroupId, view: ChartView): () => VedetteError {
  const errors = new Map<BrokerId | null, VedetteError>();
  const create = (leader: BrokerId | null) =>
    unavailable(leader === null ? `${group} has no leader at the moment` : `${leader} leads ${group}`);
  return () => cached(errors, view.otherLeader(), create);
}
