// The identity of a data directory: which broker it belongs to, and what that broker must know when it starts, before it hears from
// others: its cluster, the settings the cluster was founded with, and the addresses of the members. A directory of another broker or
// cluster, or with other founding settings, is refused, because mixing them would lose data.
//
//   DATA/identity.json   written to a new file, synced, renamed
//
// Invariants
//   1. The id of the cluster never changes once it is known, except by `cluster recover`. A newer member list replaces an older one, never
//      the other way around.
//   2. The directory of a removed broker is never used again: the cluster has moved on without it.
//   3. A broker does not start while a recovery is unfinished: some of its groups may still belong to the old cluster and would listen
//      to its brokers.
//   4. On a full or read-only disk, a running broker keeps what it learns from the others in memory. Nothing is added to its log or its
//      snapshots until that is saved (broker-directory.ts).
import { type Feature, isFeature } from '../../../core/features/control/features.ts';
import { describeError, failedPrecondition, VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, ClusterId, LogIndex } from '../../../core/base/ids.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { type Disk, isUnwritable, replaceFile } from './disk/disk.ts';
import { holdsLog } from './log/segment-files.ts';

/** The settings a cluster is founded with. They are the same on every broker and never change. */
export interface Founding {
  /** The gRPC addresses of the founders, by broker id. */
  readonly members: Readonly<Record<string, string>>;
  readonly shards: number;
  readonly replicas: number;
}

/** The gRPC addresses of the members, and the index of the control group's entry that last changed them; 0 for the founders. */
export interface MemberList {
  readonly index: LogIndex;
  readonly members: Readonly<Record<string, string>>;
}

export interface Identity {
  readonly broker: BrokerId;
  /** Created once for each directory. Two directories with the same broker id are two different brokers. */
  readonly incarnation: string;
  /** '' until the first leader of the control group has created the id. */
  readonly cluster: ClusterId | '';
  /** The earlier ids of the cluster, from before it was recovered; oldest first. */
  readonly formerly: readonly ClusterId[];
  /** The new id of the cluster while a recovery is unfinished; '' otherwise. */
  readonly recovering: ClusterId | '';
  readonly founding: Founding;
  readonly memberList: MemberList;
  /** The features that the cluster has turned on. The directory may have data in their formats. */
  readonly features: readonly Feature[];
  readonly removed: boolean;
}

export interface IdentityStore {
  readonly identity: Identity;
  /** The setters are durable when they return, except for invariant 4. @throws VedetteError FAILED_PRECONDITION if the directory belongs to another cluster. */
  setCluster(cluster: ClusterId): void;
  setMemberList(memberList: MemberList): void;
  setFeatures(features: readonly Feature[]): void;
  /** Records that this broker was removed from the cluster. */
  setRemoved(): void;
}

/** Used by `cluster recover`, which makes a new cluster from the data of this broker. */
export interface RecoverableIdentity extends IdentityStore {
  /** Both methods are durable when they return. @param becomes the new id of the cluster. */
  beginRecovery(becomes: ClusterId): void;
  finishRecovery(memberList: MemberList): void;
  /** Saves the changes that wait for the disk, if there are any. @throws the error of the disk. */
  saveWaiting(): void;
}

/** How a broker is started. Only `found` and `join` may create a directory. With `found`, an existing one must have the same settings. */
export type StartMode =
  /** It founds a cluster with others. */
  | { readonly mode: 'found'; readonly founding: Founding }
  /** It joins an existing cluster. */
  | { readonly mode: 'join'; readonly founding: Founding; readonly cluster: ClusterId; readonly memberList: MemberList }
  /** It restarts from an existing directory. */
  | { readonly mode: 'restart' }
  /** An existing directory is to be recovered. */
  | { readonly mode: 'recover' };

const FORMAT = 4;
/** Earlier formats only lack fields. */
const OLDEST_FORMAT = 2;

/** The contents of the file. `formerly`, `recovering` and `features` may be missing in it. `membersAt` is the index of the member list. */
interface Stored {
  readonly format: number;
  readonly broker: string;
  readonly incarnation: string;
  readonly cluster: string;
  readonly formerly: readonly string[];
  readonly recovering: string;
  readonly shards: number;
  readonly replicas: number;
  readonly founders: Readonly<Record<string, string>>;
  readonly members: Readonly<Record<string, string>>;
  readonly membersAt: number;
  readonly features: readonly string[];
  readonly removed: boolean;
}

