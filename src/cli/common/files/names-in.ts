import { readdirSync } from 'node:fs';

/** Every ext4 file system has this directory at its top. */
export const LOST_AND_FOUND = 'lost+found';

/** The names in a directory, without lost+found, so that a newly formatted disk counts as empty. */
export const namesIn = (directory: string): string[] =>
  readdirSync(directory).filter((name) => name !== LOST_AND_FOUND);
