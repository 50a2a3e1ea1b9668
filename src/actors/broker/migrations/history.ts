// Converts the Parquet files of earlier releases to blocks, before the history opens.
//
//   history/raw/shard-7/NAME.parquet ─▶ is marked as a missing block ─▶ history/blocks/raw/shard-7/NAME.converted.block
//
// The markers (history/files/missing-files.ts) are the list of what is left to do. So a file that cannot be converted does not keep the
// broker down: answers say that its rows are missing, another broker may send its block, and the next start tries again.
//
// Invariants
//   1. A block gets its name only after it was synced, read again, and compared with its Parquet file. So a kill loses nothing.
//   2. No Parquet file is deleted, because a user's script may read it.
//   3. The conversion leaves the log its reserve on the disk.
//   4. Toward the size limit, a block counts for no more than its Parquet file did. So retention removes nothing for the conversion.
import { promisify } from 'node:util';
import type { WrittenFile } from '../../../core/data/blocks/block-writer.ts';
import { describeError } from '../../../core/base/errors.ts';
import { historyFile } from '../../../core/data/history/files.ts';
import { filesText } from '../../../core/data/history/gaps.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { sleep } from '../../../streams/time/sleep.ts';
import { type Disk, isUnwritable, succeeds } from '../../base/stores/disk/disk.ts';
import { draftName } from '../../storage/history/files/level-directory.ts';
import { withSize } from '../../storage/history/files/listed-files.ts';
import { markedIn } from '../../storage/history/files/missing-files.ts';
import type { HistoryLevel } from '../../storage/history/history-store.ts';
import {
  ADOPTED,
  foldersOf,
  isOldMarker,
  isSidecar,
  type OldFile,
  type OldFolder,
  readShards,
} from '../../storage/history/parquet/old-files.ts';

/** Writes and syncs a block with the contents of a Parquet file, and compares the two. */
export type Convert = (level: HistoryLevel, source: string, path: string) => Promise<WrittenFile>;

export interface HistoryMigrationPorts {
  readonly disk: Disk;
  /** The data directory. The caller has its lock. */
  readonly data: string;
  readonly convert: Convert;
  readonly clock: Clock;
  readonly say: (message: string) => void;
  readonly warn: (message: string) => void;
}

/** A block is usually smaller than its Parquet file, and seldom reaches this multiple of it. */
const ROOM_FACTOR = 2;
const PROGRESS_MS = 5_000;
const RETRY_MS = 1_000;

const isParquet = (name: string): boolean => /\.parquet(?:\.damaged)?$/.test(name);

export async function migrateHistory(ports: HistoryMigrationPorts): Promise<void> {
  const { disk, data, clock, warn } = ports;
  for (;;) {
    try {
      adoptOldFiles(disk, data);
      break;
    } catch (error) {
      // Without the markers, the history would seem to be complete.
      if (!isUnwritable(error)) throw error;
      warn(`the upgrade of the history waits until ${data} can be written: ${describeError(error)}`);
      await sleep(clock, RETRY_MS);
    }
  }
  await convertAll(ports, foldersOf(readShards(disk, data)));
  tellOfUnused(ports);
}

/** Marks the Parquet files as missing blocks, moves the old markers beside them, and removes what earlier releases have left over. */
export function adoptOldFiles(disk: Disk, data: string): void {
  function createIn(directory: string, names: readonly string[]): void {
    if (names.length === 0) return;
    disk.makeDirectory(directory);
    for (const path of names.map((name) => `${directory}/${name}`))
      if (!disk.exists(path)) disk.open(path, 'create').close();
    disk.syncDirectory(directory);
  }
  for (const { raw, minute } of readShards(disk, data)) {
    for (const { path, names, blocksPath, markers } of [raw, minute]) {
      createIn(blocksPath, markers);
      if (names.length > 0 && !names.includes(ADOPTED)) createIn(path, [ADOPTED]);
    }
    // A draft of rollups tells about a file of samples, so it stays until both folders are adopted.
    for (const path of [raw, minute].flatMap((folder) => leftoversIn(disk, folder))) succeeds(() => disk.remove(path));
  }
}

