// Builds the data directory of one broker of a new cluster from backups. Each group comes from the first backup that has all of it.
//
//   backup ─▶ its log and snapshots, in a scratch directory ─▶ the groups of this broker ─▶ their new voters ─▶ their history
//
// Invariants
//   1. All brokers of the new cluster take a group from the same backup, and add the same entries. So their logs are equal, although they
//      do not talk to each other.
//   2. The id of such a cluster is a hash of all that decides this. Brokers that were restored differently refuse each other.
//   3. Each of them finds the same losses, because it looks for all shards, and not only for its own. The time since a backup has no end yet,
//      so it goes only into holdings.json. The first leader records it (actors/features/upkeep/loss-ends.ts).
//   4. identity.json is written last. No broker starts with a log but without that file, so none starts with half of the data.
import { createHash } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { recoveryEntries, type Remains } from '../../../actors/cluster/control/recovery.ts';
import type { SoleVoter } from '../../../actors/cluster/raft/sole-voter.ts';
import { openLog } from '../../../actors/base/stores/log/create-log-store.ts';
import { type Identity, saveIdentity } from '../../../actors/base/stores/identity.ts';
import type { BrokerLog, LogEntry, LogWrite } from '../../../actors/base/stores/log/log-store.ts';
import { MESSAGES_NOTE } from '../../../actors/features/upkeep/message-hold.ts';
import {
  type ControlChange,
  type ControlState,
  createControlState,
  encodeControlEntry,
} from '../../../core/features/control/control-state.ts';
import { type Losses, lossesOf, OPEN_END } from '../../../core/features/upkeep/recovery.ts';
import { asBlockName } from '../../../core/migrations/parquet-names.ts';
import { migratePosition } from '../../../core/migrations/positions.ts';
import { shortList } from '../../../core/base/text/units.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { parseHistoryFile } from '../../../core/data/history/files.ts';
import { type BrokerId, type ClusterId, type GroupId, type LogIndex, shardGroup } from '../../../core/base/ids.ts';
import { computeLayout } from '../../../core/data/cluster/placement.ts';
import { diskPorts } from '../cluster/open-recovery.ts';
import { noteHoldings, shardsAmong } from '../cluster/recovery-losses.ts';
import { randomName } from '../../common/process/process.ts';
import { DISKS_NOTE } from './disks.ts';
import type { Backup } from './manifest.ts';
import { isWhole, type OpenCopy, openCopy } from './open-copy.ts';
import { SETTINGS_FILE } from './settings.ts';

export interface Rebuild {
  readonly backups: readonly [Backup, ...Backup[]];
  /** The identity in the first backup. */
  readonly identity: Identity;
  readonly self: BrokerId;
  /** The gRPC addresses of all brokers of the new cluster. */
  readonly members: Readonly<Record<string, string>>;
  readonly target: string;
  /** True to go on although the backups lack something. */
  readonly acceptsLoss: boolean;
  readonly copyFiles: (backup: Backup, directory: string, isWanted: (path: string) => boolean) => Promise<void>;
}

export interface Rebuilt {
  readonly cluster: ClusterId;
  readonly sources: ReadonlyMap<GroupId, Backup>;
  /** The zones of the old brokers, by which the shards are placed. Empty for a single broker. */
  readonly zones: ReadonlyMap<string, string>;
  readonly losses: Losses;
}

type Write = (change: LogWrite) => Promise<void>;

/** Raise it when a restore writes other entries than before. Brokers that different versions have restored then refuse each other. */
const METHOD = 2;
const READ_BYTES = 4 * 1024 * 1024;
/** The backups of several brokers count as one moment if they are this close. */
const TOGETHER_MS = 5 * 60_000;

const isOfRaft = (path: string): boolean => /^(?:identity\.json$|log\/|snapshots\/)/.test(path);
const groupOf = (path: string) =>
  /^snapshots\/(control|shard-\d+)-/.exec(path)?.[1] ?? /\/(shard-\d+)\//.exec(path)?.[1];
