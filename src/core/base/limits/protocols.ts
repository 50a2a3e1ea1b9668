// Limits of samples in the protocols of other programs: Prometheus's remote write and OTLP.
import { KIB, MIB } from './units.ts';

export const protocols = {
  /**
   * The series of a block (protocols/series-blocks.ts), and the size of their definitions. A host with more has several blocks. With half the
   * size of a proposal, a block leaves room for its samples. One series may be larger; it has a block of its own.
   */
  blockSeries: 1_024,
  blockBytes: 128 * KIB,
  /** The samples of one record. A proposal holds this many without splitting the record. */
  recordSamples: 3_000,
  /** A host or series that has not been reported for this time is forgotten. Prometheus counts a series as ended after the same time. */
  blockIdleMs: 5 * 60_000,
  /** The interval at which a broker looks for such series. */
  sweepEveryMs: 60_000,
  /** The memory for known series, enough for about a million; the shapes of agents' requests get at most a quarter. Further series are still stored, but their labels are read and logged each time. */
  cacheBytesMax: 512 * MIB,
  /** With a small heap, the known series take at most this share of it. So do the hosts and the new series of one request, or it gets the status 413. */
  heapShare: 0.25,
  /** The size of a decompressed request, and of the labels of all its series when each is written out. Larger ones get the status 413. */
  requestBytesMax: 16 * MIB,
  labelBytesPerRequestMax: 256 * MIB,
  /** The further bodies of one call of `Write`. With more, it is refused. */
  moreBodiesMax: 1_000,
  /**
   * The parts of an OTLP request, and the series, native histograms and symbols of a remote write. Collectors send 8,192 data points by default, and Prometheus
   * 2,000 series. A request with more gets the status 413.
   */
  resourcesMax: 50_000,
  metricsMax: 200_000,
  pointsMax: 200_000,
  seriesMax: 500_000,
  histogramsMax: 50_000,
  symbolsMax: 1_000_000,
  /**
   * The attributes, buckets or quantiles of one data point of OTLP, and the attributes of one resource. A request with
   * more gets the status 413.
   */
  pointItemsMax: 20_000,
  /** OTLP requests that take more memory than this when they are decoded are read one at a time. Smaller ones do not wait for them. */
  largeBytes: 8 * MIB,
  /**
   * A native histogram becomes a sample for each used bucket. This limit on them allows the 10,000 histograms of a large request by Prometheus. Above it, the
   * request gets the status 413. It also applies to the explicit buckets and the quantiles of OTLP.
   */
  histogramSamplesPerRequestMax: 2_000_000,
  /**
   * The size of one native histogram, and its parts: one for each used bucket, and up to four more. Clients keep 160 buckets by default.
   * A larger one is rejected. With labels of more than 75 bytes, fewer parts fit into the room for the definitions of a host's row.
   */
  histogramBytesMax: 256 * KIB,
  histogramPartsMax: 2_900,
  /** Samples and bodies that wait for the brokers. At a limit, further requests are refused with UNAVAILABLE, and the sender tries again. */
  waitingSamplesMax: 500_000,
  waitingBytesMax: 64 * MIB,
  /** Proposals of one request that are on their way at the same time. Together they fill half of what a shard lets wait. */
  proposalsAtOnce: 32,
  /** If the brokers acknowledge no part of a request for this time, it is refused with UNAVAILABLE. */
  acknowledgeMs: 10_000,
  /** A dashboard also asks the next broker after this time, plus a millisecond for so many bytes of the body. An election takes less. */
  forwardSlowMs: 3_000,
  forwardBytesPerMs: 200,
  /** Its call to a broker ends after this time. Prometheus gives up after half of it. */
  forwardDeadlineMs: 60_000,
  /** The alert about refused samples ends when there were none with its cause for this time. It has this many characters of their reason. */
  refusedForMs: 10 * 60_000,
  reasonLengthMax: 600,
} as const;

