// Limits for readers: subscriptions, queries, aggregates.
import { KIB, MIB } from './units.ts';

/** Subscriptions at a broker. */
export const subscriptions = {
  /** Open subscriptions. More are refused with RESOURCE_EXHAUSTED. */
  perBrokerMax: 2_000,
  /** Names or globs in one request, counted separately for hosts and metrics. More are refused with INVALID_ARGUMENT. */
  patternsMax: 200,
  /** Rows that arrive within this time are sent in one message. */
  gatherMs: 10,
  /** About the size of one message. A larger log entry is sent alone and undivided, because a cursor covers whole entries. */
  responseBytes: 256 * KIB,
  /** Bytes that one subscription processes in one turn of the event loop, before it yields to the others. */
  turnBytes: 1 * MIB,
  /** The newest entries of a shard, kept in memory for all subscribers that keep up. Slower subscribers read the log. */
  tailBytes: 1 * MIB,
  /** Bytes read from a shard's log at once, and shards that one subscription reads at the same time. */
  readBytes: 256 * KIB,
  readsMax: 4,
  /** Bytes that wait for one subscriber: newest rows with `latest`, and responses of other brokers. Beyond this: RESOURCE_EXHAUSTED. */
  bufferedBytesMax: 16 * MIB,
  /** Responses of another broker that wait. At the limit that broker is paused. */
  remoteBytes: 256 * KIB,
  /** The interval at which a live subscription checks all its shards, so that its cursor also advances in those without new rows. */
  checkEveryMs: 1_000,
  /** An idle stream sends its cursor this often. */
  keepAliveMs: 5_000,
  /** A subscription starts without the brokers that have not responded by then. */
  openTimeoutMs: 1_000,
  /** With `latest`, a subscriber that has not caught up by then skips to the newest rows. */
  catchUpTimeoutMs: 10_000,
  /** The default of the setting `subscriptions.backfillMaxMs`, which limits `backfill_ms`. Earlier rows are reported as a gap. */
  horizonMs: 15 * 60 * 1000,
  /** The assumed maximum of clock differences between brokers, and of a replica's lag. Used to find "now" in a log by time. */
  skewMs: 2_000,
  rateHzMax: 1_000,
  /** A stream retires a schema that it has not used for one to two times this long. Prometheus ends a series after the same time. */
  schemaIdleMs: 5 * 60_000,
  /** If the schemas of a stream have more series, it retires them all, and announces again those that it needs. The largest host fits twice. */
  announcedSeriesMax: 1_000_000,
  /** After this many failed reads of the log in a row, the stream ends with UNAVAILABLE, so that the client tries another broker. */
  readFailuresMax: 5,
  readRetryMs: 100,
  /** Backoff between attempts to continue at another replica. */
  retryBaseMs: 20,
  retryMaxMs: 1_000,
} as const;

/** Queries at a broker. */
export const queries = {
  /** A target that Prometheus has removed stays in lists of hosts for this time. Its samples stay like all others. */
  removedListedMs: 5 * 60_000,
  /** Rows in one response to a query for rows. The next page has the rest. */
  rowsMax: 10_000,
  /** Values in one response. They take 2 MB, and gRPC clients accept 4 MB by default. The next page has the rest. */
  valuesMax: 250_000,
  /** About the size of the names and labels in one response. If a host's series have more, they come in groups, each with pages of its own. */
  labelBytesMax: 1_500_000,
  /** Hosts in one response. */
  hostsMax: 1_000,
  /** Names or globs in one request, counted separately for hosts and metrics. */
  patternsMax: 1_000,
  /** Characters in all globs of such a list. Matching one label value against them takes up to 0.1 s. */
  globsLengthMax: 32 * KIB,
  /** The timeout of a call. It is a little shorter than the dashboard's. */
  deadlineMs: 1_800,
  /** The timeout of one attempt at one broker, so that there is time for another if the leader hangs. */
  attemptMs: 700,
  /** A leader that cannot reach a quorum fails the call after this time, well before the broker that called it gives up. */
  confirmMs: 400,
  /** The delay between attempts to reach a shard's leader. */
  retryMs: 25,
  /** Requests in one batch, and how many of them run at the same time. More are refused with INVALID_ARGUMENT. */
  batchMax: 1_000,
  batchConcurrency: 16,
  /** A response that covers several shards waits this long for all of them. Then it names those that are missing. */
  listMs: 1_000,
  /** Shards whose leadership is confirmed at the same time for one call. */
  readsMax: 16,
  /** Processing time in one turn of the event loop, for all queries together. */
  turnMs: 5,
  /** While the mean of about `busyTurns` turns counts as a pause, they get this share of a turn instead, up to `busyTurnMs`. Otherwise they would starve. */
  busyShare: 0.4,
  busyTurnMs: 200,
  busyTurns: 8,
  /** Small queries go on beyond `turnMs`, until the turn has taken this long. */
  longTurnMs: 25,
  /** So many of those that have waited begin in each turn. Each may take a few milliseconds. */
  startsPerTurn: 8,
} as const;

