// Limits of the watch over vedette itself: its dashboards, certificates, backups and processes, and the inspector. See limits.ts.
import { KIB, MIB } from './units.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

export const upkeep = {
  /** The interval at which an installed dashboard reports to the brokers, and the time after which it counts as silent. */
  reportEveryMs: 20_000,
  silentMs: MINUTE,
  /** The dashboards and the scheduled backups that a cluster knows. A dashboard that has been silent for a day is forgotten when another reports. */
  reportersMax: 200,
  forgetMs: 24 * HOUR,
  /** The characters of a reported problem. */
  problemLengthMax: 500,
  /** A nightly backup is late this long after the last one began. A day may have 25 hours. */
  backupDueMs: 26 * HOUR,
  /** The time that the command of a backup's `--after` may take. */
  afterBackupMs: 12 * HOUR,
  /** The shortest outage of all brokers that is told afterwards, and the time for which its alert is shown. */
  outageLeastMs: 5 * MINUTE,
  outageShownMs: 5 * MINUTE,
  /** systemd restarts an installed process that has not run its timers for this long. */
  hangMs: MINUTE,
  /** A second thread begins to send `no-writes` when a broker has been blocked for this long. It must be done before that restart. */
  blockedMs: 20_000,
  /** When a write of the log has taken `stalledMs`, messages use the addresses and authorities that are fetched every `prepareEveryMs`. */
  stalledMs: 5_000,
  prepareEveryMs: MINUTE,
  bucket: {
    /** A backup stores files in pieces of this size. Those of the log are smaller, because its last piece is uploaded again. */
    pieceBytes: 4 * MIB,
    logPieceBytes: 256 * KIB,
    /** A backup reads about this much of the saved history back, a different part each day. */
    readBackBytes: 256 * MIB,
    /** The list of the files of a backup in a bucket. It takes about 250 bytes for each file. A backup with a longer list fails. */
    objectBytesMax: 256 * MIB,
    /** Requests that run at the same time. */
    requestsAtOnce: 4,
    /** A request may take this long, plus the time for its bytes at this speed. */
    answerMs: 30_000,
    slowestBytesPerSecond: 16 * KIB,
    /** Attempts at a request that fails or is throttled. A store that has never answered gets fewer. */
    attempts: 10,
    firstAttempts: 4,
    /** The first and the longest wait between them. */
    backoff: { baseMs: 500, maxMs: 20_000 },
    /** The lock of a killed backup ends after this time. A running one renews it, and a waiting one looks at it, at these intervals. */
    lockMs: 15 * MINUTE,
    renewEveryMs: MINUTE,
    lookEveryMs: 2_000,
  },
  acme: {
    /** The first and the usual wait after a failed order. Let's Encrypt allows five failed validations an hour. */
    retryLeastMs: 30_000,
    retryMostMs: HOUR,
    /** The longest wait, after days of failures or by `Retry-After`. Let's Encrypt pauses a name that keeps failing more often. */
    pauseMostMs: 24 * HOUR,
    /** The failures in a row that raise an alert. */
    failuresTold: 3,
    /** The time and the size of one answer of the authority. */
    answerMs: 30_000,
    answerBytesMax: MIB,
  },
} as const;

export const inspector = {
  /** The longest time for which transitions can be requested. Each statechart keeps only its latest ones. */
  withinMaxMs: 15 * 60_000,
  /** Statecharts that a process keeps for that time after their end. Beyond this, it forgets the oldest. */
  endedKeptMax: 1_000,
  /** The characters of the globs that select statecharts. A longer list is refused. */
  globsLengthMax: 200,
  /** Processes that get one request, including agents. Beyond this, the response is marked as incomplete. */
  processesMax: 1_000,
  /** Messages in a recording. Further ones are only counted. */
  messagesMax: 200_000,
  /** The size of an uncompressed recording. */
  recordingBytesMax: 256 * MIB,
  /** The number of recent messages that a broker records while the inspector is open, and how long it goes on after the last request. */
  messagesKeptMax: 10_000,
  keptForMs: 10_000,
  /** The number of recent messages of elections that a broker or a dashboard keeps, also while nobody asks. */
  votesKeptMax: 1_000,
  /** A dashboard asks for the roles in the control group after this time for each broker, and more seldom if there is only one. */
  laneMs: 333,
  singleLaneMs: 30_000,
  /** Agents that have not responded by then are left out. */
  agentTimeoutMs: 500,
  /** Equal requests within this time share one response of an agent. */
  sharedMs: 900,
  /** Hosts whose batches are followed at the same time. A further one is refused. */
  followedHostsMax: 16,
  /** The steps that a process keeps for such a host. Then it drops the older half. */
  followedStepsMax: 10_000,
  /** If a step concerns more rows or log entries, only the newest are noted. */
  followedRowsMax: 100,
} as const;
