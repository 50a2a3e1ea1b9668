// What waits for the next entry of a shard's log: the proposals of callers, oldest first, and the leader's own changes of hosts.
import type { HostId } from '../../../../core/base/ids.ts';
import type { HostUpdate } from '../hosts/host-records.ts';
import type { ProposalOutcome, RowProposal } from '../row-proposal.ts';

/** Like a RowProposal, but the leader may add other changes of a host. */
export interface LeaderProposal extends Pick<RowProposal, 'rows' | 'samples' | 'mayWait' | 'isImport' | 'deltas'> {
  readonly hosts: readonly HostUpdate[];
}

export interface QueuedProposal {
  readonly proposal: LeaderProposal;
  /** The size of its rows and samples. */
  readonly bytes: number;
  readonly done: (outcome: ProposalOutcome) => void;
}

export class ProposalQueue {
  #proposals: QueuedProposal[] = [];
  readonly #announcements = new Map<HostId, HostUpdate>();
  #bytes = 0;
  #isUrgent = false;

  /** The size of all proposals. */
  bytes(): number {
    return this.#bytes;
  }

  hasProposals(): boolean {
    return this.#proposals.length > 0;
  }

  isEmpty(): boolean {
    return this.#proposals.length === 0 && this.#announcements.size === 0;
  }

  /** False while all that is queued may wait for the tick. */
  isUrgent(): boolean {
    return this.#isUrgent;
  }

  add(queued: QueuedProposal): void {
    this.#proposals.push(queued);
    this.#bytes += queued.bytes;
    if (queued.proposal.mayWait !== true) this.#isUrgent = true;
  }

  /** Merges the update into an earlier one of the same host. */
  announce(update: HostUpdate, mayWait: boolean): void {
    this.#announcements.set(update.host, { ...this.#announcements.get(update.host), ...update });
    if (!mayWait) this.#isUrgent = true;
  }

  /** Offers the announcements to `take` until it returns false, and removes those that it has taken. */
  offerAnnouncements(take: (update: HostUpdate) => boolean): void {
    for (const [host, update] of this.#announcements) {
      if (!take(update)) return;
      this.#announcements.delete(host);
    }
  }

  /** Like `offerAnnouncements`. */
  offerProposals(take: (queued: QueuedProposal, isFirst: boolean) => boolean): void {
    let taken = 0;
    for (const queued of this.#proposals) {
      if (!take(queued, taken === 0)) break;
      taken++;
      this.#bytes -= queued.bytes;
    }
    this.#proposals = this.#proposals.slice(taken);
  }

  /** Call this after an entry was made. What did not fit into it has had its wait, and is urgent from now on. */
  hurryRest(): void {
    this.#isUrgent = !this.isEmpty();
  }

  /** Empties the queue. @returns the proposals, whose callers still need an answer. */
  clear(): readonly QueuedProposal[] {
    const proposals = this.#proposals;
    this.#proposals = [];
    this.#bytes = 0;
    this.#announcements.clear();
    this.#isUrgent = false;
    return proposals;
  }
}
