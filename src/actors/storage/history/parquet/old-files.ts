// Reads what earlier releases have left in `history/raw` and `history/minute`: Parquet files, and markers of missing ones. It changes nothing.
// A starting broker converts the files (broker/migrations/history.ts). Until then, SQL, the export and backups read them where they are.
//
// Invariant: once a folder has `ADOPTED`, one of its files counts only while the folder of blocks marks it as missing. So a file that
// stays for a user's script does not return when its block has expired, or its shard has moved away.
import {
  covers,
  type HistoryFile,
  historyFile,
  overlaps,
  type Part,
  parseHistoryFile,
  sortFiles,
} from '../../../../core/data/history/files.ts';
import type { ShardId } from '../../../../core/base/ids.ts';
import { asBlockName } from '../../../../core/migrations/parquet-names.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';
import { type FileList, FileListStore } from '../files/file-list.ts';
import { blocksRoot, shardsIn } from '../files/level-directory.ts';
import { markedIn } from '../files/missing-files.ts';
import { historyDirectories } from '../files/shard-files.ts';
import { HISTORY_LEVELS as LEVELS, type HistoryLevel } from '../history-store.ts';

/** An empty file. Tools that read a folder of Parquet files skip names that begin with a dot. */
export const ADOPTED = '.adopted';

export interface OldFile extends HistoryFile {
  readonly path: string;
}

export interface OldFolder {
  readonly level: HistoryLevel;
  readonly path: string;
  readonly names: readonly string[];
  readonly blocksPath: string;
  /** The markers that the folder of blocks needs before `ADOPTED` is written: one for each file to convert, and the old ones. */
  readonly markers: readonly string[];
  /** The names in the folder of blocks, with those markers. */
  readonly blockNames: readonly string[];
  /** The files whose rows are in no block yet, in the order of their entries. */
  readonly waiting: readonly OldFile[];
}

export interface OldShard extends Readonly<Record<HistoryLevel, OldFolder>> {
  readonly shard: ShardId;
  readonly listed: FileList | null;
}

const MARKER = /\.(?:damaged|accepted|expired)$/;
export const isOldMarker = (name: string): boolean => name.includes('.parquet.') && MARKER.test(name);
/** While the format `blocks` was off, releases 0.4.0 and 0.5.0 kept a block beside each Parquet file. It has nothing that the file lacks. */
export const isSidecar = (name: string): boolean => name.endsWith('.parquet.block');

const filesIn = (names: readonly string[]): HistoryFile[] => names.flatMap((name) => parseHistoryFile(name) ?? []);
/** The files that are there, or are marked as damaged. */
const knownIn = (names: readonly string[]): HistoryFile[] => [...filesIn(names), ...markedIn(names, 'damaged')];

/** All shards of which a broker has files of any kind, or a list. @param data its data directory. */
export function readShards(disk: Disk, data: string): OldShard[] {
  const { directory, lists } = historyDirectories(data);
  const roots = [lists, ...LEVELS.flatMap((level) => [`${directory}/${level}`, blocksRoot(directory, level)])];
  const shards = new Set(roots.flatMap((root) => shardsIn(disk, root)));
  return [...shards].sort((a, b) => a - b).map((shard) => readShard(disk, data, shard));
}

export const foldersOf = (shards: readonly OldShard[]): OldFolder[] =>
  shards.flatMap(({ raw, minute }) => [raw, minute]);

export const waitingFiles = (disk: Disk, data: string): OldFile[] =>
  foldersOf(readShards(disk, data)).flatMap(({ waiting }) => waiting);

type Listing = Omit<OldFolder, 'markers' | 'waiting'>;

function readShard(disk: Disk, data: string, shard: ShardId): OldShard {
  const { directory, lists } = historyDirectories(data);
  function listingOf(level: HistoryLevel): Listing {
    const path = `${directory}/${level}/shard-${shard}`;
    const blocksPath = `${blocksRoot(directory, level)}/shard-${shard}`;
    return { level, path, names: disk.list(path), blocksPath, blockNames: disk.list(blocksPath) };
  }
  // The broker writes in the opposite order. So each file of the list has been there, and so has the raw file of each minute file.
  const listed = new FileListStore(disk, `${lists}/shard-${shard}`).read(() => {});
  const minute = listingOf('minute');
  const raw = listingOf('raw');
  // A Parquet file with entries of these was written as a copy, and has the samples of both levels.
  const written = filesIn(
    [raw, minute].flatMap(({ level, blockNames }) =>
      [...blockNames, ...(listed?.[level] ?? [])].map((name) => name.replace(MARKER, '')),
    ),
  ).filter(({ format }) => format === 'block');
  const storedThrough = Math.max(0, ...knownIn([...minute.names, ...minute.blockNames]).map(({ last }) => last));
  // The log still has the rows of a part whose file of rollups is only a draft.
  const isInterrupted = ({ first, last }: Part) =>
    last > storedThrough && minute.names.includes(`${first}-${last}.part`);
  const isOwn = (file: Part) => !written.some((block) => overlaps(block, file)) && !isInterrupted(file);
  return {
    shard,
    listed,
    raw: folderOf(raw, listed?.raw ?? [], isOwn),
    minute: folderOf(minute, listed?.minute ?? [], isOwn),
  };
}

function folderOf(listing: Listing, listed: readonly string[], isOwn: (file: Part) => boolean): OldFolder {
  const { path, names } = listing;
  const blocks = filesIn(listing.blockNames);
  const expired = markedIn([...names, ...listing.blockNames], 'expired');
  const needsBlock = (file: HistoryFile) =>
    isOwn(file) &&
    !covers(blocks, file) &&
    blocks.every((block) => !overlaps(block, file) || covers([file], block)) &&
    !expired.some(({ last, toMs }) => file.last <= last && file.toMs <= toMs);
  const markerOf = ({ name }: HistoryFile, kind = 'damaged') => `${asBlockName(name)}.${kind}`;
  const lacking = filesIn(names).filter((file) => file.format === 'parquet' && needsBlock(file));
  const oldest = Math.min(...knownIn([...names, ...listing.blockNames, ...listed]).map(({ first }) => first));
  // The first releases did not always put the last expired entry into the marker. The entries after it would seem to be lost.
  const raised = (file: HistoryFile) =>
    Number.isFinite(oldest) ? historyFile({ ...file, last: Math.max(file.last, oldest - 1) }) : file;
  const markers = names.includes(ADOPTED)
    ? []
    : [
        ...sortFiles(lacking).current.map((file) => markerOf(file)),
        ...markedIn(names, 'damaged').map((file) => markerOf(file)),
        ...markedIn(names, 'accepted').map((file) => markerOf(file, 'accepted')),
        ...markedIn(names, 'expired').map((file) => markerOf(raised(file), 'expired')),
      ];
  const blockNames = new Set([...listing.blockNames, ...markers]);
  const isMissed = (file: HistoryFile) => blockNames.has(markerOf(file)) && !blockNames.has(markerOf(file, 'accepted'));
  const waiting = sortFiles(lacking.filter(isMissed)).current.map((file) => ({
    ...file,
    path: `${path}/${file.name}`,
  }));
  return { ...listing, markers, blockNames: [...blockNames], waiting };
}
