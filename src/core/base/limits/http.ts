// Limits of HTTP. See limits.ts.
import { KIB, MIB } from './units.ts';

/** The HTTP server, and the client for scrapes, remote write and notifications. */
export const http = {
  /** The URL and the headers of a request to vedette. Grafana puts all chosen hosts into the URL. More gives the status 431. */
  requestHeadBytesMax: 1 * MIB,
  /** A refused client has this time to read the answer. Then its connection is closed. */
  lingerMs: 1_000,
  /** The headers of a response to vedette. With more, the request fails. */
  responseHeadBytesMax: 256 * KIB,
  /** An unused connection to another program is kept for this time. Most servers keep theirs for longer. */
  idleMs: 4_000,
  /** The same for one to a broker or a dashboard. It spans the pauses between the calls of an idle dashboard. */
  ownIdleMs: 35_000,
  /** Brokers and dashboards close an unused connection after this time. Its client should do so first; Prometheus waits five minutes. */
  serverIdleMs: 6 * 60_000,
  /** If a name has several addresses, the next one is tried after this time, and the earlier attempts go on. */
  headStartMs: 250,
  names: {
    /** If the system has not found a name after this time, the hosts file and DNS are asked directly, too. */
    directlyAfterMs: 250,
    /** After this time, the last answer counts, if it is younger than `recentMs`. With more than `recentMax` names, the oldest are forgotten. */
    recentAfterMs: 1_000,
    recentMs: 10 * 60_000,
    recentMax: 20_000,
  },
  /** Connections to vedette's own HTTP ports and to Redis try one address after another, each but the last for this time. */
  addressMs: 1_000,
} as const;

/** The tools of MCP. An answer says where it is cut. */
export const mcp = {
  /** The text of an answer. Further results are left out. */
  answerBytesMax: 12 * KIB,
  /** The characters of one text in an answer, and the items of one list or set of labels in a result. */
  textLengthMax: 500,
  fieldsMax: 40,
  /** The points of one series. A longer one is thinned out. */
  pointsMax: 31,
  /** The result of PromQL, or the list of targets, from which an answer is made. With a larger one, the call fails. */
  resultBytesMax: 16 * MIB,
  /** A longer search is refused. */
  searchLengthMax: 200,
} as const;
