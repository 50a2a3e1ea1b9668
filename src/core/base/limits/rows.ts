// Limits for rows on their way from agents through brokers into shards.
import { KIB, MIB } from './units.ts';

/**
 * A frame is a message with rows of one host. A frame that exceeds a size limit is rejected with `over_limit`. Rows that are `too_old` or
 * `too_far_in_future` are rejected individually.
 */
export const frames = {
  /**
   * A frame is a message in which an agent sends rows of one host. These are its rows, and the series in a row. A frame
   * with more is rejected as `over_limit`.
   */
  rowsPerFrameMax: 10_000,
  seriesPerHostMax: 2_000,
  /** The names, labels and units of all series of a frame. */
  seriesBytesMax: 352 * KIB,
  /**
   * The labels of a series, and the length of a value. That is 64 labels of the sender, and room for those that vedette
   * adds, such as `job` and those of an OTLP resource.
   */
  labelsMax: 80,
  labelValueMax: 4_096,
  /** The labels of a host, and the length of a value. They must fit into a log entry beside a frame. */
  hostLabelsMax: 32,
  hostLabelValueMax: 1_000,
  /** How far a timestamp may be ahead of the broker's clock. */
  futureMaxMs: 5 * 60 * 1000,
  /** How far a timestamp may be behind the broker's clock. */
  pastMaxMs: 24 * 60 * 60 * 1000,
} as const;

/** Schemas: lists of series, identified by a hash of their content. */
export const schemas = {
  /** Schemas that a broker keeps in memory. One that was dropped is sent again by the agent or broker that uses it. */
  cacheBytesMax: 32 * MIB,
  /** A log entry repeats the series of its schema, unless one of this many entries before it used the schema. */
  recentEntries: 4_096,
} as const;

/** A shard's replica. */
export const shard = {
  /**
   * The first rows after a pause wait this long for others. Agents sample at the same instant; without this, the rows of the first one would be
   * written alone, and all others would wait until they are on disk.
   */
  gatherMs: 4,
  /** While an entry is in flight, rows are collected for at most this long, or up to this size, for the next entry. */
  batchMs: 100,
  batchBytes: 256 * KIB,
  /** Bytes of rows that wait to be proposed. More are refused with RESOURCE_EXHAUSTED. */
  waitingBytesMax: 16 * MIB,
  /** After this time without a result, callers are told that the outcome of their rows is unknown. */
  proposalTimeoutMs: 5_000,
  /** An entry with an unknown outcome is remembered for this time, so that its rows are not proposed twice. */
  settleTimeoutMs: 24 * 60 * 60 * 1000,
  /** The interval at which a host's last activity is replicated while its state stays the same. */
  lastSeenEveryMs: 30_000,
  /** A host is stale if it sends heartbeats, but no rows for this time or this many sampling intervals, whichever is longer. */
  staleAfterMs: 15_000,
  staleAfterRows: 3,
  /** Without the format `release-0.8`, the time for which a deleted host is remembered. */
  retiredForMs: 24 * 60 * 60 * 1000,
  /** The number of entries between two removals of such records and of unused schemas. All versions must agree on it. */
  forgetEvery: 1_024,
  /** The time of one in this many entries is remembered, so that a position in the log can be found by time. */
  stampEvery: 16,
  /** The maximum number of remembered times. At the limit, every other one is dropped, and new ones are added half as often. */
  stampsMax: 4_096,
} as const;

/** The tick that all shards share while many slow senders report (actors/cluster/shard/tick.ts). */
export const tick = {
  /** The time between ticks. It divides a second, so that each second has the same ticks. */
  everyMs: 250,
  /** The first tick comes this long after the full second. By then the rows of agents with good clocks have arrived. */
  forwardAtMs: 80,
  /** Leaders wait this long after a tick for the rows from other brokers. */
  proposeAfterMs: 40,
  /** A sender is slow if its proposals are this far apart. One that waits for each answer is quicker, even with the tick. */
  slowSenderMs: 500,
  /** A broker uses the tick if slow senders bring this many proposals in a second, on average over `onForMs`. */
  busyPerSecond: 16,
  onForMs: 2_000,
  /** After a broker was lost, the tick is off for this time. It covers the elections, and one round of samples at most. */
  offAfterLossMs: 500,
  /** A broker remembers at least this many senders. The proposals of others do not wait. */
  sendersMax: 50_000,
} as const;

/** Rows that have arrived at a broker but are not processed yet (actors/storage/ingest/row-queue.ts). */
export const rowQueue = {
  /** Processing time in one turn of the event loop. The rest waits for the next turn. */
  turnMs: 4,
  /** If the rest of the turn took longer, rows get as much time as that, up to this. It is a tenth of the election timeout. */
  longTurnMs: 25,
  /** In still longer turns, rows get this share of the rest, up to `busyTurnMs`. */
  busyShare: 0.5,
  busyTurnMs: 1_000,
  /** More are refused with RESOURCE_EXHAUSTED. */
  waitingBytesMax: 64 * MIB,
} as const;

