// What a replica of a shard has in memory after it has applied the log up to some entry: the rows (`window`), the samples of other programs
// (`series`), the hosts and the schemas. A stamp is the timestamp of a log entry.
import type { HostId, LogIndex, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import type { AppliedEntry, HostChange } from '../../../../core/data/model/frame.ts';
import { type Clock, timeRange } from '../../../../streams/time/clock.ts';
import type { LogEntry } from '../../../base/stores/log/log-store.ts';
import { createHostTable, type HostTable } from '../hosts/host-table.ts';
import { LoadMeter } from '../load-meter.ts';
import { type ChangeRecorder, createChangeRecorder } from '../sample-changes.ts';
import { createSchemaTable, type SchemaTable } from '../schema-table.ts';
import type { SchemaCache } from '../schemas.ts';
import type { SeriesMemory } from '../series/series-memory.ts';
import { SeriesStore } from '../series/series-store.ts';
import { decodeEntry } from '../shard-entry.ts';
import type { ShardParts } from '../shard-snapshot.ts';
import { createHotWindow, type WritableWindow } from '../window/hot-window.ts';
import { createStampIndex } from '../window/stamp-index.ts';
import type { WindowBudget } from '../window/window-budget.ts';

export interface ShardStatePorts {
  readonly clock: Clock;
  readonly budget: WindowBudget;
  readonly seriesMemory: SeriesMemory;
  /** Shared by all shards of this broker. */
  readonly schemas: SchemaCache;
}

/** Only its own methods assign its fields. */
export type ShardState = Readonly<State>;

/** @param sweepSoon is called when many series may have ended at once, as when a host is deleted. */
export const createShardState = (ports: ShardStatePorts, sweepSoon: () => void): ShardState =>
  new State(ports, sweepSoon);

class State {
  readonly window: WritableWindow;
  readonly schemas: SchemaTable;
  /** A restored snapshot replaces the store, so do not keep it. */
  series: SeriesStore;
  readonly hosts: HostTable;
  readonly changes: ChangeRecorder;
  appliedIndex: LogIndex = 0;
  lastStamp: Millis = 0;
  /** These two are described at `ShardCounters` in shard.ts. */
  rowsApplied = 0;
  samplesApplied = 0;
  readonly #stamps = createStampIndex(limits.shard.stampEvery, limits.shard.stampsMax);
  readonly #meter = new LoadMeter();
  readonly #ports: ShardStatePorts;
  readonly #sweepSoon: () => void;

  constructor(ports: ShardStatePorts, sweepSoon: () => void) {
    this.#ports = ports;
    this.#sweepSoon = sweepSoon;
    this.window = createHotWindow(ports.budget);
    this.schemas = createSchemaTable(ports.schemas);
    this.series = new SeriesStore(ports.seriesMemory);
    this.hosts = createHostTable((host) => {
      this.window.forget(host);
      if (this.series.forget(host)) sweepSoon();
    });
    this.changes = createChangeRecorder({ window: this.window, series: () => this.series, hosts: this.hosts.records });
  }

  decode({ index, kind, payload }: LogEntry): AppliedEntry {
    // These entries are empty, but they advance cursors.
    if (kind === 'noop') return { index, stampMs: 0, rows: [], samples: [], hosts: [] };
    if (kind === 'configuration') return { index, stampMs: 0, rows: [], samples: [], hosts: [], isMove: true };
    return decodeEntry(index, payload, this.schemas, this.#ports.schemas.intern);
  }

  advanceTo(index: LogIndex): void {
    this.appliedIndex = index;
  }

  /** Applies the first half of an entry: its stamp, and its changes of hosts. @returns the new records of these hosts. */
  applyHosts(entry: AppliedEntry): HostChange[] {
    const { index, stampMs } = entry;
    if (Math.floor(stampMs / MINUTE_MS) !== Math.floor(this.lastStamp / MINUTE_MS)) this.#forgetFuture(stampMs);
    this.lastStamp = stampMs;
    this.#stamps.note(index, stampMs);
    this.changes.noteEntry(entry);
    return this.hosts.apply(entry);
  }

  /** Applies the second half of an entry: its rows and its records of samples. */
  applySamples(entry: AppliedEntry): void {
    const samplesBefore = this.samplesApplied;
    for (const rows of entry.rows) {
      this.window.add(rows);
      this.rowsApplied += rows.timestamps.length;
      this.samplesApplied += rows.packed.length / 8;
    }
    this.series.noteOthers(entry.rows, entry.imported ?? []);
    for (const metric of entry.otlpCounters ?? []) this.series.otlpCounters.set(metric, true);
    for (const record of entry.samples) {
      this.series.add(record);
      this.rowsApplied++;
      this.samplesApplied += record.values.length;
    }
    this.#meter.add(this.samplesApplied - samplesBefore, entry.stampMs);
  }

  /**
   * Forgets the schemas and stamps that only removed entries needed, and the hosts that were deleted long before this entry.
   * @param firstIndex the oldest entry in the log.
   * @returns these hosts.
   */
  forgetOld(entry: AppliedEntry, firstIndex: LogIndex): HostId[] {
    this.schemas.forgetUnused(entry.index, firstIndex);
    this.#stamps.forgetBefore(firstIndex);
    // This goes by the entry's time even if that is wrong: the records must follow from the log alone.
    return this.hosts.drop(entry.stampMs);
  }

  /** See `Shard.indexAt`. */
  indexAt(stampMs: Millis): LogIndex {
    const isAfterAll = stampMs > this.lastStamp && this.#stamps.marks.every((mark) => mark.stampMs < stampMs);
    return isAfterAll ? this.appliedIndex + 1 : this.#stamps.atOrBefore(stampMs);
  }

  /** The recent rate of samples per second. */
  load(): number {
    return this.#meter.perSecond(this.#ports.clock.now());
  }

  /** What a snapshot has besides the rows and the samples. */
  parts(): ShardParts {
    const { lastStamp, rowsApplied, samplesApplied, hosts } = this;
    const { hasDropped, deletesByIndex } = hosts;
    return {
      totals: { lastStamp, rowsApplied, samplesApplied, hasDropped, deletesByIndex },
      stamps: [...this.#stamps.marks],
      schemas: this.schemas.all(),
      hosts: [...hosts.records.values()],
    };
  }

  /** Switches to the contents of a snapshot. The next entry is the one after `position`. */
  replace(parts: ShardParts, window: WritableWindow, series: SeriesStore, position: LogIndex): void {
    this.window.takeOver(window);
    this.series.clear();
    this.series = series;
    this.schemas.replace(parts.schemas);
    this.hosts.replace(parts.hosts, parts.totals);
    this.#stamps.replace(parts.stamps);
    this.lastStamp = parts.totals.lastStamp;
    this.rowsApplied = parts.totals.rowsApplied;
    this.samplesApplied = parts.totals.samplesApplied;
    this.appliedIndex = position;
    // Series that had ended in silence are active again, and would count against the limits.
    this.#sweepSoon();
    this.changes.noteEverything();
  }

  /** Gives the memory of all rows and samples back to the broker. */
  clear(): void {
    this.window.takeOver(createHotWindow(this.#ports.budget));
    this.series.clear();
  }

  /** Removes the rows and samples that a wrong clock has put into the future. */
  #forgetFuture(stampMs: Millis): void {
    const latestMs = Math.max(stampMs, timeRange(this.#ports.clock).latestMs);
    this.changes.noteClock(latestMs);
    this.window.forgetFuture(latestMs);
    this.series.forgetFuture(latestMs);
  }
}
