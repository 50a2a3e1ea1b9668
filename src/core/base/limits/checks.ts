// Limits of service checks. See limits.ts.
import { KIB, MIB } from './units.ts';

export const checks = {
  /** The checks of a cluster. More are refused. */
  max: 1_000,
  /** The characters of a check as JSON. A longer one is refused. */
  lengthMax: 32 * KIB,
  /** The characters of a `title`. A longer one is refused. */
  titleMax: 100,
  /** The longest `every` of a check. A longer one is refused. */
  everyMaxMs: 24 * 60 * 60 * 1000,
  /** The checks in `dependsOn`. More are refused. */
  dependsOnMax: 100,
  /** The longest `timeout`. */
  timeoutMaxMs: 60_000,
  /** The `retries` of a check that names none. */
  retriesDefault: 1,
  /** The most `retries`. More are refused. */
  retriesMax: 10,
  /** The pause before a failed run is repeated, or `every` if that is less. */
  retryMs: 3_000,
  /** A service is down when it begins to fail so many times without becoming steady, even if each second try succeeds. */
  unsteadyFailures: 3,
  /** It is steady after so many runs in a row without a failure. */
  steadyRuns: 3,
  /** The same once it is down for that reason. */
  recoveryRuns: 5,
  /** The longest `heartbeat` or `grace`. */
  heartbeatMaxMs: 400 * 24 * 60 * 60 * 1000,
  /** Characters in the reason of a failure. The rest is cut. */
  reasonMax: 200,
  /** A run reads this much of a body, after decompression, and ignores the rest. */
  bodyBytesMax: 4 * MIB,
  /** With larger headers in a response, the service is down. */
  headerBytesMax: 256 * KIB,
  /** With more redirects, the service is down. */
  redirectsMax: 20,
  /** The cookies that a run takes from one redirect. It ignores the others. */
  cookiesMax: 180,
  /** A run that has all it expects waits this long for the end of a body without a length, or for the goodbye of a mail server. */
  streamMs: 1_000,
  /** A `tcp://` check waits this long for a greeting of MySQL; on port 3306, or one that has had such a greeting, until its timeout. */
  greetingMs: 250,
  /** The packets of a ping. It is down if none gets a reply. */
  packets: 4,
  /** The time between them, unless the timeout needs a shorter one. */
  packetsApartMs: 1_000,
  certificates: {
    /** A certificate with a shorter life counts for alerts only near its end. */
    shortLifeMs: 60 * 24 * 60 * 60 * 1000,
    /** That of a server counts in this last share of its life. Most programs renew when a third is left. */
    serverShare: 0.25,
    /** The same for an authority. Servers send its old certificate until their own is renewed. */
    authorityShare: 0.15,
    /** A certificate still counts for this many runs that see another one. */
    unseenRuns: 20,
    /** If it has returned before, it counts for this many times its longest absence. */
    gapFactor: 5,
    /** The shortest time for both. */
    unseenMinMs: 60_000,
    /** The longest time for both. */
    unseenMaxMs: 2 * 24 * 60 * 60 * 1000,
    /** The certificates that an agent remembers for one check. It forgets the one that it has not seen for longest. */
    rememberedMax: 32,
  },
  /** The agents that run one check. */
  agentsPerCheck: 3,
  /** The agents with --run-checks that the leader keeps track of. Further ones get no checks. */
  runnersMax: 2_000,
  /** The runs of an agent at the same time. Others wait. */
  runsAtOnce: 200,
  /** The time between the first runs of checks that an agent gets together. */
  staggerMs: 20,
  /** How often an agent reports its results and asks for its checks. */
  syncMs: 2_000,
  /** The timeout of that call. After it, the agent asks another broker. */
  syncTimeoutMs: 3_000,
  /** After a result has changed, the agent waits this long for others before it reports. */
  gatherMs: 250,
  /** A run that ends this much later than it should leaves its agent without a vote. */
  overdueMs: 60_000,
  /** How often an agent adds its samples to its queue on disk. */
  queueMs: 1_000,
  /** The same while earlier samples wait there. */
  queueBehindMs: 15_000,
  /** The shortest time between two recorded calls of a scheduled job, or a tenth of its `heartbeat` or `grace` if that is less. */
  pingMs: 1_000,
  /** A broker may need this much longer than usual to list the outages of a check. */
  historyWaitMs: 20_000,
  /** The runs that a scheduled job lists. It forgets earlier ones. */
  runsKept: 30,
  /** If a success has replaced a failure before any alert began, the rules see that failure for at most this time. */
  untoldMaxMs: 60_000,
  /** A call that comes this much before a start by `cron` counts for that start, because the scheduled job's clock may be ahead. */
  earlyCallMs: 2_000,
  /** The same if the start before has its call. At most half the time between two starts counts. */
  clockAheadMaxMs: 5 * 60 * 1000,
  /** A time without a leader of the control group is an outage if it is longer than this. */
  outageMs: 5_000,
  /** After an outage, no scheduled job alerts for the time of its `heartbeat` or `grace`, but at most for this time. */
  excusedMaxMs: 10 * 60 * 1000,
  /** The characters of the checks in one answer to an agent. It gets the other checks with its next calls. */
  definitionsLengthMax: 1 * MIB,
  /** After this time without a call, an agent has no vote, but the leader waits for it. */
  quietMs: 6_000,
  /** After this time without a call, another agent takes over. */
  silentMs: 15_000,
  /** A new leader waits this long for the calls of agents before it assigns the checks that none of them runs. */
  settleMs: 3_000,
  /** How often the result of each vote is stored as a sample. */
  recordMs: 10_000,
} as const;
