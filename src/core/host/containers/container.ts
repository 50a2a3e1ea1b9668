// What the agent learns about a container. These fields are all that leaves the parser of an engine's answers: no environment, no command,
// no mounts. Times are those of the host's wall clock, and 0 for never.
import type { Millis } from '../../base/ids.ts';

export const RUNTIMES = ['docker', 'podman'] as const;
export type Runtime = (typeof RUNTIMES)[number];

/** The label with the id of a service of Swarm. It ties the alerts of all hosts about that service. */
export const SWARM_SERVICE = 'container.swarm.service';

export type State = 'created' | 'running' | 'paused' | 'restarting' | 'exited';

/** An entry in the list of all containers. */
export interface Listed {
  readonly id: string;
  readonly state: State;
  readonly exitCode: number;
}

export interface Container extends Listed {
  readonly name: string;
  /** The first TCP ports of the host that it publishes, such as `80,443`. They tie its alerts to the checks of these ports. */
  readonly ports: string;
  readonly image: string;
  /** The first 12 digits of its image's id. */
  readonly imageId?: string;
  /** Its project of Compose, or its stack of Swarm; '' if it has none. */
  readonly project: string;
  /** '' without a health check, and while it does not run. */
  readonly health: '' | 'starting' | 'healthy' | 'unhealthy';
  readonly restarts: number;
  readonly createdMs: Millis;
  readonly startedMs: Millis;
  readonly finishedMs: Millis;
  readonly cannotStart: boolean;
  readonly isOomKilled: boolean;
  /** True with `--rm`. */
  readonly isAutoRemoved: boolean;
  /** What its settings say that it is for. `attached` was made for a client that waits for it, a `task` is Swarm's, and a `pod` the kubelet's. */
  readonly use: 'service' | 'job' | 'attached' | 'task' | 'pod' | 'unknown';
  /** The unit of systemd that Podman's label names, or ''. podman-compose names one that need not exist. */
  readonly unit?: string;
  /** For a task of Swarm, the ids of its service and its node. */
  readonly swarm?: { readonly service: string; readonly node: string };
  /** True if somebody has stopped this run, or sent it any signal. Only newer versions of Podman tell. */
  readonly isStoppedByUser?: boolean | undefined;
  readonly isOfPodman: boolean;
  /** Its engine then finds its lines by a field that any user can write. So they are read from the journal, which knows the writer. */
  readonly logsToJournal?: true;
}

export interface ContainerEvent {
  readonly id: string;
  readonly kind: 'attached' | 'started' | 'stopAsked' | 'outOfMemory' | 'died' | 'cleaned' | 'changed';
  /** It has a fraction, so that two events of a container never have the same time. */
  readonly atMs: Millis;
  /** Only `died` has one. */
  readonly exitCode: number;
}

export const hasEnded = ({ state }: Listed): boolean => state === 'exited' || state === 'created';

export const isContainerId = (text: string): boolean => /^[0-9a-f]{64}$/.test(text);

/** Swarm gives each attempt to run a task a new container, whose name ends with the task's id. */
export const lastingName = (name: string): string => name.replace(/\.[0-9a-z]{25}$/, '');
