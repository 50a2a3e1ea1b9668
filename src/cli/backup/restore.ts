// `vedette restore`: creates a new cluster of one broker from backups. Other brokers join it with empty directories.
import { chmodSync, copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { HISTORY_LEVELS } from '../../actors/history/history-store.ts';
import { levelRoots } from '../../actors/history/level-directories.ts';
import { historyDirectories } from '../../actors/history/shard-files.ts';
import { openClockFile } from '../../actors/stores/clock-file.ts';
import { readIdentity } from '../../actors/stores/identity.ts';
import type { BrokerLog, LogWrite } from '../../actors/stores/log-store.ts';
import { createNodeDisk } from '../../actors/stores/node-disk.ts';
import { invalidArgument } from '../../core/errors.ts';
import type { BrokerId, ClusterId, GroupId, LogIndex } from '../../core/ids.ts';
import { parseAddress } from '../../core/units.ts';
import { checkFree } from '../common/check-free.ts';
import type { Command, Values } from '../common/flags.ts';
import { flagsText, lastRetention } from '../common/last-retention.ts';
import { keepOwner } from '../common/protect-data.ts';
import { brokerDataOf, installedBroker } from '../install/installed.ts';
import { dataDirectoryOf } from '../install/unit.ts';
import { incompleteGroups, openCopy } from './open-copy.ts';
import { checkedManifest, type Manifest } from './manifest.ts';
import { checkNoOtherServer, restoreSettings, SETTINGS_FILE } from './settings.ts';
import { checkEmpty, fillDirectory } from './target.ts';
import { SUMMARIES } from '../summaries.ts';

export const restoreCommand: Command = {
  name: 'restore',
  summary: SUMMARIES.restore,
  words: 'DIR…',
  flags: {
    data: {
      value: 'DIR',
      help: `data directory of the new broker; must be empty (default: that of the installed one, or ${dataDirectoryOf('broker')})`,
    },
    grpc: { value: 'ADDR', help: 'the gRPC address at which others reach it; by default the old one' },
    settings: { help: "restore the server's flags and certificates although --data is given" },
  },
  run: runRestore,
};

interface Backup extends Manifest {
  readonly directory: string;
}

async function runRestore(values: Values): Promise<number> {
  if (values.words.length === 0) throw invalidArgument('words', 'use: vedette restore DIR…');
  const target = brokerDataOf(values);
  const grpc = values.optional('grpc');
  const address = grpc === undefined ? undefined : parseAddress(grpc, 'grpc');
  if (values.optional('data') === undefined) checkNoOtherServer(values.words[0] ?? '');
  checkEmpty(target);

  process.stderr.write(`checking the backup${values.words.length === 1 ? '' : 's'} …\n`);
  const backups: Backup[] = [];
  for (const directory of values.words) backups.push({ directory, ...(await checkedManifest(directory)) });
  const [first, ...others] = backups as [Backup, ...Backup[]];
  const foreign = others.find(({ cluster }) => cluster !== first.cluster);
  if (foreign !== undefined)
    throw invalidArgument(
      'words',
      `${foreign.directory} belongs to cluster ${foreign.cluster}, but ${first.directory} belongs to ${first.cluster}`,
    );
  if (address === undefined) await checkOldAddress(first);
  const bytes = backups.flatMap(({ files }) => files).reduce((sum, file) => sum + file.bytes, 0);
  // A broker must not start with half of the data.
  await fillDirectory(target, bytes, () => restore(first, others, target, address));
  for (const line of [retentionText(target), ...settingsLines(first, target, values)])
    process.stdout.write(`${line}\n`);
  return 0;
}

function retentionText(target: string): string {
  const last = lastRetention(target);
  return last === null
    ? 'The backup does not say for how long samples were kept. Give each broker your former --retention, or it deletes those that are over a week old'
    : `The broker had ${flagsText(last)}. A broker with less deletes the rest`;
}

/** Restores the flags and certificates of an installed server, or says why not. A trial with --data changes nothing else on this host. */
function settingsLines({ directory, files }: Backup, target: string, values: Values): string[] {
  const unused = `The flags and certificates in ${SETTINGS_FILE} were not restored`;
  if (!files.some(({ path }) => path === SETTINGS_FILE)) return [];
  if (process.getuid?.() !== 0) return [`${unused}: only root can do that`];
  if (installedBroker() !== null)
    return [
      `${unused}, because a broker is installed here. To get them, run "vedette uninstall server" before the restore`,
    ];
  if (values.optional('data') !== undefined && !values.switch('settings'))
    return [`${unused}: with --data, that needs --settings`];
  return restoreSettings(directory, resolve(target));
}

/** The time since the backup was no outage: the old cluster may have run until now. */
function forgetLastRun(target: string): void {
  const { clockMs: _, ...time } = openClockFile(createNodeDisk(), target).read() ?? {};
  if ('countedMs' in time) writeFileSync(join(target, 'clock.json'), JSON.stringify(time));
}

/** Checks that the broker's old address is free on this host. It is stored in the restored data, and the broker cannot start with another. */
async function checkOldAddress({ directory, broker }: Backup): Promise<void> {
  const address = readIdentity(createNodeDisk(), directory)?.memberList.members[broker];
  if (address !== undefined) await checkFree(address, 'grpc');
}

async function restore(
  first: Backup,
  others: readonly Backup[],
  target: string,
  newAddress: string | undefined,
): Promise<void> {
  copyFiles(first, target, (path) => path !== SETTINGS_FILE);
  forgetLastRun(target);
  const adopted = new Set<GroupId>();
  for (const other of others)
    for (const group of await adoptMissing(first.broker, target, other, adopted)) adopted.add(group);

  const { recovery, plan, close } = openCopy(target, first.broker, newAddress);
  const cluster = await new Promise<ClusterId>((done, reject) => {
    recovery.carryOut(plan, (error, becomes) => (error === null ? done(becomes) : reject(error)));
  });
  await close();
  keepOwner(target);
  const { broker, savedAt } = first;
  const address = newAddress ?? plan.addresses[broker];
  const missing = incompleteGroups(plan).filter((group) => !adopted.has(group));
  const warning = `Every backup lacks all or part of ${missing.join(', ')}. These shards have only the rows that ${broker} had\n`;
  process.stdout.write(
    `restored ${broker} as of ${savedAt} in ${target}. It is the only broker of the new cluster ${cluster}
${missing.length === 0 ? '' : warning}Start it with --id ${broker}, --grpc ${address} and --data ${target}, without --peers. Start the other brokers
with empty data directories and --join ${address}
`,
  );
}

function copyFiles({ directory, files }: Backup, target: string, isWanted: (path: string) => boolean): void {
  for (const { path } of files) {
    if (!isWanted(path)) continue;
    mkdirSync(dirname(join(target, path)), { recursive: true });
    copyFileSync(join(directory, path), join(target, path));
    // The files of a backup may be read-only, or readable by everybody.
    chmodSync(join(target, path), 0o600);
  }
}

/** Copies the groups that are incomplete in `target`, complete in the backup `other`, and not `adopted` yet. Returns them. */
async function adoptMissing(
  self: BrokerId,
  target: string,
  other: Backup,
  adopted: ReadonlySet<GroupId>,
): Promise<GroupId[]> {
  // Work on a copy: opening a log may change it, and a backup must stay as it is.
  const copied = join(target, 'other.tmp');
  copyFiles(other, copied, (path) => !path.startsWith('history/'));
  const [mine, theirs] = [openCopy(target, self), openCopy(copied, other.broker)];
  const completeGroups = new Set(theirs.plan.groups.filter(({ risk }) => risk === null).map(({ group }) => group));
  const groups = incompleteGroups(mine.plan).filter((group) => completeGroups.has(group) && !adopted.has(group));
  for (const group of groups) {
    await adoptShard(group, theirs.recovery.log, mine.recovery.log);
    // The markers and the list of an incomplete history would not fit the other broker's files.
    const { directory, lists } = historyDirectories(target);
    for (const folder of [lists, ...HISTORY_LEVELS.flatMap((level) => Object.values(levelRoots(directory, level)))])
      rmSync(join(folder, group), { recursive: true, force: true });
    copyFiles(other, target, (path) => path.startsWith(`snapshots/${group}-`) || path.includes(`/${group}/`));
  }
  await Promise.all([mine.close(), theirs.close()]);
  rmSync(copied, { recursive: true });
  return groups;
}

const PIECE_BYTES = 4 * 1024 * 1024;

/** Replaces the shard's entries in `to` with those in `from`. The caller copies the snapshot. */
async function adoptShard(group: GroupId, from: BrokerLog, to: BrokerLog): Promise<void> {
  const { hard, firstIndex, previousTerm, lastIndex } = from.recovered(group);
  const write = (change: LogWrite) => new Promise<void>((done) => to.write(change, done));
  await write({ group, forget: true });
  const compactTo = firstIndex === 1 ? {} : { compactTo: { index: firstIndex - 1, term: previousTerm } };
  await write({ group, hard, intact: true, ...compactTo });
  const read = (first: LogIndex) =>
    new Promise<NonNullable<LogWrite['entries']>>((done, reject) => {
      from.read(group, first, lastIndex, PIECE_BYTES, (error, entries) =>
        error === null ? done(entries) : reject(error),
      );
    });
  for (let next = firstIndex; next <= lastIndex; ) {
    const entries = await read(next);
    await write({ group, entries });
    next += entries.length;
  }
}