/** The deltas of OTLP, which the leader of a shard adds up. */
export const deltas = {
  /** A delta without a start, or with a longer span than `spanMaxMs`, counts as the growth of its last `unknownSpanMs`. */
  spanMaxMs: 5 * 60_000,
  unknownSpanMs: 1_000,
  /** A series whose last sample is more than this before the start of a delta gets a sample at that start. */
  pauseMs: 1_000,
  /** The used buckets in the total of an exponential histogram. Beyond them, its scale is lowered. SDKs keep 160 by default. */
  bucketsMax: 640,
  /** The later samples that late deltas may raise. Beyond them, a counter restarts at zero among these samples, and another sum refuses the delta. */
  raisedSamplesMax: 20_000,
  /** The totals between two such restarts. Each delta may also raise this many without counting toward `raisedSamplesMax`. */
  restartEvery: 32,
  /** The samples in one record, and its size with the labels. */
  recordSamplesMax: 32_000,
  recordBytesMax: 720 * KIB,
  /** The leader remembers who sent the deltas of a series for this time, and for this many. It recognizes older repeats by their values. */
  fingerprintMs: 60_000,
  fingerprintsMax: 1_024,
  /** A server remembers this many requests that have failed, and looks for them for this time after a failure. */
  failedRequestsMax: 10_000,
  failedRequestMs: 60 * 60_000,
  /** The counters of jobs that a shard knows to come by OTLP. The oldest is forgotten, until its next delta or new series. */
  metricsMax: 50_000,
  /** The work for one entry, in samples. */
  samplesAtOnce: 50_000,
} as const;

/** The senders of OTLP, which the leader of a shard keeps apart. */
export const senders = {
  /** A new series gets a zero at its start time if that is at most this long before its first sample. Otherwise it has counted before we knew it. */
  recentStartMs: 10 * 60_000,
  /** The count of a script may last so briefly that its start and its end sometimes have the same millisecond. */
  briefMs: 20,
  /** The attributes that become further labels of resources with the same name. A hash stands for the rest. */
  labelBytesMax: 400,
  /** The leader remembers so many names of resources, and so many metrics with brief counts. */
  namesMax: 50_000,
  /** It remembers so many earlier senders of one series, and of all series of its shard together. */
  formerMax: 256,
  allFormerMax: 100_000,
  /** Above this share of a limit on series, each new run of a program ends the series of its earlier runs, but at most so many at once. */
  crowdedShare: 0.75,
  endedAtOnce: 4_096,
} as const;

/** Rows sent to another system by remote write. */
export const remoteWrite = {
  /** A request is sent when it has this many samples, or when its first row has waited for `collectMs`. */
  samplesPerRequest: 20_000,
  collectMs: 2_000,
  /** Samples whose labels take more are sent in several requests. Encoding and compressing one holds the broker for some tens of milliseconds. */
  requestBytes: 512 * KIB,
  requestMs: 30_000,
  /** Backoff after a failure. */
  retryBaseMs: 250,
  retryMaxMs: 5_000,
  /** A receiver's `Retry-After` is obeyed up to this time, so that one wrong answer cannot stop the sending for days. */
  retryAfterMaxMs: 60 * 60_000,
  /** An older stale marker is not sent. The receiver has ended the series by then, and Prometheus refuses samples that are an hour old. */
  markerAgeMaxMs: 30 * 60_000,
  /** Files are read from this long before the entries that have left the log, to find samples that arrived late. */
  lateMs: 10 * 60_000,
  /** The same for a new leader, which does not know what was sent, and so repeats these samples. */
  overlapMs: 60_000,
  /** Files are read in slices of time with up to this many samples, which take 8 MB. The length of a slice adapts within these bounds. */
  sliceSamples: 500_000,
  sliceMinMs: 1_000,
  sliceMaxMs: 8 * 60_000,
  /** How often a shard saves the position of the last rows it sent. After a failover, the rows after that position are sent again. */
  savePositionMs: 5_000,
} as const;

/** `vedette prometheus import` and `compare`. */
export const imports = {
  /** The range that is read with one request, as long as a new block of Prometheus. After a stop, at most this much is copied again. */
  sliceMs: 2 * 60 * 60_000,
  /** The size of a request to the brokers, and the requests on their way. Live samples wait behind at most this much. */
  requestBytes: 512 * KIB,
  requestsAtOnce: 2,
  /** The import ends if the brokers take no samples for this time. Behind slow files, they pause for some minutes. */
  storeMs: 15 * 60_000,
  /** The time for an answer of Prometheus, and the attempts to read a range. */
  answerMs: 5 * 60_000,
  readAttempts: 4,
  /** The size of a frame of remote read. Prometheus ends one after 1 MiB by default. */
  frameBytesMax: 64 * MIB,
  /** The size of an answer of Prometheus's HTTP API. */
  answerBytesMax: 256 * MIB,
  /** `compare` divides the old data into so many ranges, and compares about so many samples of each. */
  comparedRanges: 24,
  comparedSamples: 100_000,
} as const;
