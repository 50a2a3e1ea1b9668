// Counts the containers of Docker and Podman that run without an engine that answers. Their cgroups show them, but nobody hears of their crashes.
import { existsSync } from 'node:fs';
import { type Runtime, RUNTIMES } from '../../../../core/host/containers/container.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { findContainers, findHierarchy } from '../host/containers.ts';
import { readEvery } from '../host/less-often.ts';

export interface UnwatchedContainers {
  readonly runtime: Runtime;
  readonly count: number;
  /** True if a user's own engine runs them. That of the system does not know them. */
  readonly isRootless: boolean;
  /** The error of the engine; '' if it is stopped or has no socket. */
  readonly problem: string;
}

export interface EngineView {
  readonly runtime: Runtime;
  /** `unknown` before the first answer. */
  readonly status: 'unknown' | 'running' | 'stopped' | 'failing';
  readonly problem: string;
  /** The containers that it watches now. */
  readonly ids: readonly string[];
}

const CGROUPS: Readonly<Record<Runtime, RegExp>> = {
  docker: /[/:]docker[-/:][0-9a-f]{64}/,
  podman: /\/libpod-(?:payload-)?[0-9a-f]{64}/,
};

/** @param root the directory with /sys. */
export function countUnwatched(root: string, clock: Clock): (engines: readonly EngineView[]) => UnwatchedContainers[] {
  const cpuRoot = findHierarchy(`${root}/sys/fs/cgroup`)?.cpuRoot;
  if (cpuRoot === undefined) return () => [];
  const search = readEvery(MINUTE_MS, () => findContainers(cpuRoot).filter(({ cgroup }) => !cgroup.inPod));
  return (engines) => {
    const watched = new Set(engines.flatMap(({ ids }) => ids));
    const others = search(clock.monotonic()).filter(({ cgroup }) => !watched.has(cgroup.id));
    return RUNTIMES.flatMap((runtime) => {
      const { status, problem = '' } = engines.find((engine) => engine.runtime === runtime) ?? {};
      if (status === 'unknown') return [];
      const running = others.filter(({ path }) => CGROUPS[runtime].test(path) && existsSync(cpuRoot + path));
      const rootless = running.filter(({ path }) => path.includes('/user@')).length;
      return [
        // An engine that runs will soon tell of a container that has just begun.
        { runtime, count: status === 'running' ? 0 : running.length - rootless, isRootless: false, problem },
        { runtime, count: rootless, isRootless: true, problem: '' },
      ].filter(({ count }) => count > 0);
    });
  };
}
