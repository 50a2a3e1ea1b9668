// Remembers how an agent's attempts to open a session have ended, since a broker last accepted one.
import { NOTHING_LISTENS, type VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import type { Clock } from '../../../streams/time/clock.ts';

export interface Attempts {
  /** @returns true if the broker refused the last connection. If it takes this one, it has just started. */
  begin(address: string): boolean;
  /** The agent waits in line. It does so only once, because several long waits in a row would make the host offline. */
  queued(): void;
  accepted(): void;
  /** True until a broker has accepted the first session. */
  isNew(): boolean;
  failed(address: string, reason: string, error?: VedetteError): void;
  /** The session is over, for any reason. @returns true if it was accepted, and the agent has left it without an error. */
  ended(address: string, wasAccepted: boolean): boolean;
  /** True if rows were acknowledged since the last call. @param ackedRows the number of all such rows so far. */
  hasWorked(ackedRows: number): boolean;
  /** @returns false if the agent must ignore the redirect. */
  redirected(address: string): boolean;
  /** All brokers were tried. @returns the problem and its reasons, but only once in an outage. */
  exhausted(): string | null;
}

/** If a broker redirects the agent to one that does not answer, the agent ignores redirects to that address for this long. */
const MOVE_AGAIN_MS = 10 * 60_000;
const TOKEN_REFUSALS: ReadonlySet<string> = new Set(['UNAUTHENTICATED', 'PERMISSION_DENIED']);

export function createAttempts(clock: Clock): Attempts {
  /** The reason for the last failure with each broker. */
  const failures = new Map<string, string>();
  const refusing = new Set<string>();
  const movesFailedAt = new Map<string, Millis>();
  /** The target of a redirect. It may be out of reach, on the brokers' private network. */
  let movedTo = '';
  let ackedBefore = 0;
  let isNew = true;
  let isTold = false;
  let isTokenRefused = false;
  return {
    begin: (address) => refusing.delete(address),
    queued: () => refusing.clear(),
    isNew: () => isNew,
    accepted() {
      isNew = false;
      movedTo = '';
      isTold = false;
      isTokenRefused = false;
      failures.clear();
      refusing.clear();
    },
    failed(address, reason, error) {
      isTokenRefused ||= TOKEN_REFUSALS.has(error?.code ?? '');
      if (reason === NOTHING_LISTENS) refusing.add(address);
      failures.set(address, reason);
    },
    ended(address, wasAccepted) {
      if (!wasAccepted && address === movedTo) movesFailedAt.set(address, clock.monotonic());
      if (failures.has(address)) return false;
      failures.set(address, 'no answer');
      return wasAccepted;
    },
    hasWorked(ackedRows) {
      const hasWorked = ackedRows > ackedBefore;
      ackedBefore = ackedRows;
      return hasWorked;
    },
    redirected(address) {
      const failedAt = movesFailedAt.get(address) ?? Number.NEGATIVE_INFINITY;
      if (clock.monotonic() - failedAt < MOVE_AGAIN_MS) return false;
      movedTo = address;
      return true;
    },
    exhausted() {
      if (isTold) return null;
      isTold = true;
      const reasons = [...failures].map(([address, reason]) => `${address}: ${reason}`).join(', ');
      return isTokenRefused
        ? `needs another token, and keeps its rows until it has one (${reasons})`
        : `reaches no broker, and keeps its rows until one answers (${reasons})`;
    },
  };
}
