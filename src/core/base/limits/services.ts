// Limits of the services that an agent finds on its host.
import { KIB, MIB } from './units.ts';

export const services = {
  /** The services in the list of one host, and their size. The later ones are left out. */
  listMax: 64,
  listBytesMax: 32 * KIB,
  /** The characters of a name and of a reason. Longer ones are cut. */
  nameMax: 64,
  reasonMax: 300,
  /** The characters of a remedy. A longer one is left out, because a part of a command may do harm. */
  remedyMax: 1_000,
  /** The characters of its unit, container or mount point. A longer name is left out. */
  runsInMax: 255,
  /** The ports of a host that are tied to their units, and those that are tied to one nginx. The higher ones are left out. */
  portsMax: 128,
  /** The IP addresses of a host by which checks find it. Further ones are left out. */
  addressesMax: 64,
  /** A port stays tied to its unit for this time after it was closed. */
  closedPortMs: 15 * 60_000,
  /** A server that has just crashed is asked again at this interval, so many times, before it counts as down, if the brokers take no announcements. */
  recovery: { pauseMs: 1_000, tries: 5 },
  /** An agent sends its list with the first heartbeat after a change, and again at this interval. */
  repeatMs: 20_000,
  /** The interval at which the listening ports are read, unless `--scrape-interval` is shorter. The processes are read when these change. */
  listenersEveryMs: 10_000,
  /** The processes are also read at this interval, and at the shorter one while a service is refused or down. */
  scanMs: 5 * 60_000,
  waitingScanMs: 30_000,
  /** The processes of one program that are looked at, oldest first. */
  processesMax: 1_000,
  /** A process with more open files counts as one whose files are hidden. */
  descriptorsMax: 1_000,
  /** A refusal is tried again at the first interval, so many times, and then at the second. A busy server always gets the first. */
  retryMs: 30_000,
  quickRetries: 10,
  rareRetryMs: 15 * 60_000,
  /** The pauses after the refused logins of a server that has never let the agent in. The last one repeats. */
  loginPausesMs: [30_000, 2 * 60_000, 10 * 60_000, 60 * 60_000],
  /** A server that starts after the agent is watched after so many readings, if it has an unusual port, or none. It may be a temporary one. */
  settleReadings: { unusualPort: 2, noPort: 8 },
  /** While the host boots or installs packages, a server may be away for this time before it counts as down. */
  excuseMs: 90_000,
  /** Without `--services auto`, a service that has stopped stays in the list for this time. */
  stoppedMs: 24 * 3_600_000,
  /** The series of an exporter, such as `phpfpm_up`, that become 0 when it fails with its server. Further ones end. */
  upSeriesMax: 100,
  probe: {
    /** A probe that has never had an answer waits for this time. A longer answer is not read. */
    firstWaitMs: 3_000,
    answerBytesMax: 16 * KIB,
    /** The interval of a probe that the server logs, while nothing is wrong. */
    loggedEveryMs: 5 * 60_000,
    /** The interval of the probe for a full PostgreSQL, MySQL, PgBouncer or MongoDB, unless it has more clients than ever. */
    costlyEveryMs: 15 * 60_000,
    /** A server without a probe turns clients away, if some wait in its queue at so many looks in a row. */
    queue: { looks: 5, pauseMs: 500 },
  },
  /** The configuration files of one nginx together, and the depth of their includes. The rest is left out. */
  configBytesMax: 32 * MIB,
  includesDeepMax: 8,
  /** The addresses, names and paths at which the agent asks one nginx for its status. */
  pagesMax: 16,
  /** The upstreams of one nginx that are watched. The later ones are left out. */
  upstreamsMax: 1_000,
  /** An answer of Redis or MySQL, and all answers of PostgreSQL in one reading. A longer one counts as no answer. */
  infoBytesMax: 1 * MIB,
  rowsBytesMax: 16 * MIB,
  /** PostgreSQL and MySQL cancel a query of the agent after this time. Only the series from that query are left out. */
  statementMs: 2_000,
  /** The sizes of databases and of the WAL are read at every fourth reading, and more rarely after a failure. */
  costlyEveryReadings: 4,
  failedEveryReadings: 60,
  /** A slot of PostgreSQL that has a reader may hold back so many times `max_wal_size`. More raises an alert. */
  slotWalSizes: 10,
  /**
   * The errors that a server counts mean an outage when they have come for `beginsMs`. If so many readings over `steadyMs` have shown some,
   * the outage lasts until none has come for `pauseMs`.
   */
  errors: { beginsMs: 10_000, steadyRises: 4, steadyMs: 25_000, pauseMs: 40_000 },
  /** A transaction of PostgreSQL that has made a query wait is remembered for this time. */
  blockerMs: 5 * 60_000,
  mysql: {
    /** The option files that are read for one server, and the size of each. Further and larger ones are left out. */
    optionFilesMax: 100,
    optionBytesMax: 256 * KIB,
    /** A shorter wait for a lock is ordinary work. */
    waitLeastMs: 2_000,
    /** Of the time before a wait was first seen, only this much counts. */
    waitBeforeMs: 15_000,
    /** A wait goes on for this time while only shorter ones are seen. */
    waitPauseMs: 20_000,
    /** A wait that comes back so many times, each within this time, counts as one that never paused. */
    waitReturns: { times: 2, withinMs: 65_000 },
    /** With less free space, its disk is full. InnoDB lets a file grow by this much. */
    diskFullBytes: 4 * MIB,
  },
  redis: {
    /** Loading for longer counts as refusing clients. */
    loadingMs: 10_000,
    /** A server with more clients is not asked for their list, so a pause of writes shows only if INFO tells it. */
    clientsListedMax: 2_000,
    /**
     * A server that can evict nothing is full when its free memory is at most `fullShare` of `maxmemory`, and at most `fullBytes`. Once it
     * is full or has refused a write, it counts as full until more than `nearShare` and more than `nearBytes` are free. With a `maxmemory` of
     * 100 MiB, it is full from 256 KiB free, until over 2 MiB are free.
     */
    memory: { fullShare: 0.01, fullBytes: 256 * KIB, nearShare: 0.02, nearBytes: 128 * KIB },
  },
} as const;
