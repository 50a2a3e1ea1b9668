// History in memory: the rows of all parts, reduced in TypeScript. A part has the rows of the entries `first` to `last` of a shard's log.
import { createInlinePool } from '../../../src/actors/compute/reduce-pool.ts';
import { reduceMemory } from '../../../src/actors/reader/plan.ts';
import type { HistoryLevel, HistoryStore, StoredHost } from '../../../src/actors/history/history-store.ts';
import { placeSteps } from '../../../src/actors/reader/reduce-files.ts';
import { decodeProposal, encodeProposal } from '../../../src/actors/shard/row-proposal.ts';
import { createSchemaCache } from '../../../src/actors/shard/schemas.ts';
import { SeriesMemory } from '../../../src/actors/shard/series/series-memory.ts';
import { SeriesStore } from '../../../src/actors/shard/series/series-store.ts';
import { createHotWindow, type WritableWindow } from '../../../src/actors/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../src/actors/shard/window/window-budget.ts';
import { reduce } from '../../../src/core/compute/reduce.ts';
import { stepsOf } from '../../../src/core/compute/request.ts';
import { type HistoryFile, historyFile, parseHistoryFile } from '../../../src/core/history/files.ts';
import type { HostRecord, HostRows } from '../../../src/core/frame.ts';
import type { HostId, ShardId } from '../../../src/core/ids.ts';
import { matchSeries } from '../../../src/core/names.ts';

export interface StoredPart {
  readonly shard: ShardId;
  readonly first: number;
  readonly last: number;
  readonly rows: readonly HostRows[];
}

/** @param parts the stored parts. They outlive the store. An expired part stays, without its rows. */
export function createMemoryHistory(parts: StoredPart[] = [], retentionMs = Number.POSITIVE_INFINITY): HistoryStore {
  const budget = createWindowBudget(() => Number.MAX_SAFE_INTEGER);
  const memory = { budget, pool: createInlinePool(reduce) };
  const series = new SeriesStore(new SeriesMemory(() => 0));

  const storedThrough = (shard: ShardId) =>
    Math.max(0, ...parts.filter((part) => part.shard === shard).map(({ last }) => last));

  /** A part is one file. There are no rollups. */
  function filesOf(shard: ShardId, level: HistoryLevel): HistoryFile[] {
    if (level === 'minute') return [];
    return parts
      .filter((part) => part.shard === shard)
      .sort((a, b) => a.first - b.first)
      .map(({ first, last }) => historyFile({ first, last, fromMs: 0, toMs: 0, checksum: 0 }));
  }

  /** A window keeps the later of two samples with the same series and time, so rows that were sent twice count once. */
  async function withWindow<T>(
    shards: readonly ShardId[],
    recent: readonly HostRows[],
    act: (window: WritableWindow) => T | Promise<T>,
  ): Promise<T> {
    const window = createHotWindow(budget);
    const stored = parts.filter(({ shard }) => shards.includes(shard)).flatMap(({ rows }) => rows);
    for (const rows of [...stored, ...recent]) window.add(rows);
    try {
      return await act(window);
    } finally {
      window.takeOver(createHotWindow(budget));
    }
  }

  return {
    retention: null,
    storedThrough,
    async store(shard, part, next) {
      if (part.last <= storedThrough(shard)) return;
      const rows: HostRows[] = [];
      for (let some = await next(); some !== null; some = await next()) rows.push(...some);
      parts.push({ shard, ...part, rows });
    },
    reduce: ({ shards, request, beforeMs, hosts, recent }) =>
      withWindow(shards, recent, async (window) => {
        const endMs = Math.min(request.endMs, beforeMs - 1);
        const clipped = { ...request, endMs, top: null };
        const all = await reduceMemory(
          memory,
          [{ id: 0, window, series, hosts: recordsOf(hosts) }],
          clipped,
          () => null,
        );
        return { ...all, groups: all.groups.map((group) => placeSteps(group, 0, stepsOf(request))) };
      }),
    read: ({ shard, host, startMs, endMs, metrics, maxRows, recent }) =>
      withWindow([shard], recent, (window) => window.read(host, startMs, endMs, matchSeries(metrics), maxRows)),
    shards: () => [...new Set(parts.map(({ shard }) => shard))],
    drop(shard) {
      const others = parts.filter((part) => part.shard !== shard);
      parts.splice(0, parts.length, ...others);
    },
    files: filesOf,
    lacks: (shard, level, { first, last }) =>
      !filesOf(shard, level).some((own) => own.first <= last && own.last >= first),
    async readFile(shard, _, name, offset) {
      const { first } = parseHistoryFile(name) ?? {};
      const part = parts.find((one) => one.shard === shard && one.first === first);
      if (part === undefined || offset > 0) return new Uint8Array(0);
      return encodeProposal({ rows: part.rows, hosts: [] }, () => false);
    },
    async adopt(shard, _, { first, last }, read) {
      const { rows } = decodeProposal(await read(0), createSchemaCache());
      parts.push({ shard, first, last, rows });
    },
    missing: () => ({ damaged: [], expired: null }),
    markMissing: () => {},
    async tidy(now) {
      for (const [at, part] of parts.entries())
        if (part.rows.every(({ timestamps }) => (timestamps.at(-1) ?? 0) < now - retentionMs))
          parts[at] = { ...part, rows: [] };
    },
    stop: () => {},
  };
}

const recordsOf = (hosts: readonly StoredHost[]): Map<HostId, HostRecord> =>
  new Map(
    hosts.map(({ host, labels }) => [
      host,
      { host, state: 'online', labels, firstSeenMs: 0, lastSeenMs: 0, clockSkewMs: 0 },
    ]),
  );
