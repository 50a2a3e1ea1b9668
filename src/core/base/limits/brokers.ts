// Limits of broker processes, and of the connections between them.
import { MIB } from './units.ts';

/** The processes of `vedette up`. */
export const supervisor = {
  /** After a process has run for this time, its backoff starts again from the minimum. */
  steadyMs: 10_000,
  /** A process that was asked to stop is killed after this time. */
  graceMs: 5_000,
  /** Parts of `graceMs`: the times that a stopping broker has to record its messages, to transfer its leaderships, and to finish calls. */
  leaderWorkMs: 2_000,
  handOverMs: 2_000,
  callsMs: 500,
  /** Backoff between an exit and the next start. */
  restartBaseMs: 100,
  restartMaxMs: 10_000,
  /** A crashed broker is restarted no sooner than this, so that the others can elect new leaders first. */
  takeOverMs: 1_000,
  /** A broker that was crashed or frozen from the dashboard is healed after this time. */
  faultMs: 600_000,
  /** A process that was asked to stop exits by itself after this time, even if something has not finished. */
  stopTimeoutMs: 10_000,
  /** A log file that has reached this size is renamed to `.1`, and replaces the previous `.1`. */
  logBytesMax: 8 * MIB,
  /** The last lines of a process's output, which are shown when it dies. */
  stderrTailLines: 5,
} as const;

/** How commands wait for brokers. A refused connection fails at once. */
export const commands = {
  /** A command waits this long for a broker that is silent. Then it fails. */
  answerMs: 60_000,
  /** After this time, a command that uses HTTP also tries the next broker. It sends a change to only one. */
  nextBrokerMs: 1_000,
  /** A command that asks every broker, such as `vedette doctor`, waits this long for each. Then it goes on without that one. */
  eachMs: 10_000,
  /** After this time, a command says what it waits for. It says so again, but no sooner than the second value. */
  sayAfterMs: 3_000,
  sayAgainMs: 8_000,
} as const;

export const health = {
  /** A broker that cannot take requests logs the reasons after this time, and again from time to time. */
  unreadyLogMs: 3_000,
  unreadyLogAgainMs: 5 * 60_000,
  /** The interval at which a broker checks whether it is ready. It also checks after events that are likely to change this. */
  unreadyEveryMs: 100,
  readyEveryMs: 500,
  /** Watchers of the standard gRPC health service. More are refused. */
  watchersMax: 256,
} as const;

/** The memory that is left to a broker's process. */
export const memory = {
  /** Older rows and samples leave memory once they are in files. Queries of the last hour, which look back a little further, need no files. */
  keptMs: 70 * 60 * 1000,
  /** Older rows are packed, in a broker that has a history. Most rules read five minutes. */
  plainMs: 6 * 60 * 1000,
  /** The interval at which a broker looks for both. */
  ageEveryMs: 20_000,
  /** When a broker has less free memory than this, its oldest rows leave memory. */
  tightBytes: 192 * MIB,
  /** With less free memory than `shortBytes`, a broker also refuses queries over a longer time than `lightQueryMs`. */
  shortBytes: 96 * MIB,
  lightQueryMs: 10 * 60 * 1000,
  /** The share of `--memory` that rows may always use. */
  rowShareMin: 0.1,
  checkEveryMs: 1_000,
} as const;

/** How a broker finds out that it is overloaded (machines/overload.ts), and which time the brokers count as lost. */
export const overload = {
  /** A turn of the event loop that takes longer is a pause: it is counted, and logged with its cause. */
  pauseMs: 100,
  /** The time from one probe to the next. */
  probeEveryMs: 250,
  /** The same while there is debt, or after a wait as long as this. Otherwise the probe would sleep through most of a short stall. */
  probeAgainMs: 50,
  /** The part of a wait beyond this adds to the debt. */
  usualWaitMs: 100,
  /** A shorter wait pays this much off, or 0.3 s in a second. So the debt grows if long waits take more than about a quarter of the time. */
  repaidMs: 15,
  /** Longer waits count as this long, so that it takes three pauses to reach `overloadedDebtMs`. */
  countedWaitMaxMs: 2_000,
  laggingDebtMs: 1_000,
  overloadedDebtMs: 5_000,
  /** For this time after its start, a broker is at most lagging: it compiles its code, applies its log, and all agents connect. */
  startMs: 15_000,
  /** An overload is over when there has been little debt for this time. */
  recoveryMs: 15_000,
  /** A wait of this length is lost time. Shorter ones fit into the half interval by which a heartbeat may be late. */
  stallMs: 500,
  /** The part of a wait beyond this is never counted as the silence of a host. */
  longStallMs: 5_000,
  /** The time that an agent needs to come back to a broker: its longest backoff, an attempt that fails, and one that succeeds. */
  reconnectMs: 5_000,
  /** A broker or its link is in trouble if it has not reported for two intervals (peers.beatMs). */
  silentMs: 2_000,
  /**
   * The time in which all agents leave a silent broker, or this many heartbeat intervals if that is longer. An agent without rows to send
   * leaves after three.
   */
  leaveMs: 20_000,
  leaveIntervals: 4,
  /**
   * Lost time puts off the report of a silent host by at most this time, or by this many heartbeat intervals if that is longer. Together
   * with three heartbeats it must be less than moving.quietMs: a bad broker may get the leadership that often, and a new leader starts anew.
   */
  excusedMaxMs: 30_000,
  excusedIntervalsMax: 6,
  /** A broker that has been silent for this time counts as down, and no longer as overloaded. */
  reportValidMs: 30_000,
} as const;

