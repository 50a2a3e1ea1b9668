// Requests to transfer leadership. Each one ends in exactly one answer. The chart emits `endTransfer` when it refuses or gives up.
//
//   request ──▶ chart ──▶ the new member leads: done  ·  `endTransfer`, another member leads, or timeout: error
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, GroupId, Millis } from '../../../core/base/ids.ts';
import type { TransferFailure } from '../../../machines/raft/effects.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';

type Done = (error: Error | null) => void;

export interface Transfers {
  /** Calls `begin` in a later turn of the event loop, and then `done` once. */
  open(to: BrokerId, begin: () => void, done: Done): void;
  ended(to: BrokerId, reason: TransferFailure | 'diskFull'): void;
  /** Reports the current leader. If that is another member, all pending transfers end. */
  leads(leader: BrokerId | null, self: BrokerId): void;
  stop(): void;
}

const REASONS: Readonly<Record<TransferFailure | 'diskFull', string>> = {
  notLeader: 'this broker does not lead the group',
  notServing: 'the leader has only just been elected',
  notVoter: 'it is not a voter, or its data is not repaired yet',
  diskFull: 'its disk is full',
  replaced: 'another transfer has replaced this one',
  timedOut: 'it did not take over in time',
  cancelled: 'the transfer was cancelled',
};

export function createTransfers(group: GroupId, clock: Clock, timeoutMs: () => Millis): Transfers {
  const pending = new Map<BrokerId, { readonly callbacks: Done[]; readonly timer: Timer }>();
  let stopped = false;

  function settle(to: BrokerId, error: Error | null): void {
    const waiting = pending.get(to);
    if (waiting === undefined) return;
    pending.delete(to);
    waiting.timer.cancel();
    for (const done of waiting.callbacks) done(error);
  }

  const failure = (to: BrokerId, why: string, code: 'UNAVAILABLE' | 'FAILED_PRECONDITION' = 'UNAVAILABLE') =>
    new VedetteError(code, `leadership of ${group} was not transferred to ${to}: ${why}`);

  return {
    open(to, begin, done) {
      if (stopped) return clock.defer(() => done(unavailable('this broker is stopping')));
      const waiting = pending.get(to);
      if (waiting !== undefined) waiting.callbacks.push(done);
      else {
        const timer = clock.after(timeoutMs(), () => settle(to, failure(to, REASONS.timedOut)));
        pending.set(to, { callbacks: [done], timer });
      }
      clock.defer(begin);
    },
    ended(to, reason) {
      const isPermanent = reason === 'notVoter' || reason === 'diskFull';
      settle(to, failure(to, REASONS[reason], isPermanent ? 'FAILED_PRECONDITION' : 'UNAVAILABLE'));
    },
    leads(leader, self) {
      if (leader === null || leader === self) return;
      for (const to of [...pending.keys()]) settle(to, to === leader ? null : failure(to, `${leader} was elected`));
    },
    stop() {
      stopped = true;
      for (const to of [...pending.keys()]) settle(to, unavailable('this broker is stopping'));
    },
  };
}
