// Limits of the series of other programs in a broker's memory (actors/cluster/shard/series).
import { KIB, MIB } from './units.ts';

export const series = {
  /** The default of `series.perHostMax`: twice what a large kube-state-metrics has, so that its series can all be replaced at once. */
  perHostMax: 400_000,
  /** By default, a broker may have one active series for this much of its memory, but at least `perBrokerMin`. */
  memoryBytesEach: 1 * KIB,
  perBrokerMin: 250_000,
  /**
   * The labels of all active series at a broker may take this size times the number of series that it allows. Then new
   * series are refused, so that a few with very long labels cannot fill its memory.
   */
  labelBytesEach: 2 * KIB,
  /** The names and labels of one series. The rest of a log entry is for its samples and its host. The samples of a larger one are refused. */
  definitionBytesMax: 832 * KIB,
  /** A series without samples for this time is no longer active. Prometheus looks back five minutes, and a sample may be five ahead. */
  idleMs: 10 * 60_000,
  /** A series that has ended stays in memory for this time, so that queries of the last hour need no files. */
  endedKeptMs: 70 * 60_000,
  /** A shard remembers this many series of OTLP that have left its memory, because their senders may return. */
  leftMax: 50_000,
  /** The interval at which a shard looks for such series. That takes about 10 ms for 200,000. */
  sweepEveryMs: 30_000,
  /** Series that end or leave memory in one sweep. If there are more, the next sweep follows after `sweepPauseMs`. */
  sweepSeriesMax: 10_000,
  sweepPauseMs: 100,
  /** The interval at which a broker forgets the schemas that it has not used since the last time, and compares its series with its memory. */
  tidyEveryMs: 60_000,
  /** Series that take less than this get no warning, however small the memory is. The process itself takes more. */
  warnBytesMin: 32 * MIB,
  /** A chunk of a snapshot ends after this many samples, however small it is, because it is written and read in one turn. */
  chunkSamplesMax: 50_000,
  /**
   * For each sample in a snapshot, the log grows by this many bytes before the next one. A sample takes 10 bytes in the log, so snapshots
   * write at most 2.5 samples for each new one.
   */
  logBytesPerSavedSample: 4,
  /** Requests for status/tsdb that run at the same time, and that wait. Each holds a count for every value of a label. */
  statusQueue: { atOnce: 2, waitingMax: 50 },
  /** The largest `limit` of such a request, as in Prometheus. */
  statusLimitMax: 10_000,
  /** The counts that another broker sends for one shard. Beyond this, the rarest values are left out, and the answer says so. */
  statusBytesMax: 1 * MIB,
} as const;

/** The figures that are derived for hosts without an agent (actors/cluster/shard/hosts/derive-figures.ts). */
export const figures = {
  /** A shard derives figures this long after samples have arrived, but at most once in `everyMs`, because that adds an entry to its log. */
  gatherMs: 50,
  everyMs: 1_000,
  /** The time to wait for the rest of a scrape, or for the files. Prometheus holds a sample for up to five seconds. After that, a figure does without. */
  waitMs: 20_000,
  /** A counter that is not in memory continues its last value in the files, if that is this close to the end of its host there. */
  filedMs: 15 * 60_000,
  /** An agent, or one of several exporters of a host, no longer counts if it is this far behind. */
  silentMs: 2 * 60_000,
  /** While the exporter of a host is silent, its other series are looked at again at this interval. */
  replanMs: 60_000,
  /** Series of one host: enough for 1,000 file systems. Further ones get no figures. */
  seriesMax: 6_100,
  /** The scrapes of one host, and the samples of all hosts, that are read without a pause. */
  scrapesAtOnce: 250,
  samplesAtOnce: 50_000,
} as const;

/** The scrape jobs that report for a host or a target (actors/cluster/shard/hosts/watch-jobs.ts), and the alerts about them. */
export const jobs = {
  /** A shard looks at hosts with new samples at this interval, and at the others every `recheckMs`. It sorts their series again after `replanMs`. */
  everyMs: 1_000,
  recheckMs: 15_000,
  replanMs: 60_000,
  /** A host whose series change is sorted again only after a second for so many of them. Otherwise a first scrape would take quadratic time. */
  replanSeriesPerSecond: 20_000,
  /** A scrape job of one host is silent after `quietMs`. `job-silent` fires after `silentMs`. */
  quietMs: 150_000,
  silentMs: 315_000,
  /** A scrape job whose samples are further apart than `rareMs` has its interval longer, up to `intervalMaxMs`. */
  rareMs: 2 * 60_000,
  intervalMaxMs: 25 * 60 * 60_000,
  /** The silence of a sender of OTLP is an outage once it has run for `longRunMs`. If it shuts down in order, it must have run for `batchMaxMs`. */
  longRunMs: 15 * 60_000,
  batchMaxMs: 6 * 60 * 60_000,
  /** If it sends only deltas, it must have done so for this time without a gap. That includes a night. */
  busyMs: 24 * 60 * 60_000,
  /** The jobs of hosts for which the leader of a shard follows that. */
  sendersMax: 100_000,
  /** A host without an agent that has reported only once has no known rhythm. Its alert waits this long for a second report. */
  secondReportMs: 65 * 60_000,
  /** Scrape jobs whose last samples are this close share an alert. It begins only within `beginsWithinMs` of them. */
  togetherMs: 90_000,
  beginsWithinMs: 60 * 60_000,
  /** A failed scrape of a machine waits at most this long to see whether the whole machine is down: a scrape, and three heartbeats. */
  machineWaitMs: 90_000,
  /** A built-in alert waits at most this long for a user's rule about `up` to begin its own. */
  ruleWaitMaxMs: 10 * 60_000,
  /** When an alert that has replaced a built-in one is over, the built-in one has this long to end, too. */
  standInMs: 90_000,
  /** A host keeps as many scrape jobs as fit into this size, failing ones first, and each this many labels. Longer values are left out. */
  bytesMax: 24 * KIB,
  labelsMax: 40,
  valueLengthMax: 200,
  /** An alert about several series keeps this many characters of their values for each label. Receivers do not see the others. */
  labelLengthMax: 2_000,
  /** The series that are read without a pause. */
  seriesAtOnce: 100_000,
} as const;
