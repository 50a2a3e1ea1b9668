// Writes a block to a new file.
import { BlockWriter, type WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import type { BlockTools } from '../../../../core/data/blocks/format.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';

export interface BlockPorts {
  readonly disk: Disk;
  readonly tools: BlockTools;
}

/** When this returns, the contents of the file are synced to disk, but its directory is not. After an error there is no file. */
export async function writeBlock(
  { disk, tools }: BlockPorts,
  path: string,
  fill: (writer: BlockWriter) => Promise<void>,
): Promise<WrittenFile> {
  if (disk.exists(path)) disk.remove(path);
  const file = disk.open(path, 'create');
  let position = 0;
  const writer = new BlockWriter(tools, (bytes) => {
    file.writeSync(bytes, position);
    position += bytes.length;
  });
  try {
    await fill(writer);
    const written = writer.finish();
    file.syncSync();
    return written;
  } catch (error) {
    disk.remove(path);
    throw error;
  } finally {
    file.close();
  }
}