const isOfBroker = (path: string): boolean =>
  !isOfRaft(path) && groupOf(path) === undefined && path !== SETTINGS_FILE && path !== DISKS_NOTE;

const hasLaterHistory = ({ files }: Backup, { group, index }: SoleVoter): boolean =>
  files.some(({ path }) => groupOf(path) === group && (parseHistoryFile(basename(path))?.last ?? 0) > index);

/** Sorts backups for `rebuild`. The newest ones keep their order, so that a user can choose among those of one moment. */
export function newestFirst(backups: readonly Backup[]): Backup[] {
  const togetherFromMs = Math.max(...backups.map(({ savedAt }) => Date.parse(savedAt))) - TOGETHER_MS;
  const timeOf = ({ savedAt }: Backup) => Math.min(Date.parse(savedAt), togetherFromMs);
  return backups.toSorted((a, b) => timeOf(b) - timeOf(a));
}

export async function rebuild(order: Rebuild): Promise<Rebuilt> {
  const { backups, identity, self, members, target, copyFiles } = order;
  const ports = diskPorts();
  let failed: (error: VedetteError) => void = () => {};
  const log = openLog({ ...ports, directory: join(target, 'log'), failed: (error) => failed(error) });
  const write: Write = (change) =>
    new Promise((done, reject) => {
      failed = reject;
      log.write(change, done);
    });
  const { index, ...rebuilt } = await withCopy(order, 0, (first) => writeGroups(order, first, write)).finally(
    () => new Promise<void>((done) => log.close(done)),
  );
  const own = backups.find(({ broker }) => broker === self);
  function sourceOf(path: string): Backup | undefined {
    // Another broker would report these samples as its own.
    if (path.startsWith('own-rows/')) return own;
    return isOfBroker(path) ? (own ?? backups[0]) : rebuilt.sources.get(groupOf(path) as GroupId);
  }
  for (const backup of backups) await copyFiles(backup, target, (path) => sourceOf(path) === backup);
  noteHoldings(target, shardsAmong(Array.from(rebuilt.sources.keys(), (group) => ({ group }))), rebuilt.losses);
  writeFileSync(join(target, `${MESSAGES_NOTE}.json`), JSON.stringify({ isHeld: true }), { flush: true });
  saveIdentity(ports.disk, target, {
    ...identity,
    broker: self,
    incarnation: self === identity.broker ? identity.incarnation : randomName(16),
    cluster: rebuilt.cluster,
    formerly: [...identity.formerly, identity.cluster as ClusterId],
    recovering: '',
    memberList: { index, members },
  });
  return rebuilt;
}

/** Opening a log may change it, and a backup must stay as it is. */
async function withCopy<Result>(
  { backups, target, copyFiles }: Rebuild,
  at: number,
  work: (copy: OpenCopy) => Promise<Result>,
): Promise<Result> {
  const backup = backups[at] as Backup;
  const directory = join(target, `backup-${at}.tmp`);
  await copyFiles(backup, directory, isOfRaft);
  const copy = openCopy(directory, backup.broker);
  const result = await work(copy).finally(copy.close);
  rmSync(directory, { recursive: true });
  return result;
}

