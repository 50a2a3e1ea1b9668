// The size of a file system. Linux counts its blocks in `frsize`, while `bsize` is only the best size for a transfer. On virtiofs,
// they are 4 KiB and 1 MiB. So no other file calls statfs.
import { type StatsFs, statfsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { nativeBlockBytes } from '../native-functions.ts';

export interface DiskSize {
  readonly totalBytes: number;
  /** Includes what is reserved for root. */
  readonly freeBytes: number;
  readonly availableBytes: number;
  readonly inodes: number;
  readonly freeInodes: number;
}

/** Older versions of Node.js lack `frsize`. */
type Stats = StatsFs & { readonly frsize?: number };

function sizeOf(stats: Stats, blockBytes: number | undefined): DiskSize {
  const unit = blockBytes || stats.bsize;
  return {
    totalBytes: stats.blocks * unit,
    freeBytes: stats.bfree * unit,
    availableBytes: stats.bavail * unit,
    inodes: stats.files,
    freeInodes: stats.ffree,
  };
}

export function diskSizeSync(path: string): DiskSize {
  const stats: Stats = statfsSync(path);
  return sizeOf(stats, stats.frsize ?? nativeBlockBytes?.(Buffer.from(path)));
}

export async function diskSize(path: string | Buffer): Promise<DiskSize> {
  const stats: Stats = await statfs(path);
  const ask = nativeBlockBytes;
  if (stats.frsize !== undefined || ask === null) return sizeOf(stats, stats.frsize);
  return sizeOf(stats, await new Promise<number>((done) => ask(Buffer.from(path), done)));
}
