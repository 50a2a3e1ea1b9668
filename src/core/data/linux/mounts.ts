// Finds the file systems that hold data among the mounts of a host. Both /proc/PID/mountinfo and /proc/PID/mounts can be read (proc(5)).
import { cached } from '../../base/cached.ts';

export interface Mount {
  readonly device: string;
  readonly mountpoint: string;
  readonly type: string;
}

export interface ListedMount extends Mount {
  /** The ids of the mount and of the one that it is attached to; '' without mountinfo. */
  readonly id: string;
  readonly parent: string;
  /** The same for all mounts of a file system: bind mounts, and the subvolumes of btrfs. */
  readonly filesystem: string;
  /** True if nothing can be written through this mount. */
  readonly isReadOnly: boolean;
  /** True if nothing can be written through any mount. */
  readonly isReadOnlyEverywhere: boolean;
  /** True if the file system refuses writes, though it was mounted for them. */
  readonly isForcedReadOnly: boolean;
}

/** ext4 says `emergency_ro` when an error has made it read-only. */
const saysReadOnly = (options = ''): boolean => /(?:^|,)(?:emergency_)?ro(?:,|$)/.test(options);
const saysEmergency = (options = ''): boolean => options.split(',').includes('emergency_ro');

/** Decodes special characters, such as \040 for a space. */
const unescaped = (text = ''): string =>
  text.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));

function parseMount(line: string): ListedMount {
  const fields = line.split(' ');
  const dash = fields.indexOf('-', 6);
  if (dash < 0) {
    const [device = '', mountpoint, type = '', options] = fields;
    // Without device numbers, only a path or a dataset identifies a file system. Every tmpfs is called `tmpfs`.
    const filesystem = device.includes('/') || type === 'zfs' ? device : `${device} ${mountpoint}`;
    const isReadOnly = saysReadOnly(options);
    const names = { device: unescaped(device), mountpoint: unescaped(mountpoint), type };
    const flags = { isReadOnly, isReadOnlyEverywhere: isReadOnly, isForcedReadOnly: saysEmergency(options) };
    return { ...names, ...flags, id: '', parent: '', filesystem };
  }
  const [id = '', parent = '', number, , mountpoint, options] = fields;
  const [type = '', device, sharedOptions] = fields.slice(dash + 1);
  const isReadOnlyEverywhere = saysReadOnly(sharedOptions);
  return {
    ...{ device: unescaped(device), mountpoint: unescaped(mountpoint), type, id, parent },
    // The exports of an NFS server may share a number, and have their own quotas.
    filesystem: type.startsWith('nfs') ? `${number} ${device}` : `${number}`,
    isReadOnly: isReadOnlyEverywhere || saysReadOnly(options),
    isReadOnlyEverywhere,
    // `mount -o remount,ro` marks the mount, too. After an error, the kernel marks only the file system.
    isForcedReadOnly: saysEmergency(sharedOptions) || (isReadOnlyEverywhere && !saysReadOnly(options)),
  };
}

export const parseMounts = (text: string): ListedMount[] =>
  text
    .split('\n')
    .map(parseMount)
    .filter(({ mountpoint, type }) => mountpoint.startsWith('/') && type !== '');

/** Views of the kernel, and images, which are always full. Other such types have the size 0, and are left out for that. */
const WITHOUT_DATA = new Set([
  ...['autofs', 'binfmt_misc', 'bpf', 'cgroup', 'cgroup2', 'configfs', 'debugfs', 'devpts', 'devtmpfs', 'efivarfs'],
  ...['fusectl', 'hugetlbfs', 'mqueue', 'nfsd', 'nsfs', 'proc', 'pstore', 'ramfs', 'rootfs', 'rpc_pipefs'],
  ...['securityfs', 'selinuxfs', 'sysfs', 'tracefs', 'fuse.lxcfs', 'fuse.gvfsd-fuse', 'fuse.portal'],
  ...['cramfs', 'erofs', 'iso9660', 'squashfs', 'fuse.snapfuse', 'fuse.squashfuse'],
]);
const OVERLAYS = new Set(['overlay', 'aufs', 'fuse.fuse-overlayfs', 'fuse-overlayfs']);

/** Mounts that come and go with containers and snapshots. Volumes are not among them. */
const PASSING = [
  /\/[0-9a-f]{64}(?:-init)?(?:\/(?!_data$|globalmount$)|$)/,
  /\/(?:zfs\/graph|\.zfs\/snapshot|volume-subpaths|io\.containerd\.[^/]+)\//,
  /^\/var\/lib\/(?:docker|containers\/storage)\/(?!volumes\/)[^/]+\//,
  /^\/(?:var\/)?run\/(?:containerd|containers|crio|docker|k3s)\//,
  /^\/etc\/(?:hostname|hosts|resolv\.conf)$/,
  /^\/(?:proc|sys)\//,
];
/** In these places, a tmpfs belongs to a container, a login or a service's sandbox. */
const PASSING_TMPFS =
  /^\/dev(?!\/shm$)(?:\/|$)|^\/run\/(?:credentials|netns|snapd|systemd|user)(?:\/|$)|\/pods\/[^/]+\/volumes\/|^\/var\/(?:lib\/(?:incus|kubelet|lxc|lxd)|snap\/lxd)\//;

