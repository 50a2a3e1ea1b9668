// A client of AdminService. It tries a list of brokers in turn, with backoff, until one responds or the deadline has passed. A cluster without a
// leader usually has one soon. If all connections fail, waiting rarely helps, so it fails after a second. A silent broker may only be slow, so a
// timeout extends the deadline.
//
// Invariant: a change that carries the result of `call()` is made at most once, even if several brokers receive it
// (core/features/control/control-sessions.ts).
import { describeError, type ErrorCode, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Random } from '../../../streams/random.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import { createGrpcClient, type Credentials, noCredentials } from '../credentials.ts';
import { patientOptions, unaryCall } from './grpc-client.ts';
import { adminDefinition, type Method } from './grpc-definitions.ts';
import { sleep } from '../../../streams/time/sleep.ts';
import { isNoAnswer, noAnswerText } from './grpc-status.ts';

/** Errors after which another broker, or a later attempt, may succeed. */
const RETRIABLE: ReadonlySet<ErrorCode> = new Set([
  'UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'RESOURCE_EXHAUSTED',
  // Without tokens, a broker accepts changes only from its own host. Another one in the list may be on this host.
  'PERMISSION_DENIED',
]);

const { clientAttemptMs, clientDeadlineMs, clientReachMs, retryBaseMs, retryMaxMs } = limits.control;
const DEFAULT_TIMEOUTS = { attemptMs: clientAttemptMs, deadlineMs: clientDeadlineMs };

export interface AdminClient {
  /**
   * @throws VedetteError UNAVAILABLE with the error of each broker if none succeeded in time, PERMISSION_DENIED if all refused, or the
   * first error that is not RETRIABLE.
   */
  ask<Request, FullRequest extends Request, Response, FullResponse extends Response>(
    method: Method<Request, FullRequest, Response, FullResponse>,
    request: Request,
    timeout?: { readonly attemptMs: Millis; readonly deadlineMs: Millis },
  ): Promise<FullResponse>;
  /** Opens a session for one change. */
  call(): Promise<vedette.v1.ICall>;
  close(): void;
}

export interface AdminClientPorts {
  /** At least one gRPC address. */
  readonly addresses: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly credentials?: Credentials;
  /**
   * Called after each failed attempt, if no broker was reached in the first second. If this is set, the client keeps trying until the
   * deadline instead of failing.
   */
  readonly onUnreachable?: (causes: string) => void;
}

export function createAdminClient({
  addresses,
  clock,
  random,
  credentials = noCredentials,
  onUnreachable,
}: AdminClientPorts): AdminClient {
  const clients = addresses.map((address) => ({
    address,
    client: createGrpcClient(address, credentials, patientOptions),
  }));
  /** The broker that responded last is tried first. */
  let nextClient = 0;
  /** True once a broker has answered a request, refused access, or said when to try again. */
  let isReached = false;

  /** A silent broker was silent in all attempts, so its cause names the whole wait. */
  function causesOf(failures: ReadonlyMap<string, string>, startedAt: number): string {
    const silence = noAnswerText((clock.monotonic() - startedAt) / 1000);
    return [...failures].map(([address, cause]) => `${address}: ${isNoAnswer(cause) ? silence : cause}`).join('; ');
  }

  const ask: AdminClient['ask'] = async (method, request, { attemptMs, deadlineMs } = DEFAULT_TIMEOUTS) => {
    const startedAt = clock.monotonic();
    let isSlow = false;
    let deadline = startedAt + deadlineMs;
    const failures = new Map<string, string>();
    /** Brokers that refused access. They are not tried again. */
    const refused = new Set<unknown>();
    /** Doubles after a timeout: if the links between brokers are slow, the next broker needs as long. */
    let waitMs = attemptMs;
    for (let attempt = 1; ; attempt++) {
      const timeLeft = deadline - clock.monotonic();
      while (refused.has(clients[nextClient % clients.length])) nextClient++;
      const next = clients[nextClient % clients.length];
      if (timeLeft <= 0 || next === undefined) break;
      try {
        const response = await unaryCall(next.client, method, request, { deadlineMs: Math.min(timeLeft, waitMs) });
        isReached = true;
        return response;
      } catch (error) {
        if (!(error instanceof VedetteError) || !RETRIABLE.has(error.code)) throw error;
        // A broker that is unavailable for a moment says when to try again.
        isReached ||= error.code === 'PERMISSION_DENIED' || error.retryAfterMs !== undefined;
        if (error.code === 'DEADLINE_EXCEEDED') {
          isSlow = true;
          deadline = startedAt + Math.max(deadlineMs, limits.commands.answerMs);
          // Once all have been tried, they share the time that is left, so that one long answer can arrive.
          const shareMs = attempt < clients.length ? 0 : (deadline - clock.monotonic()) / clients.length;
          waitMs = Math.max(2 * waitMs, shareMs);
        }
        // A broker that answers is not slow. It gets the usual time to find a leader.
        if (error.retryAfterMs !== undefined) deadline = Math.min(deadline, clock.monotonic() + deadlineMs);
        // A timeout says less than an earlier answer.
        if (error.code !== 'DEADLINE_EXCEEDED' || !failures.has(next.address))
          failures.set(next.address, describeError(error));
        if (error.code === 'PERMISSION_DENIED') refused.add(next);
        if (refused.size === clients.length) throw error;
        nextClient++;
      }
      // Try each broker once without a delay, then wait between attempts.
      const round = Math.floor(attempt / clients.length);
      if (round > 0 && !isReached && clock.monotonic() - startedAt >= clientReachMs) {
        if (onUnreachable === undefined && !isSlow) break;
        onUnreachable?.(causesOf(failures, startedAt));
      }
      if (round > 0) await sleep(clock, backoffDelay(round, { baseMs: retryBaseMs, maxMs: retryMaxMs }, random));
    }
    throw new VedetteError('UNAVAILABLE', `no broker could answer (${causesOf(failures, startedAt)})`);
  };

  return {
    ask,
    async call() {
      const { session } = await ask(adminDefinition.OpenSession, {});
      return { session, sequence: 1 };
    },
    close() {
      for (const { client } of clients) client.client.close();
    },
  };
}
