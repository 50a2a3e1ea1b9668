// Holds the proposals of many slow senders until the next tick (shard/tick.ts), and joins their rows into one proposal for each shard.
//
// Invariants
//   1. A proposal waits only if its sender is known to be slow, and there are many of those. So the tick limits nobody's throughput.
//   2. The proposals for a shard leave in the order in which they came. One that must not wait takes the earlier ones along.
//   3. Proposals with samples of other programs are not joined, because each sender must learn which of its own were refused. Deltas of
//      OTLP do not wait at all: their leader gathers them.
//   4. Nothing waits just after a broker was lost. The elections take long enough.
import { filter, map, NEVER, type Observable, pairwise, startWith } from 'rxjs';
import { cached } from '../../../core/base/cached.ts';
import type { Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { hasLink } from '../../cluster/peers/relay.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { RowProposal } from '../../cluster/shard/row-proposal.ts';
import { Tick } from '../../cluster/shard/tick.ts';
import { proposalBytesOf } from './batch-split.ts';
import type { Router } from './router.ts';

type Done = Parameters<Router['submit']>[2];

export interface Gatherer {
  /** Like `Router.submit`. @param sender names the connection that the proposal came from. Without it, the proposal does not wait. */
  submit(shard: ShardId, proposal: RowProposal, done: Done, sender?: string): () => void;
}

/** Proposals that leave as one. */
interface Joined {
  readonly proposals: Map<{ readonly done: Done }, RowProposal>;
  /** Infinite if nothing may be added. */
  bytes: number;
  cancel: (() => void) | null;
}

const { slowSenderMs, busyPerSecond, onForMs, offAfterLossMs, sendersMax } = limits.tick;

/** Emits when the link to a broker has ended. */
export function lossesOf(directory: Directory): Observable<unknown> {
  const linked = () => directory.brokers.filter(hasLink).length;
  return directory.changes.pipe(
    map(linked),
    startWith(0),
    pairwise(),
    filter(([before, now]) => now < before),
  );
}

export function createGatherer(router: Router, clock: Clock, losses: Observable<unknown> = NEVER): Gatherer {
  const senders = new Senders();
  const tick = new Tick(clock, 'forward');
  const held = new Map<ShardId, Joined[]>();
  let lostAt: Millis = Number.NEGATIVE_INFINITY;
  const isOff = () => clock.monotonic() - lostAt < offAfterLossMs;

  function send(shard: ShardId): void {
    const all = held.get(shard) ?? [];
    held.delete(shard);
    for (const joined of all) {
      const parts = [...joined.proposals.values()];
      if (parts.length === 0) continue;
      const proposal = {
        rows: parts.flatMap(({ rows }) => rows),
        samples: parts.flatMap(({ samples = [] }) => samples),
        hosts: parts.flatMap(({ hosts }) => hosts),
        mayWait: !isOff(),
      };
      joined.cancel = router.submit(shard, proposal, (error, refused) => {
        for (const { done } of joined.proposals.keys()) done(error, refused);
      });
    }
  }

  const sendAll = () => [...held.keys()].forEach(send);
  consume(losses, () => {
    lostAt = clock.monotonic();
    clock.defer(sendAll);
  });

  function hold(shard: ShardId, proposal: RowProposal, done: Done): () => void {
    const bytes = (proposal.samples ?? []).length > 0 ? Number.POSITIVE_INFINITY : proposalBytesOf(proposal);
    const all = cached(held, shard, (): Joined[] => []);
    const last = all.at(-1);
    const fits = last !== undefined && last.bytes + bytes <= limits.ingest.proposalBytes;
    const joined: Joined = fits ? last : { proposals: new Map(), bytes: 0, cancel: null };
    if (!fits) all.push(joined);
    const caller = { done };
    joined.proposals.set(caller, proposal);
    joined.bytes += bytes;
    tick.wait(sendAll);
    return () => {
      if (joined.proposals.delete(caller) && joined.proposals.size === 0) joined.cancel?.();
    };
  }

  return {
    submit(shard, proposal, done, sender) {
      const mayWait =
        sender !== undefined && proposal.deltas === undefined && senders.mayWait(sender, clock.monotonic());
      if (mayWait && !isOff()) return hold(shard, proposal, done);
      send(shard);
      return router.submit(shard, proposal, done);
    },
  };
}

interface Rhythm {
  at: Millis;
  /** The mean time between its proposals, in which the last one counts half; null after the first. */
  gapMs: Millis | null;
}

/** A sender that begins to hurry after a long pause is recognised with its third proposal. */
const GAP_MAX: Millis = 4 * slowSenderMs;
/** Senders are forgotten after one to two times this. Most programs send at least once a minute. */
const GENERATION_MS: Millis = 60_000;

/** Learns how often each sender sends. */
class Senders {
  #recent = new Map<string, Rhythm>();
  #older = new Map<string, Rhythm>();
  #recentSince: Millis = 0;
  /** The proposals of slow senders in a second, as of `#rateAt`. */
  #rate = 0;
  #rateAt: Millis = 0;

  /** Notes a proposal. Returns true if its sender is slow, and slow senders keep this broker busy. */
  mayWait(sender: string, now: Millis): boolean {
    if (now - this.#recentSince >= GENERATION_MS || this.#recent.size >= sendersMax)
      [this.#older, this.#recent, this.#recentSince] = [this.#recent, new Map(), now];
    const known = this.#recent.get(sender) ?? this.#older.get(sender);
    this.#recent.set(sender, known ?? { at: now, gapMs: null });
    if (known === undefined) return false;
    const gapMs = Math.min(GAP_MAX, now - known.at);
    known.gapMs = (gapMs + (known.gapMs ?? gapMs)) / 2;
    known.at = now;
    if (known.gapMs < slowSenderMs) return false;
    this.#rate = this.#rate * Math.exp((this.#rateAt - now) / onForMs) + 1_000 / onForMs;
    this.#rateAt = now;
    return this.#rate >= busyPerSecond;
  }
}