/** Aggregates and top k. */
export const compute = {
  /** The steps in the result of an aggregate, its groups × steps, and the hosts in a Top-K. More are refused with INVALID_ARGUMENT. */
  stepsMax: 11_000,
  cellsMax: 2_000_000,
  topMax: 1_000,
  /** The labels by which an aggregate groups, and those by which it selects. More are refused with INVALID_ARGUMENT. */
  labelsMax: 100,
  /** Aggregates with groups and steps, or with a group for each series, that a broker answers at the same time, and that wait. */
  large: { atOnce: 8, waitingMax: 500 },
  /** An aggregate that takes longer is ended, even if its caller still waits. */
  deadlineMs: 60_000,
  /** The range of a query without a start. */
  rangeMs: 60 * 60 * 1000,
  /** Callers that accept an older result get one that is at most this old. */
  freshMs: 1_000,
  /** Values in all results that are kept for such callers. A result that does not fit is not kept. */
  sharedValuesMax: 2_000_000,
  /** Queries that wait for a thread. More are refused with RESOURCE_EXHAUSTED. */
  waitingMax: 64,
  /**
   * Aggregates with fewer samples run on the main thread, where they take about 0.1 ms. Until the first thread has started, larger ones do, too,
   * up to a few milliseconds.
   */
  inlineSamplesMax: 20_000,
  inlineAtStartMax: 500_000,
  /** Only a top k or a larger aggregate starts the threads, or keeps them. They take 20 MB, which the rules of a small fleet are not worth. */
  startSamplesMin: 150_000,
  /** PromQL uses the threads for a selector that matches this many hosts with rows. Fewer are read on the main thread. */
  windowHostsMin: 16,
  /** Numbers that one job returns for PromQL, in about 8 MB, for each 1,000 hosts of a broker. The remaining hosts get another job. */
  windowNumbersMax: 1_000_000,
  /** Threads end after this time without such a query. */
  idleMs: 30_000,
} as const;

/** Explain: the series that changed in a range. */
export const explain = {
  /** The series that "What changed?" lists: by default, and at most. A request for more is refused with INVALID_ARGUMENT. */
  k: 10,
  kMax: 1_000,
  /** The default time range of "What changed?", and the longest one. A longer one is refused with INVALID_ARGUMENT. */
  rangeMs: 5 * 60_000,
  rangeMaxMs: 31 * 24 * 60 * 60_000,
  /** Questions that a broker answers at the same time. More wait, and beyond `waitingMax` they are refused with RESOURCE_EXHAUSTED. */
  atOnce: 4,
  waitingMax: 200,
  /** "What changed?" is ended if it takes longer. A caller waits a little longer: `callTimeoutFactor` times its usual timeout. */
  deadlineMs: 30_000,
  callTimeoutFactor: 16,
  /**
   * Points of one host that are kept while its other series are read. They take up to 100 MB. Beyond this, a search for the onset reads
   * the host twice, and further programs and new counters are compared only if they have a past of their own.
   */
  heldPointsMax: 4_000_000,
} as const;

/** Live data over QUIC. A client that reaches a limit is refused, and uses the WebSocket. */
export const webTransport = {
  /** Connections over QUIC to one dashboard, in all and from one address. Further clients use the WebSocket. */
  connectionsMax: 1_000,
  connectionsPerAddressMax: 100,
  /** Streams that a client may have open, in each direction. Browsers need five. */
  streamsMax: 16,
  /** The amount of data that a client may send before it is read. */
  receiveBytes: 256 * KIB,
  headerBytesMax: 16 * KIB,
  messageBytesMax: 256 * KIB,
  /** A connection without a session is closed after this time. */
  openMs: 5_000,
  /** A client that sends nothing for this time is gone. Pings make it send something. */
  idleMs: 15_000,
  keepAliveMs: 5_000,
  /** When a connection is closed, the client has this time to read the reason. */
  closeMs: 1_000,
  /** Datagrams that wait to be sent. At the limit, all of them are dropped in favour of the new one. */
  datagramsMax: 256,
  /** The data of a datagram, without the id of its subscription. */
  datagramBytes: 1_000,
  /** The interval at which everything that was sent in datagrams is sent on a stream, too. */
  repeatMs: 2_000,
  /** A browser needs a ticket to open a session: the time for which a ticket is valid, and their number. At the limit, the oldest is removed. */
  ticketMs: 30_000,
  ticketsMax: 10_000,
  /** A certificate is valid for 12 days, and is renewed after this time. */
  renewCertificateMs: 5 * 24 * 60 * 60 * 1000,
  checkCertificateMs: 60 * 60 * 1000,
} as const;

