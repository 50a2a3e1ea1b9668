// Proposals in progress. Each one ends in exactly one outcome.
//
//   open ──▶ queued ──next turn──▶ proposed ──▶ appended at (index, term) ──▶ applied · overwritten
//
// A proposal that was appended, and then truncated from this member's log, may still succeed: another member may hold it, be
// elected and commit it. It has failed for certain only when another entry is applied at its index.
//
// Proposals of one turn of the event loop form a batch: one event, one write, and one message per follower, up to a limit. While
// a batch is in progress, new proposals gather until it is applied, `gatherMs` have passed, or `gatherBytes` are reached. So a
// single proposal is sent at once, and under load there are few large batches, which cost less than many small ones.
import { present } from '../../../core/base/assert.ts';
import type { BrokerId, LogIndex, Millis, Term } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Outcome } from '../../../core/data/cluster/outcome.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import { createPending, type Settle } from '../../../streams/pending.ts';
import { type Refusal, refusal } from './refusal.ts';

type Done = (outcome: Outcome<LogIndex>) => void;

export interface Batch {
  /** Identifies the batch in the events and effects of the statechart. */
  readonly ticket: number;
  readonly payloads: readonly Uint8Array[];
  readonly bytes: number;
}

export interface Proposals {
  /** Calls `done` exactly once, asynchronously. The timeout starts now. */
  open(payload: Uint8Array, timeoutMs: Millis, done: Done): void;
  /** Reports a proposal that cannot be accepted, asynchronously. */
  refuse(done: Done, reason: Refusal, leader: BrokerId | null): void;
  /** The batch was appended, starting at entry `first`. Returns the payloads of its entries. */
  appended(ticket: number, first: LogIndex, term: Term): readonly Uint8Array[];
  /** The batch was not appended. */
  refused(ticket: number, reason: Refusal, leader: BrokerId | null): void;
  /** The entry at `index` was applied, with this term. */
  applied(index: LogIndex, term: Term, leader: BrokerId | null): void;
  stop(): void;
}

const { gatherMs, gatherBytes } = limits.raft;

interface Proposal {
  readonly payload: Uint8Array;
  readonly settle: Settle<LogIndex>;
}

export function createProposals(clock: Clock, begin: (batch: Batch) => void): Proposals {
  const pending = createPending<LogIndex>(clock);
  let queued: Proposal[] = [];
  const proposedBatches = new Map<number, readonly Proposal[]>();
  const appendedProposals = new Map<LogIndex, { readonly term: Term; readonly proposal: Proposal }[]>();
  /** Number of proposals that are appended but not applied. */
  let unappliedCount = 0;
  let queuedBytes = 0;
  let gatherTimer: Timer | null = null;
  let isFlushScheduled = false;
  let nextTicket = 1;
  let stopped = false;

  function add(proposal: Proposal): void {
    queued.push(proposal);
    queuedBytes += proposal.payload.length;
    if (isFlushScheduled) return;
    if (unappliedCount === 0 || queuedBytes >= gatherBytes) flushSoon();
    else gatherTimer ??= clock.after(gatherMs, flushSoon);
  }

  /** Sends the queue at the end of this turn of the event loop. */
  function flushSoon(): void {
    gatherTimer?.cancel();
    gatherTimer = null;
    if (isFlushScheduled || queued.length === 0) return;
    isFlushScheduled = true;
    clock.defer(flush);
  }

  function flush(): void {
    isFlushScheduled = false;
    if (stopped) return;
    const waiting = queued;
    queued = [];
    queuedBytes = 0;
    for (const batch of batches(waiting)) {
      const ticket = nextTicket++;
      proposedBatches.set(ticket, batch);
      const payloads = batch.map(({ payload }) => payload);
      begin({ ticket, payloads, bytes: payloads.reduce((sum, { length }) => sum + length, 0) });
    }
  }

  function take(ticket: number): readonly Proposal[] {
    const batch = present(proposedBatches.get(ticket), () => `ticket ${ticket} is open`);
    proposedBatches.delete(ticket);
    return batch;
  }

  return {
    open(payload, timeoutMs, done) {
      add({ payload, settle: pending.add(timeoutMs, 'a majority of the brokers did not confirm it in time', done) });
    },
    refuse(done, reason, leader) {
      clock.defer(() => done(refusal(reason, leader)));
    },
    appended(ticket, first, term) {
      const batch = take(ticket);
      batch.forEach((proposal, at) => {
        const sameIndex = appendedProposals.get(first + at);
        if (sameIndex === undefined) appendedProposals.set(first + at, [{ term, proposal }]);
        else sameIndex.push({ term, proposal });
      });
      unappliedCount += batch.length;
      return batch.map(({ payload }) => payload);
    },
    refused(ticket, reason, leader) {
      for (const proposal of take(ticket)) proposal.settle(refusal(reason, leader));
    },
    applied(index, term, leader) {
      const proposalsHere = appendedProposals.get(index);
      if (proposalsHere === undefined) return;
      appendedProposals.delete(index);
      unappliedCount -= proposalsHere.length;
      for (const { term: proposedIn, proposal } of proposalsHere) {
        if (proposedIn === term) proposal.settle({ outcome: 'done', value: index });
        else proposal.settle(refusal('overwritten', leader));
      }
      if (unappliedCount === 0) flushSoon();
    },
    stop() {
      stopped = true;
      gatherTimer?.cancel();
      for (const proposal of queued) proposal.settle(refusal('stopped', null));
      pending.stop();
      queued = [];
      proposedBatches.clear();
      appendedProposals.clear();
    },
  };
}

/** Splits the queue into batches within the limits of one event. A single larger proposal is a batch of its own. */
function batches(proposals: readonly Proposal[]): Proposal[][] {
  const { proposeEntriesMax, appendBytesMax } = limits.raft;
  const all: Proposal[][] = [];
  let batch: Proposal[] = [];
  let bytes = 0;
  for (const proposal of proposals) {
    if (batch.length === proposeEntriesMax || (batch.length > 0 && bytes + proposal.payload.length > appendBytesMax)) {
      all.push(batch);
      batch = [];
      bytes = 0;
    }
    batch.push(proposal);
    bytes += proposal.payload.length;
  }
  if (batch.length > 0) all.push(batch);
  return all;
}
