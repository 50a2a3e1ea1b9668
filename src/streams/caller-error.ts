// Decides what an error means that was thrown for a request or a connection. Every transport asks here before it answers.
//
//   VedetteError     the caller gets it
//   AssertionError   an invariant of the program is broken, so the process ends
//   anything else    a bug: it is logged, and the caller gets INTERNAL without its text
import { AssertionError } from '../core/base/assert.ts';
import { VedetteError } from '../core/base/errors.ts';
import { callerLeft } from './run-work.ts';

interface BugHandlers {
  readonly log: (error: unknown) => void;
  /** Must not throw: the libraries between a request and its handler would catch that, and go on. */
  readonly endProcess: (error: AssertionError) => void;
}

let handlers: BugHandlers | null = null;

/** Call this once for each process. Until then, `callerError` throws an AssertionError again, which ends a simulation. */
export function handleBugs(given: BugHandlers): void {
  handlers = given;
}

/** Returns the error for the caller. */
export function callerError(error: unknown): VedetteError {
  if (error instanceof VedetteError) {
    if (error.code === 'INTERNAL' && error.cause !== undefined) handlers?.log(error.cause);
    return error;
  }
  // A signal that was aborted without a reason: nobody waits for the answer.
  if (error instanceof Error && error.name === 'AbortError') return callerLeft();
  if (!(error instanceof AssertionError)) handlers?.log(error);
  else if (handlers === null) throw error;
  else handlers.endProcess(error);
  return new VedetteError('INTERNAL', 'internal error');
}
