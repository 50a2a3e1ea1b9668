// Finds containers among the cgroups of a host, by the names that container runtimes give to their cgroups.
//
//   /system.slice/docker-ID.scope            /docker/ID                       Docker
//   /machine.slice/libpod-ID.scope                                            Podman
//   /kubepods…/pod…/ID                       …/cri-containerd-ID.scope        Kubernetes
//   /k8s.io/ID                                                                Kubernetes without cgroups for pods
//   …/SLICE:PREFIX:ID                        /default/NAME                    containerd, and any runtime that mixes the two drivers
//   /lxc.payload.NAME, /lxc.payload/NAME     /lxc/NAME                        LXC, Incus
//   /machine.slice/machine-NAME.scope        /machine/NAME.libvirt-DRIVER     systemd-nspawn, virtual machines
//   /qemu.slice/NUMBER.scope                                                  virtual machines of Proxmox

/** The cgroup of a container. */
export interface ContainerCgroup {
  /** 64 hexadecimal digits; '' for runtimes that put the name there instead. */
  readonly id: string;
  readonly name: string;
  /** True for a container of a Kubernetes pod. In a pod, a container without a name only holds the pod's network. */
  readonly inPod: boolean;
}

const BY_ID = /^(?:.*[-:])?([0-9a-f]{64})(?:\.scope)?$/;
const IN_POD = /kubepods|\/k8s\.io\//;
/** Each is tried on the whole path. */
const BY_NAME = [
  /\/(?:lxc\.payload[./]|lxc\/)([^/]+)$/,
  /\/machine-([^/]+)\.scope$/,
  /\/systemd-nspawn@([^/]+)\.service$/,
  /\/([^/]+)\.libvirt-(?:lxc|qemu)$/,
  /\.slice:[^/:]+:([^/:]+)$/,
  /^\/(?:default|k8s\.io|moby)\/([^/]+)$/,
];

/**
 * @param path the path of a cgroup below the root of its hierarchy, e.g. `/docker/4f79…`.
 * @returns null if it does not belong to a container.
 */
export function parseContainerCgroup(path: string): ContainerCgroup | null {
  const last = path.slice(path.lastIndexOf('/') + 1);
  const id = BY_ID.exec(last)?.[1];
  // conmon, which watches over a container, has its own cgroup.
  if (id !== undefined) return last.includes('conmon') ? null : { id, name: '', inPod: IN_POD.test(path) };
  const guest = /\/qemu\.slice\/(\d+)\.scope$/.exec(path)?.[1];
  if (guest !== undefined) return { id: '', name: `qemu-${guest}`, inPod: false };
  const [name] = BY_NAME.flatMap((pattern) => pattern.exec(path)?.[1] ?? []);
  return name === undefined ? null : { id: '', name: unescapeUnit(name), inPod: false };
}

/** systemd writes `-` in a name as \x2d. */
const unescapeUnit = (name: string): string =>
  name.replace(/\\x([0-9a-f]{2})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));

/** Returns a number from a file with lines of `name number`, such as cpu.stat and memory.stat; NaN if the name is missing. */
export function parseStatValue(text: string, name: string): number {
  const at = text.startsWith(`${name} `) ? 0 : text.indexOf(`\n${name} `) + 1;
  if (at === 0 && !text.startsWith(`${name} `)) return Number.NaN;
  return Number.parseInt(text.slice(at + name.length + 1), 10);
}

/** Parses `POD_NAMESPACE_CONTAINER-ID.log`, the name that the kubelet gives to the log of a container. Long names leave only a part of the id. */
export function parseContainerLog(file: string): Record<'id' | 'pod' | 'namespace' | 'container', string> | null {
  const [, pod = '', namespace = '', container = '', id] =
    /^([^_]+)_([^_]+)_(.+)-([0-9a-f]{12,64})\.log$/.exec(file) ?? [];
  return id === undefined ? null : { id, pod, namespace, container };
}
