// Tells which devices count toward the totals of a host without an agent. An agent asks `/sys`; here there are mostly just names.

const VIRTUAL_INTERFACE = new RegExp(
  [
    '^lo\\d*$|^Loopback|^isatap|^Teredo|^vEthernet|Hyper.V.Virtual|^_Total$',
    // Bonds, bridges and VLANs.
    '^(?:bond|team|lagg|br|vmbr|virbr|xenbr|lxcbr|lxdbr|docker|podman|cni|cbr|ovs|vlan|macv)|^\\w+\\.\\d+$',
    // The ports of containers and virtual machines.
    '^(?:veth|vnet|vif|tap|fwbr|fwln|fwpr|cali|cilium|lxc|eni|azv|gke|kube|weave|nodelocaldns|dummy|ifb)',
    '^(?:u?tun|wg|tailscale|zt|flannel|vxlan|gene?v|gre|erspan|sit|ip6|ip_vti|ppp)',
  ].join('|'),
);
const STACKED_DISK = /^(?:dm-|md|bcache|drbd|zd|loop|ram|zram|fd|sr)\d|^nvme\d+c\d+n|^_Total$/;

/** @param isStacked true if the exporter says that the interface is on top of another one. */
export function countedInterfaces(names: readonly string[], isStacked: (name: string) => boolean): string[] {
  const named = names.filter((name) => !VIRTUAL_INTERFACE.test(name));
  // The only interface of a container is a virtual one.
  const choices = [named.filter((name) => !isStacked(name)), named, names.filter((name) => name !== 'lo')];
  return choices.find(({ length }) => length > 0) ?? [];
}

export function countedDisks(names: readonly string[]): string[] {
  const all = new Set(names);
  const isPartition = (name: string) => all.has(/^(.*\d)p\d+$/.exec(name)?.[1] ?? /^(\D+)\d+$/.exec(name)?.[1] ?? '');
  const counted = names.filter((name) => !STACKED_DISK.test(name) && !isPartition(name));
  return counted.length > 0 ? counted : [...names];
}

/** Images are always full. */
const IMAGE_TYPES: ReadonlySet<string> = new Set(['squashfs', 'erofs', 'iso9660', 'udf', 'cramfs', 'CDFS', 'UDF']);
const MOUNT_WITHOUT_DATA =
  /^\/(?:dev|proc|sys|snap)(?:\/|$)|^\/run\/.|^\/var\/lib\/(?:docker|containerd|containers|kubelet)\/.*\/|^HarddiskVolume|^_Total$/;

/** False for images, the mounts of containers, and the hidden partitions of Windows. */
export const holdsData = (mountpoint: string, type: string): boolean =>
  !IMAGE_TYPES.has(type) &&
  (/^\/dev\/shm$|^\/run\/media\//.test(mountpoint) || !MOUNT_WITHOUT_DATA.test(mountpoint)) &&
  (type !== 'overlay' || mountpoint === '/');

/** The devices that count for an agent of release 0.1.0, which reports no totals. Selectors can only have globs. */
export const OLD_INTERFACES: readonly string[] = ['e*', 'wl*', 'ww*', 'ib*', 'p?p*', 'venet*'];
export const OLD_DISKS: readonly string[] = ['sd*', 'vd*', 'xvd*', 'hd*', 'nvme*', 'mmcblk*', 'rbd*', 'dasd*'];
