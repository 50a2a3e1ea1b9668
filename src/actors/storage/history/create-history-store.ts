// The history's store. A child process writes the files (engine/), and queries read them in this one (blocks/). This file keeps their lists.
//
//   history/blocks/raw/shard-7/1-8123.20261217T060000Z-20261217T070002Z.9f8e7d6c.block
//   history/blocks/minute/shard-7/…
//
//   a part's rows ─▶ engine ─▶ two drafts, synced ─▶ raw file gets its name ─▶ minute file gets its name: the part is stored
//
// A part is a range of log entries, here 1 to 8123. core/data/history/files.ts explains the names of the files.
//
// Invariants
//   1. A part is stored when its minute file has its final name. Until then its raw file is not used, and a restart removes that file.
//   2. Each file begins at the entry after the previous one, and retention removes them in this order. So a gap means that a file was lost.
import type { BlockTools } from '../../../core/data/blocks/format.ts';
import { hasCode } from '../../../core/base/errors.ts';
import { type FileTimes, mayHave } from '../../../core/data/history/files.ts';
import { MINUTE_MS } from '../../../core/base/text/units.ts';
import { timeUntilFull } from '../../../core/data/history/growth.ts';
import { sizedFile } from '../../../core/data/history/merge-plan.ts';
import type { Retention } from '../../../core/data/history/retention.ts';
import { deletionsThrough } from '../../../core/data/model/deletions.ts';
import type { Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { during } from '../../../streams/activity.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Disk } from '../../base/stores/disk/disk.ts';
import { adopt } from './files/adoption.ts';
import { AllFiles } from './files/all-files.ts';
import { EarlyRemovals } from './files/early-removals.ts';
import { expire } from './files/expiry.ts';
import type { HistoryEngine } from './engine/history-engine.ts';
import { HISTORY_LEVELS as LEVELS, type HistoryLevel, type HistoryStore } from './history-store.ts';
import { mergeSmallFiles } from './files/merging.ts';
import { OwnRepair } from './files/own-repair.ts';
import { chunksOf } from './part-chunks.ts';
import { createScrubber } from './files/scrubber.ts';
import { createStoreQueries, blocksFor } from './store-queries.ts';

export interface HistoryStorePorts {
  readonly disk: Disk;
  readonly directory: string;
  /** The directory for the lists of files (file-list.ts). By default, it is inside `directory`. */
  readonly lists?: string;
  readonly engine: HistoryEngine & { stop(): void };
  readonly tools: BlockTools;
  readonly clock: Clock;
  readonly retention: Retention;
  readonly warn: (message: string) => void;
}

export function createHistoryStore(ports: HistoryStorePorts): HistoryStore {
  const { disk, directory, engine, retention, warn } = ports;
  const lists = ports.lists ?? `${directory}/lists`;
  const all = new AllFiles({ disk, directory, lists, warn, hasSizeLimit: Number.isFinite(retention.bytesMax) });
  const earlyRemovals = new EarlyRemovals(disk, lists, retention);
  const repair = new OwnRepair(all, ports);
  const scrub = createScrubber(disk, ports.tools.crc32c);
  const removedBeforeMs = () => Math.max(0, ...all.shards().map((files) => files.keptFrom('raw')));

  async function findDamage(): Promise<void> {
    for (const files of all.shards()) files.findLost();
    const paths = () => new Map(all.folders().flatMap(({ files }) => files.map((file) => [file.path, file])));
    // Each attempt that fails sets a file aside, and the next one goes on after it.
    for (let isDone = false; !isDone; ) isDone = await all.reading(() => scrub(paths())).then(() => true, ignoreDamage);
  }

  async function tidy(now: Millis, latestMs = now, stays = (_: ShardId) => true): Promise<void> {
    const expireWhere = (isStaying: boolean) => async () => {
      if (
        expire(
          all.shards((shard) => stays(shard) === isStaying),
          retention,
          now,
          latestMs,
        )
      )
        earlyRemovals.note(now, removedBeforeMs(), warn);
    };
    const jobs = [
      expireWhere(true),
      expireWhere(false),
      ...all.shards().map((files) => () => mergeSmallFiles(all, files, ports)),
      findDamage,
      () => repair.readAgain(),
      ...all.shards().map((files) => () => files.save()),
    ];
    // One job that keeps failing must not stop the others.
    const errors: unknown[] = [];
    for (const job of jobs) await during('history', job).catch((error: unknown) => errors.push(error));
    for (const error of errors) ignoreDamage(error);
  }

  return {
    follow: (replicaOf) => void (all.replicaOf = replicaOf),
    retention,
    usage: () => ({ bytes: all.bytes(), removedBeforeMs: removedBeforeMs(), removedEarlyAtMs: earlyRemovals.lastAtMs }),
    storedThrough: (shard) => all.of(shard).storedThrough,
    progress: (shard) => all.of(shard),
    store: (...part) => storePart(all, ports, ...part),
    shards: () => all.onDisk(),
    drop: (shard) => all.of(shard).drop(),
    files: (shard, level) => all.of(shard).filesOf(level),
    missing: (shard, level) => all.of(shard)[level].missing,
    markMissing(shard, level, file, reason) {
      const folder = all.of(shard)[level];
      if (reason === 'damaged') folder.markLost(file);
      else if (reason === 'accepted') folder.missing.accept([file]);
      else if (folder.remains().every(({ first }) => first > file.last)) folder.missing.addExpired(file);
    },
    async acceptLoss(shards) {
      await findDamage();
      const counts = await Promise.all(shards.map((shard) => all.of(shard).acceptLoss()));
      return counts.reduce((sum, count) => sum + count, 0);
    },
    timeUntilFull(now) {
      const filesOf = (level: HistoryLevel) => all.shards().flatMap((files) => files[level].files);
      return timeUntilFull({ raw: filesOf('raw'), minute: filesOf('minute') }, retention, all.freeBytes(), now);
    },
    lacks: (shard, level, file) => all.of(shard)[level].lacks(file),
    readFile: (shard, level, name, offset) => all.of(shard)[level].read(name, offset, limits.history.copyBytes),
    adopt: (...file) => adopt(all, ports, ...file),
    tidy,
    ...createStoreQueries(all, ports),
    stop: () => engine.stop(),
  };
}

/** Damaged files were reported when they were set aside. */
function ignoreDamage(error: unknown): false {
  if (hasCode(error, 'DATA_LOSS')) return false;
  throw error;
}

async function storePart(
  all: AllFiles,
  { engine, tools }: HistoryStorePorts,
  ...[shard, part, rows, copy]: Parameters<HistoryStore['store']>
): Promise<void> {
  const files = all.of(shard);
  if (part.last <= files.storedThrough || (copy && (await files.storeCopy(copy, tools.crc32c)))) return;
  // Entries without new rows have no file of their own, so this one covers them.
  const entries = { first: files.storedThrough + 1, last: part.last };
  const name = `${shard}/${part.first}-${part.last}`;
  const range = { startMs: Number.POSITIVE_INFINITY, endMs: Number.NEGATIVE_INFINITY };
  // Between the samples of an import and the live ones, there may be a year of blocks.
  const isNear = (block: FileTimes, slackMs: Millis) =>
    part.gap === undefined ||
    mayHave(block, range.startMs - slackMs, part.gap.afterMs + 1 + slackMs) ||
    mayHave(block, part.gap.beforeMs - slackMs, range.endMs + 1 + slackMs);
  // A sample that is sent again after a deletion is no repeat.
  const deletions = deletionsThrough(files.deletions(), part.last);
  const blocksWithin = (slackMs: Millis) =>
    blocksFor(files, { startMs: range.startMs - slackMs, endMs: range.endMs + slackMs }, deletions).filter((block) =>
      isNear(block, slackMs),
    );
  let chunks = 0;
  try {
    for await (const chunk of chunksOf(rows)) {
      range.startMs = Math.min(range.startMs, chunk.fromMs);
      range.endMs = Math.max(range.endMs, chunk.toMs);
      await engine.add(name, chunks++, chunk);
    }
  } catch (error) {
    engine.forget(name).catch(() => {});
    throw error;
  }
  const drafts = { raw: files.raw.draftOf(entries), minute: files.minute.draftOf(entries) };
  const written = await all.reading(() =>
    engine.write({ name, chunks }, drafts, blocksWithin(0), blocksWithin(MINUTE_MS)),
  );
  if (written === null) return;
  const stored = { ...entries, fromMs: written.fromMs, toMs: written.toMs, gap: part.gap, format: 'block' } as const;
  for (const level of LEVELS) await files[level].publish(drafts[level], sizedFile(stored, written[level]));
  await files.trySave();
}
