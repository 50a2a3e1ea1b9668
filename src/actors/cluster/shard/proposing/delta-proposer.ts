// Puts the deltas of OTLP into entries of their own, as totals (series/delta-totals.ts). A total can be far larger than its delta, so one
// proposal may take several entries.
//
// Invariant: only one such entry is pending. If an entry failed, a total that built on it would have a delta that is sent again.
import { limits } from '../../../../core/base/limits.ts';
import type { Outcome } from '../../../../core/data/cluster/outcome.ts';
import { type Delta, deltaBytes } from '../../../../core/data/protocols/otlp-deltas.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { RaftGroup } from '../../raft/raft-group.ts';
import { addRefused, type ProposalOutcome, type RefusedSamples } from '../row-proposal.ts';
import type { EntryFiller } from './entry-filler.ts';
import { newPendingEntry, type PendingEntries, type PendingEntry } from './pending-entries.ts';

interface DeltaProposerPorts {
  readonly raft: Pick<RaftGroup, 'status'>;
  readonly clock: Clock;
  readonly filler: EntryFiller;
  readonly pending: PendingEntries;
  /** Is called when an entry has Raft's outcome. */
  readonly settled: () => void;
}

interface Queued {
  readonly deltas: readonly Delta[];
  readonly bytes: number;
  readonly done: (outcome: ProposalOutcome) => void;
  /** The number of deltas that are in entries. */
  taken: number;
  refused: RefusedSamples | null;
}

export class DeltaProposer {
  readonly #ports: DeltaProposerPorts;
  readonly #queue = new Set<Queued>();
  #entry: PendingEntry | null = null;
  #isScheduled = false;
  /** The size of the deltas that wait. */
  bytes = 0;

  constructor(ports: DeltaProposerPorts) {
    this.#ports = ports;
  }

  add(deltas: readonly Delta[], done: Queued['done']): void {
    const bytes = deltas.reduce((sum, delta) => sum + deltaBytes(delta), 0);
    this.#queue.add({ deltas, bytes, done, taken: 0, refused: null });
    this.bytes += bytes;
    this.schedule();
  }

  /** Call it when the outcome of any entry is certain. */
  schedule(): void {
    if (this.#isScheduled || this.#queue.size === 0) return;
    this.#isScheduled = true;
    this.#ports.clock.after(0, () => {
      this.#isScheduled = false;
      if (this.#entry?.outcome !== null && this.#ports.raft.status.serving) this.#flush();
    });
  }

  /** Call it when the leadership has ended. The next one begins with all entries applied or lost. */
  refuseAll(outcome: ProposalOutcome): void {
    this.#entry = null;
    for (const queued of this.#queue) this.#answer(queued, outcome);
  }

  #flush(): void {
    const { filler, pending, settled } = this.#ports;
    const entry = newPendingEntry();
    const draft = filler.newDraft();
    const waitsFor = new Set([entry]);
    const touched: Queued[] = [];
    const isFull = () => draft.bytes >= limits.shard.batchBytes || filler.totals.work >= limits.deltas.samplesAtOnce;
    for (const queued of this.#queue) {
      if (isFull()) break;
      if (queued.taken === queued.deltas.length) continue;
      touched.push(queued);
      while (queued.taken < queued.deltas.length && !isFull()) {
        const refused = filler.addDelta(queued.deltas[queued.taken++] as Delta, entry, draft, waitsFor);
        queued.refused = addRefused(queued.refused, refused);
      }
    }
    filler.totals.endEntry();
    if (touched.length === 0) return;
    this.#entry = entry;
    const finished = new Set(touched.filter(({ taken, deltas }) => taken === deltas.length));
    // This has the outcome of the entry alone, before the next one begins.
    pending.waitFor(new Set([entry]), (outcome) => {
      if (outcome.outcome !== 'done') for (const queued of touched) this.#answer(queued, outcome);
    });
    pending.waitFor(waitsFor, (outcome) => finished.forEach((queued) => this.#answer(queued, outcome)));
    pending.propose(entry, draft, settled);
  }

  #answer(queued: Queued, outcome: Outcome<unknown>): void {
    if (!this.#queue.delete(queued)) return;
    this.bytes -= queued.bytes;
    queued.done(outcome.outcome === 'done' ? { outcome: 'done', value: queued.refused } : outcome);
  }
}
