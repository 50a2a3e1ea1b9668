// For the commands that read the history files of brokers on this host.
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Disk } from '../../actors/base/stores/disk/disk.ts';
import { removeBusyDirectory } from '../../actors/base/stores/disk/remove-busy-directory.ts';
import { type Identity, readIdentity } from '../../actors/base/stores/identity.ts';
import { FileListStore } from '../../actors/storage/history/files/file-list.ts';
import { type ListedShard, listFiles } from '../../actors/storage/history/files/listed-files.ts';
import { historyDirectories } from '../../actors/storage/history/files/shard-files.ts';
import { cached } from '../../core/base/cached.ts';
import { groupBy } from '../../core/base/collections.ts';
import type { Millis, ShardId } from '../../core/base/ids.ts';
import { objectOf, tryJson } from '../../core/base/text/loose-json.ts';
import { lossText, shardsText } from '../../core/features/upkeep/recovery.ts';
import { invalidArgument, VedetteError } from '../../core/base/errors.ts';
import { installedBroker } from '../install/installed.ts';
import { readTextFile } from './files/read-file.ts';
import type { Flags, Values } from './flags.ts';
import { holdingsIn } from './local-holdings.ts';
import { hint } from './process/process.ts';
import { STOP_SIGNALS } from './process/programs.ts';

const UP_DATA = './.vedette';

export const NO_FILES = 'there are no files yet: the first ones are written at the next full hour';

export const historyFlags: Flags = {
  data: {
    value: 'DIR',
    repeats: true,
    help: `a broker's data directory, a backup, or the directory of vedette up; repeat it for several brokers (default: ${UP_DATA} if it has a broker, or else the installed broker's)`,
  },
  partial: { help: 'go on although some shards are not in --data' },
};

export interface LocalHistory {
  /** The data directories of brokers of one cluster. */
  readonly directories: readonly [string, ...string[]];
  /** False if shards are left out or end early, or if a restore or a recovery has lost samples. */
  readonly isWhole: boolean;
  /** The files of each shard, from one of the brokers that have it. */
  list(): ListedShard[];
}

function brokersIn(disk: Disk, data: string): string[] {
  // A new broker has an identity, but no history yet.
  const isBroker = (path: string) => ['history', 'identity.json'].some((name) => disk.exists(`${path}/${name}`));
  if (isBroker(data)) return [data];
  const below = disk.list(data).map((name) => `${data}/${name}`);
  return below.filter(isBroker);
}

function directoriesOf(disk: Disk, values: Values): LocalHistory['directories'] {
  const usual = () => (brokersIn(disk, UP_DATA).length === 0 ? installedBroker()?.data : undefined) ?? UP_DATA;
  const all = (values.isSet('data') ? values.each('data') : [usual()]).flatMap((data) => {
    const brokers = brokersIn(disk, data);
    if (brokers.length > 0) return brokers;
    throw invalidArgument('data', `--data ${data} is not the data directory of a broker, or of vedette up`);
  }) as [string, ...string[]];
  const other = all.find((data) => readIdentity(disk, data)?.cluster !== readIdentity(disk, all[0])?.cluster);
  if (other !== undefined) throw invalidArgument('data', `--data: ${all[0]} and ${other} belong to different clusters`);
  return all;
}

/** The shards of which a directory has the whole history, apart from damaged files. */
function wholeShards(disk: Disk, data: string, listed: readonly ListedShard[]): ShardId[] {
  const identity = readIdentity(disk, data);
  const { lists } = historyDirectories(data);
  const isCopying = (shard: ShardId) => new FileListStore(disk, `${lists}/shard-${shard}`).read(() => {})?.isCopying;
  // Without the note of a broker, only the files show which shards it has, unless each broker has all.
  const hasAll = identity !== null && Object.keys(identity.memberList.members).length <= identity.founding.replicas;
  const withFiles = listed.flatMap(({ shard, minute }) => (identity === null || minute.files.length > 0 ? shard : []));
  const held = holdingsIn(data).shards ?? (hasAll ? allShards(identity) : withFiles);
  return held.filter((shard) => !isCopying(shard));
}

const allShards = (identity: Identity | null): ShardId[] => [...Array(identity?.founding.shards ?? 0).keys()];