async function writeGroups(order: Rebuild, first: OpenCopy, write: Write): Promise<Rebuilt & { index: LogIndex }> {
  const { backups, self, members } = order;
  const state = await stateIn(first);
  const { cluster, zones, voters, entriesWith } = planCluster(order, state);
  const isOwn = (group: GroupId) => voters.get(group)?.includes(self) === true;
  /** For all groups, also those of other brokers. */
  const found = new Map<GroupId, Backup>();
  const lastIndexes = new Map<GroupId, LogIndex>();
  const lacking = ({ plan }: OpenCopy) => plan.groups.filter(({ group }) => !found.has(group));
  let control = first.plan.groups[0] as SoleVoter;

  async function take(backup: Backup, { recovery }: OpenCopy, groups: readonly SoleVoter[]): Promise<void> {
    for (const stored of groups) {
      const { group, mustDiscardLog } = stored;
      found.set(group, backup);
      lastIndexes.set(group, stored.index);
      if (!isOwn(group)) continue;
      // A history that is ahead of its log would skip new entries. Only a single broker can make up for that (raft/start.ts).
      if ((mustDiscardLog || hasLaterHistory(backup, stored)) && Object.keys(members).length > 1)
        throw new VedetteError(
          'DATA_LOSS',
          `the log of ${group} in ${backup.place} is not whole. Use other backups, or restore one broker, without --id`,
        );
      if (!mustDiscardLog) await copyLog(group, recovery.log, write);
      // Its last entries have the losses, which are not known yet.
      if (group === 'control') control = stored;
      else await write(stored.write([], voters.get(group)));
    }
  }

  for (const [at, backup] of backups.entries()) {
    const takeWhole = (copy: OpenCopy) => take(backup, copy, lacking(copy).filter(isWhole));
    if (at === 0) await takeWhole(first);
    else if (lacking(first).length > 0) await withCopy(order, at, takeWhole);
  }
  const incomplete = lacking(first);
  if (!order.acceptsLoss) refuseLoss(incomplete, found);
  const savedMs = Math.max(...backups.map(({ savedAt }) => Date.parse(savedAt)));
  const losses = lossesOf(shardsAmong(incomplete), 0, savedMs);
  await take(backups[0], first, incomplete);
  const entries = entriesWith({ losses, hold: { savedMs } }, positionsWithin(lastIndexes, state));
  const change = control.write(entries, voters.get('control'));
  await write(change);
  const sources = new Map([...found].filter(([group]) => isOwn(group)));
  return {
    cluster,
    zones,
    sources,
    losses: { ...losses, ...gapsSince(found, cluster) },
    index: change.entries.at(-1)?.index ?? 0,
  };
}

/** The history files of a group that were damaged or lost when it was saved, unless an admin had accepted that. */
function lostFiles({ files }: Backup, group: GroupId): string[] {
  const paths = files.flatMap(({ path }) => (groupOf(path) === group ? path : []));
  // A Parquet file that waits for its conversion has the marker of a missing block, too.
  const markerOf = (path: string) => `${asBlockName(path).replace(/^history\//, 'history/blocks/')}.damaged`;
  const waiting = new Set(paths.filter((path) => path.endsWith('.parquet')).map(markerOf));
  const isAccepted = (path: string) => paths.includes(path.replace(/damaged$/, 'accepted'));
  return paths.filter((path) => path.endsWith('.damaged') && !waiting.has(path) && !isAccepted(path));
}

/** @throws VedetteError DATA_LOSS */
function refuseLoss(incomplete: readonly SoleVoter[], found: ReadonlyMap<GroupId, Backup>): void {
  const named = (groups: readonly GroupId[]) => shortList(groups, 8);
  const damaged = [...found].flatMap(([group, backup]) => (lostFiles(backup, group).length > 0 ? group : []));
  const problems = [
    incomplete.length > 0 &&
      `no backup has all of ${named(incomplete.map(({ group }) => group))}. Name the backups of more brokers: vedette restore DIR DIR…. In a bucket, each broker needs its own backup`,
    damaged.length > 0 &&
      `the backup lacks history files of ${named(damaged)}. Name the backup of another broker first, or use an earlier one`,
  ].filter(Boolean);
  if (problems.length === 0) return;
  throw new VedetteError(
    'DATA_LOSS',
    `${problems.join('. Also, ')}. Nothing was restored. With --accept-loss, the restore goes on, and answers about that time say that they are incomplete`,
  );
}

/** Each shard lacks the time since its own backup. */
function gapsSince(found: ReadonlyMap<GroupId, Backup>, cluster: ClusterId): Losses {
  const all = Array.from(new Set(found.values()), (backup) => {
    const groups = [...found].flatMap(([group, source]) => (source === backup ? { group } : []));
    return Object.values(lossesOf(shardsAmong(groups), Date.parse(backup.savedAt), OPEN_END));
  });
  // With the new id in their names, a second restore of the same moment does not get the end of the first.
  return Object.fromEntries(all.flat().map((loss) => [`${cluster}-${loss.shards[0]}`, loss]));
}

