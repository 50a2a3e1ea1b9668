// The entries that the leader of a shard has given to Raft, until their outcome is known, and the callers that wait for them.
import { assert } from '../../../../core/base/assert.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { nextStamp } from '../../../../core/base/trusted-time.ts';
import type { Outcome } from '../../../../core/data/cluster/outcome.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { RaftGroup } from '../../raft/raft-group.ts';
import type { EntryDraft } from '../shard-entry.ts';

/** A proposed entry, and the callers that wait for it. */
export interface PendingEntry {
  outcome: Outcome<unknown> | null;
  /** True after a timeout: all callers get `unknown`. */
  overdue: boolean;
  waiters: ((outcome: Outcome<unknown>) => void)[];
}

export interface PendingEntries {
  isEmpty(): boolean;
  /** Gives the entry to Raft, unless it is empty. @param settled is called after its callers have got Raft's outcome. */
  propose(entry: PendingEntry, draft: EntryDraft, settled: () => void): void;
  /** Calls `done` with the combined outcome of these entries, never synchronously. */
  waitFor(entries: ReadonlySet<PendingEntry>, done: (outcome: Outcome<unknown>) => void): void;
  /** Stops counting the entries, because the leadership has changed. Their callers still get Raft's outcome. */
  clear(): void;
}

export interface PendingEntriesPorts {
  readonly raft: RaftGroup;
  readonly clock: Clock;
  /** The timestamp of the newest applied entry. Timestamps decrease only after a clock was wrong (`nextStamp`). */
  readonly lastStamp: () => Millis;
}

const { proposalTimeoutMs, settleTimeoutMs } = limits.shard;
const OVERDUE: Outcome<unknown> = { outcome: 'unknown', message: 'timed out before the rows were committed' };

export const newPendingEntry = (): PendingEntry => ({ outcome: null, overdue: false, waiters: [] });

/** A caller that is told of a timeout sends its rows again, which would add to the work of a broker that is behind. */
const timeoutOf = (raft: RaftGroup): Millis =>
  proposalTimeoutMs + (raft.isBehind?.() === true ? limits.pacing.repeatAfterMs : 0);

/** @param forget is called when the outcome of an entry is certain, before its callers are told. */
export function createPendingEntries(
  ports: PendingEntriesPorts,
  forget: (entry: PendingEntry) => void,
): PendingEntries {
  const { raft, clock } = ports;
  const pending = new Set<PendingEntry>();
  /** The timestamp of the newest proposed entry. */
  let stamp: Millis = 0;

  function finish(entry: PendingEntry, outcome: Outcome<unknown>): void {
    assert(entry.outcome === null, 'an entry has only one outcome');
    entry.outcome = outcome;
    pending.delete(entry);
    forget(entry);
    tellWaiters(entry, outcome);
  }

  return {
    isEmpty: () => pending.size === 0,
    propose(entry, draft, settled) {
      if (draft.empty) return finish(entry, { outcome: 'done', value: null });
      const now = clock.now();
      stamp = Math.max(nextStamp(stamp, now), nextStamp(ports.lastStamp(), now));
      pending.add(entry);
      const timeout = clock.after(timeoutOf(raft), () => {
        entry.overdue = true;
        tellWaiters(entry, OVERDUE);
      });
      raft.propose(draft.finish(stamp), settleTimeoutMs, (outcome) => {
        timeout.cancel();
        finish(entry, outcome);
        settled();
      });
    },
    waitFor(entries, done) {
      let entriesLeft = entries.size;
      let worst: Outcome<unknown> = { outcome: 'done', value: null };
      const tell = (outcome: Outcome<unknown>) => {
        if (outcome.outcome !== 'done') worst = outcome;
        if (--entriesLeft <= 0) done(combinedOutcome(worst, entries.size));
      };
      if (entriesLeft === 0) {
        clock.defer(() => done(worst));
        return;
      }
      for (const entry of entries) {
        if (entry.overdue) clock.defer(() => tell(OVERDUE));
        else entry.waiters.push(tell);
      }
    },
    clear: () => pending.clear(),
  };
}

function tellWaiters(entry: PendingEntry, outcome: Outcome<unknown>): void {
  const { waiters } = entry;
  entry.waiters = [];
  for (const tell of waiters) tell(outcome);
}

/** If one of several entries failed, the others may have been applied, so the outcome is `unknown`. A retry is harmless. */
function combinedOutcome(worst: Outcome<unknown>, entries: number): Outcome<unknown> {
  return worst.outcome === 'notDone' && entries > 1 ? { outcome: 'unknown', message: worst.message } : worst;
}
