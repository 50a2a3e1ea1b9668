// Limits of an agent's watch over the containers of Docker and Podman. See limits.ts.
import { KIB, MIB } from './units.ts';

export const containers = {
  /** An engine is looked for and asked whether it lives at this interval. It has `answerMs` for each answer, and `listMs` for a list. */
  askEveryMs: 10_000,
  answerMs: 4_000,
  listMs: 20_000,
  /** An engine may take this long to start or to shut down. Then it counts as hanging. */
  changeMs: 2 * 60_000,
  /** The containers are listed at this interval, or with more of them, after `listPerContainerMs` for each. */
  listEveryMs: 30_000,
  listPerContainerMs: 100,
  /** Events are gathered for this time. Then up to `inspectsMax` containers are inspected, and the others wait. */
  gatherMs: 1_000,
  inspectsMax: 50,
  /**
   * The containers whose state an agent follows. Further ones raise no alerts. One that has exited normally counts only
   * while the agent still reports it.
   */
  followedMax: 2_000,
  /** The containers that have a series for their problem. */
  problemsMax: 100,
  /** The size of an answer, and of an event. */
  answerBytesMax: 64 * MIB,
  eventBytesMax: 256 * KIB,
  /** A container's newest lines, among which the cause of its problem is searched. */
  logLines: 500,
  /** A container is reported when it is this old. One of `docker run --rm` that ends sooner is a one-off command. */
  youngMs: 10_000,
  /** A restart loop is so many crashes within `loopWithinMs` that span `loopSpanMs`. Crashes within `burstMs` count as one. */
  loopCrashes: 3,
  loopWithinMs: 10 * 60_000,
  loopSpanMs: 20_000,
  burstMs: 5_000,
  /** A run of this length that ends with 0 is no crash. */
  plannedRunMs: 60_000,
  /** A loop is over when the container has run for this time, and twice as long as in the loop. */
  stableMs: 30_000,
  /** A service must run this soon after a deploy, or after its engine returns. */
  startMs: 80_000,
  /** Swarm is asked at most this often. A service may lack tasks for `lackMs`. */
  swarmEveryMs: 15_000,
  lackMs: 55_000,
  /** The nodes for which a manager answers. The others tell of their crashed tasks themselves. */
  swarmNodesMax: 100,
  /** A starting task counts for this long; less if it replaces the last one. */
  taskStartMs: 5 * 60_000,
  lastTaskStartMs: 20_000,
  /** The crash of a container of `docker run --rm`, or of a task on a worker of Swarm, is reported for this time, unless another one takes its name. */
  removedMs: 60 * 60_000,
} as const;
