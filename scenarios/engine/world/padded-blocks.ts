// In a scenario's `retention-bytes` and `free-bytes`, a value takes eight bytes. Blocks are much smaller, so these are filled up with zeros.
import type { HistoryEngine } from '../../../src/actors/storage/history/engine/history-engine.ts';
import { valuesIn } from '../../../src/actors/storage/history/part-chunks.ts';
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import { directoryPlace } from '../../../src/core/data/blocks/block-index.ts';
import type { WrittenFile } from '../../../src/core/data/blocks/block-writer.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';

/** The zeros go before the directory, which is found from the end of the file. */
function pad(disk: Disk, path: string, written: WrittenFile, bytes: number): WrittenFile {
  const zeros = Math.round(bytes) - written.bytes;
  if (zeros <= 0) return written;
  const file = disk.open(path, 'readWrite');
  const contents = file.readSync(0, written.bytes);
  const { offset } = directoryPlace(contents, contents.length);
  const padded = new Uint8Array(contents.length + zeros);
  padded.set(contents.subarray(0, offset));
  padded.set(contents.subarray(offset), offset + zeros);
  file.writeSync(padded, 0);
  file.syncSync();
  file.close();
  return { bytes: padded.length, checksum: crc32c(padded) >>> 0 };
}

export function withPaddedBlocks(engine: HistoryEngine, disk: Disk): HistoryEngine {
  const values = new Map<string, number>();
  return {
    ...engine,
    add(part, chunk, rows) {
      const before = chunk === 0 ? 0 : (values.get(part) ?? 0);
      values.set(part, before + valuesIn(rows));
      return engine.add(part, chunk, rows);
    },
    async write(part, target, stored, around) {
      const written = await engine.write(part, target, stored, around);
      if (written === null) return null;
      const { raw, minute } = written;
      const factor = (8 * (values.get(part.name) ?? 0)) / (raw.bytes + minute.bytes);
      return {
        ...written,
        raw: pad(disk, target.raw, raw, factor * raw.bytes),
        minute: pad(disk, target.minute, minute, factor * minute.bytes),
      };
    },
    async merge(files, path) {
      const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
      return pad(disk, path, await engine.merge(files, path), bytes);
    },
  };
}
