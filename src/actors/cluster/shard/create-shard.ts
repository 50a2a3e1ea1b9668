// One replica of a shard, assembled from the parts in replica/.
//
//   Raft ─▶ apply ─▶ state: schemas, rows, series, hosts ─▶ applied ─▶ subscribers
//    ▲         │
//    │         ▼
//    └─── leader's duties ◀─ proposed rows, heartbeats
import { Subject } from 'rxjs';
import { describeError, unavailable } from '../../../core/base/errors.ts';
import type { LogIndex, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { AppliedEntry } from '../../../core/data/model/frame.ts';
import type { LogEntry, LogStore } from '../../base/stores/log/log-store.ts';
import type { RaftGroup, StateMachine } from '../raft/raft-group.ts';
import { LogContents } from './log-contents.ts';
import { createFiling } from './replica/filing.ts';
import { createLeaderDuties, type LeaderPorts } from './replica/leader-duties.ts';
import { createSavedState, type SavedStatePorts } from './replica/saved-state.ts';
import { createShardState, type ShardState, type ShardStatePorts } from './replica/shard-state.ts';
import { createSweeper } from './replica/sweeper.ts';
import type { Shard } from './shard.ts';

interface ShardPorts extends ShardStatePorts, SavedStatePorts, LeaderPorts {
  /** Creates the Raft group member that applies entries to `machine`. */
  readonly raft: (machine: StateMachine) => RaftGroup;
  readonly log: LogStore;
  /** If true, entries stay in the log until `release` is called for them. */
  readonly keepsLog: boolean;
}

export function createShard(ports: ShardPorts): Shard {
  const { id, self, log, clock } = ports;
  const firstIndex = (): LogIndex => raft.status.firstIndex;
  const filing = createFiling(ports.keepsLog);
  const state = createShardState(ports, () => sweeper.soon());
  const sweeper = createSweeper({ state, filing, firstIndex, clock });
  const applied = new Subject<AppliedEntry>();
  const restored = new Subject<void>();
  const contents = new LogContents(applied, restored, firstIndex);
  // The member restores the newest snapshot while it is created. It applies entries only later.
  const raft = ports.raft({
    apply: (entries) => entries.forEach(apply),
    saved: createSavedState(ports, state, filing, { applied, restored }),
  });
  const leader = createLeaderDuties(ports, raft, state, filing);
  let stopped = false;
  sweeper.start();
  leader.start();

  function apply(logged: LogEntry): void {
    state.advanceTo(logged.index);
    if (logged.kind === 'noop') return;
    const entry = state.decode(logged);
    if (logged.kind === 'configuration') return applied.next(entry);
    const hosts = state.applyHosts(entry);
    leader.hostsApplied(hosts);
    state.applySamples(entry);
    leader.samplesApplied(entry);
    if (entry.index % limits.shard.forgetEvery === 0) leader.hostsDropped(state.forgetOld(entry, firstIndex()));
    applied.next({ ...entry, hosts });
  }

  return {
    id,
    raft,
    window: state.window,
    get series() {
      return state.series;
    },
    hosts: state.hosts.records,
    get hasDropped() {
      return state.hosts.hasDropped;
    },
    applied,
    get appliedIndex() {
      return state.appliedIndex;
    },
    get stampMs() {
      return state.lastStamp;
    },
    restored,
    changes: state.changes,
    contents,
    get firstReadable() {
      return firstIndex();
    },
    indexAt: (stampMs) => state.indexAt(stampMs),
    readEntries(from, maxBytes, done) {
      // The log may have been removed.
      if (stopped) return clock.defer(() => done(unavailable(`${self} no longer has a replica of shard ${id}`), []));
      log.read(raft.id, from, state.appliedIndex, maxBytes, decodeFor(done, state, id, from));
    },
    findSchema: (hash) => state.schemas.find(hash),
    release(through, beforeMs, isBehind = false) {
      filing.release(through, beforeMs, isBehind);
      // A full log gets no new entries, so nothing else would make room in it.
      if (log.full) raft.compact();
    },
    deletions: () => state.hosts.deletions(),
    hideDeleted: (entry, through) => state.hosts.hideDeleted(entry, through),
    propose: leader.propose,
    markTime: leader.markTime,
    forget: leader.forget,
    get counters() {
      return { rowsApplied: state.rowsApplied, samplesApplied: state.samplesApplied, ...leader.counters() };
    },
    get isStopped() {
      return stopped;
    },
    load: () => state.load(),
    stop() {
      stopped = true;
      leader.stop();
      raft.stop();
      applied.complete();
      restored.complete();
      sweeper.stop();
      state.clear();
    },
  };
}

type Read<Entry> = (error: Error | null, entries: readonly Entry[]) => void;

/** Returns the callback for a read of the log that begins at `from`. It decodes the entries, and gives them to `done`. */
function decodeFor(done: Read<AppliedEntry>, state: ShardState, id: ShardId, from: LogIndex): Read<LogEntry> {
  return (error, entries) => {
    if (error !== null) return done(error, []);
    let decoded: readonly AppliedEntry[];
    try {
      decoded = entries.map((entry) => state.decode(entry));
    } catch (cause) {
      // The entry was removed from the log during the read, and its schemas were forgotten.
      return done(unavailable(`shard ${id}, entries from ${from}: ${describeError(cause)}`), []);
    }
    done(null, decoded);
  };
}
