// Limits of service checks. See limits.ts.
import { KIB, MIB } from './units.ts';

export const checks = {
  /** The checks of a cluster, and the characters of one as JSON. More are refused. */
  max: 1_000,
  lengthMax: 32 * KIB,
  /** The longest `every`, `timeout` and `heartbeat` of a check. */
  everyMaxMs: 24 * 60 * 60 * 1000,
  timeoutMaxMs: 60_000,
  heartbeatMaxMs: 400 * 24 * 60 * 60 * 1000,
  /** Characters in the reason of a failure. The rest is cut. */
  reasonMax: 200,
  /** A run reads this much of a body, after decompression, and ignores the rest. */
  bodyBytesMax: 4 * MIB,
  /** With larger headers in a response, or more redirects, the service is down. */
  headerBytesMax: 256 * KIB,
  redirectsMax: 10,
  /** The agents that run one check. */
  agentsPerCheck: 3,
  /** The agents with --run-checks that the leader keeps track of. Further ones get no checks. */
  runnersMax: 2_000,
  /** The runs of an agent at the same time. Others wait. */
  runsAtOnce: 200,
  /** The time between the first runs of checks that an agent gets together. */
  staggerMs: 20,
  /** How often an agent reports its results and asks for its checks, and the timeout of that call. */
  syncMs: 2_000,
  syncTimeoutMs: 3_000,
  /** After a result has changed, the agent waits this long for others before it reports. */
  gatherMs: 250,
  /** A run that ends this much later than it should leaves its agent without a vote. */
  overdueMs: 60_000,
  /** How often an agent queues its samples: usually, and while earlier ones wait. */
  queueMs: 1_000,
  queueBehindMs: 15_000,
  /** A job's call is not recorded if the last one is younger than this, and than a tenth of its `heartbeat`. */
  pingMs: 1_000,
  /** The definitions in one answer to an agent. It gets the others with its next calls. */
  definitionsLengthMax: 1 * MIB,
  /** After `quietMs` without a call, an agent has no vote, but the leader waits for it. After `silentMs`, another agent takes over. */
  quietMs: 6_000,
  silentMs: 15_000,
  /** A new leader hears the agents for this time before it gives out checks that none of them runs. */
  settleMs: 3_000,
  /** How often the result of each vote is stored as a sample. */
  recordMs: 10_000,
} as const;
