// Reads what a broker has noted about its shards and its cluster (actors/features/upkeep/holdings.ts and message-hold.ts).
import { createNodeDisk } from '../../actors/base/stores/disk/node-disk.ts';
import { openNoteFile } from '../../actors/base/stores/note-file.ts';
import { type Holdings, readHoldings } from '../../actors/features/upkeep/holdings.ts';
import { isNotedAsHeld } from '../../actors/features/upkeep/message-hold.ts';

/** @param data a data directory, or a backup of one. */
export const holdingsIn = (data: string): Holdings =>
  readHoldings((name) => openNoteFile(createNodeDisk(), data, name));

/** True if the directory is of a restored cluster that may be a trial. */
export const isHeldIn = (data: string): boolean => isNotedAsHeld((name) => openNoteFile(createNodeDisk(), data, name));
