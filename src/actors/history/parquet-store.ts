// History in Parquet files. A child process writes and reads them. This side keeps the lists of files (shard-files.ts).
//
//   history/raw/shard-7/1-8123.20261217T060000Z-20261217T070002Z.9f8e7d6c.parquet       every sample
//   history/minute/shard-7/…                                                            a rollup of each minute
//
//   a part's rows ─▶ engine ─▶ 1-8123.part, synced ─▶ raw file gets its name ─▶ minute file gets its name: the part is stored
//
// A part is a range of log entries, here 1 to 8123. core/history/files.ts explains the names of the files.
//
// Invariants
//   1. A part is stored when its minute file has its final name. Until then its raw file is not used, and a restart removes that file.
//   2. Each file begins at the entry after the previous one, and retention removes them in this order. So a gap means that a file was lost.
import { covers, historyFile, mayHave, overlaps } from '../../core/history/files.ts';
import type { FileTimes, HistoryFile, Part } from '../../core/history/files.ts';
import type { FoundSeries, TooMany } from '../../core/history/found-series.ts';
import { timeUntilFull } from '../../core/history/growth.ts';
import { mergedTimes, planMerge, type SizedFile } from '../../core/history/merge-plan.ts';
import { expiredFiles, type Retention, type Usage, withExpiryTimes } from '../../core/history/retention.ts';
import { cached } from '../../core/cached.ts';
import { VedetteError } from '../../core/errors.ts';
import type { Millis, ShardId } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { Crc32c } from '../../core/log/log-format.ts';
import { DAY_MS, MINUTE_MS } from '../../core/units.ts';
import { isImpossible } from '../../core/trusted-time.ts';
import { createActiveReads } from '../shard/active-reads.ts';
import type { Disk } from '../stores/disk.ts';
import { EarlyRemovals } from './early-removals.ts';
import type { HistoryEngine, KeptFiles, WrittenFile } from './history-engine.ts';
import type { HistoryFolder, StoredFile } from './history-folder.ts';
import {
  HISTORY_LEVELS as LEVELS,
  type HistoryLevel as Level,
  type HistorySeries,
  type HistoryStore,
} from './history-store.ts';
import { chunksOf } from './part-chunks.ts';
import { createScrubber } from './scrubber.ts';
import { ShardFiles } from './shard-files.ts';

export interface ParquetStorePorts {
  readonly disk: Disk;
  readonly directory: string;
  /** The directory for the lists of files (file-list.ts). By default, it is inside `directory`. */
  readonly lists?: string;
  readonly engine: HistoryEngine & { stop(): void };
  readonly retention: Retention;
  readonly crc32c: Crc32c;
  readonly warn: (message: string) => void;
}

/** The longest time that one merged file may cover. It is also at most a quarter of the retention. */
const SPANS = { raw: DAY_MS, minute: 30 * DAY_MS };

