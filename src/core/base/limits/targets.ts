// Limits of the list of targets, of the groups of agents that share them, and of the names of machines.
import { KIB, MIB } from './units.ts';

export const targets = {
  /** How often an agent of a group calls the leader of the control group. */
  syncMs: 2_000,
  /** The same for an agent without a group, while no target changes its health. */
  aloneSyncMs: 10_000,
  /** The timeout of that call. After it, the agent asks another broker. */
  syncTimeoutMs: 3_000,
  /** An agent that has not called for this many of its intervals is dead. The others of its group take its targets. */
  silentIntervals: 3,
  /** The time that a new leader gives the agents of a group to call. Until then, none takes over the targets of another. */
  settleMs: 3_000,
  /** The targets of a dead agent stay in the list for this time, unless another agent has them. */
  forgetMs: 5 * 60_000,
  /** The other agents of its `--scrape-group` that an agent knows. In a larger group, some targets are scraped by several agents. */
  peersMax: 100,
  /** The characters of the changes in one call. The rest follows in the next calls. */
  callSizeMax: 256 * KIB,
  /**
   * The characters of one target with its labels. A larger one is scraped, but it is not listed, and the agents of a
   * group do not share it.
   */
  targetSizeMax: 64 * KIB,
  /** The same for the targets of all agents together. Each target counts 400 more, and each agent 2,000. */
  listSizeMax: 48 * MIB,
  /** The agent offers such a target again after this time. */
  offerAgainMs: 60_000,
  /** The targets of an agent that relabelling has dropped. Further ones are not listed. */
  droppedMax: 10_000,
  /** The characters of the error of a scrape, and of the problem of a file. The rest is cut. */
  errorMax: 300,
  problemMax: 1_500,
  /** The objects of Kubernetes with a problem that one agent names. Its log has all. */
  objectProblemsMax: 50,
} as const;

export const names = {
  /**
   * The local names, exporters beside agents and former names of hosts that a cluster remembers. Beyond that, a local target is stored under
   * the name of its host, and further exporters and former names are listed as hosts.
   */
  stored: { max: 50_000, lengthMax: 8 * MIB },
  /** The local names, such as `localhost:9100`, that one machine may have. Its further ones are stored under its own name. */
  localMax: 2_000,
  /** After this time without samples, another machine may continue a local name that is not on loopback, or that no agent has. */
  silentMs: 2 * 60_000,
  /** How often the leader looks for exporters beside agents, and how many it joins at a time. */
  everyMs: 10_000,
  joinsAtOnce: 200,
  /** It does so for `settleMs` after a machine has come that may have a twin. Otherwise it looks after `settledEveryMs`. */
  settleMs: 60_000,
  settledEveryMs: 5 * 60_000,
  /** How often it looks for local names that are no longer used, and how many it forgets at a time. */
  forgetEveryMs: 5 * 60_000,
  forgetsAtOnce: 2_000,
  /** An exporter is parted from its agent when their times of boot have differed for this long. PromQL looks back five minutes. */
  apartMs: 6 * 60_000,
  /** Figures may be derived from an exporter for this long after it was joined. */
  derivedMs: 60_000,
  /** A heartbeat of a former name may be this much later than the start under the new name. */
  slackMs: 3_000,
  /** The former names and the exporters that the list of hosts has for one host. */
  listedMax: 10,
} as const;
