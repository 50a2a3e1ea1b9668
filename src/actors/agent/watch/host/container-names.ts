// Finds the names of containers: from the kubelet's links to their logs, and from Docker and Podman, if the agent has access.
import { readdir } from 'node:fs/promises';
import type { Millis } from '../../../../core/base/ids.ts';
import { parseContainerLog } from '../../../../core/data/linux/linux-containers.ts';
import { CONTAINER_NAME, NAMESPACE_NAME, type Place, WORKLOAD_NAME } from '../../../../core/data/model/program.ts';
import { staticWorkloadOf, workloadOf } from '../../../../core/host/programs/workloads.ts';
import { targetOf } from './files.ts';

/** Lists the id and the name of each container. */
export type ListContainers = () => Promise<readonly { readonly id: string; readonly name: string }[]>;

interface NamedContainer {
  /** In Kubernetes, `POD/CONTAINER`. */
  readonly name: string;
  /** The labels of its programs. They do not have the name of a pod, which changes with each deployment. */
  readonly place: Place;
}

export interface ContainerNames {
  /** Null if no name was found; undefined while it is being looked up for the first time. @param now the monotonic time. */
  of(id: string, now: Millis): NamedContainer | null | undefined;
  /** True if the agent can see the kubelet's names. */
  knowsPods(): boolean;
}

interface NamePorts {
  /** The directory with /var and /run. */
  readonly root: string;
  /** Asks Docker and Podman. */
  readonly listContainers: ListContainers;
  readonly hostNames: readonly string[];
  /** Takes the reason why pods have no names, or ''. */
  readonly report: (problem: string) => void;
}

/** A container without a name is called by this many digits of its id. */
export const SHORT_ID = 12;
const CACHE_MAX = 1_000;
/** A name may come later than its container. Some never come, so the pause between attempts doubles. */
const [RETRY_MIN_MS, RETRY_MAX_MS] = [5_000, 60_000];

/** A link leads to a directory that ends with the pod's UID. That of a static pod is a hash, without dashes. */
const OF_STATIC_POD = /_[0-9a-f]{32}\//;

export function findContainerNames({ root, listContainers, hostNames, report }: NamePorts): ContainerNames {
  const logs = `${root}/var/log/containers`;
  let cache = new Map<string, NamedContainer | null>();
  let knowsPods = false;
  const pending = new Set<string>();
  let isLookingUp = false;
  let last = { at: 0, pauseMs: RETRY_MIN_MS };

  /** By short id. */
  async function listLogs() {
    let problem = '';
    const files = await readdir(logs).catch(({ code }: NodeJS.ErrnoException) => {
      if (code === 'EACCES') problem = `the agent's user may not read ${logs}`;
      return [];
    });
    report(problem);
    return new Map(
      files.flatMap((file) => {
        const log = parseContainerLog(file);
        return log === null ? [] : [[log.id.slice(0, SHORT_ID), { ...log, file }] as const];
      }),
    );
  }

  async function lookUp(): Promise<void> {
    // Look up all containers that are asked for in this turn of the event loop together.
    await Promise.resolve();
    const ids = [...pending];
    const [inPods, listed] = await Promise.all([listLogs(), listContainers()]);
    knowsPods ||= inPods.size > 0;
    // Docker's names for the containers of pods are of no use, and those that hold a pod's network must stay without one.
    const names = new Map(listed.map(({ id, name }) => [id, knowsPods && name.startsWith('k8s_') ? '' : name]));
    // `docker rename` changes the name of a container that runs.
    const renamed = [...names].filter(([id, name]) => name !== '' && (cache.get(id)?.name ?? name) !== name);
    for (const id of [...ids, ...renamed.map(([one]) => one)]) {
      const [log, name] = [inPods.get(id.slice(0, SHORT_ID)), names.get(id)];
      if (log === undefined) cache.set(id, name ? { name, place: { [CONTAINER_NAME]: name } } : null);
      else {
        const { pod, namespace, container, file } = log;
        const isStatic = OF_STATIC_POD.test(targetOf(`${logs}/${file}`));
        const workload = isStatic ? staticWorkloadOf(pod, hostNames) : workloadOf(pod);
        const place = {
          [CONTAINER_NAME]: `${workload}/${container}`,
          [NAMESPACE_NAME]: namespace,
          [WORKLOAD_NAME]: workload,
        };
        cache.set(id, { name: `${pod}/${container}`, place });
      }
      pending.delete(id);
    }
    cache = new Map([...cache].slice(-CACHE_MAX));
  }

  return {
    knowsPods: () => knowsPods,
    of(id, now) {
      const name = cache.get(id);
      if (!name) pending.add(id);
      if (!isLookingUp && (name === undefined || now - last.at >= (name ? RETRY_MAX_MS : last.pauseMs))) {
        last = { at: now, pauseMs: name === undefined ? RETRY_MIN_MS : Math.min(RETRY_MAX_MS, 2 * last.pauseMs) };
        isLookingUp = true;
        void lookUp().finally(() => {
          isLookingUp = false;
        });
      }
      return name;
    },
  };
}