export function createParquetStore({ disk, directory, engine, retention, ...ports }: ParquetStorePorts): HistoryStore {
  const shards = new Map<ShardId, ShardFiles>();
  const readers = createActiveReads();
  const scrub = createScrubber(disk, ports.crc32c);
  const allFolders = () => [...shards.values()].flatMap(({ raw, minute }) => [raw, minute]);
  const opening = {
    ...{ disk, directory, lists: ports.lists ?? `${directory}/lists`, warn: ports.warn },
    hasSizeLimit: Number.isFinite(retention.bytesMax),
    afterReads: (act: () => void) => readers.afterCurrentReads(act),
  };
  const earlyRemovals = new EarlyRemovals(disk, opening.lists, retention);
  const foldersOf = (shard: ShardId) => cached(shards, shard, () => new ShardFiles(shard, opening));
  const storedThrough = (shard: ShardId) => foldersOf(shard).storedThrough;
  const filesOf = (shard: ShardId, level: Level) => foldersOf(shard).filesOf(level);

  const pathsIn = (level: Level, shardIds: readonly ShardId[], fromMs: Millis, beforeMs: Millis): string[] =>
    shardIds
      .flatMap((shard) => filesOf(shard, level))
      .filter((file) => mayHave(file, fromMs, beforeMs))
      .map(({ path }) => path);

  const keptFrom = (level: Level, shardIds: readonly ShardId[]): Millis =>
    Math.max(0, ...shardIds.map((shard) => foldersOf(shard).keptFrom(level)));

  /** The last moment of the range whose rows are in a damaged file; null if there is none. */
  function damagedThrough(shardIds: readonly ShardId[], fromMs: Millis, beforeMs: Millis): Millis | null {
    const touched = shardIds
      .flatMap((shard) => LEVELS.flatMap((level) => foldersOf(shard)[level].missing.damaged))
      .filter((file) => file.toMs >= fromMs && file.fromMs < beforeMs);
    return touched.length === 0 ? null : Math.min(beforeMs - 1, Math.max(...touched.map(({ toMs }) => toMs)));
  }

  /**
   * Runs `read`. A file that turns out to be damaged is set aside (marked, and no longer read), and the error is thrown. `read` must choose
   * its files before its first `await`.
   */
  async function readFiles<T>(read: () => Promise<T>): Promise<T> {
    const end = readers.begin();
    const result = read();
    const listed = allFolders().map((folder) => ({ folder, files: folder.files }));
    try {
      return await result;
    } catch (error) {
      if (!(error instanceof VedetteError) || error.code !== 'DATA_LOSS') throw error;
      for (const { folder, files } of listed) {
        const file = files.find(({ path }) => path === error.field);
        // An intact copy with the same name may have arrived since the read began.
        if (file === undefined || !folder.files.includes(file)) continue;
        ports.warn(`${error.message}; its rows are missing until another broker has sent a copy`);
        folder.setAside(file);
      }
      throw error;
    } finally {
      end();
    }
  }

  /** Like `readFiles`, but if a file turns out to be damaged, tries again without it. */
  async function readIntactFiles<T>(read: () => Promise<T>): Promise<T> {
    for (;;) {
      const before = new Map(allFolders().map((folder) => [folder, folder.files]));
      try {
        return await readFiles(read);
      } catch (error) {
        const isSame = allFolders().every((folder) => before.get(folder) === folder.files);
        // INTERNAL: a file was set aside while the query read it.
        const isDamage = error instanceof VedetteError && (error.code === 'DATA_LOSS' || error.code === 'INTERNAL');
        if (isSame || !isDamage) throw error;
      }
    }
  }

  /** The last moment of the range whose rows have expired at this level, or are in a damaged file; null if there is none. */
  function missingThrough(level: Level, shardIds: readonly ShardId[], startMs: Millis, endMs: Millis): Millis | null {
    const kept = keptFrom(level, shardIds);
    const removed = kept > 0 && startMs < kept ? Math.min(kept - 1, endMs) : null;
    return latest(removed, damagedThrough(shardIds, startMs, endMs + 1));
  }

  /** @param levels one of these must be complete. */
  function select<Found extends FoundSeries>(
    levels: readonly Level[],
    { shards: shardIds, startMs, endMs }: HistorySeries,
    signal: AbortSignal,
    ask: (kept: KeptFiles) => Promise<Found | TooMany>,
  ): Promise<Found | TooMany> {
    return readIntactFiles(async () => {
      signal.throwIfAborted();
      const missing = levels.flatMap((level) => missingThrough(level, shardIds, startMs, endMs) ?? []);
      const missingThroughMs = missing.length < levels.length ? null : Math.min(...missing);
      const paths = (of: Level) => pathsIn(of, shardIds, startMs, endMs + 1);
      const samplesFromMs = keptFrom('raw', shardIds);
      const found = await ask({
        files: { raw: paths('raw'), minute: paths('minute') },
        samplesFromMs,
        hasAllRollups: missingThrough('minute', shardIds, Math.max(startMs, samplesFromMs), endMs) === null,
      }).finally(() => signal.throwIfAborted());
      return found.kind === 'found' ? { ...found, missingThroughMs } : found;
    });
  }

  function expire(now: Millis, latestMs: Millis, isWanted: (shard: ShardId) => boolean): void {
    const all = [...shards.keys()].filter(isWanted).map(foldersOf);
    const kept = {
      raw: all.flatMap(({ raw }) => withExpiryTimes(raw.files, latestMs)),
      minute: all.flatMap(({ minute }) => withExpiryTimes(minute.files, latestMs)),
    };
    const expired = new Map(expiredFiles(kept, retention, now).map(({ path, toMs }) => [path, toMs]));
    // A marker with a time in the future would make all answers say that rows are missing.
    const markerOf = (file: StoredFile): HistoryFile => {
      if (!isImpossible(file.toMs, latestMs)) return file;
      const toMs = Math.min(expired.get(file.path) ?? file.toMs, latestMs);
      return historyFile({ ...file, fromMs: Math.min(file.fromMs, toMs), toMs });
    };
    let isEarly = false;
    for (const folders of all) {
      for (const level of LEVELS) {
        const folder = folders[level];
        // The newest file of rollups stays, because its name says which entries are stored.
        const mayRemove = ({ last }: Part) => level === 'raw' || last < folder.lastEntry();
        const removed = folder.files.filter((file) => expired.has(file.path) && mayRemove(file));
        const isOld = ({ toMs }: { toMs: Millis }) => toMs < now - retention[`${level}Ms`];
        const markers = removed.map(markerOf);
        isEarly ||= !markers.every(isOld);
        folder.missing.forgetFuture(latestMs);
        for (const file of markers) folder.missing.addExpired(file);
        folder.remove(removed);
        for (const file of expiredLosses(folder, isOld).filter(mayRemove)) folder.missing.addExpired(file);
      }
    }
    if (isEarly) earlyRemovals.note(now, keptFrom('raw', [...shards.keys()]), ports.warn);
  }

  async function mergeSmallFiles(shard: ShardId, level: Level): Promise<void> {
    const folder = foldersOf(shard)[level];
    for (;;) {
      const mergeable = filesOf(shard, level).filter(
        (file) => !folder.missing.damaged.some((damaged) => overlaps(damaged, file)),
      );
      const files = planMerge(mergeable, Math.min(SPANS[level], retention[`${level}Ms`] / 4));
      if (files === null) return;
      const merged = {
        first: Math.min(...files.map(({ first }) => first)),
        last: Math.max(...files.map(({ last }) => last)),
        ...mergedTimes(files),
      };
      const [draft, paths] = [folder.draftOf(merged), files.map(({ path }) => path)];
      const written = await readFiles(() => engine.merge(paths, draft));
      // Meanwhile, a file with some of these entries may have been copied from another broker, or the shard may have been dropped.
      const present = [...folder.files, ...folder.missing.damaged].filter((file) => overlaps(file, merged));
      if (present.length !== files.length || files.some((file) => !present.includes(file))) return disk.remove(draft);
      await folder.publish(draft, fileOf(merged, written));
    }
  }

  async function findDamage(): Promise<void> {
    for (const files of shards.values()) files.findLost();
    const allFiles = () => new Map(allFolders().flatMap(({ files }) => files.map((file) => [file.path, file])));
    await readIntactFiles(() => scrub(allFiles()));
  }

  const lacks: HistoryStore['lacks'] = (shard, level, file) => {
    const folder = foldersOf(shard)[level];
    const { expired } = folder.missing;
    return (expired === null || file.toMs > expired.toMs || file.first > expired.last) && folder.lacks(file);
  };

  return {
    retention,
    usage: () => usageOf([...shards.values()], earlyRemovals.lastAtMs),
    storedThrough,
    progress: foldersOf,
    async store(shard, part, rows, copy) {
      const folders = foldersOf(shard);
      if (part.last <= folders.storedThrough || (copy && (await folders.storeCopy(copy, ports.crc32c)))) return;
      // Entries without new rows have no file of their own, so this one covers them.
      const entries = { first: storedThrough(shard) + 1, last: part.last };
      const drafts = { raw: folders.raw.draftOf(entries), minute: folders.minute.draftOf(entries) };
      const name = `${shard}/${part.first}-${part.last}`;
      let chunks = 0;
      try {
        for await (const chunk of chunksOf(rows)) await engine.add(name, chunks++, chunk);
      } catch (error) {
        engine.forget(name).catch(() => {});
        throw error;
      }
      const written = await readFiles(() =>
        engine.write(
          { name, chunks },
          drafts,
          filesOf(shard, 'raw').map(({ path }) => path),
        ),
      );
      if (written === null) return;
      const stored = { ...entries, fromMs: written.fromMs, toMs: written.toMs, gap: part.gap };
      for (const level of LEVELS) await folders[level].publish(drafts[level], fileOf(stored, written[level]));
      await folders.trySave();
    },
    shards: () =>
      disk
        .list(`${directory}/minute`)
        .map((name) => Number(name.replace('shard-', '')))
        .filter((shard) => Number.isInteger(shard) && storedThrough(shard) > 0),
    drop: (shard) => foldersOf(shard).drop(),
    files: filesOf,
    hasAll: (...range) => LEVELS.every((level) => missingThrough(level, ...range) === null),
    missing: (shard, level) => foldersOf(shard)[level].missing,
    markMissing(shard, level, file, reason) {
      const folder = foldersOf(shard)[level];
      if (reason === 'expired') folder.missing.addExpired(file);
      else if (reason === 'accepted') folder.missing.accept([file]);
      else folder.markLost(file);
    },
    async acceptLoss(shardIds) {
      await findDamage();
      const counts = await Promise.all(shardIds.map((shard) => foldersOf(shard).acceptLoss()));
      return counts.reduce((sum, count) => sum + count, 0);
    },
    timeUntilFull(now) {
      const all = (level: Level) => [...shards.values()].flatMap((files) => files[level].files);
      const roomBytes = disk.exists(directory)
        ? disk.free(directory) - limits.log.reserveBytes
        : Number.POSITIVE_INFINITY;
      return timeUntilFull({ raw: all('raw'), minute: all('minute') }, retention, roomBytes, now);
    },
    lacks,
    readFile: (shard, level, name, offset) => foldersOf(shard)[level].read(name, offset, limits.history.copyBytes),
    async adopt(shard, level, file, read) {
      const chunks: Uint8Array[] = [];
      let [bytes, checksum] = [0, 0];
      for (let next = await read(0); next.length > 0; next = await read(bytes)) {
        chunks.push(next);
        bytes += next.length;
        checksum = ports.crc32c(next, checksum);
      }
      if (checksum >>> 0 !== file.checksum)
        throw new VedetteError('DATA_LOSS', `the copy of ${file.name} has the wrong checksum`);
      const folder = foldersOf(shard)[level];
      const { damaged } = folder.missing;
      await folder.adopt({ ...file, bytes }, Buffer.concat(chunks));
      void foldersOf(shard).trySave();
      for (const { name } of damaged.filter((old) => covers(folder.files, old)))
        ports.warn(`the damaged or lost file ${folder.path}/${name} was replaced by another broker's copy`);
    },
    async tidy(now, latestMs = now, stays = () => true) {
      const jobs = [
        async () => expire(now, latestMs, stays),
        async () => expire(now, latestMs, (shard) => !stays(shard)),
        ...[...shards.keys()].flatMap((shard) => LEVELS.map((level) => () => mergeSmallFiles(shard, level))),
        findDamage,
        ...[...shards.values()].map((files) => () => files.save()),
      ];
      // One job that keeps failing must not stop the others.
      const errors: unknown[] = [];
      for (const job of jobs) await job().catch((error: unknown) => errors.push(error));
      // Damaged files were reported when they were set aside.
      for (const error of errors) if (!(error instanceof VedetteError && error.code === 'DATA_LOSS')) throw error;
    },
    async reduce({ shards: shardIds, request, beforeMs, ...rest }) {
      const from = Math.floor(request.startMs / MINUTE_MS) * MINUTE_MS;
      const before = Math.min(beforeMs, Math.ceil((request.endMs + 1) / MINUTE_MS) * MINUTE_MS);
      return readIntactFiles(async () => {
        const damaged = damagedThrough(shardIds, from, before);
        const files = {
          raw: pathsIn('raw', shardIds, from, before),
          minute: pathsIn('minute', shardIds, from, before),
        };
        const keptFromMs = { raw: keptFrom('raw', shardIds), minute: keptFrom('minute', shardIds) };
        const result = await engine.reduce({ ...rest, request, beforeMs, files, keptFromMs });
        return { ...result, missingThroughMs: latest(result.missingThroughMs, damaged) };
      });
    },
    read: ({ shard, ...query }) =>
      readIntactFiles(async () => {
        const { startMs, endMs } = query;
        const missingThroughMs = missingThrough('raw', [shard], startMs, endMs);
        const read = await engine.read({ ...query, files: pathsIn('raw', [shard], startMs, endMs + 1) });
        return { ...read, missingThroughMs };
      }),
    samples(query, signal = new AbortController().signal) {
      const samplesMax = Math.min(query.samplesMax, limits.history.samplesMax);
      const { detail } = query;
      const levels = detail === undefined ? LEVELS.slice(0, 1) : LEVELS.slice(detail.rollups === 'all' ? 1 : 0);
      return select(levels, query, signal, (kept) => engine.samples({ ...query, ...kept, samplesMax }, signal));
    },
    series: (query, signal = new AbortController().signal) =>
      select(LEVELS, query, signal, (kept) => engine.series({ ...query, ...kept }, signal)),
    hosts: (shardIds, startMs, endMs) =>
      readIntactFiles(async () => {
        const missing = LEVELS.flatMap((level) => missingThrough(level, shardIds, startMs, endMs) ?? []);
        const groups = shardIds.map((shard) => {
          const [raw = [], minute = []] = LEVELS.map((level) => pathsIn(level, [shard], startMs, endMs + 1));
          const hasAllRollups = missingThrough('minute', [shard], startMs, endMs) === null;
          return { rows: hasAllRollups ? minute : [...minute, ...raw], marks: raw };
        });
        const missingThroughMs = missing.length < LEVELS.length ? null : Math.min(...missing);
        return { hosts: await engine.hosts(groups), missingThroughMs };
      }),
    stop: () => engine.stop(),
  };
}

const usageOf = (shards: readonly ShardFiles[], removedEarlyAtMs: Millis): Usage => ({
  bytes: shards
    .flatMap(({ raw, minute }) => [...raw.files, ...minute.files])
    .reduce((sum, { bytes }) => sum + bytes, 0),
  removedBeforeMs: Math.max(0, ...shards.map((files) => files.keptFrom('raw'))),
  removedEarlyAtMs,
});

/** The damaged files that retention would remove. Like the others, they go in the order of their entries. */
function expiredLosses({ files, missing }: HistoryFolder, isOld: (file: HistoryFile) => boolean): HistoryFile[] {
  const staying = [...files.slice(0, 1), ...missing.damaged.filter((file) => !isOld(file))];
  return missing.damaged.filter((file) => isOld(file) && staying.every(({ first }) => file.first < first));
}

const fileOf = (part: Part & FileTimes, { checksum, bytes }: WrittenFile): SizedFile => ({
  ...historyFile({ ...part, checksum }),
  bytes,
});

const latest = (one: Millis | null, other: Millis | null): Millis | null =>
  one === null || other === null ? (one ?? other) : Math.max(one, other);
