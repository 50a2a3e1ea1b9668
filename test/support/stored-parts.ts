// Looks at the history files of a simulated broker, and breaks their disk.
import type { World } from '../../scenarios/engine/world/world.ts';
import type { HistoryLevel } from '../../src/actors/storage/history/history-store.ts';
import { type HistoryFile, parseHistoryFile } from '../../src/core/data/history/files.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';

export interface StoredPart extends HistoryFile {
  readonly shard: number;
  readonly bytes: number;
}

/** The files of one level, by shard and in the order of the log. Each part has a file in both. */
export function storedParts(world: World, id: BrokerId, level: HistoryLevel = 'raw'): StoredPart[] {
  const disk = world.historyDisk(id);
  const root = `/data/history/blocks/${level}`;
  const parts = disk.list(root).flatMap((folder) =>
    disk.list(`${root}/${folder}`).flatMap((name) => {
      const file = parseHistoryFile(name);
      const shard = Number(folder.replace('shard-', ''));
      return file === null ? [] : { ...file, shard, bytes: disk.size(`${root}/${folder}/${name}`) };
    }),
  );
  return parts.sort((a, b) => a.shard - b.shard || a.first - b.first);
}

/** No history file can be created until the result is called. */
export function breakHistoryDisk(world: World, id: BrokerId): () => void {
  const disk = world.historyDisk(id);
  const { open } = disk;
  disk.open = (path, mode) => {
    if (mode === 'create') throw new Error('the disk is broken');
    return open(path, mode);
  };
  return () => void (disk.open = open);
}
