// Decides whether a file is really the log of the process that has led to it. This service can read any file, so a user's process must not be
// able to lead it to a private one.
import { constants, type Stats } from 'node:fs';
import { NOBODY } from '../../../../core/host/containers/claimed-name.ts';
import { readText } from '../host/files.ts';

export interface User {
  readonly uid: number;
  readonly groups: readonly number[];
}

/** A descriptor, from one read of its fdinfo. A process may point it at another file at any time. */
export interface Descriptor {
  readonly isWritten: boolean;
  /** The mount and the inode. Null before Linux 5.14. */
  readonly file: string | null;
}

export interface Writing extends Descriptor {
  readonly user: User;
}

const FIRST_PERSON = 1_000;
/** The range of systemd's DynamicUser. */
const DYNAMIC = { first: 61_184, last: 65_519 };
const READ = 4;
const WRITE = 2;

/** @param place the directory of a process in /proc. The real ids count, because a user can start a setuid program with any descriptors. */
export function userOf(place: string): User {
  const status = readText(`${place}/status`);
  const idsOf = (name: string) => new RegExp(`^${name}:(.*)`, 'm').exec(status)?.[1]?.match(/\d+/g)?.map(Number) ?? [];
  return { uid: idsOf('Uid')[0] ?? NOBODY, groups: [...idsOf('Gid').slice(0, 1), ...idsOf('Groups')] };
}

/** Anybody can call a process nginx. */
export const isSystemUser = ({ uid }: Pick<User, 'uid'>): boolean =>
  uid < FIRST_PERSON || (uid >= DYNAMIC.first && uid <= DYNAMIC.last);

export function descriptorAt(fdinfo: string): Descriptor {
  const info = readText(fdinfo);
  const fieldOf = (name: string) => new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(info)?.[1];
  const flags = Number.parseInt(fieldOf('flags') ?? '0', 8);
  const mayWrite = (flags & (constants.O_WRONLY | constants.O_RDWR)) !== 0;
  const inode = fieldOf('ino');
  return {
    isWritten: mayWrite && (flags & (constants.O_WRONLY | constants.O_APPEND)) !== 0,
    file: inode === undefined ? null : `${fieldOf('mnt_id')} ${inode}`,
  };
}

function rightsOf({ uid, groups }: User, stats: Stats): number {
  if (uid === 0 || uid === stats.uid) return READ | WRITE;
  return groups.includes(stats.gid) ? stats.mode >> 3 : stats.mode;
}

/** @param opened our own descriptor, and `stats` its file. */
export function isOwnLog({ user, file }: Writing, opened: number, stats: Stats): boolean {
  if (file !== null && file !== descriptorAt(`/proc/self/fdinfo/${opened}`).file) return false;
  const rights = rightsOf(user, stats);
  // A process writes to a file that it could not open only if root has given it that log, as with StandardOutput= of systemd.
  const isGiven = file !== null && (rights & WRITE) === 0;
  return (rights & READ) !== 0 || isGiven;
}
