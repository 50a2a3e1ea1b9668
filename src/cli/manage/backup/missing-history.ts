// Finds the history that the copy of a broker's data lacks.
import { join, relative } from 'node:path';
import type { RecoveryPlan } from '../../../actors/cluster/control/recovery.ts';
import { adoptOldFiles } from '../../../actors/broker/migrations/history.ts';
import { waitingFiles } from '../../../actors/storage/history/parquet/old-files.ts';
import { asBlockName } from '../../../core/migrations/parquet-names.ts';
import { checkFile } from '../../../actors/storage/history/parquet/check-files.ts';
import { HISTORY_LEVELS } from '../../../actors/storage/history/history-store.ts';
import { historyDirectories, ShardFiles } from '../../../actors/storage/history/files/shard-files.ts';
import type { Disk } from '../../../actors/base/stores/disk/disk.ts';
import type { Identity } from '../../../actors/base/stores/identity.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { HistoryFile } from '../../../core/data/history/files.ts';
import { acceptAdvice, filesText, rangeText, timesOfFiles } from '../../../core/data/history/gaps.ts';
import { type GroupId, groupNumber } from '../../../core/base/ids.ts';
import { shortList } from '../../../core/base/text/units.ts';
import { isHistoryFile, type OpenFile } from './data-files.ts';
import type { OpenCopy } from './open-copy.ts';

export interface MissingHistory {
  /** Each of these makes the backup fail. */
  readonly problems: readonly string[];
  /** The losses that an admin has accepted. */
  readonly accepted: readonly string[];
}

const NAMED_MAX = 8;

/** Compares the history files with the checksums in their names. @returns a message for each damaged one. */
export async function damagedFiles(target: string, files: readonly OpenFile[]): Promise<string[]> {
  const problems: string[] = [];
  for (const { path } of files.filter(isHistoryFile))
    await checkFile(join(target, path)).catch((error: unknown) =>
      problems.push(`${describeError(error)}. Back up another broker`),
    );
  return problems;
}

/** Opens the history as a broker does. So the copy gets a marker for each lost file, even if the broker has not noticed the loss yet. */
export function missingHistory(target: string, { plan, recovery }: OpenCopy, identity: Identity): MissingHistory {
  const { broker } = identity;
  const ports = { ...historyDirectories(target), disk: diskOfCopy(), hasSizeLimit: true, afterReads() {}, warn() {} };
  // The copy may be of an earlier release. Its Parquet files are no loss, although the history misses their blocks.
  adoptOldFiles(ports.disk, target);
  const waiting = new Set(waitingFiles(ports.disk, target).map(({ name }) => asBlockName(name)));
  const problems: string[] = [];
  const accepted: string[] = [];
  const uncopied: GroupId[] = [];
  for (const { group, risk } of ownShards(plan, identity)) {
    const logStart = recovery.log.recovered(group).firstIndex;
    const files = new ShardFiles(groupNumber(group) - 1, { ...ports, logStart });
    const beforeLog = logStart - 1;
    const isBehind = beforeLog > files.settledThrough;
    // Without a list, the entries between the files and the log may have had no rows.
    const isUncopied = risk !== null || (files.hadList && isBehind);
    if (isUncopied) uncopied.push(group);
    for (const level of HISTORY_LEVELS) {
      const { damaged, accepted: given } = files[level].missing;
      const lost = damaged.filter((file) => !given.includes(file) && !waiting.has(file.name));
      const textOf = (some: readonly HistoryFile[]) =>
        `${filesText(some.length)} in ${relative(target, files[level].directory.path)}, with rows ${rangeText(timesOfFiles(some))}: ${shortList(
          some.map(({ name }) => name),
          NAMED_MAX,
        )}`;
      if (lost.length > 0) problems.push(`the backup lacks ${textOf(lost)}`);
      if (given.length > 0) accepted.push(`accepted as lost: ${textOf(given)}`);
      // After a restore, answers must say that these rows are missing.
      if (isUncopied && isBehind) files[level].markLostThrough(beforeLog, Date.now());
    }
  }
  if (problems.length > 0 && uncopied.length === 0)
    problems.push(`history is missing. Back up another broker. ${acceptAdvice(broker)}`);
  if (uncopied.length > 0)
    problems.push(
      `history is missing: ${broker} has not copied all of ${shortList(uncopied, NAMED_MAX)} yet. Back up another broker, or try again later`,
    );
  return { problems, accepted };
}

/** The shards that the broker should have. In a small cluster these are all, even before it has received any. */
function ownShards({ groups }: RecoveryPlan, { founding, memberList }: Identity) {
  const hasAll = Object.keys(memberList.members).length <= founding.replicas;
  return groups.filter(
    ({ group, risk }) => group !== 'control' && (hasAll || (risk !== 'nothing' && risk !== 'outsider')),
  );
}

/** Removes files at once, because the manifest is written next. */
function diskOfCopy(): Disk {
  const disk = createNodeDisk();
  return {
    ...disk,
    discard(path, done) {
      if (disk.exists(path)) disk.remove(path);
      done(null);
    },
  };
}
