// Changes the state of the control group. Each change is applied once, even if it has to be proposed several times.
//
//   propose ──▶ queue ──▶ session (opened if there is none) ──▶ numbered call ──▶ leader; retried until the outcome is known
//
// Invariants
//   1. A change is applied at most once, because all attempts are the same call of one session (core/features/control/control-sessions.ts).
//   2. A session has one call at a time. A call whose outcome stays unknown is never applied after the next one, which has a higher number.
//   3. Changes, their entries in the audit log, and the entries of searches each have their own queue and session. So none waits for the others.
import { SEARCHED } from '../../../core/features/control/audit-log.ts';
import { type ControlResult, SESSION_EXPIRED } from '../../../core/features/control/control-sessions.ts';
import { type ControlChange, encodeControlEntry } from '../../../core/features/control/control-state.ts';
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { notDone } from '../../../core/data/cluster/outcome.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { RpcOutcome } from '../../../streams/envelope.ts';
import type { CallDone, LeaderCalls } from '../peers/leader-calls.ts';
import type { SessionCall } from '../../base/api/admin-service.ts';

export interface ControlProposer {
  /** Uses the session of this broker, or the caller's if `call` is set. `done` is called exactly once. */
  propose(change: ControlChange, done: (outcome: RpcOutcome) => void, call?: SessionCall): void;
  stop(): void;
}

export interface ControlProposerPorts {
  readonly clock: Clock;
  readonly calls: Pick<LeaderCalls, 'call'>;
  /** The leader of the control group, if this broker knows it. */
  readonly leader: () => BrokerId | null;
  /** The time that a change may take, including its wait in the queue. Default: limits.control.deadlineMs. */
  readonly deadlineMs?: () => Millis;
}

interface Work {
  readonly change: ControlChange;
  readonly deadline: Millis;
  readonly done: (outcome: RpcOutcome) => void;
}

const { waitingMax } = limits.control;

const STOPPING = notDone('UNAVAILABLE', 'this broker is stopping');

export function createControlProposer(ports: ControlProposerPorts): ControlProposer {
  const changes = createQueue(ports, 'changes to the cluster');
  const entries = createQueue(ports, 'entries of the audit log');
  const searches = createQueue(ports, 'searches');
  const queueOf = ({ audited }: ControlChange) =>
    audited ? (audited.what?.startsWith(SEARCHED) ? searches : entries) : changes;
  return {
    propose: (change, done, call) => queueOf(change).propose(change, done, call),
    stop() {
      for (const queue of [changes, entries, searches]) queue.stop();
    },
  };
}

function createQueue(ports: ControlProposerPorts, what: string): ControlProposer {
  const tooMany = notDone('RESOURCE_EXHAUSTED', `${waitingMax} ${what} are already waiting`);
  const { clock, calls, leader, deadlineMs = () => limits.control.deadlineMs } = ports;
  const waiting: Work[] = [];
  let current: Work | null = null;
  let session: number | null = null;
  let sequence = 0;
  let stopped = false;

  function propose(change: ControlChange, call: SessionCall | null, deadline: Millis, done: CallDone): void {
    const entry = encodeControlEntry({ stampMs: clock.now(), ...change, ...(call === null ? {} : { call }) });
    calls.call({ what: 'propose', entry }, leader, deadline, done);
  }

  function beginNext(): void {
    if (current !== null) return;
    const work = waiting.shift();
    if (work === undefined) return;
    current = work;
    withSession(work, (outcome) => {
      current = null;
      work.done(outcome);
      beginNext();
    });
  }

  function withSession(work: Work, done: (outcome: RpcOutcome) => void): void {
    if (session !== null) return callInSession(session, work, done);
    propose({ sessionOpened: {} }, null, work.deadline, (outcome) => {
      if (outcome.outcome === 'notDone') return done(outcome);
      // The session may have been opened, but it was not used, so the change was not made.
      if (outcome.outcome === 'unknown') return done(notDone('UNAVAILABLE', outcome.message));
      session = outcome.value.value;
      sequence = 0;
      callInSession(session, work, done);
    });
  }

  function callInSession(id: number, work: Work, done: (outcome: RpcOutcome) => void): void {
    propose(work.change, { session: id, sequence: ++sequence }, work.deadline, (outcome, mayHaveRun) => {
      if (outcome.outcome !== 'done' || !isExpired(outcome.value)) return done(outcome);
      session = null;
      // An earlier attempt may have been applied before the session expired. There is no way to find out.
      if (mayHaveRun) done({ outcome: 'unknown', message: outcome.value.message });
      else withSession(work, done);
    });
  }

  return {
    propose(change, done, call) {
      const deadline = clock.monotonic() + deadlineMs();
      if (stopped || (call === undefined && waiting.length >= waitingMax)) {
        const outcome = stopped ? STOPPING : tooMany;
        clock.defer(() => done(outcome));
        return;
      }
      if (call !== undefined) return propose(change, call, deadline, (outcome) => done(outcome));
      waiting.push({ change, deadline, done });
      beginNext();
    },
    stop() {
      stopped = true;
      for (const { done } of waiting.splice(0)) done(STOPPING);
    },
  };
}

const isExpired = ({ code, field }: ControlResult): boolean =>
  code === 'FAILED_PRECONDITION' && field === SESSION_EXPIRED;
