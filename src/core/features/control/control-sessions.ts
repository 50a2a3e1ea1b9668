// Client sessions of the control group (Ongaro, "Consensus: Bridging Theory and Practice", section 6.3). They make sure that a proposal
// which is retried after an unknown outcome is applied only once.
//
//   open ──▶ session (its id is the index of the entry) ──▶ call 1, 2, 3 … ──▶ unused for too long, or too many sessions ──▶ expired
//
// Invariants
//   1. A call is applied only if its number is higher than those of all earlier calls in its session. If the last call is repeated, it gets
//      the recorded result.
//   2. A call of an unknown session is never applied, because it may have been applied before.
//   3. Sessions expire by the order and timestamps of the log entries alone, so all replicas agree on it.
import type { vedette } from '../../data/proto/proto.ts';
import type { LogIndex, Millis } from '../../base/ids.ts';

/** The result of an entry. `code` is '' if it was applied; otherwise it is a gRPC status name, and nothing was changed. */
export interface ControlResult {
  readonly code: string;
  readonly message: string;
  readonly field: string;
  /** Depends on the entry: for example, the id of a new session, or the version of the configuration or of a document. */
  readonly value: number;
}

export type Verdict =
  | { readonly verdict: 'new' }
  /** The last call was repeated. It is not applied again, but gets the same result. */
  | { readonly verdict: 'again'; readonly result: ControlResult }
  /** The call must not be applied. */
  | { readonly verdict: 'refused'; readonly result: ControlResult };

export interface ControlSessions {
  readonly count: number;
  /** Opens a session. @param index the index of the entry that opens it. */
  open(index: LogIndex, now: Millis): void;
  /** Decides whether a call may be applied, and counts as a use of its session. */
  check(session: number, sequence: number, now: Millis): Verdict;
  record(session: number, sequence: number, result: ControlResult): void;
  /** Removes sessions that have been unused for too long. */
  expire(now: Millis): void;
  encode(): vedette.v1.IControlSession[];
}

interface Session {
  sequence: number;
  result: ControlResult;
  usedMs: Millis;
}

/** The `field` of a result that tells a proposer that its session has expired. */
export const SESSION_EXPIRED = 'session';

export const refusedResult = (code: string, message: string, field = '', value = 0): ControlResult => ({
  code,
  message,
  field,
  value,
});
export const doneResult = (value = 0): ControlResult => ({ code: '', message: '', field: '', value });

export interface SessionBounds {
  readonly sessionsMax: number;
  readonly idleMs: Millis;
}

/** @param saved the sessions in a snapshot, least recently used first. */
export function createControlSessions(
  { sessionsMax, idleMs }: SessionBounds,
  saved: readonly vedette.v1.IControlSession[] = [],
): ControlSessions {
  /** Least recently used first. */
  const sessions = new Map<number, Session>(
    saved.map(({ session, sequence, result, usedMs }) => [
      session ?? 0,
      { sequence: sequence ?? 0, result: resultFromProto(result ?? {}), usedMs: usedMs ?? 0 },
    ]),
  );

  return {
    get count() {
      return sessions.size;
    },
    open(index, now) {
      sessions.set(index, { sequence: 0, result: doneResult(), usedMs: now });
      for (const id of sessions.keys()) {
        if (sessions.size <= sessionsMax) break;
        sessions.delete(id);
      }
    },
    check(id, sequence, now) {
      const session = sessions.get(id);
      if (session === undefined)
        return {
          verdict: 'refused',
          result: refusedResult('FAILED_PRECONDITION', `session ${id} has expired`, SESSION_EXPIRED),
        };
      sessions.delete(id);
      sessions.set(id, session);
      session.usedMs = now;
      if (sequence > session.sequence) return { verdict: 'new' };
      if (sequence === session.sequence) return { verdict: 'again', result: session.result };
      return {
        verdict: 'refused',
        result: refusedResult('ABORTED', `call ${sequence} of session ${id} came after call ${session.sequence}`),
      };
    },
    record(id, sequence, result) {
      const session = sessions.get(id);
      if (session === undefined) return;
      session.sequence = sequence;
      session.result = result;
    },
    expire(now) {
      for (const [id, { usedMs }] of sessions) {
        if (now - usedMs <= idleMs) break;
        sessions.delete(id);
      }
    },
    encode: () =>
      [...sessions].map(([session, { sequence, result, usedMs }]) => ({ session, sequence, result, usedMs })),
  };
}

export function resultFromProto({ code, message, field, value }: vedette.v1.IControlResult): ControlResult {
  return { code: code ?? '', message: message ?? '', field: field ?? '', value: value ?? 0 };
}
