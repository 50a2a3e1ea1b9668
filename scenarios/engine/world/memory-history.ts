// History in memory: the rows of all parts, reduced in TypeScript. A part has the rows of the entries `first` to `last` of a shard's log.
import { createInlinePool } from '../../../src/actors/compute/reduce-pool.ts';
import { reduceMemory } from '../../../src/actors/reader/plan.ts';
import type {
  HistorySamples,
  HistorySeries,
  HistoryStore,
  ShardProgress,
  StoredHost,
} from '../../../src/actors/history/history-store.ts';
import { placeSteps } from '../../../src/actors/reader/reduce-files.ts';
import { decodeProposal, encodeProposal } from '../../../src/actors/shard/row-proposal.ts';
import { createSchemaCache } from '../../../src/actors/shard/schemas.ts';
import { SeriesMemory } from '../../../src/actors/shard/series/series-memory.ts';
import { SeriesStore } from '../../../src/actors/shard/series/series-store.ts';
import { createHotWindow, type WritableWindow } from '../../../src/actors/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../src/actors/shard/window/window-budget.ts';
import { cached } from '../../../src/core/cached.ts';
import { CELL } from '../../../src/core/compute/cells.ts';
import { reduce } from '../../../src/core/compute/reduce.ts';
import { stepsOf } from '../../../src/core/compute/request.ts';
import { type HistoryFile, historyFile, parseHistoryFile } from '../../../src/core/history/files.ts';
import type { HostRecord, HostRows, SampleRecord } from '../../../src/core/frame.ts';
import { type HostEntry, isRecord, temporarySchema, timesOf, valueCountOf } from '../../../src/core/history/host-entries.ts';
import { SampleCollector } from '../../../src/core/history/collect-samples.ts';
import { touches } from '../../../src/core/history/detail.ts';
import {
  createSeriesList,
  type FoundSamples,
  type FoundSeries,
  selectRuns,
  type TooMany,
} from '../../../src/core/history/found-series.ts';
import {
  clipRun,
  filterRuns,
  joinRuns,
  measuredRuns,
  type SeriesRun,
  seriesRuns,
} from '../../../src/core/history/series-runs.ts';
import { isMeasured, timeAt } from '../../../src/core/series/sample-record.ts';
import { pack } from '../../../src/core/series-codec.ts';
import { timeUntilFull } from '../../../src/core/history/growth.ts';
import type { SizedFile } from '../../../src/core/history/merge-plan.ts';
import { expiredFiles, type Usage } from '../../../src/core/history/retention.ts';
import type { HostId, LogIndex, Millis, ShardId } from '../../../src/core/ids.ts';
import { limits } from '../../../src/core/limits.ts';
import { matchSeries } from '../../../src/core/names.ts';

export interface StoredPart {
  readonly shard: ShardId;
  readonly first: number;
  readonly last: number;
  readonly rows: readonly HostRows[];
  readonly samples: readonly SampleRecord[];
  /** The time of the newest sample, once the part has expired. */
  readonly expiredMs?: Millis;
}

const blocksOf = ({ rows, samples }: StoredPart): HostEntry[] => [...rows, ...samples];

const runsOfParts = new WeakMap<StoredPart, readonly SeriesRun[]>();

/** Samples and rollups expire together, so an answer is an estimate only if the query asks for one. */
function samplesOf(
  query: HistorySamples,
  stored: readonly SeriesRun[],
  recent: readonly SeriesRun[],
): FoundSamples | TooMany {
  const collector = new SampleCollector(query, Number.NEGATIVE_INFINITY);
  const rows = filterRuns(stored, isMeasured).map((run) => {
    const extent = { samples: run.times.length, oldestMs: run.times[0] ?? 0, newestMs: run.times.at(-1) ?? 0 };
    return { run, series: collector.expect(run.host, run, extent) };
  });
  collector.addOthers(
    filterRuns(stored, (value) => !isMeasured(value)),
    recent,
  );
  const refusal = collector.refusal(1);
  if (refusal !== null) return refusal;
  const sampled = collector.sampledMinutes();
  for (const { run, series } of rows) {
    if (query.detail !== undefined)
      collector.addAsRollups(clipRun(run, query.startMs, collector.rollupsBeforeMs - 1), query.detail);
    const exact = [clipRun(run, collector.exactFromMs, query.endMs)];
    for (const { times, values } of filterRuns(exact, (_, time) => sampled === null || touches(sampled, time)))
      collector.addRows(series, times, values);
  }
  return collector.finish();
}

