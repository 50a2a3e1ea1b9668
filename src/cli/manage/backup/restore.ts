// `vedette restore`: creates a broker of a new cluster from backups (rebuild.ts). It is the only one, or with --id one of several.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { savedTimeIn } from '../../../actors/base/stores/clock-file.ts';
import { openNoteFile } from '../../../actors/base/stores/note-file.ts';
import { type Identity, openIdentity } from '../../../actors/base/stores/identity.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { parseBrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { parseAddress, parsePeers } from '../../../core/base/text/units.ts';
import { isAheadOf } from '../../../core/base/trusted-time.ts';
import { HOLD_ADVICE, lossText } from '../../../core/features/upkeep/recovery.ts';
import { checkFree } from '../../common/process/check-free.ts';
import type { Command, Values } from '../../common/flags.ts';
import type { RetentionTexts } from '../../run/broker/last-retention.ts';
import { keepOwner } from '../../common/process/protect-data.ts';
import { brokerDataOf, installedBroker } from '../../install/installed.ts';
import { dataDirectoryOf } from '../../install/unit.ts';
import { bucketFlags } from './bucket/access.ts';
import type { Backup } from './manifest.ts';
import { newestFirst, type Rebuild, rebuild, type Rebuilt } from './rebuild.ts';
import { restoreRetention, retentionLine } from './restored-retention.ts';
import { checkNoOtherServer, restoreSettings, SETTINGS_FILE } from './settings.ts';
import { backupsOf, copyFiles, extractFile, printBackups } from './sources.ts';
import { checkEmpty, fillDirectory } from './target.ts';
import { SUMMARIES } from '../../summaries.ts';

export const restoreCommand: Command = {
  name: 'restore',
  summary: SUMMARIES.restore,
  details: 'DIR may be s3://BUCKET/PREFIX. The newest backups there are used.',
  words: 'DIR…',
  flags: {
    data: {
      value: 'DIR',
      help: `data directory of the new broker; must be empty (default: that of the installed one, or ${dataDirectoryOf('broker')})`,
    },
    grpc: { value: 'ADDR', help: 'the gRPC address at which others reach it; by default the old one' },
    settings: { help: "restore the server's flags and certificates although --data is given" },
    id: {
      value: 'ID',
      variable: 'VEDETTE_RESTORE_ID',
      help: 'restore this broker of the cluster, with only its own shards; do the same for the others',
    },
    peers: {
      value: 'ID=ADDR,…',
      variable: 'VEDETTE_RESTORE_PEERS',
      help: 'with --id: all brokers of the new cluster; by default the old ones',
    },
    ...bucketFlags,
    'as-of': { value: 'TIME', help: 'for s3://: ignore the backups after this day, or this time of --list' },
    'accept-loss': { help: 'go on without the shards or history files that the backups lack; answers will say so' },
    list: { help: 'for s3://: only list the backups' },
    json: { help: 'with --list: print JSON' },
    extract: { value: 'NAME', help: 'only write this file, such as a block, into the current directory' },
  },
  run: runRestore,
};

const HOLD_LINE = `It sends no messages until an agent of the backup reports, or an admin confirms. Nightly backups, remote write and the copy in Redis wait, too. ${HOLD_ADVICE}`;

async function runRestore(values: Values): Promise<number> {
  if (values.words.length === 0)
    throw invalidArgument('words', 'use: vedette restore DIR…, or vedette restore s3://BUCKET/PREFIX');
  if (values.switch('list')) return printBackups(values);
  if (values.isSet('extract')) return extractFile(values);
  if (values.isSet(values.isSet('id') ? 'grpc' : 'peers'))
    throw invalidArgument('id', 'use --grpc for a single broker, or --id with --peers for one of several');
  const backups = newestFirst(await backupsOf(values)) as [Backup, ...Backup[]];
  const [first] = backups;
  const foreign = backups.find(({ cluster }) => cluster !== first.cluster);
  if (foreign !== undefined)
    throw invalidArgument(
      'words',
      `${foreign.place} belongs to cluster ${foreign.cluster}, but ${first.place} belongs to ${first.cluster}`,
    );
  const scratch = mkdtempSync(join(tmpdir(), 'vedette-restore-'));
  const lines = await restore(values, backups, scratch).finally(() => rmSync(scratch, { recursive: true }));
  process.stdout.write(`${lines.join('\n')}\n`);
  return 0;
}