function holdsData({ type, mountpoint }: Mount): boolean {
  if (WITHOUT_DATA.has(type)) return false;
  // An overlay keeps its data in another file system, which only an agent in a container cannot see.
  if (mountpoint === '/') return true;
  if (OVERLAYS.has(type) || (type === 'tmpfs' && PASSING_TMPFS.test(mountpoint))) return false;
  return !PASSING.some((pattern) => pattern.test(mountpoint));
}

/** Returns a test whether a later mount lies on a mount, or on a directory above it. Its path then leads into another file system. */
function coveredIn(mounts: readonly ListedMount[]): (mount: ListedMount, position: number) => boolean {
  const lastAt = new Map(mounts.map(({ mountpoint }, position) => [mountpoint, position]));
  const byId = new Map(mounts.map((mount) => [mount.id, mount]));
  const beneath = new Set(
    mounts
      .filter((top) => byId.get(top.parent)?.mountpoint === top.mountpoint && top.parent !== top.id)
      .map(({ parent }) => parent),
  );
  return (mount, position) => {
    if (beneath.has(mount.id)) return true;
    // A mount that was moved is listed before those that it is attached to.
    const ancestors = new Set<ListedMount | undefined>();
    for (let next = mount; next.id !== '' && !ancestors.has(next); next = byId.get(next.parent) ?? next)
      ancestors.add(next);
    let path = mount.mountpoint;
    do {
      const last = lastAt.get(path) ?? position;
      if (last > position && !ancestors.has(mounts[last])) return true;
      path = path.slice(0, path.lastIndexOf('/'));
    } while (path !== '');
    return false;
  };
}

/** Returns the mounts of each file system that holds data and can be reached. The root, or else its oldest mount, is first. */
export function filesystemsAmong(mounts: readonly ListedMount[]): ListedMount[][] {
  const isCovered = coveredIn(mounts);
  const groups = new Map<string, ListedMount[]>();
  mounts.forEach((mount, position) => {
    if (!holdsData(mount) || isCovered(mount, position)) return;
    const group = cached(groups, mount.filesystem, () => []);
    if (mount.mountpoint === '/') group.unshift(mount);
    else group.push(mount);
  });
  return [...groups.values()];
}

/** The mount point under which the file system of a path is reported. @param path has no symbolic links. */
export function mountpointOf(path: string, mounts: readonly ListedMount[]): string | undefined {
  const above = mounts.filter(({ mountpoint }) => mountpoint === '/' || `${path}/`.startsWith(`${mountpoint}/`));
  const own = above.sort((a, b) => a.mountpoint.length - b.mountpoint.length).at(-1);
  return filesystemsAmong(mounts).find(([first]) => first?.filesystem === own?.filesystem)?.[0]?.mountpoint;
}

/** The volumes of pods. They move between nodes, only root can reach them, and the kubelet reports their sizes. */
const OF_KUBELET = /\/pods\/[^/]+\/volumes\/kubernetes\.io~|\/plugins\/kubernetes\.io\//;

/**
 * Returns the file systems of the host, for a process that has the host's / mounted at `root`. A file system has no path if the process does
 * not have its mount. The mount point would then lead into another file system.
 */
export function filesystemsBelow(root: string, own: readonly ListedMount[], ofInit: readonly ListedMount[]) {
  const isCovered = coveredIn(own);
  const visible = new Map(
    own.flatMap((mount, at) => (isCovered(mount, at) ? [] : [[mount.mountpoint, mount.filesystem]])),
  );
  const pathOf = ({ mountpoint }: Mount) => (mountpoint === '/' ? root || '/' : root + mountpoint);
  return filesystemsAmong(ofInit.filter(({ mountpoint }) => !OF_KUBELET.test(mountpoint))).map((mounts) => {
    const reachable = mounts.find((mount) => visible.get(pathOf(mount)) === mount.filesystem);
    return { mounts, path: reachable === undefined ? null : pathOf(reachable) };
  });
}

/**
 * Returns a test whether the host cannot write to a file system. A service's own view does not tell: systemd's sandbox makes all its mounts
 * read-only. @param ofInit the mounts of process 1; none if they are hidden.
 */
export function readOnlyTest(ofInit: readonly ListedMount[]): (mounts: readonly ListedMount[]) => boolean {
  const known = new Set(ofInit.map(({ filesystem }) => filesystem));
  const writable = new Set(ofInit.flatMap(({ filesystem, isReadOnly }) => (isReadOnly ? [] : [filesystem])));
  return (mounts) =>
    mounts.every(({ filesystem, isReadOnly, isReadOnlyEverywhere }) =>
      known.size === 0 ? isReadOnlyEverywhere : isReadOnly && !writable.has(filesystem),
    );
}

/**
 * Returns a test whether the kernel has made a file system read-only, as it does after an error. The host's oldest mount tells, because bind
 * mounts keep their own flags. Null for one without a disk: there the same flags may mean a setting, such as `readonly` of ZFS.
 */
export function forcedReadOnlyTest(ofInit: readonly ListedMount[]): (mount: ListedMount) => boolean | null {
  const oldest = new Map(ofInit.toReversed().map((mount) => [mount.filesystem, mount]));
  return (mount) => (isDisk(mount.device) ? (oldest.get(mount.filesystem) ?? mount).isForcedReadOnly : null);
}

/** Any file system of FUSE may call its device `/dev/fuse`. */
export const isDisk = (device: string): boolean => device.startsWith('/dev/') && device !== '/dev/fuse';