/** Parts are never lost, so a restart may forget how far they follow the log: the broker then asks the others. */
function createProgress(storedThrough: () => LogIndex): ShardProgress {
  let settled = 0;
  return {
    get settledThrough() {
      return Math.max(settled, storedThrough());
    },
    settle: (through) => void (settled = Math.max(settled, through)),
    beginCopy() {},
    abandonCopy() {},
    rewind() {},
  };
}

/** A part counts as a file of eight bytes for each value. */
function sizedFileOf(part: StoredPart): SizedFile[] {
  const blocks = blocksOf(part);
  const times = blocks.map(timesOf);
  if (blocks.length === 0) return [];
  const fromMs = times.reduce((least, own) => Math.min(least, own[0] ?? least), Number.POSITIVE_INFINITY);
  const toMs = times.reduce((most, own) => Math.max(most, own[own.length - 1] ?? 0), 0);
  const bytes = 8 * blocks.reduce((sum, block) => sum + valueCountOf(block), 0);
  return [{ name: '', first: part.first, last: part.last, checksum: 0, fromMs, toMs, bytes }];
}

const usageOf = (parts: readonly StoredPart[]): Usage => ({
  bytes: parts.flatMap(sizedFileOf).reduce((sum, { bytes }) => sum + bytes, 0),
  removedBeforeMs: Math.max(0, ...parts.flatMap(({ expiredMs }) => (expiredMs === undefined ? [] : expiredMs + 1))),
  removedEarlyAtMs: 0,
});

const starts = new WeakMap<StoredPart, Millis>();
const startOf = (part: StoredPart): Millis => sizedFileOf(part)[0]?.fromMs ?? 0;