const isText = (value: unknown): boolean => typeof value === 'string';
const isNumber = (value: unknown): boolean => Number.isFinite(value);
const areAddresses = (value: unknown): boolean => isObject(value) && Object.values(value).every(isText);

const FIELDS: Readonly<Record<keyof Stored, (value: unknown) => boolean>> = {
  format: isNumber,
  broker: isText,
  incarnation: (value) => typeof value === 'string' && value.length >= 8,
  cluster: isText,
  formerly: (value) => Array.isArray(value) && value.every(isText),
  recovering: isText,
  shards: isNumber,
  replicas: isNumber,
  founders: areAddresses,
  members: areAddresses,
  membersAt: isNumber,
  features: (value) => Array.isArray(value) && value.every(isText),
  removed: (value) => typeof value === 'boolean',
};

const pathIn = (directory: string): string => `${directory}/identity.json`;

export const holdsIdentity = (disk: Disk, directory: string): boolean => disk.exists(pathIn(directory));

/** Reads the identity. Null if there is none, or if it cannot be read; openIdentity reports the reason. */
export function readIdentity(disk: Disk, directory: string): Identity | null {
  try {
    return holdsIdentity(disk, directory) ? identityFrom(read(disk, pathIn(directory))) : null;
  } catch {
    return null;
  }
}

/**
 * @param warn if it is given, changes may wait for the disk (invariant 4). The caller must then use `saveWaiting`.
 * @param mintIncarnation called for a new directory. @throws VedetteError FAILED_PRECONDITION if this broker cannot start from the
 * directory in this mode, or DATA_LOSS if identity.json is damaged.
 */
export function openIdentity(
  disk: Disk,
  directory: string,
  broker: BrokerId,
  start: StartMode,
  mintIncarnation: () => string,
  warn?: (message: string) => void,
): RecoverableIdentity {
  const path = pathIn(directory);
  if (!disk.exists(path)) disk.makeDirectory(directory);
  let identity = disk.exists(path) ? load() : create();
  let isWaiting = false;

  function create(): Identity {
    if (holdsLog(disk, `${directory}/log`))
      throw unfit(`${directory} has a log but no identity.json: it is damaged, or it is not a broker's data directory`);
    if (start.mode === 'restart' || start.mode === 'recover')
      throw unfit(`${directory} is not a broker's data directory. To start a new broker, use --peers or --join`);
    const { founding } = start;
    const [cluster, memberList] =
      start.mode === 'join'
        ? [start.cluster, start.memberList]
        : (['', { index: 0, members: founding.members }] as const);
    const created: Identity = {
      broker,
      incarnation: mintIncarnation(),
      cluster,
      formerly: [],
      recovering: '',
      founding,
      memberList,
      features: [],
      removed: false,
    };
    saveIdentity(disk, directory, created);
    return created;
  }

  function load(): Identity {
    const found = identityFrom(read(disk, path));
    if (found.broker !== broker) throw differs(directory, 'broker', found.broker, broker);
    if (found.removed)
      throw unfit(
        `${directory} belongs to ${broker}, which was removed from cluster ${found.cluster}. To bring the broker back, start it with an empty directory and --join`,
      );
    if (found.recovering !== '' && start.mode !== 'recover')
      throw unfit(
        `the recovery of ${directory} is not finished: run vedette cluster recover --data ${directory} --id ${broker} --yes again`,
      );
    if (start.mode !== 'found') return found;
    compare(directory, found, start.founding);
    return withAddresses(found, start.founding);
  }

  function update(change: Partial<Identity>): void {
    const next = { ...identity, ...change };
    saveIdentity(disk, directory, next);
    identity = next;
    isWaiting = false;
  }

  function updateOrWait(change: Partial<Identity>): void {
    try {
      update(change);
    } catch (error) {
      if (warn === undefined || !isUnwritable(error)) throw error;
      if (!isWaiting) warn(`${path} cannot be saved (${describeError(error)}). Writes are refused until it can`);
      identity = { ...identity, ...change };
      isWaiting = true;
    }
  }

  return {
    get identity() {
      return identity;
    },
    setCluster(cluster) {
      if (identity.cluster === cluster) return;
      if (identity.cluster !== '')
        throw unfit(`${directory} belongs to cluster ${identity.cluster}, but its peers belong to cluster ${cluster}`);
      updateOrWait({ cluster });
    },
    setMemberList(memberList) {
      if (memberList.index > identity.memberList.index) updateOrWait({ memberList });
    },
    setFeatures: (features) => updateOrWait({ features }),
    saveWaiting() {
      if (isWaiting) update({});
    },
    setRemoved() {
      if (!identity.removed) update({ removed: true });
    },
    beginRecovery: (recovering) => update({ recovering }),
    finishRecovery(memberList) {
      const { cluster, formerly, recovering } = identity;
      update({
        cluster: recovering,
        formerly: cluster === '' ? formerly : [...formerly, cluster],
        recovering: '',
        memberList,
      });
    },
  };
}

