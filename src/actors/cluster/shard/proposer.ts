// Runs on the leader of a shard: combines the new rows of waiting proposals into log entries. Under low load there is one entry at a time,
// under high load one every few milliseconds. Proposals that may wait are kept until the next tick (tick.ts).
//
//   propose ─▶ queue ─▶ drop known rows ─▶ entry ─▶ Raft ─▶ outcome ─▶ all callers with rows in the entry
//
// The parts are in proposing/: the queue, the timer that flushes it, the filler that drops known rows, and the pending entries.
// The deltas of OTLP have a queue and entries of their own there.
//
// Invariants
//   1. A row is not proposed again while an entry with it may still be applied. If an entry takes too long, its callers get `unknown`, but
//      its rows are remembered until the outcome is certain, or the term has ended.
//   2. An entry is never larger than the limit of Raft. When it is full, the remaining proposals go into the next one.
//   3. A new leader keeps proposals until it serves, for `batchMs` at most. A caller that is refused would not learn when to try again.
import type { BrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import { type NotDone, notDone } from '../../../core/data/cluster/outcome.ts';
import type { HostUpdate } from './hosts/host-records.ts';
import { DeltaProposer } from './proposing/delta-proposer.ts';
import { EntryFiller, type EntryFillerPorts } from './proposing/entry-filler.ts';
import { createFlushTimer } from './proposing/flush-timer.ts';
import { createPendingEntries, newPendingEntry, type PendingEntriesPorts } from './proposing/pending-entries.ts';
import { type LeaderProposal, ProposalQueue } from './proposing/proposal-queue.ts';
import { addRefused, type ProposalOutcome } from './row-proposal.ts';
import { recordsBytes } from './rows-codec.ts';
import type { Tick } from './tick.ts';

export interface Proposer {
  propose(proposal: LeaderProposal, done: (outcome: ProposalOutcome) => void): void;
  /** Proposes a change of a host's record. This may fail; the caller checks periodically whether it was replicated. */
  announce(update: HostUpdate): void;
  /** Leadership began or ended. Pending entries belong to the previous leadership. */
  leadershipChanged(): void;
  readonly counters: Readonly<EntryFiller['counters']>;
  stop(): void;
}

interface ProposerPorts extends EntryFillerPorts, PendingEntriesPorts {
  /** True while the files are behind the log. An import then has to wait, or it would fill the log, and live rows would be refused. */
  readonly isFilingBehind: () => boolean;
  readonly tick: Tick;
}

const { batchBytes, waitingBytesMax } = limits.shard;

export function createProposer(ports: ProposerPorts): Proposer {
  const { raft, clock, tick } = ports;
  const queue = new ProposalQueue();
  const filler = new EntryFiller(ports);
  const pending = createPendingEntries(ports, (entry) => {
    filler.forget(entry);
    deltas.schedule();
  });
  const deltas: DeltaProposer = new DeltaProposer({ raft, clock, filler, pending, settled: scheduleGathered });
  const timer = createFlushTimer({ raft, queue, pending, clock, tick }, flush);
  let stopped = false;

  /** Makes one entry of about `batchBytes` from the front of the queue, and proposes it. */
  function flush(): void {
    if (stopped || queue.isEmpty()) return;
    if (!raft.status.serving) return refuseAll();
    const entry = newPendingEntry();
    const draft = filler.newDraft();
    queue.offerAnnouncements((update) => {
      if (draft.bytes >= batchBytes) return false;
      filler.addHost(update, entry, draft);
      return true;
    });
    queue.offerProposals((queued, isFirst) => {
      if ((!isFirst && draft.bytes >= batchBytes) || !filler.fits(queued, draft)) return false;
      const { proposal, done } = queued;
      const { waitsFor, refused, rest } = filler.addProposal(proposal, entry, draft);
      const answer = (outcome: ProposalOutcome) =>
        done(outcome.outcome === 'done' ? { outcome: 'done', value: addRefused(refused, outcome.value) } : outcome);
      pending.waitFor(waitsFor, (outcome) => {
        if (outcome.outcome !== 'done') done(outcome);
        else if (rest === undefined) answer({ outcome: 'done', value: null });
        else proposer.propose({ rows: [], samples: rest, hosts: [] }, answer);
      });
      return true;
    });
    pending.propose(entry, draft, scheduleGathered);
    queue.hurryRest();
    if (queue.isUrgent()) timer.schedule();
  }

  function scheduleGathered(): void {
    if (!queue.isEmpty()) timer.schedule(true);
  }

  function refuseAll(): void {
    for (const { done } of queue.clear()) done(notLeading(raft.status.leader));
    deltas.refuseAll(notLeading(raft.status.leader));
  }

  const proposer: Proposer = {
    propose(proposal, done) {
      const { role, leader } = raft.status;
      const refusal = stopped || role !== 'leader' ? notLeading(leader) : refusalOf(proposal, ports);
      if (refusal !== null) {
        clock.defer(() => done(refusal));
        return;
      }
      const { rows, samples = [] } = proposal;
      const bytes = recordsBytes({ rows, samples });
      if (queue.bytes() + deltas.bytes + bytes > waitingBytesMax) {
        const message = `more than ${sizeText(waitingBytesMax)} of rows are waiting for ${raft.id}`;
        clock.defer(() => done(notDone('RESOURCE_EXHAUSTED', message, leader)));
        return;
      }
      if (proposal.deltas !== undefined) return deltas.add(proposal.deltas, done);
      queue.add({ proposal, bytes, done });
      timer.schedule();
    },
    announce(update) {
      queue.announce(update, tick.isOn());
      timer.schedule();
    },
    leadershipChanged() {
      filler.forgetAll();
      pending.clear();
      if (!raft.status.serving) refuseAll();
      else if (queue.hasProposals()) timer.schedule(true);
    },
    counters: filler.counters,
    stop() {
      stopped = true;
      timer.stop();
      refuseAll();
    },
  };
  return proposer;
}

/** Returns the reason why the leader cannot take a proposal now; null if it can. */
function refusalOf({ isImport, deltas }: LeaderProposal, ports: ProposerPorts): NotDone | null {
  const { id, status } = ports.raft;
  if (deltas !== undefined && !status.serving) return notLeading(status.leader);
  if (isImport === true && ports.isFilingBehind())
    return notDone('RESOURCE_EXHAUSTED', `the history files of ${id} are behind its log`, status.leader);
  return null;
}

function notLeading(leader: BrokerId | null): NotDone {
  return notDone(
    'UNAVAILABLE',
    leader === null ? 'the shard has no leader at the moment' : `the leader of the shard is ${leader}`,
    leader,
  );
}