/** @param parts the stored parts. They outlive the store. An expired part stays, without its rows. */
export function createMemoryHistory(
  parts: StoredPart[] = [],
  retentionMs = Number.POSITIVE_INFINITY,
  freeBytes = () => Number.POSITIVE_INFINITY,
): HistoryStore {
  const progress = new Map<ShardId, ShardProgress>();
  const budget = createWindowBudget(() => Number.MAX_SAFE_INTEGER);
  const memory = { budget, pool: createInlinePool(reduce) };
  const series = new SeriesStore(new SeriesMemory(() => 0));

  const storedThrough = (shard: ShardId) =>
    Math.max(0, ...parts.filter((part) => part.shard === shard).map(({ last }) => last));

  const partsOf = (shards: readonly ShardId[]) =>
    parts.filter(({ shard }) => shards.includes(shard)).sort((a, b) => a.first - b.first);

  async function select<Found extends FoundSeries>(
    query: HistorySeries,
    signal: AbortSignal | undefined,
    answer: (stored: readonly SeriesRun[], recent: readonly SeriesRun[]) => Found | TooMany,
  ): Promise<Found | TooMany> {
    signal?.throwIfAborted();
    const own = partsOf(query.shards);
    const stored = own.flatMap((part) => cached(runsOfParts, part, () => seriesRuns(blocksOf(part))));
    const found = answer(joinRuns(selectRuns(stored, query)), selectRuns(seriesRuns(query.recent), query));
    const expiredMs = Math.max(...own.flatMap((part) => part.expiredMs ?? []));
    const isWhole = found.kind === 'tooMany' || expiredMs === Number.NEGATIVE_INFINITY || expiredMs < query.startMs;
    return isWhole ? found : { ...found, missingThroughMs: Math.min(expiredMs, query.endMs) };
  }

  /** A part is one file, which stands for both levels. */
  const filesOf = (shard: ShardId): HistoryFile[] =>
    partsOf([shard]).map((part) =>
      historyFile({ ...part, fromMs: cached(starts, part, startOf), toMs: 0, checksum: 0 }),
    );

  /** A window keeps the later of two samples with the same series and time, so rows that were sent twice count once. */
  async function withWindow<T>(
    shards: readonly ShardId[],
    recent: readonly HostEntry[],
    act: (window: WritableWindow) => T | Promise<T>,
  ): Promise<T> {
    const window = createHotWindow(budget);
    for (const block of [...partsOf(shards).flatMap(blocksOf), ...recent])
      for (const rows of isRecord(block) ? rowsOfRecord(block) : [block]) window.add(rows);
    try {
      return await act(window);
    } finally {
      window.takeOver(createHotWindow(budget));
    }
  }

  return {
    retention: null,
    storedThrough,
    progress: (shard) => cached(progress, shard, () => createProgress(() => storedThrough(shard))),
    async store(shard, part, next, copy) {
      if (part.last <= storedThrough(shard)) return;
      if (copy && copy.raw.file.first > storedThrough(shard)) {
        const { rows, samples = [] } = decodeProposal(copy.raw.contents, createSchemaCache());
        return void parts.push({ shard, ...part, rows, samples });
      }
      const blocks: HostEntry[] = [];
      for (let some = await next(); some !== null; some = await next()) blocks.push(...some);
      const rows = blocks.flatMap((block) => (isRecord(block) ? [] : block));
      parts.push({ shard, ...part, rows, samples: blocks.filter(isRecord) });
    },
    async reduce({ shards, request, beforeMs, hosts, recent, next }) {
      const endMs = Math.min(request.endMs, beforeMs - 1);
      const upTo = (untilMs: Millis) => (window: WritableWindow) =>
        reduceMemory(
          memory,
          [{ id: 0, window, series, hosts: recordsOf(hosts) }],
          { ...request, endMs: untilMs, top: null },
          () => null,
        );
      const all = await withWindow(shards, recent, upTo(endMs));
      const groups = all.groups.map((group) => placeSteps(group, 0, stepsOf(request)));
      if (next.length === 0) return { ...all, groups };
      // The growth from the last sample of each series to its next one. Other cells count these samples.
      const runs = measuredRuns([...partsOf(shards).flatMap(blocksOf), ...recent]);
      const lasts = runs.flatMap((run) => lastRowOf(clipRun(run, request.startMs, endMs)));
      const across = await withWindow([], [...lasts, ...next], upTo(request.endMs));
      for (const { cells } of across.groups) for (let at = 0; at < cells.length; at += CELL) cells[at] = 0;
      return { ...all, groups: [...groups, ...across.groups] };
    },
    read: ({ shard, host, startMs, endMs, metrics, maxRows, recent }) =>
      withWindow([shard], recent, (window) => window.read(host, startMs, endMs, matchSeries(metrics), maxRows)),
    samples: (query, signal) => select(query, signal, (stored, recent) => samplesOf(query, stored, recent)),
    series: (query, signal) =>
      select(query, signal, (stored, recent) => {
        const list = createSeriesList(query);
        for (const { host, series } of [...stored, ...recent]) list.add(host, series);
        return list.finish();
      }),
    async hosts(shards, startMs, endMs) {
      const isInRange = ({ times }: SeriesRun) => (times[0] ?? 0) <= endMs && (times.at(-1) ?? 0) >= startMs;
      const runsOf = (shard: ShardId) =>
        partsOf([shard]).flatMap((part) => cached(runsOfParts, part, () => seriesRuns(blocksOf(part))));
      const hosts = shards.map((shard) => [
        ...new Set(runsOf(shard).flatMap((run) => (isInRange(run) ? run.host : []))),
      ]);
      const expiredMs = Math.max(...partsOf(shards).flatMap((part) => part.expiredMs ?? []));
      return { hosts, missingThroughMs: expiredMs < startMs ? null : Math.min(expiredMs, endMs) };
    },
    shards: () => [...new Set(parts.map(({ shard }) => shard))],
    drop(shard) {
      const others = parts.filter((part) => part.shard !== shard);
      parts.splice(0, parts.length, ...others);
      progress.delete(shard);
    },
    files: filesOf,
    hasAll: (shards, startMs) =>
      partsOf(shards).every(({ expiredMs }) => expiredMs === undefined || expiredMs < startMs),
    lacks: (shard, _, { first, last }) => !filesOf(shard).some((own) => own.first <= last && own.last >= first),
    async readFile(shard, _, name, offset) {
      const { first } = parseHistoryFile(name) ?? {};
      const part = parts.find((one) => one.shard === shard && one.first === first);
      if (part === undefined || offset > 0) return new Uint8Array(0);
      return encodeProposal({ rows: part.rows, samples: part.samples, hosts: [] }, () => false);
    },
    async adopt(shard, _, { first, last }, read) {
      const { rows, samples = [] } = decodeProposal(await read(0), createSchemaCache());
      parts.push({ shard, first, last, rows, samples });
    },
    missing: () => ({ damaged: [], accepted: [], expired: null }),
    acceptLoss: async () => 0,
    usage: () => usageOf(parts),
    timeUntilFull(now) {
      const retention = { rawMs: retentionMs, minuteMs: retentionMs, bytesMax: Number.POSITIVE_INFINITY };
      const roomBytes = freeBytes() - limits.log.reserveBytes;
      return timeUntilFull({ raw: parts.flatMap(sizedFileOf), minute: [] }, retention, roomBytes, now);
    },
    markMissing: () => {},
    async tidy(now) {
      for (const [at, part] of parts.entries()) {
        const ends = blocksOf(part)
          .map(timesOf)
          .map((times) => times[times.length - 1] ?? 0);
        const newestMs = ends.reduce((most, time) => Math.max(most, time), 0);
        if (ends.length > 0 && newestMs < now - retentionMs)
          parts[at] = { ...part, rows: [], samples: [], expiredMs: newestMs };
      }
    },
    stop: () => {},
  };
}

