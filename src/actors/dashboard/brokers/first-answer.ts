// Sends a request to several candidates in turn, until one responds. The next one is tried when one fails or is slow (a hedged request). The
// first response counts, so a candidate that hangs costs only a moment. The other requests are then cancelled.
import { describeError, hasCode, unavailable } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import { callerLeft, whenAborted } from '../../../streams/run-work.ts';

export interface FirstAnswerOptions<Candidate> {
  readonly clock: Clock;
  /** The next candidate is also asked after this time without a response; null to wait until the first one fails. */
  readonly timeoutMs: Millis | null;
  /** Called after half of `timeoutMs`. If it resolves to true within the other half, the candidate gets that time again. */
  readonly isWorking?: ((candidate: Candidate) => Promise<boolean>) | undefined;
  /** Returns false for errors that would be the same for all candidates. @param hangs true if the candidate has used up `timeoutMs`. */
  readonly isRetryable: (error: unknown, hangs: boolean) => boolean;
  readonly nameOf: (candidate: Candidate) => string;
  /** The start of the error message if all candidates fail. */
  readonly failureMessage: string;
  /** Cancels all requests. */
  readonly signal?: AbortSignal | undefined;
}

export const isTimeout = (error: unknown): boolean => hasCode(error, 'DEADLINE_EXCEEDED');

/** @throws VedetteError UNAVAILABLE with the error of each candidate; or an error for which `isRetryable` is false; or the reason of `signal`. */
export function firstAnswer<Candidate, Answer>(
  candidates: readonly Candidate[],
  ask: (candidate: Candidate, signal: AbortSignal) => Promise<Answer>,
  { clock, timeoutMs, isWorking, isRetryable, nameOf, failureMessage, signal }: FirstAnswerOptions<Candidate>,
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const failures: string[] = [];
    let nextIndex = 0;
    let isOver = false;
    let timeout: Timer | null = null;
    const open = new Set<AbortController>();
    const hanging = new Set<Candidate>();
    let stopListening = () => {};

    function end(settle: () => void): void {
      if (isOver) return;
      isOver = true;
      timeout?.cancel();
      stopListening();
      for (const request of open) request.abort(callerLeft());
      settle();
    }

    function waitFor(candidate: Candidate): void {
      if (timeoutMs === null) return;
      let works = false;
      function decide(): void {
        if (works) return waitFor(candidate);
        hanging.add(candidate);
        askNext();
      }
      timeout =
        isWorking === undefined
          ? clock.after(timeoutMs, decide)
          : clock.after(timeoutMs / 2, () => {
              timeout = clock.after(timeoutMs / 2, decide);
              void isWorking(candidate).then((answer) => (works = answer));
            });
    }

    function askNext(): void {
      timeout?.cancel();
      const candidate = candidates[nextIndex];
      if (isOver || candidate === undefined) return;
      nextIndex++;
      waitFor(candidate);
      const request = new AbortController();
      open.add(request);
      ask(candidate, request.signal).then(
        (answer) => {
          open.delete(request);
          end(() => resolve(answer));
        },
        (error: unknown) => {
          open.delete(request);
          failed(candidate, error);
        },
      );
    }

    function failed(candidate: Candidate, error: unknown): void {
      if (!isRetryable(error, hanging.has(candidate))) return end(() => reject(error));
      failures.push(`${nameOf(candidate)}: ${describeError(error)}`);
      if (failures.length === candidates.length) failWith(failures.join('; '));
      // A candidate that hangs has been replaced already.
      else if (!hanging.has(candidate)) askNext();
    }

    function failWith(causes: string): void {
      end(() => reject(unavailable(`${failureMessage} (${causes})`, 500)));
    }

    stopListening = whenAborted(signal, (reason) => end(() => reject(reason)));
    if (candidates.length === 0) failWith('none is known yet');
    else askNext();
  });
}
