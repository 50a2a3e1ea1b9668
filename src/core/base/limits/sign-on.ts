// Limits of single sign-on. See limits.ts.
import { MIB } from './units.ts';

export const signOn = {
  /** The time that a person has to log in at the provider. */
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
