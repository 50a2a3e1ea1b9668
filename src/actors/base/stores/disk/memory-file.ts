// A file in memory. The agent's queue uses it while the disk accepts no writes.
import type { DiskFile } from './disk.ts';

export function createMemoryFile(): Pick<DiskFile, 'readSync' | 'writeSync'> {
  let bytes = new Uint8Array(0);
  let length = 0;
  return {
    readSync: (position, maxBytes) => bytes.slice(position, Math.min(length, position + maxBytes)),
    writeSync(chunk, position) {
      const end = position + chunk.length;
      if (end > bytes.length) {
        const larger = new Uint8Array(Math.max(end, 2 * bytes.length));
        larger.set(bytes.subarray(0, length));
        bytes = larger;
      }
      bytes.set(chunk, position);
      length = Math.max(length, end);
    },
  };
}
