// A real Podman with its service and one image. Its containers have the network of their machine.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../scenarios/engine/live/until.ts';
import { quoted } from './commands.ts';
import { type DockerMachine, IMAGE } from './docker.ts';
import { bootSystemd, type SystemdMachine, type SystemdOptions } from './systemd.ts';

const PODMAN = process.env['VEDETTE_PODMAN'] ?? 'podman';

/** Podman keeps a cache in /var/lib, wherever its storage is. Only these namespaces see the mount. */
const SET_UP = `
set -e
mount -t tmpfs lib /var/lib
cat >podman.conf <<END
[containers]
netns = "host"
log_driver = "k8s-file"
default_ulimits = []
default_sysctls = []
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
lock_type = "file"
[network]
network_config_dir = "$PWD/networks"
END
printf '[storage]\\ndriver = "vfs"\\ngraphroot = "%s"\\nrunroot = "/run/containers"\\n' "$PWD/podman" >storage.conf`;

/** Runs this host's Podman in the namespaces of a Docker machine, which ends it. */
export async function startPodman(machine: DockerMachine) {
  const { directory } = machine;
  const pathOf = (file: string) => quoted(join(directory, file));
  const podman = `env -u DOCKER_CONFIG CONTAINERS_CONF=${pathOf('podman.conf')} CONTAINERS_STORAGE_CONF=${pathOf('storage.conf')} ${quoted(PODMAN)}`;
  const socket = join(directory, 'podman.sock');
  await machine.run(SET_UP);
  await machine.run(`tar -C /run/image -c . | ${podman} import --quiet --change 'ENV PATH=/bin' - ${IMAGE}`);
  machine.start(`${podman} system service --time=0 unix://${quoted(socket)} >podman.log 2>&1`);
  await until('Podman listens', () => existsSync(socket), 60_000);
  return { socket, podman: (...args: string[]) => machine.run(`${podman} ${args.map(quoted).join(' ')}`) };
}

/**
 * The machine's files are an overlay, which cannot carry another one. It may not change /proc/sys, as a bridge would need, and its control
 * groups may have no controllers. Its units have no keyrings.
 */
const SET_UP_INSIDE = `
set -e
printf '[storage]\\ndriver = "vfs"\\ngraphroot = "/var/lib/containers/storage"\\nrunroot = "/run/containers/storage"\\n' >/etc/containers/storage.conf
printf '[containers]\\nnetns = "host"\\npids_limit = 0\\nkeyring = false\\n' >/etc/containers/containers.conf
mkdir -p /run/image/bin /run/image/tmp
cp /usr/bin/busybox /run/image/bin
chroot /run/image /bin/busybox --install -s /bin
tar -C /run/image -c . | podman import --quiet --change 'ENV PATH=/bin' - ${IMAGE}
systemctl enable --now podman.socket`;

/** Boots a Debian 13 whose own Podman 5 runs under its systemd. */
export async function bootPodman(options: Omit<SystemdOptions, 'release'> = {}): Promise<SystemdMachine> {
  const packages = ['podman', 'crun', 'busybox-static', ...(options.packages ?? [])];
  const machine = await bootSystemd({ ...options, release: 13, packages });
  try {
    await machine.run(SET_UP_INSIDE);
    return machine;
  } catch (error) {
    await machine.stop();
    throw error;
  }
}
