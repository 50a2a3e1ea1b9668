// A fake replica of a shard, for tests of code that reads its log. The test writes the log, and decides how far the replica has applied it.
import { NO_DELETIONS } from '../../src/core/data/model/deletions.ts';
import { NEVER, Subject } from 'rxjs';
import type { RaftGroup, RaftStatus } from '../../src/actors/cluster/raft/raft-group.ts';
import { LogContents } from '../../src/actors/cluster/shard/log-contents.ts';
import { SeriesMemory } from '../../src/actors/cluster/shard/series/series-memory.ts';
import { SeriesStore } from '../../src/actors/cluster/shard/series/series-store.ts';
import { createHotWindow } from '../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../src/actors/cluster/shard/window/window-budget.ts';
import type { Shard } from '../../src/actors/cluster/shard/shard.ts';
import { schemaOf } from '../../src/actors/cluster/shard/schemas.ts';
import type {
  AppliedEntry,
  HostRecord,
  HostRows,
  HostState,
  Schema,
  SeriesDefinition,
} from '../../src/core/data/model/frame.ts';
import {
  type BrokerId,
  type HostId,
  type LogIndex,
  type Millis,
  type ShardId,
  shardGroup,
} from '../../src/core/base/ids.ts';
import type { Clock } from '../../src/streams/time/clock.ts';
import { createFakeRaft } from './fake-raft.ts';
import { hostRows } from './rows.ts';

export function series(metric: string, labels: Record<string, string> = {}): SeriesDefinition {
  return { metric, labels, unit: '1', kind: 'gauge' };
}

export interface HostSeries {
  readonly host: string;
  readonly schema: Schema;
}

/** @param columns an array of values for each series. */
export function block(
  { host, schema }: HostSeries,
  timestamps: readonly number[],
  columns: readonly (readonly number[])[],
): HostRows {
  return hostRows(host, schema, timestamps, columns.flat());
}

export function hostRecord(host: string, state: HostState, seenMs: Millis, more: Partial<HostRecord> = {}): HostRecord {
  return {
    host: host as HostId,
    state,
    labels: {},
    firstSeenMs: seenMs,
    lastSeenMs: seenMs,
    clockSkewMs: 0,
    ...more,
  };
}

/** The committed log, which all replicas share. */
export class FakeLog {
  readonly id: ShardId;
  readonly entries: AppliedEntry[] = [];

  constructor(id: ShardId) {
    this.id = id;
  }

  schema(host: string, definitions: readonly SeriesDefinition[]): HostSeries {
    return { host, schema: schemaOf(definitions) };
  }

  /** Appends an entry. Without rows and hosts it is a no-op, which has no timestamp, and which readers do not see. */
  append(stampMs: Millis, rows: readonly HostRows[], hosts: readonly HostRecord[] = []): AppliedEntry {
    const noop = rows.length + hosts.length === 0;
    const entry = { index: this.entries.length + 1, stampMs: noop ? 0 : stampMs, rows, samples: [], hosts };
    this.entries.push(entry);
    return entry;
  }
}

export interface FakeReplica extends Shard {
  /** Applies up to this entry of the log. */
  applyTo(index: LogIndex): void;
  readonly log: FakeLog;
  firstReadable: LogIndex;
  /** The duration of a read from the log. 0: the entries are in the cache. */
  readMs: Millis;
  /** The number of reads. */
  reads: number;
  setStatus(status: Partial<RaftStatus>): void;
}

export interface FakeReplicaOptions {
  readonly log: FakeLog;
  readonly clock: Clock;
  readonly members: readonly BrokerId[];
}

export function createFakeReplica({ log, clock, members }: FakeReplicaOptions): FakeReplica {
  const window = createHotWindow(createWindowBudget(() => 1 << 24));
  const hosts = new Map<HostId, HostRecord>();
  const applied = new Subject<AppliedEntry>();
  let appliedIndex = 0;
  const group = createFakeRaft(shardGroup(log.id), members, { apply() {} });

  const raft: RaftGroup = {
    ...group,
    get status() {
      return { ...group.status, applied: appliedIndex };
    },
  };

  const replica: FakeReplica = {
    id: log.id,
    log,
    raft,
    series: new SeriesStore(new SeriesMemory(() => 0)),
    window,
    hosts,
    applied,
    restored: new Subject<void>(),
    changes: { mark: () => 0, changedFromMs: () => Number.NEGATIVE_INFINITY },
    contents: new LogContents(NEVER, NEVER, () => 1),
    firstReadable: 1,
    load: () => 0,
    readMs: 0,
    reads: 0,
    get appliedIndex() {
      return appliedIndex;
    },
    indexAt(stampMs) {
      const first = log.entries.find((entry) => entry.index <= appliedIndex && entry.stampMs >= stampMs);
      return Math.max(replica.firstReadable, first?.index ?? appliedIndex + 1);
    },
    readEntries(from, maxBytes, done) {
      replica.reads++;
      const answer = () => {
        if (from < replica.firstReadable || from > appliedIndex)
          return done(new Error(`entry ${from} is not in ${replica.firstReadable}..${appliedIndex}`), []);
        const read: AppliedEntry[] = [];
        let bytes = 0;
        for (let index = from; index <= appliedIndex && (bytes < maxBytes || read.length === 0); index++) {
          const entry = log.entries[index - 1];
          if (entry === undefined) break;
          // Entries are decoded again for each reader, but they share the schema objects.
          read.push({ ...entry });
          bytes += entry.rows.reduce((sum, { packed }) => sum + packed.length, 0);
        }
        done(null, read);
      };
      if (replica.readMs === 0) answer();
      else clock.after(replica.readMs, answer);
    },
    applyTo(index) {
      while (appliedIndex < Math.min(index, log.entries.length)) {
        const entry = log.entries[appliedIndex];
        appliedIndex++;
        if (entry === undefined || entry.stampMs === 0) continue;
        const changes = entry.hosts.map((record) => {
          const stateKept = hosts.get(record.host)?.state === record.state;
          hosts.set(record.host, record);
          return { ...record, stateKept };
        });
        for (const rows of entry.rows) window.add(rows);
        applied.next({ ...entry, hosts: changes });
      }
    },
    setStatus: group.become,
    propose: () => {
      throw new Error('nothing is proposed here');
    },
    release: () => {},
    findSchema: () => undefined,
    deletions: () => NO_DELETIONS,
    hideDeleted: (entry) => entry,
    stampMs: 0,
    markTime() {},
    forget: () => {
      throw new Error('nothing is deleted here');
    },
    counters: { rowsApplied: 0, samplesApplied: 0, duplicates: 0, conflicts: 0, refusedSamples: 0, repeatedDeltas: 0 },
    stop: () => applied.complete(),
  };
  return replica;
}
