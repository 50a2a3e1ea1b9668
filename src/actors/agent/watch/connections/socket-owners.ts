// Names the owners of sockets. The kernel tells a socket's control group, which gives its unit or container. Without either, the agent looks
// for the process that has the socket. It may see only those of its own user, unless it is root. The rest goes by the name of the user.
import { readdir, readlink, stat } from 'node:fs/promises';
import { cached } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type OwnerCgroup, parseOwnerCgroup } from '../../../../core/host/programs/process-files.ts';
import { CONTAINER_NAME, PROGRAM_NAME, UNIT_NAME } from '../../../../core/data/model/program.ts';
import { USER_NAME } from '../../../../core/host/waits/series.ts';
import type { SocketGroup } from '../../../../core/host/waits/socket-list.ts';
import { type ContainerNames, SHORT_ID } from '../host/container-names.ts';
import { readWord, targetOf } from '../host/files.ts';
import { uidOfFile } from '../services/owners.ts';
import { userName } from '../services/scan-host.ts';
import { isWaiting, type Labels, type OwnedGroup } from './peer-series.ts';

const { cgroupsMax, descriptorsMax, keptMs } = limits.connections;
/** Searches save up time, and spend this much of it on each file that they look at. Most of it is kept for sockets that wait. */
const MS_PER_FILE = 50;
const SAVED_MAX_MS = 60 * 60_000;
const KEPT_FOR_WAITS_MS = 58 * 60_000;
/** A call in the background costs as much as so many files. */
const CALL_FILES = 10;
const LINKS_AT_ONCE = 200;
const PROGRAMS_KEPT_MAX = 10_000;

const nothing = () => [];
const keyOf = ({ cgroup, uid, address, port }: SocketGroup): string => `${cgroup} ${uid} ${address} ${port}`;

/** The id of a control group is the inode of its directory in version 2. */
async function listCgroups(root: string): Promise<Map<number, OwnerCgroup | null>> {
  const mount = `${root}/sys/fs/cgroup`;
  const top = (await stat(`${mount}/unified`).catch(() => null)) === null ? mount : `${mount}/unified`;
  const found = new Map<number, OwnerCgroup | null>();
  const paths = [''];
  for (const path of paths) {
    const directory = await stat(top + path).catch(() => null);
    if (directory === null) continue;
    found.set(directory.ino, parseOwnerCgroup(`0::${path}`));
    // A directory has two links, and one more for each directory in it.
    const entries = directory.nlink === 2 ? [] : await readdir(top + path, { withFileTypes: true }).catch(nothing);
    for (const entry of entries)
      if (entry.isDirectory() && paths.length < cgroupsMax) paths.push(`${path}/${entry.name}`);
  }
  return found;
}

/** Returns the names of the programs by the inodes of their sockets. */
async function findPrograms(root: string, wanted: readonly SocketGroup[]) {
  const inodes = new Map(wanted.map(({ inode }) => [`socket:[${inode}]`, inode]));
  const uids = new Set(wanted.map(({ uid }) => uid));
  const names = new Map<number, string>();
  const pids = (await readdir(`${root}/proc`).catch(nothing)).filter((name) => /^\d+$/.test(name));
  let files = 0;
  let calls = 0;
  for (const pid of pids) {
    if (names.size === inodes.size || files++ >= descriptorsMax) break;
    const place = `${root}/proc/${pid}`;
    if (!uids.has(uidOfFile(place) ?? -1)) continue;
    calls++;
    for (const descriptor of await readdir(`${place}/fd`).catch(nothing)) {
      if (names.size === inodes.size || files++ >= descriptorsMax) break;
      const link = `${place}/fd/${descriptor}`;
      // A read in the background costs ten times as much, so only some are. They let the samples through.
      const inode = inodes.get(files % LINKS_AT_ONCE === 0 ? await readlink(link).catch(() => '') : targetOf(link));
      if (inode !== undefined) names.set(inode, readWord(`${place}/comm`));
    }
  }
  return { names, files: files + CALL_FILES * calls };
}

export function createSocketOwners(
  root: string,
  containers: ContainerNames,
): (groups: readonly SocketGroup[], now: Millis) => Promise<OwnedGroup[]> {
  let cgroups = new Map<number, OwnerCgroup | null>();
  const programs = new Map<string, { readonly name: string; seenAt: Millis }>();
  const users = new Map<number, Labels>();
  /** The searches so far have spent the time up to this moment. */
  let spentUntil = Number.NEGATIVE_INFINITY;

  const maySearch = (wanted: readonly SocketGroup[], now: Millis): boolean =>
    wanted.length > 0 && now - spentUntil >= (wanted.some(isWaiting) ? 0 : KEPT_FOR_WAITS_MS);

  function spend(files: number, now: Millis): void {
    spentUntil = Math.max(spentUntil, now - SAVED_MAX_MS) + MS_PER_FILE * files;
  }

  /** A scope, such as a login session, holds any programs. systemd itself opens the ports of a socket unit. */
  function placeOf({ cgroup }: SocketGroup, now: Millis): Labels | null {
    const { container = null, unit = '' } = cgroups.get(cgroup) ?? {};
    if (container === null) return unit.endsWith('.service') ? { [UNIT_NAME]: unit } : null;
    const named = container.id === '' ? null : containers.of(container.id, now);
    return named?.place ?? { [CONTAINER_NAME]: container.name || container.id.slice(0, SHORT_ID) };
  }

  async function learnCgroups(groups: readonly SocketGroup[], now: Millis): Promise<void> {
    const wanted = groups.filter(({ cgroup }) => cgroup !== 0 && !cgroups.has(cgroup));
    if (!maySearch(wanted, now)) return;
    cgroups = await listCgroups(root);
    spend(CALL_FILES * cgroups.size, now);
    // A socket outlives its control group, and the agent may not see all of them.
    for (const { cgroup } of groups) if (!cgroups.has(cgroup)) cgroups.set(cgroup, null);
  }

  async function learnPrograms(groups: readonly SocketGroup[], now: Millis): Promise<void> {
    for (const [key, { seenAt }] of programs) if (now - seenAt > keptMs) programs.delete(key);
    const isVisible = ({ uid }: SocketGroup) => [0, uid].includes(process.getuid?.() ?? -1);
    const wanted = groups.filter((one) => isVisible(one) && placeOf(one, now) === null && !programs.has(keyOf(one)));
    if (!maySearch(wanted, now) || programs.size > PROGRAMS_KEPT_MAX) return;
    const { names, files } = await findPrograms(root, wanted);
    spend(files, now);
    for (const group of wanted) {
      const name = names.get(group.inode);
      // A short connection may have ended meanwhile. One that waits and is not found belongs to a process that the agent cannot see.
      if (name || isWaiting(group)) programs.set(keyOf(group), { name: name ?? '', seenAt: now });
    }
  }

  function programOf(group: SocketGroup, now: Millis): Labels {
    const program = programs.get(keyOf(group));
    if (program !== undefined) program.seenAt = now;
    if (program?.name) return { [PROGRAM_NAME]: program.name };
    return cached(users, group.uid, () => ({ [USER_NAME]: userName(root, group.uid) }));
  }

  return async (groups, now) => {
    await learnCgroups(groups, now);
    await learnPrograms(groups, now);
    return groups.map((group) => ({ ...group, owner: placeOf(group, now) ?? programOf(group, now) }));
  };
}