/** Removes the oldest parts while all have more than `bytesMax`, as --retention-bytes does. */
export function withSizeLimit(store: HistoryStore, parts: StoredPart[], bytesMax: number | undefined): HistoryStore {
  if (bytesMax === undefined) return store;
  const retention = { rawMs: Number.POSITIVE_INFINITY, minuteMs: Number.POSITIVE_INFINITY, bytesMax };
  let removedEarlyAtMs = 0;
  return {
    ...store,
    usage: () => ({ ...store.usage(), removedEarlyAtMs }),
    async tidy(now) {
      await store.tidy(now);
      const raw = parts.flatMap((part, at) => sizedFileOf(part).map((file) => ({ ...file, part, at })));
      for (const { part, at, toMs } of expiredFiles({ raw, minute: [] }, retention, now)) {
        parts[at] = { ...part, rows: [], samples: [], expiredMs: toMs };
        removedEarlyAtMs = now;
      }
    },
  };
}

/** Shard 0 lacks so many files, whose rows are from before the run. */
export function withLostFiles(store: HistoryStore, count: number): HistoryStore {
  if (count === 0) return store;
  const damaged = Array.from({ length: count }, (_, at) =>
    historyFile({ first: at + 1, last: at + 1, fromMs: 0, toMs: 0, checksum: 0 }),
  );
  const missing: HistoryStore['missing'] = (shard, level) => ({
    ...store.missing(shard, level),
    ...(shard === 0 && level === 'raw' && { damaged }),
  });
  return { ...store, missing };
}

const recordsOf = (hosts: readonly StoredHost[]): Map<HostId, HostRecord> =>
  new Map(
    hosts.map(({ host, labels }) => [
      host,
      { host, state: 'online', labels, firstSeenMs: 0, lastSeenMs: 0, clockSkewMs: 0 },
    ]),
  );

const lastRowOf = ({ host, series, times, values }: SeriesRun): HostRows[] =>
  times.length === 0
    ? []
    : [{ host, schema: temporarySchema([series]), timestamps: [...times.slice(-1)], packed: pack(values.slice(-1)) }];

/** The measured samples as rows of the whole schema, one block for each time. */
function* rowsOfRecord(record: SampleRecord): Iterable<HostRows> {
  const { host, schema, columns, values } = record;
  for (let at = 0; at < values.length; ) {
    const time = timeAt(record, at);
    let row: Float64Array | null = null;
    for (; at < values.length && timeAt(record, at) === time; at++) {
      const value = values[at] ?? Number.NaN;
      if (!isMeasured(value)) continue;
      row ??= new Float64Array(schema.series.length).fill(Number.NaN);
      row[columns[at] ?? 0] = value;
    }
    if (row !== null) yield { host, schema, timestamps: [time], packed: pack(row) };
  }
}