/** PromQL. A query that exceeds a limit on its size is refused with INVALID_ARGUMENT, which says what to narrow. */
export const promql = {
  /** Characters in a query. The length is limited because locating a syntax error is slow. */
  lengthMax: 32 * KIB,
  /** Characters in all queries whose syntax is remembered: about 500 of a dashboard, in a megabyte or two. Others are parsed again. */
  parsedLengthMax: 64 * KIB,
  /** Characters in all parameters of a request. An HTTP body has 1 MiB, and escapes make it up to three times as long. */
  parametersLengthMax: 4 * MIB,
  /** Steps of a range query, as in Prometheus, and of a subquery. */
  stepsMax: 11_000,
  subqueryStepsMax: 50_000,
  /** The series that one selector may give. One instance may have 200,000. With one step, they take about 150 MB. */
  seriesMax: 250_000,
  /** Values (series × steps) of one selector, `count_values` or operator, and of all parts of a query that are in memory at once. */
  valuesMax: 4_000_000,
  heldValuesMax: 16_000_000,
  /**
   * The native histograms that one selector gives on one broker, in values: 24 for each histogram, and 2 for each used bucket. They also
   * count toward `heldValuesMax`, and fit into one gRPC message.
   */
  histogramValuesMax: 10_000_000,
  /**
   * The samples of the parts of native histograms that a selector holds at once. They take 256 MB. A host that has more is read in several passes,
   * and a single histogram that has more is refused. That is a week of 160 buckets with a sample every 7 s.
   */
  heldPartSamplesMax: 16_000_000,
  /** The samples of one native histogram in the range of a selector. Without their buckets, they take about 250 MB. */
  histogramSamplesMax: 1_000_000,
  /** Different warnings and infos about the parts of one query. Further ones are left out. */
  notesMax: 100,
  /** Characters in all labels of a series to which the query adds one. */
  labelsLengthMax: 8 * KIB,
  /** Values in one answer. They take about 25 MB. */
  answerValuesMax: 1_000_000,
  /** Bytes in one answer, with its labels. A gRPC message has at most 64 MiB. */
  answerBytesMax: 60 * MIB,
  /** Samples that one selector may read on one broker. Unpacking them takes about half of `deadlineMs`. */
  samplesMax: 4_000_000_000,
  /** Units of work (core/base/work.ts) for the windows of one function such as `quantile_over_time`. They take about as long as `deadlineMs`. */
  windowUnitsMax: 3_000_000_000,
  /**
   * Instructions of one regular expression, which is compiled in about 40 ms without a pause, and of all matchers in a query. A matcher with a
   * long list of alternatives is compiled in parts, and the first limit is for each part.
   */
  regexSizeMax: 8_000,
  regexSizesMax: 40_000,
  /** Instructions × characters of one match. At worst, they take about 50 ms. */
  regexStepsMax: 2_000_000,
  /** Parts of a query inside each other; `a + b + c` has three levels. A chain of 1,000 operators overflows the stack. */
  depthMax: 600,
  /** How long a selector waits for a broker that is not connected, as a multiple of the timeout of an aggregate. */
  timeoutFactor: 4,
  /** A query that takes longer is ended. Calls for PromQL wait a little longer: `callTimeoutFactor` times the usual timeout. */
  deadlineMs: 30_000,
  callTimeoutFactor: 16,
  /** A route waits this much longer than the query may take, so that the broker's own answer has time to arrive. */
  answerGraceMs: 1_000,
  /**
   * Queries that a broker evaluates at the same time. More wait, and beyond `waitingMax` they are refused with RESOURCE_EXHAUSTED. Rules have
   * a queue of their own, with the same limits.
   */
  atOnce: 4,
  waitingMax: 200,
  /** The shortest interval of a recording rule, and how often the leader checks which rules are due. */
  recordEveryMinMs: 5_000,
  recordPollMs: 1_000,
} as const;

/** The steps of range queries that a broker keeps, so that a repeated query reads only its new ones. What is not kept is read again. */
export const stepCache = {
  /** The size of the cache, as a share of the memory for rows (`--memory`), and at least. It comes on top of that memory. */
  memoryShare: 1 / 16,
  bytesMin: 1 * MIB,
  /** One selector may take this share of the cache. */
  entryShare: 1 / 4,
  /** Steps that no query has used for this time are removed. Dashboards rarely refresh less often. */
  keptMs: 16 * 60_000,
  /** Steps that were used within this time do not make room for others. Otherwise a dashboard that does not fit would never find any. */
  protectedMs: 70_000,
  /** A shard notes the times of its changes to this precision. So up to this much is read again without need. */
  grainMs: 10_000,
} as const;
