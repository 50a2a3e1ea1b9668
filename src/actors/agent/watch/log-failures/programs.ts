// What the judgment of a log must know about its program: whether it serves a site, and when it first appeared.
import { cached } from '../../../../core/base/cached.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type Container, lastingName } from '../../../../core/host/containers/container.ts';
import { sourceOfLabels } from '../../../../core/host/log-failures/sources.ts';
import { OF_CONTAINER } from '../../../../core/host/log-lines/lines.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { ANY_CLIENT, ANY_SITE, type NoteBackend } from '../connections/backends.ts';

export interface ProgramPorts {
  readonly clock: Pick<Clock, 'now'>;
  /** The labels of the sites whose requests are judged. */
  readonly sites: () => readonly Readonly<Record<string, string>>[];
  readonly listContainers: () => Promise<readonly Container[]>;
}

export interface Programs {
  readonly noteBackend: NoteBackend;
  /** Call this once in a slot. */
  refresh(): void;
  /** True for a web server with a judged site, for the programs behind it, and for the databases of its host. */
  servesSite(source: string): boolean;
  isFront(source: string): boolean;
  /** True if it has never been seen with a listener. False for all if the agent does not look for listeners. */
  isWorker(source: string): boolean;
  containers(): readonly string[];
  /** True for a container that was just created. */
  isYoung(source: string): boolean;
}

export function followPrograms({ clock, sites, listContainers }: ProgramPorts): Programs {
  const backends = new Map<string, Set<string>>();
  let containers: readonly Container[] = [];
  let fronts: readonly string[] = [];
  let serving = new Set<string>();
  const sourceOf = ({ name }: Container): string => OF_CONTAINER + lastingName(name);
  return {
    noteBackend(front, backend) {
      const own = cached(backends, front, () => new Set());
      if (own.size < limits.logFailures.backendsMax) own.add(backend);
    },
    refresh() {
      // The watcher of containers reports why they cannot be listed.
      listContainers().then(
        (listed) => (containers = listed),
        () => {},
      );
      fronts = [...new Set(sites().map(sourceOfLabels))].filter(Boolean);
      const databases = sites().length === 0 ? [] : [...(backends.get(ANY_SITE) ?? [])];
      serving = new Set([...fronts.flatMap((front) => [front, ...(backends.get(front) ?? [])]), ...databases]);
      for (const one of containers)
        if (one.ports.split(',').some((port) => serving.has(`:${port}`))) serving.add(sourceOf(one));
    },
    servesSite: (source) => serving.has(source),
    isFront: (source) => fronts.includes(source),
    isWorker: (source) => backends.get(ANY_CLIENT)?.has(source) === false,
    containers: () => containers.map(sourceOf),
    isYoung: (source) =>
      containers.some(
        (one) => sourceOf(one) === source && clock.now() - one.createdMs < limits.logFailures.firstStartMs,
      ),
  };
}
