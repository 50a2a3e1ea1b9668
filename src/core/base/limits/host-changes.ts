// Limits of the changes that agents annotate and announce. See limits.ts.
import { MIB } from './units.ts';

export const hostChanges = {
  /**
   * The changes of hosts, such as boots and upgraded packages, that a cluster keeps, and their characters together.
   * Beyond that, the oldest are deleted. They do not count as `annotations.stored`.
   */
  stored: { max: 10_000, lengthMax: 8 * MIB },
  /** The changes of one kind that are kept for a host, by the brokers and by an agent that cannot reach them. The oldest are deleted. */
  perHostMax: 50,
  /** The packages or units that a change names, and the characters in a name. Further ones are only counted. */
  thingsMax: 40,
  nameLengthMax: 200,
  /** A change that is dated further ahead gets the brokers' time. */
  aheadMaxMs: 24 * 60 * 60_000,
  /** An agent looks for changes this often. It asks rpm, which is a process, less often. */
  lookMs: 2_000,
  rpmEveryMs: 10_000,
  /** A longer pause between two packages begins a new annotation. */
  runGapMs: 2 * 60_000,
  /** A unit that stops and starts within this time has restarted. */
  restartGapMs: 5 * 60_000,
  /** After so many restarts, a unit gets no further annotation until it has had none for `calmMs`. */
  restartsMax: 4,
  calmMs: 30 * 60_000,
  /** The containers whose images an agent remembers. It forgets those that it has not seen for the longest time. */
  containersMax: 2_000,
  /** The changes that a broker stores at a time. It refuses more, and their agents try again. */
  callsAtOnce: 4,
  retry: { baseMs: 1_000, maxMs: 30_000 },
  /** A unit that does not run for this long was stopped. */
  stoppedMs: 4_000,
  /** A change is a cause only within this time before an alert began, and a restart or a boot within `startMs`. If something is down, a package may also be `lateMs` later. */
  beforeMs: 2 * 60_000,
  startMs: 30_000,
  lateMs: 60_000,
  /** The default of `alerts.plannedMs`. */
  plannedMs: 3 * 60_000,
  /** What is still down so long after the end of a boot or an installation is told. */
  afterEndMs: 40_000,
  /** The alert of a site that has failed during such a change waits at most this long while no further request fails. */
  calmSiteMs: 15 * 60_000,
  /** After a boot, an agent asks systemd this often whether it has ended, for at most `loopMs`. */
  bootedEveryMs: 3_000,
  /** The announcements that a cluster keeps, and that a broker stores at a time. The oldest are deleted, and agents try again. */
  announcements: { max: 5_000, lengthMax: 2 * MIB },
  announcementsAtOnce: 16,
  /** An agent looks for something to announce this often. At a shutdown, it waits for the brokers for `leaveMs`. */
  announceEveryMs: 1_000,
  leaveMs: 4_000,
  /** On a host with an installed agent, the other services stop this much later at a shutdown. */
  headStartMs: 3_000,
  /** The progress of an installation is announced this often. It is over when nothing has changed for `installedAfterMs`, and its lock is free. */
  progressEveryMs: 30_000,
  installedAfterMs: 10_000,
  /** A host that is found offline later than this after it has announced its boot has failed again. */
  returnMs: 10_000,
  /** An alert that has waited for a change goes on waiting for this time after the start of the leader. */
  brokerStartMs: 30_000,
  /** So many shutdowns within `loopMs` are a loop, which gets no time. */
  loopShutdowns: 3,
  loopMs: 15 * 60_000,
} as const;
