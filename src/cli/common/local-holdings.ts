// Reads what a broker has noted about its shards and the losses of its cluster (actors/features/upkeep/holdings.ts).
import { createNodeDisk } from '../../actors/base/stores/disk/node-disk.ts';
import { openNoteFile } from '../../actors/base/stores/note-file.ts';
import { type Holdings, readHoldings } from '../../actors/features/upkeep/holdings.ts';

/** @param data a data directory, or a backup of one. */
export const holdingsIn = (data: string): Holdings =>
  readHoldings((name) => openNoteFile(createNodeDisk(), data, name));