function leftoversIn(disk: Disk, { path, names, blocksPath, blockNames }: OldFolder): string[] {
  // A damaged file is its own marker, and may be the only one with its rows.
  const isEmpty = (name: string) => withSize(disk, { path: `${path}/${name}` }).bytes === 0;
  const old = names.filter((name) => /^\d+-\d+\..*part$/.test(name) || (isOldMarker(name) && isEmpty(name)));
  // Earlier releases left this marker behind when they repaired the file.
  const repaired = markedIn(blockNames, 'accepted').filter(({ name }) => !blockNames.includes(`${name}.damaged`));
  return [
    ...old.map((name) => `${path}/${name}`),
    ...blockNames.filter(isSidecar).map((name) => `${blocksPath}/${name}`),
    ...repaired.map(({ name }) => `${blocksPath}/${name}.accepted`),
  ];
}

/** The newest files come first, in case the disk has no room for all. */
async function convertAll(ports: HistoryMigrationPorts, folders: readonly OldFolder[]): Promise<void> {
  const { data, clock, say, warn } = ports;
  const all = folders
    .flatMap((folder) => folder.waiting.map((file) => ({ folder, file })))
    .sort((a, b) => b.file.toMs - a.file.toMs);
  if (all.length === 0) return;
  say(
    `converting ${filesText(all.length)} from Parquet to blocks. The broker starts afterwards; it is safe to stop it`,
  );
  let toldAt = clock.monotonic();
  let converted = 0;
  let withoutRoom = 0;
  for (const [at, { folder, file }] of all.entries()) {
    if (clock.monotonic() - toldAt >= PROGRESS_MS) {
      toldAt = clock.monotonic();
      say(`converting history file ${at + 1} of ${all.length}`);
    }
    try {
      if (await convertOne(ports, folder, file)) converted++;
      else withoutRoom++;
    } catch (error) {
      warn(`could not convert ${file.path}, so its rows are missing: ${describeError(error)}`);
    }
  }
  say(`converted ${converted} of ${filesText(all.length)}`);
  if (withoutRoom > 0)
    warn(
      `the disk of ${data} is too full to convert ${filesText(withoutRoom)}. Their rows are missing until you make room and restart the broker`,
    );
}

/** Returns false if the disk has no room for the block. */
async function convertOne(ports: HistoryMigrationPorts, folder: OldFolder, file: OldFile): Promise<boolean> {
  const { disk } = ports;
  const { level, blocksPath } = folder;
  const { bytes } = withSize(disk, file);
  if (disk.free(blocksPath) - limits.log.reserveBytes < ROOM_FACTOR * bytes) return false;
  const draft = `${blocksPath}/${draftName(file, '.conversion')}`;
  try {
    const written = await ports.convert(level, file.path, draft);
    const countedBytes = written.bytes > bytes ? bytes : undefined;
    const { name } = historyFile({ ...file, format: 'converted.block', checksum: written.checksum, countedBytes });
    // The history removes the marker when it finds this block.
    await promisify(disk.publish)(draft, `${blocksPath}/${name}`);
  } finally {
    if (disk.exists(draft)) disk.remove(draft);
  }
  return true;
}

function tellOfUnused({ disk, data, say }: HistoryMigrationPorts): void {
  const folders = foldersOf(readShards(disk, data));
  // A file that waits may be the only one with its rows, so nobody must be told to delete it.
  if (folders.some(({ waiting }) => waiting.length > 0)) return;
  let bytes = 0;
  // A user may be deleting them.
  for (const { path, names } of folders)
    for (const name of names.filter(isParquet))
      succeeds(() => void (bytes += withSize(disk, { path: `${path}/${name}` }).bytes));
  if (bytes > 0)
    say(
      `${data}/history has ${sizeText(bytes)} of Parquet files that the broker no longer reads, updates or removes. If no script reads them, you can delete them`,
    );
}
