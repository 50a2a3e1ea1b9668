// Limits of the control group: its documents, its members, and the requests that change it.
import { KIB } from './units.ts';

export const control = {
  /** The number of documents (alert rules, receivers, tokens and so on) in a cluster, and the size of each. */
  documents: { max: 20_000, lengthMax: 128 * KIB },
  /** The same for entries in the log before the one that turned on the feature `alerts`. A replay must refuse what was refused then. */
  formerDocuments: { max: 5_000, lengthMax: 16 * KIB },
  /** The maximum number of voters. The other members are learners: they get the log, but have no vote. */
  votersMax: 5,
  /** Founders are the brokers that create a cluster together. After this time, a connected majority of them goes ahead without the others. */
  foundersTimeoutMs: 10_000,
  /** After this time, a founder logs which brokers it is waiting for. */
  foundersLogMs: 3_000,
  /** When all founders are connected, they wait this many times peers.redialMaxMs, in case a member of an older cluster connects. */
  foundersRounds: 3,
  /** The leader checks the members after each change, and at this interval. The second value is the timeout of one step. */
  keeperEveryMs: 500,
  keeperStepMs: 5_000,
  /** The interval at which the leader checks which brokers it can reach, and the time after which an unreachable one counts as down. */
  watchEveryMs: 500,
  awayAfterMs: 1_000,
  /** After this time, the replicas of a broker that cannot be reached are rebuilt on others. */
  replaceAfterMs: 10 * 60 * 1000,
  /** The interval at which `vedette cluster` checks the progress of a broker that is leaving, and its timeout. */
  removalPollMs: 300,
  removalTimeoutMs: 60 * 60 * 1000,
  /** Sessions of proposers. Beyond this, the least recently used one is removed. */
  sessionsMax: 1_000,
  /** A session expires after this time without use, as measured by the timestamps of the group's entries. */
  idleMs: 60 * 60 * 1000,
  /** The timeout of one attempt. Then the proposal is repeated. */
  attemptMs: 1_000,
  /** After this time without a response, the outcome of a request is unknown. */
  deadlineMs: 8_000,
  /** The time that a broker has to catch up with the control group before a read. */
  readDeadlineMs: 2_000,
  /** Before it lists documents, a broker waits for `access.catchUpMs`, and on slow links for up to this much more. Then the list says that it may be old. */
  listSlackMaxMs: 1_000,
  /** The timeout of `vedette cluster snapshot`. */
  snapshotDeadlineMs: 60_000,
  /** Backoff between attempts. */
  retryBaseMs: 20,
  retryMaxMs: 1_000,
  /** For commands such as `vedette cluster`: the timeout of a call to one broker, and of all attempts together. After a timeout, `commands.answerMs` applies. */
  clientAttemptMs: 3_000,
  clientDeadlineMs: 15_000,
  /** If all connections have failed by then, the command gives up, or reports it and keeps trying. */
  clientReachMs: 1_000,
  /** Changes, such as saving a rule, that wait at one broker for an earlier change. More are refused with RESOURCE_EXHAUSTED. */
  waitingMax: 100,
} as const;
