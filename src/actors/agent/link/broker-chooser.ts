// Decides which broker an agent tries next, and how long it waits first. candidates.ts has the order of the addresses, and attempts.ts
// remembers how the last attempts have ended.
import type { VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { nextTargetDelay } from '../../../streams/time/backoff.ts';
import { createAttempts } from './attempts.ts';
import type { ReporterPorts } from './broker-link.ts';
import { createCandidates } from './candidates.ts';

export interface BrokerChooser {
  /** Begins an attempt, and returns the broker's address. */
  next(): string;
  /** The broker has taken the connection. Returns the event that makes the statechart wait longer for an answer, or null. */
  connected(): 'queued' | 'reached' | null;
  /** The broker has accepted the session. */
  accepted(): void;
  /** The broker has named the members of the cluster. */
  learn(addresses: readonly string[]): void;
  /** The broker asks the agent to move to this address. Returns true if `next` will return it. */
  redirected(address: string): boolean;
  /** The broker has closed the session, or the connection has broken. */
  failed(address: string, reason: string, error?: VedetteError): void;
  /** The session is over, for any reason. */
  ended(address: string, wasAccepted: boolean): void;
  /**
   * Returns the wait before the next attempt. It warns once in an outage, when all brokers were tried.
   * @param failures the attempts that have failed in a row. @param ackedRows the number of all rows that were acknowledged so far.
   */
  nextDelay(failures: number, ackedRows: number): Millis;
}

type ChooserPorts = Pick<ReporterPorts, 'brokers' | 'clock' | 'random' | 'warn'> & { readonly name: string };

/** `retryAfterMs` counts only if the broker is overloaded. After other errors, the agent adds nothing to its usual wait. */
const comeBackWithinMs = (error?: VedetteError): Millis =>
  error?.code === 'RESOURCE_EXHAUSTED' ? Math.min(error.retryAfterMs || 0, limits.pacing.comeBackMs) : 0;

export function createBrokerChooser(
  { name, brokers, clock, random, warn }: ChooserPorts,
  backoff: { readonly baseMs: Millis; readonly maxMs: Millis },
): BrokerChooser {
  const candidates = createCandidates(brokers, random.integer(0, brokers.length - 1));
  const attempts = createAttempts(clock);
  /** True if the broker of this attempt refused the last connection. If it takes this one, it has just started. */
  let hasRefused = false;
  /** An overloaded broker wants the agents that it turns away to come back spread over this time. */
  let comeBackMs: Millis = 0;

  return {
    next() {
      const address = candidates.next();
      hasRefused = attempts.begin(address);
      return address;
    },
    connected() {
      if (!hasRefused) return attempts.isNew() ? 'reached' : null;
      attempts.queued();
      return 'queued';
    },
    accepted: attempts.accepted,
    learn: candidates.learn,
    redirected(address) {
      if (!attempts.redirected(address)) return false;
      candidates.prefer(address);
      return true;
    },
    failed(address, reason, error) {
      comeBackMs = comeBackWithinMs(error);
      attempts.failed(address, reason, error);
    },
    ended(address, wasAccepted) {
      if (attempts.ended(address, wasAccepted)) candidates.fellSilent();
    },
    nextDelay(failures, ackedRows) {
      const problem = failures >= candidates.count ? attempts.exhausted() : null;
      if (problem !== null) warn(`${name} ${problem}`);
      const isQuick = attempts.hasWorked(ackedRows) && candidates.count > 1;
      const delayMs = isQuick ? 0 : nextTargetDelay(failures, candidates.count, backoff, random);
      const spreadMs = comeBackMs > 0 ? random.next() * comeBackMs : 0;
      comeBackMs = 0;
      return delayMs + spreadMs;
    },
  };
}
