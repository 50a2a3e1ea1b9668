// A real Docker engine without a route to the outside. No other engine has to run, and one that does is not touched.
//
// The engine may not change the firewall, load modules, or set anything in the kernel but its own network. It gets no controller for memory,
// so containers have no memory limits and no memory figures.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Commands, createCommands, quoted } from './commands.ts';
import { checkRoot, GROUPS, mountedHierarchies, openSandbox, type Sandbox } from './sandbox.ts';

/** Its commands have the files of this host, and the network, the processes and the control groups of the engine. */
export interface DockerMachine extends Commands, Pick<Sandbox, 'pid' | 'directory' | 'stop'> {
  /** The path of the engine's socket. It works on this host and inside, where it is also /run/docker.sock. */
  readonly socket: string;
  /** Runs the client. @returns its stdout, without the last line break. @throws Error if it fails. */
  docker(...args: string[]): Promise<string>;
  /** Ends the engine in good order, and resolves when it answers again. */
  restart(): Promise<void>;
}

/** The only image. It has the commands of BusyBox, such as sh and httpd. */
export const IMAGE = 'localhost/busybox:test';
const CONTROLLERS = ['cpu', 'cpuacct', 'devices', 'freezer', 'pids'];

/**
 * runc reads the list of mounts, so the host's control groups must be unmounted, and not only covered. A host may have mounted several
 * controllers together, and then they can only be mounted so.
 */
const ENGINE = `
mounts=$(for path; do echo "$path $(findmnt -n -o FSTYPE,FS-OPTIONS -T "$path")"; done)
umount --recursive ${GROUPS}
mount -t sysfs sysfs /sys
mount -o remount,bind,ro /sys
mount -t tmpfs groups ${GROUPS}
while read -r path type options; do
  mkdir "$path"
  mount -t "$type" -o "$options" "$type" "$path"
done <<<"$mounts"
mount --bind /proc/sys/net /proc/sys/net
mount --rbind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys

mkdir /run/refused
ln -s /bin/false /run/refused/modprobe
PATH=/run/refused:$PATH
cat >containerd.toml <<END
version = 2
root = "$PWD/containerd"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
END
echo '{"deprecated-key-path": "/run/docker-key.json"}' >docker.json
containerd --config containerd.toml &
until [ -S /run/containerd/containerd.sock ]; do kill -0 $!; sleep 0.05; done
while "\${VEDETTE_DOCKERD:-dockerd}" --config-file docker.json --data-root "$PWD/docker" --containerd /run/containerd/containerd.sock \\
  --host unix:///run/docker.sock --host "unix://$PWD/docker.sock" --group root --iptables=false --ip-masq=false --oom-score-adjust 0; do :; done`;

/** The image has no libraries, so it needs the BusyBox of the package busybox-static. */
const MAKE_IMAGE = `
set -e
busybox=$(command -v ${quoted(process.env['VEDETTE_BUSYBOX'] ?? 'busybox')})
if ldd "$busybox" >/dev/null 2>&1; then echo "$busybox needs libraries. Install busybox-static" >&2; exit 1; fi
mkdir -p /run/image/bin /run/image/tmp
cd /run/image
cp "$busybox" bin/busybox
chroot . /bin/busybox sh -c 'for name in $(/bin/busybox --list); do [ -e /bin/$name ] || /bin/busybox ln -s busybox /bin/$name; done'
tar -c . | docker import --change 'ENV PATH=/bin' - ${IMAGE}`;

/** Resolves when the engine has its image. */
export async function startDocker(): Promise<DockerMachine> {
  checkRoot();
  if (!existsSync(join(GROUPS, 'devices')))
    throw new Error(`Docker needs control groups of version 1 here, and this host has no ${GROUPS}/devices`);
  const hierarchies = mountedHierarchies([...CONTROLLERS, 'unified']);
  const sandbox = await openSandbox({
    script: ENGINE,
    args: hierarchies,
    hierarchies,
    hidesOtherGroups: true,
  });
  const { pid, directory, stop } = sandbox;
  const socket = join(directory, 'docker.sock');
  const env = { DOCKER_HOST: `unix://${socket}`, DOCKER_CONFIG: join(directory, 'client') };
  const commands = createCommands(() => [`--target=${pid}`, '--all', `--wd=${directory}`], env);
  await sandbox.until('Docker answers', () => existsSync(socket) && commands.succeeds('docker version'));
  await sandbox.until('Docker has its image', () => commands.run(MAKE_IMAGE).then(() => true));
  const docker = async (...args: string[]) => (await commands.run(`docker ${args.map(quoted).join(' ')}`)).trimEnd();
  async function restart(): Promise<void> {
    await commands.run('pid=$(cat /run/docker.pid); kill $pid; while [ -e /proc/$pid ]; do sleep 0.1; done');
    await sandbox.until('Docker answers again', () => commands.succeeds('docker version'));
  }
  return { ...commands, pid, directory, socket, docker, restart, stop };
}
