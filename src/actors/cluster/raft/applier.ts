// Applies committed entries to the replicated state (`StateMachine` in raft-group.ts): in order, each once, and in small chunks, so that a
// long catch-up does not block the event loop.
import { assert } from '../../../core/base/assert.ts';
import type { GroupId, LogIndex } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { applyTurnsOf } from './apply-turns.ts';
import type { StateMachine } from './raft-group.ts';
import type { LogEntry, LogStore } from '../../base/stores/log/log-store.ts';

export interface Applier {
  readonly applied: LogIndex;
  /** Everything up to `index` is committed. */
  committed(index: LogIndex): void;
  /** The state is being replaced. Nothing is applied until `restored`. */
  pause(): void;
  /** The new state covers entries up to `state`. The next entry to read is the one after `position`. */
  restored(position: LogIndex, state: LogIndex): void;
  stop(): void;
}

export interface ApplierPorts {
  readonly group: GroupId;
  /** The first entry to read is the one after this. */
  readonly from: LogIndex;
  /** The last entry that the state covers. Entries up to here are passed to `replay` instead of `apply`. */
  readonly state: LogIndex;
  readonly log: LogStore;
  readonly clock: Clock;
  readonly machine: StateMachine;
  /** Called after each chunk. */
  readonly onApplied: (entries: readonly LogEntry[]) => void;
  readonly onError: (error: Error) => void;
}

export function createApplier(ports: ApplierPorts): Applier {
  const { group, log, clock, machine, onApplied, onError } = ports;
  const { applyBytesMax, applyEntriesMax } = limits.raft;
  const inTurn = applyTurnsOf(clock);
  let target = ports.from;
  let { state } = ports;
  /** Incremented when the state is replaced, to ignore entries that were read for the old one. */
  let generation = 0;
  /** True while a chunk is being read or applied, or the next one is scheduled. */
  let isBusy = false;
  let stopped = false;

  // A plain field instead of an accessor: V8 turns an object literal with accessors into a slow dictionary.
  const applier = { applied: ports.from, committed, pause, restored, stop };

  function readChunk(): void {
    const through = Math.min(target, applier.applied + applyEntriesMax);
    const current = generation;
    log.read(group, applier.applied + 1, through, applyBytesMax, (error, entries) => {
      if (stopped || current !== generation) return;
      if (error !== null) {
        onError(error);
        return;
      }
      inTurn(() => {
        if (!stopped && current === generation) applyChunk(entries);
      });
    });
  }

  function applyChunk(entries: readonly LogEntry[]): void {
    assert(
      entries[0]?.index === applier.applied + 1,
      () => `${group}: expected the entry after ${applier.applied}, got ${entries[0]?.index}`,
    );
    const covered = applier.applied >= state ? [] : entries.filter(({ index }) => index <= state);
    if (covered.length > 0) machine.saved?.replay(covered);
    if (covered.length < entries.length) machine.apply(covered.length === 0 ? entries : entries.slice(covered.length));
    applier.applied += entries.length;
    onApplied(entries);
    continueApplying();
  }

  function continueApplying(): void {
    isBusy = applier.applied < target;
    const current = generation;
    if (isBusy)
      clock.defer(() => {
        if (!stopped && current === generation) readChunk();
      });
  }

  function committed(index: LogIndex): void {
    assert(index >= target, 'the commit index never decreases');
    target = index;
    if (isBusy || stopped || applier.applied >= target) return;
    isBusy = true;
    readChunk();
  }

  function pause(): void {
    generation++;
    isBusy = true;
  }

  function restored(position: LogIndex, reached: LogIndex): void {
    assert(
      position >= applier.applied && reached >= position,
      () => `${group}: a restored state must not be older than the current one`,
    );
    applier.applied = position;
    target = Math.max(target, position);
    state = reached;
    continueApplying();
  }

  function stop(): void {
    stopped = true;
  }

  return applier;
}
