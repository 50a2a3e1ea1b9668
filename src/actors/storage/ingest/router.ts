// Sends rows to the leader of their shard, and retries until they are stored or the deadline has passed. Retries are harmless, because the
// leader drops rows that it already has. So if the leader changes, the router retries without waiting for the old leader's response.
import { type Subscription, take } from 'rxjs';
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Random } from '../../../streams/random.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import {
  asRepeated,
  type ProposalOutcome,
  type RefusedSamples,
  type RowProposal,
} from '../../cluster/shard/row-proposal.ts';
import { ProposalEncoder, type SentSchemas } from './proposal-encoder.ts';

export interface Router {
  /**
   * Calls `done(null)` when a majority of replicas has stored the rows, or `done(error)` when an attempt fails after the deadline. Full
   * disks end it sooner.
   * Without an error, `refused` tells of samples that went over a limit on series. Sending these again does not help.
   * @returns a function that cancels this, without calling `done`.
   */
  submit(
    shard: ShardId,
    proposal: RowProposal,
    done: (error: VedetteError | null, refused?: RefusedSamples) => void,
  ): () => void;
}

const { batchDeadlineMs, retryBaseMs, retryMaxMs, forwardTimeoutMs, fullDiskMs } = limits.ingest;

/** After this many attempts in which the replica on this broker knew no leader, other brokers are asked. They may know one. */
const ELECTION_ATTEMPTS = 4;

export function createRouter(directory: Directory, clock: Clock, random: Random): Router {
  const sent: SentSchemas = new WeakMap();

  return {
    submit(shard, first, done) {
      let proposal = first;
      const startedAt: Millis = clock.monotonic();
      let attempt = 0;
      let timer: Timer | null = null;
      let leaderChange: Subscription | null = null;
      let fullTimer: Timer | null = null;
      let ended = false;
      let lastKnownLeader = directory.leaderOf(shard);
      /** The leader in the directory when the last attempt began. */
      let triedLeader = lastKnownLeader;
      const encoder = new ProposalEncoder(proposal, directory.shards.get(shard), sent);

      function tryNow(): void {
        timer?.cancel();
        leaderChange?.unsubscribe();
        if (ended) return;
        if (directory.whyFull(shard) !== null) fullTimer ??= clock.after(fullDiskMs + directory.slackMs(), endIfFull);
        triedLeader = directory.leaderOf(shard);
        const leader = triedLeader ?? lastKnownLeader;
        const local = directory.shards.get(shard);
        if (local !== undefined && (leader === directory.self || (leader === null && attempt < ELECTION_ATTEMPTS))) {
          local.propose(proposal, settle);
          return;
        }
        const replicas = directory.replicasOf(shard);
        const target = leader ?? (local === undefined ? (replicas[attempt % replicas.length] ?? null) : null);
        const thisAttempt = attempt;
        directory.forward(target, shard, encoder.bytesFor(target), forwardTimeoutMs, (result) => {
          // A late response to an earlier attempt counts only if the rows are stored.
          if (thisAttempt === attempt || result.outcome === 'done') settle(result);
        });
        leaderChange = consume(directory.changes, () => {
          const next = directory.leaderOf(shard);
          if (next === null || next === target) return;
          settle({
            outcome: 'unknown',
            message: `${next} is the leader now, and ${target ?? 'no broker'} has not responded`,
          });
        });
      }

      function endIfFull(): void {
        fullTimer = null;
        const reason = directory.whyFull(shard);
        if (reason !== null) end(unavailable(`shard ${shard}: ${reason}`, fullDiskMs));
      }

      function settle(result: ProposalOutcome): void {
        if (ended) return;
        leaderChange?.unsubscribe();
        if (result.outcome === 'done') return end(null, result.value ?? undefined);
        if (result.outcome === 'notDone') lastKnownLeader = result.leader;
        proposal = asRepeated(proposal);
        encoder.failed(result);
        if (clock.monotonic() - startedAt >= batchDeadlineMs) {
          const code = result.outcome === 'notDone' ? result.code : 'UNAVAILABLE';
          return end(new VedetteError(code, `shard ${shard}: ${result.message}`, { retryAfterMs: 500 }));
        }
        attempt++;
        const hasNewLeader = (directory.leaderOf(shard) ?? triedLeader) !== triedLeader;
        const delay = retryBaseMs + backoffDelay(attempt, { baseMs: retryBaseMs, maxMs: retryMaxMs }, random);
        timer = clock.after(hasNewLeader ? 0 : delay, tryNow);
        // Any change in the directory ends the delay, because there may be a new leader.
        leaderChange = consume(directory.changes.pipe(take(1)), () => {
          // The timer must not start a second attempt.
          timer?.cancel();
          clock.defer(tryNow);
        });
      }

      function cancel(): void {
        ended = true;
        fullTimer?.cancel();
        timer?.cancel();
        leaderChange?.unsubscribe();
      }

      function end(error: VedetteError | null, refused?: RefusedSamples): void {
        cancel();
        done(error, refused);
      }

      tryNow();
      return cancel;
    },
  };
}