/** @param scratch gets the files that are needed before anything is written. @returns lines for the user. */
async function restore(values: Values, backups: Rebuild['backups'], scratch: string): Promise<string[]> {
  const [first] = backups;
  const target = brokerDataOf(values);
  const self = parseBrokerId(values.optional('id') ?? first.broker, 'id');
  const own = backups.find(({ broker }) => broker === self);
  if (own !== undefined) await copyFiles(own, scratch, (path) => path === SETTINGS_FILE);
  if (values.optional('data') === undefined) checkNoOtherServer(scratch);
  checkEmpty(target);
  await copyFiles(first, scratch, (path) => path === 'identity.json');
  const { identity } = openIdentity(createNodeDisk(), scratch, first.broker, { mode: 'recover' }, () => '');
  const order: Rebuild = {
    backups,
    identity,
    self,
    members: await membersOf(values, self, identity),
    target,
    acceptsLoss: values.switch('accept-loss'),
    copyFiles: (backup, directory, isWanted) => copyFiles(backup, directory, isWanted, values.switch('accept-loss')),
  };
  const rebuilt = await fillDirectory(target, 0, () => rebuild(order));
  const retention = await restoreRetention(backups, target, scratch);
  forgetLastRun(target);
  keepOwner(target);
  return [
    ...resultLines(order, rebuilt),
    retentionLine(retention),
    ...settingsLines(scratch, target, retention, values),
    HOLD_LINE,
  ];
}

/** An old address must be free on this host. It is stored in the restored data, and the broker cannot start with another. */
async function membersOf(values: Values, self: string, { memberList }: Identity): Promise<Rebuild['members']> {
  const grpc = values.optional('grpc');
  if (grpc !== undefined) return { [self]: parseAddress(grpc, 'grpc') };
  const peers = values.optional('peers');
  const members = peers === undefined ? memberList.members : parsePeers(peers, 'peers');
  const ids: string[] = Object.keys(members).map((id) => parseBrokerId(id, 'peers'));
  if (!ids.includes(self)) throw invalidArgument('id', `${self} is not among the brokers: ${ids.join(', ')}`);
  if (ids.length > limits.peers.brokersMax)
    throw invalidArgument('peers', `--peers has ${ids.length} brokers, and ${limits.peers.brokersMax} is the maximum`);
  const address = members[self] ?? '';
  if (peers === undefined) await checkFree(address, values.isSet('id') ? 'peers' : 'grpc');
  return values.isSet('id') ? members : { [self]: address };
}

function resultLines({ backups, identity, self, members, target }: Rebuild, rebuilt: Rebuilt): string[] {
  const { cluster, zones, sources, losses } = rebuilt;
  const [first] = backups;
  const others = Object.keys(members).filter((id) => id !== self);
  const isAlone = others.length === 0;
  const lines = [
    `restored ${self} as of ${first.savedAt} in ${target}. It is ${isAlone ? 'the only' : 'a'} broker of the new cluster ${cluster}`,
  ];
  for (const backup of new Set(sources.values())) {
    const groups = [...sources.keys()].filter((group) => sources.get(group) === backup);
    if (backup !== first)
      lines.push(`From the backup of ${backup.broker}, as of ${backup.savedAt}: ${groups.join(', ')}`);
    if (backup.hasProblems)
      lines.push(`The backup of ${backup.broker} had problems. --list shows earlier ones, and --as-of takes one`);
  }
  for (const loss of Object.values(losses)) lines.push(`From now on, answers say that ${lossText(loss)}`);
  if (isAheadOf(Date.parse(first.savedAt), Date.now()))
    lines.push(
      "The backup is newer than this server's time. If this clock is wrong, set it. If the old one was, answers cannot say what is lost",
    );
  const withoutZone = Object.keys(members).filter((id) => !zones.get(id));
  if (withoutZone.length > 0 && [...zones.values()].some(Boolean))
    lines.push(`The backup has no zone for ${withoutZone.join(', ')}. Shards move when all brokers have a --zone`);
  // One broker that starts without its zone turns the zones off for all.
  const zone = zones.get(self) ? `, --zone ${zones.get(self)}` : '';
  lines.push(
    `Start it with --id ${self}${zone}, --grpc ${members[self]}, an address for --http, and --data ${target}, without --peers`,
  );
  if (!isAlone) lines.push(`Restore ${others.join(', ')} in the same way. Each must print the same cluster`);
  else if (Object.keys(identity.memberList.members).length > 1)
    lines.push(`Start the other brokers with empty data directories and --join ${members[self]}`);
  return lines;
}

/** Restores the flags and certificates of an installed server, or says why not. A trial with --data changes nothing else on this host. */
function settingsLines(directory: string, target: string, retention: RetentionTexts | null, values: Values): string[] {
  const unused = `The flags and certificates in ${SETTINGS_FILE} were not restored`;
  if (!existsSync(join(directory, SETTINGS_FILE))) return [];
  if (process.getuid?.() !== 0) return [`${unused}: only root can do that`];
  if (installedBroker() !== null)
    return [
      `${unused}, because a broker is installed here. To get them, run "vedette uninstall server" before the restore`,
    ];
  if (values.optional('data') !== undefined && !values.switch('settings'))
    return [`${unused}: with --data, that needs --settings`];
  return restoreSettings(directory, resolve(target), retention ?? {});
}

/** The time since the backup was no outage: the old cluster may have run until now. */
function forgetLastRun(target: string): void {
  const { clockMs: _, ...time } = savedTimeIn((name) => openNoteFile(createNodeDisk(), target, name)) ?? {};
  if ('countedMs' in time) writeFileSync(join(target, 'clock.json'), JSON.stringify(time));
}