/** Sessions of agents at a broker. */
export const ingest = {
  /**
   * The interval at which brokers compare their numbers of sessions, and the time for which another broker must have been connected before
   * agents are sent there.
   */
  spreadEveryMs: 1_000,
  spreadAfterMs: 5_000,
  /**
   * The share of a broker's sessions above the mean that moves in one round. Nothing moves while the difference from the broker with the fewest
   * sessions is less than this share of the mean.
   */
  spreadShare: 0.2,
  /** The send window: batches of a session that are not acknowledged yet. It adapts to the latency of acknowledgements. */
  windowBatches: 32,
  windowStart: 4,
  windowMin: 2,
  /** The window grows when an acknowledgement takes less than `quickAckMs`, and shrinks when it takes more than `slowAckMs`. */
  quickAckMs: 150,
  slowAckMs: 300,
  /** The window does not shrink while fewer bytes than this are unacknowledged. */
  floodBytes: 512 * KIB,
  /** Unacknowledged bytes of all sessions of a broker. Beyond this, each session may send one batch at a time. */
  waitingBytesMax: 64 * MIB,
  /** Unacknowledged bytes of one session. At the limit the broker stops reading from it. */
  sessionBytesMax: 8 * MIB,
  /** Requests of one session that have arrived, but are not handled yet. At the limit the broker stops reading from it. */
  arrivedMax: 128,
  /** The agents that are connected to one broker, each with a session. More are refused with RESOURCE_EXHAUSTED. */
  sessionsMax: 20_000,
  /** This share comes on top of that, for tokens that have less than half of the sessions. So one token cannot lock out the others. */
  spareSessionsShare: 0.25,
  /** Schemas that one session has announced and not retired, and their size. Beyond this, the session ends with RESOURCE_EXHAUSTED. */
  schemasPerSessionMax: 10_000,
  schemaBytesPerSessionMax: 64 * MIB,
  /** The values and schemas that one batch sends as changes, at their whole size. Beyond this, the session ends with INVALID_ARGUMENT. */
  changedBytesMax: 2 * MIB,
  /** An agent that returns waits at most this long for the broker to find its schema in the log. Then it sends the series again. */
  schemaSearchMs: 10_000,
  /** The same at a broker with fewer sessions than `manySessions`. Their schemas together cost it less than a tenth of a second. */
  shortSchemaSearchMs: 1_500,
  manySessions: 30,
  /** Hosts in one heartbeat of a forwarder, which reports many hosts. Beyond this, the session ends with INVALID_ARGUMENT. */
  hostsPerHeartbeatMax: 10_000,
  /** Rows and their series in one proposal to a shard's leader. A larger batch is split. */
  proposalBytes: 256 * KIB,
  /** A stream is closed if its first message, the Hello, has not arrived by then. */
  helloTimeoutMs: 10_000,
  /** The reason for a rejection is cut to this length in the host's record. */
  reasonMax: 400,
  /** A Hello with a longer agent id is refused. */
  agentIdMax: 256,
  /** If a batch has not reached the leaders of its shards by then, the session ends with the last error, and the agent tries another broker. */
  batchDeadlineMs: 15_000,
  /** If most replicas have a full disk, a write or a change is refused after this time, and the sender is told to try again. */
  fullDiskMs: 2_000,
  /** Backoff between attempts to send rows to a shard's leader. */
  retryBaseMs: 10,
  retryMaxMs: 250,
  /** After this time without a response, the outcome of a forwarded proposal is unknown. */
  forwardTimeoutMs: 2_000,
  /** The heartbeat interval that agents are given. */
  heartbeatMs: 5_000,
} as const;

