// Limits of saved dashboards (`dashboards`), of annotations, and of the process that serves browsers (`dashboard`). See limits.ts.
import { KIB, MIB } from './units.ts';

export const dashboards = {
  /** Dashboards in a cluster, and the characters of all together. More are refused. They do not count as `control.documents`. */
  stored: { max: 2_000, lengthMax: 16 * MIB },
  /** One dashboard as JSON, which must fit into a request and into an entry of the log. A larger one is refused. */
  bytesMax: 960 * KIB,
  /** Panels and rows in a dashboard, its variables, and the queries of a panel. More are refused. */
  panelsMax: 2_000,
  variablesMax: 100,
  queriesPerPanelMax: 100,
  /** The items of other lists, such as the choices of a variable or the overrides of a panel. More are refused. */
  itemsMax: 2_000,
  /** The instructions of all different regular expressions in a dashboard. More are refused; a panel of Grafana is then not drawn. */
  regexSizesMax: 200_000,
  /** The characters that the translation of a dashboard of Grafana copies, as for a panel that takes the queries of another. More are refused. */
  copiesLengthMax: 8 * MIB,
  /** The levels of rows and tabs in a dashboard of Grafana. More are refused. */
  nestedSectionsMax: 20,
  /** Characters in the name of a dashboard, in the title of a panel, and in a description. */
  nameLengthMax: 100,
  titleLengthMax: 200,
  descriptionLengthMax: 2_000,
  /** The shortest and the longest time range that a dashboard can open with. */
  windowMinMs: 10_000,
  windowMaxMs: 3_650 * 24 * 60 * 60 * 1000,
} as const;

export const annotations = {
  /** Annotations in a cluster, and the characters of all together. Beyond that, the oldest are deleted. They do not count as `control.documents`. */
  stored: { max: 20_000, lengthMax: 8 * MIB },
  /**
   * The annotations of one token that is not an admin's, and their characters. Beyond that, its own oldest are deleted.
   * If more than `waitingMax` of its requests wait at a broker, further ones are refused.
   */
  ofToken: { max: 2_000, lengthMax: 800 * KIB, waitingMax: 1_000 },
  /** Characters in the text of an annotation, and in all its names and globs. More are refused. */
  textLengthMax: 2_000,
  hostsLengthMax: 32 * KIB,
  /**
   * An annotation that is dated further ahead is refused. Its time is probably in the wrong unit, and it would never be
   * deleted as the oldest.
   */
  aheadMaxMs: 366 * 24 * 60 * 60 * 1000,
  /** The annotations in an answer, unless the request has a `limit`. */
  listed: 1_000,
  /** After this time, an annotation is answered without warnings about unknown hosts. */
  hostsDeadlineMs: 1_000,
} as const;

export const dashboard = {
  /** How often each broker is asked for the list of brokers: normally, and while the cluster is being created or no broker responds. */
  membersIntervalMs: 5_000,
  foundingIntervalMs: 500,
  /** The timeout of a call to one broker. */
  callDeadlineMs: 2_000,
  /** After this time without a response, the next broker is asked, too. */
  callTimeoutMs: 400,
  /** When all brokers have failed, they are asked once more, after a random delay. */
  callRetry: { baseMs: 200, maxMs: 200 },
  /** If a stream has received nothing by then, another broker is tried. It is longer than brokers wait for each other. */
  answerTimeoutMs: 1_500,
  /**
   * A shared stream keeps messages for this time, up to this size of packed values. As JSON they take about eight times as much. Browsers
   * that are further behind get their own stream from a broker.
   */
  keptMs: 5_000,
  keptBytes: 1 * MIB,
  /** A browser that has kept up with its own stream for this time tries the shared one again. */
  rejoinAfterMs: 10_000,
  /** Values in one response about a host. More are refused with RESOURCE_EXHAUSTED: use a shorter range or fewer metrics. */
  answerValuesMax: 2_000_000,
  /** Subscriptions of one browser connection. More are refused with RESOURCE_EXHAUSTED. */
  subscriptionsPerConnectionMax: 64,
  /**
   * With this many different live queries, a dashboard refuses further ones. For a caller that has few subscriptions,
   * the limit is twice as high.
   */
  liveQueriesMax: 1_000,
  /** Live queries of one kind that run at the same time. The others wait for their turn. A caller is a token, or else an address. */
  liveAtOnce: { ofConnection: 4, ofCaller: 8, ofDashboard: 32 },
  /** The shortest and longest interval between results of a live query. */
  liveEveryMinMs: 250,
  liveEveryMaxMs: 60 * 60 * 1000,
  /** After a slow answer with PromQL or alerts, a live query pauses this many times as long, so that it cannot keep the brokers busy. */
  livePauseFactor: 4,
  /** A subscription to PromQL ends if a result is larger. It would hold up the others on its connection. */
  liveResultBytesMax: 4 * MIB,
  /** An unchanged list of alerts is sent again after this time, as a sign of life. */
  alertsRepeatMs: 5_000,
  /** While a live query selects nothing, its names are checked this often. A check asks every shard. */
  namesCheckMs: 30_000,
  /** The answer to a pull ends after this size of packed values, or after this time. It then says that there is more. */
  pullBytes: 256 * KIB,
  pullMs: 10_000,
  /** A pull ends with what it has if its broker is silent for this time. */
  pullSilenceMs: 3_000,
  /** A connection is closed after this many malformed messages. */
  malformedMessagesMax: 10,
  /** The maximum `window` of a subscription, that is, of data messages without an `ack`. */
  windowMax: 10_000,
  /** Backoff between attempts to resume a stream after every broker has failed. */
  backoffBaseMs: 50,
  backoffMaxMs: 2_000,
} as const;
