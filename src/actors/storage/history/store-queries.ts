// The queries of the history's store: chooses the blocks for a range, and says what is missing in it. blocks/ reads them.
import { mayHave } from '../../../core/data/history/files.ts';
import { minuteOf } from '../../../core/data/history/detail.ts';
import { type Deletions, keptFromMs, withDeletions } from '../../../core/data/model/deletions.ts';
import type { HostId, Millis, ShardId } from '../../../core/base/ids.ts';
import { MINUTE_MS } from '../../../core/base/text/units.ts';
import { createPace, type Pace } from '../../../streams/run-work.ts';
import type { AllFiles } from './files/all-files.ts';
import { BlockCache } from './blocks/block-cache.ts';
import { BlockRead } from './blocks/block-read.ts';
import { listSeries } from './blocks/list-series.ts';
import { readRows } from './blocks/read-rows.ts';
import { minutesOf, reduceBlocks } from './blocks/reduce-blocks.ts';
import { selectSamples } from './blocks/select-samples.ts';
import { latest, type ShardBlocks } from './blocks/shard-blocks.ts';
import type { HistoryStorePorts } from './create-history-store.ts';
import type { StoredFile } from './files/history-folder.ts';
import { HISTORY_LEVELS as LEVELS, type HistoryStore } from './history-store.ts';
import type { ShardFiles } from './files/shard-files.ts';

/** Both inclusive. */
interface Range {
  readonly startMs: Millis;
  readonly endMs: Millis;
}

type StoreQueries = Pick<HistoryStore, 'hasAll' | 'hosts' | 'read' | 'reduce' | 'samples' | 'series'>;

/** The blocks that may have times in the range, as in `ShardBlocks`. Their readers leave out what these deletions remove. */
export const blocksFor = (files: ShardFiles, { startMs, endMs }: Range, deletions: Deletions): StoredFile[] =>
  LEVELS.flatMap((level) =>
    [...files.filesOf(level), ...files[level].remains().filter(({ last }) => last <= files.storedThrough)]
      .sort((a, b) => a.first - b.first)
      .filter((file) => mayHave(file, startMs, endMs + 1))
      .map((file) => withDeletions(file, deletions)),
  );

/** The last time of the range that one of these files may have; null if there is none. */
function lastIn(files: readonly Pick<StoredFile, 'fromMs' | 'toMs'>[], { startMs, endMs }: Range): Millis | null {
  const touched = files.filter(({ fromMs, toMs }) => toMs >= startMs && fromMs <= endMs);
  return latest(...touched.map(({ toMs }) => Math.min(endMs, toMs)));
}

const damagedThrough = (files: ShardFiles, range: Range): Millis | null =>
  lastIn([...files.raw.missing.damaged, ...files.minute.missing.damaged], range);

/** The last time of the range of which retention has left nothing; null if there is none. */
function removedThrough(files: ShardFiles, { startMs, endMs }: Range): Millis | null {
  // A converted block of the level `raw` has all samples, also those whose rollups have expired.
  const hasLasting = files.minute.missing.expired?.format === 'block';
  const keptFromMs = Math.min(files.keptFrom('minute'), hasLasting ? Number.POSITIVE_INFINITY : files.keptFrom('raw'));
  return keptFromMs > 0 && startMs < keptFromMs ? Math.min(keptFromMs - 1, endMs) : null;
}

function shardBlocks(files: ShardFiles, range: Range, read: BlockRead): ShardBlocks {
  const blocks = blocksFor(files, range, files.deletions());
  const samplesFromMs = files.keptFrom('raw');
  const rollupsFromMs = files.keptFrom('minute');
  // A copy may replace a damaged file during the read, but too late for it.
  const atStart = latest(removedThrough(files, range), lastIn([...files.raw.lost(), ...files.minute.lost()], range));
  return {
    blocks,
    samplesFromMs: minuteOf(samplesFromMs + MINUTE_MS - 1),
    hasAllRollups:
      lastIn(files.minute.missing.damaged, range) === null &&
      rollupsFromMs <= Math.max(0, samplesFromMs, range.startMs),
    missingThroughMs: () =>
      latest(
        atStart,
        lastIn(
          blocks
            .filter((block) => read.isDamaged(block))
            .map((block) => ({ ...block, toMs: Math.min(block.toMs, read.lostThroughMs(block)) })),
          range,
        ),
      ),
  };
}

export function createStoreQueries(all: AllFiles, { disk, tools, clock }: HistoryStorePorts): StoreQueries {
  const cache = new BlockCache(disk, tools);

  function begin(ids: readonly ShardId[], range: Range, pace: Pace) {
    const files = ids.map((id) => all.of(id));
    const { setAside, end } = all.use(files);
    const read = new BlockRead(cache, pace, setAside);
    return { read, shards: files.map((own) => shardBlocks(own, range, read)), end };
  }

  async function reading<T>(
    ids: readonly ShardId[],
    range: Range,
    pace: Pace,
    ask: (read: BlockRead, shards: ShardBlocks[]) => Promise<T>,
  ): Promise<T> {
    const { read, shards, end } = begin(ids, range, pace);
    return ask(read, shards).finally(end);
  }

  return {
    hasAll: (ids, startMs, endMs) =>
      ids.every((id) => {
        const files = all.of(id);
        const range = { startMs, endMs };
        return latest(removedThrough(files, range), damagedThrough(files, range)) === null;
      }),
    reduce(query, pace) {
      const [startMs, endMs] = minutesOf(query);
      return reading(query.shards, { startMs, endMs }, pace, (read, shards) => reduceBlocks(read, shards, query));
    },
    read: (query, pace) =>
      reading([query.shard], query, pace, (read, [shard]) => readRows(read, shard as ShardBlocks, query)),
    series: (query, pace) => reading(query.shards, query, pace, (read, shards) => listSeries(read, shards, query)),
    async samples(query, pace) {
      const { read, shards, end } = begin([query.shard], query, pace);
      const found = await selectSamples(read, shards[0] as ShardBlocks, query).catch((error: unknown) => {
        end();
        throw error;
      });
      if (found.kind === 'found') return { ...found, close: end };
      end();
      return found;
    },
    hosts: (ids, startMs, endMs) =>
      reading(ids, { startMs, endMs }, createPace(clock), async (read, shards) => {
        const hosts: HostId[][] = [];
        for (const { blocks } of shards) {
          const found = new Set<HostId>();
          for (const block of blocks) {
            const own = (await read.directory(block))?.hosts ?? [];
            for (const host of own) if (keptFromMs(block, host) <= block.toMs) found.add(host);
            await read.pace(5 * own.length);
          }
          hosts.push([...found]);
        }
        return { hosts, missingThroughMs: latest(...shards.map((shard) => shard.missingThroughMs())) };
      }),
  };
}
