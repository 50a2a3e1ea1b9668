// One replica of a shard, assembled from its parts. The window has its recent rows in memory; a stamp is the timestamp of a log entry.
//
//   Raft ─▶ apply ─▶ schemas, window, hosts ─▶ applied ─▶ subscribers
//             ▲
//   propose ─▶ proposer (leader only) ◀─ statecharts of the hosts (leader only) ◀─ heartbeats
import { type Observable, Subject } from 'rxjs';
import { describeError, unavailable } from '../../../core/base/errors.ts';
import type { AppliedEntry } from '../../../core/data/model/frame.ts';
import type { BrokerId, HostId, LogIndex, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { notDone, type Outcome } from '../../../core/data/cluster/outcome.ts';
import { MINUTE_MS } from '../../../core/base/text/units.ts';
import type { LostTime } from '../../../machines/host-session.ts';
import { consume } from '../../../streams/channel.ts';
import { type Clock, type Timer, timeRange } from '../../../streams/time/clock.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import type { RaftGroup, Restoring, StateMachine } from '../raft/raft-group.ts';
import type { Shard } from './shard.ts';
import type { LogEntry, LogStore } from '../../base/stores/log/log-store.ts';
import { createFigureDeriver, type FigureDeriverPorts } from './hosts/derive-figures.ts';
import { createRecordDropper, type RecordDropperPorts } from './hosts/drop-records.ts';
import { createHostStates, type ShardHeartbeats } from './hosts/host-states.ts';
import { createHostTable } from './hosts/host-table.ts';
import { createJobWatcher } from './hosts/watch-jobs.ts';
import { createHotWindow } from './window/hot-window.ts';
import type { WindowBudget } from './window/window-budget.ts';
import { createProposer } from './proposer.ts';
import { createChangeRecorder } from './sample-changes.ts';
import { createSchemaTable } from './schema-table.ts';
import type { SchemaCache } from './schemas.ts';
import type { SeriesLimits } from './series/series-limits.ts';
import type { SeriesMemory } from './series/series-memory.ts';
import { createSeriesDecoder, encodeSeries, SERIES_FORMAT } from './series/series-snapshot.ts';
import { SeriesStore } from './series/series-store.ts';
import { decodeEntry } from './shard-entry.ts';
import { createShardDecoder, encodeShard } from './shard-snapshot.ts';
import { LoadMeter } from './load-meter.ts';
import { LogContents } from './log-contents.ts';
import type { Tick } from './tick.ts';
import { createStampIndex } from './window/stamp-index.ts';

export interface ShardPorts extends Pick<RecordDropperPorts, 'filedHosts'>, Pick<FigureDeriverPorts, 'filedCounters'> {
  readonly id: ShardId;
  readonly self: BrokerId;
  /** Creates the Raft group member that applies entries to `machine`. */
  readonly raft: (machine: StateMachine) => RaftGroup;
  readonly log: LogStore;
  readonly clock: Clock;
  readonly inspector: Inspector;
  readonly budget: WindowBudget;
  readonly seriesMemory: SeriesMemory;
  readonly seriesLimits: () => SeriesLimits;
  /** Shared by all shards of this broker. */
  readonly schemas: SchemaCache;
  readonly tick: Tick;
  /** If true, entries stay in the log until `release` is called for them. */
  readonly keepsLog: boolean;
  /** See `SavedState`. */
  readonly storedThrough?: () => LogIndex;
  readonly heartbeats: Observable<ShardHeartbeats>;
  /** The heartbeat interval of agents. */
  readonly heartbeatMs: () => Millis;
  readonly lostTime: () => LostTime;
}

const { sweepEveryMs, sweepPauseMs, logBytesPerSavedSample } = limits.series;

function* inSequence(...all: Iterable<Uint8Array>[]): Iterable<Uint8Array> {
  for (const chunks of all) yield* chunks;
}

export function createShard(ports: ShardPorts): Shard {
  const { id, self, log, clock, inspector } = ports;
  const window = createHotWindow(ports.budget);
  const schemas = createSchemaTable(ports.schemas);
  let series = new SeriesStore(ports.seriesMemory);
  const hosts = createHostTable((host) => {
    window.forget(host);
    if (series.forget(host)) sweepSoon();
  });
  const recorder = createChangeRecorder({ window, series: () => series, hosts: hosts.records });
  const applied = new Subject<AppliedEntry>();
  const restored = new Subject<void>();
  const contents = new LogContents(applied, restored, () => raft.status.firstIndex);
  const stamps = createStampIndex(limits.shard.stampEvery, limits.shard.stampsMax);
  let appliedIndex: LogIndex = 0;
  let lastStamp: Millis = 0;
  let rowsApplied = 0;
  let samplesApplied = 0;
  const meter = new LoadMeter();
  let released: LogIndex = ports.keepsLog ? 0 : Number.POSITIVE_INFINITY;
  /** Rows before this time are in another store, such as the history. */
  let storedBefore: Millis = Number.NEGATIVE_INFINITY;
  /** The samples of other programs in the last snapshot. */
  let savedSamples = 0;
  let isFilingBehind = false;
  let sweepTimer = null as Timer | null;

  const raft = ports.raft({
    apply: (entries) => entries.forEach(apply),
    saved: {
      replay: (entries) => entries.forEach(replay),
      snapshot,
      restore,
      released: () => released,
      storedThrough: () => ports.storedThrough?.() ?? 0,
      bytesUntilDue: () => savedSamples * logBytesPerSavedSample,
    },
  });
  const proposer = createProposer({
    ...ports,
    raft,
    window,
    series: () => series,
    isFilingBehind: () => isFilingBehind,
    intern: ports.schemas.intern,
    schemas,
    hosts: hosts.records,
    lastStamp: () => lastStamp,
    appliedIndex: () => appliedIndex,
  });
  const hostStates = createHostStates({
    self,
    hosts: hosts.records,
    clock,
    inspector,
    heartbeats: ports.heartbeats,
    heartbeatMs: ports.heartbeatMs,
    lostTime: ports.lostTime,
    series: () => series,
    announce: (update) => proposer.announce(update),
  });
  const figures = createFigureDeriver({
    ...ports,
    series: () => series,
    window,
    hosts: hosts.records,
    intern: ports.schemas.intern,
    propose: (proposal, done) => proposer.propose({ ...proposal, mayWait: ports.tick.isOn() }, done),
    clock,
  });
  const jobs = createJobWatcher({ ...ports, series: () => series, hosts: hosts.records, announce: proposer.announce });
  const dropper = createRecordDropper({
    ...ports,
    table: hosts,
    series: () => series,
    window,
    inFilesBeforeMs,
    announce: (update) => proposer.announce(update),
  });

  // A snapshot that was restored meanwhile has already started the timer.
  sweepTimer ??= clock.after(sweepEveryMs, sweep);
  let serving = false;
  let stopped = false;
  const statusSubscription = consume(raft.statusChanges, (status) => {
    if (status.serving === serving) return;
    serving = status.serving;
    proposer.leadershipChanged();
    for (const part of [hostStates, figures, jobs, dropper]) part[serving ? 'begin' : 'end']();
  });

  /** A broker without a history has nothing to wait for. */
  function inFilesBeforeMs(): Millis {
    return ports.keepsLog ? storedBefore : Number.POSITIVE_INFINITY;
  }

  function sweep(): void {
    const now = clock.monotonic();
    schemas.forgetUnused(appliedIndex, raft.status.firstIndex);
    const hasMore = series.sweep(now, storedBefore) || schemas.packIdle(now);
    series.dropHosts((host) => hosts.records.has(host), inFilesBeforeMs());
    series.countSchemas(schemas.packedBytes());
    sweepTimer = clock.after(hasMore ? sweepPauseMs : sweepEveryMs, sweep);
  }

  function sweepSoon(): void {
    sweepTimer?.cancel();
    sweepTimer = clock.after(sweepPauseMs, sweep);
  }

  function apply(entry: LogEntry): void {
    appliedIndex = entry.index;
    if (entry.kind === 'noop') return;
    const decoded = decode(entry);
    if (entry.kind === 'configuration') return applied.next(decoded);
    if (Math.floor(decoded.stampMs / MINUTE_MS) !== Math.floor(lastStamp / MINUTE_MS)) {
      const latestMs = Math.max(decoded.stampMs, timeRange(clock).latestMs);
      recorder.noteClock(latestMs);
      window.forgetFuture(latestMs);
      series.forgetFuture(latestMs);
    }
    lastStamp = decoded.stampMs;
    stamps.note(entry.index, decoded.stampMs);
    recorder.noteEntry(decoded);
    const changes = decoded.hosts.map((change) => hosts.apply(change, entry.index, decoded.stampMs));
    for (const change of changes) hostStates.applied(change);
    const samplesBefore = samplesApplied;
    for (const rows of decoded.rows) {
      window.add(rows);
      rowsApplied += rows.timestamps.length;
      samplesApplied += rows.packed.length / 8;
    }
    series.noteOthers(decoded.rows, decoded.imported ?? []);
    for (const record of decoded.samples) {
      series.add(record);
      rowsApplied++;
      samplesApplied += record.values.length;
    }
    meter.add(samplesApplied - samplesBefore, decoded.stampMs);
    hostStates.stored(decoded.rows);
    hostStates.storedSamples(decoded.samples);
    for (const part of [figures, jobs]) part.stored(decoded.samples);
    if (decoded.samples.length > 0 || decoded.imported !== undefined) dropper.wake();
    if (entry.index % limits.shard.forgetEvery === 0) {
      const { firstIndex } = raft.status;
      schemas.forgetUnused(entry.index, firstIndex);
      stamps.forgetBefore(firstIndex);
      // This goes by the entry's time even if that is wrong: the records must follow from the log alone.
      for (const host of hosts.drop(decoded.stampMs)) hostStates.close(host);
    }
    applied.next({ ...decoded, hosts: changes });
  }

  /** The snapshot already includes this entry, but readers of the log have not seen it. */
  function replay(entry: LogEntry): void {
    appliedIndex = entry.index;
    recorder.noteEverything();
    if (entry.kind !== 'noop') applied.next(decode(entry));
  }

  function decode({ index, kind, payload }: LogEntry): AppliedEntry {
    // These entries are empty, but they advance cursors.
    if (kind === 'noop') return { index, stampMs: 0, rows: [], samples: [], hosts: [] };
    if (kind === 'configuration') return { index, stampMs: 0, rows: [], samples: [], hosts: [], isMove: true };
    return decodeEntry(index, payload, schemas, ports.schemas.intern);
  }

  function snapshot(): Iterable<Uint8Array> {
    const totals = { lastStamp, rowsApplied, samplesApplied, hasDropped: hosts.hasDropped };
    const parts = { totals, stamps: [...stamps.marks], schemas: schemas.all(), hosts: [...hosts.records.values()] };
    // After a restart, most queries are for the newest rows. They come from memory even if they are stored elsewhere.
    const fromMs = Math.min(storedBefore, lastStamp - limits.snapshots.horizonMs);
    const { chunkBytes } = limits.snapshots;
    return inSequence(
      // Packed rows would take seven times their memory here, so they are left out once they are stored.
      encodeShard(parts, window.capture(fromMs, storedBefore), chunkBytes),
      encodeSeries(series, fromMs, chunkBytes, (samples) => (savedSamples = samples)),
    );
  }

  function restore(): Restoring {
    const newWindow = createHotWindow(ports.budget);
    const decoder = createShardDecoder(newWindow, ports.schemas.intern);
    const newSeries = new SeriesStore(ports.seriesMemory);
    const takeSeries = createSeriesDecoder(newSeries);
    return {
      take: (chunk) => (chunk[0] === SERIES_FORMAT ? takeSeries(chunk) : decoder.take(chunk)),
      finish(position) {
        const parts = decoder.parts();
        window.takeOver(newWindow);
        series.clear();
        series = newSeries;
        schemas.replace(parts.schemas);
        hosts.replace(parts.hosts, parts.totals.hasDropped === true);
        stamps.replace(parts.stamps);
        ({ lastStamp, rowsApplied, samplesApplied } = parts.totals);
        appliedIndex = position;
        // Series that had ended in silence are active again, and would count against the limits.
        sweepSoon();
        recorder.noteEverything();
        restored.next();
      },
      abandon() {
        newWindow.takeOver(createHotWindow(ports.budget));
        newSeries.clear();
      },
    };
  }

  /** @param isInFiles true for a target that is gone, and has only samples in files. */
  function forget(host: HostId, done: (outcome: Outcome<unknown>) => void, isInFiles = false): void {
    const { serving: leads, leader } = raft.status;
    const refuse = (outcome: Outcome<unknown>) => clock.defer(() => done(outcome));
    if (!leads) return refuse(notDone('UNAVAILABLE', `${self} does not lead shard ${id}`, leader));
    if (!hosts.records.has(host) && !isInFiles) {
      const filed = hosts.hasDropped ? ports.filedHosts() : Promise.resolve<HostId[]>([]);
      return void filed.then((all) => {
        if (all?.includes(host)) forget(host, done, true);
        else if (all === null) refuse(notDone('UNAVAILABLE', `the history of shard ${id} cannot be read`));
        else refuse(notDone('NOT_FOUND', `there is no host ${JSON.stringify(host)}`));
      });
    }
    const state = hostStates.forget(host);
    if (state !== 'retired') {
      const message = `${host} is ${state}. Only offline hosts can be deleted; stop its agent first`;
      return refuse(notDone('FAILED_PRECONDITION', message));
    }
    proposer.propose({ rows: [], hosts: [{ host, state }] }, done);
  }

  return {
    id,
    raft,
    window,
    get series() {
      return series;
    },
    hosts: hosts.records,
    get hasDropped() {
      return hosts.hasDropped;
    },
    applied,
    get appliedIndex() {
      return appliedIndex;
    },
    get stampMs() {
      return lastStamp;
    },
    restored,
    changes: recorder,
    contents,
    get firstReadable() {
      return raft.status.firstIndex;
    },
    indexAt: (stampMs) =>
      stampMs > lastStamp && stamps.marks.every((mark) => mark.stampMs < stampMs)
        ? appliedIndex + 1
        : stamps.atOrBefore(stampMs),
    readEntries(from, maxBytes, done) {
      // The log may have been removed.
      if (stopped) return clock.defer(() => done(unavailable(`${self} no longer has a replica of shard ${id}`), []));
      log.read(raft.id, from, appliedIndex, maxBytes, (error, entries) => {
        if (error !== null) return done(error, []);
        let decoded: readonly AppliedEntry[];
        try {
          decoded = entries.map(decode);
        } catch (cause) {
          // The entry was removed from the log during the read, and its schemas were forgotten.
          return done(unavailable(`shard ${id}, entries from ${from}: ${describeError(cause)}`), []);
        }
        done(null, decoded);
      });
    },
    findSchema: (hash) => schemas.find(hash),
    release(through, beforeMs, isBehind = false) {
      [released, storedBefore, isFilingBehind] = [Math.max(released, through), beforeMs, isBehind];
      // A full log gets no new entries, so nothing else would make room in it.
      if (log.full) raft.compact();
    },
    hideDeleted: (entry) => hosts.hideDeleted(entry),
    propose(proposal, done) {
      if (proposal.mayWait === true) ports.tick.noteRows();
      proposer.propose(proposal, done);
    },
    markTime() {
      // Readers of the log skip an entry without rows and hosts. So the entry repeats the record of a host.
      const [host] = hosts.records.keys();
      if (serving && host !== undefined) proposer.announce({ host, isRepeated: true });
    },
    forget,
    get counters() {
      const { duplicates, conflicts, refusedSamples } = proposer;
      return { rowsApplied, samplesApplied, duplicates, conflicts, refusedSamples };
    },
    get isStopped() {
      return stopped;
    },
    load: () => meter.perSecond(clock.now()),
    stop() {
      stopped = true;
      statusSubscription.unsubscribe();
      hostStates.stop();
      for (const part of [figures, jobs, dropper]) part.end();
      proposer.stop();
      raft.stop();
      applied.complete();
      restored.complete();
      window.takeOver(createHotWindow(ports.budget));
      sweepTimer?.cancel();
      series.clear();
    },
  };
}
