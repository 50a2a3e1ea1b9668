// Finds the packages that dpkg or rpm has changed. Their lists are read only after their files have changed, and are not kept in memory.
import { existsSync, statSync } from 'node:fs';
import type { ChangedThing } from '../../../../core/features/annotations/host-change.ts';
import {
  changedPackages,
  changeOfRun,
  parseDpkgStatus,
  parseRpmList,
  RPM_FORMAT,
  runsOf,
  type Versions,
} from '../../../../core/features/annotations/packages.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { namesIn, readText } from '../host/files.ts';
import { runningServices } from '../units/runs.ts';
import { type FinderPorts, type Look, modifiedMs, openMemory } from './finder.ts';

/** Resolves to the output. */
export type Rpm = (args: readonly string[]) => Promise<string>;

interface Listing {
  readonly versions: Versions;
  /** The time at which a package was installed; 0 if it is not known. */
  readonly timeOf: (name: string) => Millis;
}

interface Seen {
  /** The newest time of the database's files. */
  readonly stampMs: Millis;
  readonly versions: readonly (readonly [string, string])[];
  readonly run: readonly ChangedThing[];
}

/** @param list resolves to null if it must be asked again. */
function findChanges(ports: FinderPorts, files: readonly string[], list: () => Promise<Listing | null>): Look {
  const memory = openMemory<Seen>(ports.file);
  let seenMs = memory.load()?.stampMs ?? 0;
  return async () => {
    const stampMs = Math.max(0, ...files.map(modifiedMs));
    const listing = stampMs === seenMs || stampMs === 0 ? null : await list();
    if (listing === null) return;
    const before = memory.load();
    // No host removes all its packages, so the database cannot be read.
    if (listing.versions.size === 0 && (before?.versions.length ?? 0) > 1) {
      seenMs = stampMs;
      return;
    }
    // A package that is being unpacked still has the time of its last version.
    const timeOf = (name: string) =>
      Math.round(listing.timeOf(name) >= Math.floor(seenMs / 1_000) * 1_000 ? listing.timeOf(name) : stampMs);
    const changed = before === null ? [] : changedPackages(new Map(before.versions), listing.versions, timeOf);
    const runs = runsOf(before?.run ?? [], changed);
    for (const run of runs) ports.found(changeOfRun(run, runningServices(ports.root)));
    if (before === null || changed.length > 0)
      memory.save({ stampMs, versions: [...listing.versions], run: runs.at(-1) ?? [] });
    seenMs = stampMs;
  };
}

export function findDpkgChanges(ports: FinderPorts): Look {
  const directory = `${ports.root}/var/lib/dpkg`;
  const status = `${directory}/status`;
  const updates = `${directory}/updates`;
  const files = existsSync(directory) ? [status, updates] : [];
  return findChanges(ports, files, async () => {
    const before = files.map(modifiedMs).join();
    const journal = namesIn(updates).filter((name) => /^\d+$/.test(name));
    const texts = [status, ...journal.sort().map((name) => `${updates}/${name}`)].map((path) => readText(path));
    // Parts from two moments could show an old version after the new one.
    if (files.map(modifiedMs).join() !== before) return null;
    let lists: Map<string, string> | undefined;
    function timeOf(name: string): Millis {
      const names = () => namesIn(`${directory}/info`).filter((file) => file.endsWith('.list'));
      lists ??= new Map(names().map((file) => [file.replace(/(?::.*)?\.list$/, ''), file]));
      return lists.has(name) ? modifiedMs(`${directory}/info/${lists.get(name)}`) : 0;
    }
    return { versions: parseDpkgStatus(texts), timeOf };
  });
}

/** The files of SQLite, Berkeley DB and NDB. */
const RPM_FILES = ['rpmdb.sqlite', 'rpmdb.sqlite-wal', 'Packages', 'Packages.db'];
const RPM_DIRECTORIES = ['/usr/lib/sysimage/rpm', '/var/lib/rpm'];
const DATABASE_FILES = [
  '/var/lib/dpkg/status',
  '/var/lib/dpkg/updates',
  ...RPM_DIRECTORIES.flatMap((path) => RPM_FILES.map((name) => `${path}/${name}`)),
];
const RPM_LOCKS = RPM_DIRECTORIES.map((path) => `${path}/.rpm.lock`);

/** Changes with each step of an installation. */
export const lastChangeOfPackages = (root: string): Millis =>
  Math.max(...DATABASE_FILES.map((path) => modifiedMs(root + path)));

/** How /proc/locks names a file. On Btrfs and in overlays, `stat` gives another device, of the major number 0. Then only the inode counts. */
export function lockNameOf(path: string): string {
  const { dev, ino } = statSync(path, { bigint: true });
  const major = (dev >> 8n) & 0xfffn;
  const minor = (dev & 0xffn) | ((dev >> 12n) & 0xfff00n);
  const device = [major, minor].map((part) => part.toString(16).padStart(2, '0')).join(':');
  return `${major === 0n ? '' : ` ${device}`}:${ino} `;
}

/** Call this seldom: reading /proc/locks delays all who take a lock. */
function isAnyLocked(root: string, paths: readonly string[]): boolean {
  const present = paths.map((path) => root + path).filter((path) => existsSync(path));
  const locks = present.length === 0 ? '' : readText(`${root}/proc/locks`);
  return present.some((path) => locks.includes(lockNameOf(path)));
}

export const isRpmLocked = (root: string): boolean => isAnyLocked(root, RPM_LOCKS);
export const arePackagesLocked = (root: string): boolean =>
  isAnyLocked(root, ['/var/lib/dpkg/lock-frontend', ...RPM_LOCKS]);

export function findRpmChanges(ports: FinderPorts, rpm: Rpm): Look {
  const { root, clock } = ports;
  const filesIn = (path: string) => RPM_FILES.map((name) => `${path}/${name}`);
  const directory = RPM_DIRECTORIES.map((path) => root + path).find((path) =>
    filesIn(path).some((file) => existsSync(file)),
  );
  let askAt = 0;
  let failure: Error | null = null;
  return findChanges(ports, directory === undefined ? [] : filesIn(directory), async () => {
    if (clock.monotonic() < askAt) return failure === null ? null : Promise.reject(failure);
    // A missing or broken rpm is seldom repaired soon.
    askAt = clock.monotonic() + (failure === null ? 1 : 30) * limits.hostChanges.rpmEveryMs;
    try {
      const args = ['-qa', `--dbpath=${directory}`, '--nodigest', '--nosignature', `--queryformat=${RPM_FORMAT}`];
      const { versions, times } = parseRpmList(await rpm(args));
      failure = null;
      return { versions, timeOf: (name) => times.get(name) ?? 0 };
    } catch (error) {
      failure = error as Error;
      throw error;
    }
  });
}
