// Limits of the watch over vedette itself: its dashboards, certificates, backups and processes. See limits.ts.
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
  /** The time that the command of `--after` may take. */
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
    /** The list of a backup, which takes about 250 bytes a file. A backup with a longer one fails. */
    objectBytesMax: 256 * MIB,
    /** A restored cluster deletes no backup of the former one that is younger than this. */
    formerKeptMs: 7 * 24 * HOUR,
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
