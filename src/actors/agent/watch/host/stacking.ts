// Decides from /sys which devices count toward the traffic of the whole host: those at which a byte enters or leaves it. The devices that are
// stacked on them see the same bytes again. Names say nothing, because users choose them.
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { namesIn, readNumber, readText, readWord, targetOf } from './files.ts';

/** Returns the result of the first rule that finds something. */
function firstOf(...rules: readonly (() => readonly string[])[]): readonly string[] {
  for (const rule of rules) {
    const found = rule();
    if (found.length > 0) return found;
  }
  return [];
}

/** @param virtual the directory in which the kernel puts the devices of this class that have no hardware. */
const isHardware = (path: string, virtual: string): boolean =>
  existsSync(`${path}/device`) ||
  (existsSync(path) && existsSync(virtual) && !existsSync(join(virtual, basename(path))));

// Values of `type` and `flags`, from if_arp.h and if.h of Linux.
const [ETHERNET, LOOPBACK, WIFI_MONITOR] = [1, 772, 803];
const NO_ARP = 0x80;

/** @param names the interfaces that have carried traffic. */
export function countedInterfaces(root: string, names: readonly string[]): readonly string[] {
  const path = (name: string) => `${root}/sys/class/net/${name}`;
  const typeOf = (name: string) => readNumber(`${path(name)}/type`) || (name === 'lo' ? LOOPBACK : ETHERNET);
  const lowerOf = (name: string) =>
    namesIn(path(name)).flatMap((entry) => (entry.startsWith('lower_') ? [entry.slice('lower_'.length)] : []));

  /** True for the host's end of a guest's card (Xen, or SR-IOV in switchdev mode), and for a copy of a radio's traffic. */
  const isMirror = (name: string) =>
    /\/vif-\d+-\d+\//.test(targetOf(path(name))) ||
    /^(?:c\d+)?pf\d+/.test(readWord(`${path(name)}/phys_port_name`)) ||
    typeOf(name) === WIFI_MONITOR;

  function cards(): readonly string[] {
    const found = names.filter((name) => isHardware(path(name), `${root}/sys/devices/virtual/net`) && !isMirror(name));
    // A card on top of another one includes its traffic: that of Hyper-V or virtio includes the SR-IOV function that speeds it up.
    const covered = new Set(found.flatMap(lowerOf));
    return found.filter((name) => !covered.has(name));
  }

  // A container has no card. Its traffic passes a veth or a macvlan, which looks like a card with nothing beneath it.
  const lowest = () => names.filter((name) => typeOf(name) !== LOOPBACK && lowerOf(name).length === 0);
  const isCable = (name: string) =>
    typeOf(name) === ETHERNET &&
    (Number(readWord(`${path(name)}/flags`)) & NO_ARP) === 0 &&
    !existsSync(`${path(name)}/tun_flags`) &&
    !/^DEVTYPE=(?:bond|bridge|geneve|vxlan)$/m.test(readText(`${path(name)}/uevent`));
  const isPort = (name: string) => existsSync(`${path(name)}/master`);
  const indexOf = (name: string) => readNumber(`${path(name)}/ifindex`);
  const oldest = (found: string[]) => found.sort((a, b) => indexOf(a) - indexOf(b)).slice(0, 1);

  return firstOf(
    cards,
    // The ports of its bridges lead to the containers within it, …
    () => lowest().filter((name) => isCable(name) && !isPort(name)),
    // … except for the one that it had from its start.
    () => oldest(lowest().filter(isCable)),
    () => oldest(lowest()),
  );
}

/** In /sys, `cciss/c0d0` is `cciss!c0d0`. Partitions are not there. */
export const diskPath = (root: string, name: string): string => `${root}/sys/block/${name.replaceAll('/', '!')}`;

/** @param names the whole devices that have been used. */
export function countedDisks(root: string, names: readonly string[]): readonly string[] {
  const path = (name: string) => diskPath(root, name);
  const lowest = names.filter((name) => namesIn(`${path(name)}/slaves`).length === 0);
  // NVMe's multipath has a hidden device for each path, and one for all of them, which old kernels do not count for.
  const paths = lowest.filter((name) => readWord(`${path(name)}/hidden`) === '1');
  const joinsPaths = (name: string) =>
    paths.length > 0 && (targetOf(path(name)).includes('/nvme-subsystem/') || existsSync(`${path(name)}/multipath`));
  return firstOf(
    () =>
      lowest.filter(
        (name) =>
          paths.includes(name) || (isHardware(path(name), `${root}/sys/devices/virtual/block`) && !joinsPaths(name)),
      ),
    // A host without disks may have network block devices.
    () => lowest,
  );
}
