// Finds the names of containers: from the kubelet's links to their logs, and from Docker and Podman, if the agent has access.
import { readdir } from 'node:fs/promises';
import type { Millis } from '../../../core/ids.ts';
import { parseContainerLog } from '../../../core/linux-containers.ts';

/** Lists the id and the name of each container. */
export type ListContainers = (root: string) => Promise<readonly { readonly id: string; readonly name: string }[]>;

export interface ContainerNames {
  /** '' if no name was found; undefined while it is being looked up for the first time. @param now the monotonic time. */
  of(id: string, now: Millis): string | undefined;
}

/** A container without a name is called by this many digits of its id. */
export const SHORT_ID = 12;
const CACHE_MAX = 1_000;
/** A name may come later than its container. Some never come, so the pause between attempts doubles. */
const [RETRY_MIN_MS, RETRY_MAX_MS] = [5_000, 60_000];

/** @param root the directory with /var and /run. @param listContainers asks Docker and Podman. */
export function findContainerNames(root: string, listContainers: ListContainers): ContainerNames {
  let cache = new Map<string, string>();
  const pending = new Set<string>();
  let isLookingUp = false;
  let last = { at: 0, pauseMs: RETRY_MIN_MS };

  async function lookUp(): Promise<void> {
    // Look up all containers that are asked for in this turn of the event loop together.
    await Promise.resolve();
    const ids = [...pending];
    const sources = await Promise.all([fromLogs(`${root}/var/log/containers`), listContainers(root)]);
    const found = new Map(sources.flat().map(({ id, name }) => [id, name]));
    for (const id of ids) {
      pending.delete(id);
      cache.set(id, found.get(id) ?? '');
    }
    cache = new Map([...cache].slice(-CACHE_MAX));
  }

  return {
    of(id, now) {
      const name = cache.get(id);
      if (name !== undefined && name !== '') return name;
      pending.add(id);
      if (!isLookingUp && (name === undefined || now - last.at >= last.pauseMs)) {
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

async function fromLogs(directory: string) {
  const files = await readdir(directory).catch(() => []);
  return files.flatMap((file) => parseContainerLog(file) ?? []);
}