/** The history of one shard in one directory. */
interface Copy {
  readonly shard: ShardId;
  readonly data: string;
  /** The number of damaged or lost files. */
  readonly missing: number;
  /** The time of the newest row in its files. */
  readonly newestMs: Millis;
  /** The time of the backup. Infinite for the directory of a broker. */
  readonly savedMs: Millis;
}

function copiesIn(disk: Disk, data: string): Copy[] {
  const listed = listFiles(disk, data);
  const manifest = `${data}/backup.json`;
  const { savedAt } = objectOf(disk.exists(manifest) ? tryJson(readTextFile(manifest)) : null);
  const savedMs = typeof savedAt === 'string' ? Date.parse(savedAt) : Number.POSITIVE_INFINITY;
  return wholeShards(disk, data, listed).map((shard) => {
    const levels = listed.filter((files) => files.shard === shard).flatMap(({ raw, minute }) => [raw, minute]);
    const newestMs = levels.flatMap(({ files }) => files).reduce((last, { toMs }) => Math.max(last, toMs), 0);
    return { shard, data, missing: levels.flatMap(({ missing }) => missing).length, newestMs, savedMs };
  });
}

/** Chooses a copy of each shard. A backup is behind if some other directory has rows that came after it. */
function bestCopies(copies: readonly Copy[]): Map<ShardId, Copy & { readonly isBehind: boolean }> {
  const newestElsewhere = (data: string) => Math.max(...copies.map((copy) => (copy.data === data ? 0 : copy.newestMs)));
  const ranked = copies
    .map((copy) => ({ ...copy, isBehind: copy.savedMs < newestElsewhere(copy.data) }))
    .sort((a, b) => Number(a.isBehind) - Number(b.isBehind) || a.missing - b.missing || b.newestMs - a.newestMs);
  const best = new Map<ShardId, (typeof ranked)[number]>();
  for (const copy of ranked) cached(best, copy.shard, () => copy);
  return best;
}

/** Says what the history lacks. @throws VedetteError if a shard is in none of the directories, unless --partial is given. */
export function findHistory(disk: Disk, values: Values): LocalHistory {
  const directories = directoriesOf(disk, values);
  const sources = bestCopies(directories.flatMap((data) => copiesIn(disk, data)));
  const used = [...new Set(Array.from(sources.values(), ({ data }) => data))];
  if (directories.length > 1 && used.length > 0) hint(`reading ${used.join(', ')}`);

  const lacks = allShards(readIdentity(disk, directories[0])).filter((shard) => !sources.has(shard));
  if (lacks.length > 0 && !values.switch('partial'))
    throw new VedetteError(
      'DATA_LOSS',
      `${shardsText(lacks)} ${lacks.length === 1 ? 'is' : 'are'} not in ${directories.join(', ')}, or not in full. Run "vedette backup DIR --partial" at other brokers, copy these backups here, and name each with a further --data. To go on without them, add --partial`,
    );
  if (lacks.length > 0) hint(`the rows of ${shardsText(lacks)} are left out`);
  const losses = new Map(directories.flatMap((data) => Object.entries(holdingsIn(data).losses)));
  for (const loss of losses.values()) hint(`the result is incomplete if it covers this time: ${lossText(loss)}`);
  const behind = [...sources.values()].filter(({ isBehind }) => isBehind);
  for (const [data, copies] of groupBy(behind, (copy) => copy.data)) {
    const shards = shardsText(copies.map(({ shard }) => shard));
    hint(`the result is incomplete: the backup ${data} is older than the rows of other shards, so ${shards} end early`);
  }
  return {
    directories,
    isWhole: lacks.length + losses.size + behind.length === 0,
    list: () =>
      used
        .flatMap((data) => listFiles(disk, data).filter(({ shard }) => sources.get(shard)?.data === data))
        .sort((a, b) => a.shard - b.shard),
  };
}

/** Returns a path for DuckDB's temporary files. They are removed when this process ends. */
export function temporaryDirectory(command: string): string {
  const directory = join(tmpdir(), `vedette-${command}-${process.pid}`);
  const remove = () => removeBusyDirectory(directory);
  process.on('exit', remove);
  for (const signal of STOP_SIGNALS)
    process.once(signal, () => {
      remove();
      // `process.exit` would wait for DuckDB.
      process.kill(process.pid, signal);
    });
  return directory;
}
