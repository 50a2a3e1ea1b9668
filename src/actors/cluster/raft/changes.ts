// Membership changes requested on this broker. Like a proposal, each one ends in exactly one outcome.
import type { BrokerId, LogIndex, Millis, Term } from '../../../core/base/ids.ts';
import type { Outcome } from '../../../core/data/cluster/outcome.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { createPending, type Settle } from '../../../streams/pending.ts';
import { type Refusal, refusal } from './refusal.ts';

export interface Changes {
  /** Calls `begin` in a later turn of the event loop, with a ticket: a number that identifies the change. Calls `done` once. */
  open(timeoutMs: Millis, begin: (ticket: number) => void, done: (outcome: Outcome<LogIndex>) => void): void;
  appended(ticket: number, index: LogIndex, term: Term): void;
  refused(ticket: number, reason: Refusal, detail: string, leader: BrokerId | null): void;
  /** The entry at `index` was applied, with this term. */
  applied(index: LogIndex, term: Term, leader: BrokerId | null): void;
  stop(): void;
}

export function createChanges(clock: Clock): Changes {
  const pending = createPending<LogIndex>(clock);
  const requested = new Map<number, Settle<LogIndex>>();
  const appended = new Map<LogIndex, { readonly term: Term; readonly settle: Settle<LogIndex> }>();
  let nextTicket = 1;
  let stopped = false;

  function take(ticket: number): Settle<LogIndex> | undefined {
    const settle = requested.get(ticket);
    requested.delete(ticket);
    return settle;
  }

  return {
    open(timeoutMs, begin, done) {
      if (stopped) return clock.defer(() => done(refusal('stopped', null)));
      const ticket = nextTicket++;
      const settle = pending.add(
        timeoutMs,
        'a majority of the brokers did not confirm the change of members in time',
        done,
      );
      clock.defer(() => {
        if (stopped) return;
        requested.set(ticket, settle);
        begin(ticket);
      });
    },
    appended(ticket, index, term) {
      const settle = take(ticket);
      if (settle !== undefined) appended.set(index, { term, settle });
    },
    refused(ticket, reason, detail, leader) {
      take(ticket)?.(refusal(reason, leader, detail));
    },
    applied(index, term, leader) {
      const change = appended.get(index);
      if (change === undefined) return;
      appended.delete(index);
      change.settle(change.term === term ? { outcome: 'done', value: index } : refusal('overwritten', leader));
    },
    stop() {
      stopped = true;
      pending.stop();
      appended.clear();
    },
  };
}
