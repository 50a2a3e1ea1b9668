// Limits of access: certificates, tokens, logins, the audit log and single sign-on. See limits.ts.
import { MIB } from './units.ts';

export const certificates = {
  /** The interval at which the files are read, to notice changes. */
  readEveryMs: 5_000,
  /** A certificate that expires within this time causes a warning in the log, … */
  warnBeforeMs: 14 * 24 * 60 * 60 * 1000,
  /** … and again after each interval of this length. */
  warnEveryMs: 24 * 60 * 60 * 1000,
} as const;

export const access = {
  /** The delay of the answer to a wrong token, and the number of such answers that can wait at the same time. More are refused at once. */
  wrongTokenDelayMs: 1_000,
  wrongTokensMax: 200,
  /** If the hosts of one token fill the active series, the alerts, the agents for checks or the list of targets, other hosts get this share on top of the limit. */
  spareShare: 0.1,
  /** While such a limit is reached, the use of each token is counted at this interval. */
  countSharesEveryMs: 5_000,
  /** The time for which a broker holds a dashboard's request for the tokens, if they do not change. */
  longPollMs: 1_000,
  /** The same, if it is the only broker, and on the dashboard's host. */
  longestPollMs: 10_000,
  /** After that, the broker has this time to check that its tokens are up to date. */
  catchUpMs: 500,
  /** The interval at which a dashboard asks again after a failure. */
  retryMs: 500,
  /** The logins of a cluster, and their characters together. They do not count toward the limit on tokens. */
  logins: { max: 10_000, lengthMax: 8 * MIB },
  /** The logins of one person. A further one ends the oldest. */
  loginsPerPerson: 20,
  /** The usual and the longest life of a login. */
  loginMs: 7 * 86_400_000,
  loginMaxMs: 90 * 86_400_000,
  /** The time in which a link for a login must be used. */
  linkMs: 3_600_000,
  /** The longest life of a token that expires. */
  tokenMaxMs: 36_500 * 86_400_000,
  /** An expired token stays in the list for this time, so that an admin sees why a program has stopped. */
  keepExpiredMs: 7 * 86_400_000,
  /** Each broker and dashboard reports the use of a token once in this time. */
  lastUseStepMs: 900_000,
  /**
   * The entries of each kind that the audit log keeps. Logouts count as logins, and `open` are requests whose outcome
   * is not known. All replicas must agree on these numbers, so other ones need a new storage format.
   */
  audit: { changes: 2_000, logins: 1_000, acknowledgements: 1_000, searches: 1_000, open: 1_000 },
} as const;

export const signOn = {
  /** The time that a person has to log in at the provider of single sign-on. */
  attemptMs: 30 * 60_000,
  /** The cookies of the attempts in one browser, such as in several tabs. Beyond this size, the oldest attempts end. */
  attemptsBytesMax: 4_000,
  /** The address of the page to return to. A longer one loses its parameters, because nginx takes only 4 KiB of headers in an answer. */
  nextLengthMax: 2_000,
  /** The timeout of one request to the provider, and of all requests for one step of a login. */
  requestMs: 5_000,
  stepMs: 10_000,
  /** The size of an answer of the provider. */
  answerBytesMax: 1 * MIB,
  /** A broker reads the provider's addresses at most once in this time, however many people or strangers begin a login. */
  discoveryKeptMs: 1_000,
  /** The different warnings in a minute about one way in which logins fail, such as wrong tokens. More are only counted. */
  warningsPerMinute: 10,
  /** The steps of logins that wait for the provider at one broker. More are refused. */
  stepsMax: 200,
  /** A dashboard waits this long to learn of a new login. It needs three seconds if the broker that it asks for tokens hangs. */
  arrivalMs: 5_000,
  /** The people behind a proxy whose logins a dashboard keeps. Beyond this, the oldest gets a new login with the next request. */
  proxyUsersMax: 5_000,
} as const;
