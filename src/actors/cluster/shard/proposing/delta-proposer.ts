// Puts the deltas of OTLP into entries of their own, as totals (series/delta-totals.ts). A total can be far larger than its delta, so one
// proposal may take several entries.
//
// The deltas wait by their host and series, whatever proposal has brought them. So those of one series are added in one pass, and hosts and
// series take turns: a large request does not hold up the others.
//
// Invariant: only one such entry is pending. If an entry failed, a total that built on it would have a delta that is sent again.
import { cached } from '../../../../core/base/cached.ts';
import type { HostId } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Outcome } from '../../../../core/data/cluster/outcome.ts';
import { type Delta, deltaBytes, keyOfSeries } from '../../../../core/data/protocols/otlp-deltas.ts';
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
  readonly bytes: number;
  readonly done: (outcome: ProposalOutcome) => void;
  /** The number of its deltas that are in no entry yet. */
  left: number;
  refused: RefusedSamples | null;
}

interface Waiting {
  readonly delta: Delta;
  readonly queued: Queued;
}

export class DeltaProposer {
  readonly #ports: DeltaProposerPorts;
  readonly #queue = new Set<Queued>();
  /** By host and `keyOfSeries`, each in the order of their turns. */
  readonly #waiting = new Map<HostId, Map<string, Waiting[]>>();
  #entry: PendingEntry | null = null;
  #isScheduled = false;
  /** The size of the deltas that wait. */
  bytes = 0;

  constructor(ports: DeltaProposerPorts) {
    this.#ports = ports;
  }

  add(deltas: readonly Delta[], done: Queued['done']): void {
    const bytes = deltas.reduce((sum, delta) => sum + deltaBytes(delta), 0);
    const queued = { bytes, done, left: deltas.length, refused: null };
    this.#queue.add(queued);
    for (const sent of deltas) {
      const delta = this.#ports.filler.placeDelta(sent);
      const ofHost = cached(this.#waiting, delta.host, () => new Map<string, Waiting[]>());
      cached(ofHost, keyOfSeries(delta), () => []).push({ delta, queued });
    }
    this.bytes += bytes;
    this.schedule();
  }

  /** Call it when the outcome of any entry is certain. */
  schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    this.#ports.clock.after(0, () => {
      this.#isScheduled = false;
      if (this.#entry?.outcome !== null && this.#ports.raft.status.serving) this.#flush();
    });
  }

  /** Call it when the leadership has ended. The next one begins with all entries applied or lost. */
  refuseAll(outcome: ProposalOutcome): void {
    this.#entry = null;
    this.#waiting.clear();
    for (const queued of this.#queue) this.#answer(queued, outcome);
  }

  #flush(): void {
    const { filler, pending, settled } = this.#ports;
    const entry = newPendingEntry();
    const draft = filler.newDraft();
    const waitsFor = new Set([entry]);
    const touched = new Set<Queued>();
    const isFull = () => draft.bytes >= limits.shard.batchBytes || filler.totals.work >= limits.deltas.samplesAtOnce;

    /** @returns the deltas that still wait. */
    const addSome = (all: readonly Waiting[]): Waiting[] => {
      const open = all.filter(({ queued }) => this.#queue.has(queued)).sort((a, b) => a.delta.timeMs - b.delta.timeMs);
      const deltas = open.map(({ delta }) => delta);
      const refusals = deltas.length === 0 ? [] : filler.addDeltas(deltas, entry, draft, waitsFor);
      refusals.forEach((refused, at) => {
        const { queued } = open[at] as Waiting;
        queued.left--;
        queued.refused = addRefused(queued.refused, refused);
        touched.add(queued);
      });
      return open.slice(refusals.length);
    };

    takeTurns(this.#waiting, isFull, (ofHost) => {
      takeTurns(ofHost, isFull, (all) => {
        const left = addSome(all);
        return left.length === 0 ? null : left;
      });
      return ofHost.size === 0 ? null : ofHost;
    });
    filler.totals.endEntry();
    this.#entry = entry;
    const finished = [...touched].filter(({ left }) => left === 0);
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

/** Serves each item at most once. What `serve` leaves of an item goes to the end. */
function takeTurns<Key, Item>(items: Map<Key, Item>, isOver: () => boolean, serve: (item: Item) => Item | null): void {
  let turns = items.size;
  for (const [key, item] of items) {
    if (turns-- === 0 || isOver()) return;
    const left = serve(item);
    items.delete(key);
    if (left !== null) items.set(key, left);
  }
}
