// Sends a request to the leader of a group, and retries with backoff until it succeeds, fails permanently, or the deadline passes.
//
//   request ──▶ leader ──▶ done
//      ▲          │
//      └─ backoff ┴── unknown or notDone (core/data/cluster/outcome.ts): retry with the current leader
//                     at the deadline, or after a permanent error: unknown if any attempt got no response, otherwise notDone
//
// Invariant: the outcome is `notDone` only if no attempt can still be carried out.
import type { ErrorCode } from '../../../core/base/errors.ts';
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type NotDone, notDone } from '../../../core/data/cluster/outcome.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { RpcOutcome, RpcRequest } from '../../../streams/envelope.ts';
import type { Random } from '../../../streams/random.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import type { Rpc } from './rpc.ts';

export interface LeaderCalls {
  /**
   * Sends the request, and calls `done` once.
   * @param leader returns the leader, if this broker knows it.
   * @param deadline a time of the monotonic clock.
   * @param attemptMs the timeout of one attempt.
   */
  call(request: RpcRequest, leader: () => BrokerId | null, deadline: Millis, done: CallDone, attemptMs?: Millis): void;
  /** Ends all calls now. */
  stop(): void;
}

/** @param mayHaveRun true if an earlier attempt got no response. */
export type CallDone = (outcome: RpcOutcome, mayHaveRun: boolean) => void;

export interface LeaderCallsPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly ask: Rpc['ask'];
  /** Names the full disks that may keep the control group from taking changes. */
  readonly whyFull?: () => string | null;
}

const { retryBaseMs, retryMaxMs } = limits.control;
const BACKOFF = { baseMs: retryBaseMs, maxMs: retryMaxMs };

/** Errors that a retry would not change. */
const PERMANENT_ERRORS: ReadonlySet<ErrorCode> = new Set([
  'INVALID_ARGUMENT',
  'FAILED_PRECONDITION',
  'NOT_FOUND',
  'UNIMPLEMENTED',
]);

const LEADERLESS = notDone(
  'UNAVAILABLE',
  'no leader can be reached at the moment; "vedette cluster status" shows which brokers are missing',
);

export function createLeaderCalls({ clock, random, ask, whyFull }: LeaderCallsPorts): LeaderCalls {
  /** Functions that end the running calls. */
  const running = new Set<() => void>();

  function call(
    request: RpcRequest,
    leader: () => BrokerId | null,
    deadline: Millis,
    done: CallDone,
    attemptMs: Millis = limits.control.attemptMs,
  ): void {
    let attempts = 0;
    let namedLeader: BrokerId | null = null;
    /** The message of an attempt that got no response, so it may still be carried out; null if there was none. */
    let unknownMessage: string | null = null;
    let isWaiting = false;
    let reason: NotDone = LEADERLESS;
    let timer: Timer | null = null;

    const end = (outcome: RpcOutcome) => {
      if (!running.delete(giveUp)) return;
      timer?.cancel();
      done(outcome, unknownMessage !== null);
    };
    const beganAt = clock.monotonic();
    const fullDisks = () => (request.what === 'propose' ? (whyFull?.() ?? null) : null);
    const giveUp = () => {
      if (isWaiting) unknownMessage = 'the request timed out before the leader responded';
      const full = PERMANENT_ERRORS.has(reason.code) ? null : fullDisks();
      if (unknownMessage !== null) end({ outcome: 'unknown', message: full ?? unknownMessage });
      else end(full === null ? reason : notDone('UNAVAILABLE', full));
    };
    running.add(giveUp);

    function attempt(): void {
      const timeLeft = deadline - clock.monotonic();
      if (timeLeft <= 0) return giveUp();
      const target = namedLeader ?? leader();
      namedLeader = null;
      if (target === null) return retryLater();
      isWaiting = true;
      ask(target, request, Math.min(attemptMs, timeLeft), receiveOutcome);
    }

    function receiveOutcome(outcome: RpcOutcome): void {
      if (!running.has(giveUp)) return;
      isWaiting = false;
      if (outcome.outcome === 'done') return end(outcome);
      if (outcome.outcome === 'unknown') unknownMessage = outcome.message;
      else {
        reason = outcome;
        namedLeader = outcome.leader;
        if (PERMANENT_ERRORS.has(outcome.code)) return giveUp();
      }
      retryLater();
    }

    function retryLater(): void {
      if (clock.monotonic() - beganAt >= limits.ingest.fullDiskMs && fullDisks() !== null) return giveUp();
      const delay = Math.max(1, backoffDelay(++attempts, BACKOFF, random));
      timer = clock.after(Math.min(delay, Math.max(0, deadline - clock.monotonic())), attempt);
    }

    attempt();
  }

  return {
    call,
    stop() {
      for (const giveUp of [...running]) giveUp();
    },
  };
}
