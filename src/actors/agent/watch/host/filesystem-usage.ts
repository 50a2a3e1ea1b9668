// Reads the usage of the file systems that hold data. A sample has the latest results.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import {
  filesystemsAmong,
  filesystemsBelow,
  forcedReadOnlyTest,
  type ListedMount,
  type Mount,
  parseMounts,
  readOnlyTest,
} from '../../../../core/data/linux/mounts.ts';
import { DENIED, type IsolatedRead, MISSING } from '../../../base/stores/disk/isolated-reads.ts';
import { type Ext4State, watchExt4Errors } from './ext4-errors.ts';
import { readText } from './files.ts';
import { readEvery, SLOW_MS } from './less-often.ts';
import { type PathReading, watchPaths } from './path-watch.ts';

export interface FilesystemUsage {
  readonly mount: Mount;
  readonly usedBytes: number;
  readonly freeBytes: number;
  /** Reserved for the superuser. */
  readonly reservedBytes: number;
}

export interface Filesystem extends FilesystemUsage {
  /** Null if the file system has no fixed number. */
  readonly inodes: { readonly used: number; readonly free: number } | null;
  readonly isReadOnly: boolean;
  /** Null unless it is on a disk. */
  readonly isForcedReadOnly: boolean | null;
  /** True if it has had an error, and still takes writes. Missing unless its disk has a count of errors above 0. */
  readonly isDamaged?: boolean;
  /** True if it hangs or fails. Its numbers are NaN then. */
  readonly isUnreadable: boolean;
}

interface Watched extends Pick<Filesystem, 'mount' | 'isReadOnly' | 'isForcedReadOnly'> {
  readonly key: string;
  readonly listed: ListedMount;
  /** A character for each byte. */
  readonly path: string;
}

const { filesystemsMax } = limits.agent;
const asText = (bytes: string): string => Buffer.from(bytes, 'latin1').toString();

/**
 * @param isHostRoot true if the host's / is mounted at `root`. The file systems are then those of process 1.
 * @param report takes the reason why some are not measured, or ''. @returns a function that takes the monotonic time.
 */
export function watchFilesystems(
  root: string,
  isHostRoot: boolean,
  readSizes: IsolatedRead,
  report: (problem: string) => void,
): (now: Millis) => readonly Filesystem[] {
  const mountsOf = (process: string) =>
    readText(`${root}/proc/${process}/mountinfo`, 'latin1') || readText(`${root}/proc/${process}/mounts`, 'latin1');
  const readPaths = watchPaths(readSizes);
  const ext4StateOf = watchExt4Errors(root);
  let listed = { own: '', ofInit: '', watched: [] as readonly Watched[], surplus: 0, hidden: [] as readonly string[] };
  /** Parsed readings. Most stay the same for many samples. */
  const parsed = new WeakMap<Watched, PathReading & { readonly filesystem: Filesystem | null }>();

  const list = readEvery(SLOW_MS, () => {
    const [own, ofInit] = [mountsOf('self'), mountsOf('1')];
    if (own === listed.own && ofInit === listed.ofInit) return listed;
    const ofHost = parseMounts(ofInit);
    const all = isHostRoot
      ? filesystemsBelow(Buffer.from(root).toString('latin1'), parseMounts(own), ofHost)
      : filesystemsAmong(parseMounts(own)).map((mounts) => ({ mounts, path: mounts[0]?.mountpoint ?? null }));
    const found = all.flatMap(({ mounts, path }) => (path === null ? [] : { mounts, path }));
    const hidden = all.flatMap(({ mounts, path }) =>
      path === null ? JSON.stringify(asText(mounts[0]?.mountpoint ?? '')) : [],
    );
    const [isReadOnly, isForcedReadOnly] = [readOnlyTest(ofHost), forcedReadOnlyTest(ofHost)];
    const watched = found.slice(0, filesystemsMax).flatMap(({ mounts, path }) =>
      mounts.slice(0, 1).map((first) => ({
        key: `${first.filesystem} ${path}`,
        listed: first,
        path,
        mount: { device: asText(first.device), mountpoint: asText(first.mountpoint), type: asText(first.type) },
        isReadOnly: isReadOnly(mounts),
        isForcedReadOnly: isForcedReadOnly(first),
      })),
    );
    listed = { own, ofInit, watched, surplus: found.length - watched.length, hidden };
    return listed;
  });

  return (now) => {
    const { watched, surplus, hidden } = list(now);
    const denied: string[] = [];
    const filesystems = readPaths(watched, now).flatMap(({ word, hangs }, at) => {
      const each = watched[at] as Watched;
      if (word === DENIED) denied.push(JSON.stringify(each.mount.mountpoint));
      let last = parsed.get(each);
      if (last?.word !== word || last.hangs !== hangs) {
        last = { word, hangs, filesystem: filesystemOf(each, word, hangs) };
        parsed.set(each, last);
      }
      return last.filesystem === null ? [] : withErrors(last.filesystem, ext4StateOf(now, each.listed));
    });
    const problems = [
      ...(surplus > 0 ? [`${surplus} are left out, because the limit is ${filesystemsMax}`] : []),
      ...(denied.length > 0
        ? [`the agent's user may not enter the directories above ${denied.slice(0, 5).join(', ')}`]
        : []),
      ...(hidden.length > 0
        ? [
            `--host-root lacks the host's mounts at ${hidden.slice(0, 5).join(', ')}. Mount it with rslave, or with mountPropagation: HostToContainer`,
          ]
        : []),
    ];
    report(problems.join('; '));
    return filesystems;
  };
}

function withErrors(filesystem: Filesystem, state: Ext4State | null): Filesystem {
  if (state === null) return filesystem;
  const refusesWrites = state === 'read-only' && { isReadOnly: true, isForcedReadOnly: true };
  return { ...filesystem, ...refusesWrites, isDamaged: state === 'damaged' && filesystem.isForcedReadOnly !== true };
}

/** Null for one that has not answered yet, that the agent cannot reach, or that has no size. */
function filesystemOf(
  { mount, isReadOnly, isForcedReadOnly }: Watched,
  word: string | null,
  hangs: boolean,
): Filesystem | null {
  if (!hangs && (word === null || word === DENIED || word === MISSING)) return null;
  const numbers = word === null || word === '' ? [] : word.split(',').map(Number);
  const [size = Number.NaN, blocks = Number.NaN, free = Number.NaN, available = Number.NaN] = hangs ? [] : numbers;
  const [inodes = 0, freeInodes = 0] = numbers.slice(4);
  if (blocks === 0) return null;
  // Network and FUSE file systems may claim more free space than they have in all.
  const unused = Math.min(blocks, Math.max(0, free));
  const usable = Math.min(unused, Math.max(0, available));
  const unusedInodes = hangs ? Number.NaN : freeInodes;
  return {
    mount,
    usedBytes: (blocks - unused) * size,
    freeBytes: usable * size,
    reservedBytes: (unused - usable) * size,
    inodes:
      inodes > 0 && freeInodes >= 0 && freeInodes <= inodes
        ? { used: inodes - unusedInodes, free: unusedInodes }
        : null,
    isReadOnly,
    isForcedReadOnly,
    isUnreadable: Number.isNaN(blocks),
  };
}
