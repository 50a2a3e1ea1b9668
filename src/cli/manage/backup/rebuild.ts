// Builds the data directory of one broker of a new cluster from backups. Each group comes from the first backup that has all of it.
//
//   backup ─▶ its log and snapshots, in a scratch directory ─▶ the groups of this broker ─▶ their new voters ─▶ their history
//
// Invariants
//   1. All brokers of the new cluster take a group from the same backup, and add the same entries. So their logs are equal, although they
//      do not talk to each other.
//   2. The id of such a cluster is a hash of all that decides this. Brokers that were restored differently refuse each other.
//   3. identity.json is written last. No broker starts with a log but without that file, so none starts with half of the data.
import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { recoveryEntries } from '../../../actors/cluster/control/recovery.ts';
import type { SoleVoter } from '../../../actors/cluster/raft/sole-voter.ts';
import { openLog } from '../../../actors/base/stores/log/create-log-store.ts';
import { type Identity, saveIdentity } from '../../../actors/base/stores/identity.ts';
import type { BrokerLog, LogEntry, LogWrite } from '../../../actors/base/stores/log/log-store.ts';
import { createControlState, encodeControlEntry } from '../../../core/features/control/control-state.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { parseHistoryFile } from '../../../core/data/history/files.ts';
import { type BrokerId, type ClusterId, type GroupId, type LogIndex, shardGroup } from '../../../core/base/ids.ts';
import { computeLayout } from '../../../core/data/cluster/placement.ts';
import { diskPorts } from '../cluster/open-recovery.ts';
import { randomName } from '../../common/process/process.ts';
import { DISKS_NOTE } from './disks.ts';
import type { Backup } from './manifest.ts';
import { type OpenCopy, openCopy } from './open-copy.ts';
import { SETTINGS_FILE } from './settings.ts';

export interface Rebuild {
  readonly backups: readonly [Backup, ...Backup[]];
  /** The identity in the first backup. */
  readonly identity: Identity;
  readonly self: BrokerId;
  /** The gRPC addresses of all brokers of the new cluster. */
  readonly members: Readonly<Record<string, string>>;
  readonly target: string;
  readonly copyFiles: (backup: Backup, directory: string, isWanted: (path: string) => boolean) => Promise<void>;
}

export interface Rebuilt {
  readonly cluster: ClusterId;
  readonly sources: ReadonlyMap<GroupId, Backup>;
  /** The zones of the old brokers, by which the shards are placed. Empty for a single broker. */
  readonly zones: ReadonlyMap<string, string>;
  /** The groups that no backup has in full. */
  readonly incomplete: readonly GroupId[];
}

type Write = (change: LogWrite) => Promise<void>;

const READ_BYTES = 4 * 1024 * 1024;

const isOfRaft = (path: string): boolean => /^(?:identity\.json$|log\/|snapshots\/)/.test(path);
const groupOf = (path: string) =>
  /^snapshots\/(control|shard-\d+)-/.exec(path)?.[1] ?? /\/(shard-\d+)\//.exec(path)?.[1];
const isOfBroker = (path: string): boolean =>
  !isOfRaft(path) && groupOf(path) === undefined && path !== SETTINGS_FILE && path !== DISKS_NOTE;

const hasLaterHistory = ({ files }: Backup, { group, index }: SoleVoter): boolean =>
  files.some(({ path }) => groupOf(path) === group && (parseHistoryFile(basename(path))?.last ?? 0) > index);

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
  const { cluster, zones, voters, entries } = await planCluster(order, first);
  const sources = new Map<GroupId, Backup>();
  const lacking = ({ plan }: OpenCopy) =>
    plan.groups.filter(({ group }) => voters.get(group)?.includes(self) && !sources.has(group));
  let index = 0;

  async function take(backup: Backup, { recovery }: OpenCopy, groups: readonly SoleVoter[]): Promise<void> {
    for (const stored of groups) {
      const { group, mustDiscardLog } = stored;
      // A history that is ahead of its log would skip new entries. Only a single broker can make up for that (raft/start.ts).
      if ((mustDiscardLog || hasLaterHistory(backup, stored)) && Object.keys(members).length > 1)
        throw new VedetteError(
          'DATA_LOSS',
          `the log of ${group} in ${backup.place} is not whole. Use other backups, or restore one broker, without --id`,
        );
      if (!mustDiscardLog) await copyLog(group, recovery.log, write);
      const change = stored.write(group === 'control' ? entries : [], voters.get(group));
      await write(change);
      if (group === 'control') index = change.entries.at(-1)?.index ?? 0;
      sources.set(group, backup);
    }
  }

  for (const [at, backup] of backups.entries()) {
    const takeWhole = (copy: OpenCopy) =>
      take(
        backup,
        copy,
        lacking(copy).filter(({ risk }) => risk === null),
      );
    if (at === 0) await takeWhole(first);
    else if (lacking(first).length > 0) await withCopy(order, at, takeWhole);
  }
  const incomplete = lacking(first);
  await take(backups[0], first, incomplete);
  return { cluster, zones, sources, index, incomplete: incomplete.map(({ group }) => group) };
}

/** Places the shards as the running cluster will, so that none moves afterwards. `entries` are for the control group. */
async function planCluster({ backups, identity, members }: Rebuild, first: OpenCopy) {
  const { founding } = identity;
  const brokers = Object.keys(members).sort() as BrokerId[];
  const isAlone = brokers.length === 1;
  const zones = isAlone ? new Map<BrokerId, string>() : await zonesIn(first);
  const { replicas } = computeLayout({ ...founding, brokers, zones, version: 1 });
  const facts = brokers.map((id) => ({ brokerId: id, grpcAddress: members[id] ?? '', zone: zones.get(id) ?? '' }));
  const hash = createHash('sha256').update(JSON.stringify([facts, replicas]));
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
    entries: [
      ...recoveryEntries(founding, { ...facts[0], clusterId: cluster }, stampMs),
      ...changes.map((change) => encodeControlEntry({ stampMs, ...change })),
    ],
  };
}

async function zonesIn({ recovery, plan }: OpenCopy): Promise<Map<BrokerId, string>> {
  const { certainIndex, index: last } = plan.groups[0] as SoleVoter;
  const state = createControlState(plan.controlSnapshot);
  for await (const entries of entriesIn(recovery.log, 'control', certainIndex + 1, last))
    for (const { index, kind, payload } of entries) if (kind === 'data') state.apply(index, payload);
  return new Map(Array.from(state.brokers, ([id, { zone }]) => [id, zone]));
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