export function saveIdentity(disk: Disk, directory: string, identity: Identity): void {
  replaceFile(disk, pathIn(directory), `${JSON.stringify(storedFrom(identity), null, 2)}\n`);
}

const unfit = (message: string): VedetteError => failedPrecondition('data', message);

const differs = (directory: string, what: string, theirs: string, ours: string): VedetteError =>
  unfit(`${directory} is the data directory of ${what} ${theirs}, not ${ours}`);

function compare(directory: string, { founding: found }: Identity, wanted: Founding): void {
  const ids = ({ members }: Founding) => Object.keys(members).sort().join(', ');
  if (found.shards !== wanted.shards)
    throw differs(directory, 'a cluster with --shards', String(found.shards), String(wanted.shards));
  if (found.replicas !== wanted.replicas)
    throw differs(directory, 'a cluster with --replicas', String(found.replicas), String(wanted.replicas));
  if (ids(found) !== ids(wanted)) throw differs(directory, 'a cluster founded by', ids(found), ids(wanted));
}

/**
 * Applies the addresses in --peers that have changed since the last start. Flags that have not changed are ignored, because
 * the cluster may have agreed on another address since.
 */
function withAddresses({ founding: before, memberList, ...identity }: Identity, founding: Founding): Identity {
  const members = Object.entries(memberList.members).map(([id, address]) => {
    const given = founding.members[id];
    return [id, given === undefined || given === before.members[id] ? address : given];
  });
  return { ...identity, founding, memberList: { index: memberList.index, members: Object.fromEntries(members) } };
}

function storedFrom({ founding, memberList, formerly, ...rest }: Identity): Stored {
  const { members: founders, shards, replicas } = founding;
  return {
    format: FORMAT,
    ...rest,
    formerly: [...formerly],
    shards,
    replicas,
    founders: { ...founders },
    members: { ...memberList.members },
    membersAt: memberList.index,
  };
}

function identityFrom(found: Stored): Identity {
  const {
    broker,
    incarnation,
    cluster,
    formerly,
    recovering,
    founders,
    shards,
    replicas,
    members,
    membersAt,
    removed,
  } = found;
  return {
    broker: broker as BrokerId,
    incarnation,
    cluster: cluster as ClusterId | '',
    formerly: formerly as ClusterId[],
    recovering: recovering as ClusterId | '',
    founding: { members: founders, shards, replicas },
    memberList: { index: membersAt, members },
    features: found.features.filter(isFeature),
    removed,
  };
}

function read(disk: Disk, path: string): Stored {
  const file = disk.open(path, 'read');
  const text = new TextDecoder().decode(file.readSync(0, file.size()));
  file.close();
  return parse(text, path);
}

function parse(text: string, path: string): Stored {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new VedetteError('DATA_LOSS', `${path} is damaged: it is not JSON`, { cause: error });
  }
  const found = isObject(value) ? { formerly: [], recovering: '', features: [], ...value } : {};
  const format = 'format' in found ? found.format : undefined;
  if (typeof format === 'number' && format < OLDEST_FORMAT)
    throw unfit(
      `${path} was written by an earlier version of vedette that is no longer supported: start with an empty directory`,
    );
  const newer = `${path} was written by a newer version of vedette: start that version`;
  if (typeof format === 'number' && format > FORMAT) throw unfit(newer);
  const unknown = isStored(found) ? found.features.filter((feature) => !isFeature(feature)) : [];
  if (unknown.length > 0) throw unfit(`${newer}. This one cannot read the formats ${unknown.join(', ')}`);
  if (isStored(found)) return found;
  throw new VedetteError('DATA_LOSS', `${path} is damaged: missing or invalid ${invalidFields(found).join(', ')}`);
}

const invalidFields = (found: object): string[] =>
  Object.entries(FIELDS).flatMap(([name, isValid]) => (isValid(Reflect.get(found, name)) ? [] : [name]));

const isStored = (found: object): found is Stored => invalidFields(found).length === 0;
