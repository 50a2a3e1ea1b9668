// Writes the audit log (core/features/control/audit-log.ts). Nothing is done before its entry is committed.
//
//   request ──▶ open entry ──▶ action ──┬─ done ─────▶ the entry says what was done
//                   │                   ├─ refused ──▶ the entry is removed
//          no entry, no action          └─ anything else, or the broker dies ──▶ the entry stays open: "the outcome is not known"
import { describeError, type ErrorCode, hasCode, unavailable, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { TEXT_MAX } from '../../../core/features/control/audit-log.ts';
import { sleep } from '../../../streams/time/sleep.ts';
import { withTimeout } from '../../../streams/time/with-timeout.ts';
import type { DocumentPorts } from '../control/document-store.ts';
import { hashOf } from './tokens.ts';

export interface Action<Result> {
  readonly who: string;
  /** What is asked for, such as a method and a path. It must have no secret. */
  readonly request: string;
  readonly isLogin?: true;
  /** If it throws an error with a code of `REFUSALS`, it must have changed nothing. */
  run(): Promise<Result>;
  /** Says what was done; null for nothing. */
  describe(result: Result): string | null;
}

export interface AuditTrail {
  /** Runs an action. Rejects without running it if its entry cannot be written. */
  readonly audited: <Result>(action: Action<Result>) => Promise<Result>;
  /** For what has no effect until the caller gets its answer, such as a search. Answer only when this has resolved. */
  readonly record: (who: string, what: string, isLogin?: true) => Promise<void>;
  /** For a fault, which may take away the majority that its entry needs. Tries for some minutes. */
  readonly recordLater: (who: string, what: string) => void;
}

interface Ports extends Pick<DocumentPorts, 'change' | 'clock' | 'warn'> {
  readonly newSecret: () => string;
}

const REFUSALS: readonly ErrorCode[] = [
  'INVALID_ARGUMENT',
  'NOT_FOUND',
  'ALREADY_EXISTS',
  'FAILED_PRECONDITION',
  'PERMISSION_DENIED',
  'ABORTED',
  'UNIMPLEMENTED',
];
const { attemptMs } = limits.control;
const TRIES_MAX = 60;
const ID_LENGTH = 16;

/** Whatever has become of the entry, the action has not run. So the caller may repeat it. */
function notDone(error: unknown): VedetteError {
  const reason = describeError(error).replace(/^the outcome is unknown: /, '');
  const message = `nothing was done, because it cannot be written to the audit log: ${reason}`;
  return hasCode(error, 'RESOURCE_EXHAUSTED') ? new VedetteError(error.code, message) : unavailable(message, 500);
}

export function createAuditTrail({ change, clock, warn, newSecret }: Ports): AuditTrail & { stop(): void } {
  let isStopped = false;
  let count = 0;

  async function keepWriting(audited: vedette.v1.IAudited): Promise<void> {
    for (let tries = 1; ; tries++) {
      const problem = await change({ audited }).then(() => null, describeError);
      if (problem === null) return;
      if (isStopped || tries === TRIES_MAX) {
        if (audited.what) warn(`not in the audit log (${problem}): ${audited.who}: ${audited.what}`);
        return;
      }
      await sleep(clock, attemptMs);
    }
  }

  async function audited<Result>({ who, request, isLogin, run, describe }: Action<Result>): Promise<Result> {
    const id = hashOf(newSecret() + ++count).slice(0, ID_LENGTH);
    const entry = { who, ...(isLogin && { isLogin }) };
    const close = (what: string | null) => keepWriting({ ...entry, what, closes: id });
    /** The caller should find the entry as it will stay, but need not wait for an election to hear the result. */
    const closeSoon = (what: string | null) => withTimeout(clock, attemptMs, '', close(what)).catch(() => {});

    await change({ audited: { ...entry, what: `requested ${request}`.slice(0, TEXT_MAX), opens: id } }).catch(
      (error: unknown) => {
        if (hasCode(error, 'DEADLINE_EXCEEDED')) void close(null);
        throw notDone(error);
      },
    );
    const result = await run().catch(async (error: unknown) => {
      if (hasCode(error, ...REFUSALS)) await closeSoon(null);
      throw error;
    });
    await closeSoon(describe(result));
    return result;
  }

  return {
    audited,
    async record(who, what, isLogin) {
      await change({ audited: { who, what, ...(isLogin && { isLogin }) } }).catch((error: unknown) => {
        throw notDone(error);
      });
    },
    recordLater: (who, what) => void keepWriting({ who, what }),
    stop: () => void (isStopped = true),
  };
}
