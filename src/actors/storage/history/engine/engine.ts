// The history engine: writes and merges blocks.
import { unavailable } from '../../../../core/base/errors.ts';
import { BlockCache } from '../blocks/block-cache.ts';
import type { HistoryEngine } from './history-engine.ts';
import { entriesOf, type PartChunk } from '../part-chunks.ts';
import { freshRuns } from './fresh-runs.ts';
import { mergeBlocks } from './merge-blocks.ts';
import type { BlockPorts } from './write-block.ts';
import { writePart } from './write-part.ts';

const NO_ROOM: Float64Array = new Float64Array(0);
/** A slightly larger part then fits into the same room. Pages take no memory until they are used. */
const ROOM_FACTOR = 1.25;

export function createEngine(ports: BlockPorts): HistoryEngine {
  const { disk, tools } = ports;
  const parts = new Map<string, PartChunk[]>();
  /** Live samples overlap with the last block or two, and those of an import with the same few again and again. */
  const stored = new BlockCache(disk, tools);
  /** The room for the samples of the last part. Taking megabytes anew for each part costs page faults and a full garbage collection. */
  let spare = NO_ROOM;

  return {
    async add(part, chunk, rows) {
      if (chunk === 0) parts.set(part, []);
      parts.get(part)?.push(rows);
    },
    async write({ name, chunks }, target, blocks, around) {
      const added = parts.get(name) ?? [];
      parts.delete(name);
      if (added.length !== chunks) throw unavailable('the history process has ended while it received the rows');
      let room = spare;
      spare = NO_ROOM;
      const roomFor = (length: number) =>
        (room = room.length < length ? new Float64Array(Math.ceil(ROOM_FACTOR * length)) : room);
      const { batches, times } = await freshRuns(stored, entriesOf(added.splice(0)), blocks, around, roomFor);
      const written = await writePart(ports, batches, target);
      spare = room;
      if (times.fromMs <= times.toMs) return { ...written, ...times };
      // The draft of rollups marks the other file as unfinished, so it goes last.
      for (const path of [target.raw, target.minute]) disk.remove(path);
      return null;
    },
    async forget(part) {
      parts.delete(part);
    },
    merge: (files, path) => mergeBlocks(ports, files, path),
  };
}
