// A Debian with a real systemd, in a container of systemd-nspawn. Each machine writes to an overlay of its own, above the cached root.
// That overlay has 4 GiB and is in memory. So a machine cannot fill the host's disk, and removing its files takes no time.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { type Commands, createCommands, quoted } from './commands.ts';
import { debianRoot, type Release } from './debian-root.ts';
import { nodePackingArguments, packingArguments } from './program-files.ts';
import { mountedHierarchies, openSandbox, type Sandbox } from './sandbox.ts';

export interface SystemdOptions {
  readonly hostname?: string;
  /** Debian 12 has systemd 252 and Podman 4, and is the default. Debian 13 has systemd 257 and Podman 5. */
  readonly release?: Release;
  /** Further packages of Debian. */
  readonly packages?: readonly string[];
  /** True lets `apt-get install --reinstall` work without a network. */
  readonly keepsArchives?: boolean;
  /** Files, directories or sockets of this host, by their paths in the machine. They are read-only, but a socket takes connections. */
  readonly shared?: Readonly<Record<string, string>>;
  /** Units of the packages that must not start. */
  readonly masked?: readonly string[];
  /** Another machine, such as a Docker engine, whose addresses and ports it shares. */
  readonly networkOf?: Pick<Sandbox, 'pid'> | undefined;
}

export interface SystemdMachine extends Commands, Pick<Sandbox, 'pid' | 'stop'> {
  write(path: string, text: string): Promise<void>;
  /** Copies this program and Node.js into the machine, like an unpacked archive. Resolves to the path of the command. */
  copyProgram(): Promise<string>;
  /** Shuts down cleanly, and boots again with the same files and the same network. */
  reboot(): Promise<void>;
}

/** systemd-nspawn ends with 133 after a reboot. The network is the sandbox's; only if it is named may the machine change it. */
const BOOT = `
mount -t tmpfs -o size=4G,mode=755 disk "$PWD"
cd "$PWD"
mkdir changes work root
mount -t overlay -o "lowerdir=$1,upperdir=changes,workdir=work" overlay root
echo "$2" >root/etc/hostname
printf '127.0.0.1 localhost\\n127.0.1.1 %s\\n::1 localhost\\n' "$2" >root/etc/hosts
tr -d - </proc/sys/kernel/random/uuid >root/etc/machine-id
: >root/etc/resolv.conf
export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1
until "\${VEDETTE_SYSTEMD_NSPAWN:-systemd-nspawn}" --boot --directory=root --machine="$2" --network-namespace-path=/proc/1/ns/net \\
  --keep-unit --register=no --link-journal=no --resolv-conf=off --timezone=off --console=passive "\${@:3}"; do
  [ $? = 133 ]
done`;
const UNPACKED = '/root/vedette';

/** Finds the machine's process 1 among those of this host. */
function findSystemd({ name }: Sandbox): string | undefined {
  return readdirSync('/proc').find((pid) => {
    try {
      const isInside = readFileSync(`/proc/${pid}/cgroup`, 'utf8').includes(`/${name}/`);
      return isInside && /^Name:\tsystemd\n[^]*^NSpid:.*\t1$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
    } catch {
      // This is no process, or it has ended.
      return false;
    }
  });
}

/** Resolves when systemd has started its units. */
export async function bootSystemd(options: SystemdOptions = {}): Promise<SystemdMachine> {
  const { hostname = 'machine', release, packages = [], shared = {}, masked = [], networkOf } = options;
  const binds = Object.entries(shared).map(([inside, outside]) => `--bind-ro=${outside}:${inside}`);
  const root = await debianRoot(packages, release, options.keepsArchives);
  const sandbox = await openSandbox({
    script: BOOT,
    args: [root, hostname, ...binds, ...masked.map((unit) => `systemd.mask=${unit}`)],
    networkOf,
    hierarchies: mountedHierarchies(['.', 'systemd', 'unified']),
  });
  let systemd: string | undefined;
  const commands = createCommands(() => [`--target=${systemd}`, '--all']);
  const { run } = commands;

  async function untilBooted(): Promise<void> {
    const before = systemd;
    await sandbox.until(`${hostname} has booted`, async () => {
      systemd = findSystemd(sandbox);
      if (systemd === undefined || systemd === before) return false;
      return commands.succeeds('systemctl is-system-running --wait | grep -qxE "running|degraded"');
    });
  }

  async function copy(to: string, packing: readonly string[]): Promise<void> {
    const tar = spawn('tar', ['-c', ...packing], { stdio: ['ignore', 'pipe', 'inherit'] });
    const unpack = `mkdir -p ${to} && tar -x --no-same-owner -C ${to}`;
    const [[code]] = await Promise.all([once(tar, 'exit'), run(unpack, tar.stdout)]);
    if (code !== 0) throw new Error('tar could not read the program');
  }

  await untilBooted();
  return {
    ...commands,
    pid: sandbox.pid,
    stop: sandbox.stop,
    write: async (path, text) =>
      void (await run(`install -D -m 644 /dev/null ${quoted(path)} && cat >${quoted(path)}`, text)),
    async copyProgram() {
      await copy(UNPACKED, packingArguments());
      await copy(`${UNPACKED}/node`, nodePackingArguments());
      return `${UNPACKED}/bin/vedette`;
    },
    async reboot() {
      // The shutdown may end the command itself.
      await commands.succeeds('systemctl reboot');
      await untilBooted();
    },
  };
}