/** What a broker concludes from its own pauses (actors/cluster/peers/slowness.ts). */
export const slowness = {
  /** The time over which pauses are added up, and the fewest that count. */
  spanMs: 5_000,
  pausesMin: 3,
  /** A broker is slow if pauses take this share of the time, and for `slowForMs` after that. It then has `pacing.patienceMs` with the others. */
  slowShare: 0.3,
  slowForMs: 15_000,
  /** A broker is stalling if pauses of at least `stallMs` take this share of the time. It then hands its groups over. */
  stallMs: 300,
  stallingShare: 0.6,
  /** A broker that has been stalling is given no group for this time. */
  unfitForMs: 30_000,
  /** After this many failed attempts to hand a group over, a stalling broker keeps it for `restMs`. */
  attemptsMax: 8,
  restMs: 30_000,
} as const;

/** Links between brokers. */
export const peers = {
  /** A broker whose process lives keeps its groups while its heartbeats are up to this late. After that, the usual timeout begins. */
  busyMs: 2_000,
  /** A peer is suspect after this much silence. */
  suspectAfterMs: 3_000,
  /** A peer is down after this much silence, or after this time without a stream. */
  downAfterMs: 10_000,
  /** The interval at which silence is checked. */
  tickMs: 500,
  /** A broker without peers does the chores of a cluster at this interval, … */
  aloneChoresMs: 5_000,
  /** … and looks at its own health and load at this one. */
  aloneWatchMs: 1_000,
  /** The interval at which brokers repeat their news to each other, such as shard leaders and host heartbeats. Not Raft's heartbeat. */
  beatMs: 1_000,
  /** The interval at which the latency of links is measured. In a large cluster, they take turns. */
  pingEveryMs: 2_000,
  /** Backoff between attempts to connect. */
  redialBaseMs: 20,
  redialMaxMs: 500,
  /** After a link has been up for this time, the backoff starts again from its minimum. */
  steadyAfterMs: 2_000,
  /** A stream is closed if its first message, the hello, has not arrived by then. With TLS, that takes up to four round trips. */
  helloTimeoutMs: 10_000,
  /**
   * Some refusals are temporary: the peer does not know this broker as a member yet, or is still connected to its previous process. They are
   * reported only after this time.
   */
  refusalTimeoutMs: 10_000,
  /** Streams that have not sent a hello yet. More are refused. */
  pendingStreamsMax: 64,
  /**
   * Payload bytes (log entries, rows) in one frame: the messages that are sent to a peer together. The rest is sent in further frames. A
   * single larger message is sent alone.
   */
  frameBytes: 1 * MIB,
  /** Frames that have waited are sent in one gRPC message, up to about this payload and this number. */
  bundleBytes: 4 * MIB,
  bundleFramesMax: 32,
  /** Payload bytes for one peer in one turn of the event loop. More are dropped and counted. They will be sent again. */
  outboxBytesMax: 32 * MIB,
  /** Frames and payload bytes that wait for a slow peer. At the limit, further Raft messages and rows are dropped. */
  waitingFramesMax: 2_000,
  waitingBytesMax: 64 * MIB,
  /** Pending requests to other brokers. More are refused with RESOURCE_EXHAUSTED; requests with rows already at the second limit. */
  requestsMax: 11_000,
  rowRequestsMax: 10_000,
  /** The brokers that can create a new cluster together. Others join it later. */
  foundersMax: 7,
  /** Brokers in a cluster. Each has a link to every other. More are refused with RESOURCE_EXHAUSTED. */
  brokersMax: 32,
} as const;

/** gRPC connections. */
export const transport = {
  /** The flow-control window of HTTP/2: how much a stream can receive, and keep in memory, while its reader is paused. */
  windowBytes: 8 * MIB,
  /** A broker closes a connection whose other end has not answered a ping by then. An answer takes several turns of both event loops. */
  pingTimeoutMs: 12_000,
} as const;

/** Moves of shards between brokers. */
export const moving = {
  /** The interval at which the leader of a shard compares its members with the layout; and the timeout of one step. */
  everyMs: 500,
  stepMs: 5_000,
  /** The number of new replicas that may receive their data at the same time, across all shards that one broker leads. */
  fetchesMax: 4,
  /** Leadership moves to the preferred broker once it has been reachable for this time, and the current leader has led for as long. */
  quietMs: 60_000,
  /** A broker that is too busy hands over the leadership of a shard after this time, and then of another one at each interval. */
  rebalanceAfterMs: 20_000,
  rebalanceEveryMs: 2_000,
} as const;

export const clock = {
  /** A clock that jumps further is in doubt (trusted-time.ts). Rows may be this far ahead by default, and a restart takes less. */
  toleranceMs: 5 * 60_000,
  /** A clock is trusted again when it has kept its new time for this long. Somebody has a day to notice, and no time zone is further off. */
  waitMs: 24 * 60 * 60_000,
  /** The largest value of the setting `frames.futureMaxMs`. Rows that are further ahead were accepted by a wrong clock. */
  aheadMaxMs: 24 * 60 * 60_000,
  /** The interval at which a broker saves its count of the time. It is well below `toleranceMs`, so a restart is no jump. */
  saveMs: 30_000,
} as const;