/** How a broker that falls behind slows its agents, and how fast it admits new ones (actors/storage/ingest/pacing.ts). */
export const pacing = {
  /** The interval at which a broker with many agents looks whether it is behind. */
  checkEveryMs: 250,
  /** It is behind if so many agents, and this share of all, have waited this long for an acknowledgement. That is half of their timeout. */
  lateAgentsMin: 8,
  lateShare: 0.2,
  lateMs: 1_000,
  /** The mean time between two batches of a slowed agent. The longest wait stays below `shard.staleAfterMs`. */
  paceMinMs: 1_000,
  paceMaxMs: 8_000,
  /** The time between batches is halved when, for that time and `calmMs`, no agent has waited in line for `calmLineMs`. */
  calmMs: 3_000,
  calmLineMs: 500,
  /** The last step takes this long, so that a broker at its limit does not keep changing. */
  openAfterMs: 10_000,
  /** A broker that has slowed its agents for this time counts as overloaded. After a restart it has caught up sooner. */
  overloadedAfterMs: 60_000,
  /**
   * While a broker is slow, or slows its agents, no leader is replaced for a shorter silence or a shorter write. Three brokers that share
   * one busy core are silent for up to 3 s, and an election would only add to their work.
   */
  patienceMs: 5_000,
  /** Such a broker also waits up to this much longer before it sends rows or entries again on a link that has stayed open. */
  repeatAfterMs: 20_000,
  /** At least so many agents, and this share of all, may have their turn at a time. The number grows while turns are quick. */
  placesMin: 32,
  placesShareMin: 0.1,
  /**
   * While a broker waits for its processor, there are only so many places that the usual batches add up to this size. All admitted work
   * gathers at the slowest broker. With 4 MiB, its turns take seconds in `bench surge`, and it answers no query.
   */
  placesBytesMax: 1 * MIB,
  /** An agent that waits longer than the first time for its turn gets at least the second as its heartbeat interval. */
  longWaitMs: 15_000,
  longWaitHeartbeatMs: 10_000,
  /** The number shrinks when most batches take longer than this. Two ticks are usual. */
  slowTurnMs: 1_000,
  /** A turn frees its place after the first time if no batch has arrived, and else after the second. */
  unusedTurnMs: 200,
  turnMaxMs: 2_000,
  /** Both are so many times as long while a broker waits for its processor, or no turn is quick. A new turn would then only add to the work. */
  strainedTimes: 5,
  /** The same if the line also takes longer than `longWaitMs`. Places that are freed before their batches end would admit work without bound. */
  longWaitTimes: 25,
  /** If so many Hellos and heartbeats wait, new sessions are refused with RESOURCE_EXHAUSTED. Their agents come back within this time. */
  urgentMax: 500,
  comeBackMs: 4_000,
  /** TLS handshakes begin at once up to this number, and after that one at each interval. A handshake costs about half of it. */
  handshakeBurst: 20,
  handshakeEveryMs: 5,
  /** However long the turns of the event loop are, a handshake begins for each such time, up to `handshakeBurst` in a turn. */
  busyHandshakeEveryMs: 100,
  /** Connections that are accepted in one turn of the event loop. Without the native addon, it is one. */
  acceptsPerTurn: 64,
  /** Connections that wait for their handshake. More are closed. */
  handshakesWaitingMax: 2_000,
} as const;

export const agent = {
  /** Rows in one batch. More are split. */
  batchRowsMax: 600,
  /** Bytes of queued rows in one batch. It also ends after this many bytes of new schemas. */
  batchBytesMax: 256 * KIB,
  /** An agent keeps the rows that it cannot send for this time. Older ones are dropped from its queue, and counted. */
  queueAgeMaxMs: 24 * 60 * 60 * 1000,
  /** The queue on disk. At the limit the oldest rows are dropped and counted. */
  queueBytesMax: 512 * MIB,
  /** Rows kept in memory while the disk cannot be written. At the limit the oldest are dropped and counted. */
  queueMemoryBytesMax: 16 * MIB,
  /** Damaged files of a queue that are kept for inspection. A start deletes the older ones of earlier runs. */
  damagedQueueFilesMax: 16,
  /** CPU cores, temperature sensors and containers that are reported one by one. Beyond this, only the first ones are. */
  coresMax: 256,
  temperaturesMax: 64,
  containersMax: 100,
  /** File systems that are measured. */
  filesystemsMax: 1_000,
  /** A metric about failed units, or about what is near a limit, has at most so many series. Each stays for this time after its problem. */
  notableMax: 100,
  notableForMs: 10 * 60_000,
  /** What uses this share of a limit is near it. */
  notableShare: 0.7,
  /** The processes whose limits are read in five seconds. With more than three times as many, each is read less often. */
  limitReadsMax: 1_000,
  /** The part of each table of TCP sockets that is searched for waiting connections and used ports. A socket takes about 150 bytes. */
  tcpTableBytesMax: 8 * MIB,
  /** Cgroups that are searched for containers. */
  cgroupsMax: 2_000,
  /** An agent reports this many programs by name, and the disk I/O of this many units and containers. It chooses the busiest. */
  programsMax: 40,
  diskUsersMax: 20,
  /** Files of processes that stay open. The others are opened for each read. */
  processFilesMax: 4_096,
  /** The file of schemas is written anew when it is this much larger than twice the schemas that rows still need. */
  unusedSchemaBytesMax: 256 * KIB,
  /** If a broker has not responded to the Hello by then, the agent tries the next one. For a busy broker, it waits up to six times as long. */
  connectTimeoutMs: 2_000,
  /** If a broker acknowledges nothing for this time while batches wait, the agent tries the next one. */
  ackTimeoutMs: 2_000,
  /** The heartbeat interval until the broker sends another one. */
  heartbeatMs: 5_000,
  /**
   * Backoff after every broker has failed. At the maximum, 10,000 agents make about 30,000 attempts a second. While the brokers are
   * down, their operating systems refuse these. All agents reconnect within about two seconds.
   */
  backoffBaseMs: 100,
  backoffMaxMs: 2_000,
} as const;

/** Synthetic hosts (`vedette fleet`). */
export const fleet = {
  /** All hosts of the fleet must fit into one heartbeat. */
  hostsMax: 10_000,
  /** Hosts whose rows of the same second are sent in one batch. */
  hostsPerBatch: 250,
  /** While no broker acknowledges, samples are kept for this time. Older ones are dropped. */
  keptSeconds: 15 * 60,
  /** At the start, the fleet backfills this many seconds, or fewer, so that it sends about this many rows. */
  pastSeconds: 5 * 60,
  pastRows: 30_000,
} as const;
