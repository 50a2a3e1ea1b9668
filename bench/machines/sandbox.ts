// Runs a shell script as root in namespaces of its own, and removes all that it leaves. systemd.ts, docker.ts and network.ts build on this.
//
//   this process ──stdin──▶ keeper ─▶ unshare ─▶ process 1 of the namespaces ─▶ the script
//
// Invariants
//   1. The network has only a loopback, or is that of another sandbox. Mounts are private, and /run is empty.
//   2. The script writes only to its directory, and makes control groups only below its own folders.
//   3. Process 1 ends when its stdin closes, so also when this process gets SIGKILL. The kernel then ends all processes inside, and the keeper
//      removes the directory and the control groups. It has its own session, so a signal to our process group misses it.
//   4. If the keeper was killed, too, the next sandbox removes them.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { until } from '../../scenarios/engine/live/until.ts';

export interface Sandbox {
  /** The name of its directory and of its control groups. */
  readonly name: string;
  readonly directory: string;
  /** Process 1 of the namespaces, as this process sees it. */
  readonly pid: number;
  /** @throws Error with the script's output, if the script ends or the condition is not met in time. */
  until(what: string, condition: () => boolean | Promise<boolean>): Promise<void>;
  /** Ends all processes at once, as a power cut does. Resolves when everything is removed. */
  stop(): Promise<void>;
}

export interface SandboxOptions {
  /** For bash, which stops at the first error. It starts in the directory. */
  readonly script: string;
  readonly args?: readonly string[];
  /** The hierarchies of control groups in which it gets a folder, from `mountedHierarchies`. */
  readonly hierarchies?: readonly string[];
  /** If true, the script sees its folders as the roots of the hierarchies. */
  readonly hidesOtherGroups?: boolean;
  /** Another sandbox, whose network it shares. */
  readonly networkOf?: Pick<Sandbox, 'pid'> | undefined;
}

export const GROUPS = '/sys/fs/cgroup';
const PREFIX = 'vedette-machine-';
const WAIT_MS = 120_000;
const OUTPUT_MAX = 8_000;

/** A group is busy for a moment after its last process has ended. */
const REMOVE = `
remove() {
  for path; do
    case $path in
      ${GROUPS}/*) for _ in {1..100}; do [ ! -d "$path" ] || find "$path" -depth -type d -delete 2>/dev/null && break; sleep 0.1; done ;;
      *) rm -rf --one-file-system "$path" ;;
    esac
  done
}`;

/** Its arguments are the directory and the groups, then --, then the command. */
const KEEPER = `${REMOVE}
trap '' PIPE
own=()
while [ "$1" != -- ]; do own+=("$1"); shift; done
(
  trap - PIPE
  for group in "\${own[@]:1}"; do mkdir "$group" && echo $BASHPID >"$group/cgroup.procs" || exit; done
  cd "\${own[0]}" && exec "\${@:2}"
)
remove "\${own[@]}"`;

/** /proc is still the host's in the first line, so it has the id that the host knows. */
const FIRST_PROCESS = `
read -r pid _ </proc/self/stat
mount -t proc proc /proc
mount -t tmpfs -o mode=755 run /run
ip link set lo up
echo "$pid" >&3
exec 3>&-
cat <&0 >/dev/null &
bash -eu -o pipefail -c "$0" script "$@" &
wait -n`;

export function checkRoot(): void {
  if (process.getuid?.() !== 0)
    throw new Error('systemd and Docker run in namespaces, which only root may create. Run this again with sudo');
}

/** Names a directory after this process, so that `removeLeftovers` can tell when nobody needs it. */
const ownDirectory = (parent: string): string => mkdtempSync(join(parent, `${PREFIX}${process.pid}-`));

/** Removes the directories and control groups in these places whose process is gone. */
function removeLeftovers(places: readonly string[]): void {
  const isLeft = (name: string) => {
    const [, pid] = new RegExp(`^${PREFIX}(\\d+)-\\w{6}$`).exec(name) ?? [];
    return pid !== undefined && !existsSync(`/proc/${pid}`);
  };
  const paths = places.flatMap((place) =>
    readdirSync(place)
      .filter(isLeft)
      .map((name) => join(place, name)),
  );
  if (paths.length > 0) spawnSync('bash', ['-c', `${REMOVE}\nremove "$@"`, 'remove', ...paths]);
}

/** The paths of those that this host has. Several names may be links to one hierarchy. */
export function mountedHierarchies(names: readonly string[]): string[] {
  const paths = names.map((name) => join(GROUPS, name)).filter((path) => existsSync(join(path, 'cgroup.procs')));
  return [...new Set(paths.map((path) => realpathSync(path)))];
}

export async function openSandbox(options: SandboxOptions): Promise<Sandbox> {
  checkRoot();
  removeLeftovers([tmpdir(), ...mountedHierarchies(['.', ...readdirSync(GROUPS)])]);
  const directory = ownDirectory(tmpdir());
  const name = basename(directory);
  const groups = (options.hierarchies ?? []).map((path) => join(path, name));
  const namespaces = ['--mount', '--pid', '--uts', '--ipc', ...(options.hidesOtherGroups ? ['--cgroup'] : [])];
  const { networkOf } = options;
  const network = networkOf ? ['nsenter', `--target=${networkOf.pid}`, '--net', 'unshare'] : ['unshare', '--net'];
  const unshare = [...network, ...namespaces, '--propagation=private', '--fork', '--kill-child'];
  const command = [...unshare, 'bash', '-ec', FIRST_PROCESS, options.script, ...(options.args ?? [])];
  const keeper = spawn('bash', ['-c', KEEPER, 'keeper', directory, ...groups, '--', ...command], {
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
    env: { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin:/sbin` },
    detached: true,
  });
  let output = '';
  let pid = 0;
  for (const stream of [keeper.stdout, keeper.stderr])
    stream.on('data', (text: Buffer) => (output = (output + text.toString()).slice(-OUTPUT_MAX)));
  keeper.stdio[3]?.on('data', (text: Buffer) => (pid = Number(text.toString())));
  const ended = new Promise((resolve) => keeper.once('close', resolve));

  async function stop(): Promise<void> {
    keeper.stdin.destroy();
    await ended;
  }

  async function untilOrStop(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    const isMet = async () => {
      if (await condition()) return true;
      if (keeper.exitCode !== null) throw new Error(`the script has ended while waiting for this: ${what}`);
      return false;
    };
    try {
      await until(what, isMet, WAIT_MS);
    } catch (error) {
      await stop();
      throw new Error(`${(error as Error).message}\n${output}`, { cause: error });
    }
  }

  await untilOrStop('the namespaces exist', () => pid > 0);
  return { name, directory, pid, until: untilOrStop, stop };
}
