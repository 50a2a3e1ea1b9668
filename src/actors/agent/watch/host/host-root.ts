// For an agent in a container that has the host's / mounted at a directory (--host-root). All readers take /proc and /sys from there.
import { existsSync, realpathSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { describeError, invalidArgument } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { parseMounts } from '../../../../core/data/linux/mounts.ts';
import { directoriesIn, namesIn, readText } from './files.ts';

/** Returns the directory as the kernel lists it, and '' for /. @throws VedetteError INVALID_ARGUMENT */
export function checkHostRoot(directory: string): string {
  const refusal = (problem: string) =>
    invalidArgument(
      'host-root',
      `--host-root ${JSON.stringify(directory)}: ${problem}. Name the directory at which the host's / is mounted, with all mounts below it`,
    );
  let real: string;
  try {
    real = realpathSync(directory);
  } catch (error) {
    throw refusal(describeError(error));
  }
  const root = real === '/' ? '' : real;
  if (!existsSync(`${root}/proc/stat`)) throw refusal('it has no proc/stat');
  if (namesIn(`${root}/sys`).length === 0) throw refusal('it has nothing in sys');
  if (readText(`${root}/proc/1/mountinfo`) === '')
    throw refusal("the host's mounts in proc/1/mountinfo cannot be read, as with the option hidepid");
  if (!parseMounts(readText(`${root}/proc/self/mountinfo`)).some(({ mountpoint }) => mountpoint === real))
    throw refusal('nothing is mounted there');
  return root;
}

/** Each network namespace has its own files in /proc/net. */
export function hasOwnNetwork(root: string): boolean {
  const inodeOf = (pid: string) => {
    const path = `${root}/proc/${pid}/net/dev`;
    return existsSync(path) ? statSync(path).ino : null;
  };
  const ofHost = inodeOf('1');
  return ofHost !== null && ofHost !== inodeOf('self');
}

/**
 * Returns a function that gives /proc/PID/cgroup as the host sees it. With cgroup v2, a container has its own namespace of cgroups, and
 * the kernel writes each path from there: `/../../system.slice/cron.service`.
 */
export function cgroupsAsOnHost(root: string, warn: (message: string) => void): (text: string) => string {
  const mount = `${root}/sys/fs/cgroup`;
  const pathOf = (pid: string) => /^0::(.*)$/m.exec(readText(`${root}/proc/${pid}/cgroup`))?.[1] ?? '';
  const isVersion1 = existsSync(`${mount}/cpuacct`);
  if (isVersion1 || !pathOf('1').startsWith('/..')) return (text) => text;
  const paths = [''];
  for (const path of paths) {
    if (readText(`${mount}${path}/cgroup.procs`).split('\n').includes(String(process.pid))) {
      const top = path.slice(0, path.length - pathOf('self').replace(/\/$/, '').length);
      return (text) => text.replace(/(?<=^0::).*/m, (below) => posix.resolve(`${top}${below}`));
    }
    if (paths.length < limits.agent.cgroupsMax)
      paths.push(...directoriesIn(`${mount}${path}`).map((name) => `${path}/${name}`));
  }
  warn(
    `the agent cannot find its own cgroup in ${mount}, so programs may lack their container, workload or disk I/O. ` +
      "Give it the host's processes (--pid=host, or hostPID) and --host-root, or the host's cgroups (--cgroupns=host)",
  );
  return (text) => text;
}