/** Remote write may have been further in a shard than the backup of that shard. It would skip the new entries up to there. */
export function positionsWithin(
  lastIndexes: ReadonlyMap<GroupId, LogIndex>,
  { documents }: ControlState,
): ControlChange[] {
  return documents.all('position').flatMap((document) => {
    const [index, coveredMs] = migratePosition(JSON.parse(document.body) as Parameters<typeof migratePosition>[0]);
    // The name of a position ends with the group of its shard.
    const last = lastIndexes.get(document.name.split(' ').at(-1) as GroupId) ?? index;
    return index <= last ? [] : { documentChanged: { ...document, body: JSON.stringify([last, coveredMs]) } };
  });
}

/** Places the shards as the running cluster will, so that none moves afterwards. The entries are for the control group. */
function planCluster({ backups, identity, members }: Rebuild, state: ControlState) {
  const { founding } = identity;
  const brokers = Object.keys(members).sort() as BrokerId[];
  const isAlone = brokers.length === 1;
  const zones = new Map(isAlone ? [] : Array.from(state.brokers, ([id, { zone }]) => [id, zone]));
  const { replicas } = computeLayout({ ...founding, brokers, zones, version: 1 });
  const facts = brokers.map((id) => ({ brokerId: id, grpcAddress: members[id] ?? '', zone: zones.get(id) ?? '' }));
  const hash = createHash('sha256').update(JSON.stringify([METHOD, facts, replicas]));
  for (const { savedAt, files } of backups) hash.update(savedAt + files.map(({ sha256 }) => sha256).join());
  const cluster = (isAlone ? randomName(8) : hash.digest('hex').slice(0, 16)) as ClusterId;
  const stampMs = isAlone ? Date.now() : Date.parse(backups[0].savedAt);
  // A recovery leaves one member, with its old address.
  const changes = isAlone
    ? []
    : facts.map((broker, at) => (at === 0 ? { announced: broker } : { brokerAdded: broker }));
  return {
    cluster,
    zones,
    voters: new Map<GroupId, readonly BrokerId[]>([
      ['control', brokers],
      ...replicas.map((ids, shard) => [shardGroup(shard), ids.toSorted()] as const),
    ]),
    entriesWith: (remains: Remains, more: readonly ControlChange[]) => [
      ...recoveryEntries(founding, { ...facts[0], clusterId: cluster }, stampMs, remains),
      ...[...changes, ...more].map((change) => encodeControlEntry({ stampMs, ...change })),
    ],
  };
}

async function stateIn({ recovery, plan }: OpenCopy): Promise<ControlState> {
  const { certainIndex, index: last } = plan.groups[0] as SoleVoter;
  const state = createControlState(plan.controlSnapshot);
  for await (const entries of entriesIn(recovery.log, 'control', certainIndex + 1, last))
    for (const { index, kind, payload } of entries) if (kind === 'data') state.apply(index, payload);
  return state;
}

async function* entriesIn(log: BrokerLog, group: GroupId, first: LogIndex, last: LogIndex) {
  for (let next = first; next <= last; ) {
    const entries = await new Promise<readonly LogEntry[]>((done, reject) => {
      log.read(group, next, last, READ_BYTES, (error, read) => (error === null ? done(read) : reject(error)));
    });
    yield entries;
    next += entries.length;
  }
}

async function copyLog(group: GroupId, from: BrokerLog, write: Write): Promise<void> {
  const { hard, firstIndex, previousTerm, lastIndex } = from.recovered(group);
  const compactTo = firstIndex === 1 ? {} : { compactTo: { index: firstIndex - 1, term: previousTerm } };
  await write({ group, hard, intact: true, ...compactTo });
  for await (const entries of entriesIn(from, group, firstIndex, lastIndex)) await write({ group, entries });
}
